"""Derives the lanes of an election's picture from its events: one for each node, and one for writes.

A node has a role, such as candidate, and may have a condition, such as down, which hides the role. Each lasts until an
event changes it. For example, "killed at 0 s, restarted at 2 s, follows at 3 s" gives leader, down, unknown and
follower: nothing shows what the node did in the second after its restart.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from math import inf

import msgspec

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.own_events import is_return
from confman_tui.elections.record.times import times_of
from confman_tui.elections.text.explanation import is_only_stall
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.settings.faults.kinds import FaultKind


class LaneState(StrEnum):
    """The value is the legend's label."""

    LEADER = "leader"
    FOLLOWER = "follower"
    FOLLOWS_OLD_LEADER = "has not noticed yet"
    NO_LEADER = "no leader"
    CANDIDATE = "candidate"
    DOWN = "down"
    UNRESPONSIVE = "unresponsive"
    CUT_OFF = "cut off"
    WRITES = "writes succeed"
    NO_WRITES = "write downtime"
    STALL = "client stall"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class LaneSpan:
    state: LaneState
    start_s: float
    end_s: float


class MarkSymbol(msgspec.Struct, frozen=True):
    glyph: str
    label: str
    priority: int
    """Where marks would overlap, the one with the highest priority is drawn."""
    shows_term: bool = False


MARK_SYMBOLS = {
    ElectionEventKind.FAULT: MarkSymbol("⚑", "fault", 9),
    ElectionEventKind.TIMEOUT: MarkSymbol("○", "timeout", 3),
    ElectionEventKind.PRE_VOTE: MarkSymbol("◇", "pre-vote", 4),
    ElectionEventKind.CAMPAIGN: MarkSymbol("◆", "campaign", 8, shows_term=True),
    ElectionEventKind.NEW_TERM: MarkSymbol("↑", "new term", 2, shows_term=True),
    ElectionEventKind.VOTE: MarkSymbol("✓", "vote", 5),
    ElectionEventKind.REJECTION: MarkSymbol("✗", "rejection", 6),
    ElectionEventKind.NO_REPLY: MarkSymbol("?", "no reply", 1),
    ElectionEventKind.WIN: MarkSymbol("★", "win", 10, shows_term=True),
    ElectionEventKind.STEP_DOWN: MarkSymbol("▼", "step-down", 7),
    ElectionEventKind.SNAPSHOT: MarkSymbol("§", "snapshot", 0),
}
FAULT_UNDONE_SYMBOL = MarkSymbol("⚐", "fault undone", 9)


def symbol_of(event: ElectionEvent) -> MarkSymbol | None:
    if event.kind is ElectionEventKind.FAULT and is_return(event):
        return FAULT_UNDONE_SYMBOL
    return MARK_SYMBOLS.get(event.kind)


class LaneMark(msgspec.Struct, frozen=True):
    at_s: float
    kind: ElectionEventKind
    symbol: MarkSymbol
    term: int | None
    """The term to print after the glyph, where there is room."""
    row: int
    """The index of the mark's event: in `Election.events` at first, and in a picture among its rows."""


@dataclass(frozen=True, slots=True)
class ElectionLane:
    label: str
    node: str | None
    """None for the lane of writes."""
    spans: tuple[LaneSpan, ...]
    """In order and without gaps. Those of a node end with the election's events, even if a stall goes on."""
    marks: tuple[LaneMark, ...] = ()


_MIN_STALL_AFTER_WRITE_S = 0.5
"""A user whose request has failed needs up to this long for its back-off and its retry."""
_StateChange = tuple[float, LaneState]
_FAULT_KINDS = {kind.value: kind for kind in FaultKind}
_ROLE_AFTER = {
    ElectionEventKind.TIMEOUT: LaneState.NO_LEADER,
    ElectionEventKind.LEADER_LOST: LaneState.NO_LEADER,
    ElectionEventKind.PRE_VOTE: LaneState.NO_LEADER,
    ElectionEventKind.VOTE: LaneState.NO_LEADER,
    ElectionEventKind.STEP_DOWN: LaneState.NO_LEADER,
    ElectionEventKind.CAMPAIGN: LaneState.CANDIDATE,
    ElectionEventKind.WIN: LaneState.LEADER,
    ElectionEventKind.SERVING: LaneState.LEADER,
    ElectionEventKind.FOLLOW: LaneState.FOLLOWER,
}


def node_lane(election: Election, node: str, label: str, start_s: float, end_s: float) -> ElectionLane:
    marks = []
    for row, event in enumerate(election.events):
        symbol = symbol_of(event)
        if event.node == node and symbol is not None:
            marks.append(LaneMark(event.at_s, event.kind, symbol, event.term if symbol.shows_term else None, row))
    # Metrics are read too rarely to say when a state began.
    events = [event for event in election.events if event.node == node and event.source is not EventSource.METRICS]
    changes = list(_changes_from_events(election, node, events) if events else _changes_from_steps(election, node))
    return ElectionLane(label, node, _spans(_noticing_from_loss(election, changes), start_s, end_s), tuple(marks))


def _noticing_from_loss(election: Election, changes: list[_StateChange]) -> list[_StateChange]:
    """Return the changes with "has not noticed yet" shown only from the loss of the leader on.

    Before the loss, or if the leader stayed, there is nothing to notice, so the node is a plain follower.
    """
    lost_s = 0.0 if election.fault is not None else election.lost_s or 0.0
    if is_only_stall(election):
        lost_s = inf
    before = [(at_s, state) for at_s, state in changes if at_s < lost_s]
    plain = [(at_s, LaneState.FOLLOWER if state is LaneState.FOLLOWS_OLD_LEADER else state) for at_s, state in before]
    return [*plain, (lost_s, before[-1][1]), *(change for change in changes if change[0] >= lost_s)]


def writes_lane(election: Election, start_s: float, end_s: float) -> ElectionLane:
    """Return the lane of writes, which is unknown until a write after the election shows how long they had failed."""
    changes = [(-inf, LaneState.UNKNOWN)]
    if election.first_write_s is not None:
        if not election.writes_from_poll:
            changes = [(-inf, LaneState.WRITES)]
        if election.without_writes_s is not None:
            stopped_s = election.first_write_s - election.without_writes_s
            if stopped_s > 0.0:  # no write was seen to succeed within the margin of error
                stopped_s = max(0.0, stopped_s - election.write_uncertainty_s)
            changes.append((stopped_s, LaneState.NO_WRITES))
        elif unproven_downtime(election).seconds:
            changes.append((0.0, LaneState.UNKNOWN))
        changes += _from_first_write(election, election.first_write_s)
    return ElectionLane("writes", None, _spans(changes, start_s, end_s))


def _from_first_write(election: Election, first_write_s: float) -> list[tuple[float, LaneState]]:
    ended_s = stall_end_s(election)
    if ended_s is None:
        return [(first_write_s, LaneState.WRITES)]
    after_stall = LaneState.UNKNOWN if election.stall_unfinished else LaneState.WRITES
    return [(first_write_s, LaneState.STALL), (ended_s, after_stall)]


def stall_end_s(election: Election) -> float | None:
    """Return when the election's client stall ended; None unless that was clearly after the first write.

    The first write may be one of the monitoring's probe writes, while the users still wait. We take their stall to have
    begun with the write downtime.
    """
    if election.first_write_s is None or not election.stalled_users:
        return None
    remaining_s = (election.own_stall_s or 0.0) - (election.without_writes_s or election.first_write_s)
    return election.first_write_s + remaining_s if remaining_s > _MIN_STALL_AFTER_WRITE_S else None


def with_present_state(
    lane: ElectionLane, election: Election, view: ClusterView | None, open_downtime: WriteWindow | None
) -> ElectionLane:
    """Return an ongoing election's lane, filled from the latest polls and writes if it is unknown throughout.

    Events record changes, so a node that has not changed yet has none. Two things are known all the same:

    - A follower whose latest poll still names the old leader has not noticed the loss yet. Any other node stays
      unknown, such as one that throttles the polls.
    - ``open_downtime``, the write downtime that is going on, says since when writes have failed. They are shown to
      succeed before that, unless no write was attempted then and the start is only the time of a poll.
    """
    span, *others = lane.spans
    if others or span.state is not LaneState.UNKNOWN:
        return lane
    changes = [(-inf, LaneState.UNKNOWN)]
    if lane.node is None and open_downtime is not None:
        if not open_downtime.from_poll:
            changes = [(-inf, LaneState.WRITES)]
        changes.append((open_downtime.start - election.origin, LaneState.NO_WRITES))
    elif view is not None and (polled := next((node for node in view.nodes if node.node == lane.node), None)):
        is_follower = polled.state in (NodeState.FOLLOWER, NodeState.FOLLOWER_OF_DEAD)
        if is_follower and polled.names_leader is not None and polled.names_leader == election.old_leader:
            changes = _noticing_from_loss(election, [(-inf, LaneState.FOLLOWS_OLD_LEADER)])
    return replace(lane, spans=_spans(changes, span.start_s, span.end_s))


def _changes_from_steps(election: Election, node: str) -> Iterator[_StateChange]:
    """Yield what the measured times say about a node without events."""
    yield -inf, LaneState.CUT_OFF if node in election.context.cut_off else LaneState.UNKNOWN
    if node in election.context.absent:
        yield -inf, LaneState.UNRESPONSIVE
    if node == election.old_leader:
        yield -inf, LaneState.LEADER
        yield 0.0, LaneState.UNKNOWN
    if node == election.new_leader and (serving_s := times_of(election).serving_s) is not None:
        yield serving_s, LaneState.LEADER


def _changes_from_events(election: Election, node: str, events: Sequence[ElectionEvent]) -> Iterator[_StateChange]:
    status = _initial_status(election, node, events)
    yield -inf, status.state
    for event in events:
        status.apply(event)
        yield event.at_s, status.state


class _NodeStatus(msgspec.Struct):
    role: LaneState
    silence: LaneState | None = None
    """`LaneState.DOWN` or `LaneState.UNRESPONSIVE`."""
    is_cut_off: bool = False

    @property
    def state(self) -> LaneState:
        if self.silence is not None:
            return self.silence
        return LaneState.CUT_OFF if self.is_cut_off else self.role

    def apply(self, event: ElectionEvent) -> None:
        match event.kind:
            case ElectionEventKind.FAULT if event.reason in _FAULT_KINDS:
                self._apply_fault(_FAULT_KINDS[event.reason])
            case ElectionEventKind.DOWN:
                self._fall_silent(LaneState.DOWN)
            case ElectionEventKind.UNRESPONSIVE:
                self._fall_silent(self.silence or LaneState.UNRESPONSIVE)
            case ElectionEventKind.BACK:
                self.silence = None
            case ElectionEventKind.LEADER_LOST if self.role is LaneState.CANDIDATE:
                pass
            case kind if kind in _ROLE_AFTER:
                self.role = _ROLE_AFTER[kind]
                if event.source is EventSource.POLL or self.silence is LaneState.UNRESPONSIVE:
                    self.silence = None

    def _apply_fault(self, fault: FaultKind) -> None:
        """Apply what is certain about a fault. A graceful stop takes time, so only polls say when the node is down."""
        match fault:
            case FaultKind.KILL:
                self._fall_silent(LaneState.DOWN)
            case FaultKind.PAUSE:
                self._fall_silent(LaneState.UNRESPONSIVE)
            case FaultKind.RESTART | FaultKind.RESUME:
                self.silence = None
            case FaultKind.HEAL:
                if self.is_cut_off and self.role is not LaneState.NO_LEADER:
                    self.role = LaneState.UNKNOWN
                self.is_cut_off = False
            case _ if fault.affects_links and fault.removes_node:
                self.is_cut_off = True

    def _fall_silent(self, silence: LaneState) -> None:
        self.silence = silence
        self.role = LaneState.UNKNOWN


def _initial_status(election: Election, node: str, events: Sequence[ElectionEvent]) -> _NodeStatus:
    """Return the node's status before its first event, which we infer from the election and from later events.

    Most nodes followed the old leader. The exceptions were already away when the election began. If a node's first
    event is its restart, it must have been down, and if it is resumed, it must have been paused. A node that comes
    back, or whose links are healed, was not known to follow anyone, so it begins as unknown.
    """
    first = events[0]
    if node == election.old_leader:
        return _NodeStatus(LaneState.LEADER)
    if first.reason == FaultKind.RESTART:
        return _NodeStatus(LaneState.UNKNOWN, LaneState.DOWN)
    if first.reason == FaultKind.RESUME or node in election.context.absent:
        return _NodeStatus(LaneState.UNKNOWN, LaneState.UNRESPONSIVE)
    if node in election.context.cut_off:
        return _NodeStatus(LaneState.UNKNOWN, is_cut_off=True)
    was_healed = any(event.reason == FaultKind.HEAL for event in events)
    if first.kind is ElectionEventKind.BACK or was_healed or election.old_leader is None:
        return _NodeStatus(LaneState.UNKNOWN)
    return _NodeStatus(LaneState.FOLLOWS_OLD_LEADER)


def _spans(changes: Sequence[_StateChange], start_s: float, end_s: float) -> tuple[LaneSpan, ...]:
    spans: list[LaneSpan] = []
    since = start_s
    ends = [*(at_s for at_s, _ in changes[1:]), end_s]
    for (_, state), next_change_s in zip(changes, ends, strict=True):
        until = min(next_change_s, end_s)
        if until <= since:
            continue
        if spans and spans[-1].state is state:
            spans[-1] = replace(spans[-1], end_s=until)
        else:
            spans.append(LaneSpan(state, since, until))
        since = until
    return tuple(spans)
