"""When writes were lost, and what happened to the cluster at that time."""

import pytest
from msgspec.structs import replace

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.examples.of_keys import ViolatingKey
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.operation import Kind
from confman_tui.history.write_verdict import Breach, Verification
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


def bars_of(writes, faults=(), breach=Breach.LOST):
    """Return (start, end) of the violations' bars, and of the faults' bars. The run lasts from 100 to 200."""
    violations = Violations()
    for write in writes:
        violations.add(breach, write)
    bars = violations.evidence(RunHistory(log_of(), faults, started=100.0, ended=200.0)).bars
    return [[(bar.start, bar.end) for bar in bars if bar.violation is wanted] for wanted in (True, False)]


def sent(start, end, node=A):
    return put("space", "key", 1, start, end, node)


def kill(at, node=A):
    return Fault(FaultKind.KILL, node, at)


def restart(at, node=A):
    return Fault(FaultKind.RESTART, node, at)


SEEDED = replace(sent(50.0, 50.0, ""), kind=Kind.SEED)
IN_ONE_SECOND = [sent(110.4, 110.5), sent(110.1, 110.2), sent(110.7, 110.8), sent(110.5, 110.6)]


@pytest.mark.parametrize(
    ("writes", "faults", "periods"),
    [
        pytest.param(IN_ONE_SECOND, [], [(110.2, 110.8)], id="in one second, in any order"),
        pytest.param([sent(110, 110.5), sent(112, 112.4)], [], [(110.5, 112.4)], id="less than 2 s apart"),
        pytest.param([sent(110, 110.5), sent(112, 112.6)], [], [(110.5, 110.5), (112.6, 112.6)], id="further apart"),
        pytest.param([sent(110, 110.5), sent(110, 110.6, B)], [], [(110.5, 110.5), (110.6, 110.6)], id="two nodes"),
        pytest.param(IN_ONE_SECOND, [kill(110.75)], [(110.2, 110.75)], id="the last is read after the kill"),
        pytest.param(IN_ONE_SECOND, [kill(110.15, B)], [(110.2, 110.8)], id="another node is killed"),
        pytest.param(IN_ONE_SECOND, [kill(105), restart(106)], [(110.2, 110.8)], id="the node was restarted before"),
        pytest.param(
            IN_ONE_SECOND,
            [kill(110.15), restart(110.18)],
            [(110.15, 110.8)],
            id="the first was sent before the kill, and the others after the restart",
        ),
        pytest.param([SEEDED], [kill(120), kill(150, B)], [(120, 200)], id="seeded keys: from the first fault on"),
        pytest.param([SEEDED], [kill(60), restart(70)], [(100, 200)], id="seeded keys: a fault before the run"),
    ],
)
def test_a_period_spans_the_times_at_which_one_node_acknowledged_the_writes(writes, faults, periods):
    assert bars_of(writes, faults)[0] == periods


def test_a_refusal_after_a_kill_keeps_its_time():
    assert bars_of([sent(110.4, 110.5)], [kill(110.0)], Breach.PHANTOM)[0] == [(110.5, 110.5)]


@pytest.mark.parametrize(
    ("faults", "shown"),
    [
        pytest.param([kill(120), restart(125, B)], [(120, 200)], id="another node's restart does not end a kill"),
        pytest.param([kill(102), restart(103)], [(102, 103)], id="over before the write, but the nearest"),
        pytest.param([kill(102), restart(103), kill(111, B)], [(111, 200)], id="over before the write"),
    ],
)
def test_the_timeline_shows_the_nearest_fault_and_all_later_ones(faults, shown):
    assert bars_of([sent(110, 110.5)], faults)[1] == shown


def test_a_fault_between_the_seeding_and_the_run_is_named_for_lost_seeded_keys():
    violations = Violations()
    violations.add(Breach.LOST, SEEDED)
    (note,) = violations.evidence(RunHistory(log_of(), [kill(60, B), restart(70, B)], 100.0, 200.0)).notes
    assert ("seeded key" in note, "before the run" in note, "kill of b:1" in note) == (True, True, True)


def test_a_seeded_key_with_a_later_indeterminate_write_is_not_called_a_lost_seeded_key():
    violations = Violations()
    violations.add(Breach.LOST, SEEDED, was_interrupted=True)
    assert "seeded" not in violations.evidence(RunHistory(log_of())).first_violation.label


def test_simultaneous_faults_of_different_kinds_are_named_apart():
    (note,) = evidence_of([110.0], faults=[kill(150.0), Fault(FaultKind.PAUSE, B, 150.0)]).notes
    assert "pause of b:1" in note


def test_the_restart_of_another_node_does_not_date_a_write():
    (note,) = evidence_of([110.52], faults=[kill(110.0, B), restart(110.1, B)]).notes
    assert "0.52 s after the kill" in note


@pytest.mark.parametrize(("only_phantoms", "kinds"), [(False, ["lost", "phantom"]), (True, ["phantom"])])
def test_excused_losses_get_no_example(only_phantoms, kinds):
    write = sent(110, 110.5)
    violations = Violations()
    for breach in (Breach.LOST, Breach.PHANTOM):
        violations.add_key(ViolatingKey(breach, write, (), [A], (A,), (), {A: 1}, {}))
    finding = durability_finding(Verification(lost=1, phantom=1))
    finding = violations.with_proof(finding, RunHistory(log_of(write)), only_phantoms=only_phantoms)
    assert [example.kind for example in (finding.example, *finding.other_examples)] == kinds
