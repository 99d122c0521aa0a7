"""Brings gevent's background work under `confman_tui.core.supervision`."""

import traceback

from locust.exception import RPCError

from confman_tui.core.errors import ConfmanTuiError
from confman_tui.core.supervision import report_unexpected
from confman_tui.load.locust_support.locust_hacks import filter_printed_errors

_HANDLED_ELSEWHERE = (RPCError, ConfmanTuiError)
"""Heartbeats notice a lost master or worker, and a run raises the errors that are meant for the user."""


def supervise_hub() -> None:
    """Supervise every greenlet and callback of this thread, on which only our code and Locust's may run."""

    def report(error: BaseException) -> bool:
        if isinstance(error, Exception) and not (isinstance(error, _HANDLED_ELSEWHERE) or _is_of_cpu_monitor(error)):
            report_unexpected(error)
        return True

    filter_printed_errors(report)


def _is_of_cpu_monitor(error: Exception) -> bool:
    """Locust's own monitor fails where processes can't be inspected. None of our results depends on it."""
    return any(frame.name == "monitor_cpu_and_memory" for frame in traceback.extract_tb(error.__traceback__))
