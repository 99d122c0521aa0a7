"""A node's response, and the error to raise for an unexpected response."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.clients.api import (
    FullError,
    KeyReadOnlyError,
    KeyRefusedError,
    NoLeaderError,
    NotConfmanError,
    NotReplicatedError,
    RedirectedAgainError,
    RedirectedAwayError,
    RejectedError,
)
from confman_tui.clients.http_failures import GATEWAY, plain
from confman_tui.clients.redirects import FOLLOWED, NO_LOCATION, cleaned
from confman_tui.core.errors import ClusterError
from confman_tui.systems.interface import Meaning, Outcome, System

_ERRORS: dict[Meaning, tuple[type[ClusterError], str]] = {
    Meaning.NO_LEADER: (NoLeaderError, "no leader is known"),
    Meaning.NOT_REPLICATED: (NotReplicatedError, "the write could not be replicated, its outcome is unknown"),
    Meaning.BUSY: (NoLeaderError, ""),
    Meaning.FULL: (FullError, ""),
    Meaning.LOGIN: (KeyRefusedError, ""),
    Meaning.FORBIDDEN: (KeyReadOnlyError, ""),
    Meaning.REJECTED: (RejectedError, "the node failed on this request"),
}
"""The error class for each meaning, and its message if the system has no advice."""


@dataclass(frozen=True, slots=True)
class Answer:
    """A node's response with its complete body."""

    node: str
    status: int
    body: bytes
    redirected: bool
    outcome: Outcome


def error_of(answer: Answer, name: str, system: System) -> ClusterError:
    """Return the error for an unexpected response. ``name`` is the node's name in the message."""
    meaning, _, text = answer.outcome
    if meaning not in _ERRORS and (answer.status >= 500 or answer.status == 429):
        text = text or plain(answer.body[:1024].decode("utf-8", "replace")) or "no reason given"
        passing = answer.status in (429, *GATEWAY)
        return (NotReplicatedError if passing else RejectedError)(f"{answer.status} from {name}: {text}")
    if meaning not in _ERRORS:
        return not_confman(answer, system)
    kind, words = _ERRORS[meaning]
    if meaning in (Meaning.BUSY, Meaning.REJECTED):
        words = text or words
    elif text and system.facts.is_plugin:
        words = text
    return kind(f"{answer.status} from {name}: {system.facts.explain(answer.outcome) or words}")


def not_confman(answer: Answer, system: System) -> NotConfmanError:
    text = plain(answer.body[:1024].decode("utf-8", "replace"))
    shown = f"{text!r}" if text else "an empty body"
    return NotConfmanError(
        f"{answer.node} answers {answer.status} with something that is not {system.facts.title}'s: {shown}"
    )


def redirected_again(node: str, location: str) -> RedirectedAgainError:
    return RedirectedAgainError(f"redirected again: {node} redirects to {cleaned(location)}, which redirects too")


def redirected_away(node: str, status: int, location: str) -> RedirectedAwayError:
    shown = cleaned(location)
    if status not in FOLLOWED:
        why = "only 307 and 308 are followed"
    elif shown == NO_LOCATION:
        why = "it names no target"
    else:
        why = "that is not one of the given endpoints"
    return RedirectedAwayError(f"redirected away: {node} answers {status} to {shown}, and {why}")
