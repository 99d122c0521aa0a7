"""Times a node's recovery from a fault, and measures its impact on the cluster. No I/O."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from confman_tui.cluster.attribution import SLACK_S
from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.downtime.gaps import SETTLE_S, WriteStream
from confman_tui.cluster.elections import Election, Fault
from confman_tui.cluster.recovery import BEFORE_S, rate_before, span_of
from confman_tui.cluster.states import ClusterView, Poll, PollKind
from confman_tui.faults.node_return import NodeReturn
from confman_tui.faults.throughput_dip import Dip, dip_between
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.fault_kinds import HURTING

STEPS_LIMIT_S = 60.0
"""Recovery steps that a node has not completed within this time stay unknown."""
READS_LIMIT_S = 5.0
"""How long to wait for a first read from a node that already follows the leader."""
AFTER_S = 2.0
"""A throughput dip or an election that begins this soon after the last step is attributed to the recovery."""
DIP_LIMIT_S = 30.0
"""A longer dip counts as the new normal."""
LASTING_S = 0.5
"""A dip that ends this shortly before the latest data may continue."""
_KEPT_WRITES = 64


@dataclass(slots=True)
class _Open:
    """A recovery that is being measured, in absolute times."""

    found: NodeReturn
    steady_from: float | None
    """Since when the write rate had been steady before the recovery; None: it was disturbed."""
    answered: float | None = None
    followed: float | None = None
    read: float | None = None
    asked_before: float = 0.0
    read_before: float = 0.0
    uncertainty_s: float = 0.0
    reads: int = 0
    election: Election | None = None
    cut: float | None = None
    reported: bool = False
    look_until: float = 0.0
    newest: dict[str, deque[tuple[float, int]]] = field(default_factory=dict)
    """(acknowledged at, value) of each register's latest writes."""

    def steps(self) -> NodeReturn:
        found = self.found
        caught_up = None if self.read is None or self.followed is None else max(self.read, self.followed)
        seconds = [None if at is None else at - found.at for at in (self.answered, self.followed, caught_up)]
        return replace(
            found,
            answers_s=seconds[0],
            follows_s=seconds[1],
            caught_up_s=seconds[2],
            uncertainty_s=self.uncertainty_s,
        )

    def seen(self, at: float, look_before: float) -> float:
        """Widen the uncertainty for a step that was first seen at ``at``, and return ``at``."""
        self.uncertainty_s = max(self.uncertainty_s, at - max(look_before, self.found.at))
        return at


class ReturnMeter:
    """Times each node's recovery, from the undo of a fault until the node has caught up. Not thread-safe.

    Then it measures the impact until the next fault: a throughput dip, failed writes, another election. `tick` returns
    each recovery twice: when its steps are known, and when its impact is.
    """

    def __init__(self, writes: WriteStream) -> None:
        self._writes = writes
        self._hurt: dict[str, Fault] = {}
        self._open: list[_Open] = []
        self._load_since = float("-inf")
        self._calm_since = float("-inf")
        self._under_way: Election | None = None

    def fault(self, fault: Fault) -> None:
        if fault.kind in HURTING:
            self._hurt.setdefault(fault.node, fault)
            for opened in self._open:
                opened.cut = fault.at if opened.cut is None else opened.cut
            return
        hurt = self._hurt.pop(fault.node, None)
        kind, away_s = (None, None) if hurt is None else (hurt.kind, fault.at - hurt.at)
        found = NodeReturn(fault.node, fault.at, kind, fault.by, away_s)
        steady_from = max(self._load_since, self._calm_since) if self._under_way is None else None
        self._open.append(_Open(found, steady_from))

    def load_changed(self, at: float) -> None:
        """Record a change in the number of writers: throughput before and after can't be compared."""
        self._load_since = at

    def election(self, election: Election, *, over: bool) -> None:
        self._under_way = None if over else election
        first = election.first_write_s
        if over and first is not None:
            self._calm_since = election.origin + max(first, election.recover90_s or 0.0)
        if election.fault is not None:
            return
        for opened in self._open:
            lost = election.origin + (election.lost_s or 0.0)
            of_it = opened.found.at <= lost and election.origin >= opened.found.at - SLACK_S
            if of_it and (opened.election is None or opened.election.origin == election.origin):
                opened.election = election

    def polled(self, poll: Poll, view: ClusterView) -> None:
        """Record a poll; ``view`` already includes it."""
        for opened in self._open:
            if opened.reported or poll.node != opened.found.node:
                continue
            if poll.kind is PollKind.ANSWER and poll.answered >= opened.found.at:
                # An answer to a poll sent before the fault ended shows that the node answers, not its present standing.
                if opened.answered is None:
                    opened.answered = opened.seen(poll.answered, opened.asked_before)
                is_of_now = poll.sent >= opened.found.at
                if opened.followed is None and is_of_now and not why_behind(view, view.node(poll.node)):
                    opened.followed = opened.seen(poll.answered, opened.asked_before)
            opened.asked_before = poll.sent

    def operation(self, operation: Operation) -> None:
        for opened in self._open:
            if operation.kind is Kind.REGISTER_WRITE:
                if operation.outcome is WriteOutcome.ACKNOWLEDGED:
                    kept = opened.newest.setdefault(operation.key, deque(maxlen=_KEPT_WRITES))
                    kept.append((operation.end, operation.value))
                continue
            if operation.node == opened.found.node and not opened.reported:
                self._on_read(opened, operation)

    def _on_read(self, opened: _Open, read: Operation) -> None:
        at, answered = opened.found.at, read.ok
        if answered and at <= read.end < (opened.answered or float("inf")):
            # A read waits for its answer for longer than a poll, which a node that is starting may miss.
            opened.answered = opened.seen(read.end, opened.asked_before)
        if read.start < at:
            return
        opened.reads += 1
        known = (value for end, value in opened.newest.get(read.key, ()) if end <= read.start)
        newest = max(known, default=0)
        if answered and opened.read is None and 0 < newest <= read.value:
            opened.read = opened.seen(read.end, opened.read_before)
        if newest or not answered:
            opened.read_before = read.start

    def so_far(self, ended: Fault) -> NodeReturn | None:
        """Return the steps so far of the recovery that began with the undo ``ended``; None once it is over."""
        key = (ended.node, ended.at)
        return next((one.steps() for one in self._open if (one.found.node, one.found.at) == key), None)

    def tick(self, now: float) -> tuple[NodeReturn, ...]:
        """Return the recoveries with new results; call after each `WriteStream.drain`."""
        found = tuple(self._news(now))
        self._open = [opened for opened in self._open if not opened.found.over]
        return found

    def _news(self, now: float) -> Iterator[NodeReturn]:
        for opened in self._open:
            if not opened.reported and self._steps_over(opened, now):
                opened.reported, opened.found = True, opened.steps()
                opened.look_until = opened.found.at + (opened.found.total_s or 0.0) + AFTER_S
                yield opened.found
            if opened.reported and (cost := self._cost(opened, now)) is not None:
                opened.found = cost
                yield cost

    def _steps_over(self, opened: _Open, now: float) -> bool:
        if opened.followed is not None and opened.read is not None:
            return True
        never_read = opened.followed is not None and opened.reads == 0 and now - opened.followed > READS_LIMIT_S
        again = opened.found.node in self._hurt
        return never_read or again or now - opened.found.at > STEPS_LIMIT_S

    # -- impact on the cluster

    def _cost(self, opened: _Open, now: float) -> NodeReturn | None:
        """Return the recovery with its impact; None while that is unknown."""
        found, settled = opened.found, now - SETTLE_S
        if opened.cut is not None:
            until = min(opened.cut, settled)
        elif settled < opened.look_until or self._goes_on(opened, now):
            return None
        else:
            until = opened.look_until
        judged, dip = self._dip(opened, until)
        if dip is not None:
            if opened.cut is None and until - dip.end < LASTING_S and settled - found.at < DIP_LIMIT_S:
                opened.look_until += LASTING_S
                return None
            found = replace(found, dip_s=dip.end - dip.start, dip_share=dip.share, writes_missed=dip.missed)
        elif judged:
            found = replace(found, dip_s=0.0)
        if (election := opened.election) is not None:
            lost_s = max(0.0, election.origin + (election.lost_s or 0.0) - found.at)
            found = replace(found, election_s=lost_s, new_leader=election.new_leader)
        return replace(found, writes_failed=self._writes.evidence.failures_between(found.at, until), over=True)

    def _dip(self, opened: _Open, until: float) -> tuple[bool, Dip | None]:
        """Return whether the throughput is comparable with that before the recovery, and the dip, if any."""
        at, known_from, history = opened.found.at, opened.steady_from, self._writes.history
        if known_from is None or self._load_since > at:
            return False, None
        rate = rate_before(history, at, known_from)
        if rate is None or until - at < span_of(rate):
            return False, None
        return True, dip_between(history, at, until, rate, min(BEFORE_S, at - known_from))

    def _goes_on(self, opened: _Open, now: float) -> bool:
        """Return whether an election that the recovery caused is in progress or has only just ended."""
        election = opened.election
        if election is None or now - opened.found.at > STEPS_LIMIT_S:
            return False
        if self._under_way is not None and self._under_way.origin == election.origin:
            return True
        opened.look_until = max(opened.look_until, election.origin + (election.first_write_s or 0.0) + AFTER_S)
        return now - SETTLE_S < opened.look_until
