"""Results and settings that released versions wrote, opened on copies."""

import json
import re
import shutil
from pathlib import Path

import pytest

from confman_tui.cli import main
from confman_tui.settings.local_cluster.launch_file import load_launch
from confman_tui.storage.runs.loader import open_run
from confman_tui.storage.runs.run_store import RunStore

STORED = Path(__file__).parent.parent / "data" / "stored"


@pytest.fixture
def said(monkeypatch, tmp_path, capsys):
    """What a command prints that ends with 0 and complains of nothing."""
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))

    def run(*words):
        code = main(list(words))
        out, err = capsys.readouterr()
        assert (code, err) == (0, "")
        return out

    return run


def test_results_of_a_version_without_folders_of_runs(tmp_path, said):
    folder = shutil.copytree(STORED / "results-1", tmp_path / "results")
    where = ("--output-dir", str(folder))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    assert [(run["id"], run["kind"], run["figures"]["state"]) for run in listed["runs"]] == [
        ("2026-12-23T09.44.09-sweep-small", "sweep", "passed"),
        ("2026-12-23T09.43.49-drill-small", "drill", "passed"),
        ("2026-12-23T09.43.37-read-10u-users-small", "series", "passed"),
        ("2026-12-23T09.43.25-write-10u-small", "scenario", "passed"),
    ]
    write = listed["runs"][-1]
    assert (write["figures"]["requests"], write["users"], write["machine"]["cores"]) == (249, 10, 2)
    drill = json.loads(said("runs", "show", "drill", "--json", *where))["drill"]
    assert [round_["without_writes_s"] for round_ in drill["rounds"]] == [2.351415, 1.379443]
    for run in listed["runs"]:
        assert "passed" in said("runs", "show", run["id"], *where)
        assert "passed" in said("report", run["id"], "--format", "markdown", *where)
    assert all(file.read_bytes() == (folder / file.name).read_bytes() for file in (STORED / "results-1").iterdir())
    said("runs", "rm", "write", "--yes", *where)
    assert "write-10u" not in said("runs", *where), "it does not come back"
    assert "write-10u" in said("--results-only", *where), "the files stay where scripts look for them"


def test_kept_runs(tmp_path, said):
    folder = shutil.copytree(STORED / "results-2", tmp_path / "results")
    where = ("--output-dir", str(folder))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    assert len(listed["runs"]) == 6
    for run in listed["runs"]:
        assert run["figures"]["state"] in ("passed", "failed")
        said("runs", "show", run["id"], *where)
        assert "can't be read" not in said("report", run["id"], "--format", "markdown", *where)
    assert "pause" in said("report", "09.45.13", "--format", "markdown", *where)
    assert said("--results-only", *where)


def test_saved_runs_of_0_2_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-3", tmp_path / "results")))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    assert sorted(run["kind"] for run in listed["runs"]) == ["drill", "scenario", "scenario", "series", "watch"]
    for run in listed["runs"]:
        said("runs", "show", run["id"], *where)
        assert "can't be read" not in said("report", run["id"], "--format", "markdown", *where)


def test_a_history_of_0_3_0_is_checked_again_with_the_same_counts(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-4", tmp_path / "results")))
    saved = json.loads(said("runs", "show", "latest", "--json", *where))["result"]["findings"]
    again = {one["check"]: one["metrics"] for one in json.loads(said("check", "latest", "--json", *where))["findings"]}
    assert set(again) == {"durability", "reads", "counters", "watches", "leases"}
    assert again == {one["check"]: one["metrics"] for one in saved if one["check"] in again}


def test_a_locustfile_and_a_partition_of_0_4_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-5", tmp_path / "results")))
    assert "problems" not in json.loads(said("runs", "--json", *where))
    for run, shown in (("shop", "GET browse"), ("write-1u", "partition")):
        assert shown in said("report", run, "--format", "markdown", *where)
        assert "durability passed" in said("check", run, *where)


def test_an_experiment_and_a_run_with_node_logs_of_0_5_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-6", tmp_path / "results")))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    (experiment,) = [run["id"] for run in listed["runs"] if run["kind"] == "experiment"]
    assert re.match(r"too few pairs to say: .*after 3 pairs\n", said("runs", "show", experiment, *where))
    assert [run["figures"]["verdict"] for run in listed["runs"] if run["id"] == experiment] == ["too few pairs to say"]
    assert "demo-fsync=yes" in said("report", experiment, "--format", "markdown", *where)
    assert "0.32" in said("report", "mixed-10u", "--format", "markdown", *where)
    assert "durability passed" in said("check", "mixed-10u", *where)


def test_a_launch_file_of_0_5_0(tmp_path, monkeypatch):
    (tmp_path / "consul").touch(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    spec = load_launch(str(STORED / "launch-1.toml"))
    assert (spec.system, spec.nodes, spec.ports, dict(spec.env)) == ("consul", 3, ("raft", "serf"), {"GOGC": "100"})


def test_a_power_cut_an_isolation_a_watch_and_an_experiment_of_0_6_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-7", tmp_path / "results")))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    assert {run["kind"] for run in listed["runs"]} == {"drill", "scenario", "watch", "experiment", "step"}
    for run, shown in (("drill", "2.31 ± 0.04 s"), ("mixed-10u", "isolate node-1"), ("1u-ab", "users=2")):
        assert shown in said("report", run, "--format", "markdown", *where)
    assert "never without a leader" in said("runs", "show", "watch", *where)
    for run in ("drill", "mixed-10u"):
        assert "durability passed: 0 lost" in said("check", run, *where)


def test_the_rounds_of_a_saved_power_cut_are_read(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-7", tmp_path / "results")))
    assert "(stale reads): write downtime 2.31 s\n" in said("runs", "show", "drill", *where)


@pytest.mark.parametrize("folder", sorted(STORED.glob("results-*/runs")), ids=lambda folder: folder.parent.name)
def test_no_file_of_a_saved_run_is_left_out(tmp_path, folder):
    store = RunStore(shutil.copytree(folder.parent, tmp_path / "results"))
    problems = {run.name: open_run(store.find(run.name)).problems for run in folder.iterdir()}
    assert problems
    assert {name: found for name, found in problems.items() if found} == {}


def test_a_launch_file_of_0_6_0(tmp_path, monkeypatch):
    for program in ("etcd", "curl"):
        (tmp_path / program).touch(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    spec = load_launch(str(STORED / "launch-2.toml"))
    assert (spec.system, spec.ports, spec.warmup_s) == ("etcd", ("peer",), 2)
    assert spec.after_start


def test_a_hunt_failed_repeats_and_a_schedule_of_events_of_0_7_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-8", tmp_path / "results")))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    assert {run["kind"] for run in listed["runs"]} == {"scenario", "watch", "hunt", "step"}
    for run, shown in (
        ("write-1u", "1.23 ± 0.06 s"),
        ("53.03-cas-2u", "--check-values all"),
        ("hunt", "kill all after 100 writes"),
    ):
        assert shown in said("report", run, "--format", "markdown", *where)
    assert "551 writes lost" in said("runs", "show", "hunt", *where)
    assert "never without a leader" in said("runs", "show", "watch", *where)
    assert "durability passed: 0 lost" in said("check", "write-1u", *where)
    assert main(["check", "trial", *where]) == 5


def test_explained_elections_and_a_hunt_with_a_keys_history_of_0_8_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-9", tmp_path / "results")))
    listed = json.loads(said("runs", "--json", *where))
    assert "problems" not in listed
    assert {run["kind"] for run in listed["runs"]} == {"scenario", "drill", "watch", "hunt", "step"}
    for run, shown in (
        ("cas-2u", "node-1 was paused. Waiting for the election timeout took 0.95 s."),
        ("drill", "1.46 ± 0.08 s"),
        ("hunt", "key-f7f520000253"),
    ):
        assert shown in said("report", run, "--format", "markdown", *where)
    assert "585 writes lost on all nodes" in said("runs", "show", "hunt", *where)
    assert "never without a leader" in said("runs", "show", "watch", *where)
    assert "116 swapped, 32 conflicts" in said("check", "cas-2u", *where)
    assert main(["check", "trial", *where]) == 5


def test_a_suite_a_diagnosis_from_own_logs_and_a_restart_of_0_9_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-10", tmp_path / "results")))
    assert "problems" not in json.loads(said("runs", "--json", *where))
    assert said("runs", "show", "suite", *where).startswith("passed: 2 scenarios, p50 of ")
    (election,) = json.loads(said("runs", "show", "49.46-write", "--json", *where))["result"]["elections"]
    assert election["diagnosis"]["causes"] == ["leader_ended"]
    assert ("win", "log") in {(event["kind"], event["source"]) for event in election["events"]}
    assert "1.43 ± 0.08 s" in said("report", "49.46-write", "--format", "markdown", *where)
    assert "durability passed: 0 lost" in said("check", "49.46-write", *where)
    assert "the cluster was restarted, and was away for 2.1 s" in said("runs", "show", "watch", *where)


def test_a_measured_window_a_lower_bound_and_frequent_elections_of_0_10_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-11", tmp_path / "results")))
    assert "problems" not in json.loads(said("runs", "--json", *where))
    result = json.loads(said("runs", "show", "22.34-write", "--json", *where))["result"]
    assert (result["requests"], result["window_s"]) == (40, pytest.approx(2.0, abs=0.01))
    with_kill = " ".join(said("runs", "show", "23.09-write", *where).split())
    assert "1.28 ± 0.07 s write downtime · client stall ≥ 7.00 s" in with_kill
    assert "durability passed: 0 lost" in said("check", "23.09-write", *where)
    assert "3 elections began within 14 s" in said("runs", "show", "watch", *where)


def test_runs_of_a_count_a_drill_and_a_watch_of_0_11_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-12", tmp_path / "results")))
    assert "problems" not in json.loads(said("runs", "--json", *where))
    result = json.loads(said("runs", "show", "write-stress-1u", "--json", *where))["result"]
    assert (result["count"], result["requests"], result["think_s"]) == (100, 100, 0)
    assert "27 of 500 requests in 2.00 s" in said("runs", "show", "46.10-write", *where)
    (round_,) = json.loads(said("runs", "show", "drill", "--json", *where))["drill"]["rounds"]
    assert (round_["client_stall_s"], round_["stall_unfinished"]) == (pytest.approx(2.42, abs=0.005), False)
    assert "durability passed: 0 lost" in said("check", "drill", *where)
    assert "never without a leader" in said("runs", "show", "watch", *where)


def test_a_suite_of_a_small_count_a_kill_and_a_watch_of_0_12_0(tmp_path, said):
    where = ("--output-dir", str(shutil.copytree(STORED / "results-13", tmp_path / "results")))
    assert "problems" not in json.loads(said("runs", "--json", *where))
    assert "4 users shared 3 requests" in said("runs", "show", "suite", *where)
    with_kill = json.loads(said("runs", "show", "write-1u", "--json", *where))
    assert with_kill["result"]["stall_period_s"] == [1.016, 2.74]
    assert with_kill["run"]["commits_before"] == 10
    assert "1.70 ± 0.05 s" in said("report", "write-1u", "--format", "markdown", *where)
    assert "durability passed: 0 lost" in said("check", "write-1u", *where)
    assert "never without a leader" in said("runs", "show", "watch", *where)


def test_a_run_with_an_overview_a_build_and_too_many_failures_of_0_13_0(tmp_path, said):
    folder = shutil.copytree(STORED / "results-14", tmp_path / "results")
    where = ("--output-dir", str(folder))
    assert "problems" not in json.loads(said("runs", "--json", *where))
    (overview,) = folder.glob("runs/*write-1u*/overview.ndjson.gz")
    report = said("report", "write-1u", "--format", "markdown", *where)
    assert "1.49 ± " in report
    overview.unlink()
    assert said("report", "write-1u", "--format", "markdown", *where) == report
    assert "durability passed: 0 lost" in said("check", "write-1u", *where)
    assert said("runs", "show", "write-10u", *where).startswith("failed (too many requests failed)")
    launched = json.loads(said("runs", "show", "read-1u", "--json", *where))["run"]
    assert (launched["build"]["hashes"], launched["git_edited"]) == (["1246883d"], True)
    assert "never without a leader" in said("runs", "show", "watch", *where)


def test_settings_of_0_2_0_may_bind_keys_that_later_versions_use(tmp_path, said):
    file = tmp_path / "config" / "confman-tui" / "config.toml"
    file.parent.mkdir(parents=True)
    shutil.copy(STORED / "config-3.toml", file).chmod(0o600)
    shown = {line.split()[0]: line.split()[1] for line in said("--print-config").splitlines()}
    assert (shown["system"], shown["keys.kill"], shown["keys.drill"]) == ("etcd", "m", "7")


@pytest.mark.parametrize("version", [1, 2])
def test_settings_files(tmp_path, version, said):
    file = tmp_path / "config" / "confman-tui" / "config.toml"
    file.parent.mkdir(parents=True)
    shutil.copy(STORED / f"config-{version}.toml", file)
    shown = dict(line.split(maxsplit=1) for line in said("--print-config").splitlines())
    assert shown["users"].startswith("1,10 ")
    assert shown["poll"].startswith("100 ")
    assert shown["keys.kill"].startswith("K,f9 ")
