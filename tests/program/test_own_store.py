"""The manual's guide: a PySyncObj store under power cuts and isolation."""

import json
import shlex
from pathlib import Path

import pytest

from tests.support.hosted_program import run_hosted
from tests.support.launches import (
    CRASH_CAUSE,
    MANUAL_FILES,
    PATH_WITH_PYTHON,
    confman_build,
    run_manual_file,
    statuses_of,
    write_manual_files,
)

pytestmark = pytest.mark.heavy
LOAD = "--headless --scenario write-1u --tier small --late 0 --rate 20"


def run_on_mykv(folder, line):
    """Return the exit code and the only scenario of a command on the manual's launch file."""
    write_manual_files(folder)
    done = run_hosted([*shlex.split(line), "--launch", "mykv.toml", "--json"], folder, PATH=PATH_WITH_PYTHON)
    assert done.stdout, done.stderr
    (scenario,) = json.loads(done.stdout)["scenarios"]
    return done.returncode, scenario


@pytest.mark.alone
def test_a_store_without_a_journal_loses_its_writes_in_a_power_cut(tmp_path):
    code, drill = run_manual_file(tmp_path, "mykv.toml", "drill --fault power-cut --rounds 1 --late 0")
    assert (code, statuses_of(drill)["durability"]) == (5, "failed")
    assert drill["verification"]["lost"] > 0


def test_with_a_journal_every_write_is_read_back_from_every_node(tmp_path):
    faults = "--faults 'kill all @2s for 500ms' --duration 3 --launch-env JOURNAL=1"
    code, scenario = run_on_mykv(tmp_path, f"{LOAD} {faults}")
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
    _, scenario = run_on_mykv(tmp_path, f"{LOAD} {faults}")
    isolated = scenario["faults"][0]["node"]
    assert any(one["fault_node"] == isolated != one["new_leader"] for one in scenario["elections"])
    (manifest,) = tmp_path.glob("results/runs/*/run.json")
    assert json.loads(manifest.read_text())["cluster"]["relay"] is True


def test_a_cluster_that_does_not_start_again_fails_with_the_cause_once(tmp_path):
    build, path = confman_build(tmp_path / "kept")
    launch = ["--launch", str(build), "--launch-env", "CRASH=restart"]
    done = run_hosted(
        ["drill", *launch, "--fault", "power-cut", "--wait", "10m", "--rate", "50", "--json"], tmp_path, PATH=path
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
    done = run_hosted(
        ["hunt", "--headless", "--launch", str(build), "--launch-env", "CRASH=start"], tmp_path, PATH=path
    )
    assert done.returncode == 3
    logs = Path(done.stderr.partition("The logs are in ")[2].splitlines()[0])
    assert any(CRASH_CAUSE in log.read_text() for log in logs.iterdir())
