"""The manual's guide: a PySyncObj store under power cuts and isolation."""

import json
from pathlib import Path

import pytest

from tests.support.launches import CRASH_CAUSE, MANUAL_FILES, confman_build, run_manual_file, statuses_of
from tests.support.program import run

pytestmark = pytest.mark.heavy
LOAD = "--headless --scenario write-1u --tier small --late 0"


@pytest.mark.alone
def test_a_store_without_a_journal_loses_its_writes_in_a_power_cut(tmp_path):
    code, drill = run_manual_file(tmp_path, "mykv.toml", "drill --fault power-cut --rounds 1 --late 0")
    assert (code, statuses_of(drill)["durability"]) == (5, "failed")
    assert drill["verification"]["lost"] > 0


def test_a_store_that_forgets_every_key_without_an_outage_is_not_excused_by_the_missing_claim(tmp_path):
    write = "self.data[key] = value"
    forgetful = MANUAL_FILES["kv.py"].replace(write, f"{write}; len(self.data) == 120 and self.data.clear()")
    (tmp_path / "forgetful.py").write_text(forgetful)
    (tmp_path / "forgetful.sh").write_text(MANUAL_FILES["node.sh"].replace("kv.py", "forgetful.py"))
    (tmp_path / "forgetful.toml").write_text(MANUAL_FILES["mykv.toml"].replace("node.sh", "forgetful.sh"))
    code, result = run_manual_file(tmp_path, "forgetful.toml", f"{LOAD} --users 10 --duration 4 --warmup 0")
    (scenario,) = result["scenarios"]
    assert (code, statuses_of(scenario)["durability"]) == (5, "failed")
    assert scenario["verification"]["lost"] > 0


def test_with_a_journal_every_write_is_read_back_from_every_node(tmp_path):
    faults = "--faults 'kill all @2s for 500ms' --duration 3 --launch-env JOURNAL=1"
    code, result = run_manual_file(tmp_path, "mykv.toml", f"{LOAD} {faults}")
    (scenario,) = result["scenarios"]
    kills = [fault for fault in scenario["faults"] if fault["kind"] == "kill"]
    assert len({fault["node"] for fault in kills}) == 3
    assert len({fault["offset_s"] for fault in kills}) == 1
    checked = scenario["verification"]
    assert (code, checked["lost"], checked["nodes_read"]) == (0, 0, 3)
    assert checked["checked"] >= checked["acknowledged"] > 0
    (manifest,) = tmp_path.glob("results/runs/*/run.json")
    assert json.loads(manifest.read_text())["cluster"]["relay"] is False


def test_its_isolated_leader_is_replaced(tmp_path):
    faults = "--faults 'isolate leader @1s for 8s' --duration 9 --verify off --wait 10s"
    _, result = run_manual_file(tmp_path, "mykv.toml", f"{LOAD} {faults}")
    (scenario,) = result["scenarios"]
    isolated = scenario["faults"][0]["node"]
    assert any(one["fault_node"] == isolated != one["new_leader"] for one in scenario["elections"])
    (manifest,) = tmp_path.glob("results/runs/*/run.json")
    assert json.loads(manifest.read_text())["cluster"]["relay"] is True


def test_a_cluster_that_does_not_start_again_fails_with_the_cause_once(tmp_path):
    build, path = confman_build(tmp_path / "kept")
    launch = ["--launch", str(build), "--launch-env", "CRASH=restart"]
    done = run(
        ["drill", *launch, "--fault", "power-cut", "--wait", "10m", "--json"], tmp_path, timeout_s=120, PATH=path
    )
    assert done.returncode == 4, done.stderr
    assert "unreachable from here" not in done.stderr
    (crashes,) = (one for one in json.loads(done.stdout)["findings"] if one["check"] == "crashes")
    (statement,) = crashes["statements"]
    assert (crashes["summary"].count(CRASH_CAUSE), len(statement["nodes"])) == (1, 3)
    assert any(CRASH_CAUSE in log.read_text() for log in tmp_path.glob("results/node-logs/*/node-3.log"))


@pytest.mark.slow
def test_a_store_with_only_a_role_small_values_and_no_delete_can_be_hunted(tmp_path):
    smallest = """
    max_value_bytes = 16

    def status(self):
        node = (yield Request("GET", "/status")).json()
        return NodeStatus(is_leader=node["self"] == node["leader"])

    def put(self, key, value):
        assert len(value) <= 16
        return Request("PUT", f"/{key}", value)

    def get(self, key):
        return (yield Request("GET", f"/{key}")).text or None

    def delete(self, key):
        return self.put(key, "")
"""
    (tmp_path / "smallest.py").write_text(MANUAL_FILES["mykv.py"] + smallest)
    (tmp_path / "smallest.toml").write_text(MANUAL_FILES["mykv.toml"].replace("mykv.py", "smallest.py"))
    code, hunt = run_manual_file(tmp_path, "smallest.toml", "hunt --headless --pattern power-cuts --shrink-for 0")
    assert (code, hunt["violation"]) == (5, "lost data")


def test_the_logs_that_a_hunt_names_stay_if_its_first_cluster_never_starts(tmp_path):
    build, path = confman_build(tmp_path / "kept")
    done = run(["hunt", "--headless", "--launch", str(build), "--launch-env", "CRASH=start"], tmp_path, PATH=path)
    assert done.returncode == 3
    logs = Path(done.stderr.partition("The logs are in ")[2].splitlines()[0])
    assert any(CRASH_CAUSE in log.read_text() for log in logs.iterdir())
