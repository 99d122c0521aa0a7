"""What follows the end of a fault, in made-up time."""

from dataclasses import replace

import pytest

from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.view import ViewMachine
from confman_tui.elections.election import Election
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.recovery_steps import READS_LIMIT_S, RecoveryReads
from confman_tui.faults.recovery_timer import ATTRIBUTION_WINDOW_S, STEPS_LIMIT_S, RecoveryTimer
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems.vitals import Vitals
from tests.support.acknowledging import acknowledge
from tests.support.operations import register_read, register_write
from tests.support.timelines import FAST, NODES, answer

A, B, C = NODES
AT = 1000.0
"""When the node is resumed."""
KEY = "register"


class Story:
    """A cluster led by B with 50 writes a second, in which A is resumed at `AT`."""

    def __init__(self):
        self.writes = WriteStream()
        self.meter = RecoveryTimer(self.writes)
        self.machine = ViewMachine(NODES)
        self.returned: list[NodeRecovery] = []
        self.at = AT - 20
        self.number = 0
        self.meter.load_changed(AT - 20)
        self.meter.on_fault(Fault(FaultKind.PAUSE, A, AT - 8))
        self.poll(A, AT - 10, "leader", A, 1)
        for node in (B, C):
            self.poll(node, AT - 3, "leader" if node == B else "follower", B, 2)

    def poll(self, node, sent, role, leader, term, took=FAST, **indexes):
        poll = answer(node, sent, role, leader, term, took=took)
        poll = replace(poll, vitals=Vitals(**indexes)) if indexes else poll
        self.machine.apply(poll)
        self.meter.record_poll(poll, self.machine.view(poll.answered))

    def resume(self, reads=RecoveryReads.OWN_COPY):
        self.meter.on_fault(Fault(FaultKind.RESUME, A, AT, "schedule"), reads)

    def write(self, value, start):
        self.meter.on_operation(register_write(KEY, value, start, start + 0.01, B, WriteOutcome.ACKNOWLEDGED))

    def read(self, value, start, node=A):
        self.meter.on_operation(register_read(KEY, node, node, start, start + 0.002, WriteOutcome.ACKNOWLEDGED, value))

    def return_new_key(self, value, start):
        self.write(value, start)
        read = register_read(KEY, "own copy", A, start + 0.01, start + 0.012, WriteOutcome.ACKNOWLEDGED, value)
        self.meter.on_operation(read)

    def run(self, until, slow=(0.0, 0.0), share=0.5):
        """Writes go on, fewer of them in one stretch; they began 20 s before the return."""
        while self.at < until:
            self.at += 0.02
            self.number += 1
            if not slow[0] <= self.at < slow[1] or self.number % 10 < 10 * share:
                self.writes.started(self.at - 0.005)
                acknowledge(self.writes, self.at, self.at - 0.005, node=B)
            if self.number % 10 == 0 and self.at > AT:
                self.tick(self.at)

    def tick(self, now):
        self.writes.drain(now)
        self.returned += self.meter.tick(now)

    def caught_up(self):
        """The usual return: each step 50 ms after the one before."""
        self.resume()
        self.poll(A, AT + 0.05, "follower", None, 1)
        self.write(1, AT + 0.01)
        self.read(0, AT + 0.06)
        self.poll(A, AT + 0.1, "follower", B, 2)
        self.read(1, AT + 0.15)
        self.return_new_key(2, AT + 0.16)


def test_each_step_is_the_moment_at_which_it_was_shown():
    story = Story()
    story.caught_up()
    story.run(AT + 0.4)
    (steps,) = story.returned
    assert (steps.node, steps.fault, steps.by, steps.away_s, steps.over) == (A, FaultKind.PAUSE, "schedule", 8.0, False)
    assert steps.answers_s == pytest.approx(0.05 + FAST)
    assert steps.follows_s == pytest.approx(0.1 + FAST)
    assert steps.caught_up_s == steps.total_s == pytest.approx(0.152)
    assert steps.uncertainty_s == pytest.approx(0.092), "from the read before, sent at 0.06, to the end of this"
    story.run(AT + 0.15 + ATTRIBUTION_WINDOW_S + 0.5)
    costs = story.returned[1]
    assert len(story.returned) == 2
    assert (costs.over, costs.dip_s, costs.writes_failed, costs.election_s) == (True, 0.0, 0, None)


@pytest.mark.parametrize("leaders_index", ["commit_index", "applied_index"])
@pytest.mark.parametrize("reads", [True, False], ids=["forwarded reads", "no reads"])
def test_caught_up_follows_the_applied_index(leaders_index, reads):
    story = Story()
    story.poll(B, AT - 0.1, "leader", B, 2, **{leaders_index: 500})
    story.resume(RecoveryReads.ORDINARY if reads else RecoveryReads.NONE)
    story.write(1, AT + 0.01)
    for second in range(9):
        story.poll(A, AT + second + 0.1, "follower", B, 2, applied_index=500 if second == 8 else 100)
        if reads:
            story.read(1, AT + second + 0.15)
        story.run(AT + second + 0.5)
    story.poll(B, AT + 8.5, "leader", B, 2, **{leaders_index: 500})
    story.poll(A, AT + 8.6, "follower", B, 2, applied_index=501)
    story.run(AT + 9.0)
    assert story.returned[0].follows_s == pytest.approx(0.1 + FAST)
    assert story.returned[0].caught_up_s == pytest.approx(8.1 + FAST)


def test_a_poll_sent_before_the_end_of_the_fault_only_shows_that_the_node_answers():
    story = Story()
    story.resume()
    story.poll(A, AT - 0.3, "follower", B, 2, took=0.305)
    view = story.machine.view(AT + 0.005)
    assert why_behind(view, view.node(A)) == "", "only the time at which it was sent speaks against this poll"
    story.run(AT + 3.0)
    so_far = story.meter.partial_recovery(Fault(FaultKind.RESUME, A, AT))
    assert so_far is not None
    assert so_far.answers_s == pytest.approx(0.005)
    assert so_far.follows_s is None
    story.poll(A, AT + 3.0, "follower", B, 2)
    story.run(AT + 3.0 + READS_LIMIT_S + 0.5)
    assert story.returned[0].follows_s == pytest.approx(3.0 + FAST)


def test_an_old_leader_catches_up_only_when_it_follows_and_serves_the_newest_value():
    story = Story()
    story.resume()
    story.poll(A, AT - 0.3, "leader", A, 1, took=0.305)
    story.write(1, AT - 0.1)
    story.read(1, AT - 0.05)
    story.run(AT + 3.0)
    assert story.returned == []
    story.poll(A, AT + 3.0, "follower", B, 2)
    story.write(2, AT + 3.0)
    story.read(1, AT + 3.1)
    story.tick(AT + 3.2)
    assert story.returned == [], "an older value than the newest acknowledged one"
    story.read(2, AT + 3.2)
    story.return_new_key(3, AT + 3.25)
    story.tick(AT + 3.3)
    (steps,) = story.returned
    assert steps.answers_s == pytest.approx(0.005)
    assert steps.follows_s == pytest.approx(3.0 + FAST)
    assert steps.caught_up_s == pytest.approx(3.202)


def test_a_node_that_follows_and_refuses_reads_has_not_caught_up():
    story = Story()
    story.resume()
    story.poll(A, AT + 0.1, "follower", B, 2)
    story.write(1, AT + 0.1)
    for number in range(10):
        start = AT + 0.2 + number
        story.meter.on_operation(register_read(KEY, A, A, start, start + 0.9, WriteOutcome.REFUSED))
    story.run(AT + 10.0)
    assert story.returned == []
    so_far = story.meter.partial_recovery(Fault(FaultKind.RESUME, A, AT))
    assert so_far is not None
    assert so_far.follows_s == pytest.approx(0.1 + FAST)
    assert so_far.caught_up_s is None
    story.read(1, AT + 10.2)
    story.return_new_key(2, AT + 10.3)
    story.run(AT + 10.5)
    assert story.returned[0].caught_up_s == pytest.approx(10.202)
    assert story.returned[0].uncertainty_s == pytest.approx(1.002), "since the last refused read was sent"
    assert story.returned[0].answers_s == pytest.approx(0.1 + FAST)


def test_a_read_shows_that_a_node_answers_before_a_poll_does():
    story = Story()
    story.resume()
    story.read(0, AT - 0.001)
    story.poll(A, AT + 0.4, "follower", B, 2)
    story.write(1, AT + 0.1)
    story.read(1, AT + 0.5)
    story.return_new_key(2, AT + 0.55)
    story.run(AT + 0.8)
    assert story.returned[0].answers_s == pytest.approx(0.001)


@pytest.mark.parametrize(("slow", "share"), [((AT + 0.2, AT + 0.7), 0.0), ((AT + 0.5, AT + 2.0), 0.5)])
def test_a_dip_is_as_long_and_as_deep_as_it_was(slow, share):
    story = Story()
    story.caught_up()
    story.run(AT + 6.0, slow, share)
    cost = story.returned[-1]
    assert cost.dip_s == pytest.approx(slow[1] - slow[0], abs=0.11)
    assert cost.dip_share == pytest.approx(share, abs=0.08)
    assert cost.writes_missed == pytest.approx(50 * (1 - share) * (slow[1] - slow[0]), abs=6)


def test_a_dip_that_lasts_is_waited_for():
    story = Story()
    story.caught_up()
    story.run(AT + 4.0, (AT + 1.0, AT + 5.0))
    assert [found.over for found in story.returned] == [False]
    story.run(AT + 6.0, (AT + 1.0, AT + 5.0))
    assert story.returned[-1].dip_s == pytest.approx(4.0, abs=0.11)


def test_no_dip_is_reported_without_a_steady_load_before():
    story = Story()
    story.meter.load_changed(AT - 0.5)
    story.caught_up()
    story.run(AT + 5.0)
    assert story.returned[-1].over
    assert story.returned[-1].dip_s is None


def lost(origin, fault, first_write_s):
    return Election(origin, fault, B, C, 2, 3, 1, 0.0, None, None, None, None, first_write_s, None, 0.05, 0.0)


def test_an_unexplained_election_is_attributed_to_the_recovery():
    story = Story()
    story.caught_up()
    story.meter.on_election(lost(AT + 1.2, None, None), finished=False)
    story.run(AT + 4.0)
    assert not story.returned[-1].over, "it goes on"
    story.meter.on_election(lost(AT + 1.2, None, 3.0), finished=True)
    story.run(AT + 4.5)
    assert not story.returned[-1].over, "what follows it belongs to it"
    story.run(AT + 4.2 + ATTRIBUTION_WINDOW_S + 0.5)
    assert story.returned[-1].election_s == pytest.approx(1.2)
    assert story.returned[-1].new_leader == C


def test_the_next_fault_ends_the_measurement_of_a_recoverys_impact():
    story = Story()
    story.caught_up()
    story.run(AT + 0.5)
    kill = Fault(FaultKind.KILL, B, AT + 0.6)
    story.meter.on_fault(kill)
    story.meter.on_election(lost(AT + 0.6, kill, None), finished=False)
    story.writes.failed(AT + 0.3, AT + 0.3, B)
    story.writes.failed(AT + 0.7, AT + 0.7, B)
    story.tick(AT + 0.8)
    cost = story.returned[-1]
    assert (cost.over, cost.writes_failed, cost.election_s) == (True, 1, None)


def test_a_node_that_never_answers_is_given_up():
    story = Story()
    story.resume()
    story.tick(AT + STEPS_LIMIT_S - 1)
    assert story.returned == []
    story.tick(AT + STEPS_LIMIT_S + 1)
    assert story.returned[0].answers_s is None
    assert story.returned[0].total_s is None


@pytest.mark.parametrize("changed", [False, True])
def test_fewer_writers_during_the_return_are_no_dip(changed):
    story = Story()
    story.caught_up()
    if changed:
        story.meter.load_changed(AT + 0.1)
    story.run(AT + 0.15 + ATTRIBUTION_WINDOW_S + 5, slow=(AT + 0.1, AT + 1.1))
    costs = story.returned[-1]
    assert costs.over
    assert costs.dip_s is None if changed else costs.dip_s > 0


def test_a_restart_that_failed_is_no_recovery():
    story = Story()
    story.meter.on_fault(Fault(FaultKind.RESTART, A, AT - 2))
    story.meter.on_fault(Fault(FaultKind.RESTART, A, AT))
    story.poll(A, AT + 0.1, "follower", B, 2)
    story.run(AT + 30)
    assert {(back.at, back.away_s) for back in story.returned} == {(AT, 8)}
