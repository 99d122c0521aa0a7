"""The run history screen: the table of saved runs, and the actions on them."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.notifications import SeverityLevel
from textual.widgets import DataTable, Input, Static

from confman_tui.commands.run_listing import STALL_COLUMN
from confman_tui.core.event_loop import in_daemon_thread
from confman_tui.storage.runs.run_store import RunStore, StoredRun
from confman_tui.storage.saved_checks import check_saved, saved_node_names
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.saved_runs import keys, reading
from confman_tui.tui.saved_runs.listing import COLUMNS, RunRow, SortOrder, details_line, filter_rows, with_steps_folded
from confman_tui.tui.saved_runs.prompts import LabelDialog, delete_confirmation
from confman_tui.tui.saved_runs.run_dialogs import SavedRunActions, dialog_for
from confman_tui.tui.saved_runs.run_table import RunTable
from confman_tui.tui.saved_runs.tasks import SavedRunTasks
from confman_tui.tui.screens.dialog import Dialog
from confman_tui.tui.screens.findings import CheckDialog
from confman_tui.tui.screens.help import HelpDialog
from confman_tui.tui.text import clean
from confman_tui.tui.widgets.keybar import KeyBar


@dataclass(frozen=True, slots=True)
class HistoryCallbacks:
    show_toast: Callable[[str, SeverityLevel], None]
    why_reading_is_blocked: Callable[[], str | None]
    """Returns why saved runs must not be read now, or None if they may be."""
    start_replay: Callable[[StoredRun], None]


class HistoryScreen(Dialog[None]):
    """The full-screen table of saved runs. Disk work runs on other threads, one task at a time."""

    BINDINGS: ClassVar[list[BindingType]] = [*keys.bindings(), Binding("q,h", "dismiss_dialog", "Close", show=False)]

    def __init__(self, store: RunStore, renderer: ChartRenderer, callbacks: HistoryCallbacks) -> None:
        super().__init__()
        self._store = store
        self._renderer = renderer
        self._app_callbacks = callbacks
        self._tasks = SavedRunTasks(self, store, renderer, callbacks.show_toast, callbacks.why_reading_is_blocked)
        self._rows: tuple[RunRow, ...] = ()
        self._marked: list[str] = []
        self._expanded_series: set[str] = set()
        self._order = SortOrder()
        self._filter = ""
        self._reported_problems: tuple[str, ...] = ()
        self.table = RunTable(id="runs")
        self._has_loaded = False

    def compose(self) -> ComposeResult:
        with Vertical(id="runs-box"):
            yield self.table
            yield Static("", id="runs-empty", markup=False)
            yield Static("", id="runs-about", markup=False)
            yield Input(placeholder="words of label, scenario, id, verdict …", id="runs-filter", compact=True)
            yield KeyBar(id="runs-keys")

    def on_mount(self) -> None:
        self.query_one("#runs-filter").display = False
        self.table.focus()
        self._update_table()
        self.reload()

    # -- reading --------------------------------------------------------------------------------------------------

    def reload(self) -> None:
        self._tasks.start(self._reload(), "read")

    async def _reload(self) -> None:
        found_now = await in_daemon_thread(lambda: reading.list_runs(self._store), "saved runs")
        self._rows = found_now.rows
        self._has_loaded = True
        known = {row.id for row in self._rows}
        self._marked = [id_ for id_ in self._marked if id_ in known]
        self._update_table(load_to_cursor=True)
        for problem in found_now.problems:
            if problem not in self._reported_problems:
                self._app_callbacks.show_toast(problem, "warning")
        self._reported_problems = found_now.problems

    # -- showing --------------------------------------------------------------------------------------------------

    def _update_table(self, *, load_to_cursor: bool = False, cursor_run_id: str | None = None) -> None:
        shown = with_steps_folded(self._order.sorted(filter_rows(self._rows, self._filter)), self._expanded_series)
        keep = cursor_run_id or self.table.cursor_run_id()
        self.table.show(shown, tuple(self._marked), self._order, keep, load_to_cursor=load_to_cursor)
        empty = self.query_one("#runs-empty", Static)
        empty.display = not shown
        self.table.display = bool(shown)
        if shown and self.focused is None:  # a table that was hidden has lost the focus
            self.table.focus()
        empty.update(Content(self._empty_table_text()))
        self._update_border_titles()
        self._update_details_line()
        self._update_key_bar()

    def _empty_table_text(self) -> str:
        if not self._has_loaded:
            return "reading the runs …"
        if self._rows:
            return f"no run with {clean(self._filter, 60)!r}; esc shows all {len(self._rows):,}"
        return f"no saved runs in {clean(str(self._store.output_dir), 200)} yet"

    def _update_border_titles(self) -> None:
        box, whole, seen = self.query_one("#runs-box"), len(self._rows), len(filter_rows(self._rows, self._filter))
        if whole == seen:
            whole = seen = sum(row.series is None for row in self.table.listed_rows)
        count = f"{whole:,}" if whole == seen else f"{seen:,} of {whole:,}"
        marked = f" · {len(self._marked)} marked" if self._marked else ""
        box.border_title = Content(f"runs · {count}{marked}")
        box.border_subtitle = Content(self._order.description)

    def _update_details_line(self) -> None:
        row = self.table.run_at_cursor
        self.query_one("#runs-about", Static).update(Content("" if row is None else details_line(row)))

    def _update_key_bar(self) -> None:
        if self.is_attached:
            self.query_one("#runs-keys", KeyBar).show(
                keys.key_bar_hints(bool(self._filter), any(row.step_count for row in self.table.listed_rows))
            )

    def on_data_table_row_highlighted(self, event: DataTable.RowHighlighted) -> None:
        self._update_details_line()

    def on_data_table_row_selected(self, event: DataTable.RowSelected) -> None:
        event.stop()
        self.action_open()

    def on_run_table_sort_asked(self, message: RunTable.SortAsked) -> None:
        self._sort(self._order.toggled_by(message.title))

    async def on_key_bar_pressed(self, message: KeyBar.Pressed) -> None:
        message.stop()
        await self.run_action(message.action)

    # -- keys -----------------------------------------------------------------------------------------------------

    def _marked_rows_or_cursor_row(self) -> list[RunRow]:
        marked = [row for row in self._rows if row.id in self._marked]
        cursor = self.table.run_at_cursor
        return marked or ([cursor] if cursor is not None else [])

    def _stored_run_or_warn(self, row: RunRow) -> StoredRun | None:
        if row.manifest is None:
            self._app_callbacks.show_toast(row.read_error or f"{row.id} can't be read", "error")
            return None
        return StoredRun(row.manifest, self._store.folder / row.id)

    def _runs_of_row_or_warn(self, row: RunRow) -> tuple[StoredRun, ...]:
        """Return the row's run, or each scenario of its suite; nothing if the row is damaged."""
        if row.suite is not None:
            return self._store.stored(row.suite.last_repeats.values())
        return tuple(filter(None, [self._stored_run_or_warn(row)]))

    def _run_at_cursor_or_warn(self) -> StoredRun | None:
        row = self.table.run_at_cursor
        if row is not None and row.suite is not None:
            self._app_callbacks.show_toast("This is a suite: → shows its runs; choose one of them.", "warning")
            return None
        return self._stored_run_or_warn(row) if row is not None else None

    def action_open(self) -> None:
        if (row := self.table.run_at_cursor) is not None and row.suite is not None:
            self._tasks.open_suite(row.suite)
            return
        if (stored := self._run_at_cursor_or_warn()) is not None:
            actions = SavedRunActions(self._tasks.report, self._app_callbacks.start_replay)
            dialog_of = partial(dialog_for, renderer=self._renderer, actions=actions)
            self._tasks.read_and_show(partial(reading.load_run, stored), dialog_of, "open")

    def action_steps(self, show: bool | None = None) -> None:
        """Show or hide the runs of the series or suite under the cursor; None toggles."""
        row = self.table.run_at_cursor
        if row is None or not (row.step_count or row.series):
            return
        series = row.series.id if row.series else row.id
        is_open = series not in self._expanded_series if show is None else show
        self._expanded_series = self._expanded_series | {series} if is_open else self._expanded_series - {series}
        self._update_table(load_to_cursor=True, cursor_run_id=row.id if is_open else series)

    def action_check(self) -> None:
        """Repeat the correctness checks on the saved operation history of the run under the cursor."""
        if (stored := self._run_at_cursor_or_warn()) is not None:
            self._tasks.read_and_show(
                lambda: (check_saved(self._store, stored), saved_node_names(self._store, stored)),
                lambda findings_and_names: CheckDialog(*findings_and_names, self._renderer),
                "open",
            )

    def action_mark(self) -> None:
        row = self.table.run_at_cursor
        if row is None or self._stored_run_or_warn(row) is None:
            return
        if row.id in self._marked:
            self._marked.remove(row.id)
        else:
            self._marked.append(row.id)
        self.table.set_marked(tuple(self._marked))
        self.table.action_cursor_down()
        self._update_border_titles()

    def action_compare(self) -> None:
        """Compare two runs or suites, chosen by the marks and the cursor.

        Without a mark, the row at the cursor is compared with the previous comparable one. With one mark, the row at
        the cursor is the second. With two marks, the cursor does not matter. The row that started earlier is always the
        old side, in whatever order the two were marked.
        """
        chosen = [row for row in self._rows if row.id in self._marked]
        cursor = self.table.run_at_cursor
        if not chosen and cursor is not None:
            if runs := self._runs_of_row_or_warn(cursor):
                self._tasks.compare_with_previous(runs[-1].id, with_its_suite=cursor.suite is not None)
            return
        if len(chosen) == 1 and cursor is not None and cursor.id != chosen[0].id:
            chosen.append(cursor)
        if len(chosen) != 2:
            many = f"{len(chosen)} runs are marked" if len(chosen) > 2 else "space marks a run"
            self._app_callbacks.show_toast(f"Two runs are compared: {many}.", "warning")
            return
        before, after = (self._runs_of_row_or_warn(row) for row in sorted(chosen, key=lambda row: row.started))
        if len(before) == len(after) == 1:
            self._tasks.compare(*before, *after)
        elif before and after:
            self._tasks.compare_suites(before, after)

    def action_label(self) -> None:
        """Let the user edit the saved label (a free text) of the run under the cursor, or of all runs of its suite."""
        row = self.table.run_at_cursor
        stored = self._stored_run_or_warn(row) if row is not None else None
        if stored is None:
            return

        def on_chosen(text: str | None) -> None:
            if text is not None and text != stored.manifest.label:
                self._tasks.start(self._edit_runs_and_reload(lambda: self._store.set_label(stored.id, text)), "change")

        self.app.push_screen(LabelDialog(stored.id, stored.manifest.label), on_chosen)

    def action_delete(self) -> None:
        chosen = self._marked_rows_or_cursor_row()
        if not chosen or any(self._stored_run_or_warn(row) is None for row in chosen):
            return
        ids = [row.id for row in chosen]

        def on_chosen(sure: bool | None) -> None:
            if sure:
                self._tasks.start(self._edit_runs_and_reload(lambda: self._store.remove(ids)), "change")

        self.app.push_screen(delete_confirmation(chosen, self._rows), on_chosen)

    async def _edit_runs_and_reload(self, change: Callable[[], object]) -> None:
        try:
            await in_daemon_thread(change, "saved runs")
        finally:
            await self._reload()

    def action_report(self) -> None:
        runs_by_row = [self._runs_of_row_or_warn(row) for row in self._marked_rows_or_cursor_row()]
        if runs_by_row and all(runs_by_row):
            runs = {run.id: run for of_row in runs_by_row for run in of_row}
            self._tasks.report(sorted(runs.values(), key=lambda run: run.manifest.started))

    def action_replay(self) -> None:
        stored = self._run_at_cursor_or_warn()
        if stored is not None:
            self._app_callbacks.start_replay(stored)

    def action_help(self) -> None:
        self.app.push_screen(
            HelpDialog(lambda action: keys.RUN_HISTORY_KEYS.shown_key(action, {}), keys.RUN_HISTORY_KEYS)
        )

    def action_filter(self) -> None:
        field = self.query_one("#runs-filter", Input)
        field.display = True
        field.focus()

    def on_input_changed(self, event: Input.Changed) -> None:
        self._filter = event.value
        self._update_table()

    def on_input_submitted(self) -> None:
        self._leave_filter_input()

    def _leave_filter_input(self) -> None:
        self.query_one("#runs-filter").display = bool(self._filter)
        self.table.focus()

    def action_sort(self) -> None:
        titles = [column.title for column in COLUMNS]
        has_stalls = any(row.manifest and row.manifest.leading_stall for row in self.table.listed_rows)
        if not has_stalls and self._order.column_title != STALL_COLUMN:
            titles.remove(STALL_COLUMN)
        following = titles[(titles.index(self._order.column_title) + 1) % len(titles)]
        self._sort(self._order.toggled_by(following))

    def action_reverse(self) -> None:
        self._sort(SortOrder(self._order.column_title, not self._order.descending))

    def _sort(self, order: SortOrder) -> None:
        self._order = order
        self._update_table()

    def action_close(self) -> None:
        """Clear the filter if one is in use; otherwise close the screen."""
        field = self.query_one("#runs-filter", Input)
        if self._filter or field.has_focus:
            field.value = self._filter = ""
            self._leave_filter_input()
            self._update_table()
        else:
            self.dismiss(None)
