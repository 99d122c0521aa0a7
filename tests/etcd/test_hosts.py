"""Faults by the manual's recipes, on nodes with hosts and links of their own."""

import json
import os
import signal
import uuid

import pytest

from tests.support import program
from tests.support.disturbed import drill_was_disturbed, undisturbed
from tests.support.fault_runs import PAGE, use_recipe
from tests.support.hosts import CUT, OWN, URLS, Hosts, are_possible
from tests.support.needed_programs import missing
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd

FURTHER = [
    pytest.param(how, marks=pytest.mark.slow)
    for how in (
        "ssh kill",
        "docker kill",
        "docker pause",
        "docker stop",
        "kubectl kill",
        "kubectl stop",
        "kubeadm kill",
        "kubeadm stop",
    )
]


@pytest.fixture
def hosts(tmp_path, monkeypatch):
    if not are_possible():
        missing("needs root, iproute2 and nftables")
    made = Hosts(tmp_path / f"hosts-{uuid.uuid4().hex[:6]}")
    monkeypatch.setattr(program, "PROGRAM", ["ip", "netns", "exec", made.name(OWN), *program.PROGRAM])
    try:
        made.make()
        yield made
    finally:
        made.remove()


def started(hosts, tool, *arguments):
    """The program with the recipe for this tool as its settings file."""
    home = hosts.folder.parent
    use_recipe(home, {"ssh": "systemctl", "kubeadm": "crictl ps"}.get(tool, tool))
    flags = [*arguments, "--nodes", ",".join(URLS), "--yes", "--json"]
    return program.StartedProgram(flags, home, PATH=f"{hosts.folder}:{os.environ['PATH']}")


@pytest.mark.parametrize("how", ["ssh isolate", *FURTHER])
@pytest.mark.alone
def test_a_drill_over_slow_links_is_checked_and_loses_nothing(hosts, how):
    assert CUT in PAGE
    tool, fault = how.split()

    def once(_):
        drill = started(hosts, tool, "drill", "--rounds", "1", "--fault", fault, "--request-timeout", "1s")
        drill.wait_end(2 * DEADLINE_S)
        return drill

    drill, _ = undisturbed(once, hosts.folder.parent, lambda one: drill_was_disturbed(one.said()))
    assert drill.process.returncode == 0, drill.said()
    document = json.loads(drill.output.read_text())
    (row,) = document["rounds"]
    assert row["judged"]
    assert row["new_leader"] != row["node"]
    assert row["transfer"] is (fault == "stop")
    assert row["without_writes_s"] > 0 or row["transfer"]
    assert (document["verification"]["judged"], document["verification"]["lost"]) == (True, 0)
    assert "the command returned after" in drill.said()
    assert hosts.hurt() == []


@pytest.mark.parametrize(
    ("ends", "works", "confirmed_by"),
    [
        ("leader from follower", True, "polls"),
        pytest.param("follower from follower", True, "command", marks=pytest.mark.slow),
        pytest.param("leader from follower", False, "", marks=pytest.mark.slow),
    ],
)
def test_a_partition_by_command_is_observed_where_polls_can_show_it(hosts, ends, works, confirmed_by):
    nft = f"ip netns exec {hosts.name('{number}')} nft"
    rule = "ip saddr {peer_host} drop;" * works
    table = f"table inet cut {{ chain in {{ type filter hook input priority 0; {rule} }}; }} # {{peer_host}}"
    commands = ["--partition-cmd", f"{nft} '{table}'", "--heal-cmd", f"{nft} delete table inet cut"]
    faults = ["--faults", f"partition {ends} @1s for 9s", "--scenario", "write-1u", "--duration", "11s"]
    run = started(hosts, "docker", "--headless", *faults, *commands)
    run.wait_end(2 * DEADLINE_S)
    assert run.process.returncode == (0 if works else 11), run.said()
    cut, heal = json.loads(run.output.read_text())["scenarios"][0]["faults"]
    assert (cut["kind"], cut["confirmed_by"], heal["kind"]) == ("partition", confirmed_by, "heal")
    assert cut["peer"] in set(URLS) - {cut["node"]}
    assert hosts.hurt() == []


@pytest.mark.parametrize("end", ["SIGINT", "SIGKILL", pytest.param("hang", marks=pytest.mark.slow)])
def test_links_are_healed_and_processes_resumed_whatever_happens(hosts, end):
    if end == "hang":
        (hosts.folder / "hang").touch()
    faults = "pause node:1 @1s for 4m; isolate node:2 @2s for 4m"
    run = started(hosts, "ssh", "--headless", "--scenario", "write-1u", "--duration", "5m", "--faults", faults)
    wait_for(lambda: hosts.hurt() == [1, 2], run.said)
    if end == "hang":
        run.wait_said("the command did not return for 30 s")
    run.process.send_signal(signal.SIGKILL if end == "SIGKILL" else signal.SIGINT)
    run.wait_end()
    run.assert_nothing_left(temporary_too=False)
    assert hosts.hurt() == []
