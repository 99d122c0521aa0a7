"""The program with a fault schedule: the same faults at the same offsets in every run, and nothing stays hurt."""

import json
import signal
import threading

import psutil
import pytest

from confman_tui.presentation.graphs.chart_data import time_chart_data
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.timeline.run_timeline import IncidentKind, incidents_of, outage_text
from confman_tui.storage.runs.run_data import load_run_data
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.reading import load_graph_data
from tests.support.program import HEADLESS_DEMO, StartedProgram, run
from tests.support.ready_cluster import ready_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

SCHEDULE = (
    "pause follower @500ms for 500ms; kill leader @1.5s for 1.5s; slow follower by 100ms @3.5s for 500ms; "
    "mute node:2 @4.5s for 500ms; isolate leader @6s"
)
CLOSE_S = 0.25
"""How far from its planned offset a fault may be. It is within 50 ms where nothing else keeps the machine busy."""


def run_with(folder, schedule, duration):
    """What the JSON document says of one run with that schedule."""
    folder.mkdir()
    arguments = ["--scenario", "write-1u", "--duration", duration, "--json", "--faults", schedule]
    done = run([*HEADLESS_DEMO, *arguments], folder)
    assert done.returncode == 0, done.stderr
    assert f"faults of this run: {schedule}" in done.stderr
    scenario = json.loads(done.stdout)["scenarios"][0]
    assert scenario["fault_schedule"] == schedule
    assert scenario["verification"]["lost"] == 0
    assert isinstance(scenario, dict)
    return scenario


def test_a_schedule_is_done_in_a_run_and_undone_by_its_end(tmp_path):
    faults = run_with(tmp_path / "a", "pause follower @300ms for 300ms; mute leader @800ms", "1500ms")["faults"]
    assert [fault["kind"] for fault in faults] == ["pause", "resume", "mute", "heal"]


def test_each_outage_has_its_own_cause_and_time_in_all_views(tmp_path):
    schedule = "kill leader @500ms for 700ms; pause leader @2s for 1200ms"
    arguments = ["--scenario", "write-10u", "--duration", "4s", "--faults", schedule, "--report", "markdown"]
    # elections that take long enough to count
    slower = ["600-900" if word == "150-300" else word for word in HEADLESS_DEMO]
    done = run([*slower, *arguments, "--verbose"], tmp_path)  # a brief result has room for only a few events
    assert done.returncode == 0, done.stderr
    [held] = RunStore(tmp_path / "results").runs()
    data = load_run_data(RunStore(tmp_path / "results").find(held.id))
    assert data.result is not None
    names = NodeNames(data.result.node_names)
    outages, faults = (
        data.result.outages,
        [one for one in incidents_of(data.result, names) if one.kind is IncidentKind.FAULT],
    )
    assert [one.fault.kind for one in outages if one.fault is not None] == ["kill", "pause"]
    report = (tmp_path / "results" / "runs" / held.id / "report.md").read_text()
    story = time_chart_data(data.timeline, data.run_timeline, outages, ())
    assert story is not None
    for outage, fault, gap in zip(outages, (faults[0], faults[2]), story.downtime_spans, strict=True):
        assert abs(outage.start - fault.at) <= outage.uncertainty_s + 0.05
        assert gap.start_s + story.origin == pytest.approx(outage.start, abs=0.001)
        line = f"write downtime {outage.seconds:.2f} ± {outage.uncertainty_s:.2f} s; {outage.reason.text}; {fault.text}"
        assert line in report
        assert line in " ".join(done.stdout.split())
    shown = load_graph_data(RunStore(tmp_path / "results").find(held.id), data.result, threading.Event()).history
    for outage in outages:
        under_cursor = shown.moment_at(outage.start + 0.05, outage.end + 1).outage
        assert outage_text(under_cursor) == outage_text(outage)
        assert under_cursor.start == pytest.approx(outage.start, abs=0.001)
    # the events of the run say the same as its result
    again = data.run_timeline.outages(data.result.outcome.started, data.result.outcome.ended)
    assert [outage_text(one) for one in again] == [outage_text(one) for one in outages]


@pytest.mark.slow
def test_two_runs_have_the_same_faults_at_the_same_offsets(tmp_path):
    first, second = run_with(tmp_path / "a", SCHEDULE, "7s"), run_with(tmp_path / "b", SCHEDULE, "7s")
    kinds = ["pause", "resume", "kill", "restart", "slow", "heal", "mute", "heal", "isolate", "heal"]
    for scenario in (first, second):
        faults = scenario["faults"]
        assert [fault["kind"] for fault in faults] == kinds
        assert not any(fault["not_done"] for fault in faults)
        assert all(fault["by"] == "schedule" for fault in faults)
        # the last is undone when the run is over
        assert all(abs(fault["offset_s"] - fault["planned_s"]) <= CLOSE_S for fault in faults[:-1]), faults
        back = {returned["fault"]: returned for returned in scenario["returns"]}
        assert back["pause"]["answers_s"] <= back["pause"]["follows_s"]
        assert 1.0 <= back["kill"]["away_s"] <= 2.0


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=lambda number: number.name)
def test_a_paused_node_of_somebody_elses_cluster_is_resumed_whatever_ends_the_run(number, tmp_path):
    with ready_cluster(3, (800, 1200)) as cluster:

        def stopped():
            return [pid for pid in cluster.pids.values() if psutil.Process(pid).status() == psutil.STATUS_STOPPED]

        nodes = ["--nodes", ",".join(cluster.urls), "--allow-faults", "--headless", "--scenario", "write-1u"]
        started = StartedProgram([*nodes, "--duration", "60s", "--faults", "pause follower @1s for 50s"], tmp_path)
        try:
            wait_for(stopped, "a paused node")
            started.process.send_signal(number)
            assert started.wait_end() == (130 if number is signal.SIGINT else -number)
        finally:
            started.process.kill()
        wait_for(lambda: not stopped(), "every node goes on")
        wait_for(lambda: not started.family(), lambda: f"processes left: {started.family()}")
