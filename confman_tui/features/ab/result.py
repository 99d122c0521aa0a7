"""The result of an experiment: its answer and verdict as values, and as JSON.

The *answer* says how B compares with A, such as "B is worse": ``decision`` is its value, and ``answer`` its sentence.
The *verdict* says whether the command passed, and gives the exit code. Its reasons come from three places: the
experiment's ``troubles`` (why it ended early or could not be saved), the samples, and the comparison.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from confman_tui import __version__
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK, EXIT_REGRESSION, ExitReason, Reason
from confman_tui.features.ab import answer as answers
from confman_tui.features.ab import words
from confman_tui.features.ab.answer import UNDECIDED, Answer, AnswerKind, MetricOfLoad
from confman_tui.features.ab.model import SIDES, Difference, Experiment, MeasuredLoad
from confman_tui.features.ab.paired import compare_experiment
from confman_tui.findings.finding import Finding
from confman_tui.results.comparison.documents import comparison_document
from confman_tui.results.comparison.model import SMALL_CHANGE, ComparisonVerdict, MetricComparison, RunComparison
from confman_tui.results.comparison.text import more_failures_text, worse_metrics_text
from confman_tui.results.formatting import rounded, to_json
from confman_tui.results.manifest import verdict_fields
from confman_tui.results.verdict import State, Verdict, reasons_of, verdict_from_reasons, verdict_of_reasons

_AA_TEST = Reason("A/A test")
_NO_KNOWN_DIFFERENCE = Reason("no known difference")


@dataclass(frozen=True)
class ExperimentResult:
    """An experiment with what follows from its samples. It depends on them alone, so a saved one reads the same."""

    experiment: Experiment

    # -- what was decided

    @cached_property
    def comparisons(self) -> list[RunComparison]:
        return compare_experiment(self.experiment)

    @cached_property
    def decision(self) -> Answer:
        return answers.answer_of(self.experiment, self.comparisons)

    @property
    def overall(self) -> str:
        """The kind of answer as the JSON spells it, such as ``worse``."""
        return self.decision.kind.value

    def main_metric(self, load: MeasuredLoad) -> MetricComparison | None:
        return answers.main_metric_of(load, self.comparisons)

    @property
    def least_sensitive(self) -> MetricOfLoad | None:
        return answers.least_sensitive_metric(self.experiment, self.comparisons)

    @property
    def possibly_unread_variables(self) -> list[Difference]:
        """The variables in which the sides differ, unless they are a build's settings or the answer shows a change."""
        if self.decision.kind not in (AnswerKind.NO_DIFFERENCE, AnswerKind.TOO_FEW):
            return []
        return [variable for variable in self.experiment.varied_variables if variable.setting != variable.name]

    @cached_property
    def sample_reasons(self) -> tuple[ExitReason, ...]:
        """One reason for each kind of failure or warning among the samples, with their number on each side."""
        counted = answers.sample_reasons_of(self.experiment)
        return tuple(
            ExitReason(kind.code, words.sample_reason_text(kind), kind.word, kind.bottleneck) for kind in counted
        )

    @cached_property
    def verdict(self) -> Verdict:
        saved = [*self.experiment.troubles, *self.sample_reasons]
        of_samples = verdict_from_reasons(saved, self.experiment.violation_counts).reasons
        own = [Finding.of_saved_reason(reason) for reason in self._own_reasons()]
        if not self.experiment.fail_on_worse:  # the answer fails only with --fail-on
            own = [finding.as_warning() for finding in own]
        return verdict_of_reasons([*of_samples, *reasons_of(own)])

    @property
    def run_id(self) -> str:
        return self.experiment.run_id

    def _own_reasons(self) -> Iterator[ExitReason]:
        """Yield what the comparison adds to the verdict. ``--fail-on worse`` applies to every metric, also beside the
        answer, and needs two different sides and enough pairs to pass."""
        experiment = self.experiment
        decision = self.decision
        # a failed side has an exit code of its own, which "inconclusive" would outrank
        unproven = EXIT_INCONCLUSIVE if decision.failure is None else EXIT_OK
        worse = []
        for comparison in self.comparisons:
            worse += [row.metric for row in comparison.metrics_with_verdict(ComparisonVerdict.WORSE)]
        if worse:
            word = self.short_answer if decision.worse else f"{words.metrics_text(worse)} worse"
            yield ExitReason(EXIT_REGRESSION, f"worse: {worse_metrics_text(self.comparisons)}", Reason(word))
        is_unintended_aa_test = experiment.is_aa_test and not experiment.same_spec
        if is_unintended_aa_test:
            yield ExitReason(unproven, words.differences_text(experiment), _AA_TEST)
        if experiment.may_be_aa_test and experiment.fail_on_worse:
            yield ExitReason(EXIT_OK, words.differences_text(experiment), _NO_KNOWN_DIFFERENCE)
        if len(experiment.pairs) < experiment.planned_pairs:
            text = f"{Reason.STOPPED_EARLY}, after {len(experiment.pairs)} of {experiment.planned_pairs} pairs"
            yield ExitReason(EXIT_OK, text, Reason.STOPPED_EARLY)
        if decision.kind in UNDECIDED:
            yield ExitReason(unproven, words.TOO_FEW_PAIRS, Reason(words.TOO_FEW_PAIRS))

    # -- its sentences

    @property
    def short_answer(self) -> str:
        return words.short_answer_text(self.decision)

    @property
    def answer(self) -> str:
        text = words.answer_text(self.experiment, self.decision, self.verdict)
        failures = more_failures_text(self.comparisons)
        return f"{text}; {failures}" if failures else text

    @property
    def beside(self) -> str:
        metrics = answers.metrics_beside_answer(self.experiment, self.comparisons)
        return words.beside_answer_text(self.experiment, metrics)

    @property
    def sensitivity(self) -> str:
        return "" if self.decision.failure else words.sensitivity_text(self.experiment, self.least_sensitive)

    @property
    def listed_verdict(self) -> dict[str, Any]:
        """The fields of `ManifestMetrics` for the run history, with the answer unless the experiment failed."""
        fields = verdict_fields(self.verdict)
        return fields if self.verdict.state is State.FAILED else fields | {"verdict": self.short_answer}

    def identity_lines(self) -> list[str]:
        """Return each side with its fingerprint, and what differs between them."""
        sides = [words.side_text(self.experiment, side) for side in SIDES]
        return list(filter(None, (*sides, words.differences_text(self.experiment))))

    def document(self) -> dict[str, Any]:
        """Return the output of ``--json``, which is also the content of ``experiment.json``."""
        verdict = self.verdict
        least_sensitive = self.least_sensitive
        main = least_sensitive.compared if least_sensitive else None
        return {
            "version": __version__,
            "verdict": self.overall,
            "answer": self.answer,
            "worse": any(comparison.is_worse for comparison in self.comparisons),
            "aa_test": self.experiment.is_aa_test,
            "detectable": main and rounded(main.detectable),
            "pairs_for_5_percent": main.pairs_needed if main and main.metric.small_change == SMALL_CHANGE else None,
            "small_change": main and main.metric.small_change,
            "pairs_for_small_change": main and main.pairs_needed,
            "pairs": len(self.experiment.pairs),
            "state": str(verdict.state),
            "exit_code": verdict.exit_code,
            "reasons": [
                {"exit_code": reason.code, "word": reason.word, "text": reason.finding.summary}
                for reason in verdict.reasons
            ],
            "comparisons": [comparison_document(comparison) for comparison in self.comparisons],
            **to_json(self.experiment),
        }
