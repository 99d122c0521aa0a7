"""Which schedules may take all nodes, what random ones include on request, and when a launch gets the relay."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.settings.faults.injection import CommandTarget, FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.random_schedule import random_schedule
from confman_tui.settings.faults.schedule import ScheduleError, format_schedule, parse, parse_faults_option
from confman_tui.settings.faults.schedule_check import check

LAUNCHED = FaultInjectionMethods(is_local_cluster=True, relays_messages=False)
OWN = FaultInjectionMethods(signals=True)


@pytest.mark.parametrize(
    "text",
    [
        "pause all @1s for 1s",
        "pause node:1 @1s for 2s; pause node:2 @1s for 2s; pause node:3 @2s for 1s",
        "pause majority @1s for 5s; pause follower @2s for 1s",
    ],
)
def test_only_a_local_cluster_may_lose_all_nodes(text):
    check(parse(text), LAUNCHED, nodes=3, ends_s=10)
    with pytest.raises(ScheduleError, match="only the nodes of --demo and --launch"):
        check(parse(text), OWN, nodes=3, ends_s=10)


def test_faults_in_turn_leave_a_node():
    text = "pause node:1 @1s for 2s; pause node:2 @1s for 1s; pause node:3 @2s for 1s"
    assert check(parse(text), OWN, nodes=3, ends_s=10) is None


def test_a_power_cut_must_be_undone_and_may_hit_a_single_node():
    check(parse("kill all @1s; revive all @2s"), LAUNCHED, nodes=1, ends_s=10)
    with pytest.raises(ScheduleError, match="never undone"):
        check(parse("kill all @1s"), LAUNCHED, nodes=3, ends_s=10)
    with pytest.raises(UsageError, match="only the nodes of --demo and --launch"):
        resolve("drill", {"fault": "power-cut", "allow-faults": True}, {})


@pytest.mark.parametrize("seed", range(20))
def test_a_random_schedule_has_what_was_asked_for_and_nothing_new_otherwise(seed):
    assert {step.verb for step in random_schedule(4, seed, 60, 3, LAUNCHED)} <= {"kill", "pause"}
    steps = random_schedule(2, seed, 60, 3, LAUNCHED, links=True, power_cut=True)
    assert sorted((step.target == "all", step.kind.affects_links) for step in steps) == [(False, True), (True, False)]
    check(parse(format_schedule(steps)), LAUNCHED, nodes=3, ends_s=60)


def test_what_a_random_schedule_may_add():
    assert parse_faults_option("random:3 + power-cut + Links") == "random:3+links+power-cut"
    for text in ("random:3+disks", "random:1+links+power-cut"):
        with pytest.raises(ScheduleError, match="may add"):
            parse(text)


@pytest.fixture
def launch(tmp_path):
    (tmp_path / "a.toml").write_text('system = "consul"\nports = ["raft"]\ncommand = "s {relay:raft}"')
    return {"launch": str(tmp_path / "a.toml")}


@pytest.mark.parametrize(
    ("command", "flags", "relayed"),
    [
        ("bench", {}, True),
        ("bench", {"headless": True}, False),
        ("bench", {"headless": True, "demo-rtt": "2s"}, True),
        ("bench", {"headless": True, "faults": "slow leader by 1s @1s"}, True),
        ("bench", {"headless": True, "faults": "random:2+power-cut"}, False),
        ("bench", {"headless": True, "faults": "random:2+links"}, True),
        ("drill", {"fault": "power-cut"}, False),
        ("drill", {"fault": "partition"}, True),
        ("drill", {"fault": "isolate", "isolate-cmd": "cut {raft}", "heal-cmd": "mend {dir}"}, False),
    ],
)
def test_the_relay_is_there_only_if_it_may_be_needed(launch, command, flags, relayed):
    assert resolve(command, {**launch, **flags}, {}).settings.demo_relay is relayed


def test_link_commands_of_a_launch_get_its_ports_and_come_only_from_flags(launch):
    commands = {"partition-cmd": "cut {raft} {peer_raft}", "heal-cmd": "mend {raft}"}
    methods = FaultInjectionMethods.from_settings(resolve("drill", {**launch, **commands}, {}).settings)
    one, other = (CommandTarget("host", 1, 1, "a", launch_values={"raft": port}) for port in ("7", "8"))
    assert methods.command_line(FaultKind.PARTITION, one, other) == ("cut", "7", "8")
    with pytest.raises(UsageError, match="must say which node is meant"):
        resolve("drill", commands, {})
    variables = {"CONFMAN_BENCH_ISOLATE_CMD": "ssh {host} cut", "CONFMAN_BENCH_HEAL_CMD": "ssh {host} mend"}
    assert not FaultInjectionMethods.from_settings(resolve("drill", launch, variables).settings).commands
