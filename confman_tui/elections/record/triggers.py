"""Decides what started an election, and what coincided with that."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum, auto
from itertools import takewhile

from confman_tui.cluster.metrics.history import SLOW_MS
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.events import (
    AgainstUsual,
    ElectionEvent,
    ElectionEventKind,
    EventSource,
    OldLeaderActivity,
    StepDownReason,
)
from confman_tui.elections.record.own_events import is_of_earlier_term, is_return
from confman_tui.elections.tracking.cause import LOOK_BACK_S

BUSY_MACHINE_SHARE = 0.95
_UNUSUAL_FACTOR = 2.0
_BUSY_NODE_CORES = 0.8
_SNAPSHOT_LOGGED_WITHIN_S = 1.0
"""A snapshot that is logged this soon after the leader was lost was already under way."""


class TriggerKind(Enum):
    FAULT = auto()
    TRANSFER = auto()
    LEADER_DOWN = auto()
    LEADER_UNRESPONSIVE = auto()
    LEADER_WITHOUT_QUORUM = auto()
    LEADER_CUT_OFF = auto()
    RETURNING_NODE = auto()
    """A node came back, raised the term, and so deposed the leader."""
    CHALLENGER = auto()
    """The same by a node that was not seen to be away."""
    AFTER_RETURN = auto()
    """A node had just come back, but was not seen to raise the term."""
    LEADER_RESPONDED = auto()
    """The old leader responded throughout, and nothing shows who began the election."""
    NOT_OBSERVED = auto()


_TRIGGERS_BY_CAUSE: dict[ElectionCause | None, TriggerKind] = {
    ElectionCause.PARTITION: TriggerKind.LEADER_CUT_OFF,
    ElectionCause.SPURIOUS: TriggerKind.LEADER_RESPONDED,
}


@dataclass(frozen=True, slots=True)
class ElectionTrigger:
    kind: TriggerKind
    challenger: str | None = None


class Coincidence(Enum):
    SNAPSHOT = auto()
    SLOW_FSYNC = auto()
    SLOW_HEARTBEAT = auto()
    BUSY_LEADER = auto()
    BUSY_MACHINE = auto()


def trigger_of(election: Election) -> ElectionTrigger:
    if election.fault is not None:
        return ElectionTrigger(TriggerKind.FAULT)
    before_win = takewhile(lambda event: event.kind is not ElectionEventKind.WIN, election.events)
    events = [event for event in before_win if not is_of_earlier_term(election, event)]
    of_leader = [event for event in events if event.node == election.old_leader]
    step_down = next((event for event in of_leader if event.kind is ElectionEventKind.STEP_DOWN), None)
    reason = "" if step_down is None else step_down.reason
    if election.transfer or reason == StepDownReason.TRANSFER:
        return ElectionTrigger(TriggerKind.TRANSFER)
    if (failure := _failure_of_leader(election, of_leader)) is not None:
        return ElectionTrigger(failure)
    if reason == StepDownReason.NO_QUORUM:
        return ElectionTrigger(TriggerKind.LEADER_WITHOUT_QUORUM)
    if step_down is not None and (trigger := _trigger_of_other_node(election, events, step_down)) is not None:
        return trigger
    return ElectionTrigger(_TRIGGERS_BY_CAUSE.get(election.cause, TriggerKind.NOT_OBSERVED))


def _trigger_of_other_node(
    election: Election, events: list[ElectionEvent], step_down: ElectionEvent
) -> ElectionTrigger | None:
    returns = [event for event in events[: events.index(step_down)] if is_return(event)]
    if (challenger := _challenger(events, step_down)) is not None:
        has_returned = any(event.node == challenger for event in returns)
        return ElectionTrigger(TriggerKind.RETURNING_NODE if has_returned else TriggerKind.CHALLENGER, challenger)
    if election.cause in (ElectionCause.PARTITION, ElectionCause.NODE_GONE):
        return None
    for event in returns:
        if event.node != step_down.node and step_down.at_s - event.at_s <= LOOK_BACK_S:
            return ElectionTrigger(TriggerKind.AFTER_RETURN, event.node)
    return None


def _failure_of_leader(election: Election, of_leader: list[ElectionEvent]) -> TriggerKind | None:
    """Return how the old leader failed. Any other cause means that its failed polls were too few, or prove nothing."""
    if election.cause not in (ElectionCause.NODE_GONE, None):
        return None
    while_leading = takewhile(lambda event: event.kind is not ElectionEventKind.STEP_DOWN, of_leader)
    kinds = {event.kind for event in while_leading}
    if ElectionEventKind.DOWN in kinds:
        return TriggerKind.LEADER_DOWN
    if ElectionEventKind.UNRESPONSIVE in kinds:
        return TriggerKind.LEADER_UNRESPONSIVE
    return None


def _challenger(events: list[ElectionEvent], step_down: ElectionEvent) -> str | None:
    """Return the one node that is known to have raised the term before the leader stepped down for that."""
    earlier = [event for event in events[: events.index(step_down)] if event.node != step_down.node]
    campaigns = (event for event in earlier if event.kind is ElectionEventKind.CAMPAIGN)
    nodes = {event.node for event in campaigns if event.source is EventSource.LOG}
    if step_down.reason != StepDownReason.HIGHER_TERM and not _left_its_term(events, step_down):
        return None
    if not nodes:
        last_led_s = step_down.at_s - step_down.uncertainty_s
        nodes = {
            event.node for event in earlier if event.kind is ElectionEventKind.NEW_TERM and event.at_s < last_led_s
        }
    return nodes.pop() if len(nodes) == 1 else None


def _left_its_term(events: list[ElectionEvent], step_down: ElectionEvent) -> bool:
    """Return whether the leader had another node's new term when it was first seen not to lead."""
    raising = (ElectionEventKind.CAMPAIGN, ElectionEventKind.NEW_TERM)
    terms = {event.term for event in events if event.kind in raising and event.node != step_down.node}
    return step_down.term is not None and step_down.term in terms


def coincidences_of(election: Election) -> Iterator[Coincidence]:
    """Yield the signs of strain on the old leader as it was lost. None of them is known to be the cause."""
    activity = election.context.old_leader_activity or OldLeaderActivity()
    until_s = (election.lost_s or 0.0) + _SNAPSHOT_LOGGED_WITHIN_S
    kinds = {event.kind for event in election.events if event.at_s <= until_s}
    if activity.compacted_log or ElectionEventKind.SNAPSHOT in kinds:
        yield Coincidence.SNAPSHOT
    if _is_unusual(activity.fsync_ms, SLOW_MS):
        yield Coincidence.SLOW_FSYNC
    if _is_unusual(activity.heartbeat_ms, SLOW_MS):
        yield Coincidence.SLOW_HEARTBEAT
    if _is_unusual(activity.cpu_cores, _BUSY_NODE_CORES):
        yield Coincidence.BUSY_LEADER
    if activity.machine_cpu is not None and activity.machine_cpu.value >= BUSY_MACHINE_SHARE:
        yield Coincidence.BUSY_MACHINE


def _is_unusual(measured: AgainstUsual | None, at_least: float) -> bool:
    return measured is not None and measured.value >= max(at_least, _UNUSUAL_FACTOR * (measured.usual or 0.0))
