"""Chooses the changes that stand for a scenario. Each gets a row with a bar, and the answer names no others."""

from collections.abc import Iterator, Sequence
from math import inf

import msgspec

from confman_tui.results.comparison.conditions import LARGE_FACTOR, Flaw, are_too_short
from confman_tui.results.comparison.disturbances import ClusterIncident
from confman_tui.results.comparison.metrics import CAPACITY, FAILURE_RATE, SPEED_METRIC_NAMES, THROUGHPUT, is_of_speed
from confman_tui.results.comparison.model import (
    OVERRULED_VERDICTS,
    UNDECIDED_VERDICTS,
    WITHHELD_VERDICTS,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    NoiseBand,
    RunComparison,
    SidesFlaw,
    speedup_of,
)
from confman_tui.results.comparison.noise_band import is_negligible
from confman_tui.results.comparison.withheld import failing_side

_MAIN_METRIC_NAMES = (*SPEED_METRIC_NAMES, CAPACITY.name, "without_writes_s")
_P50_NAMES = ("p50_us", "reads_p50_us", "writes_p50_us")
_USUAL_METRIC_NAMES = (_P50_NAMES, (CAPACITY.name,), (THROUGHPUT.name,), ("without_writes_s",))
"""A scenario always shows the first of these that both sides have. A side without a success has no p50."""
_NOTABLE_FACTOR = 1.1

type WhyLeftOut = Flaw | ClusterIncident | SidesFlaw | ComparisonVerdict


class RowChange(msgspec.Struct, frozen=True):
    """The change in one metric of a scenario."""

    comparison: RunComparison
    row: MetricComparison
    speedup: float
    """New against old: above 1 is better. 0 or infinite if a side had no success."""
    band: NoiseBand | None
    """None if a test decides, for failures, and if the runs are too few for a verdict on this metric."""
    why_left_out: WhyLeftOut | None = None
    """Why it can get no verdict."""

    @property
    def left_out(self) -> str:
        """That reason in a few words. The word in JSON for few successes suggests failures, which may not be there."""
        return "small sample" if self.why_left_out is Flaw.FEW_SUCCESSES else str(self.why_left_out or "")

    @property
    def factor(self) -> float:
        return max(self.speedup, 1 / self.speedup) if self.speedup else inf

    @property
    def verdict(self) -> ComparisonVerdict:
        return self.row.verdict

    @property
    def is_main(self) -> bool:
        return self.row.metric.name in _MAIN_METRIC_NAMES

    @property
    def is_of_p50(self) -> bool:
        return self.row.metric.name in _P50_NAMES

    @property
    def is_of_failures(self) -> bool:
        """If so, ``speedup`` is the ratio of the shares of successful requests."""
        return self.row.metric.name == FAILURE_RATE.name

    @property
    def part(self) -> str:
        """``reads`` or ``writes`` for a latency of a scenario that has both; else empty."""
        prefix = self.row.metric.name.partition("_")[0]
        is_latency = self.row.metric.unit is ComparisonUnit.MICROSECONDS
        return prefix if is_latency and prefix in ("reads", "writes") else ""

    @property
    def is_in_per_cent(self) -> bool:
        """Whether it is better or worse by a significance test, and too small to read well as a factor."""
        return self.row.better_side is not None and self.row.band is None and self.factor < LARGE_FACTOR

    @property
    def has_slower_node(self) -> bool:
        """Whether the new side looks faster overall, while one of its nodes is much slower."""
        return self.row.left_out is SidesFlaw.SLOWER_NODE

    @property
    def is_too_short(self) -> bool:
        """Whether one hiccup can explain a change of any size, even if it was left out for another reason."""
        if self.row.left_out is None or not is_of_speed(self.row.metric):
            return False
        return are_too_short(self.comparison.old.conditions, self.comparison.new.conditions)

    @property
    def looks_changed(self) -> bool:
        """Whether it has no verdict, but a factor that is worth giving. Failures have words of their own, and the size
        of a hiccup says nothing."""
        if self.is_of_failures or self.is_too_short or self.has_slower_node:
            return False
        return self.looks_much_worse or (self.why_left_out is not None and self.factor >= _NOTABLE_FACTOR)

    @property
    def looks_much_worse(self) -> bool:
        """Whether it has no verdict, although single runs that differ so much would have one without any guard."""
        if self.row.better_side or not self.is_main or self.is_too_short:
            return False
        return self.speedup <= 1 / LARGE_FACTOR or self.has_slower_node


def shown_changes(comparison: RunComparison) -> list[RowChange]:
    """Return the changes that get a row: the `usual_changes`, and then those that tell more.

    - Another metric has a verdict that p50 lacks, as when only the tail is worse.
    - It looks much worse than p50 does, with or without a verdict: p50 is 3× slower, but throughput 20× lower.
    - It would have such a verdict, but that was withheld.
    - One side had clearly more failed requests.

    Of several such changes with one unit and verdict, such as p95 and p99, only the largest is returned.
    """
    usual = usual_changes(comparison)
    further: dict[tuple[ComparisonUnit, str | None], RowChange] = {}
    for change in sorted(changes_in(comparison), key=_rank, reverse=True):
        is_notable = change.row.better_side or change.looks_much_worse or change.verdict in OVERRULED_VERDICTS
        if change.is_of_failures or (is_notable and not any(_stands_for(shown, change) for shown in usual)):
            further.setdefault((change.row.metric.unit, change.row.better_side), change)
    return [*usual, *further.values()]


def usual_changes(comparison: RunComparison) -> list[RowChange]:
    """Return the change in p50, or one each for reads and writes; of a search the capacity, of a drill the downtime."""
    changes = list(changes_in(comparison))
    for names in _USUAL_METRIC_NAMES:
        usual = [change for change in changes if change.row.metric.name in names]
        if usual:
            return usual
    return []


def _stands_for(shown: RowChange, other: RowChange) -> bool:
    """Return whether ``shown`` tells enough about ``other``, which has or had a verdict, or looks much worse."""
    if shown.row is other.row:
        return True
    if other.part not in ("", shown.part):
        return False
    if other.verdict is ComparisonVerdict.BETTER:
        return shown.verdict is ComparisonVerdict.BETTER
    if other.verdict in OVERRULED_VERDICTS and not other.looks_much_worse:
        return shown.verdict is other.verdict or shown.row.better_side is not None
    is_as_bad = shown.verdict is ComparisonVerdict.WORSE or (shown.looks_much_worse and other.looks_much_worse)
    return is_as_bad and other.speedup * LARGE_FACTOR > min(shown.speedup, 1.0)


def row_change(comparison: RunComparison) -> RowChange | None:
    """Return the one of the `shown_changes` that needs attention most; None if no metric has a value on both sides. A
    worse one comes first, then one that looks much worse, then a better one."""
    return max(shown_changes(comparison), key=_rank, default=None)


def much_worse_changes(comparisons: Sequence[RunComparison]) -> list[RowChange]:
    """Return what looks much worse in the scenarios that are not worse anyway, the largest change first."""
    changes = filter(None, map(row_change, comparisons))
    return sorted((change for change in changes if change.looks_much_worse), key=lambda change: change.speedup)


def changes_in(comparison: RunComparison) -> Iterator[RowChange]:
    """Yield the changes in the main metrics, in any other that has or had a verdict, and in failures that clearly
    differ."""
    for row in comparison.metrics:
        if row.old is None or row.new is None:
            continue
        has_or_had_verdict = row.better_side or row.verdict in OVERRULED_VERDICTS
        if row.metric.name == FAILURE_RATE.name:
            if failing_side(comparison.metrics):
                speedup = (1 - row.new) / (1 - row.old) if row.old < 1 else inf
                yield RowChange(
                    comparison, row, speedup, None, row.verdict if row.verdict in WITHHELD_VERDICTS else None
                )
        elif (has_or_had_verdict or row.metric.name in _MAIN_METRIC_NAMES) and _sent_requests(comparison):
            yield RowChange(comparison, row, _speedup(row, row.old, row.new), row.band, _why_left_out(row))


def _why_left_out(row: MetricComparison) -> WhyLeftOut | None:
    if row.verdict in WITHHELD_VERDICTS:
        return row.verdict
    has_no_measure_of_noise = row.verdict in UNDECIDED_VERDICTS and row.band is None
    if has_no_measure_of_noise and not is_negligible(row.metric, row.old or 0.0, row.new or 0.0):
        return SidesFlaw.TOO_FEW
    return row.left_out


def _sent_requests(comparison: RunComparison) -> bool:
    """A run that was stopped in its warm-up has a throughput of 0, which is no change."""
    sides = (comparison.old.conditions, comparison.new.conditions)
    return all(any(run.requests for run in runs) for runs in sides if runs)


def _speedup(row: MetricComparison, old: float, new: float) -> float:
    if row.ratio is None:
        return speedup_of(row.metric, old, new)
    # the ratio is of only the runs that were not left out
    return row.ratio.factor if row.ratio.slower_side == "old" else 1 / row.ratio.factor


def _rank(change: RowChange) -> tuple[float, ...]:
    return (
        change.verdict is ComparisonVerdict.WORSE,
        change.looks_much_worse,
        change.verdict is ComparisonVerdict.BETTER,
        change.is_main,
        not change.is_of_failures,
        not change.left_out,
        change.factor,
    )
