"""Saved runs as the rows of the run history's table: cell texts, columns, sort order and filter.

A `RunRow` stands for a run's folder, as described by its `Manifest`. Two kinds of rows stand for several runs, and
can be expanded to show those: a series (runs in which one setting changes step by step), and a suite (the scenarios
that were run together).
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from datetime import date, datetime
from enum import StrEnum
from functools import partial

from rich.cells import cell_len

from confman_tui.commands.run_listing import (
    METRIC_COLUMNS,
    P50_COLUMN,
    STALL_COLUMN,
    leading_stall_text,
    metric_text,
    shared_p50_sources,
    suite_p50_text,
)
from confman_tui.core.errors import Reason
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import counted
from confman_tui.core.tiers import DEFAULT_TIER
from confman_tui.results.comparison.code_change import commit_name
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import collapsed_steps, step_count_text, step_setting_text
from confman_tui.results.run_kind import RunKind
from confman_tui.results.suites import Suite
from confman_tui.results.verdict import State
from confman_tui.tui.text import clean, fit


class RunMarker(StrEnum):
    """The glyph that shows how a saved run ended."""

    PASSED = "✓"
    FAILED = "✗"
    """Lost, diverged or phantom writes, or no request that succeeded."""
    WARNING = "▲"
    """Passed with warnings, or inconclusive."""
    STOPPED = "■"
    OVER_LIMIT = "≥"
    """A trial of a capacity search whose rate was too high."""
    INCOMPLETE = "◌"
    """The run is still in progress, or the program was killed."""
    DAMAGED = "!"
    NEWER_VERSION = "?"


_FAILED_VERDICTS = ("invalid", "no success", "writes wrong", "failed")
_WARNING_VERDICTS = ("generator-bound", "not judged")


@dataclass(frozen=True, slots=True)
class RunRow:
    id: str
    manifest: Manifest | None
    read_error: str = ""
    """Why the run's folder can't be read, in which case ``manifest`` is None; empty for a readable run."""
    in_progress: bool = False
    step_count: int = 0
    """For a series (runs in which one setting changes step by step) or a suite, how many rows it expands into."""
    is_expanded: bool = False
    series: Manifest | None = None
    """For a step or a suite's run, the expanded series or suite that it belongs to."""
    suite: Suite | None = None
    """Set if the row stands for a suite, which has no folder. ``manifest`` is then its `Suite.listed_as`."""

    @property
    def started(self) -> float:
        """The start time; minus infinity for a damaged folder, which sorts last."""
        return self.manifest.started if self.manifest is not None else float("-inf")

    @property
    def marker(self) -> RunMarker:
        manifest = self.manifest
        if manifest is None:
            return RunMarker.DAMAGED
        if manifest.has_newer_schema:
            return RunMarker.NEWER_VERSION
        if not manifest.complete:
            return RunMarker.INCOMPLETE
        return verdict_marker(manifest)

    @property
    def verdict(self) -> str:
        """The run's outcome in a few words."""
        text_by_marker: dict[RunMarker, str] = {
            RunMarker.DAMAGED: "damaged",
            RunMarker.NEWER_VERSION: "newer version",
            RunMarker.OVER_LIMIT: State.OVER_LIMIT,
            RunMarker.INCOMPLETE: "in progress" if self.in_progress else "aborted",
        }
        if self.manifest is None or self.marker in text_by_marker:
            return text_by_marker[self.marker]
        if self.marker is RunMarker.PASSED and not self.manifest.kind.starts_own_clusters:
            return "passed"
        # Only the reason is shown: the glyph already says the state.
        metrics = self.manifest.listed_metrics
        return clean(metrics.label(metrics.verdict), 80)


def verdict_marker(manifest: Manifest) -> RunMarker:
    """Return the glyph of a complete run."""
    metrics = manifest.listed_metrics
    if not metrics.state:
        return _marker_without_saved_state(manifest)
    if metrics.state == "passed":
        return RunMarker.PASSED
    if metrics.state == "failed":
        return RunMarker.FAILED
    if metrics.state == State.OVER_LIMIT:
        return RunMarker.OVER_LIMIT
    if metrics.state == "marked":  # passed with warnings
        return RunMarker.STOPPED if manifest.stopped_early else RunMarker.WARNING
    # The run was inconclusive. Its `verdict` is the main reason for that.
    return RunMarker.STOPPED if metrics.verdict == Reason.STOPPED_IN_WARMUP else RunMarker.WARNING


def _marker_without_saved_state(manifest: Manifest) -> RunMarker:
    """Infer the glyph from the run's counts and the text of its verdict."""
    metrics = manifest.listed_metrics
    all_requests_failed = bool(metrics.requests) and metrics.failed == metrics.requests
    if metrics.lost or metrics.verdict in _FAILED_VERDICTS or all_requests_failed:
        return RunMarker.FAILED
    if metrics.verdict in _WARNING_VERDICTS:
        return RunMarker.WARNING
    return RunMarker.STOPPED if manifest.stopped_early else RunMarker.PASSED


@dataclass(frozen=True, slots=True)
class RunColumn:
    """A table column. If the table does not fit, those with a low ``drop_priority`` are kept."""

    title: str
    width: int
    drop_priority: int
    cell_text: Callable[[RunRow, int], str]
    """Returns a row's text for the given column width."""
    sort_key: Callable[[RunRow], float | str]
    """Returns a row's sort value: `_NO_VALUE` or an empty string if that is unknown."""
    left_aligned: bool = False
    sorts_ascending_first: bool = False


_NO_VALUE = float("-inf")


_TIME_FORMATS_BY_WIDTH = {19: "%Y-%m-%d %H:%M:%S", 14: "%m-%d %H:%M:%S", 11: "%m-%d %H:%M"}
_DAY_AND_MINUTE_WIDTH = 11


def _start_time_text(row: RunRow, width: int) -> str:
    """Return the longest form that fits. The shortest is the time of today's runs, and the day of older ones."""
    if row.manifest is None:
        return numbers.UNKNOWN_TEXT
    moment = datetime.fromtimestamp(row.manifest.started)
    shortest = "%H:%M" if moment.date() == date.today() else "%m-%d"
    form = next((form for cells, form in _TIME_FORMATS_BY_WIDTH.items() if width >= cells), shortest)
    return f"{moment:{form}}"


def _label_cell(row: RunRow, width: int) -> str:
    return fit(clean(row.manifest.label, 200), width) if row.manifest is not None else ""


def _cluster_cell(row: RunRow, width: int) -> str:
    if row.manifest is None:
        return ""
    name = row.manifest.cluster.name
    if name.startswith(("127.0.0.1:", "localhost:")):
        name = name[name.index(":") :]  # the port, as on a node's card
    return fit(clean(name, 200), width)


def _run_name(row: RunRow, width: int) -> str:
    run = row.manifest
    if run is None:
        return fit(clean(row.id, 80), width)
    name = clean(run.shown_name, 60)

    if row.step_count:  # a series or a suite
        arrow = "▾" if row.is_expanded else "▸"
        commit = clean(run.git_commit[:7]) if row.suite is not None else ""
        detail = commit or f"({row.step_count})"
        whole = f"{arrow} {name} {detail}"
        return whole if cell_len(whole) <= width else fit(f"{arrow} {name}", width)

    if row.series is not None:  # below an expanded row
        if run.suite:
            return fit(f"· {name}", width)
        if setting := step_setting_text(run, row.series):
            name = f"{setting} {name}" if row.series.kind is RunKind.SWEEP else setting
    if run.parent:
        name = f"· {name}"
    return fit(name, width)


def _verdict_cell(row: RunRow, width: int) -> str:
    if row.marker is RunMarker.OVER_LIMIT and width < len(row.verdict):
        return fit("over limit", width)
    return fit(row.verdict, width)


def _metric_column(title: str, width: int, drop_priority: int) -> RunColumn:
    field, _ = METRIC_COLUMNS[title]

    def sort_key(row: RunRow) -> float:
        value = getattr(row.manifest.metrics, field) if row.manifest is not None else None
        return _NO_VALUE if value is None else float(value)

    def cell_text(row: RunRow, _: int) -> str:
        return metric_text(row.manifest, title) if row.manifest is not None else ""

    return RunColumn(title, width, drop_priority, cell_text, sort_key)


def _p50_cell(row: RunRow, _: int) -> str:
    if row.suite is None:
        return "" if row.manifest is None else metric_text(row.manifest, P50_COLUMN)
    return suite_p50_text(row.suite, short=True)


def _p50_cell_among_unlike_suites(row: RunRow, width: int) -> str:
    """Keep ``w`` and ``r`` for the default scenarios. Any other suite names the scenario of its first p50, so that it
    does not look comparable."""
    latencies = [] if row.suite is None else list(row.suite.latencies)
    if all(latency.scenario in _DEFAULT_P50_SCENARIOS for latency in latencies):
        return _p50_cell(row, width)
    return f"{clean(latencies[0].scenario, 40)} {numbers.milliseconds(latencies[0].p50_us)}"


def _stall_cell(row: RunRow, _: int) -> str:
    return "" if row.manifest is None else leading_stall_text(row.manifest)


def _stall_sort_key(row: RunRow) -> float:
    stall = None if row.manifest is None else row.manifest.leading_stall
    return _NO_VALUE if stall is None else stall.seconds


_DEFAULT_P50_SCENARIOS = ("write-1u", "read-1u")
_text_column = partial(RunColumn, left_aligned=True, sorts_ascending_first=True)
MARKER_COLUMN_WIDTH = 3
COLUMNS: tuple[RunColumn, ...] = (
    # title, width, drop priority, and how to get a row's text and sort key
    RunColumn("when", 19, 0, _start_time_text, lambda row: row.started, left_aligned=True),
    _text_column("label", 10, 4, _label_cell, lambda row: _label_cell(row, 200).casefold()),
    _text_column("scenario", 15, 1, _run_name, lambda row: _run_name(replace(row, step_count=0), 80)),
    _text_column("cluster", 8, 3, _cluster_cell, lambda row: _cluster_cell(row, 200)),
    RunColumn(STALL_COLUMN, 7, 1, _stall_cell, _stall_sort_key),
    _metric_column("req/s", 7, 1),
    replace(_metric_column(P50_COLUMN, 7, 1), cell_text=_p50_cell),
    _metric_column("p99 ms", 7, 6),
    _metric_column("failed", 7, 7),
    _metric_column("elections", 9, 10),
    _metric_column("downtime", 9, 5),
    _metric_column("lost", 5, 2),
    _text_column("verdict", 22, 1, _verdict_cell, lambda row: row.verdict),
)
COLUMNS_BY_TITLE = {column.title: column for column in COLUMNS}
_MIN_WIDTHS = {"when": 5, "verdict": 14, "cluster": 10, "label": 10}
"""The columns that can be narrowed, and how far."""
_READABLE_VERDICT_WIDTH = 24
_MINOR_PRIORITY = 5
"""From this drop priority on, a column gets only the room that a readable verdict leaves."""
_MAX_TEXT_WIDTH = 80
_EMPTY_CELLS = frozenset({"", numbers.UNKNOWN_TEXT})
_UNREMARKABLE_PRIORITY = 9
"""The drop priority of a count that is zero in every row, and of the cluster's name if there is only one."""


def columns_for(width: int, rows: Sequence[RunRow] = ()) -> list[tuple[RunColumn, int]]:
    """Return (column, width) of the columns that fit, without those that are empty in all ``rows``."""
    candidates = {column.title: column for column in _columns_fitted_to(rows)}
    min_widths = {
        title: min(column.width, _MIN_WIDTHS.get(title, column.width)) for title, column in candidates.items()
    }
    if rows:
        min_widths["scenario"] = _min_name_width(rows)

    widths: dict[str, int] = {}
    spare = width - MARKER_COLUMN_WIDTH
    for column in sorted(candidates.values(), key=lambda column: column.drop_priority):
        if column.drop_priority >= _MINOR_PRIORITY and "verdict" in widths:
            readable_width = min(candidates["verdict"].width, _READABLE_VERDICT_WIDTH)
            extra = max(min(readable_width - widths["verdict"], spare), 0)
            widths["verdict"] += extra
            spare -= extra
        needed = min_widths[column.title] + 1
        if needed <= spare or not widths:
            widths[column.title] = min_widths[column.title]
            spare -= needed

    # Give what is left back to the narrowed columns. The time gets its seconds and year only if no column is missing.
    for title in ("scenario", "verdict", "cluster", "label"):
        if title in widths:
            extra = max(min(candidates[title].width - widths[title], spare), 0)
            widths[title] += extra
            spare -= extra
    room_for_time = widths["when"] + spare
    if len(widths) < len(candidates):
        room_for_time = min(room_for_time, _DAY_AND_MINUTE_WIDTH)
    widths["when"] = next((cells for cells in _TIME_FORMATS_BY_WIDTH if cells <= room_for_time), widths["when"])
    return [(column, widths[title]) for title, column in candidates.items() if title in widths]


def _min_name_width(rows: Sequence[RunRow]) -> int:
    """Return the width for whole names, without the number of steps or the commit that follows some."""
    widths = [len("scenario")]
    for row in rows:
        name = _run_name(row, _MAX_TEXT_WIDTH)
        widths.append(cell_len(name.rpartition(" ")[0] if row.step_count else name))
    return max(widths)


def _columns_fitted_to(rows: Sequence[RunRow]) -> list[RunColumn]:
    """Return the columns that have a value in these rows, each as wide as its widest cell.

    A column that tells no rows apart, such as ``failed`` with 0 in every row or ``cluster`` with one name, is among the
    first that a narrow table drops. If the suites take their p50 from different scenarios, the cells name those
    scenarios, or the numbers would look comparable.
    """
    if not rows:
        return [column for column in COLUMNS if column.title != STALL_COLUMN]
    are_suites_alike = bool(shared_p50_sources(row.suite for row in rows if row.suite is not None))
    fitted = []
    for column in COLUMNS:
        cell_text = column.cell_text
        if column.title == P50_COLUMN and not are_suites_alike:
            cell_text = _p50_cell_among_unlike_suites
        texts = {cell_text(row, _MAX_TEXT_WIDTH) for row in rows} - _EMPTY_CELLS
        if not texts and column.title != "when":
            continue
        is_unremarkable = texts == {"0"} or (column.title == "cluster" and len(texts) == 1)
        priority = max(column.drop_priority, _UNREMARKABLE_PRIORITY) if is_unremarkable else column.drop_priority
        widest = max(map(cell_len, [column.title, *texts]))
        fitted.append(replace(column, width=widest, drop_priority=priority, cell_text=cell_text))
    return fitted


@dataclass(frozen=True, slots=True)
class SortOrder:
    """The ``column_title`` of the column by which the table is sorted, and the direction."""

    column_title: str = "when"
    descending: bool = True

    def toggled_by(self, title: str) -> SortOrder:
        """Return the order by this column, reversed if the table is already sorted by it."""
        if title == self.column_title:
            return SortOrder(title, not self.descending)
        return SortOrder(title, not COLUMNS_BY_TITLE[title].sorts_ascending_first)

    def sorted(self, rows: Sequence[RunRow]) -> list[RunRow]:
        """Sort the rows, with the newest first among equals. Those without a value come last in both directions."""
        sort_key = COLUMNS_BY_TITLE[self.column_title].sort_key
        with_value = []
        without_value = []
        for row in sorted(rows, key=lambda row: row.started, reverse=True):
            if sort_key(row) in (_NO_VALUE, ""):
                without_value.append(row)
            else:
                with_value.append(row)
        with_value.sort(key=sort_key, reverse=self.descending)
        return with_value + without_value

    @property
    def description(self) -> str:
        if self.column_title == "when":
            return "newest first" if self.descending else "oldest first"
        is_text = COLUMNS_BY_TITLE[self.column_title].sorts_ascending_first
        if is_text:
            direction = "z to a" if self.descending else "a to z"
        else:
            direction = "descending" if self.descending else "ascending"
        return f"by {self.column_title}, {direction}"


def filter_rows(rows: Sequence[RunRow], text: str) -> list[RunRow]:
    """Return the rows that have every word of the text."""
    matching = list(rows)
    for word in text.casefold().split():
        matching = [row for row in matching if word in _searchable_text(row)]
    return matching


def with_steps_folded(rows: Sequence[RunRow], expanded_ids: Collection[str]) -> list[RunRow]:
    """Collapse each series or suite into one row, which is followed by its runs' rows if it is in ``expanded_ids``."""
    rows_by_id = {row.id: row for row in rows}
    steps_by_id = collapsed_steps(row.manifest for row in rows if row.manifest)
    for row in rows:
        if row.suite:
            steps_by_id[row.id] = [run for run in row.suite.runs if run.id in rows_by_id]
    ids_of_steps: set[str] = set()
    for steps in steps_by_id.values():
        ids_of_steps.update(step.id for step in steps)

    shown = []
    for row in rows:
        if row.id in ids_of_steps:
            continue
        steps = steps_by_id.get(row.id, [])
        if not steps:
            shown.append(row)
            continue
        is_expanded = row.id in expanded_ids
        shown.append(replace(row, step_count=len(steps), is_expanded=is_expanded))
        if is_expanded:
            shown += [replace(rows_by_id[step.id], series=row.manifest) for step in steps]
    return shown


def _searchable_text(row: RunRow) -> str:
    run = row.manifest
    texts = [row.id, row.verdict, row.read_error]
    if run is not None:
        texts += [run.label, run.scenario, run.kind, run.tier, run.git_branch, run.git_commit[:10]]
        texts += [run.cluster.name, *run.cluster.nodes]
    return " ".join(texts).casefold()


def details_line(row: RunRow) -> str:
    """Return one line on a run's settings and results, or on why the run can't be read."""
    run = row.manifest
    if run is None:
        return clean(row.read_error or f"{row.id} can't be read", 400)
    contents = step_count_text(run, row.step_count) if row.step_count else ""
    if row.suite is not None:
        contents = numbers.counted(len(row.suite.last_repeats), "scenario")
        if row.suite.latencies:
            contents = f"p50 ms: {suite_p50_text(row.suite)} · {contents}"
    verdict = "" if row.marker is RunMarker.PASSED else row.verdict  # a narrow table has no room for it
    pieces = [verdict, str(run.leading_stall or ""), contents, run.label, run.cluster.name]
    metrics = run.metrics
    if metrics.elections:
        at_least = "≥ " if "elections" in metrics.lower_bounds else ""
        pieces.append(at_least + numbers.counted(metrics.elections, "election", grouped=False))
    if metrics.longest_without_writes_s is not None:
        pieces.append(f"{metric_text(run, 'downtime')} write downtime")
    if metrics.stall is not None and run.leading_stall is None:
        pieces.append(str(metrics.stall))
    pieces += _setup_texts(run)
    if run.has_newer_schema:
        pieces.insert(0, "written by a newer version of this program: what is understood is shown")
    return clean(" · ".join([run.id, *filter(None, pieces)]), 400)


def _setup_texts(run: Manifest) -> list[str]:
    """Return how the run was set up, without what is usual."""
    pieces: list[str] = []
    if run.kind is not RunKind.SCENARIO:
        pieces.append(run.kind)
    if run.users:
        pieces.append(counted(run.users, "user"))
    if run.tier and run.tier != DEFAULT_TIER:
        pieces.append(f"tier {run.tier}")
    if run.rate is not None:
        pieces.append(f"at {numbers.format_target_rate(run.rate)}")
    if run.count is not None:
        pieces.append(f"count {run.count:,}")
    elif run.duration_s is not None:
        pieces.append(f"{run.duration_s:.1f} s")
    if run.repeats > 1:
        pieces.append(f"run {run.repeat} of {run.repeats}")
    if run.entries_before is not None:
        pieces.append(f"{numbers.count(run.entries_before)} keys at start")
    pieces.append(f"{run.git_branch} {commit_name(run) or ''}".strip())
    return pieces
