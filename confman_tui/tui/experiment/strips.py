"""Draws one metric of an experiment as lines of text: each side's samples as dots, and the interval after each pair."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from textual.content import Content

from confman_tui.ab.model import SIDES, Experiment
from confman_tui.core.text.numbers import plural_s
from confman_tui.presentation.graphs.graph import Axis, log_ceil
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison
from confman_tui.results.comparison.text import change_text, format_value, interval_text, metric_title
from confman_tui.results.statistics.paired_test import MIN_PAIRS
from confman_tui.tui.charts.palette import role_colors
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import clean, fit

_LABEL_WIDTH, _VALUE_WIDTH, _INTERVAL_WIDTH = 4, 10, 20
_MIN_WIDTH_FOR_INTERVAL_TEXT = 66
_AXIS_FACTORS = (1.1, 1.25, 2.0, 4.0, 10.0)
_MIN_SPAN = 0.1
"""The dots' axis covers at least this share of their value, so that a tiny difference does not look large."""


def _strip_width(width: int) -> int:
    """Return an odd number of columns, so that zero has the middle one."""
    right = _VALUE_WIDTH + (_INTERVAL_WIDTH if width >= _MIN_WIDTH_FOR_INTERVAL_TEXT else 0)
    return max(11, width - _LABEL_WIDTH - right - 1) | 1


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
    heading = _heading(f"{load} · {metric_title(metric)} of each sample", width, theme)
    known = [
        (one.side, value) for one in experiment.samples if (value := one.values_of(load).get(metric.name)) is not None
    ]
    if not known:
        return [heading, Content.assemble(("no sample yet", theme.dim))]
    low, high = min(value for _, value in known), max(value for _, value in known)
    padding = max(0.05 * (high - low), (_MIN_SPAN * high - (high - low)) / 2) or 1.0
    axis, columns = Axis(max(0.0, low - padding), high + padding), _strip_width(width)
    lines, colours = [heading], role_colors(theme.dark)
    for side, role in zip(SIDES, ("before", "after"), strict=True):
        dots = Counter(_column(axis, value, columns) for own, value in known if own == side)
        cells = [
            ("●" if dots[at] == 1 else str(min(dots[at], 9)), f"bold {colours[role]}") if dots[at] else ("·", theme.dim)
            for at in range(columns)
        ]
        count = f" {dots.total()} sample{plural_s(dots.total())}"
        lines.append(Content.assemble((side.ljust(_LABEL_WIDTH), f"bold {colours[role]}"), *cells, (count, theme.dim)))
    low_text, middle_text, high_text = (
        format_value(value, metric.unit) for value in (axis.low, (axis.low + axis.high) / 2, axis.high)
    )
    return [*lines, _axis_line((low_text, middle_text, high_text), columns, theme)]


def narrowing_intervals(steps: Sequence[MetricComparison], width: int, theme: ThemeStyles) -> list[Content]:
    """Return a row for each of a metric's comparisons, oldest first: its change and interval around a line at zero."""
    heading = _heading("B against A, with the 95 % interval, by number of pairs", width, theme)
    shown = [(one, one.change_low, one.change_high) for one in steps]
    known = [(one, low, high) for one, low, high in shown if low is not None and high is not None]
    if not known:
        return [heading, Content.assemble((f"an interval needs {MIN_PAIRS} pairs", theme.dim))]
    latest, low, high = known[-1]
    axis, columns = _change_axis(latest.metric, low, high), _strip_width(width)
    lines, tones = [heading], {ComparisonVerdict.BETTER: theme.good, ComparisonVerdict.WORSE: theme.alarm}
    for one, low, high in known:
        style = tones.get(one.verdict, theme.text) if one is latest else theme.dim
        text = change_text(one).rjust(_VALUE_WIDTH)
        text += interval_text(one).rjust(_INTERVAL_WIDTH) if width >= _MIN_WIDTH_FOR_INTERVAL_TEXT else ""
        bar = _interval_bar(axis, (1 + low, 1 + (one.change or 0.0), 1 + high), columns)
        lines.append(Content.assemble((str(len(one.old_values)).ljust(_LABEL_WIDTH), theme.dim), (bar + text, style)))
    unit = "%" if latest.metric.is_relative else "points"
    ends = ("worse", "better") if latest.metric.more_is_better else ("better", "worse")
    labels = f"{100 * (axis.low - 1):+.3g} {unit} {ends[0]}", "0", f"{ends[1]} {100 * (axis.high - 1):+.3g} {unit}"
    return [*lines, _axis_line(labels, columns, theme)]


def _change_axis(metric: ComparedMetric, low: float, high: float) -> Axis:
    """Return an axis of 1 + change with room around this interval. Halving and doubling lie equally far from 1."""
    if not metric.is_relative:
        limit = log_ceil(max(-1.5 * low, 1.5 * high, 5 * metric.min_change))
        return Axis(1 - limit, 1 + limit)
    needed = max(1 + high, 1 / max(1 + low, 0.01)) ** 1.5
    factor = next((one for one in _AXIS_FACTORS if one >= needed), _AXIS_FACTORS[-1])
    return Axis(1 / factor, factor, log=True)


def _interval_bar(axis: Axis, interval: tuple[float, float, float], columns: int) -> str:
    """Draw an interval's (low, middle, high); an arrow marks an end beyond the axis."""
    first, middle, last = (_column(axis, value, columns) for value in interval)
    cells = ["─" if first <= at <= last else " " for at in range(columns)]
    cells[first], cells[last] = "◀" if interval[0] < axis.low else "├", "▶" if interval[2] > axis.high else "┤"
    cells[columns // 2] = "┼" if first <= columns // 2 <= last else "│"
    cells[middle] = "●"
    return "".join(cells)
