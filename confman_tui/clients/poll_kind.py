"""How a request to a node ended, as far as the connection is concerned."""

from dataclasses import dataclass, field
from enum import StrEnum

TIMED_OUT = "timed out"
"""The error of a poll that timed out. Saved health has no other sign of that."""


class PollKind(StrEnum):
    ANSWER = "answer"
    """The node responded with a valid status."""
    REFUSED = "refused"
    RESET = "reset"
    """The connection was closed or reset before the response was complete, or a proxy can't reach the node."""
    TIMEOUT = "timeout"
    UNKNOWN_SYSTEM = "not_confman"
    """The response does not come from the expected system (Confman, etcd or any other)."""
    WRONG = "wrong"
    """The response has the system's format, but impossible values (a negative term, an unknown role)."""
    SERVER_ERROR = "server_error"
    """The response is a 5xx without a status, and not that of a proxy which can't reach the node."""
    UNTRUSTED = "untrusted"
    """The node's certificate is not accepted (TLS): no request and no key was sent."""
    ERROR = "error"
    """Anything else, such as a name that does not resolve."""
    NOT_SENT = "not_sent"
    """A local limit, such as no free port, prevented the request: that says nothing about the node."""
    THROTTLED = "throttled"
    DENIED = "denied"

    @property
    def is_refusal(self) -> bool:
        """Whether the request was throttled or denied, which says nothing about the node."""
        return self in (PollKind.THROTTLED, PollKind.DENIED)


@dataclass(frozen=True, slots=True)
class ConnectionCheck:
    """What is wrong with new connections to a node that responds over an old one."""

    error: str = ""
    """How the latest attempt failed, once two in a row have."""
    in_doubt: bool = False
    """Whether a single attempt has failed, so that the next one decides."""
    not_checked: str = ""
    """The lasting problem of this machine that prevents the check."""
    since: float | None = field(default=None, compare=False)
    """When the first of the failed attempts in a row began."""
    not_checked_since: float | None = field(default=None, compare=False)
