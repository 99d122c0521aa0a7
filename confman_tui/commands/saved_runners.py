"""`SavedRunners`: how the saved result of a `RunnerCommand`, such as a hunt, is read and shown."""

from abc import ABC, abstractmethod
from dataclasses import dataclass

from confman_tui.feature import feature_of_saved
from confman_tui.presentation.page import ResultPage
from confman_tui.results.command import PartWithVerdict
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.storage.runs.run_store import RunStore, StoredRun


class SavedRunners[Result: PartWithVerdict](ABC):
    @abstractmethod
    def read(self, run: StoredRun) -> Result:
        """Raises ResultsError."""

    @abstractmethod
    def page(self, result: Result, *, verbose: bool) -> ResultPage:
        """Return the page of ``runs show``."""

    @abstractmethod
    def report_page(self, result: Result, run: StoredRun, store: RunStore) -> ResultPage:
        """Return the page of a report, with graphs from those of its runs that are still there."""


@dataclass(slots=True)
class OpenedHistoryRun(OpenedRun):
    """An `OpenedRun` that may also be the result of a `RunnerCommand`."""

    of_runner: PartWithVerdict | None = None


def open_history_run(stored: StoredRun) -> OpenedHistoryRun:
    run = OpenedHistoryRun(stored)
    run.read_results()
    if (runners := feature_of_saved(stored.manifest).saved_runners()) is not None:
        run.of_runner = run.read_or_default(lambda: runners.read(stored), None)
    return run
