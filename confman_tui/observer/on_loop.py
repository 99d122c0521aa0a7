"""Runs the observer on the caller's event loop. That saves the start of a process where no load could be delayed.

The observer is imported only when it starts, since a command with load leaves that to the observer's process."""

import asyncio
import os
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import replace
from typing import Any, cast

from confman_tui.core.child_process.start import ChildProcess
from confman_tui.core.clock import Clock, now
from confman_tui.core.event_loop import start_task
from confman_tui.core.importing import collector_paused

Serve = Callable[[asyncio.Queue[Any], Callable[..., None]], Coroutine[Any, Any, None]]
"""Takes a queue of messages, which ends with None, and a function that sends messages back."""


class TaskAsChild:
    """A task that is used like a `ChildProcess` and its `MessagePipe`."""

    pid = None

    def __init__(self, serve: Serve) -> None:
        self._serve = serve
        self._inbox: asyncio.Queue[Any] = asyncio.Queue()
        self._task: asyncio.Task[None] | None = None

    def message_pipe(
        self,
        loop: asyncio.AbstractEventLoop,
        message_type: Any,
        on_message: Callable[[Any], None],
        on_end: Callable[[], None],
    ) -> TaskAsChild:
        def send_back(*messages: object) -> None:
            for message in messages:
                loop.call_soon(on_message, message)

        self._task = start_task(self._serve(self._inbox, send_back))
        self._task.add_done_callback(lambda task: on_end())
        return self

    def send(self, message: object) -> None:
        self._inbox.put_nowait(message)

    def close_input(self) -> None:
        self._inbox.put_nowait(None)

    def end(self, within_s: float) -> None:
        if self._task is not None:
            self._task.cancel()

    def exit_status_text(self) -> str:
        return "its task has ended"

    def stop_sending(self) -> None:
        pass

    def close(self) -> None:
        pass


async def observe(clock: Clock, inbox: asyncio.Queue[Any], send_back: Callable[..., None]) -> None:
    """Serve as the observer's process does, whose first message has the options."""
    with collector_paused():
        from confman_tui.observer.service import ObserverService

    options = await inbox.get()
    # A process would have inherited a descriptor of its own, which it closes.
    options = replace(options, write_times=os.dup(options.write_times))
    await ObserverService(options, send_back, clock, lambda enabled: None).serve(inbox)


def observe_on_loop(module: str, inherit: Sequence[int] = ()) -> ChildProcess:
    """Take the place of `start` for the observer."""
    return cast(ChildProcess, TaskAsChild(_observe_and_report_crash))


async def _observe_and_report_crash(inbox: asyncio.Queue[Any], send_back: Callable[..., None]) -> None:
    try:
        await observe(now, inbox, send_back)
    except Exception as error:
        from confman_tui.observer.service import report_crash

        send_back(report_crash(error))
