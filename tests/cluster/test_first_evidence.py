"""A finding's period counts no time twice, and none that was not observed."""

from msgspec import structs

from confman_tui.cluster.health.findings.health_finding import Severity
from confman_tui.cluster.health.findings.of_cluster import ClusterUnreachable
from confman_tui.cluster.health.findings.of_members import MemberDown
from confman_tui.cluster.health.first_evidence import FindingPeriods
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.health.record import HealthRecord

DOWN = MemberDown(members=("n3",), error="timed out", began_at=10.0)


def record_of(findings_by_time, record=None):
    periods = FindingPeriods()
    record = record or HealthRecord()
    for at, findings in findings_by_time.items():
        record.add(periods.applied_to(ClusterHealth(at, (), tuple(findings))))
    return record


def periods_in(record):
    return [(seen.statement.began_at, seen.statement.ended_at, seen.seconds) for seen in record.seen]


def test_each_occurrence_counts_from_its_first_evidence_to_its_end():
    again = structs.replace(DOWN, began_at=30.0)
    assert periods_in(record_of({0: [], 12: [DOWN], 18: [], 32: [again], 33: []})) == [(10, 33, 8 + 3)]


def test_a_finding_that_returns_or_changes_its_severity_counts_no_time_twice():
    assert periods_in(record_of({0: [], 12: [DOWN], 14: [], 15: [DOWN], 18: []})) == [(10, 18, 8)]
    worse = structs.replace(DOWN, severity=Severity.CRITICAL)
    assert periods_in(record_of({0: [], 12: [DOWN], 14: [worse], 18: []})) == [(10, 14, 4), (14, 18, 4)]


def test_a_node_was_not_seen_to_be_down_while_the_whole_cluster_was_unreachable():
    record = record_of({0: [], 12: [ClusterUnreachable(began_at=10.0)], 15: [DOWN], 18: []})
    assert periods_in(record) == [(10, 15, 5), (15, 18, 3)]


def test_a_finding_counts_neither_before_the_record_nor_during_a_gap_in_the_polls():
    late = HealthRecord()
    late.start_at(11.0)
    assert periods_in(record_of({12: [DOWN], 18: []}, late)) == [(11, 18, 7)]
    suspended = record_of({0: []})
    suspended.skip_to(16.0)
    assert periods_in(record_of({17: [DOWN], 18: []}, suspended)) == [(16, 18, 2)]
