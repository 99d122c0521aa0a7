"""Recognizes refusals on every system: responses that are about this client, and say nothing about the cluster."""

from typing import Final

from confman_tui.systems.interface import (
    Meaning,
    Refusal,
    ResponseOutcome,
    Status,
    StatusError,
    StatusReader,
    System,
    described,
    message_line,
)

_MEANING_BY_STATUS: Final = {401: Meaning.LOGIN, 403: Meaning.FORBIDDEN, 429: Meaning.THROTTLED}
"""What these statuses mean even if the system does not recognize the body, which a proxy may have written."""
_UNRECOGNIZED: Final = (Meaning.FOREIGN, Meaning.BUSY)


class StatusRefusedError(StatusError):
    """A node has throttled or denied a status request, so its state is unknown."""

    def __init__(self, text: str, refusal: Refusal, *, foreign: bool = False) -> None:
        """``foreign``: the response does not show that it comes from the expected system."""
        super().__init__(text, foreign=foreign)
        self.refusal = refusal


def outcome_of(system: System, status: int, body: bytes | None) -> ResponseOutcome:
    """Classify a response as the system does, and also recognize the refusals of a proxy in front of it."""
    outcome = system.outcome(status, body)
    if outcome.meaning in _UNRECOGNIZED and status in _MEANING_BY_STATUS:
        text = outcome.text or message_line(" ".join((body or b"")[:1024].decode("utf-8", "replace").split()), 100)
        return ResponseOutcome(_MEANING_BY_STATUS[status], outcome.not_done, text)
    return outcome


def refusal_of(system: System, status: int, body: bytes | None) -> Refusal | None:
    return outcome_of(system, status, body).refusal


def read_status(system: System, reader: StatusReader, code: int, body: bytes) -> Status | None:
    """Pass a response to a node's status reader; return None if the status takes another request. Raises
    StatusRefusedError for a refusal, and StatusError for any other response that is no status."""
    refusal = None if code == 200 else refusal_of(system, code, body)
    # A plug-in sees a 429 first: some stores use it to tell a node's role.
    if refusal is Refusal.THROTTLED and not system.facts.is_plugin:
        raise status_refused(refusal, code, body)
    try:
        status = reader.status(code, body)
    except StatusError as error:
        if refusal is None or isinstance(error, StatusRefusedError):
            raise
        if error.foreign:
            raise status_refused(refusal, code, body) from None
        raise StatusRefusedError(str(error), refusal) from None
    if refusal is not None and status is not None and status.proxy and not status.ready:
        raise status_refused(refusal, code, body)
    return status


def status_refused(refusal: Refusal, code: int, body: bytes) -> StatusRefusedError:
    """Return the error for a refusal that may as well come from a proxy or another kind of server."""
    verb = "throttles" if refusal is Refusal.THROTTLED else "denies"
    return StatusRefusedError(f"{verb} the status request: it {described(code, body)}", refusal, foreign=True)
