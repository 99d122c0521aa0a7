"""The finding on alarms that blocked writes during a run."""

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.findings.finding import Finding, FindingStatus

CHECK = "alarms"


def blocking_alarms(health: HealthRecord) -> list[HealthFinding]:
    """Return the cluster's alarms (such as etcd's NOSPACE) that blocked writes at some time."""
    return [seen.statement for seen in health.seen if is_blocking_alarm(seen.finding)]


def is_blocking_alarm(finding: HealthFinding) -> bool:
    return finding.problem is Problem.ALARM and finding.severity is Severity.CRITICAL


def alarms_finding(health: HealthRecord) -> Finding | None:
    """Return a warning if an alarm blocked writes, or None. An alarm by itself never fails a run."""
    if not (alarms := blocking_alarms(health)):
        return None
    return Finding.of_check(CHECK, FindingStatus.WARNING, *(alarm.past for alarm in alarms))
