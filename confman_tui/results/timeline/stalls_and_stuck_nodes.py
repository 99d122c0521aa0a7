"""Adds to a run's result what only its timeline has: when users stalled, and which nodes were stuck in the end."""

from collections.abc import Iterator
from dataclasses import replace

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.results.disruptions import StuckNode
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.run_timeline import RunTimeline

_STUCK_PROBLEMS = (Problem.MEMBER_STALLED, Problem.NOT_SERVING)


def with_evidence_of_timeline(run: ScenarioResult, timeline: RunTimeline) -> ScenarioResult:
    started = run.outcome.started
    stalls = timeline.waits.stalls_between(started, run.outcome.ended)
    longest = max(stalls, key=lambda stall: stall.seconds, default=None)
    period_s = None if longest is None else (round(longest.start - started, 3), round(longest.end - started, 3))
    return replace(run, stall_period_s=period_s, stuck_nodes=tuple(_stuck_nodes(timeline.watched.health)))


def _stuck_nodes(record: HealthRecord) -> Iterator[StuckNode]:
    """Yield the members that have such a problem, unless a fault that is still in effect explains it."""
    if (health := record.latest) is None:
        return
    for member in health.members:
        for finding in health.findings:
            is_stuck = finding.problem in _STUCK_PROBLEMS and not finding.injected_fault
            state = finding.past.predicate(NO_NAMES)
            if is_stuck and finding.member == member.name and member.endpoint and state:
                yield StuckNode(member.endpoint, state, record.troubled_since(member.endpoint, *_STUCK_PROBLEMS))
                break
