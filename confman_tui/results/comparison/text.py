"""Words comparisons: values, changes and summaries, which JSON has too."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from datetime import datetime
from math import inf, log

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
from confman_tui.results.formatting import one_line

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
_MAX_MAIN_CHANGES = 2
LEGEND = (
    "throughput: means, with Welch's interval; other metrics: medians, with the Mann-Whitney interval",
    "better, worse: significant at 5 %, corrected for the number of metrics, and a change of at least 5 % (tail "
    "latency, elections), 1 % (throughput, median) or 0.1 % of the requests (failures); otherwise the interval is "
    "extended to 0",
)
_BAND_LEGEND = (
    f"better, worse without a test: outside the noise, which is {LARGE_FACTOR:g}× for single runs, less for repeats "
    "whose ranges are apart, and more if something else could have slowed a side"
)
MIXED_ANSWER = "partly worse, partly better"
_CHANGED = (ComparisonVerdict.BETTER, ComparisonVerdict.WORSE)
NOT_COMPARABLE_WARNING = "NOT COMPARABLE, compared anyway"


def metric_title(metric: ComparedMetric) -> str:
    return f"{metric.label} {DISPLAY_UNITS[metric.unit]}"


def format_value(value: float | None, unit: ComparisonUnit) -> str:
    """Format a value in its display unit, without naming the unit; ``-`` for None."""
    return three_digits(value and value / DISPLAY_DIVISORS.get(unit, 1))


def value_texts(compared: MetricComparison) -> tuple[str, str]:
    """Format the old and the new value, and mark a lower bound."""
    old = format_value(compared.old, compared.metric.unit)
    new = format_value(compared.new, compared.metric.unit)
    return f"≥ {old}" if compared.old_is_lower_bound else old, f"≥ {new}" if compared.new_is_lower_bound else new


def change_text(compared: MetricComparison, *, points_unit: str = " points") -> str:
    change = compared.change
    if change is None:
        return "from 0" if compared.shift else "-"
    return _signed_percent(change) + (" %" if compared.metric.is_relative else points_unit)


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
    value = share * 100
    digits = 0 if abs(value) >= 1000 else 1 if abs(value) >= 0.95 or value == 0 else 2
    text = f"{value:+,.{digits}f}"
    return text if value else "0.0"


def overall_verdict(comparisons: Sequence[RunComparison]) -> str:
    """Return one verdict over all scenarios and metrics, such as ``worse``."""
    found = {metric.verdict for one in comparisons for metric in one.metrics}
    if found.issuperset(_CHANGED):
        return MIXED_ANSWER
    by_precedence = (*_CHANGED, *UNDECIDED_VERDICTS, *WITHHELD_VERDICTS, ComparisonVerdict.NO_DIFFERENCE)
    return next((verdict for verdict in by_precedence if verdict in found), "not compared")


def more_failures_text(comparisons: Sequence[RunComparison]) -> str:
    """Name the largest clear rise in failed requests or, without any, the largest fall; else return nothing."""
    found = [
        (comparison, side, failed)
        for comparison in comparisons
        if (side := failing_side(comparison.metrics)) and (failed := comparison.metric("failed"))
    ]
    if not found:
        return ""
    comparison, side, failed = max(found, key=lambda item: (item[1] == "new", abs(item[2].shift or 0.0)))
    old, new = value_texts(failed)
    where = f" in {comparison.title}" if len(comparisons) > 1 else ""
    return f"failed requests {'rose' if side == 'new' else 'fell'} from {old} to {new} %{where}"


def main_change_texts(
    comparisons: Sequence[RunComparison], matters: Callable[[ComparedMetric], bool] = lambda metric: True
) -> list[str]:
    """Return the first changes for the worse and for the better, such as ``throughput -81.0 %``; without any, those of
    the first main metrics. Of several scenarios, the largest changes are named, and among them the worst. Only a metric
    that ``matters`` is named."""
    rows = [(comparison, row) for comparison in comparisons for row in _telling_rows(comparison) if matters(row.metric)]
    rows.sort(key=lambda pair: _rank_of(*pair))
    if rows and len(comparisons) > 1:
        rows.sort(key=lambda pair: (_rank_of(*pair), -_size_of_change(pair[1])))
        first_metric = rows[0][1].metric
        worst = next((pair for pair in rows if pair[1].metric == first_metric and _points_to_worse(pair[1])), None)
        rows.sort(key=lambda pair: pair is not worst)

    def text(comparison: RunComparison, row: MetricComparison) -> str:
        where = f" in {comparison.title}" if len(comparisons) > 1 else ""
        return f"{row.metric.label} {change_text(row)}{where}"

    worse, better = (
        [text(comparison, row) for comparison, row in rows if row.verdict is verdict]
        for verdict in (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER)
    )
    if worse and better:
        return [worse[0], f"but {better[0]}"]
    unchanged = [text(comparison, row) for comparison, row in rows if row.change]
    return (worse or better or unchanged)[:_MAX_MAIN_CHANGES]


def _telling_rows(comparison: RunComparison) -> list[MetricComparison]:
    """Return the metrics that a headline may name. Where failures differ, which it says, they need a verdict."""
    if failing_side(comparison.metrics) is None:
        return [row for row in comparison.metrics if row.verdict not in WITHHELD_VERDICTS]
    return [row for row in comparison.metrics if row.verdict in _CHANGED and row.metric.name != "failed"]


def _rank_of(comparison: RunComparison, row: MetricComparison) -> int:
    """Where the load caps throughput, the p50 takes its place."""
    name = row.metric.name
    if comparison.is_capped(row):
        name = "p50_us"
    elif name.endswith("p50_us") and any(map(comparison.is_capped, comparison.metrics)):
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
    lines = list(LEGEND) if any(one.is_tested for one in comparisons) else []
    if any(row.ratio for comparison in comparisons for row in comparison.metrics):
        lines.append(_BAND_LEGEND)
    return lines


def _common_verdict(comparison: RunComparison) -> ComparisonVerdict | None:
    found = {one.verdict for one in comparison.metrics}
    return found.pop() if len(found) == 1 else None


def is_undecided(comparison: RunComparison) -> bool:
    """Return whether no metric could be decided, all for the same reason."""
    return _common_verdict(comparison) in UNDECIDED_VERDICTS


def has_other_key_counts(comparison: RunComparison) -> bool:
    return _common_verdict(comparison) is ComparisonVerdict.KEYS_DIFFER


def key_counts_text(comparison: RunComparison) -> str:
    return f"{comparison.old.entries_before:,.0f}→{comparison.new.entries_before:,.0f}"


def summary_line(comparison: RunComparison, *, with_changes: bool = True) -> str:
    """Name the metrics by their verdict; ``with_changes`` is for where no table has the numbers."""

    def listed(rows: Iterable[MetricComparison]) -> str:
        return ", ".join(f"{row.metric.label} {change_text(row)}" if with_changes else row.metric.label for row in rows)

    if (common := _common_verdict(comparison)) in UNDECIDED_VERDICTS:
        main = [row for row in comparison.metrics if row.metric.name in _MAIN_METRICS] or comparison.metrics[:3]
        changes = f"{listed(main)}; " if with_changes else ""
        too_few = "too few pairs to say" if comparison.old.sample_kind == "sample" else "too few runs to tell"
        if has_other_key_counts(comparison):
            return f"{comparison.name}: {changes}no verdict, {common}: {key_counts_text(comparison)}"
        return f"{comparison.name}: {changes}{too_few if common is ComparisonVerdict.TOO_FEW else common}"
    parts = []
    for verdict in (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER):
        if rows := comparison.metrics_with_verdict(verdict):
            parts.append(f"{verdict}: {listed(sorted(rows, key=lambda row: row.metric.name not in _MAIN_METRICS))}")
    for verdict in (ComparisonVerdict.NO_DIFFERENCE, *UNDECIDED_VERDICTS, *WITHHELD_VERDICTS):
        if count := len(comparison.metrics_with_verdict(verdict)):
            whole = count == len(comparison.metrics)
            parts.append(f"{verdict}{'' if whole else f' in {count} of {len(comparison.metrics)}'}")
    return f"{comparison.name}: {'; '.join(parts) or 'nothing to compare'}{_only_tail_latency_changed_note(comparison)}"


def _only_tail_latency_changed_note(comparison: RunComparison) -> str:
    found = []
    for prefix, median in (("", "the median"), ("reads_", "reads median"), ("writes_", "writes median")):
        middle = comparison.metric(f"{prefix}p50_us")
        tails = filter(None, (comparison.metric(f"{prefix}{name}_us") for name in ("p95", "p99", "p999")))
        tail = any(one.verdict in (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER) for one in tails)
        if middle is not None and middle.verdict is ComparisonVerdict.NO_DIFFERENCE and tail:
            found.append(f"{median} shows no difference, the tail does")
    return "".join(f"; {text}" for text in found)


def side_text(side_name: str, side: Side) -> str:
    """Describe the old or the new runs of a comparison: their title, number, start time and initial key count."""
    when = datetime.fromtimestamp(side.started).strftime("%Y-%m-%d %H:%M")
    runs = f"{side.runs} {side.sample_kind}{plural_s(side.runs)}"
    if 0 < side.samples < side.runs:
        runs += f" ({side.samples} sample{plural_s(side.samples)})"
    entries = "" if side.entries_before is None else f", {side.entries_before:,.0f} keys at start"
    return f"{side_name}: {one_line(side.title, 120)}, {runs} from {when}{entries}"


def worse_metrics_text(comparisons: Sequence[RunComparison]) -> str:
    return "; ".join(
        f"{one.title}: {', '.join(found.metric.label for found in one.metrics_with_verdict(ComparisonVerdict.WORSE))}"
        for one in comparisons
        if one.is_worse
    )


def side_lines(comparison: RunComparison) -> list[str]:
    return [side_text("old", comparison.old), side_text("new", comparison.new)]
