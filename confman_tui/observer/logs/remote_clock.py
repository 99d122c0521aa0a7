"""Dates the lines that a log command prints, although their clock may be wrong and the first of them may be old.

A line's *lead* is its stated time minus the time of its arrival. Lines that arrive as they are logged all have about
the same lead, that of their clock; old lines have less. But one batch alone can't tell a clock that is five minutes
behind from lines that are five minutes old. So a batch is held back until something shows the clock's lead:

- Its lead is one that is known: ours, another node's, or the clock's own so far, in any time zone.
- It keeps pace with an earlier batch: the stated times are as far apart as the arrivals.
- It tells of the term or the leader that the polls have seen begin since the command started.
- It came long after the command's start, and nothing follows it at once.

Example: ``tail -f`` begins with yesterday's election, with a lead of -80,000 s. Nothing confirms that, so those lines
give no events. Two seconds later comes a warning with a lead of -300 s, and after another second a campaign with the
same lead. So the clock is five minutes behind, and both lines get their stated times plus 300 s.
"""

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import msgspec

from confman_tui.cluster.node_logs import LOG_POLL_INTERVAL_S, NodeLogLine, PolledLeader
from confman_tui.core.text.log_lines import whole_zones_s
from confman_tui.elections.events import ElectionEventKind, LoggedEvent
from confman_tui.elections.raft_logs.reader import RaftLogReader

MAX_HOLD_S = 2.5
"""How long a batch waits for evidence. An election takes late events for twice as long."""
OLD_LINES_WITHIN_S = 10.0
"""A command is taken to have begun printing its old lines this long after its start."""
_MAX_TRANSIT_S = 1.0
"""How much later than others a line may arrive, and still count as fresh."""
_PACE_TOLERANCE_S = 0.1
_MIN_PACE_SPAN_S = 0.3
_MIN_PACE_SPAN_FOR_STEP_BACK_S = 5.0
"""A congested link also lowers the lead for a while, so it takes longer to believe that a clock was set back."""
_QUIET_S = 0.2
_LEAD_MEMORY_S = 60.0
"""The lead is the highest of this period, so that it follows a clock that drifts."""
_MAX_UNCONFIRMED_LEADS = 200


class StatedTime(msgspec.Struct, frozen=True):
    at: float
    step_s: float = 0.0
    """1 for a time in whole seconds: the line was logged up to that much later."""


class ArrivedLine(msgspec.Struct, frozen=True):
    line: NodeLogLine
    """Dated by its arrival."""
    stated: StatedTime | None


class _Lead(msgspec.Struct, frozen=True):
    seconds: float
    step_s: float
    arrived_at: float

    @classmethod
    def of(cls, line: NodeLogLine, stated: StatedTime) -> _Lead:
        return cls(stated.at - line.at, stated.step_s, line.at)

    def is_near(self, known_s: float) -> bool:
        return -_MAX_TRANSIT_S - self.step_s <= self.seconds - known_s <= _MAX_TRANSIT_S

    def is_near_in_some_zone(self, known_s: float) -> bool:
        return self.is_near(known_s + whole_zones_s(self.seconds - known_s))

    def keeps_pace_with(self, earlier: _Lead, min_span_s: float) -> bool:
        step_s = max(self.step_s, earlier.step_s)
        is_long_enough = self.arrived_at - earlier.arrived_at >= min_span_s + 3 * step_s
        return is_long_enough and abs(self.seconds - earlier.seconds) <= _PACE_TOLERANCE_S + step_s


@dataclass(frozen=True)
class _Batch:
    lines: Sequence[ArrivedLine]
    is_backed_up: bool
    """Whether more output was waiting, so that even the last line may be old."""

    @property
    def arrived_at(self) -> float:
        return self.lines[-1].line.at

    @cached_property
    def lead(self) -> _Lead | None:
        leads = (_Lead.of(arrived.line, arrived.stated) for arrived in self.lines if arrived.stated)
        return max(leads, key=lambda lead: lead.seconds, default=None)

    @cached_property
    def events(self) -> list[LoggedEvent]:
        return RaftLogReader([self.lines[0].line.node]).read(arrived.line for arrived in self.lines)


class RemoteClock:
    def __init__(self, leads_of_cluster: dict[str, float], node: str) -> None:
        """``leads_of_cluster`` has the leads that are known, by node; all clocks of a cluster share it."""
        self._leads_of_cluster = leads_of_cluster
        self._node = node
        self._held: deque[_Batch] = deque()
        self._confirmed: deque[_Lead] = deque()
        self._unconfirmed: deque[_Lead] = deque(maxlen=_MAX_UNCONFIRMED_LEADS)
        self._first_began_at: float | None = None
        self._began_at = 0.0
        self._leader_at_begin = PolledLeader()
        self._fresh_since: float | None = None
        """When the first batch of the command's present run arrived that is known to be fresh."""

    @property
    def _lead_s(self) -> float | None:
        return self._leads_of_cluster.get(self._node)

    def begin(self, now: float, leader: PolledLeader) -> None:
        """Note that the command was started, or started again."""
        if self._first_began_at is None:
            self._first_began_at = now
        self._began_at = now
        self._leader_at_begin = leader
        self._fresh_since = None
        self._unconfirmed.clear()

    def add(self, lines: Sequence[ArrivedLine], *, is_backed_up: bool) -> None:
        """Hold back the lines that have just arrived, and confirm them as fresh if their lead shows that.

        - With ``is_backed_up``, more output is waiting. Such a batch is no evidence: a backlog of old lines can seem to
          keep pace.
        - The lead that this clock had so far confirms the batch.
        - Another clock's lead, or keeping pace, can be chance: on a clock that is 300 s ahead, lines that are 300 s old
          seem fresh. So these don't confirm a batch whose last win is for a term that had begun before the command
          started.

        An unconfirmed lead is remembered, since a later batch may keep pace with it.
        """
        if not lines:
            return
        batch = _Batch(lines, is_backed_up)
        self._held.append(batch)
        if batch.lead is None or is_backed_up:
            return
        is_as_before = self._lead_s is not None and batch.lead.is_near_in_some_zone(self._lead_s)
        is_likely = self._is_like_another_clock(batch.lead) or self._keeps_pace(batch.lead)
        if is_as_before or (is_likely and not self._has_earlier_win(batch)):
            self._confirm(batch)
        else:
            self._unconfirmed.append(batch.lead)

    def take(self, now: float, leader: PolledLeader, *, is_last_call: bool = False) -> list[NodeLogLine]:
        """Return the lines that need not be held any longer, in their order."""
        if self._leader_at_begin.node is None:
            self._leader_at_begin = leader
        for batch in tuple(self._held):
            if self._may_raise_lead(batch) and (self._shows_new_leader(batch, leader) or self._is_late(batch, now)):
                self._confirm(batch)
        lines: list[NodeLogLine] = []
        while self._held and (is_last_call or self._is_settled(self._held[0], now)):
            lines += self._dated(self._held.popleft())
        return lines

    # -- evidence

    def _is_like_another_clock(self, lead: _Lead) -> bool:
        return self._lead_s is None and any(map(lead.is_near, (0.0, *self._leads_of_cluster.values())))

    def _keeps_pace(self, lead: _Lead) -> bool:
        is_step_back = self._lead_s is not None and lead.seconds < self._lead_s
        min_span_s = _MIN_PACE_SPAN_FOR_STEP_BACK_S if is_step_back else _MIN_PACE_SPAN_S
        return any(lead.keeps_pace_with(earlier, min_span_s) for earlier in self._unconfirmed)

    def _may_raise_lead(self, batch: _Batch) -> bool:
        """Weak evidence never lowers a known lead: such lines were held up on their way."""
        if batch.is_backed_up:
            return False
        if batch.lead is None:
            return self._fresh_since is None
        return self._lead_s is None or batch.lead.seconds > self._lead_s

    def _shows_new_leader(self, batch: _Batch, leader: PolledLeader) -> bool:
        before = self._leader_at_begin
        if leader.term is None:
            has_won = any(event.kind is ElectionEventKind.WIN for event in batch.events)
            return has_won and leader.node == self._node != before.node
        terms = [event.term for event in batch.events if event.term is not None]
        return leader.term != before.term and terms[-1:] == [leader.term]

    def _is_late(self, batch: _Batch, now: float) -> bool:
        is_followed_by_quiet = batch is self._held[-1] and now - batch.arrived_at >= _QUIET_S
        is_late = batch.arrived_at - self._began_at >= OLD_LINES_WITHIN_S
        return is_late and is_followed_by_quiet and not self._has_earlier_win(batch)

    def _has_earlier_win(self, batch: _Batch) -> bool:
        term = self._leader_at_begin.term
        won = [event.term for event in batch.events if event.kind is ElectionEventKind.WIN and event.term is not None]
        return term is not None and bool(won) and won[-1] <= term

    def _confirm(self, batch: _Batch) -> None:
        if self._fresh_since is None:
            self._fresh_since = batch.arrived_at
        if (lead := batch.lead) is None:
            return
        if self._lead_s is not None and abs(lead.seconds - self._lead_s) > _MAX_TRANSIT_S + lead.step_s:
            self._confirmed.clear()
        self._confirmed.append(lead)
        while lead.arrived_at - self._confirmed[0].arrived_at > _LEAD_MEMORY_S:
            self._confirmed.popleft()
        self._leads_of_cluster[self._node] = max(known.seconds for known in self._confirmed)
        self._unconfirmed.clear()

    # -- dates

    def _is_settled(self, batch: _Batch, now: float) -> bool:
        if now - batch.arrived_at >= MAX_HOLD_S:
            return True
        if self._fresh_since is None:
            return False
        if batch.lead is None or batch.is_backed_up:
            return True
        return bool(self._confirmed) and self._confirmed[-1].arrived_at >= batch.lead.arrived_at

    def _dated(self, batch: _Batch) -> Iterator[NodeLogLine]:
        for arrived in batch.lines:
            line = arrived.line
            if arrived.stated is not None and self._lead_s is not None:
                line = self._dated_by_clock(line, arrived.stated, self._lead_s)
                may_be_old = self._first_began_at is not None and line.at < self._first_began_at
            elif arrived.stated is not None and batch.lead is not None:
                line = replace(line, at=min(line.at, arrived.stated.at - batch.lead.seconds))
                may_be_old = True
            else:
                line = replace(line, uncertainty_s=LOG_POLL_INTERVAL_S)
                may_be_old = self._fresh_since is None or batch.arrived_at < self._fresh_since
            yield replace(line, may_be_old=True, marked=False) if may_be_old else line

    def _dated_by_clock(self, line: NodeLogLine, stated: StatedTime, lead_s: float) -> NodeLogLine:
        # If the clock is right and all lines take a while to arrive, they were logged that much earlier.
        transit_s = whole_zones_s(lead_s) - lead_s
        uncertainty_s = LOG_POLL_INTERVAL_S + (transit_s if 0 < transit_s <= _MAX_TRANSIT_S - stated.step_s else 0.0)
        latest = stated.at + stated.step_s - lead_s
        is_fresh_run = self._fresh_since is not None and line.at > self._fresh_since
        if is_fresh_run and _Lead.of(line, stated).is_near_in_some_zone(lead_s):
            latest -= whole_zones_s(latest - line.at)  # a server's libraries may log in different zones
        if latest < line.at:
            uncertainty_s += stated.step_s
        return NodeLogLine(min(line.at, latest), line.node, line.level, line.text, line.marked, round(uncertainty_s, 3))
