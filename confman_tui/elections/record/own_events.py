"""Decides which of the events around an election belong to it.

An election has the events from its origin to its last step, in the terms after the old leader's, up to the winner's.
If no fault caused it, it also has what may have led to it: nodes that came back, timeouts, campaigns and snapshots.
Times are seconds since the origin (`Election.origin`), so these earlier events have negative times.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from confman_tui.cluster.injected_fault import Fault
from confman_tui.elections.election import Election
from confman_tui.elections.events import BRIEF_SILENCE, ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.tracking.cause import LOOK_BACK_S
from confman_tui.settings.faults.kinds import FaultKind

RETURN_LOOK_BACK_S = 30.0
"""A node can depose the leader this long after it came back: Consul's first timeout alone takes up to 10 s."""
LATE_REPORT_S = 5.0
"""The longest time until a source reports an event: the interval between two scrapes of metrics."""
_POLL_DELAY_S = 0.5
_SAME_MOMENT_S = 0.1
_UNDOING_KINDS = frozenset({FaultKind.RESTART, FaultKind.RESUME, FaultKind.HEAL})

_KINDS_OF_ONE_TERM = frozenset(
    {ElectionEventKind.CAMPAIGN, ElectionEventKind.VOTE, ElectionEventKind.WIN, ElectionEventKind.NEW_TERM}
)
_TAKING_OFFICE = frozenset({ElectionEventKind.WIN, ElectionEventKind.SERVING})
_FAILURES = frozenset({ElectionEventKind.DOWN, ElectionEventKind.UNRESPONSIVE})


def last_step_s(election: Election) -> float:
    steps = (election.lost_s, election.term_s, election.serving_s, election.agree_s, election.first_write_s)
    return max(filter(None, steps), default=0.0)


def fault_event(fault: Fault, origin: float = 0.0) -> ElectionEvent:
    event = ElectionEvent(round(fault.at - origin, 6), fault.node or None, ElectionEventKind.FAULT, EventSource.FAULT)
    return replace(event, peer=fault.peer or None, reason=fault.kind.value)


def is_return(event: ElectionEvent) -> bool:
    """Return whether the event ends a real absence of its node, and not a few missed polls."""
    if event.kind is ElectionEventKind.BACK:
        return event.reason != BRIEF_SILENCE
    return event.kind is ElectionEventKind.FAULT and event.reason in _UNDOING_KINDS


def halts_node(event: ElectionEvent) -> bool:
    """Return whether the event may mean that its node has stopped running."""
    if event.kind is ElectionEventKind.FAULT:
        return event.reason in (FaultKind.KILL, FaultKind.STOP, FaultKind.PAUSE)
    return event.kind in _FAILURES


def is_of_earlier_term(election: Election, event: ElectionEvent) -> bool:
    """Return whether a campaign, vote or win is for a term that had begun before, as a returning node's can be."""
    if event.kind not in _KINDS_OF_ONE_TERM or event.term is None or election.term_before is None:
        return False
    return event.term <= election.term_before


def events_of(election: Election, nearby: Sequence[ElectionEvent], end_s: float) -> list[ElectionEvent]:
    """Return the election's events in order of time, from those ``nearby`` and from its own measured steps.

    ``end_s`` is the election's last step, or the present if it is in progress. ``nearby`` reaches further both ways,
    and so may hold other elections. If a wins term 2 at -1.0 s, b wins term 3 at 1.0 s and c wins term 4 at 1.31 s,
    then b's election gets neither a's nor c's events.

    An event from the metrics is dated by its scrape, and happened at some time since the scrape before. It belongs if
    that period overlaps the election, and began after the old leader's win.
    """
    previous_win_s = _previous_win_s(election, nearby)
    challengers = {event.node for event in nearby if _raises_term(election, event) and event.at_s <= end_s}
    events = []
    for event in nearby:
        if event.at_s <= previous_win_s or not _fits(election, event):
            continue
        if event.source is EventSource.METRICS:
            belongs = event.at_s > 0 and previous_win_s < event.at_s - event.uncertainty_s < end_s
        elif event.at_s < 0:
            belongs = _may_have_led_to(election, event, challengers)
        else:
            belongs = event.at_s <= end_s or _is_late_report(election, event, end_s)
        if belongs:
            events.append(event)
    events += _late_step_down(election, nearby, events)
    events = _with_own_fault(election, [event for event in events if not _is_false_win(election, event, events)])
    return sorted([*events, *_events_of_steps(election, events)], key=lambda event: event.at_s)


def _previous_win_s(election: Election, nearby: Sequence[ElectionEvent]) -> float:
    """Return when the old leader took office. Anything up to then belongs to the election before."""
    own = (event for event in nearby if event.node == election.old_leader and event.at_s < 0)
    return max((event.at_s for event in own if event.kind in _TAKING_OFFICE), default=-inf)


def _raises_term(election: Election, event: ElectionEvent) -> bool:
    begins_term = event.kind in (ElectionEventKind.CAMPAIGN, ElectionEventKind.NEW_TERM)
    return begins_term and not is_of_earlier_term(election, event)


def _fits(election: Election, event: ElectionEvent) -> bool:
    if event.kind is ElectionEventKind.SNAPSHOT:
        return election.fault is None and event.node == election.old_leader
    if event.kind is ElectionEventKind.WIN and (event.term or 0) > (election.term_after or inf):
        return False
    return event.kind is ElectionEventKind.CAMPAIGN or not is_of_earlier_term(election, event)


def _may_have_led_to(election: Election, event: ElectionEvent, challengers: set[str | None]) -> bool:
    """Return whether an event from before the election's origin belongs to it.

    - The old leader's failure belongs if it is only just earlier: a poll that was sent before a fault can be the first
      to fail. So does a fault at the same moment, as when all nodes are killed together.
    - If a fault explains the election, no other cause is looked for. Only the winner's recent steps in a new term
      belong.
    - Otherwise the last `LOOK_BACK_S` belong, except for routine events. The ``challengers``, which are the nodes that
      were seen to enter a new term, also keep their earlier returns and campaigns: a Consul server that comes back may
      take 10 s to time out and depose the leader.
    """
    if event.kind in _FAILURES:
        return event.at_s > -_POLL_DELAY_S and event.node == election.old_leader
    if event.kind is ElectionEventKind.FAULT and event.at_s > -_SAME_MOMENT_S:
        return True
    if election.fault is not None:
        is_of_winner = event.kind in _KINDS_OF_ONE_TERM and event.node == election.new_leader
        return is_of_winner and event.at_s > -LOOK_BACK_S and not is_of_earlier_term(election, event)
    if is_return(event) or _raises_term(election, event):
        return event.node in challengers or event.at_s > -LOOK_BACK_S
    is_routine = event.kind in (ElectionEventKind.FOLLOW, ElectionEventKind.BACK, ElectionEventKind.FAULT)
    return event.at_s > -LOOK_BACK_S and not is_routine


def _is_late_report(election: Election, event: ElectionEvent, end_s: float) -> bool:
    """Return whether an event after the election's last step still tells of it, and not of the next one."""
    if event.source is EventSource.LOG and event.at_s - event.uncertainty_s <= end_s:
        return True
    if event.at_s > end_s + _POLL_DELAY_S:
        return False
    match event.kind:
        case ElectionEventKind.WIN | ElectionEventKind.SERVING | ElectionEventKind.BACK:
            return event.node == election.new_leader
        case ElectionEventKind.FOLLOW | ElectionEventKind.VOTE:
            return event.peer == election.new_leader
        case ElectionEventKind.NEW_TERM:
            return event.term == election.term_after
        case ElectionEventKind.STEP_DOWN:
            return event.node == election.old_leader != election.new_leader
        case _:
            return False


def _late_step_down(
    election: Election, nearby: Sequence[ElectionEvent], events: Sequence[ElectionEvent]
) -> list[ElectionEvent]:
    """Return the step-down of an old leader that kept running, and led for longer than the election took."""
    if election.new_leader in (None, election.old_leader):
        return []
    for event in nearby:
        if event.node == election.old_leader and event.at_s > -_POLL_DELAY_S:
            if halts_node(event):
                break
            if event.kind is ElectionEventKind.STEP_DOWN:
                return [] if event in events or event.at_s < 0 else [event]
    return []


def _is_false_win(election: Election, event: ElectionEvent, events: Sequence[ElectionEvent]) -> bool:
    """Return whether a poll only seems to show a win. An old leader can go on naming itself in another node's term."""
    if (event.kind, event.source, event.node) != (ElectionEventKind.WIN, EventSource.POLL, election.old_leader):
        return False
    serving = (ElectionEventKind.SERVING, event.node, event.term)
    return all((other.kind, other.node, other.term) != serving for other in events)


def _with_own_fault(election: Election, events: list[ElectionEvent]) -> list[ElectionEvent]:
    """Date the election's fault by its injection. Other faults are dated by when their effect was seen."""
    if election.fault is None:
        return events
    own = fault_event(election.fault, election.origin)
    for position, event in enumerate(events):
        if (event.kind, event.node, event.reason) == (own.kind, own.node, own.reason):
            own = replace(event, at_s=own.at_s)
            events = [*events[:position], *events[position + 1 :]]
            break
    # a poll that was sent just before the fault can be the first to fail, and a signal can act before it is recorded
    effects = _FAILURES | {ElectionEventKind.SHUTDOWN}
    dated = (replace(event, at_s=max(own.at_s, event.at_s)) if event.kind in effects else event for event in events)
    return [own, *dated]


def _events_of_steps(election: Election, events: Sequence[ElectionEvent]) -> Iterator[ElectionEvent]:
    """Yield the first write, and the win of a leader that was not polled itself."""
    has_win = any(event.kind is ElectionEventKind.WIN and event.node == election.new_leader for event in events)
    if election.serving_s is not None and not (has_win or election.stalled):
        win = ElectionEvent(round(election.serving_s, 6), election.new_leader, ElectionEventKind.WIN, EventSource.POLL)
        yield replace(win, term=election.term_after, uncertainty_s=election.uncertainty_s)
    if election.first_write_s is not None:
        yield ElectionEvent(round(election.first_write_s, 6), None, ElectionEventKind.FIRST_WRITE, EventSource.WRITE)
