"""How a saved hunt is read and shown."""

from dataclasses import replace
from typing import override

from confman_tui.commands.saved_runners import SavedRunners
from confman_tui.core.errors import UsageError
from confman_tui.features.hunt.files import read_hunt
from confman_tui.features.hunt.page import hunt_page
from confman_tui.features.hunt.result import HuntResult
from confman_tui.presentation.building.saved import saved_page
from confman_tui.presentation.page import ResultPage
from confman_tui.storage.runs.run_data import load_with_earlier_repeats
from confman_tui.storage.runs.run_store import RunStore, StoredRun


class SavedHunts(SavedRunners[HuntResult]):
    @override
    def read(self, run: StoredRun) -> HuntResult:
        return HuntResult(read_hunt(run.folder))

    @override
    def page(self, result: HuntResult, *, verbose: bool) -> ResultPage:
        return hunt_page(result)

    @override
    def report_page(self, result: HuntResult, run: StoredRun, store: RunStore) -> ResultPage:
        return _hunt_page_with_graphs(store, result)


def _hunt_page_with_graphs(store: RunStore, result: HuntResult) -> ResultPage:
    """Add the graphs over time of the trial whose violation is shown, unless its run has been removed."""
    page = hunt_page(result)
    trial = result.shown_trial
    if trial is None or not trial.run_id:
        return page
    try:
        page_of_trial = saved_page(load_with_earlier_repeats(store.find(trial.run_id)))
    except UsageError:
        return page
    return replace(page, time_graphs=page_of_trial.time_graphs)
