"""What may be done to which node, and what is asked first."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.cluster.states import NodeState
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.recording_nodes import NODES, A, B, C, Nodes, view_of

KILL, PAUSE, RESUME = FaultKind.KILL, FaultKind.PAUSE, FaultKind.RESUME
ISOLATE, HEAL, RESTART = FaultKind.ISOLATE, FaultKind.HEAL, FaultKind.RESTART


DEMO = FaultInjectionMethods(is_local_cluster=True)


def means(allow=True, restart=True):
    return FaultInjectionMethods(signals=allow, commands={RESTART: "run {port}"} if restart else {})


class Time:
    now = 100.0

    def __call__(self):
        return self.now


def demo(nodes=NODES):
    control = Nodes(nodes)
    return FaultInjector(FaultLog(view_of(nodes, nodes)), control, DEMO, clock=Time()), control


def local(allow=True, restart=True, nodes=NODES):
    control = Nodes(nodes)
    return FaultInjector(FaultLog(view_of(nodes, nodes)), control, means(allow, restart), clock=Time()), control


def test_on_the_demo_cluster_at_once():
    injector, control = demo()
    plan = injector.preview(KILL, A)
    assert (plan.needs_confirmation, plan.warning) == (False, "")
    assert f"(pid 7: {A})" in plan.commands[0]
    fault = injector.inject(KILL, A)
    assert (fault.kind, fault.node, fault.at, fault.by) == (KILL, A, 100.0, "you")
    assert control.did == [("kill", A)]
    assert injector.active_faults() == (fault,)


@pytest.mark.parametrize("kind", [KILL, PAUSE, ISOLATE])
def test_a_fault_that_removes_the_quorum_needs_confirmation(kind):
    injector, _ = demo()
    injector.inject(PAUSE, A)
    plan = injector.preview(kind, B)
    assert plan.needs_confirmation
    assert "only 1 of 3 voters" in plan.warning
    with pytest.raises(FaultRefusedError, match=":6100 is paused"):
        injector.inject(kind, B)


def test_confirmation_is_needed_before_polls_show_the_first_fault():
    control = Nodes()
    injector = FaultInjector(FaultLog(view_of(NODES, NODES)), control, DEMO, clock=Time())
    injector.inject(ISOLATE, A)
    assert injector.preview(KILL, B).needs_confirmation


@pytest.mark.parametrize("kind", [KILL, PAUSE, ISOLATE])
def test_the_last_live_node_is_left_alone(kind):
    injector, control = demo()
    injector.inject(KILL, A)
    injector.inject(KILL, B, keep_quorum=False)
    for ask in (injector.preview, injector.inject):
        with pytest.raises(FaultRefusedError, match=":6300 is the last live node"):
            ask(kind, C)
    assert len(control.did) == 2
    single, _ = demo((A,))
    with pytest.raises(FaultRefusedError, match="last live node"):
        single.inject(kind, A)


def test_a_foreign_cluster_needs_leave_and_a_person():
    injector, control = local(allow=False)
    for kind in (KILL, PAUSE):
        with pytest.raises(FaultRefusedError, match="--allow-faults"):
            injector.inject(kind, A)
    assert control.did == []
    injector, control = local()
    plan = injector.preview(PAUSE, A)
    assert plan.needs_confirmation
    assert "other clients far more than a kill" in plan.warning
    injector.inject(PAUSE, A)
    assert not injector.preview(RESUME, A).needs_confirmation


@pytest.mark.parametrize(("is_demo", "at"), [(True, 100.0), (False, 100.2)])
def test_the_fault_is_stamped_when_the_signal_is_sent(is_demo, at):
    """The demo sends it first and waits; for another cluster the process is looked for first."""
    injector, control = demo() if is_demo else local()
    kill = control.kill

    def slow(node):
        injector.clock.now += 0.2  # type: ignore[attr-defined]
        kill(node)

    control.kill = slow  # type: ignore[method-assign]
    injector = FaultInjector(injector.log, control, DEMO if is_demo else means(), clock=injector.clock)
    assert injector.inject(KILL, A).at == at


def test_a_foreign_kill_without_a_restart_command_is_described_as_such():
    injector, _ = local(restart=False)
    assert "can't be undone" in injector.preview(KILL, A).warning
    assert "be undone" not in injector.preview(PAUSE, A).warning


def test_a_kill_by_a_command_is_not_undone_without_a_restart_command():
    methods = FaultInjectionMethods(commands={KILL: "kill {port}"})
    injector = FaultInjector(FaultLog(view_of(NODES, NODES)), Nodes(NODES), methods, clock=Time())
    injector.inject(KILL, A)
    done, failed = injector.undo_all()
    assert done == ()
    assert "--restart-cmd" in failed[0]
    assert ":6100" in failed[0]


@pytest.mark.parametrize("kind", [ISOLATE, HEAL])
def test_isolating_is_for_the_demo_cluster(kind):
    injector, _ = local()
    with pytest.raises(FaultRefusedError, match="local clusters only"):
        injector.inject(kind, A)


def test_a_process_that_does_not_answer_like_confman_is_left_alone():
    control = Nodes()
    injector = FaultInjector(FaultLog(view_of(NODES, (B, C))), control, means(), clock=Time())
    with pytest.raises(FaultRefusedError, match=":6100 does not answer like a node of the cluster"):
        injector.preview(KILL, A)
    assert control.did == []


def test_a_late_poll_does_not_save_our_own_leader_from_a_kill():
    view = view_of(NODES, NODES)
    control = Nodes()
    control.ended = ()
    view = replace(view, leader=None, nodes=(replace(view.nodes[0], state=NodeState.SILENT), *view.nodes[1:]))
    injector = FaultInjector(FaultLog(view), control, DEMO, clock=Time(), local=control)
    injector.inject(KILL, view.presumed_leader)
    assert control.dead == {A}


def test_unknown_nodes_and_doubled_faults_are_refused():
    injector, _ = demo()
    with pytest.raises(FaultRefusedError, match="is not one of this cluster's nodes"):
        injector.inject(KILL, "http://127.0.0.1:9")
    injector.inject(PAUSE, A)
    with pytest.raises(FaultRefusedError, match=":6100 is paused already"):
        injector.inject(PAUSE, A)
    injector.inject(KILL, A)
    for kind in (KILL, PAUSE, ISOLATE):
        with pytest.raises(FaultRefusedError, match="killed already"):
            injector.inject(kind, A)
    for kind in (RESUME, HEAL):
        with pytest.raises(FaultRefusedError, match="nothing to undo"):
            injector.inject(kind, A)
    with pytest.raises(FaultRefusedError, match="nothing to undo"):
        injector.inject(RESTART, B)


def test_revive_undoes_everything_once():
    injector, control = demo()
    injector.inject(KILL, A)
    injector.inject(PAUSE, B, keep_quorum=False)
    injector.inject(ISOLATE, B)
    done, failed = injector.undo_all("drill")
    assert failed == ()
    assert {(fault.kind, fault.node, fault.by) for fault in done} == {
        (RESTART, A, "drill"),
        (RESUME, B, "drill"),
        (HEAL, B, "drill"),
    }
    assert control.dead | control.paused | control.cut == set()
    assert injector.undo_all() == ((), ())


def test_a_failed_revival_is_reported_and_the_fault_remains():
    injector, control = demo()
    injector.inject(KILL, A)
    control.fails = "no such program"
    assert injector.undo_all() == ((), ("no such program",))
    with pytest.raises(FaultRefusedError, match="no such program"):
        injector.preview(KILL, B)
    control.fails = ""
    assert len(injector.undo_all()[0]) == 1


def test_resume_all_resumes_and_does_nothing_else():
    injector, control = demo()
    injector.inject(KILL, A)
    injector.inject(PAUSE, B, keep_quorum=False)
    injector.resume_all()
    [fault] = injector.log.requests[2:]
    assert (fault.kind, fault.node, fault.by) == (RESUME, B, "exit")
    assert control.did[-1] == ("resume", B)
    assert A in control.dead


def test_a_node_that_somebody_else_brought_back_can_be_hurt_again():
    injector, control = demo()
    injector.inject(KILL, A)
    control.dead.clear()
    with pytest.raises(FaultRefusedError, match="killed already"):
        injector.inject(KILL, A)
    injector.log.observe(view_of(NODES, NODES, 110.0))
    injector.inject(KILL, A)
    assert control.did == [("kill", A), ("kill", A)]


@given(st.lists(st.tuples(st.sampled_from(list(FaultKind)), st.sampled_from(NODES)), max_size=30), st.booleans())
def test_one_node_always_stays_up_and_all_others_return(asked, is_demo):
    injector, control = demo() if is_demo else local()
    for kind, node in asked:
        try:
            plan = injector.preview(kind, node)
            unhurt = set(NODES) - control.dead - control.paused - control.cut
            injector.inject(kind, node, keep_quorum=False)
            injector.log.observe(view_of(NODES, control.live()))
        except FaultRefusedError:
            continue
        left = set(NODES) - control.dead - control.paused - control.cut
        assert left
        if len(unhurt) >= 2 > len(left):
            assert plan.needs_confirmation
    injector.undo_all()
    assert control.dead | control.paused | control.cut == set()
    assert injector.active_faults() == ()


def test_worse_links_take_no_node_away_and_one_healing_undoes_all_of_them():
    injector, control = demo()
    assert not injector.preview(FaultKind.SLOW, A).needs_confirmation
    slow = injector.inject(FaultKind.SLOW, A, amount=0.35)
    lose = injector.inject(FaultKind.LOSE, A)
    assert (slow.amount, lose.amount) == (0.35, 0.2)
    injector.inject(FaultKind.SLOW, B)
    assert control.did == [("slow 0.35", A), ("lose 0.2", A), ("slow 0.2", B)]
    assert not injector.preview(KILL, C).needs_confirmation
    injector.inject(FaultKind.MUTE, A)
    assert injector.preview(KILL, C).needs_confirmation
    assert [fault.kind for fault in injector.undo_all()[0]] == [HEAL, HEAL]
    assert injector.active_faults() == ()


@pytest.mark.parametrize("kind", [FaultKind.MUTE, FaultKind.DEAFEN, FaultKind.SLOW, FaultKind.LOSE])
def test_other_clusters_links_are_not_ours(kind):
    injector, control = local()
    with pytest.raises(FaultRefusedError, match="local clusters only"):
        injector.inject(kind, A)
    assert control.did == []


def urls(count):
    return tuple(f"http://127.0.0.1:{7000 + number}" for number in range(count))


@pytest.mark.parametrize(("voters", "tolerated"), [(2, 0), (3, 1), (4, 1), (5, 2)])
def test_the_quorum_is_kept(voters, tolerated):
    nodes = urls(voters)
    injector, _ = demo(nodes)
    for node in nodes[:tolerated]:
        injector.inject(KILL, node)
    with pytest.raises(FaultRefusedError, match=f"of {voters} voters would be left"):
        injector.inject(KILL, nodes[-1])


@pytest.mark.parametrize(("third", "why"), [({"voter": False}, "is not a voter"), ({"endpoint": None}, "may be down")])
def test_a_learner_or_an_unobserved_voter_does_not_secure_the_quorum(third, why):
    injector, control = demo()
    view = injector.log.view
    *others, last = view.membership.members
    membership = replace(view.membership, members=(*others, replace(last, **third)))
    injector.log.observe(replace(view, known_membership=membership))
    with pytest.raises(FaultRefusedError, match=why):
        injector.inject(PAUSE, A)
    assert control.did == []
