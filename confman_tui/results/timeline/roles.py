"""Tracks the leader, the term and each node's state over time. Times are epoch seconds from a monotonic clock.

Two kinds of observation come in. A `ClusterView` is the state of all nodes after a poll. A `Fact` is a single change,
such as the loss of the leader, with a more exact time.
"""

import math
from bisect import bisect_right
from collections import deque
from copy import copy
from dataclasses import dataclass, replace

from confman_tui.cluster.leader_loss import as_shown
from confman_tui.cluster.states import ClusterView, Fact, FactKind, NodeState

MAX_RECORDS = 5_000
"""How many of the latest faults, elections and other records are retained, per kind."""
_MAX_OLD_TERM_S = 2.0
"""How long a new leader may be reported with the old term."""


class Track[V]:
    """The history of a changing value; times are epoch seconds from a clock that never jumps."""

    MAX_CHANGES = 20_000

    def __init__(self) -> None:
        self._starts: list[float] = []
        self._values: list[V] = []

    def __len__(self) -> int:
        return len(self._starts)

    def set(self, at: float, value: V) -> None:
        """Set the value from ``at`` on; changes recorded for later moments are replaced."""
        while self._starts and self._starts[-1] >= at:
            self._starts.pop()
            self._values.pop()
        if self._values and self._values[-1] == value:
            return
        self._starts.append(at)
        self._values.append(value)
        if len(self._starts) > self.MAX_CHANGES:
            self._drop_old_changes()

    def replace_latest(self, value: V) -> None:
        self._values[-1] = value

    def _drop_old_changes(self) -> None:
        """Free memory: drop old values that lasted less than half a second and then, if needed, the oldest ones."""
        starts = self._starts
        half = self.MAX_CHANGES // 2
        kept = [0]
        kept += [index for index in range(1, half) if starts[index + 1] - starts[index] >= 0.5]
        kept += range(half, len(starts))
        excess = max(0, len(kept) - self.MAX_CHANGES * 3 // 4)
        kept = kept[excess:]
        self._starts = [starts[index] for index in kept]
        self._values = [self._values[index] for index in kept]

    def copy(self) -> Track[V]:
        clone: Track[V] = Track()
        clone._starts = list(self._starts)
        clone._values = list(self._values)
        return clone

    @property
    def latest_value(self) -> V | None:
        return self._values[-1] if self._values else None

    def at(self, moment: float) -> V | None:
        """Return the value at a moment; None before the first change."""
        index = bisect_right(self._starts, moment) - 1
        return self._values[index] if index >= 0 else None

    def between(self, start: float, end: float) -> list[tuple[float, float, V]]:
        """Return (start, end, value) of each period that overlaps [start, end), cut to that interval."""
        first = max(bisect_right(self._starts, start) - 1, 0)
        periods: list[tuple[float, float, V]] = []
        for index in range(first, len(self._starts)):
            began = self._starts[index]
            if began >= end:
                break
            ended = self._starts[index + 1] if index + 1 < len(self._starts) else math.inf
            if ended > start:
                periods.append((max(began, start), min(ended, end), self._values[index]))
        return periods


@dataclass(frozen=True, slots=True)
class LeadershipStart:
    """The moment at which a new leader, or the same leader in a new term, took over."""

    at: float
    node: str
    term: int | None


def has_stepped_down(view: ClusterView, leader: str) -> bool:
    """Return whether the former leader reports another role, on a system that reports no terms. There, only this shows
    that its next leadership comes from an election, and is not the old one continued."""
    other_roles = (NodeState.FOLLOWER, NodeState.FOLLOWER_OF_DEAD, NodeState.FORMER_LEADER, NodeState.NOT_READY)
    own_reports = (node for node in view.nodes if node.node == leader and node.is_evidence)
    return view.term is None and any(node.state in other_roles for node in own_reports)


class Roles:
    """The history of Raft roles, built from polled cluster states and from observed changes, which have exact times."""

    def __init__(self) -> None:
        self.known_until: float | None = None
        """The time of the latest polled cluster state."""
        self.leader: Track[str | None] = Track()
        """The leader's base URL; None while no node led."""
        self.is_loss_presumed: Track[bool] = Track()
        """While ``leader`` is None: whether the leader's polls have merely failed, and its loss is not confirmed."""
        self.term: Track[int] = Track()
        """The highest term seen."""
        self.nodes: dict[str, Track[tuple[NodeState, int | None]]] = {}
        """Each node's state and term, by base URL."""
        self.term_leaders: Track[tuple[int, str | None]] = Track()
        """The highest term with its leader, if one was seen. After a restart, a term may come again with another."""
        self._changes: deque[LeadershipStart] = deque(maxlen=MAX_RECORDS)
        self._last_leader_and_term: tuple[str, int | None] | None = None
        self._leader_reported_with_old_term = False
        self._has_leader_stepped_down = False
        self._were_all_down = False
        """Whether all nodes were down since a leader was last seen, so that terms may have begun anew."""

    def copy(self) -> Roles:
        clone = copy(self)
        for name in ("leader", "is_loss_presumed", "term", "term_leaders", "_changes"):
            setattr(clone, name, getattr(self, name).copy())
        clone.nodes = {node: track.copy() for node, track in self.nodes.items()}
        return clone

    def update(self, observation: ClusterView | Fact) -> None:
        match observation:
            case ClusterView():
                self._apply_view(as_shown(observation))
            case Fact(FactKind.TERM_ADVANCED, at, term=int(term)):
                self._set_term(at, term)
            case Fact(FactKind.LEADER_LOST, at):
                self.leader.set(at, None)
                self.is_loss_presumed.set(at, observation.is_presumed)
            case Fact(FactKind.LOSS_CONFIRMED) if self.is_loss_presumed.latest_value:
                self.is_loss_presumed.replace_latest(False)
            case Fact(FactKind.LEADER_SERVING, at, str(node)):
                self.leader.set(at, node)
                self._record_leader_change(LeadershipStart(at, node, observation.term))

    def _record_leader_change(self, change: LeadershipStart) -> None:
        """Record a new leader. After a transfer, etcd briefly reports it with the old term; that is one change."""
        leader_and_term = (change.node, change.term)
        if self._last_leader_and_term == leader_and_term and not self._has_leader_stepped_down:
            return
        has_old_term = False
        if self._last_leader_and_term is not None:
            last_leader, last_term = self._last_leader_and_term
            if self._leader_reported_with_old_term and last_leader == change.node:
                # the second report of one change: it replaces the first, but keeps that one's time
                change = replace(change, at=self._changes.pop().at)
            self._changes.append(change)
            has_old_term = change.term is not None and change.term == last_term and not self._were_all_down
        self._leader_reported_with_old_term = has_old_term
        if has_old_term:
            self._last_leader_and_term = leader_and_term
        else:
            self._set_leader(change.at, change.node, change.term)

    def _apply_view(self, view: ClusterView) -> None:
        leader_changed_at = view.leader_since
        for node in view.nodes:
            track = self.nodes.setdefault(node.node, Track())
            last = track.latest_value
            if node.state is NodeState.UNKNOWN or last == (node.state, node.term):
                continue
            has_only_term_changed = last is not None and last[0] is node.state
            state_began = None if has_only_term_changed else node.since
            track.set(min(state_began or view.at, view.at), (node.state, node.term))
            if view.leader is None and node.node == self.leader.latest_value:
                leader_changed_at = state_began  # the poll that showed the loss may have ended much later
        if self.leader.latest_value != view.leader or not self.leader:
            self.leader.set(min(leader_changed_at or view.at, view.at), view.leader)
        if view.term is not None and self.term.latest_value != view.term:
            self._set_term(view.at, view.term)
        self._note_step_down(view)
        # A leader is normally recorded when its LEADER_SERVING fact arrives. A saved run lacks that fact for its first
        # leader, which began to serve long before the run.
        is_first = self._last_leader_and_term is None or self._were_all_down
        if view.leader is not None and (is_first or self._keeps_term_of_other_leader(view)):
            self._set_leader(view.at, view.leader, view.term)
        self._were_all_down |= view.is_away
        self.known_until = max(self.known_until or view.at, view.at)

    def _note_step_down(self, view: ClusterView) -> None:
        if self._last_leader_and_term is not None and has_stepped_down(view, self._last_leader_and_term[0]):
            self._has_leader_stepped_down = True

    def _keeps_term_of_other_leader(self, view: ClusterView) -> bool:
        """Return whether the leader has its predecessor's term for good, as after a restart that was not observed."""
        return self._leader_reported_with_old_term and view.at - (view.leader_since or view.at) > _MAX_OLD_TERM_S

    def _set_term(self, at: float, term: int) -> None:
        self.term.set(at, term)
        latest = self.term_leaders.latest_value
        if latest is None or latest[0] != term:
            self.term_leaders.set(at, (term, None))

    def _set_leader(self, at: float, node: str, term: int | None) -> None:
        latest = self.term_leaders.latest_value
        if term is not None and latest == (term, None):
            self.term_leaders.replace_latest((term, node))
        elif term is not None and (latest is None or term >= latest[0] or self._were_all_down):
            self.term_leaders.set(at, (term, node))
        self._last_leader_and_term = (node, term)
        self._has_leader_stepped_down = False
        self._were_all_down = False
        self._leader_reported_with_old_term = False

    def states(
        self, node: str, start: float, end: float, *, held_s: float = 0.0
    ) -> list[tuple[float, float, tuple[NodeState, int | None]]]:
        """Return (start, end, (state, term)) of a node within the interval, up to ``held_s`` after the latest view."""
        if node not in self.nodes or self.known_until is None:
            return []
        return self.nodes[node].between(start, min(end, self.known_until + held_s))

    def leader_changes(self, start: float, end: float) -> tuple[LeadershipStart, ...]:
        """Return the leader changes within the interval, without the first leader seen."""
        return tuple(change for change in self._changes if start <= change.at < end)
