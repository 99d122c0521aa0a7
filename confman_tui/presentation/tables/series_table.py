"""Tabulates the steps of a series of runs."""

from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.presentation.tables.run_tables import confidence_margin_text
from confman_tui.presentation.tables.table import Table
from confman_tui.results.curve import knee_of
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.series import RunSeries, SeriesPoint
from confman_tui.results.series_text import step_value_text
from confman_tui.results.statistics.repeats import median_of, repetitions_of

_BAR_WIDTH = 14
_PARTIAL_BLOCK_CHARS = " ▏▎▍▌▋▊▉█"


def text_bar(filled_fraction: float, width: int = _BAR_WIDTH) -> str:
    """Draw a horizontal bar in ``width`` cells, to an eighth of a cell."""
    eighths = round(max(0.0, min(1.0, filled_fraction)) * width * 8)
    full_cells, remaining_eighths = divmod(eighths, 8)
    bar = "█" * full_cells
    if remaining_eighths:
        bar += _PARTIAL_BLOCK_CHARS[remaining_eighths]
    return bar.ljust(width)


def metrics_by_step_table(series: RunSeries, scenario: str) -> Table:
    """Tabulate a scenario's steps, with a bar for each one's throughput or, in a key-count sweep, its p50."""
    steps = []
    for point in series.points:
        steps += [(point, result) for result in point.results if result.name == scenario]
    has_repeats = any(result.repeats for _, result in steps)
    knee = knee_of(series)

    varies_keys = series.kind is SeriesKind.ENTRIES
    bar_metric = "p50_us" if varies_keys else "rps"
    bar_title = "p50".ljust(_BAR_WIDTH) if varies_keys else ""
    bar_values = [median_of(result, bar_metric) or 0.0 for _, result in steps]
    longest_bar = max(bar_values, default=0.0)

    heading = [str(series.kind), "req/s"]
    if has_repeats:
        heading.append("± 95 %")
    heading += [bar_title, "p50 ms", "p95 ms", "p99 ms", "max ms", "failed"]
    rows = []
    for (point, result), bar_value in zip(steps, bar_values, strict=True):
        row = [_step_cell(series.kind, point, result, is_knee=point is knee), rate(median_of(result, "rps"))]
        if has_repeats:
            row.append(confidence_margin_text(result, "rps"))
        row.append(text_bar(bar_value / longest_bar if longest_bar else 0.0))
        row += [milliseconds(median_of(result, measure)) for measure in ("p50_us", "p95_us", "p99_us", "max_us")]
        failures = sum(run.failures for run in repetitions_of(result))
        row.append(f"{failures:,}")
        rows.append(row)
    optional = (bar_title, "max ms", "p95 ms", "± 95 %")
    return Table(f"Steps of {scenario}", tuple(heading), rows, optional_columns=optional)


def _step_cell(kind: SeriesKind, point: SeriesPoint, result: ScenarioResult, *, is_knee: bool) -> str:
    """Return the step's value, without a unit that the heading has."""
    if kind is SeriesKind.ENTRIES:
        value = f"{result.entries_before:,}"
    elif kind is SeriesKind.USERS:
        value = f"{point.value:,}"
    else:
        value = step_value_text(kind, point.value)
    if is_knee:
        return f"{value} ◀ knee"
    return f"{value} (stopped)" if result.outcome.stopped_early else value
