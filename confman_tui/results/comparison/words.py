"""Formats the values, changes and summaries of comparisons for tables, reports and the TUI."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from confman_tui.results.comparison.model import MetricComparison, RunComparison, Side, Unit, Verdict
from confman_tui.results.formatting import milliseconds, one_line, sensible

UNIT_WORDS = {Unit.PER_SECOND: "req/s", Unit.MICROSECONDS: "ms", Unit.SECONDS: "s", Unit.SHARE: "%"}
_LEADING = ("rps", "p50_us", "p99_us", "without_writes_s", "client_stall_s")
ABOUT = (
    "throughput: difference of means, with Welch's interval; other metrics: Hodges-Lehmann shift of medians, with the "
    "Mann-Whitney interval; each run or drill round is one sample",
    "better, worse: significant at 5 %, corrected for the number of metrics, and a change of at least 5 % (tail "
    "latency, elections), 1 % (throughput, median) or 0.1 % of the requests (failures); otherwise the interval is "
    "extended to 0",
)


def metric_words(compared: MetricComparison) -> str:
    return f"{compared.metric.words} {UNIT_WORDS[compared.metric.unit]}"


def figure(value: float | None, unit: Unit) -> str:
    """Format a value in its display unit, without naming the unit; ``-`` for None."""
    if value is None:
        return "-"
    if unit is Unit.MICROSECONDS:
        return milliseconds(value)
    return sensible(value * 100 if unit is Unit.SHARE else value)


def change_words(compared: MetricComparison) -> str:
    change = compared.change
    if change is None:
        return "-"
    return _signed(change) + (" %" if compared.metric.is_relative else " points")


def interval_words(compared: MetricComparison) -> str:
    low, high = compared.change_low, compared.change_high
    if low is None or high is None:
        return "-"
    return f"{_signed(low)} … {_signed(high)}" + (" %" if compared.metric.is_relative else " points")


def _signed(share: float) -> str:
    value = share * 100
    digits = 0 if abs(value) >= 1000 else 1 if abs(value) >= 0.95 or value == 0 else 2
    text = f"{value:+,.{digits}f}"
    return text if value else "0.0"


def summary(comparison: RunComparison) -> str:
    """Return one sentence that says which metrics are worse, better or unchanged."""
    if comparison.metrics and all(one.verdict is Verdict.TOO_FEW for one in comparison.metrics):
        main = [one for one in comparison.metrics if one.metric.name in _LEADING] or comparison.metrics[:3]
        changes = ", ".join(f"{one.metric.words} {change_words(one)}" for one in main)
        return f"{comparison.name}: {changes}; too few runs to tell"
    parts = []
    for verdict in (Verdict.WORSE, Verdict.BETTER):
        if found := sorted(comparison.of(verdict), key=lambda one: one.metric.name not in _LEADING):
            parts.append(f"{verdict}: {', '.join(f'{one.metric.words} {change_words(one)}' for one in found)}")
    for verdict in (Verdict.NO_DIFFERENCE, Verdict.TOO_FEW):
        if count := len(comparison.of(verdict)):
            whole = count == len(comparison.metrics)
            parts.append(f"{verdict}{'' if whole else f' in {count} of {len(comparison.metrics)}'}")
    return f"{comparison.name}: {'; '.join(parts) or 'nothing to compare'}{_tail(comparison)}"


def _tail(comparison: RunComparison) -> str:
    found = []
    for prefix, median in (("", "the median"), ("reads_", "reads median"), ("writes_", "writes median")):
        middle = next((one for one in comparison.metrics if one.metric.name == f"{prefix}p50_us"), None)
        tail = [
            one
            for one in (*comparison.of(Verdict.WORSE), *comparison.of(Verdict.BETTER))
            if one.metric.name in (f"{prefix}p95_us", f"{prefix}p99_us", f"{prefix}p999_us")
        ]
        if middle is not None and middle.verdict is Verdict.NO_DIFFERENCE and tail:
            found.append(f"{median} shows no difference, the tail does")
    return "".join(f"; {words}" for words in found)


def side_words(name: str, side: Side) -> str:
    when = datetime.fromtimestamp(side.started).strftime("%Y-%m-%d %H:%M")
    runs = f"{side.runs} {side.counted}{'s' if side.runs != 1 else ''}"
    entries = "" if side.entries_before is None else f", {side.entries_before:,.0f} keys at start"
    return f"{name}: {one_line(side.title, 120)}, {runs} from {when}{entries}"


def worse_words(comparisons: Sequence[RunComparison]) -> str:
    return "; ".join(
        f"{one.name}: {', '.join(found.metric.words for found in one.of(Verdict.WORSE))}"
        for one in comparisons
        if one.is_worse
    )
