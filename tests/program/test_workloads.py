"""Workload files on the demo cluster, and on one that loses overwrites and deletes."""

import json

import pytest

from confman_tui.storage.files.summary import read_summary
from tests.support.lying_servers import LyingCluster, Whole
from tests.support.program import run
from tests.support.workloads import ON_EVERY_SYSTEM, run_without_failures, workload_flags

pytestmark = pytest.mark.heavy


def test_results_and_thresholds_are_per_operation(tmp_path):
    flags = ["--demo", "--demo-ports", "auto", "--repeat", "2", "--threshold", "mix: list.p(99)[1s]<10s"]
    row = run_without_failures(tmp_path, ON_EVERY_SYSTEM, *flags, "--threshold", "delete.count>0")
    assert [one["state"] for one in row["thresholds"]] == ["held", "held"]
    assert 0 < row["thresholds"][1]["value"] <= row["operations"]["delete"]["requests"]
    saved, _ = read_summary(tmp_path / "results/small-mix_summary.json")
    assert {kind: part.p99_us for kind, part in saved.outcome.operations.items()} == {
        kind: part["p99_us"] for kind, part in row["operations"].items()
    }


def run_against(rule, operations, folder):
    with LyingCluster(rule) as cluster:
        return run(["--headless", "--json", "--nodes", cluster.nodes, *workload_flags(folder, operations)], folder)


def lost(done):
    assert done.returncode == 5, done.stderr
    return json.loads(done.stdout)["scenarios"][0]["verification"]["lost"]


def test_cas_on_confman_is_refused_before_any_write(tmp_path):
    writes = []
    done = run_against(lambda *write: writes.append(write), ["get", "cas"], tmp_path)
    assert (done.returncode, writes) == (2, [])
    assert "mix needs cas, but Confman's API has no such operation" in done.stderr


@pytest.mark.parametrize(
    "command", [["--headless", "--scenario", "read-1u,cas-10u"], ["drill", "--scenario", "watch-10u"]]
)
def test_a_scenario_that_the_demo_cluster_lacks_is_refused_before_seeding(command, tmp_path):
    done = run([*command, "--demo", "--demo-ports", "auto", "--demo-election-timeout", "300-600"], tmp_path)
    assert done.returncode == 2
    assert "Confman's API has no such operation" in done.stderr
    assert "seeding" not in done.stderr


def test_a_key_that_keeps_an_earlier_overwrite_is_lost(tmp_path):
    values = []

    def keep_the_third(trio, number, namespace, key, value):
        if key.startswith("item-") and key.endswith("000000"):
            values.append(value)
            for node in trio.nodes:
                node.entries[namespace, key] = values[:3][-1]

    assert lost(run_against(keep_the_third, ["overwrite"], tmp_path)) == 1


def test_an_acknowledged_delete_that_is_not_applied_is_lost(tmp_path, monkeypatch):
    delete = Whole.lose
    monkeypatch.setattr(
        Whole,
        "lose",
        lambda self, namespace, key, *nodes: key.startswith("item-") or delete(self, namespace, key, *nodes),
    )
    assert lost(run_against(lambda *write: None, ["delete"], tmp_path)) == 6


def test_a_rollback_is_found_although_every_key_is_overwritten_afterwards(tmp_path):
    overwrites, canaries = [], []

    def roll_back(trio, number, namespace, key, value):
        if key.startswith("item-"):
            overwrites.append(key)
        elif overwrites and key[4:10] == overwrites[0][5:11]:
            canaries.append(key)
            if len(canaries) == 2:
                for node in trio.nodes:
                    node.entries = {place: held for place, held in node.entries.items() if key[4:10] not in place[1]}

    assert lost(run_against(roll_back, ["overwrite"], tmp_path)) == 2


def test_a_drill_with_too_few_writes_is_refused_at_once(tmp_path):
    flags = workload_flags(tmp_path, ["get", "overwrite"], rate=4)
    done = run(["drill", "--demo", "--demo-ports", "auto", *flags], tmp_path)
    assert done.returncode == 2
    assert "at least 5 writes per second, but mix sends 2" in done.stderr
