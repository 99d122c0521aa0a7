"""Computes from a run's timeline for how long each node was down, not ready or behind."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import StrEnum
from itertools import pairwise
from math import inf
from typing import NamedTuple

from confman_tui.checks.end_state import NodeOutOfService
from confman_tui.checks.failed_requests import Period, election_periods
from confman_tui.cluster.states import FAILED_STATES, NodeState
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S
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
    leaderless = [(since, until) for since, until, leader in timeline.roles.leader.between(start, end) if not leader]
    elections = [(since, until + _REJOIN_S) for since, until in leaderless]
    for election in timeline.elections:
        latest = elected_at(election) + REJOIN_AFTER_ELECTION_S
        elections += [(since, min(until + _REJOIN_S, latest)) for since, until in election_periods([election])]
    enough_s = max(_REJOIN_S, min(MIN_OUT_OF_SERVICE_S, _MIN_SHARE_OF_RUN * (end - start)))
    statements = []
    for node in timeline.roles.nodes:
        spells = list(_without(_spells(timeline, node, start, end), [*elections, *faults_affecting(node)]))
        if sum(spell.end - spell.start for spell in spells) < enough_s:
            continue
        times = 1 + sum(later.start > earlier.end for earlier, later in pairwise(spells))
        time = NodeTime(node, **_seconds_by_condition(spells))
        is_lasting = spells[-1].end >= end
        failed_s = _seconds_by_failed_state(timeline, node, spells)
        statements.append(
            NodeOutOfService(
                time.down_s,
                time.not_ready_s,
                time.behind_s,
                times,
                is_lasting,
                timed_out=failed_s.keys() == {NodeState.SILENT},
                returns_errors=failed_s.get(NodeState.SERVER_ERROR, 0.0) > time.down_s / 2,
                nodes=(node,),
            )
        )
    return statements


def _seconds_by_failed_state(timeline: RunTimeline, node: str, spells: Sequence[_Spell]) -> dict[NodeState, float]:
    seconds: dict[NodeState, float] = {}
    for spell in spells:
        for since, until, (state, _) in timeline.roles.states(node, spell.start, spell.end):
            if state in FAILED_STATES:
                seconds[state] = seconds.get(state, 0.0) + until - since
    return seconds


def _seconds_by_condition(spells: Sequence[_Spell]) -> dict[str, float]:
    return {
        f"{condition}_s": sum((spell.end - spell.start for spell in spells if spell.condition is condition), 0.0)
        for condition in Condition
    }


def _spells(timeline: RunTimeline, node: str, start: float, end: float) -> Iterator[_Spell]:
    """Yield the observed periods in which the node did not serve, in order."""
    unobserved = [(gap.start, gap.end or inf) for gap in timeline.unobserved(start, end) if gap.node in ("", node)]
    for since, until, (state, _) in timeline.roles.states(node, start, end):
        if (condition := _CONDITION_BY_STATE.get(state)) is None:
            spells = [_Spell(*period, Condition.BEHIND) for period in timeline.lagging_periods(node, since, until)]
        elif state is NodeState.SILENT:
            # Acknowledged writes outweigh polls.
            silences = _without([_Spell(since, until, condition)], timeline.acknowledging_periods(node, since, until))
            spells = [spell for spell in silences if spell.end - spell.start >= DOWN_AFTER_SILENCE_S]
        else:
            spells = [_Spell(since, until, condition)]
        yield from _without(spells, unobserved) if spells else ()


def seconds_outside(period: Period, others: Iterable[Period]) -> float:
    """Return how much of the period lies in none of the others."""
    return sum(end - start for start, end in _parts_outside(period, _merged(others)))


def _without(spells: Iterable[_Spell], periods: Iterable[Period]) -> Iterator[_Spell]:
    """Yield the parts of the spells that lie in none of the periods."""
    merged = _merged(periods)
    for spell in spells:
        yield from (_Spell(*part, spell.condition) for part in _parts_outside((spell.start, spell.end), merged))


def _merged(periods: Iterable[Period]) -> list[Period]:
    merged: list[Period] = []
    for since, until in sorted(periods):
        if merged and since <= merged[-1][1]:
            merged[-1] = (merged[-1][0], max(merged[-1][1], until))
        elif since < until:
            merged.append((since, until))
    return merged


def _parts_outside(period: Period, merged: Sequence[Period]) -> Iterator[Period]:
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
