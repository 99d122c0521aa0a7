"""Compares runs that have a measured window with runs of 0.9.0 or earlier, which have none.

Those runs divided by their whole duration, and counted the warm-up's requests that ended in it. Their window can't be
recovered, so throughput is compared by their rule. Their latencies include the warm-up's last requests and, in an open
loop, the start of the users, which can't be taken out."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from confman_tui.results.comparison.metrics import THROUGHPUT, Sample
from confman_tui.results.comparison.model import ComparisonUnit, ComparisonVerdict, MetricComparison
from confman_tui.results.comparison.withheld import withheld
from confman_tui.results.manifest import Manifest

NOTE = "some runs are of 0.9.0 or earlier, so throughput is compared as there: with the wait for the last responses"


def rules_differ(samples: Sequence[Sample]) -> bool:
    return len({sample.rps_by_earlier_rule is None for sample in samples}) > 1


def by_earlier_rule(sample: Sample, run: Manifest) -> Sample:
    """Return the sample with the throughput of the earlier rule. What exceeds the rate was the warm-up's backlog."""
    rps = sample.rps_by_earlier_rule or sample.values.get(THROUGHPUT.name) or 0.0
    return replace(sample, values={**sample.values, THROUGHPUT.name: min(rps, run.rate or inf)})


def without_gain_by_rule(row: MetricComparison, old: Sequence[Manifest], new: Sequence[Manifest]) -> MetricComparison:
    """Withhold the verdict on a latency that the earlier rule alone may have made longer."""
    if row.metric.unit is not ComparisonUnit.MICROSECONDS or row.better_side is None:
        return row
    slower = [run for run in (old if row.better_side == "new" else new) if not run.has_measured_window]
    if row.metric.name.endswith("p50_us"):
        is_affected = any(run.rate and run.warmup_s for run in slower)
    else:
        is_affected = any(run.rate or run.warmup_s for run in slower)
    return withheld(row, ComparisonVerdict.RULES_DIFFER) if is_affected else row
