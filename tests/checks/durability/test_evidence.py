"""When writes were lost, and what happened to the cluster at that time."""

from msgspec.structs import replace

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.operation import Kind
from confman_tui.history.write_verdict import Breach
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.operations import log_of, put

A, B = "http://a:1", "http://b:1"


def evidence_of(times, breach=Breach.LOST, **around):
    violations = Violations()
    for at in times:
        violations.add(breach, put("space", "key", 1, at - 0.1, at, A))
    return violations.evidence(RunHistory(log_of(), started=100.0, ended=200.0, **around))


def test_without_a_violation_a_fault_is_no_evidence():
    evidence = evidence_of([], faults=[Fault(FaultKind.KILL, A, 110.0)])
    assert (evidence.notes, evidence.bars) == ((), ())


def test_each_period_names_the_nearest_fault_before_a_lost_leadership():
    faults = [Fault(FaultKind.KILL, A, 112.0), Fault(FaultKind.RESTART, A, 115.0), Fault(FaultKind.PAUSE, B, 150.0)]
    evidence = evidence_of([110.0, 111.5, 110.5, 190.0], faults=faults, leaders_lost=[(111.6, B)])
    assert evidence.notes == (
        "3 lost: acknowledged by a:1 10.00 to 11.50 s into the run; the last 0.50 s before the kill of a:1; "
        "until the read-back: kill of a:1 at 12.00 s, pause of b:1 at 50.00 s.",
        "1 lost: acknowledged by a:1 90.00 s into the run; the last 40.00 s after the pause of b:1.",
    )
    assert [(bar.start, bar.end) for bar in evidence.bars if not bar.violation] == [(112.0, 115.0), (150.0, 200.0)]


def test_periods_with_the_same_faults_list_them_once():
    faults = [Fault(FaultKind.KILL, node, 150.0) for node in (A, B, "http://c:1")]
    first, second = evidence_of([110.0, 140.0], faults=faults).notes
    assert first.endswith("until the read-back: kill of a:1, b:1 and c:1 at 50.00 s.")
    assert "read-back" not in second


def test_a_fault_that_was_over_before_the_run_is_not_blamed():
    earlier = [Fault(FaultKind.KILL, A, 90.0), Fault(FaultKind.RESTART, A, 95.0)]
    (note,) = evidence_of([110.0], faults=earlier, leaders_lost=[(111.0, B)]).notes
    assert note.endswith("the last 1.00 s before the leadership loss of b:1.")
    (note,) = evidence_of([110.0], Breach.PHANTOM, faults=earlier).notes
    assert "rejected by a:1" in note
    assert note.endswith("no fault was injected and no election seen.")


def test_later_periods_are_summed_up():
    notes = evidence_of([*range(100, 160, 5), 155.5]).notes
    assert (len(notes), notes[-1]) == (10, "4 more in 3 later periods.")


def test_every_fault_until_the_read_back_is_named_however_many():
    faults = [Fault(FaultKind.KILL, node, float(at)) for at in range(120, 200, 10) for node in (A, B)]
    first, everything = evidence_of([110.0], faults=faults).notes
    assert first.endswith("kill of a:1 and b:1 at 70.00 s, and 2 more.")
    assert everything.count("kill of a:1 and b:1") == 8


def test_a_lost_delete_is_named():
    violations = Violations()
    violations.add(Breach.LOST, replace(put("space", "key", 0, 1.0, 1.1, A), kind=Kind.DELETE))
    assert violations.evidence(RunHistory(log_of())).notes[0].startswith("1 delete lost: acknowledged by a:1")


def test_a_response_that_was_read_after_the_kill_is_dated_before_it():
    (note,) = evidence_of([110.05], faults=[Fault(FaultKind.KILL, A, 110.0)]).notes
    assert note == "1 lost: acknowledged by a:1 10.00 s into the run; the last just before the kill of a:1."


def test_a_write_to_a_restarted_node_is_dated_by_the_restart():
    faults = [Fault(FaultKind.KILL, A, 110.0), Fault(FaultKind.RESTART, A, 110.1)]
    evidence = evidence_of([110.52], faults=faults)
    assert evidence.notes[0].endswith("the last 0.42 s after the restart of a:1.")
    assert evidence.first_violation.lane != A
