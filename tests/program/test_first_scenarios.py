"""``--scenario`` without ``--headless`` opens the dashboard, and starts its scenarios once."""

import pytest

from confman_tui.results.suites import suites_among
from confman_tui.settings import resolve
from confman_tui.settings.command_table import BENCH
from confman_tui.settings.scenarios import GROUPS
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.start_options import dashboard_options
from tests.support.terminal import TerminalProgram

DEMO = ["--demo", "--demo-ports", "auto", "--demo-nodes", "1", "--duration", "0.3"]


@pytest.mark.heavy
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


@pytest.mark.parametrize(
    ("flags", "variables", "started"),
    [({"scenario": "write-1u"}, {}, ("write-1u",)), ({}, {"CONFMAN_BENCH_SCENARIO": "write-1u"}, ()), ({}, {}, ())],
    ids=["flag", "variable", "neither"],
)
def test_only_the_flag_starts_a_scenario(flags, variables, started):
    assert dashboard_options(resolve(BENCH, flags, variables)).first_scenarios == started
