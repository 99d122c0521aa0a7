"""Counts the requests and exceptions of a locustfile's users, in a worker, with limits on distinct names and texts."""

from __future__ import annotations

import re
import traceback
from collections.abc import Callable
from dataclasses import replace
from functools import wraps
from typing import Any

from gevent import getcurrent
from locust.exception import CatchResponseError, StopTest, StopUser
from locust.stats import RequestStats

from confman_tui.core.clock import now
from confman_tui.load.locustfiles.loader import is_library_file
from confman_tui.load.locustfiles.protocol import hide_api_key
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.second_counts import MAX_TEXT_LENGTH, OperationCounts, SecondCounts
from confman_tui.load.metrics.stalls import StallMeter
from confman_tui.load.run_model import Cause, RunPlan, TaskError
from confman_tui.load.schedule import Schedule
from confman_tui.load.transport.failures import RequestFailure, failure_from_error
from confman_tui.load.workers.protocol.messages import sanitize_text

MAX_NAMES, MAX_ERROR_TEXTS, MAX_TRACEBACKS, MAX_FRAMES = 50, 40, 10, 10
"""Limits on distinct request names, error texts and tracebacks, and on the stack frames of one traceback."""
OTHER = "(other)"
"""Replaces the request names, error texts and tracebacks beyond the limits above."""
UNKNOWN_NODE = "elsewhere"
"""The node of a request that went to none of the cluster's addresses."""
_READ_METHODS = frozenset(("GET", "HEAD", "OPTIONS", "LIST", "READ"))
_OUTAGE_CAUSES = frozenset((Cause.REFUSED, Cause.RESET, Cause.TIMEOUT))


class Meter:
    """Listens to Locust's events and produces a worker's per-second counts."""

    schedule: Schedule | None = None
    """Always None: a locustfile's users set their own pace, so there is no fixed-rate schedule."""

    def __init__(self, plan: RunPlan, stats: Any) -> None:
        """Take over the logging of requests into ``stats``, because Locust's own logging has no limit on distinct names
        and error texts. The locustfile's listeners can still read ``stats``."""
        self.recorder = Recorder(now())
        self.stalls = StallMeter()
        self.in_flight: dict[int, float] = {}
        """The start time of each request in flight, by user number."""
        self.users: dict[Any, tuple[int, Any]] = {}
        """Each user's number and `User` object, by its greenlet."""
        self.nodes: dict[str, str] = {}
        """Each node's short name for error texts, by its base URL."""
        self.outage_text = ""
        """The text of the latest failure that suggests an outage; empty once the worker has reported it."""
        self.errors: dict[tuple[str, ...], TaskError] = {}
        """The exceptions of the locustfile's code, by type and traceback."""
        self.unreported_stats: Any = RequestStats(use_response_times_cache=False)
        """Locust's statistics of the requests since the last `close_second`."""
        self._stats_loggers = [(one.log_request, one.log_error) for one in (stats, self.unreported_stats)]
        stats.log_request = stats.log_error = lambda *_: None
        self._api_key = plan.api_key
        self._stats_rows: dict[tuple[str, str], tuple[str, str, str, str]] = {}
        self._error_texts: set[str] = set()
        self._counts_by_label: dict[str, OperationCounts] = {}
        self._last_error: BaseException | None = None

    def sanitize(self, text: object, max_length: int = 200) -> str:
        """Return text from the locustfile as one printable line of limited length, with the API key hidden."""
        return sanitize_text(hide_api_key(str(text), self._api_key), max_length)

    def track_in_flight(self, request: Callable[..., Any], user_number: int) -> Callable[..., Any]:
        """Wrap an HTTP client's ``request`` to notice hanging requests: Locust has no event for a request's start."""

        @wraps(request)
        def timed_request(*arguments: Any, **keywords: Any) -> Any:
            self.in_flight[user_number] = at = now()
            self.stalls.on_request_sent(user_number, at)
            try:
                return request(*arguments, **keywords)
            finally:
                self.in_flight.pop(user_number, None)

        return timed_request

    def oldest_s(self, at: float) -> float:
        """Return the age in seconds of the oldest request in flight, or 0 without any."""
        return max(0.0, at - next(iter(self.in_flight.values()), at))

    def on_request(
        self,
        request_type: Any,
        name: Any,
        response_time: Any,
        response_length: Any,
        exception: Any = None,
        **details: Any,
    ) -> None:
        method, name, label, kind = self._stats_rows.get((request_type, name)) or self._new_stats_row(
            request_type, name
        )
        number, user = self.users.get(getcurrent(), (None, None))
        url = details.get("url") or f"{getattr(user, 'host', '')}/"
        node = "/".join(str(url).split("/", 3)[:3])
        node = node if node in self.nodes else UNKNOWN_NODE
        took_ms = max(0.0, response_time or 0.0)
        counts = self._counts_by_label.get(label) or self._counts_by_label.setdefault(label, OperationCounts())
        failure = self._classify_failure(exception, details.get("response"), node) if exception else None
        self.recorder.on_request(kind, took_ms, failure, node=node)
        for log_request, log_error in self._stats_loggers:
            log_request(method, name, response_time, response_length or 0)
            if failure is not None:
                log_error(method, name, failure.text)
        if failure is None:
            took_us = int(took_ms * 1000)
            counts.latencies[took_us] = counts.latencies.get(took_us, 0) + 1
        else:
            counts.failed += 1
        if number is not None:
            at = now()
            self.stalls.on_request_sent(number, at - took_ms / 1000)
            if failure is None:
                self.stalls.on_success(number, at, node)
            else:
                self.stalls.on_failure(number)
                self.stalls.begin_think_time(number, at)

    def _new_stats_row(self, request_type: Any, name: Any) -> tuple[str, str, str, str]:
        """Return (method, name, "method name" label, "GET" for a read or else "PUT") for a new request name."""
        kind = "GET" if str(request_type).upper() in _READ_METHODS else "PUT"
        if len(self._stats_rows) >= MAX_NAMES:
            return "", OTHER, OTHER, kind
        method, shown = self.sanitize(request_type, 20).replace(" ", "_"), self.sanitize(name, 100)
        row = self._stats_rows[request_type, name] = (method, shown, f"{method} {shown}", kind)
        return row

    def _classify_failure(self, error: Any, response: Any, node: str) -> RequestFailure:
        status = getattr(response, "status_code", 0)
        # the file may have replaced a connection error with a message of its own
        cause = error if status else getattr(response, "error", None) or error
        while isinstance(cause, BaseException) and failure_from_error(cause).cause is Cause.OTHER:
            cause = getattr(cause, "original", None) or cause.__cause__ or cause.__context__
        if isinstance(status, int) and status >= 300:
            message = f": {self.sanitize(error)}" if isinstance(error, CatchResponseError) else ""
            host = self.nodes.get(node, "another host")
            failure = RequestFailure(Cause.ERROR_STATUS, f"{status} from {host}{message}"[:MAX_TEXT_LENGTH])
        elif isinstance(cause, BaseException):
            failure = failure_from_error(cause)
        else:
            text = error if isinstance(error, CatchResponseError | str) else f"{type(error).__name__}: {error}"
            failure = RequestFailure(Cause.OTHER, self.sanitize(re.sub("0x[0-9a-f]{6,}", "0x…", str(text))))
        if failure.text not in self._error_texts and len(self._error_texts) >= MAX_ERROR_TEXTS:
            failure.text = RequestFailure(failure.cause, OTHER).text
        else:
            self._error_texts.add(failure.text)
        if failure.cause in _OUTAGE_CAUSES or status in (503, 504):
            self.outage_text = f"a request failed: {failure}"
        return failure

    def on_exception(self, exception: BaseException | None, **_: Any) -> None:
        """Count an exception from the locustfile's code once, even if Locust reports it in several ways."""
        if exception is None or exception is self._last_error or isinstance(exception, StopUser | StopTest):
            return
        self._last_error, kind = exception, type(exception).__name__
        places = [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(exception.__traceback__)]
        key: tuple[str, ...] = (kind, str(places))
        if key not in self.errors and len(self.errors) >= MAX_TRACEBACKS:
            self.errors.setdefault(key := (OTHER,), TaskError(0, "further exceptions", ()))
        if key not in self.errors:
            frames = traceback.extract_tb(exception.__traceback__)
            first = next((place for place, frame in enumerate(frames) if not is_library_file(frame.filename)), 0)
            shown = frames[first:] if len(frames) - first <= MAX_FRAMES else [frames[first], *frames[1 - MAX_FRAMES :]]
            lines = (self.sanitize(f"{one.filename}:{one.lineno} in {one.name}: {one.line}", 300) for one in shown)
            self.errors[key] = TaskError(0, self.sanitize(f"{kind}: {exception}"), tuple(lines))
        self.errors[key] = replace(self.errors[key], count=self.errors[key].count + 1)

    def close_second(self, at: float, users: int, lag_s: float) -> tuple[SecondCounts, dict[str, Any]]:
        """End the current one-second interval, whose event-loop lag was ``lag_s``. Return its counts, and Locust's
        statistics in the format of a worker's report."""
        second, stats = self.recorder.close_second(at, self, users=users, hub_lag_s=lag_s), self.unreported_stats
        second.named, self._counts_by_label = self._counts_by_label, {}
        report = {
            "stats": stats.serialize_stats(),
            "stats_total": stats.total.get_stripped_report(),
            "errors": stats.serialize_errors(),
        }
        stats.errors = {}
        return second, report
