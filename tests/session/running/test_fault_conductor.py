"""A schedule is done at its offsets, undone at its times, and all of it at the end. The nodes are recorders; who may be
hurt is decided by the real injector, and time is a value."""

import asyncio
from dataclasses import replace

from confman_tui.cluster.elections import Fault, FaultKind
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.faults.injector import FaultInjector
from confman_tui.session.running.fault_conductor import EXPECTED_S, FaultConductor
from confman_tui.session.saving.run_faults import BY_SCHEDULE, RunFaults
from confman_tui.settings.fault_means import FaultMeans
from confman_tui.settings.fault_schedule import parse
from tests.support.recording_nodes import NODES, A, B, C, Nodes

BEGAN = 1000.0


class Host:
    """Implements `FaultHost`. A leader that is taken away is followed by the next node that is there."""

    def __init__(self, *, undoable_kill=True):
        self.time = BEGAN - 0.3
        self.control = Nodes()
        means = FaultMeans(demo=True) if undoable_kill else FaultMeans(signals=True)
        self.injector = FaultInjector(NODES, self.control, self.control.live, means, clock=self.now)
        self.expected: list[tuple[float, FaultKind, str]] = []
        self.notices: list[str] = []
        self.done: list[tuple[float, FaultKind, str, float | None]] = []

    @property
    def view(self):
        live = self.control.live()
        nodes = tuple(NodeView(node, NodeState.FOLLOWER if node in live else NodeState.SILENT) for node in NODES)
        return ClusterView(self.time, nodes, next((node for node in live if node not in self.control.cut), None), 1)

    @property
    def began(self):
        return BEGAN if self.time >= BEGAN else None

    def now(self):
        return self.time

    async def sleep(self, seconds):
        self.time += seconds
        await asyncio.sleep(0)

    async def expect(self, kind, target, nodes):
        self.expected.append((round(self.time - BEGAN, 3), kind, target))

    def cause(self, kind, node, amount):
        fault = self.injector.cause(kind, node, BY_SCHEDULE, amount)
        self.done.append((round(self.time - BEGAN, 3), kind, node, amount))
        return fault

    def standing(self):
        return self.injector.standing()

    def name(self, node):
        return node

    def report(self, text):
        self.notices.append(text)


def conducted(text, host):
    schedule = parse(text)
    assert isinstance(schedule, tuple)
    faults = RunFaults(schedule)
    faults.began = BEGAN
    conductor = FaultConductor(host, faults)
    asyncio.run(conductor.conduct())
    return conductor, faults


KILL, PAUSE, RESUME, RESTART = FaultKind.KILL, FaultKind.PAUSE, FaultKind.RESUME, FaultKind.RESTART
HEAL, SLOW, MUTE = FaultKind.HEAL, FaultKind.SLOW, FaultKind.MUTE


def test_each_at_its_offset_the_watch_before_it_and_undone_in_time():
    host = Host()
    _, faults = conducted("kill leader @10s for 8s; pause leader @12s for 1s; slow node:3 by 150ms @0.5s for 2s", host)
    assert host.done == [
        (0.5, SLOW, C, 0.15),
        (2.5, HEAL, C, None),
        (10.0, KILL, A, None),
        (12.0, PAUSE, B, None),
        (13.0, RESUME, B, None),
        (18.0, RESTART, A, None),
    ]
    first, *others = host.expected
    assert first == (-0.3, SLOW, "node:3")
    assert others[1:] == [(10.0 - EXPECTED_S, KILL, "leader"), (12.0 - EXPECTED_S, PAUSE, "leader")]
    results = [(one.kind, one.planned_s, one.step) for one in faults.as_results(BEGAN)]
    assert results == []  # the run notes what was done; see `RunFaults.note`
    assert host.notices == []
    assert host.standing() == ()


def test_a_majority_is_the_leader_and_followers_and_revive_brings_all_back():
    host = Host()
    conducted("pause majority @1s for 2s; kill node:2 @4s; mute node:3 @5s; revive node:3 @6s; revive all @7s", host)
    assert host.done == [
        (1.0, PAUSE, A, None),
        (1.0, PAUSE, B, None),
        (3.0, RESUME, A, None),
        (3.0, RESUME, B, None),
        (4.0, KILL, B, None),
        (5.0, MUTE, C, None),
        (6.0, HEAL, C, None),
        (7.0, RESTART, B, None),
    ]


def test_only_remaining_faults_are_undone_at_the_end():
    host = Host()
    host.injector.cause(PAUSE, C)
    conductor, _ = conducted("kill node:1 @1s", host)
    conductor.undo_all()
    conductor.undo_all()
    assert [(kind, node) for _, kind, node, _ in host.done] == [(KILL, A), (RESTART, A)]
    assert [(fault.kind, fault.node) for fault in host.standing()] == [(PAUSE, C)]


def test_an_impossible_fault_is_reported_and_the_others_are_still_caused():
    host = Host()
    _, faults = conducted("pause node:1 @1s; pause node:1 @2s for 1s; kill node:2 @3s; pause node:3 @4s", host)
    assert [(kind, node) for _, kind, node, _ in host.done] == [(PAUSE, A), (KILL, B)]
    assert [one.split(": ", 1)[1] for one in host.notices] == [
        f"pause {A} of 'pause node:1 @2s for 1s' was not done: :6100 is paused already",
        f"pause {C} of 'pause node:3 @4s' was not done: :6300 is the last live node, and a cluster without "
        "any can't be measured",
    ]
    missed = faults.as_results(BEGAN)
    assert [(one.offset_s, one.planned_s, one.step, one.node) for one in missed] == [
        (2.0, 2.0, "pause node:1 @2s for 1s", A),
        (4.0, 4.0, "pause node:3 @4s", C),
    ]
    assert all(one.not_done for one in missed)


def test_without_a_leader_there_is_none_to_hurt():
    host = Host()
    host.control.cut = set(NODES)
    _, faults = conducted("pause leader @1s for 1s", host)
    assert host.notices == ["--faults: 'pause leader @1s for 1s' was not done: leader: no node leads at that moment"]
    (missed,) = faults.as_results(BEGAN)
    assert (missed.node, missed.not_done) == ("", "leader: no node leads at that moment")


def test_recorded_faults_have_offsets_and_steps():
    faults, at = RunFaults(parse("kill leader @2s")), BEGAN + 2.013  # type: ignore[arg-type]
    faults.began = BEGAN
    fault = Fault(KILL, A, at, BY_SCHEDULE)
    faults.note(replace(fault, at=at + 1, by="you"))
    faults.note(fault)
    faults.planned(fault, faults.schedule[0], 2.0)
    first, second = faults.as_results(0.0)
    assert (round(first.offset_s, 3), first.planned_s, first.step) == (2.013, 2.0, "kill leader @2s")
    assert (round(second.offset_s, 3), second.planned_s, second.step, second.by) == (3.013, None, "", "you")
