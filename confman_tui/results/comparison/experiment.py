"""The result of an experiment: its overall answer and verdict, as text and as JSON."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from confman_tui import __version__
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK, EXIT_REGRESSION, ExitReason, Reason
from confman_tui.presentation.tables.model import Table, Tone
from confman_tui.presentation.tables.terminal import PLAIN, Terminal
from confman_tui.results.comparison.documents import comparison_document
from confman_tui.results.comparison.experiment_model import SIDES, Experiment, ExperimentSample, MeasuredLoad
from confman_tui.results.comparison.model import ComparisonVerdict, MetricComparison, RunComparison
from confman_tui.results.comparison.paired import SMALL_CHANGE, compare_experiment
from confman_tui.results.comparison.text import (
    MIXED_ANSWER,
    comparison_table,
    overall_verdict,
    paragraph,
    summary_line,
    worse_metrics_text,
)
from confman_tui.results.formatting import one_line, rounded
from confman_tui.results.metrics import BY_NAME
from confman_tui.results.statistics.paired_test import MIN_PAIRS
from confman_tui.results.verdict import Verdict, label_of, short_reason, verdict_from_reasons
from confman_tui.storage.files.formats import to_json

LEGEND = (
    "A, B: geometric means. better, worse: B against A, significant at 5 % over all metrics and "
    "scenarios together, and a change of at least 5 % (tail latency, elections), 1 % (throughput, median) or 0.1 % of "
    "the requests (failures); otherwise the interval is extended to 0"
)
_SHORT_ANSWERS: dict[str, str] = {
    ComparisonVerdict.BETTER: "B is better",
    ComparisonVerdict.WORSE: "B is worse",
    MIXED_ANSWER: f"B is {MIXED_ANSWER}",
    ComparisonVerdict.NO_DIFFERENCE: ComparisonVerdict.NO_DIFFERENCE.value,
}
_TOO_FEW_PAIRS = "too few pairs to say"


@dataclass(frozen=True)
class ExperimentResult:
    """An experiment with what follows from its samples. It depends on them alone, so a saved one reads the same."""

    experiment: Experiment

    @cached_property
    def comparisons(self) -> list[RunComparison]:
        return compare_experiment(self.experiment)

    @property
    def overall(self) -> str:
        """The verdict over all metrics and loads, such as ``worse``."""
        verdict = overall_verdict(self.comparisons)[0]
        unmeasured = not all(one.metrics for one in self.comparisons)
        return "not compared" if unmeasured and verdict == ComparisonVerdict.NO_DIFFERENCE else str(verdict)

    @property
    def short_answer(self) -> str:
        return _SHORT_ANSWERS.get(self.overall, _TOO_FEW_PAIRS)

    @property
    def answer(self) -> str:
        """The first line of the result, such as ``B is worse than A in throughput, after 8 pairs``."""
        done, planned = len(self.experiment.pairs), self.experiment.planned_pairs
        worse, better = map(self._metrics_text, (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER))
        if worse and better:
            text = f"B is worse than A in {worse}, but better in {better}"
        else:
            text = f"{self.short_answer} than A in {worse or better}" if worse or better else self.short_answer
        pairs = f"{done} pairs" if done == planned else f"{done} of {planned} pairs"
        verdict = self.verdict
        failed = verdict.exit_code and verdict.main_reason != self.short_answer
        doubt = f"; {verdict}" if failed else ""
        return f"{text}, after {pairs}{doubt}"

    def _metrics_text(self, verdict: ComparisonVerdict) -> str:
        """Name the first metrics with this verdict in any load, so that less memory is not read as more speed."""
        main = {load.main_metric for load in self.experiment.loads}
        found = [row.metric for one in self.comparisons for row in one.metrics_with_verdict(verdict)]
        labels = list(dict.fromkeys(one.label for one in sorted(found, key=lambda one: one.name not in main)))
        return " and ".join(labels) if len(labels) <= 2 else f"{', '.join(labels[:2])} and {len(labels) - 2} more"

    @property
    def tone(self) -> Tone:
        tone = overall_verdict(self.comparisons)[1]
        return "bad" if any(sample.code for sample in self.sample_reasons) else tone

    def main_metric(self, load: MeasuredLoad) -> MetricComparison | None:
        """Return the comparison of the load's main metric; in a mixed load, that of its writes."""
        compared = next((one for one in self.comparisons if one.name == load.name), None)
        if compared is None:
            return None
        return compared.metric(load.main_metric) or compared.metric(f"writes_{load.main_metric}")

    @property
    def least_sensitive(self) -> tuple[str, MetricComparison] | None:
        """The load whose main metric could hide the largest change, and that metric; None with too few pairs."""
        main = [(load.name, self.main_metric(load)) for load in self.experiment.loads]
        known = [(name, metric) for name, metric in main if metric is not None and metric.detectable is not None]
        # a change from zero, such as from no downtime, has no size in per cent
        others = [(one.name, row) for one in self.comparisons for row in one.metrics if row.detectable is not None]
        known = known or [(name, row) for name, row in others if row.metric.weight == 1][:1]
        return max(known, key=lambda one: one[1].detectable or 0.0, default=None)

    @property
    def sensitivity(self) -> str:
        """A sentence on the smallest change that could have been detected, and on the pairs that a small one needs."""
        if (found := self.least_sensitive) is None:
            return f"an answer needs at least {MIN_PAIRS} pairs" if len(self.experiment.pairs) < MIN_PAIRS else ""
        load, main = found
        where = f"{main.metric.label} of {load}" if len(self.experiment.loads) > 1 else main.metric.label
        percent, pairs = 100 * (main.detectable or 0.0), len(main.old_values)
        size = f"{percent:.{1 if percent < 10 else 0}f} %" if percent < 100 else f"a factor of {1 + percent / 100:,.1f}"
        text = f"smallest detectable change: {size} in {where}"
        needed = main.pairs_needed or 0
        needed = min(needed, pairs) if percent <= 100 * SMALL_CHANGE else max(needed, pairs + 1)
        return f"{text}; about {needed:,} pairs would detect {100 * SMALL_CHANGE:g} %"

    @cached_property
    def sample_reasons(self) -> tuple[ExitReason, ...]:
        """One reason for each kind of failure or warning among the samples, with their number on each side."""
        first: dict[tuple[int, Reason], str] = {}
        hits = Counter[tuple[int, str, str]]()
        for sample in self.experiment.samples:
            for (code, word), reason in {(one.code, short_reason(one)): one for one in sample.reasons}.items():
                first.setdefault((code, word), f"pair {sample.pair}, {sample.side}: {reason.text}")
                hits[code, word, sample.side] += 1
        totals = Counter(sample.side for sample in self.experiment.samples)
        reasons = []
        for (code, word), example in first.items():
            counts = (f"{hits[code, word, side]} of {totals[side]} samples of {side}" for side in SIDES)
            reasons.append(ExitReason(code, f"{label_of(word)} in {' and '.join(counts)} ({example})", word))
        return verdict_from_reasons(reasons).reasons

    @cached_property
    def verdict(self) -> Verdict:
        experiment = self.experiment
        reasons = [*experiment.troubles, *self.sample_reasons]
        if worse := worse_metrics_text(self.comparisons):
            code = EXIT_REGRESSION if experiment.fail_on_worse else EXIT_OK
            reasons.append(ExitReason(code, f"worse: {worse}", Reason(self.short_answer)))
        if len(experiment.pairs) < experiment.planned_pairs:
            text = f"{Reason.STOPPED_EARLY}, after {len(experiment.pairs)} of {experiment.planned_pairs} pairs"
            reasons.append(ExitReason(EXIT_OK, text, Reason.STOPPED_EARLY))
        if self.short_answer == _TOO_FEW_PAIRS:
            code = EXIT_INCONCLUSIVE if experiment.fail_on_worse else EXIT_OK
            reasons.append(ExitReason(code, _TOO_FEW_PAIRS, Reason(_TOO_FEW_PAIRS)))
        return verdict_from_reasons(reasons)

    @property
    def warnings(self) -> list[str]:
        return [one_line(reason.text, 600) for reason in (*self.experiment.troubles, *self.sample_reasons)]

    def side_lines(self) -> list[str]:
        experiment = self.experiment
        what = f"one drill round ({experiment.fault})" if experiment.fault else "the measurement"
        return [
            *(f"{side}: {one_line(experiment.title_of(side), 200)}" for side in SIDES),
            f"each sample: a new cluster, {experiment.warmup_s:g} s of warm-up, then {what}",
        ]

    def sample_text(self, sample: ExperimentSample) -> str:
        """Return each load's main metric in one sample, and the sample's failure or warning."""
        parts = []
        for load in self.experiment.loads:
            metric, value = BY_NAME[load.main_metric], sample.values_of(load.name).get(load.main_metric)
            parts.append(f"{load.name} {'not measured' if value is None else f'{metric.label} {metric.format(value)}'}")
        verdict = verdict_from_reasons(sample.reasons)
        return ", ".join(parts) + (f" ({verdict})" if verdict.reasons else "")

    def tables(self) -> list[Table]:
        return [comparison_table(one) for one in self.comparisons]

    def text(self, terminal: Terminal = PLAIN) -> str:
        """Return the answer, the sides and a table for each load, at most 100 columns wide."""
        tone = overall_verdict(self.comparisons)[1] if self.comparisons and not self.warnings else "warn"
        head = (
            paragraph([self.answer], "strong" if tone == "plain" else tone, terminal),
            paragraph([self.sensitivity], "plain", terminal),
            paragraph([f"▲ {text}" for text in self.warnings], "warn", terminal),
        )
        blocks = ["\n".join(filter(None, head)), paragraph(self.side_lines(), "dim", terminal)]
        for compared, table in zip(self.comparisons, self.tables(), strict=True):
            summary = paragraph([summary_line(compared)], "strong", terminal)
            blocks.append(f"{summary}\n{table.text(terminal=terminal)}".rstrip())
        return "\n\n".join([*blocks, paragraph([LEGEND], "dim", terminal)] if self.comparisons else blocks)

    def document(self) -> dict[str, Any]:
        """Return the output of ``--json``, which is also the content of ``experiment.json``."""
        verdict, main = self.verdict, self.least_sensitive
        return {
            "version": __version__,
            "verdict": self.overall,
            "answer": self.answer,
            "worse": any(one.is_worse for one in self.comparisons),
            "detectable": rounded(main[1].detectable) if main else None,
            "pairs_for_5_percent": main[1].pairs_needed if main else None,
            "pairs": len(self.experiment.pairs),
            "state": str(verdict.state),
            "exit_code": verdict.exit_code,
            "reasons": [
                {"exit_code": one.code, "word": short_reason(one), "text": one.text} for one in verdict.reasons
            ],
            "comparisons": [comparison_document(one) for one in self.comparisons],
            **to_json(self.experiment),
        }
