"""How a request to a node ended, as far as the connection is concerned."""

from enum import StrEnum


class PollKind(StrEnum):
    """How one poll of a node's status ended."""

    ANSWER = "answer"
    """A Confman answer, 200 or 503, with its cluster section."""
    REFUSED = "refused"
    """The connection was refused: no process listens."""
    RESET = "reset"
    """The connection was closed or reset before the whole answer came; or a proxy can't reach the node."""
    TIMEOUT = "timeout"
    """No answer within the deadline."""
    NOT_CONFMAN = "not_confman"
    """An answer, but not Confman's (other status, no JSON, no cluster section)."""
    WRONG = "wrong"
    """Confman's format with impossible values (a negative term, an unknown role)."""
    UNTRUSTED = "untrusted"
    """The node's certificate is not accepted (TLS): no request and no key was sent."""
    ERROR = "error"
    """Anything else, such as a name that does not resolve."""
    NOT_SENT = "not_sent"
    """This machine lacked something, such as a free port, and could not ask: that says nothing of the node."""
