"""Starts our own greenlets in a locustfile's worker."""

from collections.abc import Callable
from typing import Any

import gevent

from confman_tui.core.supervision import report_unexpected


def spawn_beside_locustfile(work: Callable[..., object], *arguments: object) -> Any:
    """Start a supervised greenlet in a process where other greenlets, and their errors, are the user's."""

    def run() -> None:
        try:
            work(*arguments)
        except Exception as error:
            if not isinstance(error, ConnectionError):  # the program has given this process up
                report_unexpected(error)
            raise

    return gevent.spawn(run)
