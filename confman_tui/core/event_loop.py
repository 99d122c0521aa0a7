"""Runs asyncio on uvloop where available, starts supervised tasks, and connects an event loop with other threads."""

import asyncio
import contextlib
import os
import traceback
from collections.abc import Callable, Coroutine, Iterable, Iterator
from concurrent.futures import Future
from typing import Any

from confman_tui.core.errors import ConfmanTuiError
from confman_tui.core.supervision import (
    add_supervisor,
    remove_supervisor,
    report_unexpected,
    start_thread,
    take_unexpected,
)

_new_loop: Callable[[], asyncio.AbstractEventLoop] = asyncio.new_event_loop
with contextlib.suppress(ImportError):  # not every system has a build of it
    import uvloop

    _new_loop = uvloop.new_event_loop

try:
    os.process_cpu_count()
except OSError:
    # Every loop's pool of threads asks for it, and fails where the kernel refuses.
    vars(os)["process_cpu_count"] = os.cpu_count

DAEMON_THREAD_NAME = "may-hang"

_running_tasks: set[asyncio.Task[Any]] = set()
"""A loop holds its tasks only weakly."""


def run[Result](main: Coroutine[Any, Any, Result]) -> Result:
    """Run like `asyncio.run`, but on uvloop if available, so that polls and probes take less CPU from the load."""
    with asyncio.Runner(loop_factory=_new_loop) as runner:
        runner.get_loop().set_exception_handler(report_error_of_callback)
        return runner.run(main)


def report_error_of_callback(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    """A loop's exception handler. It leaves out connections that break, and the tasks and generators of libraries."""
    error = context.get("exception")
    if _is_write_to_closed_socket(error):
        return
    is_of_connection = isinstance(error, OSError) and "handle" not in context
    if error is None or is_of_connection or context.keys() & {"future", "task", "asyncgen"}:
        loop.default_exception_handler(context)
    else:
        report_unexpected(error)


def _is_write_to_closed_socket(error: BaseException | None) -> bool:
    """Return whether uvloop's TLS layer has flushed by itself to a socket that had just been closed. It raises no
    `OSError` then, and the connection's request fails like any other whose connection breaks."""
    if not isinstance(error, RuntimeError) or "the handler is closed" not in str(error):
        return False
    return all(frame.filename.startswith("uvloop") for frame in traceback.extract_tb(error.__traceback__))


def start_task[Result](
    work: Coroutine[Any, Any, Result], *, name: str | None = None, caller_handles: tuple[type[Exception], ...] = ()
) -> asyncio.Task[Result]:
    """Start a supervised task. Any exception is unexpected, unless the caller takes it from the task."""

    def on_done(task: asyncio.Task[Result]) -> None:
        _running_tasks.discard(task)
        error = None if task.cancelled() else task.exception()
        if isinstance(error, Exception) and not isinstance(error, caller_handles):
            report_unexpected(error)

    task = asyncio.create_task(work, name=name)
    _running_tasks.add(task)
    task.add_done_callback(on_done)
    return task


@contextlib.contextmanager
def supervising(on_error: Callable[[BaseException], object]) -> Iterator[None]:
    """Within this context, call ``on_error`` on the running loop for the unexpected errors of all background work."""

    def deliver() -> None:
        for error in take_unexpected():
            on_error(error)

    wake = threadsafe(deliver)
    add_supervisor(wake)
    try:
        yield
    finally:
        remove_supervisor(wake)
        deliver()


async def in_daemon_thread[Result](work: Callable[[], Result], thread_name: str = DAEMON_THREAD_NAME) -> Result:
    """Run a slow call like `asyncio.to_thread`, but never wait for it after a cancellation or at the program's exit."""
    ended: Future[Result] = Future()
    ended.set_running_or_notify_cancel()

    def do() -> None:
        try:
            ended.set_result(work())
        except BaseException as error:
            ended.set_exception(error)

    start_thread(do, name=thread_name)
    return await asyncio.wrap_future(ended)


def threadsafe[*Arguments](callback: Callable[[*Arguments], object]) -> Callable[[*Arguments], None]:
    """Return a function with which any thread can schedule ``callback`` on the loop that is running now. Calls are
    dropped once the loop is closed, as it is when the user quits at once."""
    loop = asyncio.get_running_loop()

    def schedule(*arguments: *Arguments) -> None:
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(callback, *arguments)

    return schedule


async def sleep_or_until_set(seconds: float, event: asyncio.Event) -> None:
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()


async def successes_of[Result](attempts: Iterable[Coroutine[Any, Any, Result]]) -> list[Result]:
    """Make all attempts at once, and return the results of those that did not fail."""
    tasks = [start_task(attempt, caller_handles=(ConfmanTuiError,)) for attempt in attempts]
    outcomes = await asyncio.gather(*tasks, return_exceptions=True)
    return [outcome for outcome in outcomes if not isinstance(outcome, BaseException)]


async def cancel_and_wait(tasks: Iterable[asyncio.Task[Any] | None]) -> None:
    """Cancel the tasks, skipping any None, and wait until they have ended. `start_task` reports their errors."""
    running = [task for task in tasks if task is not None]
    for task in running:
        task.cancel()
    await asyncio.gather(*running, return_exceptions=True)
