"""Findings that a healthy cluster never gives."""

from types import SimpleNamespace

import pytest

from confman_tui.checks.alarms import alarms_finding
from confman_tui.checks.crashes import crashes_finding
from confman_tui.checks.end_state import gray_failures
from confman_tui.checks.reads import analysis
from confman_tui.checks.reads.analysis import ReadGuarantee, StaleRead
from confman_tui.checks.reads.availability import Basis, ReadAvailability
from confman_tui.checks.reads.finding import UNKNOWN_PROMISE, check_reads, format_stale_read, read_promise
from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.checks.run_history import RunHistory
from confman_tui.checks.stalled_writes import StalledWriteCounter
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.health.findings.health_finding import Severity
from confman_tui.cluster.health.findings.of_cluster import AlarmRaised, NoWorkingLeader
from confman_tui.cluster.health.findings.of_members import MemberRefusesPolls
from confman_tui.cluster.health.findings.of_unobserved import NoVoterObserved, ServingNotChecked
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Poll
from confman_tui.faults.control import EndedNode
from confman_tui.features.streams.checks.watches import check_watches
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import FINAL, client_count_marker
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.wording.finding_text import finding_text
from tests.support.operations import log_of, register_read, register_write
from tests.support.result_samples import election

A, B = "http://a:1", "http://b:1"


def record_of(*findings):
    record = HealthRecord()
    record.add(ClusterHealth(1.0, (), findings))
    record.add(ClusterHealth(2.0, (), ()))
    return record


def test_only_an_alarm_that_blocked_writes_warns_even_if_it_is_over():
    alarm = AlarmRaised(subject="NOSPACE", severity=Severity.CRITICAL)
    finding = alarms_finding(record_of(alarm))
    assert (finding.status, finding.brief) == ("warning", "NOSPACE alarm")
    others = AlarmRaised(subject="NOSPACE"), NoWorkingLeader()
    assert alarms_finding(record_of(*others)) is None


def test_a_member_that_refused_polls_warns_but_one_that_is_not_listed_does_not():
    refused = MemberRefusesPolls(members=("n1",), error="denies the poll")
    [said] = gray_failures(record_of(refused))
    assert (said.word, said.members, said.ended_at) == ("polls refused", ("n1",), 2.0)
    assert list(gray_failures(record_of(NoVoterObserved()))) == []
    assert [said.word for said in gray_failures(record_of(ServingNotChecked()))] == ["serving not checked"]


@pytest.mark.parametrize(("launched", "status"), [(True, "failed"), (False, "warning")])
def test_a_crash_fails_a_launched_build_only(launched, status):
    assert crashes_finding([], 3, launched=launched) is None
    crashes = [EndedNode(f"http://n:{port}", "", "", cause=f"bad log at {port}") for port in (1, 2)]
    finding = crashes_finding(crashes, 3, launched=launched)
    assert (finding.status, bool(finding.exit_code), finding.nodes) == (status, launched, ("http://n:1", "http://n:2"))
    assert finding_text(finding).count("bad log") == 1


def watched(*more):
    """A history in which one watcher gets the only write at second 2."""
    ok = WriteOutcome.ACKNOWLEDGED
    return log_of(
        client_count_marker(Kind.WATCH_OPEN, 1, 0, every_event=True),
        Operation(Kind.WATCH_OPEN, "", "id", 0, 0, 0, A, ok, None, 0, 9),
        Operation(Kind.WATCH_PUT, "", "id", 1, 1, 1, A, ok, None, FINAL, 10),
        *more,
        Operation(Kind.WATCH_EVENT, "", "id", 1, 1, 2, A, ok, None, 0, 10),
    )


def test_a_watch_that_had_to_leave_a_silent_member_warns():
    left = Operation(Kind.WATCH_OPEN, "", "id", 0, 1.5, 1.5, A, WriteOutcome.UNKNOWN, None, 0, 9)
    assert check_watches(RunHistory(watched())).status == "passed"
    finding = check_watches(RunHistory(watched(left)))
    assert (finding.status, finding.brief) == ("warning", "silent watch")


@pytest.mark.parametrize(("at", "named"), [(3.0, True), (0.5, False)])
def test_the_longest_silence_names_only_a_fault_at_its_time(at, named):
    run = RunHistory(watched(), ended=6.0, faults=[Fault(FaultKind.PAUSE, B, at)])
    notes = check_watches(run).evidence.notes
    assert ("The longest silence, 4.00 s, was of a watcher on a:1 around pause b:1." in notes) == named


def test_reads_on_which_the_search_gives_up_do_not_pass(monkeypatch):
    reads = [register_read("k", "reader", A, at, at + 0.5, value=1) for at in range(2, 40)]
    run = RunHistory(log_of(register_write("k", 1, 0, 1, A), *reads))
    assert check_reads(run)[1].status == "passed"
    monkeypatch.setattr(analysis.Search, "run", lambda *_: None)
    finding = check_reads(run)[1]
    assert finding.status == "warning"
    assert "the linearizability search gave up on 1 of 1 registers" in finding_text(finding)


@pytest.mark.parametrize(
    ("broke", "text"),
    [
        (ReadGuarantee.WRITTEN, "a returned a value that was never written"),
        (ReadGuarantee.MONOTONIC, "a returned an older value than before"),
    ],
)
def test_a_wrong_read_without_an_age_is_not_called_stale(broke, text):
    assert format_stale_read(StaleRead("k", "reader", A, 1.0, 1, 2, (broke,)), "a") == text


def test_an_outage_before_the_period_does_not_count():
    availability = ReadAvailability([A, B], 1.0)
    for at in (1.0, 2.0):
        availability.record_poll(Poll(A, at, at, PollKind.REFUSED))
    availability.record_poll(Poll(A, 3.0, 3.0, PollKind.ANSWER))
    assert [availability.between(start, 9.0, Basis.POLLS)[0].unserved_s for start in (0.0, 5.0)] == [2.0, 0.0]


@pytest.mark.parametrize(("first_write_s", "now"), [(None, 110.0), (1.0, 300.0)])
def test_no_write_is_stalled_by_an_election_that_is_open_or_long_past(first_write_s, now):
    slow = []
    counter = StalledWriteCounter(slow)
    counter.with_stalled_writes(election(origin=100.0, first_write_s=first_write_s))
    slow.append((100.5, 107.5, A))
    assert counter.updated_elections(now) == ()


def test_reads_of_an_unknown_consistency_have_no_promise():
    assert read_promise(SimpleNamespace(stale_reads={"default": ""}), "other") == UNKNOWN_PROMISE


@pytest.mark.parametrize(("outcome", "logged"), [(WriteOutcome.REFUSED, 0), (WriteOutcome.UNKNOWN, 1)])
def test_a_rejected_write_is_left_out_only_if_it_certainly_had_no_effect(outcome, logged):
    recorder = HistoryRecorder()
    recorder.max_logged_refusals = 0
    recorder.started(1.0)
    recorder.ended(Operation(Kind.PUT, "space", "key", 1, 1.0, 2.0, A, outcome, rejected=True))
    assert len(recorder.log) == logged
