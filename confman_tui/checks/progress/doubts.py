"""What the rules of progress work on: the cluster's situation, their time limits, and doubts.

A *doubt* is something that the store has yet to show, such as "n3 catches up". The package's docstring has the model.
"""

from collections.abc import Collection
from dataclasses import dataclass
from functools import cached_property
from itertools import combinations

import msgspec

from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView
from confman_tui.settings.faults.kinds import PAST_TENSE

_MIN_FAILURES = 2


class ProgressLimits(msgspec.Struct, frozen=True):
    """The time to recover, and the shorter times, which shrink with it."""

    recovery_s: float

    @property
    def without_load_s(self) -> float:
        """For how long the load is paused before a node counts as stuck. A sound node may not catch up under load."""
        return min(20.0, self.recovery_s / 3)

    @property
    def serving_s(self) -> float:
        """How long an acknowledged write shows that a leader serves."""
        return min(5.0, self.recovery_s / 3)

    @property
    def usual_s(self) -> float:
        """A healthy store ends a doubt within this time."""
        return min(2.0, self.recovery_s / 3)

    @property
    def catching_up_s(self) -> float:
        """A fault that follows a node's return within this time is meant to hit it while it catches up."""
        return min(5.0, self.recovery_s / 3)


@dataclass(frozen=True)
class Situation:
    """The cluster and its faults at one tick of the check."""

    view: ClusterView
    faults: tuple[Fault, ...] = ()
    """The faults that were in effect at any time since the previous situation."""
    ended: Collection[str] = ()
    """The nodes without a process. If no fault explains that, the check of crashes reports it."""
    has_load: bool = True
    is_polled: bool = True
    """Whether the view is recent."""

    @cached_property
    def faulted(self) -> set[str]:
        return {node for fault in self.faults for node in fault.nodes}.union(self.ended)

    @cached_property
    def majorities(self) -> list[tuple[str, ...]]:
        """The smallest groups of nodes that must be able to commit a write.

        A node with a fault of its own is in no group. A partition only keeps its two ends apart: with the link between
        A and B cut, the groups are (A, C) and (B, C). If C is killed too, there is none, and no write is expected.
        """
        if self._has_delayed_leader:
            return []
        membership = self.view.membership
        impaired = {fault.node for fault in self.faults if not fault.peer}.union(self.ended)
        cut_links = [set(fault.nodes) for fault in self.faults if fault.peer]
        voters = [voter.endpoint for voter in membership.voters if voter.endpoint and voter.endpoint not in impaired]
        # Assume the worst: a group may include every member without a vote. Without a readable member list, the quorum
        # is not known, so only all nodes together are expected to commit.
        size = membership.quorum + membership.unidentified_non_voters
        if membership.unreadable:
            size = len(membership.voters)
        return [group for group in combinations(voters, size) if not any(link.issubset(group) for link in cut_links)]

    @property
    def _has_delayed_leader(self) -> bool:
        """Whether the leader is slowed or loses messages. The other nodes then need not commit anything: Raft does not
        replace a leader whose heartbeats arrive, however late they are."""
        return any(fault.kind.takes_amount and fault.node == self.view.presumed_leader for fault in self.faults)

    @property
    def faults_text(self) -> str:
        """Such as ``http://127.0.0.1:6100 was paused``; empty without a fault."""
        return " and ".join(
            f"{fault.node} was {PAST_TENSE[fault.kind]}" + (f" from {fault.peer}" if fault.peer else "")
            for fault in self.faults
        )


class Attempt(msgspec.Struct, frozen=True):
    """A request that the progress check has sent itself, apart from the load."""

    node: str
    sent_at: float
    error: str = ""
    """Empty if it succeeded."""
    concerns_client: bool = False
    """Whether its failure says nothing about the store: it was throttled, denied or not sent."""


@dataclass(eq=False)
class Doubt:
    """Something that the store has yet to show, with the time that it has had and the attempts that it has failed."""

    began_at: float
    follows_fault: bool = False
    """Whether it began when a fault was undone."""
    counted_s: float = 0.0
    """The doubt's clock, which runs only while the store could end the doubt."""
    is_open: bool = True
    failures: int = 0
    """The attempts that the store has failed."""
    last_failure: Attempt | None = None

    def record_failure(self, attempt: Attempt) -> None:
        if attempt.sent_at < self.began_at:
            return
        self.last_failure = attempt
        if not attempt.concerns_client:
            self.failures += 1

    @property
    def last_error(self) -> str:
        return "" if self.last_failure is None else self.last_failure.error

    @property
    def has_failed_retries(self) -> bool:
        """Whether the store has failed repeatedly, and is also to blame for the latest failure."""
        if self.last_failure is None or self.last_failure.concerns_client:
            return False
        return self.failures >= _MIN_FAILURES
