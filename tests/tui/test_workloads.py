"""Workloads in the TUI: their key, their row and their live results."""

from dataclasses import replace

import pytest

from confman_tui.measurement.sample import OperationSample
from confman_tui.session.events import Phase, PhaseChanged, SampleRecorded, ScenarioStarted
from confman_tui.settings.workload import OperationKind
from confman_tui.settings.workload_file import load_workload
from tests.support import result_samples
from tests.support.screen import open_screen
from tests.support.workloads import SAMPLE


async def test_a_file_has_a_row_and_a_key(tmp_path):
    async with open_screen(tmp_path, workload=load_workload(str(SAMPLE))) as board:
        assert "config-store" in board.text()
        await board.press("0")
        assert board.asked("run_scenarios") == [("run_scenarios", ("config-store",))]


@pytest.mark.heavy
async def test_a_chosen_preset_gets_a_row_with_live_results_per_operation(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("0", "enter")
        assert board.asked("run_scenarios") == [("run_scenarios", ("ycsb-a",))]
        at = board.clock.now
        sample = replace(
            result_samples.sample(),
            operations={OperationKind.OVERWRITE: OperationSample(7, 0, p50_us=1000, p99_us=43_200)},
        )
        await board.emit(PhaseChanged(Phase.RUNNING, at), ScenarioStarted("ycsb-a", at, 10, 30.0, 100, 1000))
        await board.emit(SampleRecorded("ycsb-a", sample, None, 1))
        await board.drawn()
        await board.press("enter")
        assert any("overwrite" in line and "43.2" in line for line in board.lines())
