"""Formats the values, changes and summaries of comparisons, for tables, headlines and JSON.

A `RunComparison` compares the old and the new runs of one scenario. Each of its *rows* is a `MetricComparison`. Besides
better, worse and no difference, a row's verdict can be:

- *undecided*: the runs are too few or too unlike to decide;
- *withheld*: something other than the change, such as failed requests, can explain the difference or hide one.
"""

from collections.abc import Callable, Iterable, Sequence
from datetime import datetime
from itertools import chain
from math import inf, log
from typing import NamedTuple

from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import plural_s, three_digits
from confman_tui.results.comparison.conditions import LARGE_FACTOR
from confman_tui.results.comparison.model import (
    SMALL_CHANGE,
    UNDECIDED_VERDICTS,
    WITHHELD_VERDICTS,
    ComparedMetric,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    RunComparison,
    Side,
)
from confman_tui.results.comparison.withheld import failing_side

DISPLAY_UNITS = {
    ComparisonUnit.PER_SECOND: "req/s",
    ComparisonUnit.MICROSECONDS: "ms",
    ComparisonUnit.SECONDS: "s",
    ComparisonUnit.SHARE: "%",
    ComparisonUnit.BYTES: "MB",
    ComparisonUnit.RATIO: "B",
}
DISPLAY_DIVISORS = {ComparisonUnit.MICROSECONDS: 1000, ComparisonUnit.SHARE: 0.01, ComparisonUnit.BYTES: 1024**2}
"""What a value is divided by to get its display unit, if that differs."""
_MAIN_METRICS = ("rps", "p50_us", "p99_us", "without_writes_s", "client_stall_s")
_HEADLINE_METRICS = ("capacity_rps", "without_writes_s", "rps", "failed", "p99_us", "p50_us", "client_stall_s")
"""The order in which a headline prefers to name metrics."""
_MAX_MAIN_CHANGES = 2
LEGEND = (
    "throughput: means, with Welch's interval; other metrics: medians, with the Mann-Whitney interval",
    "better, worse: significant at 5 %, corrected for the number of metrics, and a change of at least 5 % (tail "
    "latency, elections), 1 % (throughput, median) or 0.1 % of the requests (failures); otherwise the interval is "
    "extended to 0",
)
_BAND_LEGEND = (
    f"better, worse without a test: outside the noise, which is {LARGE_FACTOR:g}× for single runs, less for warm "
    "writes and for repeats whose ranges are apart, and more if something else could have slowed a side"
)
MIXED_ANSWER = "partly worse, partly better"
_CHANGED = (ComparisonVerdict.BETTER, ComparisonVerdict.WORSE)
NOT_COMPARABLE_WARNING = "NOT COMPARABLE, compared anyway"


class _ScenarioRow(NamedTuple):
    """One metric of one scenario."""

    comparison: RunComparison
    row: MetricComparison


def metric_title(metric: ComparedMetric) -> str:
    return f"{metric.label} {DISPLAY_UNITS[metric.unit]}"


def format_value(value: float | None, unit: ComparisonUnit) -> str:
    """Format a value in its display unit, without naming the unit; ``-`` for None."""
    if value:
        value /= DISPLAY_DIVISORS.get(unit, 1)
    return three_digits(value)


def value_texts(compared: MetricComparison) -> tuple[str, str]:
    """Format the old and the new value, and mark a lower bound."""
    old = format_value(compared.old, compared.metric.unit)
    new = format_value(compared.new, compared.metric.unit)
    if compared.old_is_lower_bound:
        old = f"≥ {old}"
    if compared.new_is_lower_bound:
        new = f"≥ {new}"
    return old, new


def change_text(compared: MetricComparison) -> str:
    change = compared.change
    if change is None:
        return "from 0" if compared.shift else "-"
    return _signed_percent(change) + (" %" if compared.metric.is_relative else " points")


def interval_text(compared: MetricComparison) -> str:
    low = compared.change_low
    high = compared.change_high
    if low is None or high is None:
        return "-"
    if not compared.metric.is_relative:  # a share moves by 100 points at most
        low = max(low, -1.0)
        high = min(high, 1.0)
    return f"{_signed_percent(low)} … {_signed_percent(high)}" + (" %" if compared.metric.is_relative else " points")


def _signed_percent(share: float) -> str:
    percent = share * 100
    if percent == 0:
        return "0.0"
    if abs(percent) >= 1000:
        return f"{percent:+,.0f}"
    if abs(percent) >= 0.95:
        return f"{percent:+,.1f}"
    return f"{percent:+,.2f}"


def overall_verdict(comparisons: Sequence[RunComparison]) -> str:
    """Return one verdict over all scenarios and metrics, such as ``worse``."""
    verdicts = {row.verdict for row in _all_rows(comparisons)}
    if verdicts.issuperset(_CHANGED):
        return MIXED_ANSWER
    by_precedence = (*_CHANGED, *UNDECIDED_VERDICTS, *WITHHELD_VERDICTS, ComparisonVerdict.NO_DIFFERENCE)
    return next((verdict for verdict in by_precedence if verdict in verdicts), "not compared")


def _all_rows(comparisons: Sequence[RunComparison]) -> Iterable[MetricComparison]:
    return chain.from_iterable(comparison.metrics for comparison in comparisons)


def where_text(comparison: RunComparison, comparisons: Sequence[RunComparison]) -> str:
    """Name the scenario, unless it is the only one."""
    return f" in {comparison.title}" if len(comparisons) > 1 else ""


def more_failures_text(comparisons: Sequence[RunComparison]) -> str:
    """Name the largest clear rise in failed requests or, without any, the largest fall; else return nothing."""
    rises = []
    falls = []
    for comparison in comparisons:
        side = failing_side(comparison.metrics)
        failed = comparison.metric("failed")
        if failed is None:
            continue
        if side == "new":
            rises.append(_ScenarioRow(comparison, failed))
        elif side == "old":
            falls.append(_ScenarioRow(comparison, failed))
    if not rises and not falls:
        return ""
    largest = max(rises or falls, key=lambda candidate: abs(candidate.row.shift or 0.0))
    old, new = value_texts(largest.row)
    verb = "rose" if rises else "fell"
    return f"failed requests {verb} from {old} to {new} %{where_text(largest.comparison, comparisons)}"


def main_change_texts(
    comparisons: Sequence[RunComparison], matters: Callable[[ComparedMetric], bool] = lambda metric: True
) -> list[str]:
    """Return up to two changes for a headline, such as ``throughput -81.0 %``. Only a metric that ``matters`` is named.

    If some are worse and some better, the first of each is named. If none is either, changes without a verdict are.
    """
    worse = []
    better = []
    any_verdict = []
    for comparison, row in _headline_candidates(comparisons, matters):
        text = f"{row.metric.label} {change_text(row)}{where_text(comparison, comparisons)}"
        if row.verdict is ComparisonVerdict.WORSE:
            worse.append(text)
        elif row.verdict is ComparisonVerdict.BETTER:
            better.append(text)
        if row.change:
            any_verdict.append(text)
    if worse and better:
        return [worse[0], f"but {better[0]}"]
    return (worse or better or any_verdict)[:_MAX_MAIN_CHANGES]


def _headline_candidates(
    comparisons: Sequence[RunComparison], matters: Callable[[ComparedMetric], bool]
) -> list[_ScenarioRow]:
    """Return the rows that a headline may name, in the order of `_HEADLINE_METRICS`. Among several scenarios, a
    metric's largest change comes first, except that a change for the worse in the first metric leads."""
    candidates = []
    for comparison in comparisons:
        candidates += [_ScenarioRow(comparison, row) for row in _telling_rows(comparison) if matters(row.metric)]
    if len(comparisons) == 1 or not candidates:
        return sorted(candidates, key=_rank_of)

    candidates.sort(key=lambda candidate: (_rank_of(candidate), -_size_of_change(candidate.row)))
    first_metric = candidates[0].row.metric
    for index, candidate in enumerate(candidates):
        if candidate.row.metric == first_metric and _points_to_worse(candidate.row):
            candidates.insert(0, candidates.pop(index))
            break
    return candidates


def _telling_rows(comparison: RunComparison) -> list[MetricComparison]:
    """Return the rows that a headline may name. If one side had clearly more failures, `more_failures_text` says so,
    and further metrics are named only if they are better or worse."""
    if failing_side(comparison.metrics) is None:
        return [row for row in comparison.metrics if row.verdict not in WITHHELD_VERDICTS]
    return [row for row in comparison.metrics if row.verdict in _CHANGED and row.metric.name != "failed"]


def _rank_of(candidate: _ScenarioRow) -> int:
    """Return the metric's place in `_HEADLINE_METRICS`. If think time or a fixed rate caps the throughput, a change
    shows in p50 instead, so these two swap places."""
    comparison, row = candidate
    name = row.metric.name
    if comparison.is_capped(row):
        name = "p50_us"
    elif name.endswith("p50_us") and any(comparison.is_capped(other) for other in comparison.metrics):
        name = "rps"
    return _HEADLINE_METRICS.index(name) if name in _HEADLINE_METRICS else len(_HEADLINE_METRICS)


def _points_to_worse(compared: MetricComparison) -> bool:
    """Return whether the change is not small and has the bad direction, whatever its verdict."""
    is_large = _size_of_change(compared) >= SMALL_CHANGE
    return is_large and compared.metric.verdict_on(compared.shift or 0.0) is ComparisonVerdict.WORSE


def _size_of_change(compared: MetricComparison) -> float:
    """Return a size by which half as much is as large a change as twice as much."""
    change = compared.change
    if change is None:
        return inf if compared.shift else 0.0
    if not compared.metric.is_relative:
        return abs(change)
    return abs(log(1 + change)) if change > -1 else inf


def legend_lines(comparisons: Sequence[RunComparison]) -> list[str]:
    """Explain how the verdicts of these comparisons were reached."""
    lines: list[str] = []
    if any(comparison.is_tested for comparison in comparisons):
        lines += LEGEND
    if any(row.ratio for row in _all_rows(comparisons)):
        lines.append(_BAND_LEGEND)
    return lines


def _common_verdict(comparison: RunComparison) -> ComparisonVerdict | None:
    verdicts = {row.verdict for row in comparison.metrics}
    return verdicts.pop() if len(verdicts) == 1 else None


def is_undecided(comparison: RunComparison) -> bool:
    """Return whether no metric could be decided, all for the same reason."""
    return _common_verdict(comparison) in UNDECIDED_VERDICTS


def has_other_key_counts(comparison: RunComparison) -> bool:
    return _common_verdict(comparison) is ComparisonVerdict.KEYS_DIFFER


def key_counts_text(comparison: RunComparison) -> str:
    return f"{comparison.old.entries_before:,.0f}→{comparison.new.entries_before:,.0f}"


def summary_line(comparison: RunComparison, *, with_changes: bool = True) -> str:
    """Name the metrics by their verdict; ``with_changes`` is for where no table has the numbers."""
    if is_undecided(comparison):
        parts = []
        if with_changes:
            main = [row for row in comparison.metrics if row.metric.name in _MAIN_METRICS] or comparison.metrics[:3]
            parts.append(_listed(main, with_changes=True))
        parts.append(_why_undecided_text(comparison))
    else:
        parts = _verdict_texts(comparison, with_changes=with_changes) or ["nothing to compare"]
        parts += _only_tail_changed_texts(comparison)
    return f"{comparison.name}: {'; '.join(parts)}"


def _listed(rows: Iterable[MetricComparison], *, with_changes: bool) -> str:
    if with_changes:
        return ", ".join(f"{row.metric.label} {change_text(row)}" for row in rows)
    return ", ".join(row.metric.label for row in rows)


def _why_undecided_text(comparison: RunComparison) -> str:
    verdict = _common_verdict(comparison)
    if has_other_key_counts(comparison):
        return f"no verdict, {verdict}: {key_counts_text(comparison)}"
    if verdict is not ComparisonVerdict.TOO_FEW:
        return str(verdict)
    is_experiment = comparison.old.sample_kind == "sample"  # that of ``ab``, which runs the sides in pairs
    return "too few pairs to say" if is_experiment else "too few runs to tell"


def _verdict_texts(comparison: RunComparison, *, with_changes: bool) -> list[str]:
    """Name the metrics that are worse or better, the main ones first, and count those of each other verdict."""
    texts = []
    for verdict in (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER):
        rows = sorted(comparison.metrics_with_verdict(verdict), key=lambda row: row.metric.name not in _MAIN_METRICS)
        if rows:
            texts.append(f"{verdict}: {_listed(rows, with_changes=with_changes)}")
    total = len(comparison.metrics)
    for verdict in (ComparisonVerdict.NO_DIFFERENCE, *UNDECIDED_VERDICTS, *WITHHELD_VERDICTS):
        count = len(comparison.metrics_with_verdict(verdict))
        if count:
            texts.append(str(verdict) if count == total else f"{verdict} in {count} of {total}")
    return texts


def _only_tail_changed_texts(comparison: RunComparison) -> list[str]:
    texts = []
    for prefix, median_label in (("", "the median"), ("reads_", "reads median"), ("writes_", "writes median")):
        median = comparison.metric(f"{prefix}p50_us")
        if median is None or median.verdict is not ComparisonVerdict.NO_DIFFERENCE:
            continue
        tails = [comparison.metric(f"{prefix}{name}_us") for name in ("p95", "p99", "p999")]
        if any(tail is not None and tail.verdict in _CHANGED for tail in tails):
            texts.append(f"{median_label} shows no difference, the tail does")
    return texts


def side_text(side_name: str, side: Side) -> str:
    """Describe the old or the new runs of a comparison: their title, number, start time and initial key count."""
    when = datetime.fromtimestamp(side.started).strftime("%Y-%m-%d %H:%M")
    runs = f"{side.runs} {side.sample_kind}{plural_s(side.runs)}"
    if 0 < side.samples < side.runs:
        runs += f" ({side.samples} sample{plural_s(side.samples)})"
    entries = "" if side.entries_before is None else f", {side.entries_before:,.0f} keys at start"
    return f"{side_name}: {one_line(side.title, 120)}, {runs} from {when}{entries}"


def worse_metrics_text(comparisons: Sequence[RunComparison]) -> str:
    texts = []
    for comparison in comparisons:
        if comparison.is_worse:
            worse = comparison.metrics_with_verdict(ComparisonVerdict.WORSE)
            texts.append(f"{comparison.title}: {_listed(worse, with_changes=False)}")
    return "; ".join(texts)


def side_lines(comparison: RunComparison) -> list[str]:
    return [side_text("old", comparison.old), side_text("new", comparison.new)]
