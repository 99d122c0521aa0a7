"""Finds the elections and the write downtime that a run may have missed."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from confman_tui.cluster.missed_terms import MissedTerms
from confman_tui.cluster.unobserved import Blindness, Unobserved, UnobservedTime, own_stalls_among
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.elections.election import Election
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.run_timeline import RunTimeline


def with_what_gaps_can_hide(
    result: ScenarioResult,
    gaps: Sequence[Unobserved],
    timeline: RunTimeline,
    terms: MissedTerms,
    unfinished: Election | None,
) -> ScenarioResult:
    """``unfinished`` is the election that goes on now, which the result does not have."""
    outcome = result.outcome
    missed = terms.missed_elections(gaps, [election.origin for election in result.elections if not election.stalled])
    if missed is not None and unfinished is not None and unfinished.origin < outcome.stopped_at:
        missed += 1
    result = replace(result, open_election=_open_election_of(result, timeline))
    # Only a lost leader shows downtime in a built-in load that does not write.
    if missed == 0 and not (outcome.writes_ok or outcome.writes_failed or outcome.named):
        return result
    unobserved = UnobservedTime()
    for gap in result.unobserved:
        unobserved.add(gap)
    in_window = unobserved.between(outcome.started, outcome.stopped_at)
    unobserved_s = tuple(_unobserved_writes_s(timeline, in_window, result.outages))
    return replace(result, missed_elections=missed, unobserved_writes_s=unobserved_s)


def _open_election_of(result: ScenarioResult, timeline: RunTimeline) -> Election | None:
    election = timeline.open_election
    if election is None or election.origin >= result.outcome.stopped_at:
        return None
    return None if any(outage.lasting for outage in result.outages) else election


def _unobserved_writes_s(
    timeline: RunTimeline, gaps: Sequence[Unobserved], outages: Sequence[Outage]
) -> Iterator[float]:
    """Yield the length of each time without polls or load in which no write shows whether the cluster accepted any."""
    yield from (round(outage.seconds + outage.unobserved_s, 3) for outage in outages if outage.unobserved_s)
    for index, gap in enumerate(gaps):
        if gap.cause is not Blindness.NOT_POLLED or gap.end is None:
            continue
        if gap.asleep_s:
            yield gap.asleep_s
        known = [(outage.start, outage.end) for outage in outages if outage.start < gap.end]
        # the polls and the load may have stood still together
        known += [(start, end) for start, end in own_stalls_among(gaps[:index]) if start < gap.end]
        for node in timeline.roles.nodes:
            known += timeline.acknowledging_periods(node, gap.start, gap.end)
        known_until = gap.start
        for start, end in sorted([*known, (gap.end, gap.end)]):
            if start - known_until > MIN_UNOBSERVED_S:
                yield round(start - known_until, 3)
            known_until = max(known_until, end)
