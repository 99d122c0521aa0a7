"""Which of the problems that a watch has seen fail it, and which are warnings."""

from types import SimpleNamespace

import pytest

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.core.errors import EXIT_OK, EXIT_UNHEALTHY
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.session.watch.watch_findings import health_findings


class AnyProblem(HealthFinding, frozen=True, kw_only=True):
    def sentence(self, phrasing):
        return "something is wrong"


@pytest.mark.parametrize(
    ("kind", "severity", "codes"),
    [
        (Problem.ALARM, Severity.CRITICAL, [EXIT_UNHEALTHY]),
        (Problem.SPLIT_BRAIN, Severity.CRITICAL, [EXIT_UNHEALTHY]),
        (Problem.MEMBERS_DISAGREE, Severity.DEGRADED, [EXIT_UNHEALTHY]),
        (Problem.DATA_DIVERGED, Severity.DEGRADED, [EXIT_UNHEALTHY]),
        (Problem.ALARM, Severity.DEGRADED, [EXIT_OK]),
        (Problem.NO_QUORUM, Severity.CRITICAL, [EXIT_OK]),
        (Problem.MEMBER_NOT_READY, Severity.DEGRADED, [EXIT_OK]),
        (Problem.NOT_CHECKED, Severity.WARNING, [EXIT_OK]),
        (Problem.NOT_CHECKED, Severity.INFO, []),
        (Problem.MIXED_VERSIONS, Severity.WARNING, []),
    ],
)
def test_only_a_critical_alarm_or_a_contradiction_fails_a_watch(kind, severity, codes):
    watched = WatchSummary()
    problem = AnyProblem(kind=kind, severity=severity, topic="NOSPACE")
    watched.health.add(SimpleNamespace(at=100.0, findings=[problem], members=()))
    assert [finding.exit_code for finding in health_findings(watched, 101.0)] == codes
