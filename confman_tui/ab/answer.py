"""Decides what an experiment has shown. `experiment_text` puts that into words."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from enum import StrEnum

import msgspec

from confman_tui.ab.model import SIDES, Experiment, ExperimentSample, MeasuredLoad, SideName
from confman_tui.core import errors
from confman_tui.core.errors import Bottleneck, ExitReason, Reason, common_bottleneck
from confman_tui.history.finding import Finding
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison, RunComparison
from confman_tui.results.statistics.drill_rounds import DURATION_METRICS
from confman_tui.results.verdict import verdict_from_reasons

_ANSWER_METRICS = (
    "rps",
    *(f"{kind}{latency}" for latency in ("p50_us", "p99_us") for kind in ("", "reads_", "writes_")),
    "failed",
)
RESOURCE_METRICS = ("peak_memory_bytes", "disk_per_written_byte")
FAILURES_OF_A_SIDE = (
    *(errors.EXIT_NO_SUCCESS, errors.EXIT_NO_CLUSTER, errors.EXIT_UNAVAILABLE, errors.EXIT_DATA_LOSS),
    *(errors.EXIT_THRESHOLD, errors.EXIT_NOT_LINEARIZABLE, errors.EXIT_UNHEALTHY),
)
"""The exit codes of a sample that say something about its cluster, and not about this program or machine."""


class AnswerKind(StrEnum):
    """The values are those of ``verdict`` in the JSON."""

    BETTER = "better"
    WORSE = "worse"
    MIXED = "partly worse, partly better"
    NO_DIFFERENCE = "no difference shown"
    TOO_FEW = "too few runs to say"
    NOT_COMPARED = "not compared"
    """A load has no pair with values."""
    A_FAILED = "A failed"
    B_FAILED = "B failed"
    BOTH_FAILED = "both failed"
    """Both sides failed so that nothing could be compared."""


UNDECIDED = (AnswerKind.TOO_FEW, AnswerKind.NOT_COMPARED)


class SampleReason(msgspec.Struct, frozen=True):
    """One kind of failure or warning among the samples."""

    code: int
    word: Reason
    hits: Mapping[SideName, int]
    totals: Mapping[SideName, int]
    """``hits`` of each side's ``totals`` samples have it."""
    first_sample: ExperimentSample
    first_text: str
    bottleneck: Bottleneck = Bottleneck.NOT_RECORDED


class Answer(msgspec.Struct, frozen=True):
    """What an experiment says about B against A."""

    kind: AnswerKind
    worse: tuple[ComparedMetric, ...] = ()
    better: tuple[ComparedMetric, ...] = ()
    """The metrics of the answer that changed in any load, the main ones first."""
    failure: SampleReason | None = None
    """The most severe failure, if the answer is that a side failed."""


class MetricOfLoad(msgspec.Struct, frozen=True):
    load: str
    compared: MetricComparison


def sample_reasons_of(experiment: Experiment) -> tuple[SampleReason, ...]:
    """Count the samples' failures and warnings by kind and side; the most severe kind comes first."""
    by_kind: dict[ExitReason, list[tuple[ExperimentSample, str]]] = {}
    for sample in experiment.samples:
        text_by_kind = {
            ExitReason(reason.code, "", Finding.of_saved_reason(reason).word): reason.text for reason in sample.reasons
        }
        for kind, text in text_by_kind.items():
            by_kind.setdefault(kind, []).append((sample, text))
    counted = [sample.side for sample in experiment.samples if sample.finished or sample.reasons]
    totals = {side: counted.count(side) for side in SIDES}
    return tuple(
        SampleReason(
            kind.code,
            kind.word,
            {side: sum(sample.side == side for sample, _ in by_kind[kind]) for side in SIDES},
            totals,
            *by_kind[kind][0],
            common_bottleneck(
                reason.bottleneck
                for sample, _ in by_kind[kind]
                for reason in sample.reasons
                if reason.word == kind.word
            ),
        )
        for kind in (ExitReason(reason.code, "", reason.word) for reason in verdict_from_reasons(by_kind).reasons)
    )


def answer_of(experiment: Experiment, comparisons: Sequence[RunComparison]) -> Answer:
    """Answer by the failure of one side if there is one, and otherwise by the metrics that users feel."""
    failures = [reason for reason in sample_reasons_of(experiment) if reason.code in FAILURES_OF_A_SIDE]
    failed = [side for side in SIDES if any(failure.hits[side] for failure in failures)]
    if len(failed) == 1:
        return Answer(AnswerKind.A_FAILED if failed == ["A"] else AnswerKind.B_FAILED, failure=failures[0])
    if (answer := _answer_by_metrics(experiment, comparisons)) is not None:
        return answer
    if failed:
        return Answer(AnswerKind.BOTH_FAILED, failure=failures[0])
    has_values = comparisons and all(comparison.metrics for comparison in comparisons)
    return Answer(AnswerKind.TOO_FEW if has_values else AnswerKind.NOT_COMPARED)


def _answer_by_metrics(experiment: Experiment, comparisons: Sequence[RunComparison]) -> Answer | None:
    """Return None if nothing is worse, but not every load could be tested."""
    worse = _metrics_in_answer(experiment, comparisons, ComparisonVerdict.WORSE)
    better = _metrics_in_answer(experiment, comparisons, ComparisonVerdict.BETTER)
    if worse:
        return Answer(AnswerKind.MIXED if better else AnswerKind.WORSE, worse, better)
    if comparisons and all(comparison.is_tested for comparison in comparisons):
        return Answer(AnswerKind.BETTER if better else AnswerKind.NO_DIFFERENCE, better=better)
    return None


def _metrics_in_answer(
    experiment: Experiment, comparisons: Sequence[RunComparison], verdict: ComparisonVerdict
) -> tuple[ComparedMetric, ...]:
    """Return the answer's metrics that have this verdict in any load, the main ones first."""
    main = {load.main_metric for load in experiment.loads}
    metrics = dict.fromkeys(row.metric for load in comparisons for row in load.metrics_with_verdict(verdict))
    in_answer = (metric for metric in metrics if is_in_answer(experiment, metric))
    return tuple(sorted(in_answer, key=lambda metric: metric.name not in main))


def is_in_answer(experiment: Experiment, metric: ComparedMetric) -> bool:
    """Return whether the metric decides the answer: throughput, p50, p99 and failures or, in a drill, write downtime,
    client stall and node recovery."""
    return metric.name in (DURATION_METRICS if experiment.fault else _ANSWER_METRICS)


def metrics_beside_answer(experiment: Experiment, comparisons: Sequence[RunComparison]) -> list[MetricOfLoad]:
    """Return memory and disk, and the other metrics outside the answer that are better or worse."""
    changed = (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER)
    return [
        MetricOfLoad(one.name, row)
        for one in comparisons
        for row in one.metrics
        if not is_in_answer(experiment, row.metric) and (row.verdict in changed or row.metric.name in RESOURCE_METRICS)
    ]


def main_metric_of(load: MeasuredLoad, comparisons: Sequence[RunComparison]) -> MetricComparison | None:
    """Return the comparison of the load's main metric; in a mixed load, that of its writes."""
    compared = next((one for one in comparisons if one.name == load.name), None)
    if compared is None:
        return None
    return compared.metric(load.main_metric) or compared.metric(f"writes_{load.main_metric}")


def least_sensitive_metric(experiment: Experiment, comparisons: Sequence[RunComparison]) -> MetricOfLoad | None:
    """Return the main metric of the load that could hide the largest change; None with too few pairs."""
    main = [MetricOfLoad(load.name, row) for load in experiment.loads if (row := main_metric_of(load, comparisons))]
    # a change from zero, such as from no downtime, has no size in per cent
    others = [
        MetricOfLoad(one.name, row)
        for one in comparisons
        for row in one.metrics
        if is_in_answer(experiment, row.metric) and row.detectable is not None
    ]
    known = [one for one in main if one.compared.detectable is not None] or others[:1]
    return max(known, key=lambda one: one.compared.detectable or 0.0, default=None)
