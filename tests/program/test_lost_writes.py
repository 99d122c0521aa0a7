"""The whole program against a cluster that breaks its promise: it must be caught each time."""

import csv
import json
from typing import Any

import pytest

from tests.support.disturbed import undisturbed
from tests.support.lying_servers import LyingCluster, Whole, WritesOfTheRun
from tests.support.program import run
from tests.support.verdict_views import said_by_all

pytestmark = pytest.mark.heavy

EVERY = 3
"""Each third write of the run is one to lie about, until there is no lie left."""
SEEDED = 100
"""Entries of the small tier, written before the run."""


class Lies:
    """Each of its lies once, about writes of the run, not about seeds or the probe's."""

    def __init__(self, *kinds):
        self._left = list(kinds)
        self._writes = WritesOfTheRun()
        self.keys: dict[str, str] = {}
        """Per lie, its key."""

    def __call__(self, trio, number, namespace, key, value):
        if not self._writes.takes(namespace, key) or self._writes.count % EVERY or not self._left:
            return None
        kind = self._left.pop(0)
        self.keys[kind] = f"{namespace}/{key}"
        match kind:
            case "lost":
                trio.lose(namespace, key, 0, 1, 2)
            case "lost on two":
                trio.lose(namespace, key, 1, 2)
            case "altered":
                trio.alter(namespace, key, 0, 1, 2)
            case "diverged":
                trio.lose(namespace, key, 2)
            case "stale":
                trio.delay(namespace, key, 4.0, 1, 2)
            case "phantom":
                return "refuse"
            case "late phantom":
                assert isinstance(trio, Whole)
                trio.redact(namespace, key, value)
                return "refuse"
            case "recovered":
                return "unknown"
        return None


def judged(kinds, home, *more):
    """A run in which every node was read back. A stall of the machine can leave one out."""

    def once(folder):
        lies = Lies(*kinds)
        return *run_once(lies, folder, *more), lies

    result, folder = undisturbed(once, home, lambda one: one[0]["without"])
    assert result[0]["without"] == [], result[2]
    (home / "last").symlink_to(folder)
    return result


def run_once(lies, home, *more):
    with LyingCluster(lies) as cluster:
        arguments = ["--headless", "--json", "--nodes", cluster.nodes, "--scenario", "write-10u", "--duration", "1"]
        ended = run([*arguments, *more], home)
    (scenario,) = json.loads(ended.stdout)["scenarios"]
    verification: dict[str, Any] = scenario["verification"]
    assert verification["acknowledged"] > 0
    return verification, ended.returncode, ended.stderr


def test_a_broken_promise_is_exit_5_and_names_the_keys(tmp_path):
    kinds = ("lost", "lost on two", "altered", "phantom", "diverged", "late phantom")
    verification, code, said, lies = judged(kinds, tmp_path)
    assert len(lies.keys) == len(kinds), "each lie had its turn"
    assert code == 5, said
    assert (verification["lost"], verification["diverged"], verification["stale"]) == (3, 1, 0)
    assert (verification["phantom"], verification["late"]) == (2, 1)
    assert (verification["nodes_read"], verification["nodes"]) == (3, 3)
    assert verification["passed"] is False
    results = tmp_path / "last" / "results"
    with (results / "small-write-10u_lost.csv").open() as stream:
        rows = {f"{row['namespace']}/{row['key']}": row for row in csv.DictReader(stream)}
    assert set(rows) == set(lies.keys.values()) == set(verification["lost_keys"])
    held = {kind: list(rows[key].values())[2:] for kind, key in lies.keys.items()}
    good, refused = "as written", "a refused value"
    assert held == {
        "lost": ["lost", "3", "3", *["nothing"] * 3],
        "lost on two": ["lost", "3", "3", good, *["nothing"] * 2],
        "altered": ["lost", "3", "3", *["another value"] * 3],
        "phantom": ["phantom", "3", "3", *[refused] * 3],
        "diverged": ["diverged", "3", "3", good, good, "nothing"],
        "late phantom": ["late phantom", "3", "3", *[refused] * 3],
    }
    summary = json.loads((results / "small-write-10u_summary.json").read_text())
    assert summary["verification"] == verification
    words = "3 acknowledged writes lost, 1 acknowledged write different on a node for good, 1 refused write present"
    assert f"confman-tui: exit code 5: write-10u: {words}" in said
    late = f"write-10u: 1 refused write is present, applied late: {lies.keys['late phantom']}"
    assert f"confman-tui: also (by itself exit code 5): {late}" in said
    assert said_by_all(results) == ("failed: 3 writes lost", 5)


@pytest.mark.slow
def test_differences_other_than_losses_are_counted_separately(tmp_path):
    verification, code, said, lies = judged(("stale", "recovered"), tmp_path)
    assert len(lies.keys) == 2, "each lie had its turn"
    assert code == 0, said
    assert (verification["lost"], verification["phantom"]) == (0, 0)
    assert (verification["stale"], verification["recovered"]) == (1, 1)
    assert not (tmp_path / "last" / "results" / "small-write-10u_lost.csv").exists()


@pytest.mark.slow
def test_writes_on_one_of_three_nodes_are_exit_11_while_the_others_cannot_be_read(tmp_path):
    """Whatever the one shows: that they stand on a majority is not shown by it."""
    writes = WritesOfTheRun()

    def on_the_leader_alone(trio, number, namespace, key, value):
        assert isinstance(trio, Whole)
        if writes.takes(namespace, key):
            trio.unreadable = {1, 2}
            trio.lose(namespace, key, 1, 2)
        return

    with LyingCluster(on_the_leader_alone) as cluster:
        arguments = ["--headless", "--nodes", cluster.nodes, "--scenario", "write-10u", "--duration", "1"]
        ended = run(arguments, tmp_path)
    assert ended.returncode == 11, ended.stderr
    verification = json.loads((tmp_path / "results" / "small-write-10u_summary.json").read_text())["verification"]
    assert (verification["nodes_read"], verification["nodes"]) == (1, 3)
    assert verification["unproven"] == verification["acknowledged"] > 0
    assert (verification["lost"], verification["judged"], verification["passed"]) == (0, False, False)
    table = " ".join(ended.stdout.split())
    assert "durability inconclusive: " in table
    assert "read back from 1 of 3 nodes" in " ".join(table.split())
    assert "1 of 3 nodes were read, which is not a majority" in ended.stderr


def test_without_verification_nothing_is_claimed(tmp_path):
    verification, code, _ = run_once(Lies("lost"), tmp_path, "--verify", "off")
    assert (code, verification["judged"], verification["passed"], verification["checked"]) == (0, False, False, 0)
    assert "off" in verification["note"]


def test_a_run_without_an_acknowledged_write_is_exit_11_and_says_why(tmp_path):
    seeds: set[str] = set()

    def forgetful(trio, number, namespace, key, value):
        if namespace.endswith("owner") or key in seeds:
            return None
        if len(seeds) < SEEDED:
            seeds.add(key)
            return None
        return "unknown"

    with LyingCluster(forgetful) as cluster:
        arguments = ["--headless", "--nodes", cluster.nodes, "--scenario", "write-1u", "--probe", "off"]
        ended = run([*arguments, "--duration", "500ms"], tmp_path)
    assert ended.returncode == 11, ended.stderr
    assert "could not be checked: nothing to check: no write was acknowledged" in ended.stderr
    assert "confman-tui: exit code 11: write-1u: acknowledged writes could not be checked" in ended.stderr
    assert "confman-tui: also (by itself exit code 1): write-1u: no request succeeded" in ended.stderr
    assert "durability inconclusive: " in ended.stdout
