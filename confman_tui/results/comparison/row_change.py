"""Chooses the one change that stands for a scenario, in its bar and in the answer."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf, log

import msgspec

from confman_tui.results.comparison.conditions import LARGE_FACTOR, Flaw
from confman_tui.results.comparison.metrics import CAPACITY, FAILURE_RATE, SPEED_METRIC_NAMES
from confman_tui.results.comparison.model import (
    WITHHELD_VERDICTS,
    ComparisonVerdict,
    MetricComparison,
    NoiseBand,
    RunComparison,
    SidesFlaw,
    speedup_of,
)

_MAIN_METRIC_NAMES = (*SPEED_METRIC_NAMES, CAPACITY.name, "without_writes_s")


class RowChange(msgspec.Struct, frozen=True):
    """The change in one metric of a scenario."""

    comparison: RunComparison
    row: MetricComparison
    speedup: float
    """New against old: above 1 is better. 0 or infinite if a side had no success."""
    band: NoiseBand | None
    """None if a test decides, for failures, and if the runs are too few for a verdict on this metric."""
    left_out: str = ""
    """Why it can get no verdict, in a few words."""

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
    def is_of_failures(self) -> bool:
        """If so, ``speedup`` is the ratio of the shares of successful requests."""
        return self.row.metric.name == FAILURE_RATE.name

    @property
    def looks_much_worse(self) -> bool:
        """Whether it has no verdict, although single runs that differ so much would have one without any guard."""
        if self.row.better_side or not self.is_main:
            return False
        return self.speedup <= 1 / LARGE_FACTOR or self.row.left_out is SidesFlaw.SLOWER_NODE

    @property
    def reach(self) -> float:
        """How far out it is on a logarithmic axis, on which the edge of its band is at 1."""
        edge = LARGE_FACTOR
        if self.band is not None:
            edge = self.band.slower if self.speedup < 1 else self.band.faster
        return log(self.factor) / log(edge)


def row_change(comparison: RunComparison) -> RowChange | None:
    """Return the change that is furthest out, relative to its band; None if no metric has a value on both sides. A
    worse one comes first, then one that looks much worse, then a better one."""
    return max(changes_in(comparison), key=_rank, default=None)


def much_worse_changes(comparisons: Sequence[RunComparison]) -> list[RowChange]:
    """Return what looks much worse in the scenarios that are not worse anyway, the largest change first."""
    changes = filter(None, map(row_change, comparisons))
    return sorted((change for change in changes if change.looks_much_worse), key=lambda change: change.speedup)


def changes_in(comparison: RunComparison) -> Iterator[RowChange]:
    """Yield the changes in the main metrics, and in any other that has a verdict."""
    for row in comparison.metrics:
        if row.old is None or row.new is None or not (row.better_side or row.metric.name in _MAIN_METRIC_NAMES):
            continue
        if row.metric.name == FAILURE_RATE.name:
            yield RowChange(comparison, row, (1 - row.new) / (1 - row.old) if row.old < 1 else inf, None)
        elif _sent_requests(comparison):
            left_out = row.verdict if row.verdict in WITHHELD_VERDICTS else row.left_out
            # the word in JSON suggests failures, of which there may have been none
            why = "small sample" if left_out is Flaw.FEW_SUCCESSES else str(left_out or "")
            yield RowChange(comparison, row, _speedup(row, row.old, row.new), row.band, why)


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
        not change.left_out,
        change.reach,
    )
