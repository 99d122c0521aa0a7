"""The sentences about an experiment, each in one function. An empty text means that there is nothing to say."""

from collections.abc import Sequence
from pathlib import Path

from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import plural_s
from confman_tui.features.ab.answer import Answer, AnswerKind, MetricOfLoad, SampleReason
from confman_tui.features.ab.model import SIDES, Difference, Experiment, ExperimentSample, RetakenPair, SideName
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict
from confman_tui.results.comparison.text import change_text
from confman_tui.results.metrics import BY_NAME
from confman_tui.results.pauses import pause_text
from confman_tui.results.statistics.paired_test import MIN_PAIRS
from confman_tui.results.verdict import Verdict, finding_label, label_of
from confman_tui.results.warmth import WARMING_REQUESTS

LEGEND = (
    "A, B: geometric means, or plain means for failures and for a metric that was 0 in a sample. "
    "better, worse: B against A, significant at 5 % over all metrics and "
    "scenarios together, and a change of at least 5 % (tail latency, elections), 1 % (throughput, median) or 0.1 % of "
    "the requests (failures); otherwise the interval is extended to 0"
)
TOO_FEW_PAIRS = "too few pairs to say"
_SHORT_ANSWERS = {
    AnswerKind.BETTER: "B is better",
    AnswerKind.WORSE: "B is worse",
    AnswerKind.MIXED: "B is partly worse, partly better",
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
    elif answer.worse or answer.better:
        text += f" in {metrics_text(answer.worse or answer.better)}"
    text += f", {pairs_text(experiment)}"
    doubt = doubt_text(answer, verdict)
    return f"{text}; {doubt}" if doubt else text


def verdict_text(answer: Answer) -> str:
    """Return the answer without its metrics, such as ``B is worse than A``."""
    text = short_answer_text(answer)
    if answer.failure is not None:
        return f"{text}: {sample_counts_text(answer.failure)}"
    return f"{text} than A" if answer.worse or answer.better else text


def pairs_text(experiment: Experiment) -> str:
    done = len(experiment.pairs)
    planned = experiment.planned_pairs
    return f"after {done} pairs" if done == planned else f"after {done} of {planned} pairs"


def doubt_text(answer: Answer, verdict: Verdict) -> str:
    """Return the verdict of an experiment that did not pass for a reason other than its answer; else nothing."""
    if not verdict.exit_code:
        return ""
    failure_word = answer.failure.word if answer.failure else None
    answer_says_it = verdict.main_reason in (short_answer_text(answer), failure_word)
    return "" if answer_says_it else str(verdict)


def metrics_text(metrics: Sequence[ComparedMetric]) -> str:
    """Name up to two metrics, and count the others."""
    labels = list(dict.fromkeys(metric.label for metric in metrics))
    if len(labels) <= 2:
        return " and ".join(labels)
    return f"{labels[0]}, {labels[1]} and {len(labels) - 2} more"


def beside_answer_text(experiment: Experiment, metrics: Sequence[MetricOfLoad]) -> str:
    """State memory, disk and the other metrics that don't decide the answer. The worse ones come first, since a long
    list is cut."""
    worse_first = sorted(metrics, key=lambda metric: metric.compared.verdict is not ComparisonVerdict.WORSE)
    parts = []
    for metric in worse_first:
        part = f"{_metric_label(experiment, metric)} {change_text(metric.compared)}"
        if metric.compared.verdict is not ComparisonVerdict.TOO_FEW:
            part += f" ({metric.compared.verdict})"
        parts.append(part)
    return f"also in B: {_listed(parts, ', ')}" if parts else ""


def sensitivity_text(experiment: Experiment, least_sensitive: MetricOfLoad | None) -> str:
    """Name the smallest change that could have been detected, and the pairs that a small one needs."""
    if least_sensitive is None:
        return f"a comparison needs at least {MIN_PAIRS} pairs" if len(experiment.pairs) < MIN_PAIRS else ""
    compared = least_sensitive.compared
    size = _size_text(compared.detectable or 0.0)
    text = f"smallest detectable change: {size} in {_metric_label(experiment, least_sensitive)}"
    pairs_so_far = len(compared.old_values)
    if compared.pairs_needed and compared.pairs_needed > pairs_so_far:
        text += f"; about {compared.pairs_needed:,} pairs would detect {100 * compared.metric.small_change:g} %"
    return text


def _size_text(change: float) -> str:
    percent = 100 * change
    if percent < 10:
        return f"{percent:.1f} %"
    if percent < 100:
        return f"{percent:.0f} %"
    return f"a factor of {1 + percent / 100:,.1f}"


def _metric_label(experiment: Experiment, metric: MetricOfLoad) -> str:
    label = metric.compared.metric.label
    return f"{label} of {metric.load}" if len(experiment.loads) > 1 else label


def _listed(parts: Sequence[str], separator: str) -> str:
    """Join the first few parts, and count the others."""
    shown = list(parts[:_MAX_LISTED])
    if len(parts) > _MAX_LISTED:
        shown.append(f"and {len(parts) - _MAX_LISTED} more")
    return separator.join(shown)


def side_text(experiment: Experiment, side: SideName) -> str:
    text = f"{side}: {one_line(experiment.title_of(side), 200)}"
    fingerprint_by_side = dict(zip(SIDES, experiment.fingerprints, strict=False))
    fingerprint = fingerprint_by_side.get(side)
    if fingerprint:
        text += f" (fingerprint {one_line(fingerprint, 16)})"
    return text


def differences_text(experiment: Experiment) -> str:
    if experiment.is_aa_test:
        return "this is an A/A test: both sides have the same program, launch file, variables and parameters"
    if experiment.may_be_aa_test:
        return (
            "whether the sides differ is unknown: the files that they name are equal, but may load others from their "
            "own folders, which were not compared"
        )
    parts = [_difference_text(difference) for difference in experiment.differences]
    return f"what differs: {_listed(parts, '; ')}" if parts else ""


def _difference_text(difference: Difference) -> str:
    name = f" {one_line(difference.name, 80)}" if difference.name else ""
    return f"{difference.kind}{name}: {_value_text(difference.a)} against {_value_text(difference.b)}"


def _value_text(value: str | None) -> str:
    if value is None:
        return "not set"
    return one_line(value, 60) or "empty"


def warmup_text(experiment: Experiment) -> str:
    timed = f"{experiment.warmup_s:g} s of warm-up"
    if not experiment.warms_new_nodes:
        return timed
    if not experiment.warmup_s:
        return f"{WARMING_REQUESTS:,} requests of warm-up"
    return f"{timed} (after {WARMING_REQUESTS:,} requests for cold nodes)"


def method_text(experiment: Experiment) -> str:
    cluster = "a new cluster"
    if experiment.file_system:
        cluster += f" with its data on {one_line(experiment.file_system, 40)}"
    is_warmup_varied = any(difference.name == "warmup" for difference in experiment.differences)
    warmup = "its warm-up" if is_warmup_varied else warmup_text(experiment)
    measurement = f"one drill round ({experiment.fault})" if experiment.fault else "the measurement"
    return f"each sample: {cluster}, {warmup}, then {measurement}"


_USED_BY_ETCD = "recognized and used environment variable"


def unread_variable_text(experiment: Experiment, variable: Difference) -> str:
    """Say that a variable may have had no effect, and quote what the nodes logged about it. The quote is left out only
    if etcd says that it used the variable, since a log may name one only to reject it. Most servers log no variable, so
    only a setting of almost the same name is a reason to doubt the spelling."""
    name = one_line(variable.name, 80)
    mentions = [mention for mention in experiment.log_mentions if mention.variable == variable.name]
    if mentions and all(_USED_BY_ETCD in mention.line for mention in mentions):
        return f"the nodes logged that they recognized and used the variable {name}"
    mentions.sort(key=lambda mention: mention.side)
    quoted = "; ".join(f'{mention.side}: "{one_line(mention.line, 240)}"' for mention in mentions)
    text = f"whether the nodes read the variable {name} can't be known"
    if quoted:
        text += f"; their logs name it: {quoted}"
    if variable.setting:
        text += f"; check its spelling: the build's settings have {one_line(variable.setting, 80)}"
    return text


def disturbance_text(retaken: RetakenPair) -> str:
    return pause_text(retaken.cause, retaken.seconds, retaken.stalled_by)


def retaken_text(experiment: Experiment) -> str:
    count = len(experiment.retaken)
    if not count:
        return ""
    causes = [f"pair {retaken.pair}, {retaken.side}: {disturbance_text(retaken)}" for retaken in experiment.retaken]
    return f"{count} pair{plural_s(count)} taken again ({_listed(causes, '; ')})"


def disturbed_too_often_text(last: RetakenPair) -> str:
    return f"pair {last.pair} was disturbed at every attempt, so the experiment ended: {disturbance_text(last)}"


def changed_side_text(side: SideName, file: Path, pair: int) -> str:
    return f"{side} changed by pair {pair}, so the experiment ended: {file} is not as it was at the start"


def not_measured_text(side: SideName, verdict: Verdict) -> str:
    why = f": {label_of(verdict.main_reason, verdict.bottleneck, verdict.violation_counts)}" if verdict.reasons else ""
    return f"the first sample of {side} could not be measured, so the experiment ended{why}"


def sample_reason_text(reason: SampleReason) -> str:
    """Count a failure or warning on each side, and give its first occurrence."""
    sample = reason.first_sample
    logs = f"; the nodes' logs are in the experiment's folder, under {sample.crash_log}" if sample.crash_log else ""
    return f"{sample_counts_text(reason)} (pair {sample.pair}, {sample.side}: {reason.first_text}){logs}"


def sample_counts_text(reason: SampleReason) -> str:
    """Name a failure or warning, and say in how many samples of each side it occurred."""
    counts = []
    not_run = ""
    for side, total in reason.totals.items():
        if total:
            counts.append(f"{reason.hits[side]} of {total} samples of {side}")
        else:
            not_run += f" ({side} was not run)"
    return f"{_reason_label(reason)} in {' and '.join(counts)}{not_run}"


def _reason_label(reason: SampleReason) -> str:
    # A finding's label may name nodes. Each sample has nodes of its own, so that fits only a single occurrence.
    if sum(reason.hits.values()) == 1:
        for finding in reason.first_sample.findings:
            if finding.word == reason.word:
                return finding_label(finding)
    return label_of(reason.word, reason.bottleneck, reason.first_sample.violation_counts or ())


def sample_text(experiment: Experiment, sample: ExperimentSample, *, names_local_limit: bool = True) -> str:
    """Return each load's main metric in one sample, and the sample's failure or warning."""
    parts = []
    for load in experiment.loads:
        metric = BY_NAME[load.main_metric]
        value = sample.values_of(load.name).get(load.main_metric)
        if value is None:
            parts.append(f"{load.name} not measured")
        else:
            parts.append(f"{load.name} {metric.label} {metric.format(value)}")
    text = ", ".join(parts)
    verdict = sample.verdict
    if verdict.only_local_limit and not names_local_limit:
        return f"{text} ({label_of(verdict.state)})"
    return f"{text} ({verdict})" if verdict.reasons else text
