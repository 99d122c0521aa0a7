"""Groups runs into independent samples, and decides each metric by a test or else by its noise band. A machine's speed
drifts over minutes, and runs on one cluster depend on each other, so runs that follow one another on the same side
count as one sample."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain, groupby
from operator import itemgetter

from confman_tui.results.comparison.metrics import MetricValues, Sample, centre_of, compare_metrics, known_values
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison, OldOrNew
from confman_tui.results.comparison.noise_band import with_noise_band
from confman_tui.results.statistics.joint_test import has_enough_runs

RunsBySample = list[list[Sample]]
"""The runs or drill rounds of each independent sample of one side."""


def independent_samples(old: Sequence[Sample], new: Sequence[Sample]) -> tuple[RunsBySample, RunsBySample]:
    """Group each side's runs into samples that were taken next to a sample of the other side. One invocation is never
    split. A stretch of invocations between two of the other side gives two samples, so that ABBA is two pairs."""
    invocations: dict[tuple[int, str], list[Sample]] = {}
    for side, runs in enumerate((old, new)):
        for run in runs:
            invocations.setdefault((side, run.invocation), []).append(run)
    in_order = sorted(((side, runs) for (side, _), runs in invocations.items()), key=lambda one: one[1][0].started)
    stretches = [(side, [runs for _, runs in stretch]) for side, stretch in groupby(in_order, itemgetter(0))]
    samples: tuple[RunsBySample, RunsBySample] = ([], [])
    for place, (side, stretch) in enumerate(stretches):
        half = len(stretch) // 2 if 0 < place < len(stretches) - 1 else 0
        samples[side].extend(
            [run for runs in part for run in runs] for part in (stretch[:half], stretch[half:]) if part
        )
    return samples


def compare_samples(
    metrics: Sequence[ComparedMetric],
    old: RunsBySample,
    new: RunsBySample,
    *,
    on_new_nodes: OldOrNew | None = None,
    with_more_keys: OldOrNew | None = None,
    are_comparable: bool = True,
) -> tuple[MetricComparison, ...]:
    """Test the samples, unless grouping the runs has left too few, or a side has only runs whose load stood still.
    What no test decides gets a noise band."""
    old_runs = list(chain.from_iterable(old))
    new_runs = list(chain.from_iterable(new))
    are_repeats = not has_enough_runs(len(old), len(new)) and any(len(runs) > 1 for runs in (*old, *new))
    if are_repeats or any(run.load_stood_still for run in (*old_runs, *new_runs)):
        rows = tuple(_untested(metric, old_runs, new_runs) for metric in metrics)
    else:
        rows = compare_metrics(metrics, *([_centres(metrics, runs) for runs in side] for side in (old, new)))
    if with_more_keys is not None:
        rows = tuple(_unless_keys_can_explain(row, with_more_keys) for row in rows)
    return tuple(
        with_noise_band(row, old_runs, new_runs, on_new_nodes, are_repeats=are_repeats, are_comparable=are_comparable)
        for row in rows
    )


def _centres(metrics: Sequence[ComparedMetric], runs: Sequence[Sample]) -> MetricValues:
    values = [run.values for run in runs]
    return {metric.name: centre_of(metric, known_values(metric, values)) for metric in metrics}


def _untested(metric: ComparedMetric, old: Sequence[Sample], new: Sequence[Sample]) -> MetricComparison:
    old_values = known_values(metric, [run.values for run in old])
    new_values = known_values(metric, [run.values for run in new])
    before = centre_of(metric, old_values)
    after = centre_of(metric, new_values)
    shift = None if before is None or after is None else after - before
    verdict = ComparisonVerdict.NOT_SEPARATED
    return MetricComparison(metric, old_values, new_values, before, after, shift, verdict=verdict)


def _unless_keys_can_explain(row: MetricComparison, with_more_keys: OldOrNew) -> MetricComparison:
    """Keep a test's verdict only if the side with more keys is the better one."""
    if row.better_side == with_more_keys:
        return row
    verdict = ComparisonVerdict.KEYS_DIFFER
    return replace(row, shift_low=None, shift_high=None, p=None, adjusted_p=None, verdict=verdict)
