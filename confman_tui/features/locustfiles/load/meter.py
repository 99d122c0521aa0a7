"""Counts the requests of a locustfile's users, in a worker.

All we learn about such a request is in Locust's request event, which the file may fire itself with any values. From
it, `Meter.on_request` works out the node, whether it was a read or was redirected, its latency, and the cause of a
failure. Distinct request names and error texts are limited. Locust's own statistics, which have no such limits, are
left alone and not batched: the file may read them at any time.

A request's node is a base URL of the cluster, or `UNKNOWN_NODE` if its URL leads elsewhere, or `NO_NODE` if it has no
URL, as with a client for another protocol.
"""

import contextlib
import re
from collections.abc import Callable
from functools import wraps
from hashlib import blake2b
from math import inf, isfinite
from typing import Any
from urllib.parse import urlsplit

from gevent import GreenletExit, getcurrent
from locust.exception import CatchResponseError
from msgspec import structs

from confman_tui.clients.failure_causes import REFUSAL_CAUSES, Cause
from confman_tui.clients.node_names import short_names
from confman_tui.core.clock import now
from confman_tui.features.locustfiles.load.redirects import failed_at_redirect_target, redirect_target
from confman_tui.load.locust_support.batched_stats import BatchedStats
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.recorder import Recorder
from confman_tui.load.metrics.second_counts import MAX_TEXT_LENGTH, NO_NODE, SecondCounts
from confman_tui.load.metrics.stalls import StallMeter
from confman_tui.load.schedule import Schedule
from confman_tui.load.targets import Targets
from confman_tui.load.transport.failures import ErrorReply, RequestFailure, failure_from_error
from confman_tui.load.transport.reply_text import reply_text
from confman_tui.load.workers.protocol.messages import sanitize_text
from confman_tui.measurement.outcome import CutOffRequest
from confman_tui.measurement.sample import UNKNOWN_NODE
from confman_tui.settings.values import MAX_USERS
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.interface import HttpRequest, Refusal, System
from confman_tui.systems.request_kinds import READ_TYPES, WRITE_TYPES, IsRead

MAX_NAMES = 50
MAX_ERROR_TEXTS = 40
"""Limits on distinct request names and error texts."""
OTHER = "(other)"
"""Replaces the request names and error texts beyond the limits above."""
_MAX_LATENCY_MS = 1e9
_MAX_TYPE_LENGTH = 20
_MAX_NAME_LENGTH = MAX_TEXT_LENGTH - _MAX_TYPE_LENGTH - 1
_REFUSAL_BY_STATUS = {401: Cause.DENIED, 403: Cause.DENIED, 429: Cause.THROTTLED}
"""These fail a locustfile's run, as under Locust, but they say nothing about the cluster."""
_OUTAGE_CAUSES = frozenset((Cause.REFUSED, Cause.RESET, Cause.TIMEOUT))


class Meter:
    """Listens to Locust's request events and produces a worker's per-second counts."""

    schedule: Schedule | None = None
    """Always None: a locustfile's users set their own pace, so there is no fixed-rate schedule."""

    def __init__(self, is_read: IsRead, system: System | None = None) -> None:
        """``is_read`` tells whether a request is a read. ``system`` tells whether an error response is a refusal."""
        self.recorder = Recorder(now())
        self.stalls = StallMeter()
        self.in_flight: dict[int, float] = {}
        """The start time of each request in flight, by user number."""
        self._destinations: dict[int, tuple[object, object]] = {}
        """By user number, the client's base URL and the URL or path of its latest request."""
        self.user_numbers: dict[Any, int] = {}
        """Each user's number, by its greenlet."""
        self.outage_text = ""
        """The text of the latest failure that suggests an outage; empty once the worker has reported it."""
        self.unclassified_type = ""
        """The first request type that was counted as a write only because nothing is known about it."""
        self.last_request_at = -inf
        self._first_user_at: float | None = None
        """When the first user started, which ends the start-up; -inf if requests came even before that."""
        self.unreported_stats: Any = BatchedStats(use_response_times_cache=False)
        """The requests since the last `close_second` in Locust's format, for the CSV files."""
        self._is_read = is_read
        self._system = system
        self._node_names: dict[str, str] = {}
        """Each node's short name for error texts, by its base URL."""
        self._node_by_address: dict[str, str] = {}
        """Each node's base URL, by that URL and by the other addresses at which redirects name the node."""
        self._stats_rows: dict[tuple[str, str], tuple[str, str, str, bool]] = {}
        """The result of `_new_stats_row` for each request type and name that was seen."""
        self._error_texts: set[str] = set()

    def set_nodes(self, targets: Targets) -> None:
        self._node_names = short_names(targets.nodes)
        self._node_by_address = targets.others | {node: node for node in targets.nodes}

    def begin(self, started: float, warmup_s: float) -> None:
        self.recorder = Recorder(started, warmup_s=warmup_s)
        self.last_request_at = -inf

    def add_user(self, greenlet: Any, number: int) -> None:
        self.user_numbers[greenlet] = number
        self.recorder.reopen_window()
        if self._first_user_at is None:
            # If a listener has sent requests before, these count, and so does their time.
            self._first_user_at = now() if self.last_request_at == -inf else -inf

    def end_window(self, **_: Any) -> None:
        """End the measured window, since Locust stops the users now. A process that never had users, such as the
        master, does not end it."""
        if self._first_user_at is not None:
            self.recorder.end_window(now())

    def load_end(self, started: float) -> LoadEnd:
        after_s = None if self._first_user_at is None else max(0.0, self._first_user_at - started)
        return structs.replace(self.recorder.load_end(now(), self), first_user_after_s=after_s)

    def forget_user(self, greenlet: Any) -> None:
        number = self.user_numbers.pop(greenlet)
        self._destinations.pop(number, None)
        self.stalls.on_user_stopped(number, now())

    def node_in_flight(self, user: int) -> str | None:
        """Return the node of the user's latest HTTP request; None if it had none, or that went to no node."""
        base_url, url = map(str, self._destinations.get(user, ("", "")))
        absolute = url if url.startswith(("http://", "https://")) else base_url
        return self._node_by_address.get(_origin_of(absolute))

    def sanitize(self, text: object, max_length: int = 200) -> str:
        """Return text from the locustfile as one printable line of limited length, with secrets hidden."""
        return sanitize_text(str(text), max_length)

    def track_in_flight(self, session: Any, user_number: int) -> Callable[..., Any]:
        """Wrap an HTTP client's ``request`` to notice hanging requests: Locust has no event for a request's start."""
        request = session.request

        @wraps(request)
        def timed_request(*arguments: Any, **keywords: Any) -> Any:
            url = arguments[1] if len(arguments) > 1 else keywords.get("url")
            self._destinations[user_number] = (session.base_url, url)
            at = now()
            self.in_flight[user_number] = at
            self.stalls.on_request_sent(user_number, at)
            try:
                return request(*arguments, **keywords)
            except GreenletExit:
                method = arguments[0] if arguments else keywords.get("method")
                name = keywords.get("name") or getattr(session, "request_name", None) or url
                self.stalls.on_request_cut_off(user_number, self._cut_off_request(method, url, name, at), now())
                raise
            finally:
                self.in_flight.pop(user_number, None)

        return timed_request

    def _cut_off_request(self, method: Any, url: Any, name: Any, sent_at: float) -> CutOffRequest:
        """Describe a request for which Locust will fire no event."""
        _method, _name, label, is_read = self._stats_rows.get((method, name)) or self._new_stats_row(method, name)
        is_read = is_read or self._is_read(HttpRequest(str(method).upper(), urlsplit(str(url)).path, None))
        return CutOffRequest(OperationKind.GET if is_read else OperationKind.PUT, label, now() - sent_at)

    def on_request(
        self,
        request_type: Any,
        name: Any,
        response_time: Any,
        response_length: Any,
        exception: Any = None,
        url: Any = None,
        response: Any = None,
        context: Any = None,
        start_time: Any = None,
        redirect_us: Any = None,
        **_: Any,
    ) -> None:
        """Count a request. This runs for each one, so most of its steps are inline, and the unused keywords of
        Locust's clients are named because that is faster than ``**``. Only our own user classes report
        ``redirect_us``."""
        method, shown_name, label, is_read = (
            self._stats_rows.get((request_type, name))
            or self._new_stats_row(request_type, name)  # also for each request beyond `MAX_NAMES`
        )

        # Which node did it go to?
        url = str(url)
        path_at = url.find("/", url.find("//") + 2)
        origin = url if path_at < 0 else url[:path_at]
        node = self._node_by_address.get(origin)
        if not node:
            has_scheme = url.partition("/")[0][-1:] == ":"
            node = UNKNOWN_NODE if has_scheme else NO_NODE

        # If its type does not say that it was a read, the system may know from its path.
        if not is_read:
            if node is NO_NODE:
                is_read = self._system_reads(request_type, name, response)
            else:
                is_read = self._system_reads(request_type, url[len(origin) :] or "/", response)

        # How long did it take, and did it fail?
        if type(response_time) is not float or type(response_length) is not int:
            response_time = _plain_number(response_time)
            response_length = int(_plain_number(response_length) or 0)
        took_ms = response_time if response_time is not None and 0 <= response_time < _MAX_LATENCY_MS else None
        target = redirect_target(response)
        failure = None
        if exception:
            failure = self._classify_failure(exception, response, node, url)
            node = self._first_node(failure, response, node, target)
        at = now()
        self.last_request_at = at
        sent_at = at - (took_ms or 0.0) / 1000

        # The recorder gets every read as a GET and every write as a PUT; ``label`` keeps the file's type and name.
        kind = "GET" if is_read else "PUT"
        redirect_us = _plain_redirect_us(redirect_us)
        self.recorder.on_request(kind, took_ms, failure, None, node, redirect_us, None, label, sent_at, bool(target))
        self.unreported_stats.log_request(method, shown_name, took_ms, response_length)
        if failure is not None:
            self.unreported_stats.log_error(method, shown_name, failure.text)

        # Stalls are measured for each user. A request of another greenlet, such as a listener's, has none.
        number = self.user_numbers.get(getcurrent())
        if number is None:
            return
        self.stalls.on_request_sent(number, sent_at)
        if failure is None:
            self.stalls.on_success(number, at, node)
            return
        self.stalls.on_failure(number, at, failure.cause)
        if failure.cause not in REFUSAL_CAUSES:  # neither throttled nor denied
            self.stalls.begin_think_time(number, at)  # the time until its next request is no part of its stall

    def _first_node(self, failure: RequestFailure, response: Any, reported_node: str, target: str) -> str:
        """Return the node that a failed request was sent to first, and counts for. If it was redirected to the URL
        ``target``, which Locust may have reported instead, note that as the failure's node."""
        if target:
            failure.node = self._node_by_address.get(_origin_of(target), UNKNOWN_NODE)
        number = self.user_numbers.get(getcurrent())
        if number is None or not failed_at_redirect_target(response):
            return reported_node
        return self.node_in_flight(number) or reported_node

    def _system_reads(self, request_type: Any, path: Any, response: Any) -> bool:
        """Return whether the system knows the request as a read. Without a URL, ``path`` is the request's name."""
        method = str(request_type).upper()
        body = getattr(getattr(response, "request", None), "body", None)
        if isinstance(body, str):
            body = body.encode(errors="replace")
        elif not isinstance(body, bytes):
            body = None
        if self._is_read(HttpRequest(method, str(path), body)):
            return True
        if not self.unclassified_type and method not in WRITE_TYPES:
            self.unclassified_type = self.sanitize(request_type, _MAX_TYPE_LENGTH)
        return False

    def _new_stats_row(self, request_type: Any, name: Any) -> tuple[str, str, str, bool]:
        """Return (method, name, "method name" label, whether the type is always a read) for a new request name."""
        has_read_type = str(request_type).upper() in READ_TYPES
        if len(self._stats_rows) >= MAX_NAMES:
            return "", OTHER, OTHER, has_read_type
        method = self.sanitize(request_type, _MAX_TYPE_LENGTH).replace(" ", "_")
        shown_name = self._shown_name(name)
        row = (method, shown_name, f"{method} {shown_name}", has_read_type)
        self._stats_rows[request_type, name] = row
        return row

    def _shown_name(self, name: Any) -> str:
        """Return a request's name. One that is too long keeps its start and end, and a hash that tells it apart."""
        whole = self.sanitize(name, len(str(name)) + MAX_TEXT_LENGTH)
        if len(whole) <= _MAX_NAME_LENGTH:
            return whole
        end = f"…{whole[-60:]} #{blake2b(whole.encode(), digest_size=4).hexdigest()}"
        return whole[: _MAX_NAME_LENGTH - len(end)] + end

    def _cause_of_status(self, status: int, response: Any, node: str) -> Cause:
        """Return the cause of an error response. Sometimes only the body shows that the request was throttled or
        denied, as in Consul's 503."""
        if status not in _REFUSAL_BY_STATUS and self._system is not None and node != UNKNOWN_NODE:
            with contextlib.suppress(Exception):  # the file's own response object, or a body that can't be read
                refusal = self._system.outcome(status, response.content).refusal
                if refusal is not None:
                    return Cause.THROTTLED if refusal is Refusal.THROTTLED else Cause.DENIED
        return _REFUSAL_BY_STATUS.get(status, Cause.ERROR_STATUS)

    def _classify_failure(self, error: Any, response: Any, node: str, url: str) -> RequestFailure:
        """Return a failed request's cause and text, and note in `outage_text` if it suggests an outage."""
        status = getattr(response, "status_code", 0)
        known_error = error
        if not status:  # the file may have replaced a connection error with a message of its own
            known_error = getattr(response, "error", None) or error
        # Clients wrap errors. Unwrap them until one has a cause that we know, or none is left.
        while isinstance(known_error, BaseException) and failure_from_error(known_error).cause is Cause.OTHER:
            known_error = getattr(known_error, "original", None) or known_error.__cause__ or known_error.__context__

        if isinstance(status, int) and status >= 300:
            host = self._node_names.get(node, "an unknown host" if node is NO_NODE else "another host")
            text = f"{status} from {host}"
            if isinstance(error, CatchResponseError):
                text += f": {self.sanitize(error)}"
            failure = RequestFailure(self._cause_of_status(status, response, node), text)
            failure.text = failure.text[:MAX_TEXT_LENGTH]
            if node != UNKNOWN_NODE:
                with contextlib.suppress(Exception):  # the file's own response object, or a body that can't be read
                    reply = reply_text(response.content or b"", url, _request_body(response))
                    failure.reply = ErrorReply(node, int(status), reply)
        elif isinstance(known_error, BaseException):
            failure = failure_from_error(known_error)
        else:
            text = str(error) if isinstance(error, CatchResponseError | str) else f"{type(error).__name__}: {error}"
            without_object_addresses = re.sub("0x[0-9a-f]{6,}", "0x…", text)
            failure = RequestFailure(Cause.OTHER, self.sanitize(without_object_addresses))

        if failure.text not in self._error_texts and len(self._error_texts) >= MAX_ERROR_TEXTS:
            failure.text = RequestFailure(failure.cause, OTHER).text
        else:
            self._error_texts.add(failure.text)

        if failure.cause in _OUTAGE_CAUSES or (status in (503, 504) and failure.cause not in REFUSAL_CAUSES):
            self.outage_text = f"a request failed: {failure}"
        return failure

    def close_second(self, at: float, users: int, lag_s: float) -> tuple[SecondCounts, dict[str, Any]]:
        """End the current one-second interval, whose event-loop lag was ``lag_s``. Return its counts, and Locust's
        statistics in the format of a worker's report."""
        second = self.recorder.close_second(at, self, users=users, hub_lag_s=lag_s)
        if self._first_user_at is None:
            second.start_up_share = 0.0 if second.requests else 1.0
        elif second.start < self._first_user_at <= at:
            second.start_up_share = (self._first_user_at - second.start) / (at - second.start)

        # a load shape may start more users than the counts allow
        second.users = min(users, MAX_USERS)
        second.in_flight = min(second.in_flight, MAX_USERS)
        second.stalled = second.stalled[:MAX_USERS]
        second.still_stalled = min(second.still_stalled, MAX_USERS)

        stats = self.unreported_stats
        report = {
            "stats": stats.serialize_stats(),
            "stats_total": stats.total.get_stripped_report(),
            "errors": stats.serialize_errors(),
        }
        stats.errors = {}
        return second, report


def _origin_of(url: str) -> str:
    """Return scheme://host:port."""
    return "/".join(url.split("/")[:3])


def _plain_number(value: Any) -> float | None:
    """Convert what the file reports as a number, such as NumPy's or a header's text; None if it is no finite one.
    Otherwise it would fail only when a second is summed up or sent, as if by a bug of ours."""
    if type(value) is int:
        return value
    try:
        number = float(value)
    except TypeError, ValueError:
        return None
    return number if isfinite(number) else None


def _plain_redirect_us(value: Any) -> int | None:
    """Return the time of a redirect; None for anything else that a file's own event has under that keyword."""
    return value if type(value) is int and 0 <= value < _MAX_LATENCY_MS * 1000 else None


def _request_body(response: Any) -> bytes:
    body = getattr(getattr(response, "request", None), "body", None) or b""
    return body if isinstance(body, bytes) else str(body).encode(errors="replace")
