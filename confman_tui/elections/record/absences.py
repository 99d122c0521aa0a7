"""Corrects the times at which a node went away and came back, so that it is never shown to act while it is away.

An "absence" lasts from a kill, a pause or a refused poll to the node's return. A "step" is anything that the node
itself was seen to do, such as a vote.

A node that is stopped closes its port first, and may then still hand over, vote or even campaign. A node that starts
can log a step before it responds to a poll. So a step within an absence proves that the absence began later, or ended
sooner, whichever end is nearer.

Example: n1 refuses a poll at 0.05 s, and logs its vote at 0.08 s. It is then down from 0.08 s, after the vote.
"""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.elections.events import REFUSES_CLIENTS, ElectionEvent, ElectionEventKind, EventSource
from confman_tui.settings.faults.kinds import FaultKind

_NOTABLE_S = 0.5
"""If a node runs for this long with its port closed, the closing is an event of its own."""
_NO_STEPS = frozenset({ElectionEventKind.FAULT, ElectionEventKind.DOWN, ElectionEventKind.UNRESPONSIVE})


def without_steps_in_absences(events: Sequence[ElectionEvent]) -> tuple[ElectionEvent, ...]:
    """Return the events with each absence shortened until it has no step. ``events`` and the result are in order."""
    ordered = list(events)
    position = 0
    while position < len(ordered):
        if not (_begins_absence(ordered[position]) and _shorten_absence(ordered, position)):
            position += 1
    return tuple(ordered)


def _begins_absence(event: ElectionEvent) -> bool:
    if event.kind is ElectionEventKind.FAULT:
        return event.reason in (FaultKind.KILL, FaultKind.PAUSE)
    return event.kind is ElectionEventKind.DOWN


def _ends_absence(event: ElectionEvent) -> bool:
    if event.kind is ElectionEventKind.FAULT:
        return event.reason in (FaultKind.RESTART, FaultKind.RESUME)
    return event.kind is ElectionEventKind.BACK


def _shorten_absence(events: list[ElectionEvent], start: int) -> bool:
    """Shorten, in place, the absence that begins at index ``start``. Return whether the event at ``start`` has moved.

    - A step that is nearer to the end moves the return. n1 logs its step-down at 1.14 s, and its resume is recorded at
      1.15 s: it is shown as resumed at 1.14 s, before the step-down.
    - Any other step moves the beginning to just after the last such step.
    - If a node refused polls for `_NOTABLE_S` or more before that step, both moments are kept. n1 refuses a poll at
      0.05 s, and steps down at 0.9 s: it "refuses clients, but still runs" from 0.05 s, and is down from 0.9 s.
    """
    gone = events[start]
    own = [position for position in range(start + 1, len(events)) if events[position].node == gone.node]
    end = next((position for position in own if _ends_absence(events[position])), None)
    steps = [position for position in own if (end is None or position < end) and _is_step(events[position])]
    if end is not None:
        back = events[end]
        if later := [position for position in steps if _is_after_return(events[position], gone, back)]:
            steps = [position for position in steps if position < later[0]]
            events.insert(later[0], replace(events.pop(end), at_s=events[later[0]].at_s))
    if not steps:
        return False
    last_s = events[steps[-1]].at_s
    events.insert(steps[-1] + 1, replace(gone, at_s=last_s, uncertainty_s=0.0))
    if gone.kind is ElectionEventKind.DOWN and last_s - gone.at_s >= _NOTABLE_S:
        events[start] = replace(gone, kind=ElectionEventKind.UNRESPONSIVE, reason=REFUSES_CLIENTS)
    else:
        del events[start]
    return True


def _is_step(event: ElectionEvent) -> bool:
    return event.kind not in _NO_STEPS and event.source is not EventSource.METRICS


def _is_after_return(step: ElectionEvent, gone: ElectionEvent, back: ElectionEvent) -> bool:
    if step.source is back.source is EventSource.LOG:
        return False  # the logged start is the new process's first line, so the step is the old process's
    return back.at_s - step.at_s < step.at_s - gone.at_s
