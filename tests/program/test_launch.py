"""``--launch`` in the whole program, on a Confman build whose ``dotnet`` is a stand-in."""

import csv
import json

import pytest

from confman_tui import api
from tests.support.launches import CRASH_CAUSE, confman_build
from tests.support.program import StartedProgram, run

pytestmark = pytest.mark.heavy


def test_a_crash_on_restart_ends_the_drill_with_its_cause_and_the_logs_are_saved(tmp_path):
    build, path = confman_build(tmp_path / "kept")
    launch = ["--launch", str(build), "--launch-env", "CRASH=restart"]
    # A drill that waited for the node would outlast the test's deadline.
    arguments = ["drill", *launch, "--rounds", "2", "--rate", "10", "--wait", "10m", "--json"]
    program = StartedProgram(arguments, tmp_path, PATH=path)
    assert program.wait_end() == 4, program.said()
    program.assert_nothing_left()
    said = program.said()
    assert f"exited unexpectedly: {CRASH_CAUSE} (exit code 0); bring it back" in said
    assert "   at " not in said
    findings = {one["check"]: one["status"] for one in json.loads(program.output.read_text())["findings"]}
    assert findings["crashes"] == "failed"

    (folder,) = (tmp_path / "results" / "runs").iterdir()
    rows = [line.split(maxsplit=2) for line in (folder / "nodes.log").read_text().splitlines() if line[0] != "#"]
    assert [float(row[0]) for row in rows] == sorted(float(row[0]) for row in rows)
    assert {row[1] for row in rows} == {"node-1", "node-2", "node-3"}
    assert [row[2].partition("Z ")[2][:3] for row in rows if row[2].startswith("*")] == ["ERR", "FTL"]
    assert any(row[2].endswith("token (hidden)") for row in rows)
    with next(folder.glob("*_timeline.csv")).open() as file:
        first = next(csv.DictReader(file))
    assert [int(value) > 2**20 for name, value in first.items() if name.startswith("memory_bytes")] == [True] * 3


def test_the_api_launches_a_build_and_measures_its_nodes(tmp_path, monkeypatch):
    build, path = confman_build(tmp_path)
    monkeypatch.setenv("PATH", path)
    with api.launch(build, launch_env={"CRASH": "never"}, demo_nodes=1, output_dir=tmp_path / "results") as cluster:
        result = cluster.run(scenario="write-10u", duration="1s", threshold=["memory.max<2GB", "disk.per_byte>0.1"])
        with pytest.raises(api.UsageError, match="describes the cluster"):
            cluster.run(launch_env={"A": "1"})
    assert result.passed, result.summary
    (scenario,) = result.json["scenarios"]
    assert [node["node"] for node in scenario["node_resources"]] == list(cluster.nodes)
    assert scenario["written_bytes"] == 1024 * scenario["writes_ok"]
    assert scenario["fsync"] is None
    assert "crashes" not in [one["check"] for one in scenario["findings"]]


def test_a_link_fault_is_refused_before_any_load_if_no_traffic_passes_the_relay(tmp_path, run_here, monkeypatch):
    build, path = confman_build(tmp_path / "kept")  # its nodes talk over Unix sockets
    monkeypatch.setenv("PATH", path)
    done = run_here(["drill", "--launch", str(build), "--fault", "isolate"])
    assert (done.returncode, "has passed the relay" in done.stderr) == (2, True), done.stderr
    assert not (tmp_path / "results" / "runs").exists()


def test_commands_cut_the_links_of_a_launch_while_we_kill_its_nodes(tmp_path):
    build, path = confman_build(tmp_path / "kept")
    commands = ["--isolate-cmd", "touch {dir}/cut", "--heal-cmd", f"mv {{dir}}/cut {tmp_path}/healed-{{number}}"]
    faults = ["--faults", "isolate node:2 @200ms for 200ms; kill all @2s for 200ms", "--duration", "4", "--late", "0"]
    line = ["--headless", "--json", "--scenario", "write-1u", "--launch", str(build), *commands, *faults, "--yes"]
    done = run(line, tmp_path, PATH=path)
    assert (tmp_path / "healed-2").exists(), done.stderr
    (result,) = json.loads(done.stdout)["scenarios"]
    by_command = {fault["kind"]: fault["command"] is not None for fault in result["faults"]}
    assert by_command == {"isolate": True, "heal": True, "kill": False, "restart": False}
