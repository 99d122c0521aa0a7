"""Tells whoever waits for a long read how far it has come, across the layers between them."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

ProgressListener = Callable[[str, float], None]
"""Gets what is being done, and the share of it that is done."""

_listener: ContextVar[ProgressListener | None] = ContextVar("reading progress", default=None)


@contextmanager
def listening_to_progress(listener: ProgressListener) -> Iterator[None]:
    """Give the listener what this thread reports within the context."""
    with _listener.set(listener):
        yield


def report_progress(activity: str, share_done: float) -> None:
    if (listener := _listener.get()) is not None:
        listener(activity, share_done)
