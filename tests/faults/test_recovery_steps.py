"""Every way in which a stuck node could look as if it had caught up, and the sound node that looks alike."""

from dataclasses import replace

import pytest

from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.view import ViewMachine
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.lifecycle import FaultTimeLimits
from confman_tui.faults.quorum import quorum_risk
from confman_tui.faults.recovery_steps import RecoveryReads
from confman_tui.faults.recovery_timer import STEPS_LIMIT_S, RecoveryTimer
from confman_tui.faults.report import faults_finding, with_unproven_recoveries
from confman_tui.history.register import INVALID_VALUE
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems.vitals import Vitals
from confman_tui.wording.finding_text import finding_text
from tests.support.operations import register_read, register_write
from tests.support.timelines import NODES, A, B, C, answer

AT = 1000.0
STEP_S = 0.25
FIRST = 500
"""The leader's commit index, and the register's value, when C is resumed."""


class Return:
    """A leads, and C is resumed at `AT`. In each step, the register is written once, and then all nodes are polled.

    ``applied`` and ``returned`` take the leader's position, and give C's index and the value that a read of C gets:
    None for no index, and for a read that fails."""

    def __init__(self, reads, applied=lambda at: None, returned=lambda at: at, wait_s=3.0, **traits):
        self.reads = reads
        self.applied = applied
        self.returned = returned
        self.traits = traits
        self.now = AT - 1
        self.position = FIRST
        self.machine = ViewMachine(NODES)
        self.timer = RecoveryTimer(WriteStream())
        self.log = FaultLog(self.machine.view(self.now), FaultTimeLimits(wait_s))
        self.log.catch_up_of = self.timer.catch_up_of
        self.timer.is_awaited = self.log.has_time_to_recover
        self.recoveries = []
        self._poll_all()
        for fault in (Fault(FaultKind.PAUSE, C, AT - 0.5), Fault(FaultKind.RESUME, C, AT)):
            self.log.record(fault)
            self.timer.on_fault(fault, reads)
        self.cycle = self.log.cycles[0]
        self.now = AT

    def run(self, seconds, *, writes=True):
        for _ in range(round(seconds / STEP_S)):
            self.now += STEP_S
            if writes:
                self.position += 1
                self._write_and_read()
            self._poll_all()
            self.recoveries += self.timer.tick(self.now)
        return self

    @property
    def caught_up_s(self):
        return (
            self.timer.partial_recovery(self.cycle.undo).caught_up_s
            if not self.recoveries
            else self.recoveries[0].caught_up_s
        )

    def _write_and_read(self):
        if self.reads is RecoveryReads.NONE:
            return
        at = self.now - 0.1
        self.timer.on_operation(register_write("key", self.position, at, at + 0.01, A, WriteOutcome.ACKNOWLEDGED))
        value = self.returned(self.position)
        outcome = WriteOutcome.REFUSED if value is None else WriteOutcome.ACKNOWLEDGED
        client = "own copy" if self.reads is RecoveryReads.OWN_COPY else C
        self.timer.on_operation(register_read("key", client, C, at + 0.02, at + 0.03, outcome, value or 0))

    def _poll_all(self):
        has_indexes = self.applied(self.position) is not None
        for node in NODES:
            poll = answer(node, self.now, "leader" if node == A else "follower", A, 1)
            index = self.applied(self.position) if node == C else self.position
            if has_indexes:
                poll = replace(poll, vitals=Vitals(commit_index=index, applied_index=index))
            if node == C:
                poll = replace(poll, **self.traits)
            self.machine.apply(poll)
            view = self.machine.view(poll.answered)
            self.log.observe(view)
            self.log.record_poll(poll)
            self.timer.record_poll(poll, view)


def up_to(last):
    return lambda position: min(position, last)


def current(position):
    return position


STUCK = {
    "old data": (RecoveryReads.OWN_COPY, {"returned": up_to(0)}),
    "failing reads": (RecoveryReads.OWN_COPY, {"returned": lambda position: None}),
    "a value that was never written": (RecoveryReads.OWN_COPY, {"returned": lambda position: INVALID_VALUE}),
    "a snapshot with a key from before it followed": (RecoveryReads.OWN_COPY, {"returned": up_to(FIRST + 1)}),
    "a snapshot with a key from after it followed": (
        RecoveryReads.OWN_COPY,
        {"returned": lambda position: FIRST + 3 if position >= FIRST + 3 else 0},
    ),
    "an index that moves before the data": (RecoveryReads.OWN_COPY, {"applied": current, "returned": up_to(FIRST + 1)}),
    "forwarded reads, and nothing missed": (RecoveryReads.ORDINARY, {"applied": up_to(FIRST)}),
    "no reads, and nothing missed": (RecoveryReads.NONE, {"applied": up_to(FIRST)}),
    "a snapshot beyond what it missed": (RecoveryReads.NONE, {"applied": up_to(FIRST + 1)}),
    "old data that may be forwarded": (RecoveryReads.ORDINARY, {"returned": up_to(FIRST + 1)}),
}


@pytest.mark.parametrize("case", STUCK)
def test_a_stuck_node_neither_catches_up_nor_recovers(case):
    reads, behaviour = STUCK[case]
    story = Return(reads, **behaviour).run(4)
    assert (story.caught_up_s, story.cycle.recovered_at) == (None, None)
    assert story.cycle.overdue_reason == "still without the latest writes after 3 s"
    assert "without the latest writes" in quorum_risk(story.log, FaultKind.KILL, B)


SOUND = {
    "own copy": (RecoveryReads.OWN_COPY, {}),
    "own copy that always lags": (RecoveryReads.OWN_COPY, {"returned": lambda position: position - 1}),
    "forwarded reads and an index": (RecoveryReads.ORDINARY, {"applied": current}),
    "only an index": (RecoveryReads.NONE, {"applied": current}),
    "a learner": (RecoveryReads.OWN_COPY, {"applied": current, "returned": lambda position: None, "learner": True}),
}


@pytest.mark.parametrize("case", SOUND)
def test_a_sound_node_catches_up(case):
    reads, behaviour = SOUND[case]
    story = Return(reads, **behaviour).run(2)
    assert story.caught_up_s < 3 * STEP_S
    assert story.cycle.recovered_at == pytest.approx(AT + story.caught_up_s, abs=0.01)


UNKNOWN = {
    "reads that may be forwarded": (RecoveryReads.ORDINARY, {}, True),
    "a follower that refuses reads": (RecoveryReads.ORDINARY, {"returned": lambda position: None}, True),
    "a proxy": (RecoveryReads.OWN_COPY, {"proxy": True}, True),
    "an idle cluster with indexes": (RecoveryReads.NONE, {"applied": current}, False),
    "an idle cluster without": (RecoveryReads.NONE, {}, False),
    "writes that fail": (RecoveryReads.OWN_COPY, {}, False),
}


@pytest.mark.parametrize("case", UNKNOWN)
def test_without_evidence_a_node_is_only_back_and_nothing_waits_for_it(case):
    reads, behaviour, writes = UNKNOWN[case]
    story = Return(reads, **behaviour).run(6, writes=writes)
    assert story.caught_up_s is None
    assert story.cycle.recovered_at == pytest.approx(AT + STEP_S, abs=0.01)
    finding = faults_finding(story.log.cycles, [], [], lambda cycle: "")
    recoveries = story.recoveries[:1] or [story.timer.partial_recovery(story.cycle.undo)]
    assert finding.exit_code == 0
    assert finding_text(with_unproven_recoveries(finding, recoveries)).endswith("1 back but not seen to catch up")


def test_a_node_that_was_stuck_for_a_while_has_caught_up_only_then():
    story = Return(RecoveryReads.NONE, applied=up_to(FIRST), wait_s=30).run(5)
    story.applied = current
    assert story.run(1).caught_up_s == pytest.approx(5 + STEP_S, abs=0.01)


@pytest.mark.heavy
def test_a_slow_node_is_read_for_as_long_as_it_is_waited_for():
    story = Return(RecoveryReads.OWN_COPY, returned=up_to(0), wait_s=2 * STEPS_LIMIT_S).run(STEPS_LIMIT_S + 5)
    story.returned = current
    assert story.run(1).caught_up_s > STEPS_LIMIT_S
    assert (story.cycle.open, story.cycle.late_reason) == (False, "")


@pytest.mark.heavy
def test_a_stuck_node_does_not_recover_because_it_is_no_longer_read():
    story = Return(RecoveryReads.OWN_COPY, returned=up_to(0)).run(STEPS_LIMIT_S + 1).run(10, writes=False)
    assert (story.recoveries[0].caught_up_s, story.cycle.open) == (None, True)


def test_a_node_that_followed_only_after_the_timing_had_ended_is_not_counted_as_recovered():
    story = Return(RecoveryReads.NONE)
    never_followed = story.timer.partial_recovery(story.cycle.undo)
    finding = faults_finding(story.run(2).log.cycles, [], [], lambda cycle: "")
    assert finding_text(with_unproven_recoveries(finding, [never_followed])).endswith("not seen to catch up")


@pytest.mark.parametrize(
    ("outcome_of_others", "is_blamed"), [(WriteOutcome.ACKNOWLEDGED, True), (WriteOutcome.REFUSED, False)]
)
def test_failing_reads_count_against_a_node_unless_they_fail_on_the_others_too(outcome_of_others, is_blamed):
    back = Return(RecoveryReads.OWN_COPY, returned=lambda position: None).run(1.0)
    back.timer.on_operation(register_read("key", B, B, back.now, back.now + 0.01, outcome_of_others, 0))
    back.run(8.0)
    assert (bool(back.cycle.overdue_reason), back.caught_up_s) == (is_blamed, None)
