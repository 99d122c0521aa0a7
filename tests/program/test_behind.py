"""The whole program against a cluster of which one node has not caught up when the run ends: it is waited for, and what
it lacks then is neither lost nor stale: it is not judged."""

import json
from typing import Any

import pytest

from tests.support.lying_servers import LyingCluster, Whole, WritesOfTheRun
from tests.support.odd_servers import free_port
from tests.support.program import StartedProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

FALLS_BEHIND_AT = 10
"""The number of the run's write after which node 2 knows no leader; from then on it lacks what is written."""


class FallsBehind:
    """A rule for `LyingCluster`: node 2 falls behind in the run, and stays there until it is allowed to catch up."""

    def __init__(self):
        self._writes = WritesOfTheRun()
        self.missed: list[tuple[str, str, str]] = []

    def __call__(self, trio, number, namespace, key, value):
        assert isinstance(trio, Whole)
        if self._writes.takes(namespace, key) and self._writes.count == FALLS_BEHIND_AT:
            trio.not_ready.add(2)
        if 2 in trio.not_ready:
            trio.lose(namespace, key, 2)
            self.missed.append((namespace, key, value))
        return

    def catch_up(self, trio):
        """Node 2 has all that it missed."""
        for namespace, key, value in self.missed:
            trio.nodes[2].entries[namespace, key] = value
        trio.not_ready.clear()


def verified(
    rule,
    home,
    *more,
    extra_node="",
    code=0,
    when_waiting=lambda trio: None,
):
    """The verification, what the program said, and the short name of node 2. ``when_waiting`` happens to the cluster
    as soon as the program says that it waits for that node."""
    with LyingCluster(rule) as cluster:
        nodes = ",".join([cluster.nodes, *([extra_node] if extra_node else [])])
        arguments = ["--headless", "--json", "--nodes", nodes, "--scenario", "write-10u", "--duration", "1"]
        started = StartedProgram([*arguments, *more], home)
        name = ":" + cluster.trio.urls[2].rpartition(":")[2]
        try:
            wait_for(lambda: waiting_for(name) in started.said() or started.process.poll() is not None, started.said)
            cluster.soon(when_waiting)
            ended = started.wait_end()
        finally:
            started.process.kill()
    (scenario,) = json.loads(started.output.read_text())["scenarios"]
    verification: dict[str, Any] = scenario["verification"]
    assert verification["acknowledged"] > FALLS_BEHIND_AT
    assert ended == code, started.said()
    assert (verification["lost"], verification["diverged"], verification["stale"]) == (0, 0, 0)
    assert verification["checked"] >= verification["acknowledged"]
    return verification, started.said(), name


def waiting_for(name):
    """What the program says while it waits for that node."""
    return f"waiting for {name} (not ready)"


@pytest.mark.slow
def test_writes_missing_on_a_node_that_stays_not_ready_are_inconclusive(
    tmp_path,
):
    rule = FallsBehind()
    verification, said, name = verified(rule, tmp_path, "--wait", "5", code=11)
    assert 0 < verification["not_caught_up"] <= len(rule.missed)
    assert (verification["nodes_read"], verification["nodes"], verification["passed"]) == (2, 3, False)
    assert waiting_for(name) in said
    (without,) = verification["without"]
    assert without["node"].endswith(name)
    # behind since the run's beginning or a bit later: five seconds of it are enough
    assert int(without["why"].removeprefix("not ready for ").partition(" s")[0]) >= 5
    assert f"checked without {name} ({without['why']})" in verification["note"]
    assert f"could not be checked: checked without {name} ({without['why']}); {verification['not_caught_up']:,}" in said
    summary = json.loads((tmp_path / "results" / "small-write-10u_summary.json").read_text())
    assert summary["verification"]["without"] == [without]


def test_a_node_that_catches_up_in_time_is_waited_for_and_read(tmp_path):
    rule = FallsBehind()
    verification, said, name = verified(rule, tmp_path, "--wait", "50", when_waiting=rule.catch_up)
    assert rule.missed
    assert waiting_for(name) in said
    assert (verification["without"], verification["note"]) == ([], "")
    assert (verification["nodes_read"], verification["nodes"], verification["passed"]) == (3, 3, True)


def test_a_node_that_was_down_before_the_run_is_not_waited_for_but_named(tmp_path):
    dead = f"http://127.0.0.1:{free_port()}"
    verification, said, _ = verified(lambda *_: None, tmp_path, "--wait", "50", extra_node=dead)
    # a node whose answer is late just then is waited for: on a busy machine
    name = ":" + dead.rpartition(":")[2]
    assert not [line for line in said.splitlines() if "waiting for" in line and name in line], said
    (without,) = verification["without"]
    assert without["node"] == dead
    assert without["why"].startswith("down for ")
    # three of four are a majority
    assert (verification["nodes_read"], verification["nodes"], verification["passed"]) == (3, 4, True)


def test_with_all_nodes_well_nothing_is_waited_for(tmp_path):
    verification, said, _ = verified(lambda *_: None, tmp_path)
    # a node whose answer is late just then is waited for: on a busy machine
    assert "(not ready)" not in said
    assert "waiting for" not in said or "(unresponsive)" in said, said
    assert (verification["without"], verification["note"]) == ([], "")
