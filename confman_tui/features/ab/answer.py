"""Decides what an experiment has shown: its *answer*, such as "B is worse". `ab.words` has the sentences for it.

An experiment compares two *sides*, A and B, by many *samples* of each. A sample runs each of the experiment's *loads*
(its scenarios, or one drill round) on a new cluster. Each load has one *main* metric, such as its throughput.

If the samples of just one side failed, for example by losing writes, that is the answer. Otherwise it comes from the
few metrics that users feel (`is_in_answer`). The other metrics are reported *beside* the answer, and don't change it.
"""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import NamedTuple

import msgspec

from confman_tui.core import errors
from confman_tui.core.errors import Bottleneck, ExitReason, Reason, common_bottleneck
from confman_tui.features.ab.model import SIDES, Experiment, ExperimentSample, MeasuredLoad, SideName
from confman_tui.features.drill.statistics import DURATION_METRICS
from confman_tui.findings.finding import Finding
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison, RunComparison
from confman_tui.results.verdict import verdict_from_reasons

_ANSWER_METRICS = (
    "rps",
    "p50_us",
    "reads_p50_us",
    "writes_p50_us",
    "p99_us",
    "reads_p99_us",
    "writes_p99_us",
    "failed",
    "client_stall_s",
)
RESOURCE_METRICS = ("peak_memory_bytes", "disk_per_written_byte")
FAILURES_OF_A_SIDE = (
    errors.EXIT_NO_SUCCESS,
    errors.EXIT_NO_CLUSTER,
    errors.EXIT_UNAVAILABLE,
    errors.EXIT_DATA_LOSS,
    errors.EXIT_THRESHOLD,
    errors.EXIT_NOT_LINEARIZABLE,
    errors.EXIT_UNHEALTHY,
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
    """The exit code; 0 for a warning."""
    word: Reason
    """The kind's short name, as a headline shows it."""
    hits: Mapping[SideName, int]
    """How many samples of each side have it."""
    totals: Mapping[SideName, int]
    """How many samples each side has."""
    first_sample: ExperimentSample
    first_text: str
    """The reason's text in ``first_sample``, which is the first sample that has this reason."""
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


class _Occurrence(NamedTuple):
    """A failure or warning in one sample."""

    sample: ExperimentSample
    text: str


def sample_reasons_of(experiment: Experiment) -> tuple[SampleReason, ...]:
    """Count the samples' failures and warnings by kind and side; the most severe kind comes first."""
    occurrences_by_kind = _occurrences_by_kind(experiment)
    totals = _count_by_side([sample for sample in experiment.samples if sample.finished or sample.reasons])
    sample_reasons = []
    for reason in verdict_from_reasons(occurrences_by_kind).reasons:  # a verdict sorts its reasons by severity
        occurrences = occurrences_by_kind[_kind(reason.code, reason.word)]
        samples = [occurrence.sample for occurrence in occurrences]
        sample_reasons.append(
            SampleReason(
                code=reason.code,
                word=reason.word,
                hits=_count_by_side(samples),
                totals=totals,
                first_sample=occurrences[0].sample,
                first_text=occurrences[0].text,
                bottleneck=_bottleneck_of(reason.word, samples),
            )
        )
    return tuple(sample_reasons)


def _kind(code: int, word: Reason) -> ExitReason:
    """Return a reason without its text, which differs from sample to sample."""
    return ExitReason(code, "", word)


def _occurrences_by_kind(experiment: Experiment) -> dict[ExitReason, list[_Occurrence]]:
    """Group the samples' reasons by kind. A sample counts once for a kind, with the last of its texts."""
    by_kind: dict[ExitReason, list[_Occurrence]] = {}
    for sample in experiment.samples:
        text_by_kind = {}
        for reason in sample.reasons:
            word = Finding.of_saved_reason(reason).word
            text_by_kind[_kind(reason.code, word)] = reason.text
        for kind, text in text_by_kind.items():
            by_kind.setdefault(kind, []).append(_Occurrence(sample, text))
    return by_kind


def _count_by_side(samples: Sequence[ExperimentSample]) -> dict[SideName, int]:
    sides = [sample.side for sample in samples]
    return {side: sides.count(side) for side in SIDES}


def _bottleneck_of(word: Reason, samples: Sequence[ExperimentSample]) -> Bottleneck:
    bottlenecks = []
    for sample in samples:
        bottlenecks += [reason.bottleneck for reason in sample.reasons if reason.word == word]
    return common_bottleneck(bottlenecks)


def answer_of(experiment: Experiment, comparisons: Sequence[RunComparison]) -> Answer:
    """Answer by the failure of one side if there is one, and otherwise by the metrics that users feel.

    If B loses writes in one sample and A never fails, the answer is "B failed", however fast B is. If both sides have
    failures, these don't tell the sides apart, so the metrics decide. "Both failed" is the answer only if the metrics
    can't decide either. Without failures, such an experiment has too few pairs, or a load that has no values to
    compare.
    """
    failures = [reason for reason in sample_reasons_of(experiment) if reason.code in FAILURES_OF_A_SIDE]
    a_failed = any(failure.hits["A"] for failure in failures)
    b_failed = any(failure.hits["B"] for failure in failures)
    if a_failed and not b_failed:
        return Answer(AnswerKind.A_FAILED, failure=failures[0])
    if b_failed and not a_failed:
        return Answer(AnswerKind.B_FAILED, failure=failures[0])

    answer = _answer_by_metrics(experiment, comparisons)
    if answer is not None:
        return answer
    if a_failed and b_failed:
        return Answer(AnswerKind.BOTH_FAILED, failure=failures[0])
    has_values = comparisons and all(comparison.metrics for comparison in comparisons)
    return Answer(AnswerKind.TOO_FEW if has_values else AnswerKind.NOT_COMPARED)


def _answer_by_metrics(experiment: Experiment, comparisons: Sequence[RunComparison]) -> Answer | None:
    """Return the answer that the metrics give; None if nothing is worse, but not every load could be tested.

    One worse metric is enough for an answer. "Better" and "no difference" need all loads, since an untested one may be
    worse.
    """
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
    metrics: list[ComparedMetric] = []
    for comparison in comparisons:
        for row in comparison.metrics_with_verdict(verdict):
            if is_in_answer(experiment, row.metric) and row.metric not in metrics:
                metrics.append(row.metric)
    main_names = {load.main_metric for load in experiment.loads}
    return tuple(sorted(metrics, key=lambda metric: metric.name not in main_names))


def is_in_answer(experiment: Experiment, metric: ComparedMetric) -> bool:
    """Return whether the metric decides the answer: throughput, p50, p99, failures and client stall or, in a drill,
    write downtime, client stall and node recovery."""
    return metric.name in (DURATION_METRICS if experiment.fault else _ANSWER_METRICS)


def metrics_beside_answer(experiment: Experiment, comparisons: Sequence[RunComparison]) -> list[MetricOfLoad]:
    """Return memory and disk, and the other metrics outside the answer that are better or worse."""
    beside = []
    for comparison in comparisons:
        for row in comparison.metrics:
            if is_in_answer(experiment, row.metric):
                continue
            has_changed = row.verdict in (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER)
            if has_changed or row.metric.name in RESOURCE_METRICS:
                beside.append(MetricOfLoad(comparison.name, row))
    return beside


def main_metric_of(load: MeasuredLoad, comparisons: Sequence[RunComparison]) -> MetricComparison | None:
    """Return the comparison of the load's main metric; in a mixed load, that of its writes."""
    for comparison in comparisons:
        if comparison.name == load.name:
            return comparison.metric(load.main_metric) or comparison.metric(f"writes_{load.main_metric}")
    return None


def least_sensitive_metric(experiment: Experiment, comparisons: Sequence[RunComparison]) -> MetricOfLoad | None:
    """Return the main metric of the load that could hide the largest change; None with too few pairs."""
    main_metrics = []
    for load in experiment.loads:
        main = main_metric_of(load, comparisons)
        if main is not None and main.detectable is not None:
            main_metrics.append(MetricOfLoad(load.name, main))
    if main_metrics:
        return max(main_metrics, key=lambda metric: metric.compared.detectable or 0.0)

    # A change from zero, such as from no downtime, has no size in per cent. Another of the answer's metrics stands in.
    for comparison in comparisons:
        for row in comparison.metrics:
            if is_in_answer(experiment, row.metric) and row.detectable is not None:
                return MetricOfLoad(comparison.name, row)
    return None
