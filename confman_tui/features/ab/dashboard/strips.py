"""Draws one metric of an ``ab`` experiment as "strips": lines of text with a label, a horizontal axis, and a value.

An experiment compares two builds or settings, its *sides* A and B. A *sample* is one measurement of one side, and a
*pair* is a sample of each. `sample_dots` shows each sample:

    A   ···●··2·●··········· 4 samples
    B   ···········●●··●·●·· 4 samples

`narrowing_intervals` shows how B's change and its confidence interval developed with the number of pairs:

    3      ├──────┼───●──────┤
    4             │ ├──●───┤
"""

from collections import Counter
from collections.abc import Sequence

from textual.content import Content

from confman_tui.core.text.numbers import plural_s
from confman_tui.features.ab.model import SIDES, Experiment
from confman_tui.presentation.graphs.graph import Axis, log_ceil
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison
from confman_tui.results.comparison.text import change_text, format_value, interval_text, metric_title
from confman_tui.results.statistics.paired_test import MIN_PAIRS
from confman_tui.tui.charts.palette import role_colors
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import clean, fit

_LABEL_WIDTH = 4
_VALUE_WIDTH = 10
_INTERVAL_WIDTH = 20
_MIN_WIDTH_FOR_INTERVAL_TEXT = 66
_AXIS_FACTORS = (1.1, 1.25, 2.0, 4.0, 10.0)
"""How far the axis of a relative change can reach: from 1 / factor to the factor."""
_MIN_SPAN = 0.1
"""The dots' axis covers at least this share of their value, so that a tiny difference does not look large."""


def _strip_width(width: int) -> int:
    """Return an odd number of columns, so that zero has the middle one."""
    texts_width = _LABEL_WIDTH + _VALUE_WIDTH
    if width >= _MIN_WIDTH_FOR_INTERVAL_TEXT:
        texts_width += _INTERVAL_WIDTH
    columns = max(11, width - texts_width - 1)
    return columns if columns % 2 else columns + 1


def _column(axis: Axis, value: float, columns: int) -> int:
    return round(axis.position(value) * (columns - 1))


def _heading(text: str, width: int, theme: ThemeStyles) -> Content:
    return Content.assemble((fit(clean(text), width), f"bold {theme.accent}"))


def _axis_line(labels: tuple[str, str, str], columns: int, theme: ThemeStyles) -> Content:
    left, middle, right = labels
    half = (columns - len(middle)) // 2
    text = left.ljust(half) + middle + right.rjust(columns - half - len(middle))
    return Content.assemble((" " * _LABEL_WIDTH + text, theme.dim))


def sample_dots(
    experiment: Experiment, load: str, metric: ComparedMetric, width: int, theme: ThemeStyles
) -> list[Content]:
    """Return a row for each side with a dot for each sample; a digit counts the samples in one column."""
    lines = [_heading(f"{load} · {metric_title(metric)} of each sample", width, theme)]
    sides_and_values = []
    for sample in experiment.samples:
        value = sample.values_of(load).get(metric.name)
        if value is not None:
            sides_and_values.append((sample.side, value))
    if not sides_and_values:
        lines.append(Content.assemble(("no sample yet", theme.dim)))
        return lines

    axis = _sample_axis([value for _, value in sides_and_values])
    columns = _strip_width(width)
    colours = role_colors(theme.dark)
    for side, role in zip(SIDES, ("before", "after"), strict=True):
        values = [value for own_side, value in sides_and_values if own_side == side]
        samples_by_column = Counter(_column(axis, value, columns) for value in values)
        style = f"bold {colours[role]}"
        cells = [_dot(samples_by_column[column], style, theme) for column in range(columns)]
        count = f" {len(values)} sample{plural_s(len(values))}"
        lines.append(Content.assemble((side.ljust(_LABEL_WIDTH), style), *cells, (count, theme.dim)))

    labels = (
        format_value(axis.low, metric.unit),
        format_value((axis.low + axis.high) / 2, metric.unit),
        format_value(axis.high, metric.unit),
    )
    lines.append(_axis_line(labels, columns, theme))
    return lines


def _sample_axis(values: Sequence[float]) -> Axis:
    low = min(values)
    high = max(values)
    spread = high - low
    padding_for_min_span = (_MIN_SPAN * high - spread) / 2
    padding = max(0.05 * spread, padding_for_min_span) or 1.0
    return Axis(max(0.0, low - padding), high + padding)


def _dot(samples: int, style: str, theme: ThemeStyles) -> tuple[str, str]:
    """Return the glyph and style of a column with this many samples."""
    if samples == 0:
        return "·", theme.dim
    if samples == 1:
        return "●", style
    return str(min(samples, 9)), style


def narrowing_intervals(steps: Sequence[MetricComparison], width: int, theme: ThemeStyles) -> list[Content]:
    """Return a row for each of a metric's comparisons, oldest first: its change and interval around a line at zero."""
    lines = [_heading("B against A, with the 95 % interval, by number of pairs", width, theme)]
    intervals = []
    for step in steps:
        if step.change_low is not None and step.change_high is not None:
            intervals.append((step, step.change_low, step.change_high))
    if not intervals:
        lines.append(Content.assemble((f"an interval needs {MIN_PAIRS} pairs", theme.dim)))
        return lines

    latest, latest_low, latest_high = intervals[-1]
    axis = _change_axis(latest.metric, latest_low, latest_high)
    columns = _strip_width(width)
    style_by_verdict = {ComparisonVerdict.BETTER: theme.good, ComparisonVerdict.WORSE: theme.alarm}
    latest_style = style_by_verdict.get(latest.verdict, theme.text)
    for step, low, high in intervals:
        pairs = str(len(step.old_values)).ljust(_LABEL_WIDTH)
        text = _interval_bar(axis, 1 + low, 1 + (step.change or 0.0), 1 + high, columns)
        text += change_text(step).rjust(_VALUE_WIDTH)
        if width >= _MIN_WIDTH_FOR_INTERVAL_TEXT:
            text += interval_text(step).rjust(_INTERVAL_WIDTH)
        style = latest_style if step is latest else theme.dim
        lines.append(Content.assemble((pairs, theme.dim), (text, style)))

    lines.append(_axis_line(_change_labels(latest.metric, axis), columns, theme))
    return lines


def _change_labels(metric: ComparedMetric, axis: Axis) -> tuple[str, str, str]:
    """Return the labels for the left end, the middle and the right end of a `_change_axis`."""
    unit = "%" if metric.is_relative else "points"
    lowest = f"{100 * (axis.low - 1):+.3g} {unit}"
    highest = f"{100 * (axis.high - 1):+.3g} {unit}"
    if metric.more_is_better:
        return f"{lowest} worse", "0", f"better {highest}"
    return f"{lowest} better", "0", f"worse {highest}"


def _change_axis(metric: ComparedMetric, low: float, high: float) -> Axis:
    """Return an axis of 1 + change with room around this interval. Halving and doubling lie equally far from 1."""
    if not metric.is_relative:
        limit = log_ceil(max(-1.5 * low, 1.5 * high, 5 * metric.min_change))
        return Axis(1 - limit, 1 + limit)
    factor_up = 1 + high
    factor_down = 1 / max(1 + low, 0.01)
    needed = max(factor_up, factor_down) ** 1.5  # half as far again, on a logarithmic axis
    factor = next((factor for factor in _AXIS_FACTORS if factor >= needed), _AXIS_FACTORS[-1])
    return Axis(1 / factor, factor, log=True)


def _interval_bar(axis: Axis, low: float, estimate: float, high: float, columns: int) -> str:
    """Draw an interval, its estimate and the line at zero. An arrow marks an end beyond the axis."""
    first = _column(axis, low, columns)
    last = _column(axis, high, columns)
    zero = columns // 2
    cells = ["─" if first <= column <= last else " " for column in range(columns)]
    cells[first] = "◀" if low < axis.low else "├"
    cells[last] = "▶" if high > axis.high else "┤"
    cells[zero] = "┼" if first <= zero <= last else "│"
    cells[_column(axis, estimate, columns)] = "●"
    return "".join(cells)
