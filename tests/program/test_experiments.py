"""``confman-tui ab`` as a whole, on the demo cluster and on launch files."""

import json
import re
import signal
import time

import pytest

from confman_tui import api
from confman_tui.session.fresh_cluster.pause_detector import MIN_PAUSE_S
from confman_tui.storage.runs.run_store import RunStore
from tests.support.launches import CRASH_CAUSE, confman_build
from tests.support.pages import unwrapped
from tests.support.program import StartedProgram, run
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

DEMO = ["ab", "--demo", "--demo-election-timeout", "150-300", "--demo-nodes", "1", "--scenario", "write-1u"]
BRIEFLY = ["--warmup", "0", "--duration", "0.3"]
LONG_S = 240.0


def saved(home):
    """The only experiment's file; empty before its first sample."""
    return next((json.loads(path.read_text()) for path in home.glob("results/runs/*/experiment.json")), {})


def test_an_experiment_from_python_is_one_saved_run_with_a_new_cluster_for_each_sample(tmp_path):
    flags = {"demo_election_timeout": "150-300", "demo_nodes": 1, "warmup": 1, "duration": "0.3s", "pairs": 3}
    flags["scenario"] = "write-1u"
    result = api.ab(demo=True, vary="demo-fsync=no,yes", output_dir=tmp_path, label="fsync", report="junit", **flags)
    assert result.passed, result.summary
    throughput = result.json["comparisons"][0]["metrics"][0]
    assert (len(throughput["old_values"]), len(throughput["new_values"])) == (3, 3)
    assert (throughput["p"], result.json["answer"]) == (None, "too few pairs to say, after 3 pairs")
    assert result.log[0].startswith("3 pairs of write-1u, with 1 s of warm-up on each new cluster: about ")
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
    program = TerminalProgram([*DEMO, *BRIEFLY], tmp_path)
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


def test_a_side_that_never_gets_ready_is_named_and_nothing_is_saved(tmp_path, run_here):
    (tmp_path / "mute.toml").write_text('system = "etcd"\nnodes = 1\nstart_timeout = 1\ncommand = "sleep {port}"\n')
    done = run_here(["ab", "mute.toml", "--vary", "X=1,2"])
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


@pytest.mark.slow
def test_a_suspended_sample_is_taken_again(tmp_path):
    program = StartedProgram([*DEMO, "--warmup", "0", "--duration", "2", "--pairs", "3"], tmp_path)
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
    program = StartedProgram([*DEMO, "--warmup", "0", "--duration", "1"], tmp_path)
    try:
        program.wait_said("pair 2 of 8", LONG_S)
        wait_for(lambda: len(program.family()) > 1, "the next cluster")
        program.process.send_signal(number)
        assert program.wait_end() == code
        wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")
        assert "after 1 of 8 pairs" in unwrapped(run(["runs", "show", "latest"], tmp_path).stdout)
    finally:
        program.process.kill()
        program.process.wait()


def test_a_signal_keeps_the_finished_sample_and_leaves_no_process(tmp_path):
    program = StartedProgram([*DEMO, *BRIEFLY], tmp_path)
    try:
        wait_for(lambda: saved(tmp_path).get("samples"), program.said, LONG_S)
        program.process.terminate()
        assert program.wait_end() == 130
    finally:
        program.process.kill()
    assert "SIGTERM: stopping, and keeping the finished pairs" in program.said()
    assert saved(tmp_path)["samples"][0]["measurements"]
    program.assert_nothing_left()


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
