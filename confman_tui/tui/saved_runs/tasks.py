"""Comparing and reporting saved runs in the background, for the run history and for a run's details."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.notifications import SeverityLevel
from textual.widget import Widget
from textual.widgets import Static

from confman_tui.commands.run_listing import page_of_suite
from confman_tui.core.errors import UsageError
from confman_tui.core.event_loop import in_daemon_thread
from confman_tui.presentation.building.comparisons import details_page
from confman_tui.presentation.page import ResultPage
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.suites import Suite, suites_among
from confman_tui.storage.runs.baseline import ComparedSides, NoBaselineError
from confman_tui.storage.runs.run_store import RunStore, StoredRun
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys.border import CLOSE
from confman_tui.tui.saved_runs import reading
from confman_tui.tui.saved_runs.comparison import ComparisonDialog
from confman_tui.tui.saved_runs.overview_dialog import ComparisonOverviewDialog
from confman_tui.tui.saved_runs.suite_dialog import SuiteDialog
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.text import clean

_Comparison = RunComparison | ComparedSides
_MAX_WAIT_NOTICE_S = 60.0


class ReportPathDialog(Dialog[None]):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("q,enter", "dismiss_dialog", "Close", show=False)]

    def __init__(self, path: Path, earlier_reports: Sequence[Path]) -> None:
        super().__init__()
        self.path = path.absolute()
        self._earlier_reports = earlier_reports

    def compose(self) -> ComposeResult:
        copy = cast(DialogHost, self.app).shown_key("copy")
        with Box("Report written", ((copy, "copy the path"), CLOSE)):
            yield Static(Content(clean(str(self.path))))
            for earlier in self._earlier_reports:
                yield Static(Content(clean(f"The earlier report is now {earlier.name}.")))

    def action_copy_text(self) -> None:
        cast(DialogHost, self.app).copy(str(self.path), "the report's path")


@dataclass(frozen=True, slots=True)
class SavedRunTasks:
    screen: Widget
    """The screen that asks. Closing it cancels its tasks."""
    store: RunStore
    renderer: ChartRenderer
    show_toast: Callable[[str, SeverityLevel], None]
    why_reading_is_blocked: Callable[[], str | None]

    def start(self, task: Awaitable[None], worker_group: str) -> None:
        async def guarded() -> None:
            try:
                await task
            except NoBaselineError as error:
                self.show_toast(str(error), "warning")
            except UsageError as error:
                self.show_toast(str(error), "error")
            except OSError as error:
                self.show_toast(f"That failed: {error}", "error")

        self.screen.run_worker(guarded(), group=f"runs {worker_group}", exclusive=True)

    def read_and_show[Read](
        self, read: Callable[[], Read], dialog_of: Callable[[Read], Dialog[None]], group: str, meanwhile: str = ""
    ) -> None:
        """Call ``read`` on a thread, and open the dialog of its result; or say why nothing may be read now.
        ``meanwhile`` is shown until then."""

        async def work() -> None:
            if meanwhile:
                self.screen.notify(meanwhile, timeout=_MAX_WAIT_NOTICE_S)
            try:
                found = await in_daemon_thread(read, "saved runs")
            finally:
                if meanwhile:
                    self.screen.app.clear_notifications()
            self.screen.app.push_screen(dialog_of(found))

        if (reason := self.why_reading_is_blocked()) is None:
            self.start(work(), group)
        else:
            self.show_toast(reason, "warning")

    def compare(self, old: StoredRun, new: StoredRun) -> None:
        self._compare(lambda: reading.load_comparison(self.store, old, new))

    def compare_suites(self, old: Sequence[StoredRun], new: Sequence[StoredRun]) -> None:
        self._compare(lambda: reading.load_suite_comparison(self.store, old, new))

    def compare_with_previous(self, run_id: str, *, with_its_suite: bool = False) -> None:
        def load() -> reading.ComparedRuns | ComparedSides:
            try:
                return reading.load_comparison_with_previous(self.store, run_id, with_its_suite=with_its_suite)
            except NoBaselineError as error:
                is_lone_run = not self.store.find(run_id).manifest.suite
                if with_its_suite and is_lone_run and len(suites_among(self.store.runs())) > 1:
                    raise NoBaselineError(f"{error} {history_key} compares the saved suites.") from error
                raise

        history_key = cast(DialogHost, self.screen.app).shown_key("history")
        self._compare(load)

    def _compare(self, load: Callable[[], reading.ComparedRuns | ComparedSides]) -> None:
        self.read_and_show(load, self._comparison_dialog, "compare", meanwhile="Comparing…")

    def _comparison_dialog(self, compared: reading.ComparedRuns | ComparedSides) -> Dialog[None]:
        if isinstance(compared, ComparedSides):
            return self._dialog_of_suites(compared)
        report = partial(self.report, comparison=compared.comparison)
        details = partial(ComparisonDialog, compared, self.renderer, report)
        return ComparisonOverviewDialog(
            [compared.comparison], (), self.renderer, details, lambda: report(compared.chosen)
        )

    def _dialog_of_suites(self, compared: ComparedSides) -> Dialog[None]:
        report = partial(self.report, compared.runs, compared)

        def details() -> SuiteDialog:
            page = details_page(compared.comparisons, compared.problems)
            return SuiteDialog("all metrics and notes", page, self.renderer, report)

        return ComparisonOverviewDialog(compared.comparisons, compared.problems, self.renderer, details, report)

    def open_suite(self, suite: Suite) -> None:
        def dialog_of(page: ResultPage) -> SuiteDialog:
            report = partial(self.report, self.store.stored(suite.last_repeats.values()))
            return SuiteDialog(suite.id, page, self.renderer, report)

        self.read_and_show(lambda: page_of_suite(self.store, suite), dialog_of, "open")

    def report(self, runs: Sequence[StoredRun], comparison: _Comparison | None = None) -> None:
        self._write_report(lambda: runs, comparison)

    def report_by_id(self, run_id: str) -> None:
        self._write_report(lambda: [self.store.find(run_id)], None)

    def _write_report(self, find_runs: Callable[[], Sequence[StoredRun]], comparison: _Comparison | None) -> None:
        verbose = cast(DialogHost, self.screen.app).is_verbose
        kept: list[Path] = []

        def save() -> Path:
            return reading.save_report(
                self.store, find_runs(), comparison, verbose=verbose, on_earlier_kept=kept.append
            )

        self.read_and_show(save, lambda path: ReportPathDialog(path, kept), "report")
