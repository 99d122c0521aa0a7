"""Computes from a run's timeline for how long each node was down, not ready or behind.

A *spell* is an observed period in which a node was in one of these conditions. `node_times` adds up all spells, and
`unexplained_absences` those that remain once elections and injected faults are cut out of them.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import StrEnum
from itertools import pairwise
from math import inf
from typing import NamedTuple

from confman_tui.checks.end_state import NodeOutOfService
from confman_tui.cluster.states import FAILED_STATES, NodeState
from confman_tui.core.periods import Period
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S
from confman_tui.elections.periods import election_periods
from confman_tui.results.disruptions import NodeTime
from confman_tui.results.timeline.run_timeline import RunTimeline, elected_at

MIN_OUT_OF_SERVICE_S = 2.0
"""A node is reported if nothing explains this long out of service, or `_MIN_SHARE_OF_RUN` of a short run."""
_MIN_SHARE_OF_RUN = 1 / 3
_REJOIN_S = 1.0
"""How long a follower may need to find a new leader."""
REJOIN_AFTER_ELECTION_S = 3.0
"""An election explains no absence later than this after its winner began to serve, even if not all nodes follow yet."""


class Condition(StrEnum):
    DOWN = "down"
    NOT_READY = "not_ready"
    BEHIND = "behind"
    """Ready, but it follows an old leader, or its log lags."""


_CONDITION_BY_STATE = {
    **dict.fromkeys(FAILED_STATES, Condition.DOWN),
    NodeState.NOT_READY: Condition.NOT_READY,
    **dict.fromkeys((NodeState.FOLLOWER_OF_DEAD, NodeState.STALE_LEADER, NodeState.FORMER_LEADER), Condition.BEHIND),
}


class _Spell(NamedTuple):
    start: float
    end: float
    condition: Condition


def node_times(timeline: RunTimeline, start: float, end: float) -> tuple[NodeTime, ...]:
    """Return the time of each node that was out of service in this period, whatever the cause."""
    spells_by_node = {node: list(_spells(timeline, node, start, end)) for node in timeline.roles.nodes}
    return tuple(NodeTime(node, **_seconds_by_condition(spells)) for node, spells in spells_by_node.items() if spells)


def unexplained_absences(
    timeline: RunTimeline, start: float, end: float, faults_affecting: Callable[[str], Sequence[Period]]
) -> list[NodeOutOfService]:
    """Return a statement on each node that was long out of service while the cluster had a leader, outside the periods
    of the faults that affect it."""
    elections = _periods_that_elections_explain(timeline, start, end)
    min_absence_s = max(_REJOIN_S, min(MIN_OUT_OF_SERVICE_S, _MIN_SHARE_OF_RUN * (end - start)))
    statements = []
    for node in timeline.roles.nodes:
        explained = [*elections, *faults_affecting(node)]
        spells = list(_without(_spells(timeline, node, start, end), explained))
        if sum(spell.end - spell.start for spell in spells) < min_absence_s:
            continue
        absence_count = 1 + sum(later.start > earlier.end for earlier, later in pairwise(spells))
        time = NodeTime(node, **_seconds_by_condition(spells))
        is_lasting = spells[-1].end >= end
        seconds_by_state = _seconds_by_failed_state(timeline, node, spells)
        statements.append(
            NodeOutOfService(
                time.down_s,
                time.not_ready_s,
                time.behind_s,
                absence_count,
                is_lasting,
                timed_out=seconds_by_state.keys() == {NodeState.SILENT},
                returns_errors=seconds_by_state.get(NodeState.SERVER_ERROR, 0.0) > time.down_s / 2,
                nodes=(node,),
                began_at=spells[0].start,
                ended_at=None if is_lasting else spells[-1].end,
            )
        )
    return statements


def _periods_that_elections_explain(timeline: RunTimeline, start: float, end: float) -> list[Period]:
    """Return the periods without a leader and those of elections, each with the time for a follower to rejoin."""
    periods = []
    for since, until, leader in timeline.roles.leader.between(start, end):
        if not leader:
            periods.append((since, until + _REJOIN_S))
    for election in timeline.elections:
        latest = elected_at(election) + REJOIN_AFTER_ELECTION_S
        periods += [(since, min(until + _REJOIN_S, latest)) for since, until in election_periods([election])]
    return periods


def _seconds_by_failed_state(timeline: RunTimeline, node: str, spells: Sequence[_Spell]) -> dict[NodeState, float]:
    seconds: dict[NodeState, float] = {}
    for spell in spells:
        for since, until, (state, _) in timeline.roles.states(node, spell.start, spell.end):
            if state in FAILED_STATES:
                seconds[state] = seconds.get(state, 0.0) + until - since
    return seconds


def _seconds_by_condition(spells: Sequence[_Spell]) -> dict[str, float]:
    """Return the total of each condition, by the name of its field in `NodeTime`."""
    seconds = {}
    for condition in Condition:
        lengths_s = [spell.end - spell.start for spell in spells if spell.condition is condition]
        seconds[f"{condition}_s"] = sum(lengths_s, 0.0)
    return seconds


def _spells(timeline: RunTimeline, node: str, start: float, end: float) -> Iterator[_Spell]:
    """Yield the observed periods in which the node did not serve, in order."""
    unobserved = [(gap.start, gap.end or inf) for gap in timeline.unobserved(start, end) if gap.node in ("", node)]
    for since, until, (state, _) in timeline.roles.states(node, start, end):
        condition = _CONDITION_BY_STATE.get(state)
        if condition is None:  # its state shows no problem, but its log may lag
            spells = [_Spell(*period, Condition.BEHIND) for period in timeline.lagging_periods(node, since, until)]
        elif state is NodeState.SILENT:
            # Its polls time out, but it was not down for as long as it acknowledged writes.
            silences = _without([_Spell(since, until, condition)], timeline.acknowledging_periods(node, since, until))
            spells = [spell for spell in silences if spell.end - spell.start >= DOWN_AFTER_SILENCE_S]
        else:
            spells = [_Spell(since, until, condition)]
        if spells:
            yield from _without(spells, unobserved)


def seconds_outside(period: Period, others: Iterable[Period]) -> float:
    """Return how much of the period lies in none of the others."""
    return sum(end - start for start, end in _parts_outside(period, _merged(others)))


def _without(spells: Iterable[_Spell], periods: Iterable[Period]) -> Iterator[_Spell]:
    """Yield the parts of the spells that lie in none of the periods."""
    merged = _merged(periods)
    for spell in spells:
        yield from (_Spell(*part, spell.condition) for part in _parts_outside((spell.start, spell.end), merged))


def _merged(periods: Iterable[Period]) -> list[Period]:
    """Sort the periods, and join those that touch or overlap."""
    merged: list[Period] = []
    for since, until in sorted(periods):
        if merged and since <= merged[-1][1]:
            merged[-1] = (merged[-1][0], max(merged[-1][1], until))
        elif since < until:
            merged.append((since, until))
    return merged


def _parts_outside(period: Period, merged: Sequence[Period]) -> Iterator[Period]:
    """Yield what is left of the period once the sorted, disjoint periods ``merged`` are cut out of it."""
    start, end = period
    index = bisect_right(merged, start, key=lambda other: other[1])
    while index < len(merged) and merged[index][0] < end:
        since, until = merged[index]
        if start < since:
            yield start, since
        start = until
        index += 1
    if start < end:
        yield start, end
