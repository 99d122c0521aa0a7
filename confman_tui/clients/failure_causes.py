"""Why requests fail, and what the nodes replied to them."""

from dataclasses import dataclass
from enum import StrEnum


class Cause(StrEnum):
    """Why a request failed."""

    REFUSED = "refused"
    """Nothing listens at the port: the request was not sent."""
    RESET = "reset"
    """The connection was closed or reset before the response was complete."""
    TIMEOUT = "timeout"
    NO_LEADER = "no_leader"
    NOT_REPLICATED = "not_replicated"
    """The cluster did not confirm the write in time: its outcome is indeterminate."""
    REDIRECTED_AGAIN = "redirected_again"
    """The target of the first redirect redirected the request again, as a new leader does before it serves."""
    REDIRECTED_AWAY = "redirected_away"
    """The redirect was not followed, for example because it leads to none of the configured nodes."""
    WRONG_ANSWER = "wrong_answer"
    """A 200 whose body does not match the key that was read or written."""
    TOO_LARGE = "too_large"
    """The response exceeded the size limit; the rest was not read."""
    OUT_OF_FILES = "out_of_files"
    """No connection could be opened: this process, or the machine, is out of file descriptors."""
    THIS_MACHINE = "this_machine"
    """The request could not be sent, because this machine ran out of another resource, such as ports or memory."""
    ERROR_STATUS = "error_status"
    """A response with an unexpected status, such as 500; the text names the status and the node."""
    OTHER = "other"
    THROTTLED = "throttled"
    """A rate limit refused the request."""
    DENIED = "denied"
    """The credentials were not accepted, or lack the permission."""
    PLUGIN_ERROR = "plugin_error"
    """The system's plug-in raised an exception."""


CAUSE_TEXT: dict[Cause, str] = {
    Cause.REFUSED: "refused",
    Cause.RESET: "reset",
    Cause.TIMEOUT: "timeout",
    Cause.NO_LEADER: "no leader",
    Cause.NOT_REPLICATED: "outcome unknown",
    Cause.REDIRECTED_AGAIN: "redirected again",
    Cause.REDIRECTED_AWAY: "redirected away",
    Cause.WRONG_ANSWER: "wrong answer",
    Cause.TOO_LARGE: "too large",
    Cause.OUT_OF_FILES: "out of file descriptors",
    Cause.THIS_MACHINE: "this machine",
    Cause.ERROR_STATUS: "error status",
    Cause.OTHER: "other",
    Cause.THROTTLED: "throttled",
    Cause.DENIED: "denied",
    Cause.PLUGIN_ERROR: "plug-in error",
}
"""What people read for each cause."""
SAVED_CAUSE_TEXT = CAUSE_TEXT | {Cause.NOT_REPLICATED: "not replicated"}
"""What the error texts in JSON and CSV files call each cause. Scripts depend on these."""
_SHOWN_BY_SAVED_TEXT = {
    status + SAVED_CAUSE_TEXT[Cause.NOT_REPLICATED]: status + CAUSE_TEXT[Cause.NOT_REPLICATED]
    for status in ("", "503 ")
}
LOCAL_CAUSES = frozenset((Cause.OUT_OF_FILES, Cause.THIS_MACHINE))
"""Failures that say nothing of the cluster: the request never left this machine."""
TIMEOUT_CAUSES = frozenset((Cause.TIMEOUT, Cause.NOT_REPLICATED))
"""The client's timeout, and the server's own."""
REFUSAL_CAUSES = frozenset((Cause.THROTTLED, Cause.DENIED))
NOT_THE_CLUSTERS_CAUSES = REFUSAL_CAUSES | {Cause.PLUGIN_ERROR}
"""Failures that are about this client or its plug-in. They are never downtime, and have findings of their own."""


@dataclass(frozen=True, slots=True)
class ServerReply:
    """What a node replied to ``count`` failed requests, which ended from ``first_at`` to ``last_at``."""

    cause: Cause
    node: str
    """The base URL of the node that replied, which after a redirect is its target."""
    status: int | None
    """The HTTP status; None with gRPC, and without a ``text``."""
    text: str | None
    """The server's message, which may be empty. None stands for all replies beyond the limits on distinct ones."""
    count: int
    first_at: float
    last_at: float


def shown_error_text(saved_text: str) -> str:
    """Return an error text for people. Files say "not replicated" of a write that may have been applied."""
    return _SHOWN_BY_SAVED_TEXT.get(saved_text, saved_text)
