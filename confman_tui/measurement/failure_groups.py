"""A run's failed requests by cause, node and reply, in limited memory. No I/O."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property

import msgspec

from confman_tui.clients.failure_causes import Cause, ServerReply
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.server_replies import ReplyCollector

_CAUSES_WITHOUT_REPLY = (Cause.REFUSED, Cause.TIMEOUT, Cause.RESET)


class FailureGroup(msgspec.Struct, frozen=True):
    """Requests that failed in the same way. Their node and times are None if not recorded."""

    cause: Cause
    node: str | None
    """The base URL of the node of the last attempt."""
    reply: str
    """The server's status and message. What is not the server's is in parentheses."""
    count: int
    first_at: float | None = None
    last_at: float | None = None

    @property
    def identity(self) -> tuple[Cause, str | None, str]:
        """What stays the same while the group grows."""
        return self.cause, self.node, self.reply


@dataclass(frozen=True)
class FailureTally:
    """The failures of a run, or of its seconds so far. Immutable, so that snapshots can share it."""

    by_cause: Mapping[Cause, int] = field(default_factory=dict)
    server_replies: tuple[ServerReply, ...] = ()
    client_errors: tuple[ServerReply, ...] = ()

    @classmethod
    def of_outcome(cls, outcome: RunOutcome) -> FailureTally:
        return cls(outcome.failures_by_cause, outcome.server_replies, outcome.client_errors)

    def with_sample(self, sample: SecondSample) -> FailureTally:
        if not sample.failed:
            return self
        return FailureTally(
            Counter(self.by_cause) + Counter(sample.failed),
            ReplyCollector((*self.server_replies, *sample.server_replies)).replies,
            ReplyCollector((*self.client_errors, *sample.client_errors)).replies,
        )

    @cached_property
    def groups(self) -> tuple[FailureGroup, ...]:
        """The groups, the largest first. Their counts add up to those in `by_cause`."""
        groups = [_group(reply, server_reply_text(reply)) for reply in self.server_replies]
        groups += [_group(error, _client_error_text(error)) for error in self.client_errors]
        unrecorded = Counter(self.by_cause)
        for group in groups:
            unrecorded[group.cause] -= group.count
        groups += [FailureGroup(cause, None, "(not recorded)", count) for cause, count in (+unrecorded).items()]
        return tuple(sorted(groups, key=lambda group: -group.count))


def _group(reply: ServerReply, text: str) -> FailureGroup:
    return FailureGroup(reply.cause, reply.node, text, reply.count, reply.first_at, reply.last_at)


def server_reply_text(reply: ServerReply) -> str:
    if reply.text is None:
        return "(other replies)"
    text = reply.text or "(no message)"
    return text if reply.status is None else f"{reply.status} {text}"


def _client_error_text(error: ServerReply) -> str:
    if error.text is None:
        return "(other errors)"
    if error.text:
        return f"({error.text})"
    return "(no reply)" if error.cause in _CAUSES_WITHOUT_REPLY else "(no error message)"
