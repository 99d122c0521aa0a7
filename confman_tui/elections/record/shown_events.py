"""Gives the events that people are shown the same times as the election's other text.

An event has the time at which a log or a poll showed it. Headings and tables use `ElectionTimes`, which are rounded and
put in Raft's order. Without this module, the picture of an election could show two times for one win.
"""

from dataclasses import replace

from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, EventSource
from confman_tui.elections.record.times import final_win, times_of


def with_shown_events(election: Election) -> Election:
    """Return the election with its win, its start of serving and its first write at their `ElectionTimes`.

    - Events next to the win move with it where necessary, so that their order stays.
    - A `SERVING` event is added if the winner served later than it won, and has no such event. If b wins at 1.10 s and
      serves at 1.50 s, both are shown.
    - An event for which `ElectionTimes` has no time is left out. In a handover without downtime, a "first write" at
      0.01 s before a win at 1.10 s was the old leader's write.
    """
    times = times_of(election)
    win = final_win(election)
    servings = (event for event in reversed(election.events) if event.kind is ElectionEventKind.SERVING)
    serving = next((event for event in servings if event.node == election.new_leader), None)
    if times.serving_s is None:
        serving = None
    first_write = next((event for event in election.events if event.kind is ElectionEventKind.FIRST_WRITE), None)
    events = [event for event in election.events if event is not serving and event is not first_write]
    if win is not None and times.elected_s is not None:
        events = _with_win_at(times.elected_s, events.index(win), events)
        if serving is None and times.serving_s != times.elected_s:
            serving = ElectionEvent(0.0, win.node, ElectionEventKind.SERVING, EventSource.POLL, win.term)
    for event, at_s in ((serving, times.serving_s), (first_write, times.first_write_s)):
        if event is not None and at_s is not None:
            events.insert(sum(round(other.at_s, 2) <= at_s for other in events), _dated(event, at_s))
    return replace(election, events=tuple(events))


def _with_win_at(elected_s: float, position: int, events: list[ElectionEvent]) -> list[ElectionEvent]:
    before = (_dated(event, min(event.at_s, elected_s)) for event in events[:position])
    after = (_dated(event, max(event.at_s, elected_s)) for event in events[position + 1 :])
    return [*before, _dated(events[position], elected_s), *after]


def _dated(event: ElectionEvent, at_s: float) -> ElectionEvent:
    return event if round(event.at_s, 2) == round(at_s, 2) else replace(event, at_s=at_s)
