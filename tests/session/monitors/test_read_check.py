"""Reads that are checked beside a run: shown at once, judged at its end, and what that means for the exit code."""

from dataclasses import replace

import pytest
from msgspec import structs

from confman_tui.checks.reads.analysis import ReadGuarantee, ReadsVerdict
from confman_tui.checks.reads.finding import check_reads, reads_finding
from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE
from confman_tui.history.operation import Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.results.command import CommandResult
from confman_tui.session.events import Event, RegistersRead
from confman_tui.session.monitors.read_check import ReadCheck
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.resolution import resolve
from confman_tui.storage.files.election_files import write_reads
from confman_tui.wording.finding_text import finding_text
from tests.support import result_samples
from tests.support.operations import register_read, register_write
from tests.support.waiting import until

A, B = "http://127.0.0.1:6100", "http://127.0.0.1:6200"


class Registers:
    """Stands for the monitor: takes what it is asked for, and gives the operations of a test."""

    def __init__(self):
        self.run_ids: list[str] = []
        self.stopped = 0
        self.recorder = HistoryRecorder()
        self.view = ClusterView(1.0, (NodeView(A, NodeState.LEADER), NodeView(B, NodeState.NOT_READY)), A, 1)
        self.register_listeners = []

    def on_register(self, operation):
        for key in (f"register-{self.run_ids[-1]}-0", "register-of-another-run"):
            self.register_listeners[0](structs.replace(operation, key=key))

    @property
    def observer(self):
        return self

    def start_registers(self, run_id):
        self.run_ids.append(run_id)

    async def stop_registers(self):
        self.stopped += 1

    def stop_registers_nowait(self):
        self.stopped += 1


def check_of(flags, faults=()):
    settings = resolve("bench", flags, {}, None, None).settings
    registers, events = Registers(), list[Event]()
    return ReadCheck(settings, registers, lambda: faults, events.append, lambda: 50.0), registers, events  # type: ignore[arg-type]


async def verdict_of(check, registers):
    return check_reads(RunHistory(registers.recorder.take_log(), check._faults()))[0] if await check.stop() else None


def write(value, start):
    return register_write("r", value, start, start + 0.1, A, WriteOutcome.ACKNOWLEDGED)


def read(value, start, outcome=WriteOutcome.ACKNOWLEDGED):
    return register_read("r", B, B, start, start + 0.01, outcome, value)


STALE: list[Operation] = [write(1, 1.0), write(2, 2.0), read(2, 2.5), read(1, 3.0), read(0, 3.1, WriteOutcome.REFUSED)]


@pytest.mark.parametrize(
    ("flags", "by_default", "wanted"),
    [
        ({}, False, False),
        ({}, True, True),
        ({"check-reads": "off"}, True, False),
        ({"check-reads": "on"}, False, True),
        ({"check-reads": "strict"}, False, True),
    ],
)
async def test_reads_are_checked_in_runs_that_do_so_by_default_and_where_it_is_asked_for(flags, by_default, wanted):
    check, registers, events = check_of(flags)
    check.begin(by_default=by_default)
    assert len(registers.run_ids) == wanted
    assert (await verdict_of(check, registers) is not None) is wanted
    assert registers.stopped == wanted
    assert events == []


async def test_a_stale_read_is_shown_at_once_and_checked_at_the_end():
    fault = Fault(FaultKind.PAUSE, A, 2.2)
    check, registers, events = check_of({"check-reads": "strict"}, (fault,))
    check.begin()
    for operation in STALE:
        registers.on_register(operation)
    await until(lambda: bool(events))
    (shown,) = events
    assert isinstance(shown, RegistersRead)
    assert [counts[1:] for counts in shown.counts] == [(1, 0, 0), (0, 1, 0), (0, 0, 1)]
    assert shown.first == shown.oldest
    assert shown.first is not None
    assert (shown.first.node, shown.first.fault, shown.first.ready) == (B, fault, False)
    verdict = await verdict_of(check, registers)
    assert verdict is not None
    assert (verdict.stale, verdict.reads, verdict.refused, verdict.stale_by_node) == (1, 2, 1, {B: 1})
    assert verdict.unexplained
    check.begin()
    assert len(set(registers.run_ids)) == 2, "no run writes another's registers"
    again = await verdict_of(check, registers)
    assert again is not None
    assert again.reads == 0


async def test_a_value_is_fresh_that_is_read_before_its_write_is_known_to_have_ended():
    check, registers, events = check_of({"check-reads": "on"})
    check.begin()
    for operation in (write(1, 1.0), read(2, 2.02), write(2, 2.0), read(2, 2.5)):
        registers.on_register(operation)
    await until(lambda: bool(events))
    (shown,) = events
    assert isinstance(shown, RegistersRead)
    assert [counts[1:] for counts in shown.counts] == [(1, 0, 0), (1, 0, 0)]
    assert shown.first is None
    check.abort()


async def test_a_read_after_a_fault_is_over_belongs_to_it_for_a_while_and_longer_where_it_was_this_nodes():
    others, own = ((Fault(FaultKind.PAUSE, node, 1.5), Fault(FaultKind.RESUME, node, 2.5)) for node in (A, B))
    for faults, at, known in (
        *((others, 3.0, True), (others, 7.0, True), (others, 9.0, False)),
        *((own, 9.0, True), (own, 60.0, True), (own, 65.0, False)),
    ):
        check, registers, _ = check_of({"check-reads": "on"}, faults)
        check.begin()
        for operation in (write(1, 1.0), write(2, 2.0), read(1, at)):
            registers.on_register(operation)
        verdict = await verdict_of(check, registers)
        assert verdict is not None
        assert (verdict.broken[0].fault is not None) is known


async def test_a_run_that_broke_down_has_its_registers_dropped():
    check, registers, events = check_of({"check-reads": "on"})
    check.begin()
    check.abort()
    registers.on_register(read(1, 1.0))
    assert registers.stopped == 1
    assert await verdict_of(check, registers) is None
    assert events == []


UNEXPLAINED = ReadsVerdict(
    reads=100, writes=50, registers=1, linearizable=False, stale=2, stale_by_node={B: 2}, oldest_s=0.5
)


@pytest.mark.parametrize(
    ("verdict", "strict", "code"),
    [
        (UNEXPLAINED, True, EXIT_NOT_LINEARIZABLE),
        (UNEXPLAINED, False, 0),
        (ReadsVerdict(reads=100, registers=1, linearizable=True), True, 0),
        (ReadsVerdict(reads=5, registers=1, note="too few"), True, 0),
        (ReadsVerdict(reads=100, registers=1, linearizable=True, wrong=1), True, EXIT_NOT_LINEARIZABLE),
    ],
)
def test_non_linearizable_reads_fail_only_in_strict_mode(verdict, strict, code):
    run = result_samples.result(reads_verdict=verdict, strict_reads=strict)
    assert CommandResult((run,)).verdict.exit_code == code


def test_the_finding():
    unready = reads_finding(replace(UNEXPLAINED, stale_unready=1, read_your_writes_broken=1))
    assert (unready.status, unready.affects_verdict) == ("warning", False)
    assert finding_text(unready) == (
        "not linearizable: 2 of 100 reads returned an overwritten value (max age 0.50 ± 0.01 s, 2 from :6200, "
        "1 before the node was ready), 1 missed the client's own write (read-your-writes)"
    )
    few = reads_finding(ReadsVerdict(reads=5, refused=3, registers=1, note="too few"), strict=True)
    assert finding_text(few) == "undecided, 0 of 5 reads stale, 3 of this check's own reads failed; too few"
    assert few.word == "reads undecided"


async def test_each_broken_read_has_a_row(tmp_path):
    check, registers, _ = check_of({"check-reads": "on"})
    check.begin()
    for operation in STALE:
        registers.on_register(operation)
    verdict = await verdict_of(check, registers)
    path = write_reads(tmp_path, "small", "write-10u", verdict)
    assert path is not None
    heading, row = path.read_text().splitlines()
    cells = dict(zip(heading.split(","), row.split(","), strict=True))
    assert (cells["node"], cells["value"], cells["newest"], cells["ready"]) == (B, "1", "2", "0")
    assert cells["broke"] == f"{ReadGuarantee.FRESH}; {ReadGuarantee.MONOTONIC}"
    assert float(cells["age_s"]) == pytest.approx(0.95)
    assert write_reads(tmp_path, "small", "write-10u", None) is None
    assert not path.exists(), "it would contradict a run whose reads were not checked"
