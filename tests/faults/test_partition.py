"""A partition: its step in a schedule, its checks, and the user's commands for it."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.session.running.schedule.targets import peer_of_step, target_nodes_of_step
from confman_tui.settings import resolve
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import ScheduleError, parse
from confman_tui.settings.faults.schedule_check import check
from tests.support.recording_nodes import NODES, A, B, C, Nodes, view_of
from tests.support.waiting import wait_for

PARTITION, HEAL, KILL = FaultKind.PARTITION, FaultKind.HEAL, FaultKind.KILL
DEMO = FaultInjectionMethods(is_local_cluster=True)


@pytest.fixture
def injector():
    """Of a demo cluster that A leads."""
    return FaultInjector(FaultLog(view_of(NODES, NODES)), Nodes(NODES), DEMO)


@pytest.mark.parametrize(
    ("text", "nodes", "message"),
    [
        ("partition leader", 3, "two different nodes"),
        ("partition node:2 from node:2", 3, "two different nodes"),
        ("kill leader from follower", 3, "no other fault does"),
        ("partition leader from majority", 3, "takes leader, follower or node:N"),
        ("partition node:1 from node:4", 3, "there is no node 4"),
        ("partition node:1 from node:2", 2, "needs at least three nodes"),
    ],
)
def test_an_impossible_step_is_refused(text, nodes, message):
    with pytest.raises(ScheduleError, match=message):
        check(parse(f"{text} @1s"), DEMO, nodes=nodes, ends_s=None)


@pytest.mark.parametrize(
    ("ends", "link"),
    [
        ("leader from follower", [A, B]),
        ("follower from follower", [B, C]),
        ("follower from node:2", [C, B]),
        ("node:3 from leader", [C, A]),
        ("leader from node:1", [""]),
    ],
)
def test_the_targets_of_a_step_are_two_different_nodes(injector, ends, link):
    (step,) = parse(f"partition {ends} @1s")
    assert [*target_nodes_of_step(injector.log, step), peer_of_step(injector.log, step)] == link


def test_it_needs_confirmation_only_if_the_quorum_depends_on_the_link(injector):
    assert not injector.preview(PARTITION, A, B).needs_confirmation
    injector.inject(KILL, C)
    assert injector.preview(PARTITION, A, B).needs_confirmation
    with pytest.raises(FaultRefusedError, match="was not partitioned"):
        injector.inject(PARTITION, A, peer=B)


def test_two_partitions_of_one_node_are_healed_separately(injector):
    injector.inject(PARTITION, B, peer=C)
    with pytest.raises(FaultRefusedError, match="already"):
        injector.inject(PARTITION, C, peer=B)
    second = injector.inject(PARTITION, B, peer=A, keep_quorum=False)
    assert injector.inject(HEAL, B).nodes == (B, C)
    assert injector.active_faults() == (second,)
    assert set(second.nodes) == {A, B}


@pytest.mark.parametrize(("ends", "blamed"), [((B, A), True), ((A, B), True), ((B, C), False)])
def test_it_explains_the_loss_of_a_leader_at_either_end(injector, ends, blamed):
    fault = injector.inject(PARTITION, ends[0], peer=ends[1])
    assert injector.log.attribute_leader_loss(A, fault.at + 1) == (fault if blamed else None)


@pytest.mark.parametrize(
    ("commands", "message"),
    [
        ({"partition-cmd": "cut {host}", "heal-cmd": "heal {host}"}, "which node is the other end"),
        ({"partition-cmd": "cut {host} {peer_host}"}, "needs --heal-cmd"),
        ({"isolate-cmd": "cut {host}", "heal-cmd": "heal {host} {peer_host}"}, "heal has no peer"),
        ({"kill-cmd": "kill {host} {peer_host}"}, "kill has no peer"),
    ],
)
def test_incomplete_commands_are_refused(commands, message):
    with pytest.raises(UsageError, match=message):
        resolve("bench", commands, {})


@pytest.mark.heavy
@pytest.mark.parametrize("healed_by", ["heal", "exit"])
def test_both_commands_get_both_nodes_and_the_heal_runs_once(tmp_path, healed_by):
    log = tmp_path / "log"
    commands = {kind: f"sh -c 'echo {kind} {{number}} {{peer_number}} >> {log}'" for kind in (PARTITION, HEAL)}
    control = ExternalNodes(NODES, FaultInjectionMethods(commands=commands))
    try:
        ran = [control.partition(C, A), *([control.heal(C)] if healed_by == "heal" else [])]
        wait_for(lambda: all(command.returned for command in ran), "the commands finished")
    finally:
        assert control.close() == ()
    assert log.read_text().splitlines() == ["partition 3 1", "heal 3 1"]
