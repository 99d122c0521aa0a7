"""Classifies client errors and error responses by cause (refused, reset, timeout …). Error texts hold no key name or
path, so that equal failures share one row in every table and file. The only address in a text is the target of a
redirect that was not followed."""

import errno
import socket
import ssl
from typing import NamedTuple

import gevent
from geventhttpclient.response import HTTPConnectionClosed, HTTPParseError

from confman_tui.clients.failure_causes import LOCAL_CAUSES, NOT_THE_CLUSTERS_CAUSES, SAVED_CAUSE_TEXT, Cause
from confman_tui.clients.grpc.errors import GrpcError, MalformedError, NotProcessedError, TooLargeError
from confman_tui.clients.redirects import format_location
from confman_tui.core.machine.local_limits import LocalLimit, local_limit_of
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.transport.http_client import ResponseTooLarge
from confman_tui.load.transport.reply_text import MAX_MESSAGE_CHARS
from confman_tui.systems.interface import Meaning, ResponseOutcome
from confman_tui.systems.plugins.guard import PluginCallError

_RESET_ERRNOS = (errno.ECONNRESET, errno.EPIPE, errno.ECONNABORTED, errno.ENOTCONN, errno.ESHUTDOWN)
_CAUSE_BY_MEANING = {Meaning.NO_LEADER: Cause.NO_LEADER, Meaning.NOT_REPLICATED: Cause.NOT_REPLICATED}
_CAUSES_WITH_DETAIL = (
    Cause.OTHER,
    Cause.ERROR_STATUS,
    Cause.THIS_MACHINE,
    *NOT_THE_CLUSTERS_CAUSES,
    *_CAUSE_BY_MEANING.values(),
)
"""Causes for which each distinct error text gets its own row."""


class ErrorReply(NamedTuple):
    """The error response to one request; `ServerReply` describes the fields."""

    node: str
    status: int | None
    text: str


class RequestFailure(Exception):
    """A failed request, as passed to Locust's statistics, which show its ``repr`` in the table of failures."""

    __slots__ = ("cause", "did_not_happen", "is_missing_key", "local_limit", "node", "rejected", "reply", "text")

    def __init__(self, cause: Cause, detail: str = "", *, did_not_happen: bool = False, rejected: bool = False) -> None:
        super().__init__(cause, detail)
        self.cause = cause
        self.text = f"{SAVED_CAUSE_TEXT[cause]}: {detail}" if detail else SAVED_CAUSE_TEXT[cause]
        """The text under which this error is counted: the cause and, where known, the detail."""
        if cause is Cause.ERROR_STATUS:
            self.text = detail
        self.did_not_happen = did_not_happen
        """True when the request was certainly not carried out."""
        self.rejected = rejected or cause in NOT_THE_CLUSTERS_CAUSES
        """True when the failure says nothing about availability: the request was invalid or throttled, say."""
        self.local_limit: LocalLimit | None = None
        """The resource that this machine ran out of, such as ports; None unless the cause is in `LOCAL_CAUSES`."""
        self.is_missing_key = False
        """True when the server's error says that the key does not exist."""
        self.reply: ErrorReply | None = None
        self.node = ""
        """The node of the last attempt, which after a redirect is its target; empty if that is not known."""

    def __repr__(self) -> str:
        return self.text if self.cause in _CAUSES_WITH_DETAIL else SAVED_CAUSE_TEXT[self.cause]

    __str__ = __repr__

    @property
    def detail(self) -> str:
        """What is known beyond the cause; may be empty."""
        return str(self.args[1])[:MAX_MESSAGE_CHARS]

    @property
    def write_outcome(self) -> WriteOutcome:
        """What this failure means for a write: not sent, certainly refused, or unknown."""
        if not self.did_not_happen:
            return WriteOutcome.UNKNOWN
        return WriteOutcome.NOT_SENT if self.cause in LOCAL_CAUSES else WriteOutcome.REFUSED


def failure_from_redirect(status: int, location: str) -> RequestFailure:
    return RequestFailure(Cause.REDIRECTED_AWAY, f"{status} to {format_location(location)}")


def failure_from_response(status: int, outcome: ResponseOutcome, node: str, *, grpc: bool = False) -> RequestFailure:
    """Return the failure for a response other than 200; ``node`` is a short name. With ``grpc``, the status is only the
    HTTP equivalent of a gRPC code."""
    meaning, not_done, text = outcome
    if meaning is Meaning.PLUGIN_ERROR:
        return RequestFailure(Cause.PLUGIN_ERROR, text, did_not_happen=not_done)
    if meaning in _CAUSE_BY_MEANING:
        failure = RequestFailure(_CAUSE_BY_MEANING[meaning], did_not_happen=not_done)
        if status == 503 and not grpc:
            failure.text = f"503 {failure.text}"  # as files have always had it
        return failure
    detail = f"{status} from {node}: {text}" if text else f"{status} from {node}"
    if outcome.refusal is not None:
        return RequestFailure(Cause(outcome.refusal), detail, did_not_happen=not_done)
    failure = RequestFailure(
        Cause.ERROR_STATUS, detail, did_not_happen=not_done, rejected=not_done and meaning is Meaning.REJECTED
    )
    failure.is_missing_key = meaning is Meaning.MISSING
    return failure


def _failure_from_grpc_error(error: GrpcError) -> RequestFailure:
    if isinstance(error, NotProcessedError):
        failure = failure_from_error(error.__cause__) if error.__cause__ else RequestFailure(Cause.RESET, str(error))
        failure.did_not_happen = True
        return failure
    cause = {TooLargeError: Cause.TOO_LARGE, MalformedError: Cause.OTHER}.get(type(error), Cause.RESET)
    return RequestFailure(cause, str(error))


def _failure_from_local_limit(limit: LocalLimit) -> RequestFailure:
    cause, detail = (Cause.OUT_OF_FILES, "") if limit is LocalLimit.FILES else (Cause.THIS_MACHINE, limit)
    # memory can also run out while the response is read
    failure = RequestFailure(cause, detail, did_not_happen=limit is not LocalLimit.MEMORY)
    failure.local_limit = limit
    return failure


def failure_from_error(error: BaseException) -> RequestFailure:
    if isinstance(error, RequestFailure):
        return error
    if isinstance(error, PluginCallError):
        return RequestFailure(Cause.PLUGIN_ERROR, str(error)[:250])
    if isinstance(error, GrpcError):
        return _failure_from_grpc_error(error)
    if (limit := local_limit_of(error)) is not None:
        return _failure_from_local_limit(limit)
    return _failure_from_transport_error(error)


def _failure_from_transport_error(error: BaseException) -> RequestFailure:
    if isinstance(error, ConnectionRefusedError):
        return RequestFailure(Cause.REFUSED, did_not_happen=True)
    if isinstance(error, TimeoutError | gevent.Timeout):
        return RequestFailure(Cause.TIMEOUT)
    if isinstance(error, ResponseTooLarge):
        return RequestFailure(Cause.TOO_LARGE, str(error))
    if isinstance(error, HTTPConnectionClosed):
        return RequestFailure(Cause.RESET, "closed without an answer")
    if isinstance(error, HTTPParseError):
        # a premature end comes with a message only; a parse error also has the parser's error number
        if len(error.args) < 2:
            return RequestFailure(Cause.RESET, "answer cut short")
        return RequestFailure(Cause.OTHER, "malformed answer")
    if isinstance(error, socket.gaierror):
        return RequestFailure(Cause.OTHER, "host name does not resolve", did_not_happen=True)
    if isinstance(error, ssl.SSLCertVerificationError):
        return RequestFailure(Cause.OTHER, "TLS certificate not trusted", did_not_happen=True)
    if isinstance(error, ssl.SSLEOFError | ssl.SSLZeroReturnError):
        return RequestFailure(Cause.RESET)
    if isinstance(error, ssl.SSLError):
        return RequestFailure(Cause.OTHER, "TLS error")
    if isinstance(error, OSError):
        if error.errno in _RESET_ERRNOS:
            return RequestFailure(Cause.RESET)
        return RequestFailure(Cause.OTHER, errno.errorcode.get(error.errno or 0, type(error).__name__))
    if isinstance(error, gevent.GreenletExit):
        return RequestFailure(Cause.OTHER, "cut off at the end of the run")
    return RequestFailure(Cause.OTHER, type(error).__name__)
