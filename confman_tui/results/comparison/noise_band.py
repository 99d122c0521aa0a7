"""Decides a metric that no statistical test can decide: a verdict is a value outside the metric's noise band.

The band says how much slower, and how much faster, the new side could be without any change. It starts at
`LARGE_FACTOR`, for throughput and p50 only: unchanged suites of a real Confman differed by up to 2.1 in those, and a
single run's tails scatter too much. It starts lower for runs that only write, if both sides ran on warm Confman nodes
and neither has a handicap. For repeats whose ranges are apart it starts lower still, and covers every metric.

Whatever else could have slowed a side widens the band in that direction. Cold nodes widen it to `COLD_FACTOR`, and a
busy machine doubles it, as unchanged suites then differed by up to 3.8. Reads from a node in another role double it
once more, since on the demo cluster that alone makes a factor of 2. More keys multiply it by their ratio. A run with a
flaw is left out, and so are runs whose count makes them so short that one hiccup decides their speed.

Example: the new side's reads take 6 times as long. Only it ran on cold nodes, and it began with 1,500 keys against
1,000. The band reaches from 10 × 1.5 = 15 times slower to 2.5 times as fast, so there is no verdict.

Failed requests have a band too, in percentage points instead of factors: 5 points, or 50 for a side on cold nodes or a
busy machine. Repeats whose ranges are apart can narrow it to 1 point. A verdict also takes 20 failures, without those
of the client and those during a fault or an election. A scenario that no longer has any success is always worse.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from math import inf
from statistics import fmean, median

import msgspec

from confman_tui.results.comparison.conditions import (
    COLD_FACTOR,
    LARGE_FACTOR,
    MACHINE_FLAWS,
    MIN_SUCCESSES,
    WARM_WRITES_FACTOR,
    Flaw,
    RunConditions,
    are_too_short,
    read_roles_differ,
    side_with_slow_node,
    was_busier,
)
from confman_tui.results.comparison.disturbances import ClusterIncident
from confman_tui.results.comparison.metrics import (
    CLIENT_STALL,
    ELECTION_METRICS,
    FAILURE_RATE,
    SPEED_METRIC_NAMES,
    Sample,
    centre_of,
    is_of_speed,
    known_values,
)
from confman_tui.results.comparison.model import (
    UNDECIDED_VERDICTS,
    ComparedMetric,
    ComparisonUnit,
    ComparisonVerdict,
    Handicap,
    MetricComparison,
    NoiseBand,
    OldOrNew,
    SidesFlaw,
    SignificanceTest,
    SpeedRatio,
    speedup_of,
)
from confman_tui.results.model import DRIFT_FACTOR, TAIL_DRIFT_FACTOR, drift_factor_of

_HANDICAP_FACTOR = 2.0
_NOTICEABLE_KEY_RATIO = 1.1
"""A smaller surplus of keys widens the band too, but is not named beside another handicap, and leaves warm
writes their narrow band: two suites never have quite the same keys."""
_MIN_DIFFERENCE_S = 0.1
"""Times near zero change by any factor."""
_SIZE_UNITS = (ComparisonUnit.BYTES, ComparisonUnit.RATIO)
_MIN_FAILURES = 20
FAILURE_BAND = 0.05
_FAILURE_BAND_OF_REPEATS = 0.01
_FAILURE_BAND_WITH_HANDICAP = 0.5
"""By what share of the requests the failures could rise without any change."""


class _Runs(msgspec.Struct, frozen=True):
    """The runs of one side that a metric's band rests on."""

    samples: Sequence[Sample]
    is_cold: bool

    @property
    def conditions(self) -> list[RunConditions]:
        return [sample.conditions for sample in self.samples if sample.conditions]

    @property
    def mean_keys(self) -> float | None:
        counts = [sample.entries_before for sample in self.samples if sample.entries_before is not None]
        return fmean(counts) if counts else None

    def values(self, metric: ComparedMetric) -> tuple[float, ...]:
        return known_values(metric, [sample.values for sample in self.samples])

    def without_flawed(self, metric: ComparedMetric) -> _Runs:
        return _Runs([sample for sample in self.samples if _flaw_for(metric, sample) is None], self.is_cold)


def with_noise_band(
    row: MetricComparison,
    old: Sequence[Sample],
    new: Sequence[Sample],
    cold_sides: Collection[OldOrNew],
    *,
    are_repeats: bool = False,
    are_comparable: bool = True,
    are_warm: bool = False,
) -> MetricComparison:
    """Give an undecided row its band, and a verdict if its change is outside the band.

    A row is one metric of the comparison. With a verdict, it has the values of only the runs that the verdict rests on.
    ``are_repeats`` means that a side has several runs in a row, and ``are_warm`` that all runs are known to have had
    warm Confman nodes.

    A run with a flaw, such as an election, does not show the cluster's speed. If one of three repeats had an election,
    the other two stand for their side. If all three had one, the row gets no verdict, and its ``left_out`` says why.
    The same goes for runs that are too short, and for sides that the user compares although they are not comparable.
    """
    if row.verdict not in UNDECIDED_VERDICTS or row.shift is None:
        return row
    old_runs = _Runs(old, is_cold="old" in cold_sides)
    new_runs = _Runs(new, is_cold="new" in cold_sides)
    if row.metric.name == FAILURE_RATE.name:
        return _with_failure_band(row, old_runs, new_runs, are_repeats=are_repeats) if are_comparable else row
    flaw = _flaw_of_all(row.metric, new) or _flaw_of_all(row.metric, old)
    left_out = flaw if are_comparable else SidesFlaw.NOT_COMPARABLE
    if left_out is None:
        old_runs = old_runs.without_flawed(row.metric)
        new_runs = new_runs.without_flawed(row.metric)
        if is_of_speed(row.metric) and are_too_short(old_runs.conditions, new_runs.conditions):
            left_out = SidesFlaw.TOO_SHORT
    band = _band_of(row.metric, old_runs, new_runs, are_repeats=are_repeats, are_warm=are_warm)
    if band is None:
        return row
    row = replace(row, band=band, left_out=left_out)
    return row if left_out else _decided(row, band, old_runs, new_runs)


def _decided(row: MetricComparison, band: NoiseBand, old: _Runs, new: _Runs) -> MetricComparison:
    """Give the row a verdict if its change is outside the band, unless one of three things speaks against that:

    - The side that looks faster has a much slower node. The leader's p50 falls from 2 ms to 0.4 ms, and a follower's
      rises from 2 ms to 51 ms. The leader then serves most reads, so the p50 of all reads looks better.
    - The metric is the client stall, and the slower side had failed requests on cold nodes or a busy machine. Those
      conditions can excuse the failures, and so also the time that users lost to them.
    - The sides' ranges overlap. With p50s of 10, 10 and 50 ms against 40, 40 and 40 ms, the median is 4 times as long,
      but the slowest run is an old one.
    """
    metric = row.metric
    old_values = old.values(metric)
    new_values = new.values(metric)
    before = centre_of(metric, old_values) or 0.0
    after = centre_of(metric, new_values) or 0.0
    speedup = speedup_of(metric, before, after)
    if speedup < 1:
        ratio = SpeedRatio(1 / speedup if speedup else inf, "new", band.slower, band.new_handicaps)
    else:
        ratio = SpeedRatio(speedup, "old", band.faster, band.old_handicaps)
    slow_node = side_with_slow_node(old.conditions, new.conditions)
    if slow_node not in (None, ratio.slower_side):
        return replace(row, left_out=SidesFlaw.SLOWER_NODE if slow_node == "new" else SidesFlaw.FASTER_NODE)
    slower, faster = (new, old) if ratio.slower_side == "new" else (old, new)
    has_failures = any(run.counted_failures for run in slower.conditions)
    if metric.name == CLIENT_STALL.name and has_failures and _cold_or_busy(slower, faster):
        return replace(row, left_out=SidesFlaw.EXCUSED_FAILURES)
    if not ratio.is_large:
        return replace(row, ratio=ratio)
    if not are_apart(old_values, new_values):
        return replace(row, left_out=SidesFlaw.OVERLAP)
    shift = after - before
    verdict = metric.verdict_on(shift)
    return MetricComparison(
        metric, old_values, new_values, before, after, shift, verdict=verdict, ratio=ratio, band=band
    )


def _flaw_of_all(metric: ComparedMetric, samples: Sequence[Sample]) -> Flaw | ClusterIncident | None:
    """Return the flaw of the first run that has the metric, if all runs that have the metric are flawed."""
    flaws = [_flaw_for(metric, sample) for sample in samples if sample.values.get(metric.name) is not None]
    return flaws[0] if flaws and all(flaws) else None


def _flaw_for(metric: ComparedMetric, sample: Sample) -> Flaw | ClusterIncident | None:
    run = sample.conditions
    if run is None:
        return None
    if run.flaw is Flaw.FAULT and metric.unit is ComparisonUnit.SECONDS:
        return None  # downtime and stalls are what a fault is scheduled for
    if run.flaw is ClusterIncident.ELECTION and metric in ELECTION_METRICS:
        return None
    if run.flaw is not None:
        return run.flaw
    if metric.name == "p50_us" and run.reads_ok and run.writes_ok:
        return Flaw.MIXED_MEDIAN
    successes = {"reads": run.reads_ok, "writes": run.writes_ok}.get(metric.name.partition("_")[0], MIN_SUCCESSES)
    return Flaw.FEW_SUCCESSES if successes < MIN_SUCCESSES else None


def _band_of(metric: ComparedMetric, old: _Runs, new: _Runs, *, are_repeats: bool, are_warm: bool) -> NoiseBand | None:
    """Return the metric's band; None if the metric can get no verdict from so few runs, or with such small values.

    The band's base depends on what the runs show of their own scatter:

    - Runs without ranges (see `have_ranges`) show nothing of it. Only throughput and p50 get a band, of 2.5,
      or of 1.75 for writes on warm nodes.
    - With repeats whose ranges are apart, what is left to allow for is the drift between the two sides' runs: 1.5, or 3
      for tail latencies and the growth of disk space.
    - Repeats whose ranges overlap get at least the base of single runs.
    """
    old_values = old.values(metric)
    new_values = new.values(metric)
    has_ranges = are_repeats and have_ranges(metric, old_values, new_values)
    if not (has_ranges or metric.name in SPEED_METRIC_NAMES):
        return None
    if is_negligible(metric, *(centre_of(metric, values) or 0.0 for values in (old_values, new_values))):
        return None
    drift = TAIL_DRIFT_FACTOR if metric.unit is ComparisonUnit.RATIO else drift_factor_of(metric.name)
    is_of_repeats = has_ranges and are_apart(old_values, new_values)
    is_of_warm_writes = are_warm and not is_of_repeats and _are_writes_without_handicap(metric, old, new)
    of_single_runs = WARM_WRITES_FACTOR if is_of_warm_writes else LARGE_FACTOR
    base = drift if is_of_repeats else max(drift, of_single_runs)
    slower, new_handicaps = _widened(base, metric, new, old)
    faster, old_handicaps = _widened(base, metric, old, new)
    return NoiseBand(base, slower, faster, new_handicaps, old_handicaps, is_of_repeats, is_of_warm_writes)


def is_negligible(metric: ComparedMetric, *values: float) -> bool:
    """Return whether the values are too small, or too close, for any factor between them to matter."""
    is_close = metric.unit is ComparisonUnit.SECONDS and max(values) - min(values) < _MIN_DIFFERENCE_S
    return is_close or max(values) < metric.floor


def _are_writes_without_handicap(metric: ComparedMetric, old: _Runs, new: _Runs) -> bool:
    only_write = all(runs.conditions and not any(run.reads_ok for run in runs.conditions) for runs in (old, new))
    widening = max(_widened(1.0, metric, own, other)[0] for own, other in ((old, new), (new, old)))
    return metric.name in SPEED_METRIC_NAMES and only_write and widening < _NOTICEABLE_KEY_RATIO


def _widened(base: float, metric: ComparedMetric, own: _Runs, other: _Runs) -> tuple[float, tuple[Handicap, ...]]:
    """Return the factor by which ``own`` could be slower without any change, and what has raised it from ``base``.

    A busy machine adds nothing to cold nodes: with both, and 1,500 keys against 1,000, it is 10 * 1.5 = 15. Repeats
    don't lower that of cold nodes, since all of them can be cold. The times of an election are mostly timeouts, so cold
    nodes only double their band. Reads from a node in another role widen the band for both sides, whichever read from
    the leader. For a size, such as memory or disk space, only the keys count.
    """
    factor = base
    handicaps = []
    if metric.unit not in _SIZE_UNITS:
        handicaps = _cold_or_busy(own, other)
        if own.is_cold and is_of_speed(metric):
            factor = COLD_FACTOR * max(1.0, base / LARGE_FACTOR)
        elif handicaps:
            factor *= _HANDICAP_FACTOR
        if read_roles_differ(own.conditions, other.conditions):
            handicaps.append(Handicap.READ_ROLE)
            factor *= _HANDICAP_FACTOR
    if own.mean_keys is not None and other.mean_keys is not None and own.mean_keys > max(other.mean_keys, 1.0):
        key_ratio = own.mean_keys / max(other.mean_keys, 1.0)
        factor *= key_ratio
        if key_ratio >= _NOTICEABLE_KEY_RATIO or not handicaps:
            handicaps.append(Handicap.MORE_KEYS)
    return factor, tuple(handicaps)


def _cold_or_busy(own: _Runs, other: _Runs) -> list[Handicap]:
    handicaps = []
    if own.is_cold:
        handicaps.append(Handicap.NEW_NODES)
    if was_busier(own.conditions, other.conditions) or any(run.flaw in MACHINE_FLAWS for run in own.conditions):
        handicaps.append(Handicap.BUSY_MACHINE)
    return handicaps


def _with_failure_band(row: MetricComparison, old: _Runs, new: _Runs, *, are_repeats: bool) -> MetricComparison:
    """Give the row of failed requests its band, and a verdict if their share has left the band.

    With 1,000 requests a side and no failure on the old side, 50 failures are worse and 49 are not. If the new side ran
    on cold nodes, it takes 500. A new side without any success is worse even with only 5 requests, unless all old
    requests failed too.

    Only repeats whose ranges are apart can show that the share fell. Their band is half of the smaller share, and at
    least 1 point. For a rise, it is never wider than the band of single runs.
    """
    old_handicaps = tuple(_cold_or_busy(old, new))
    new_handicaps = tuple(_cold_or_busy(new, old))
    before = row.old or 0.0
    after = row.new or 0.0
    has_ranges = are_repeats and have_ranges(row.metric, row.old_values, row.new_values)
    is_of_repeats = has_ranges and are_apart(row.old_values, row.new_values)
    base = FAILURE_BAND
    faster = inf
    if is_of_repeats:
        drift = max(_FAILURE_BAND_OF_REPEATS, (DRIFT_FACTOR - 1) * min(before, after))
        base = min(base, drift)
        faster = _FAILURE_BAND_WITH_HANDICAP if old_handicaps else drift
    slower = _FAILURE_BAND_WITH_HANDICAP if new_handicaps else base
    row = replace(row, band=NoiseBand(base, slower, faster, new_handicaps, old_handicaps, is_of_repeats))
    is_broken = before < 1 and bool(new.conditions) and all(run.is_broken for run in new.conditions)
    if is_broken or _failures_exceed(new, before + slower):
        return replace(row, verdict=ComparisonVerdict.WORSE)
    return replace(row, verdict=ComparisonVerdict.BETTER) if _failures_exceed(old, after + faster) else row


def _failures_exceed(side: _Runs, share: float) -> bool:
    runs = side.conditions
    if sum(run.counted_failures for run in runs) < _MIN_FAILURES:
        return False
    return round(median(run.counted_failures / max(run.requests, 1) for run in runs) - share, 9) >= 0


def have_ranges(metric: ComparedMetric, old: Sequence[float], new: Sequence[float]) -> bool:
    """Return whether both sides have enough runs for a range: two for a mean, and three for the other metrics, which
    scatter more."""
    return min(len(old), len(new)) >= (2 if metric.method is SignificanceTest.WELCH else 3)


def are_apart(old: Sequence[float], new: Sequence[float]) -> bool:
    return max(old) < min(new) or max(new) < min(old)
