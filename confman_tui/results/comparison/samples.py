"""Groups runs into independent samples, and decides each metric by a test or else by its noise band.

A machine's speed drifts over minutes, and runs on one cluster depend on each other. So runs that follow one another on
the same side count as one sample, and only a change of sides begins the next.

The unit of grouping is an *invocation*: the repeats of one ``--repeat``, or the rounds of one drill. A *stretch* is a
row of invocations of one side, in the order of time. A stretch between two others is cut in the middle, since each half
was taken next to a sample of the other side. With A for an old invocation and B for a new one:

    A A A B B B     (A A A) (B B B)     one sample on each side
    A B A B         (A) (B) (A) (B)     two on each side
    A B B A         (A) (B) (B) (A)     two on each side

With enough independent samples, a significance test decides. With fewer, a change gets a verdict only if it is outside
the *noise band*: the range by which unchanged runs can differ, which `noise_band` computes.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from itertools import chain, groupby
from typing import NamedTuple

from confman_tui.results.comparison.metrics import MetricValues, Sample, centre_of, compare_metrics, known_values
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison, OldOrNew
from confman_tui.results.comparison.noise_band import with_noise_band
from confman_tui.results.statistics.joint_test import has_enough_runs

RunsBySample = list[list[Sample]]
"""The runs or drill rounds of each independent sample of one side. A `Sample` is a single run or round."""


class _Invocation(NamedTuple):
    side: OldOrNew
    runs: list[Sample]


def independent_samples(old: Sequence[Sample], new: Sequence[Sample]) -> tuple[RunsBySample, RunsBySample]:
    """Return the independent samples of the old side, and those of the new side."""
    invocations = _invocations("old", old) + _invocations("new", new)
    invocations.sort(key=lambda invocation: invocation.runs[0].started)
    stretches = [list(stretch) for _, stretch in groupby(invocations, lambda invocation: invocation.side)]

    samples: dict[OldOrNew, RunsBySample] = {"old": [], "new": []}
    for position, stretch in enumerate(stretches):
        is_between_others = 0 < position < len(stretches) - 1
        if is_between_others and len(stretch) > 1:
            middle = len(stretch) // 2
            pieces = [stretch[:middle], stretch[middle:]]
        else:
            pieces = [stretch]
        for piece in pieces:
            runs = list(chain.from_iterable(invocation.runs for invocation in piece))
            samples[stretch[0].side].append(runs)
    return samples["old"], samples["new"]


def _invocations(side: OldOrNew, runs: Sequence[Sample]) -> list[_Invocation]:
    runs_by_id: dict[str, list[Sample]] = {}
    for run in runs:
        runs_by_id.setdefault(run.invocation, []).append(run)
    return [_Invocation(side, own_runs) for own_runs in runs_by_id.values()]


def compare_samples(
    metrics: Sequence[ComparedMetric],
    old: RunsBySample,
    new: RunsBySample,
    *,
    cold_sides: Collection[OldOrNew] = (),
    with_more_keys: OldOrNew | None = None,
    are_comparable: bool = True,
    are_warm: bool = False,
) -> tuple[MetricComparison, ...]:
    """Return a row with a verdict for each metric. A metric that no test decides gets a noise band.

    No test is made if grouping the runs has left too few samples, or if the load generator stood still in a run. Such
    runs are passed in only if their side has no others. Cold nodes may have slowed the ``cold_sides``.
    ``are_warm`` means that all runs are known to have had warm Confman nodes.
    """
    old_runs = list(chain.from_iterable(old))
    new_runs = list(chain.from_iterable(new))
    were_runs_grouped = any(len(runs) > 1 for runs in (*old, *new))
    are_repeats = were_runs_grouped and not has_enough_runs(len(old), len(new))
    if are_repeats or any(run.load_stood_still for run in (*old_runs, *new_runs)):
        rows = tuple(_untested(metric, old_runs, new_runs) for metric in metrics)
    else:
        old_centres = [_centres(metrics, runs) for runs in old]
        new_centres = [_centres(metrics, runs) for runs in new]
        rows = compare_metrics(metrics, old_centres, new_centres)
    if with_more_keys is not None:
        rows = tuple(_unless_keys_can_explain(row, with_more_keys) for row in rows)
    return tuple(
        with_noise_band(
            row,
            old_runs,
            new_runs,
            cold_sides,
            are_repeats=are_repeats,
            are_comparable=are_comparable,
            are_warm=are_warm,
        )
        for row in rows
    )


def _centres(metrics: Sequence[ComparedMetric], runs: Sequence[Sample]) -> MetricValues:
    """Return the values of one independent sample: each metric's mean or median over the sample's runs."""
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
    """Keep a test's verdict only if the side with more keys is the better one. More keys slow a cluster down, so they
    can explain why that side is worse, but not why it is better."""
    if row.better_side == with_more_keys:
        return row
    verdict = ComparisonVerdict.KEYS_DIFFER
    return replace(row, shift_low=None, shift_high=None, p=None, adjusted_p=None, verdict=verdict)
