"""A node's response, and the error to raise for an unexpected response."""

from dataclasses import dataclass

from confman_tui.clients.errors import (
    FullError,
    KeyReadOnlyError,
    KeyRefusedError,
    NoLeaderError,
    NotReplicatedError,
    RedirectedAgainError,
    RedirectedAwayError,
    RejectedError,
    ThrottledError,
    UnknownSystemError,
)
from confman_tui.clients.http_failures import PROXY_ERROR_STATUSES
from confman_tui.clients.redirects import FOLLOWED_STATUSES, format_location
from confman_tui.core.errors import ClusterError
from confman_tui.core.text.untrusted import printable_line
from confman_tui.systems.interface import Meaning, Refusal, ResponseOutcome, System
from confman_tui.systems.plugins.guard import PluginCallError

_ERRORS: dict[Meaning, tuple[type[ClusterError], str]] = {
    Meaning.NO_LEADER: (NoLeaderError, "no leader is known"),
    Meaning.NOT_REPLICATED: (NotReplicatedError, "the cluster did not confirm the request, its outcome is unknown"),
    Meaning.BUSY: (NoLeaderError, ""),
    Meaning.THROTTLED: (ThrottledError, ""),
    Meaning.FULL: (FullError, ""),
    Meaning.LOGIN: (KeyRefusedError, ""),
    Meaning.FORBIDDEN: (KeyReadOnlyError, ""),
    Meaning.REJECTED: (RejectedError, "the node failed on this request"),
}
"""The error class for each `Meaning` of a response, and the message to use if the system offers no explanation."""


@dataclass(frozen=True, slots=True)
class NodeResponse:
    node: str
    status: int
    body: bytes
    redirected: bool
    """Whether a redirect was followed to get this response."""
    outcome: ResponseOutcome
    sent: bool = True
    """False if the request was held back because the node throttles: this repeats its latest response."""

    @property
    def refusal(self) -> Refusal | None:
        return self.outcome.refusal


def error_of(response: NodeResponse, node_name: str, system: System) -> ClusterError:
    """Return the error to raise for a response that the caller did not expect.

    The class matters, because callers repeat an idempotent request after a `RETRYABLE` error. Usually the response's
    `Meaning` gives the class (`_ERRORS`). If it does not, the HTTP status decides:

    - 502, 503 or 504, as from a proxy whose node is down: NotReplicatedError, which is retryable.
    - Another 5xx: RejectedError, which is not.
    - Anything else, such as a web server's 404: UnknownSystemError.

    The message is the system's own explanation with its advice, if there is one.
    """
    meaning, _, text = response.outcome
    if meaning is Meaning.PLUGIN_ERROR:
        return PluginCallError(text)
    if advice := advice_on_empty_500(response, system):
        return RejectedError(f"500 from {node_name}, without a reason; {advice}")
    if meaning not in _ERRORS and response.status >= 500:
        text = text or printable_line(response.body[:1024].decode("utf-8", "replace")) or "no reason given"
        transient = response.status in PROXY_ERROR_STATUSES
        return (NotReplicatedError if transient else RejectedError)(f"{response.status} from {node_name}: {text}")
    if meaning not in _ERRORS:
        return unknown_system_error(response, system)
    kind, message = _ERRORS[meaning]
    if meaning is Meaning.THROTTLED:
        message = f"throttled ({text})" if text else "throttled"
    elif meaning in (Meaning.BUSY, Meaning.REJECTED):
        message = text or message
    elif text and system.facts.is_plugin:
        message = text
    return kind(f"{response.status} from {node_name}: {system.facts.explain(response.outcome) or message}")


def advice_on_empty_500(response: NodeResponse, system: System) -> str:
    """Return the system's advice if the response is a 500 without a body; otherwise an empty string."""
    return system.facts.advice_on_empty_500 if response.status == 500 and not response.body else ""


def unknown_system_error(response: NodeResponse, system: System) -> UnknownSystemError:
    """Return the error for a response that does not look as if it came from ``system``."""
    text = printable_line(response.body[:1024].decode("utf-8", "replace"))
    shown = f"{text!r}" if text else "an empty body"
    return UnknownSystemError(
        f"{response.node} answers {response.status} with something that is not {system.facts.title}'s: {shown}"
    )


def redirected_again_error(node: str, location: str) -> RedirectedAgainError:
    """Return the error for a request that was redirected a second time; only one redirect is followed."""
    return RedirectedAgainError(
        f"redirected again: {node} redirects to {format_location(location)}, which redirects too"
    )


def redirected_away_error(node: str, status: int, location: str) -> RedirectedAwayError:
    """Return the error for a redirect that is not followed: not a 307 or 308, or not to a configured endpoint."""
    shown = format_location(location)
    if status not in FOLLOWED_STATUSES:
        why = "only 307 and 308 are followed"
    elif not location.strip():
        why = "it names no target"
    else:
        why = "that is not one of the given endpoints"
    return RedirectedAwayError(f"redirected away: {node} answers {status} to {shown}, and {why}")
