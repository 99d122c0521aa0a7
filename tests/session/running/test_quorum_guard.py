"""Which nodes a step hits, when it waits, and when it may take the quorum. `polled` explains the letters."""

from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.session.running.schedule.progress import ActiveFault, ScheduleProgress
from confman_tui.session.running.schedule.quorum_guard import QuorumGuard
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.schedule import parse
from tests.support.health import URLS
from tests.support.lettered_faults import INJECTED_AT, POLLED_AT, inject, polled, undo
from tests.support.named_cases import cases
from tests.support.recording_nodes import Nodes

NOW = POLLED_AT + 1.0
JUST_DUE = NOW
LONG_DUE = NOW - 5.0


class LastStep:
    """The last step of a schedule. The earlier steps have hit a healthy cluster that node 1 led, the faults of the
    steps with the numbers in ``undone`` were undone, and the latest polls show the nodes as ``letters``."""

    def __init__(self, schedule, letters, undone=(), *, guards_quorum=True):
        *earlier_steps, self.step = parse(schedule)
        self.number = len(earlier_steps) + 1
        log = FaultLog(polled("L".ljust(len(letters), "f"), INJECTED_AT))
        methods = FaultInjectionMethods(is_local_cluster=True, guards_quorum=guards_quorum)
        self.progress = ScheduleProgress(log.view)
        self.guard = QuorumGuard(FaultInjector(log, Nodes(), methods), self.progress)
        for number, step in enumerate(earlier_steps, 1):
            (node,) = self.guard.nodes_of(step)
            cycle = inject(log, step.kind, node, self.guard.peer_of(step))
            if number in undone:
                undo(log, cycle)
            else:
                self.progress.active.append(ActiveFault(cycle, step, number, step.ends_s))
        log.observe(polled(letters))

    @property
    def nodes(self):
        return self.guard.nodes_of(self.step)

    @property
    def may_lose_quorum(self):
        return self.guard.may_lose_quorum(self.step, self.number, self.nodes[0])

    @property
    def is_refused(self):
        return bool(self.guard.unintended_risk(self.step, self.number, self.step.kind, self.nodes[0]))

    def waits(self, due):
        return bool(self.guard.reason_to_delay(self.step, self.number, self.step.kind, due, NOW))


@cases(
    ("schedule", "letters", "is_asked_for"),
    {
        "one of three": ("pause node:1 @1s", "Lff", False),
        "one of two, without any overlap": ("pause node:2 @1s", "Lf", False),
        "two of three": ("pause node:2 @1s for 10s; pause node:3 @2s", "Lsf", True),
        "two of three, one after the other": ("pause node:2 @1s for 1s; pause node:3 @2s", "Lsf", False),
        "the same node twice": ("pause node:2 @1s; kill node:2 @2s", "Lsf", False),
        "two of five": ("pause node:2 @1s; pause node:3 @2s", "Lsfff", False),
        "two of five, and a third is down by itself": ("pause node:2 @1s; pause node:3 @2s", "Lsffx", False),
        "three of five": ("pause node:2 @1s; pause node:3 @2s; pause node:4 @3s", "Lssff", True),
        "a slow node still votes": ("slow node:2 by 1s @1s; kill node:3 @2s", "Lff", False),
        "the node between a partition's ends": ("partition node:2 from node:3 @1s; kill node:1 @2s", "Lff", True),
        "an end of a partition": ("partition node:2 from node:3 @1s; kill node:3 @2s", "Lff", False),
        "two partitions of one node": (
            "partition node:2 from node:3 @1s; partition node:4 from node:3 @1s; kill node:5 @2s",
            "Lffff",
            False,
        ),
        "two partitions of four nodes": (
            "partition node:2 from node:3 @1s; partition node:4 from node:1 @1s; kill node:5 @2s",
            "Lffff",
            True,
        ),
        "a partition from a node that is paused later": (
            "partition node:2 from node:3 @1s; pause node:3 @2s; kill node:5 @3s",
            "Lfsff",
            False,
        ),
        "majority": ("kill majority @1s", "Lff", True),
        "all": ("kill all @1s", "Lff", True),
    },
)
def test_a_step_may_take_the_quorum_only_if_the_schedule_asks_for_that(schedule, letters, is_asked_for):
    assert LastStep(schedule, letters).may_lose_quorum is is_asked_for


@cases(
    ("schedule", "letters", "is_refused"),
    {
        "the others work": ("kill node:2 @1s", "Lff", False),
        "another node is down by itself": ("kill node:2 @1s", "Lfx", True),
        "an earlier fault outlasts its plan": ("kill node:3 @1s for 1s; kill node:2 @5s", "Lfx", True),
        "the faults overlap as written": ("kill node:3 @1s; kill node:2 @5s", "Lfx", False),
        "a partition from the node that is down": ("partition node:2 from node:3 @1s", "Lfx", False),
        "a partition of the two that are left": ("partition node:2 from node:1 @1s", "Lfx", True),
    },
)
def test_a_fault_that_would_take_the_quorum_by_accident_is_refused_unless_the_guard_is_off(
    schedule, letters, is_refused
):
    assert LastStep(schedule, letters).is_refused is is_refused
    assert not LastStep(schedule, letters, guards_quorum=False).is_refused


@cases(
    ("schedule", "letters", "undone", "due", "waits"),
    {
        "an election is going on": ("kill leader @1s", "nnn", (), LONG_DUE, True),
        "a partition's peer is being elected": ("partition node:2 from leader @1s", "nnn", (), LONG_DUE, True),
        "too few are left to elect a leader": ("kill leader @1s", "nxx", (), JUST_DUE, False),
        "no election gives a single node a follower": ("kill follower @1s", "L", (), JUST_DUE, False),
        "all polls have just timed out": ("pause leader @1s", "sss", (), JUST_DUE, True),
        "the cluster stays silent": ("pause leader @1s", "sss", (), LONG_DUE, False),
        "the schedule has paused the followers": (
            "pause node:2 @1s; pause node:3 @1s; kill follower @2s",
            "Lss",
            (),
            JUST_DUE,
            False,
        ),
        "a follower is restarting": ("kill node:2 @1s for 1s; kill follower @5s", "Lxx", (1,), LONG_DUE, True),
    },
)
def test_a_step_waits_for_a_missing_target_only_if_that_may_come(schedule, letters, undone, due, waits):
    step = LastStep(schedule, letters, undone)
    assert (step.nodes, step.waits(due)) == ([], waits)


@cases(
    ("schedule", "letters", "undone", "with_guard", "without_guard"),
    {
        "majority of a healthy cluster": ("kill majority @5s", "Lff", (), False, False),
        "majority while a node recovers": ("kill node:2 @1s for 1s; kill majority @5s", "Lnf", (1,), True, False),
        "all while a node recovers": ("kill node:2 @1s for 1s; kill all @5s", "Lnf", (1,), True, False),
        "the target is restarting": ("kill node:2 @1s for 1s; pause node:2 @5s", "Lxf", (1,), True, True),
        "the target responds again": ("kill node:2 @1s for 1s; pause node:2 @5s", "Lnf", (1,), False, False),
        "the target's heal is late": ("isolate node:2 @1s for 1s; pause node:2 @5s", "Lnf", (), True, False),
        "the target's faults overlap as written": ("isolate node:2 @1s; pause node:2 @5s", "Lnf", (), False, False),
        "the target is down by itself": ("pause node:2 @5s", "Lxf", (), False, False),
        "the quorum needs the recovering node": ("kill node:2 @1s for 1s; kill node:3 @5s", "Lnf", (1,), True, False),
        "the quorum needs a node whose undo is late": (
            "kill node:2 @1s for 1s; kill node:3 @5s",
            "Lxf",
            (),
            True,
            False,
        ),
        "the quorum can spare both": ("kill node:2 @1s for 1s; kill node:3 @5s", "Lnfff", (1,), False, False),
    },
)
def test_a_step_waits_for_the_recovery_that_it_needs(schedule, letters, undone, with_guard, without_guard):
    assert LastStep(schedule, letters, undone).waits(LONG_DUE) is with_guard
    assert LastStep(schedule, letters, undone, guards_quorum=False).waits(LONG_DUE) is without_guard


def test_a_step_waits_only_a_moment_for_a_node_that_is_silent_by_itself_and_is_then_refused():
    step = LastStep("kill node:2 @1s", "Lfs")
    assert (step.waits(JUST_DUE), step.waits(LONG_DUE), step.is_refused) == (True, False, True)


def test_the_moment_that_a_step_waits_for_the_quorum_begins_again_at_the_latest_recovery():
    step = LastStep("slow node:1 by 1s @1s; kill node:2 @1s for 1s; kill node:2 @5s", "Lfs", undone=(2,))
    assert step.waits(LONG_DUE)


WITHOUT_FOLLOWERS = "kill node:2 @1s until step:3; kill node:3 @1s until step:3"


@cases(
    ("schedule", "letters", "nodes"),
    {
        "it has stepped down": (f"{WITHOUT_FOLLOWERS}; kill leader @2s", "nxx", [URLS[0]]),
        "it is down": (f"{WITHOUT_FOLLOWERS}; kill leader @2s", "xxx", []),
        "the target is another node": (f"{WITHOUT_FOLLOWERS}; kill node:4 @2s", "nxx", []),
        "a partition needs a second node": (f"{WITHOUT_FOLLOWERS}; partition leader from follower @2s", "nxx", []),
        "the followers return by themselves": (
            "kill node:2 @1s for 9s; kill node:3 @1s for 9s; kill leader @2s",
            "nxx",
            [],
        ),
        "the followers are only slow": (
            "slow node:2 by 1s @1s until step:3; slow node:3 by 1s @1s until step:3; kill leader @2s",
            "nnn",
            [],
        ),
        "the node that is left never led": (
            "kill node:1 @1s until step:3; kill node:3 @1s until step:3; kill leader @2s",
            "xnx",
            [],
        ),
        "two nodes are left": ("kill node:2 @1s until step:2; kill leader @2s", "nxn", []),
        "a single node elects itself": ("kill leader @2s", "n", []),
        "there is a leader": ("kill leader @2s", "fLf", [URLS[1]]),
    },
)
def test_without_the_guard_a_leader_whose_followers_were_removed_stays_the_target(schedule, letters, nodes):
    assert LastStep(schedule, letters, guards_quorum=False).nodes == nodes


def test_with_the_guard_a_leader_that_has_stepped_down_is_no_target():
    assert LastStep(f"{WITHOUT_FOLLOWERS}; kill leader @2s", "nxx").nodes == []


def test_a_leader_that_has_stepped_down_is_no_target_if_a_follower_is_about_to_return():
    step = LastStep(f"{WITHOUT_FOLLOWERS}; kill leader @2s", "nxx", guards_quorum=False)
    step.progress.active[0].end_at(2.0)
    assert step.nodes == []
