"""The sentences about an experiment, each in one function. An empty text means that there is nothing to say."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from confman_tui.ab.answer import Answer, AnswerKind, MetricOfLoad, SampleReason
from confman_tui.ab.model import SIDES, Difference, Experiment, ExperimentSample, RetakenPair, SideName
from confman_tui.core.errors import ExitReason
from confman_tui.core.text.numbers import plural_s
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict
from confman_tui.results.comparison.text import change_text
from confman_tui.results.formatting import one_line
from confman_tui.results.metrics import BY_NAME
from confman_tui.results.pauses import pause_text
from confman_tui.results.statistics.paired_test import MIN_PAIRS
from confman_tui.results.verdict import Verdict, finding_label, label_of, verdict_from_reasons

LEGEND = (
    "A, B: geometric means. better, worse: B against A, significant at 5 % over all metrics and "
    "scenarios together, and a change of at least 5 % (tail latency, elections), 1 % (throughput, median) or 0.1 % of "
    "the requests (failures); otherwise the interval is extended to 0"
)
TOO_FEW_PAIRS = "too few pairs to say"
_SHORT_ANSWERS = {
    **{kind: f"B is {kind}" for kind in (AnswerKind.BETTER, AnswerKind.WORSE, AnswerKind.MIXED)},
    AnswerKind.TOO_FEW: TOO_FEW_PAIRS,
    AnswerKind.NOT_COMPARED: TOO_FEW_PAIRS,
    AnswerKind.BOTH_FAILED: "both sides failed",
}
_MAX_LISTED = 6


def short_answer_text(answer: Answer) -> str:
    return _SHORT_ANSWERS.get(answer.kind, answer.kind.value)


def answer_text(experiment: Experiment, answer: Answer, verdict: Verdict) -> str:
    """Return the result in a sentence, such as ``B is worse than A in throughput, after 8 pairs``. It ends with the
    verdict if the experiment did not pass for another reason."""
    text = verdict_text(answer)
    if answer.worse and answer.better:
        text = f"B is worse than A in {metrics_text(answer.worse)}, but better in {metrics_text(answer.better)}"
    elif changed := answer.worse or answer.better:
        text = f"{text} in {metrics_text(changed)}"
    return "; ".join(filter(None, (f"{text}, {pairs_text(experiment)}", doubt_text(answer, verdict))))


def verdict_text(answer: Answer) -> str:
    """Return the answer without its metrics, such as ``B is worse than A``."""
    text = short_answer_text(answer)
    if answer.failure is not None:
        return f"{text}: {_counts_text(answer.failure)}"
    return f"{text} than A" if answer.worse or answer.better else text


def pairs_text(experiment: Experiment) -> str:
    done = len(experiment.pairs)
    planned = experiment.planned_pairs
    return f"after {done} pairs" if done == planned else f"after {done} of {planned} pairs"


def doubt_text(answer: Answer, verdict: Verdict) -> str:
    """Return the verdict of an experiment that did not pass for a reason other than its answer; else nothing."""
    already_said = (short_answer_text(answer), answer.failure and answer.failure.word)
    return str(verdict) if verdict.exit_code and verdict.main_reason not in already_said else ""


def metrics_text(metrics: Sequence[ComparedMetric]) -> str:
    labels = list(dict.fromkeys(one.label for one in metrics))
    return " and ".join(labels) if len(labels) <= 2 else f"{', '.join(labels[:2])} and {len(labels) - 2} more"


def beside_answer_text(experiment: Experiment, metrics: Sequence[MetricOfLoad]) -> str:
    """State memory, disk and the other metrics that don't decide the answer; a worse one is never left out first."""
    parts = []
    for one in sorted(metrics, key=lambda one: one.compared.verdict is not ComparisonVerdict.WORSE):
        verdict = "" if one.compared.verdict is ComparisonVerdict.TOO_FEW else f" ({one.compared.verdict})"
        parts.append(f"{_metric_label(experiment, one)} {change_text(one.compared)}{verdict}")
    return f"also in B: {_listed(parts, ', ')}" if parts else ""


def sensitivity_text(experiment: Experiment, least_sensitive: MetricOfLoad | None) -> str:
    """Name the smallest change that could have been detected, and the pairs that a small one needs."""
    if least_sensitive is None:
        return f"a comparison needs at least {MIN_PAIRS} pairs" if len(experiment.pairs) < MIN_PAIRS else ""
    main = least_sensitive.compared
    percent = 100 * (main.detectable or 0.0)
    size = f"{percent:.{1 if percent < 10 else 0}f} %" if percent < 100 else f"a factor of {1 + percent / 100:,.1f}"
    text = f"smallest detectable change: {size} in {_metric_label(experiment, least_sensitive)}"
    if (main.pairs_needed or 0) <= len(main.old_values):
        return text
    return f"{text}; about {main.pairs_needed:,} pairs would detect {100 * main.metric.small_change:g} %"


def _metric_label(experiment: Experiment, one: MetricOfLoad) -> str:
    return f"{one.compared.metric.label} of {one.load}" if len(experiment.loads) > 1 else one.compared.metric.label


def _listed(parts: Sequence[str], separator: str) -> str:
    more = [f"and {len(parts) - _MAX_LISTED} more"] if len(parts) > _MAX_LISTED else []
    return separator.join([*parts[:_MAX_LISTED], *more])


def side_text(experiment: Experiment, side: SideName) -> str:
    fingerprint = dict(zip(SIDES, experiment.fingerprints, strict=False)).get(side)
    title = one_line(experiment.title_of(side), 200)
    return f"{side}: {title} (fingerprint {one_line(fingerprint, 16)})" if fingerprint else f"{side}: {title}"


def differences_text(experiment: Experiment) -> str:
    if experiment.is_aa_test:
        return "this is an A/A test: both sides have the same program, launch file, variables and parameters"
    if experiment.may_be_aa_test:
        return (
            "whether the sides differ is unknown: the files that they name are equal, but may load others from their "
            "own folders, which were not compared"
        )
    parts = [_difference_text(one) for one in experiment.differences]
    return f"what differs: {_listed(parts, '; ')}" if parts else ""


def _difference_text(difference: Difference) -> str:
    a, b = ("not set" if value is None else one_line(value, 60) or "empty" for value in (difference.a, difference.b))
    name = f" {one_line(difference.name, 80)}" if difference.name else ""
    return f"{difference.kind}{name}: {a} against {b}"


def method_text(experiment: Experiment) -> str:
    what = f"one drill round ({experiment.fault})" if experiment.fault else "the measurement"
    where = f" with its data on {one_line(experiment.file_system, 40)}" if experiment.file_system else ""
    warmup = "its" if any(one.name == "warmup" for one in experiment.differences) else f"{experiment.warmup_s:g} s of"
    return f"each sample: a new cluster{where}, {warmup} warm-up, then {what}"


def unread_variable_text(experiment: Experiment, variable: str) -> str:
    """Say that a variable may have had no effect, and quote what the nodes logged about it."""
    mentions = [one for one in experiment.log_mentions if one.variable == variable]
    quoted = "; ".join(f'{one.side}: "{one_line(one.line, 240)}"' for one in mentions)
    logs = f"their logs name it: {quoted}" if quoted else "their logs don't name it, so check its spelling"
    return f"whether the nodes read the variable {one_line(variable, 80)} can't be known; {logs}"


def disturbance_text(retaken: RetakenPair) -> str:
    return pause_text(retaken.cause, retaken.seconds, retaken.stalled_by)


def retaken_text(experiment: Experiment) -> str:
    count = len(experiment.retaken)
    causes = _listed([f"pair {one.pair}, {one.side}: {disturbance_text(one)}" for one in experiment.retaken], "; ")
    return f"{count} pair{plural_s(count)} taken again ({causes})" if count else ""


def disturbed_too_often_text(last: RetakenPair) -> str:
    return f"pair {last.pair} was disturbed at every attempt, so the experiment ended: {disturbance_text(last)}"


def changed_side_text(side: SideName, file: Path, pair: int) -> str:
    return f"{side} changed by pair {pair}, so the experiment ended: {file} is not as it was at the start"


def not_measured_text(side: SideName, reasons: Sequence[ExitReason]) -> str:
    verdict = verdict_from_reasons(reasons)
    why = f": {label_of(verdict.main_reason, verdict.bottleneck)}" if reasons else ""
    return f"the first sample of {side} could not be measured, so the experiment ended{why}"


def sample_reason_text(reason: SampleReason) -> str:
    """Count a failure or warning on each side, and give its first occurrence."""
    sample = reason.first_sample
    logs = f"; the nodes' logs are in the experiment's folder, under {sample.crash_log}" if sample.crash_log else ""
    return f"{_counts_text(reason)} (pair {sample.pair}, {sample.side}: {reason.first_text}){logs}"


def _counts_text(reason: SampleReason) -> str:
    counts = [f"{reason.hits[side]} of {total} samples of {side}" for side, total in reason.totals.items() if total]
    not_run = [f" ({side} was not run)" for side, total in reason.totals.items() if not total]
    label = label_of(reason.word, reason.bottleneck)
    if sum(reason.hits.values()) == 1:  # each sample has nodes of its own
        label = next(
            (finding_label(found) for found in reason.first_sample.findings if found.word == reason.word), label
        )
    return f"{label} in {' and '.join(counts)}{''.join(not_run)}"


def sample_text(experiment: Experiment, sample: ExperimentSample, *, names_local_limit: bool = True) -> str:
    """Return each load's main metric in one sample, and the sample's failure or warning."""
    parts = []
    for load in experiment.loads:
        metric = BY_NAME[load.main_metric]
        value = sample.values_of(load.name).get(load.main_metric)
        parts.append(f"{load.name} {'not measured' if value is None else f'{metric.label} {metric.format(value)}'}")
    verdict = verdict_from_reasons(sample.reasons)
    if verdict.only_local_limit and not names_local_limit:
        return f"{', '.join(parts)} ({label_of(verdict.state)})"
    return ", ".join(parts) + (f" ({verdict})" if verdict.reasons else "")
