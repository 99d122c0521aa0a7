"""``--scenario`` without ``--headless`` opens the dashboard, and starts its scenarios once."""

import pytest

from confman_tui.results.suites import suites_among
from confman_tui.settings.scenarios import GROUPS
from confman_tui.storage.runs.run_store import RunStore
from tests.support.terminal import TerminalProgram

pytestmark = pytest.mark.heavy
DEMO = ["--demo", "--demo-ports", "auto", "--duration", "1"]


def test_the_flag_starts_the_suite(tmp_path):
    screen = TerminalProgram([*DEMO, "--scenario", "all"], tmp_path)
    try:
        screen.summary("mixed-10u")
        screen.leave()
    finally:
        screen.end()
    runs = RunStore(tmp_path / "results").runs()
    (suite,) = suites_among(runs)
    assert [run.scenario for run in suite.runs] == list(GROUPS["all"])
    assert len(runs) == len(suite.runs)
    assert all(run.cluster.nodes_started < run.started for run in runs)


def test_the_variable_starts_nothing(tmp_path):
    screen = TerminalProgram(DEMO, tmp_path, CONFMAN_BENCH_SCENARIO="write-1u")
    try:
        screen.wait_idle()
        screen.press("3")
        screen.summary("read-1u")
        screen.leave()
    finally:
        screen.end()
    assert [run.scenario for run in RunStore(tmp_path / "results").runs()] == ["read-1u"]
