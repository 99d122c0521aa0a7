"""``confman-tui ab`` as a whole, on the demo cluster and on launch files."""

import json
import re
import signal
import time

import pytest

from confman_tui import api
from confman_tui.session.experiment.pause_watch import MIN_PAUSE_S
from confman_tui.storage.runs.run_store import RunStore
from tests.support.launches import CRASH_CAUSE, confman_build
from tests.support.pages import unwrapped
from tests.support.program import StartedProgram, run
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

DEMO = ["ab", "--demo", "--demo-election-timeout", "150-300", "--warmup", "0"]
LONG_S = 240.0


def saved(home):
    """The only experiment's file; empty before its first sample."""
    return next((json.loads(path.read_text()) for path in home.glob("results/runs/*/experiment.json")), {})


def test_an_experiment_from_python_is_one_saved_run_with_a_new_cluster_for_each_sample(tmp_path):
    flags = {"demo_election_timeout": "150-300", "demo_nodes": 1, "warmup": 1, "duration": "0.5s", "pairs": 3}
    result = api.ab(demo=True, vary="demo-fsync=no,yes", output_dir=tmp_path, label="fsync", report="junit", **flags)
    assert result.passed, result.summary
    throughput = result.json["comparisons"][0]["metrics"][0]
    assert (len(throughput["old_values"]), len(throughput["new_values"])) == (3, 3)
    assert (throughput["p"], result.json["answer"]) == (None, "too few pairs to say, after 3 pairs")
    assert result.log[0].startswith("3 pairs of write-stress-10u, with 1 s of warm-up on each new cluster: about ")
    assert re.match(r"too few pairs to say: .*, after 3 pairs\n", result.summary)
    store = RunStore(tmp_path)
    experiment = store.find("latest")
    assert (experiment.id, experiment.manifest.label, experiment.manifest.metrics.lost) == (
        result.json["run_id"],
        "fsync",
        0,
    )
    samples = [run.manifest for run in store.steps(experiment)]
    assert sorted({one.sample for one in samples}) == ["A1", "A2", "A3", "B1", "B2", "B3"]
    assert all(one.cluster.fsync == one.sample.startswith("B") and one.warmup_s == 1 for one in samples)
    assert len({one.cluster.nodes for one in samples}) > 1
    assert (experiment.folder / "report.xml").exists()
    assert not list(tmp_path.glob("*_summary.json")), "samples don't replace the latest results"


def test_the_live_view_stops_by_key_and_keeps_the_finished_pairs(tmp_path):
    program = TerminalProgram([*DEMO, "--demo-nodes", "1", "--duration", "0.5"], tmp_path)
    try:
        wait_for(lambda: saved(tmp_path).get("pairs"), program.said, LONG_S)
        program.press("v")
        program.wait_shows("of each sample")
        assert RunStore(tmp_path / "results").find("latest").manifest.cluster.name == "demo"
        program.press("s")
        assert program.wait_end() == 0
        program.wait_restored()
        program.wait_shows("saved as ")
        assert 1 <= saved(tmp_path)["pairs"] < 8
        assert RunStore(tmp_path / "results").find("latest").manifest.stopped_early
        program.assert_nothing_left()
    finally:
        program.end()


def test_a_side_that_never_gets_ready_is_named_and_nothing_is_saved(tmp_path):
    (tmp_path / "mute.toml").write_text('system = "etcd"\nnodes = 1\nstart_timeout = 1\ncommand = "sleep {port}"\n')
    done = run(["ab", "mute.toml", "--vary", "X=1,2"], tmp_path)
    assert done.returncode == 3, done.stderr
    assert "pair 1, " in done.stderr
    assert "(mute.toml with X=" in done.stderr
    assert RunStore(tmp_path / "results").runs() == ()


def test_a_node_that_crashes_at_its_start_fails_the_experiment_and_its_log_is_saved(tmp_path):
    build, path = confman_build(tmp_path)
    words = ["ab", str(build), "--vary", "Token=1,2", "--launch-env", "CRASH=start", "--demo-nodes", "1", "--json"]
    done = run(words, tmp_path, PATH=path)
    assert done.returncode == 4, done.stderr
    document = json.loads(done.stdout)
    (sample,) = document["samples"]
    assert (document["verdict"], sample["reasons"][0]["word"]) == (f"{sample['side']} failed", "node crashed")
    logs = (tmp_path / "results/runs" / document["run_id"] / sample["crash_log"]).rglob("*.log")
    assert any(CRASH_CAUSE in log.read_text() for log in logs)
    assert document["log_mentions"][0]["line"].endswith("Confman.Api: token (hidden)")


def first_sample_of(home, *words):
    """Stop an experiment after its first sample, and return that with its saved run."""
    program = StartedProgram([*DEMO, "--demo-nodes", "1", *words], home)
    try:
        wait_for(lambda: any(one["finished"] for one in saved(home).get("samples", ())), program.said, LONG_S)
    finally:
        program.process.terminate()
        program.wait_end()
    sample = next(one for one in saved(home)["samples"] if one["finished"])
    return sample, RunStore(home / "results").find(sample["measurements"][0]["run_id"])


@pytest.mark.parametrize("ending", ["quit", pytest.param("shape", marks=pytest.mark.slow)])
def test_a_locustfile_with_an_end_is_warmed_up_and_then_measured_from_its_start(tmp_path, ending):
    endings = {
        "quit": "        if self.count == 5:\n            self.environment.runner.quit()\n",
        "shape": "class Shape(LoadTestShape):\n"
        "    def tick(self):\n        return (1, 1) if self.get_run_time() < 1 else None\n",
    }
    (tmp_path / "own.py").write_text(
        "from locust import HttpUser, LoadTestShape, task\n"
        "class Health(HttpUser):\n    count = 0\n"
        "    def on_start(self):\n        print(file=open('starts', 'a'), flush=True)\n"
        "    @task\n    def health(self):\n        self.client.get('/health')\n        self.count += 1\n"
        + endings[ending]
    )
    sample, stored = first_sample_of(tmp_path, "-f", "own.py", "--users", "1", "--warmup", "2")
    assert sample["measurements"][0]["values"]["rps"] > 0
    assert "stopped early" not in str(sample["reasons"])
    assert (stored.manifest.warmup_s, len((tmp_path / "starts").read_text()) >= 2) == (2, True)
    assert ending != "quit" or stored.manifest.metrics.requests == 5


@pytest.mark.slow
def test_a_suspended_sample_is_taken_again(tmp_path):
    program = StartedProgram([*DEMO, "--demo-nodes", "1", "--duration", "2", "--pairs", "3"], tmp_path)
    try:
        wait_for(lambda: len(list(tmp_path.glob("results/runs/*"))) > 1, program.said, LONG_S)
        program.process.send_signal(signal.SIGSTOP)
        time.sleep(5 * MIN_PAUSE_S)
        program.process.send_signal(signal.SIGCONT)
        assert program.wait_end(LONG_S) == 0
    finally:
        program.process.kill()
        program.process.wait()
    document = saved(tmp_path)
    assert (document["pairs"], document["retaken"][0]["cause"]) == (3, "suspended")


@pytest.mark.slow
@pytest.mark.parametrize(("number", "code"), [(signal.SIGINT, 130), (signal.SIGKILL, -9)])
def test_a_signal_leaves_the_finished_pairs_and_nothing_else(tmp_path, number, code):
    program = StartedProgram([*DEMO, "--duration", "1"], tmp_path)
    try:
        program.wait_said("pair 2 of 8", LONG_S)
        wait_for(lambda: len(program.family()) > 3, "the next cluster")
        program.process.send_signal(number)
        assert program.wait_end() == code
        wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")
        assert "after 1 of 8 pairs" in unwrapped(run(["runs", "show", "latest"], tmp_path).stdout)
    finally:
        program.process.kill()
        program.process.wait()


@pytest.mark.slow
@pytest.mark.timeout(960)
def test_with_a_fault_each_sample_measures_its_downtime(tmp_path):
    words = ["ab", "--demo", "--vary", "demo-election-timeout=600-900,900-1200", "--fault", "kill", "--pairs", "3"]
    done = run([*words, "--warmup", "1", "--json"], tmp_path, timeout_s=900.0)
    assert done.returncode == 0, done.stderr
    metrics = {metric["metric"]: metric for metric in json.loads(done.stdout)["comparisons"][0]["metrics"]}
    downtimes = metrics["without_writes_s"]["old_values"] + metrics["without_writes_s"]["new_values"]
    assert len(downtimes) == 6
    assert min(downtimes) > 0


@pytest.mark.slow
def test_a_locustfile_and_a_scenario_in_each_sample(tmp_path):
    (tmp_path / "own.py").write_text(
        "from locust import HttpUser, task\n"
        "class Health(HttpUser):\n    @task\n    def health(self):\n        self.client.get('/health')\n"
    )
    words = [*DEMO, "-f", "own.py", "--scenario", "read-1u", "--duration", "1", "--pairs", "3", "--json"]
    done = run([*words, "--demo-nodes", "1"], tmp_path, timeout_s=290.0)
    assert done.returncode == 0, done.stderr
    compared = json.loads(done.stdout)["comparisons"]
    assert [(one["name"], len(one["metrics"][0]["new_values"])) for one in compared] == [("read-1u", 3), ("own", 3)]


def test_a_key_starts_an_experiment_which_returns_to_the_dashboard(tmp_path):
    short = {"CONFMAN_BENCH_DURATION": "0.5", "CONFMAN_BENCH_PAIRS": "3"}
    program = TerminalProgram([*SCREEN_DEMO, "--demo-nodes", "1", "--label", "by key"], tmp_path, **short)
    try:
        program.wait_idle()
        program.press("X")
        program.wait_shows("demo-rtt=0,20ms")
        program.press("\r")
        wait_for(lambda: saved(tmp_path).get("a"), program.said, LONG_S)
        program.press("s")
        program.wait_shows("of each sample")
        assert not program.shows("saved as ")
        assert program.leave_from_dialog() == 0
        program.wait_shows("saved as ")
        program.wait_restored()
        program.assert_nothing_left()
    finally:
        program.end()
    store = RunStore(tmp_path / "results")
    experiment = store.find("latest")
    assert (experiment.manifest.label, saved(tmp_path)["planned_pairs"]) == ("by key", 3)
    assert saved(tmp_path)["b"] == "the demo cluster with demo-rtt=20ms"
    assert {len(sample.manifest.cluster.nodes) for sample in store.steps(experiment)} == {1}
