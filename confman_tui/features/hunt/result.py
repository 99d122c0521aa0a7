"""The result of a hunt: its violation, the command that repeats it, and its verdict.

A hunt *searches* for a violation with trials of various patterns of faults, and then *shrinks* the failing trial's
setup (see `hunt.model`). A trial *counts* unless its ``why_not_counted`` says why it proves nothing.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, EXIT_OK
from confman_tui.features.hunt.coverage import checked_operations_in
from confman_tui.features.hunt.model import Hunt, HuntTrial, Violation, ViolationKind
from confman_tui.features.hunt.seen import SeenViolation, with_best_setup
from confman_tui.features.hunt.statements import NoTrialCounted, OperationsNotChecked, PatternsNotTried
from confman_tui.findings.finding import Finding
from confman_tui.results.verdict import Verdict, reasons_of, verdict_of_reasons

HUNT_WAS_STOPPED = "the hunt was stopped"
"""Why the running trial does not count, and why the patterns after it were not tried."""
_CRASHED_AT_START = "a node crashed while the cluster started"


@dataclass(frozen=True)
class HuntResult:
    """What follows from a hunt's record. It depends on nothing else, so a saved hunt gives the same result."""

    hunt: Hunt

    @property
    def run_id(self) -> str:
        return self.hunt.run_id

    @property
    def kind(self) -> ViolationKind | None:
        """The worst kind of violation that the search has found. It decides the exit code."""
        return next(iter(self.hunt.found_kinds), None)

    @cached_property
    def main(self) -> SeenViolation | None:
        """The worst kind of violation, with the smallest setup that has shown it; None without a violation."""
        if self.kind is None or self.hunt.smallest is None:
            return None
        seen = SeenViolation(self.hunt, self.kind, self.hunt.smallest)
        return seen if seen.failed_runs else None

    @cached_property
    def others(self) -> list[SeenViolation]:
        """Each other kind that any trial has shown, the worst first."""
        kinds = (kind for kind in ViolationKind if kind is not self.kind and self.hunt.trials_showing(kind))
        return [with_best_setup(self.hunt, kind) for kind in kinds]

    @property
    def all_seen(self) -> list[SeenViolation]:
        return [] if self.main is None else [self.main, *self.others]

    @property
    def shown_trial(self) -> HuntTrial | None:
        return None if self.main is None else self.main.shown_trial

    @property
    def violation(self) -> Violation | None:
        return None if self.main is None else self.main.violation

    @property
    def reproduce(self) -> tuple[str, ...]:
        return () if self.shown_trial is None else self.shown_trial.command

    @property
    def counted_trials(self) -> list[HuntTrial]:
        """The trials of the search that count, with or without a violation. Those of the shrinking are left out."""
        return [trial for trial in self.hunt.search_trials if not trial.why_not_counted]

    @property
    def checked_operations(self) -> list[str] | None:
        """The operations that succeeded in a trial that counts; None in a hunt that did not record them."""
        return checked_operations_in([trial for trial in self.counted_trials if trial.run_id])

    @property
    def patterns_without_trial(self) -> list[str]:
        """The planned patterns of which no trial counts."""
        tried = {trial.pattern for trial in self.counted_trials if not trial.has_crashed_at_start}
        return [name for name in self.hunt.planned_patterns if name not in tried]

    @cached_property
    def verdict(self) -> Verdict:
        troubles = [Finding.of_saved_reason(reason) for reason in self.hunt.troubles]
        if self.violation is None:
            return verdict_of_reasons(reasons_of([*troubles, *self._findings_on_the_search()]))

        # Whatever ended the hunt, the violation was seen. So the hunt is neither interrupted nor inconclusive.
        findings = [self.violation.finding]
        for trouble in troubles:
            if trouble.exit_code == EXIT_INCONCLUSIVE:
                findings.append(trouble.as_warning())
            elif trouble.exit_code != EXIT_INTERRUPTED:
                findings.append(trouble)
        if self.hunt.keep_going:  # otherwise the search was meant to end at the violation, and its gaps don't matter
            findings += self._findings_on_the_search()
        return verdict_of_reasons(reasons_of(findings))

    def _findings_on_the_search(self) -> Iterator[Finding]:
        """Yield what the search has not covered: everything, some operations, or some patterns."""
        hunt = self.hunt
        if not self.counted_trials:
            latest = hunt.trials[-1].why_not_counted if hunt.trials else None
            yield Finding.of_statement(EXIT_INCONCLUSIVE, NoTrialCounted(trials=len(hunt.trials), why=latest))
            return
        checked = self.checked_operations
        if checked:
            unchecked = sorted(set(hunt.operations) - set(checked))
            if unchecked:
                yield Finding.of_statement(EXIT_OK, OperationsNotChecked(subject=", ".join(unchecked)))

        patterns_by_reason: dict[str, list[str]] = {}
        for pattern in self.patterns_without_trial:
            patterns_by_reason.setdefault(self._why_no_trial_counts(pattern), []).append(pattern)
        for left_out in hunt.left_out:
            if not left_out.is_by_request:
                patterns_by_reason.setdefault(left_out.why, []).extend(left_out.patterns)
        for why, patterns in patterns_by_reason.items():
            yield Finding.of_statement(EXIT_OK, PatternsNotTried(subject=", ".join(patterns), why=why))

    def _why_no_trial_counts(self, pattern: str) -> str:
        trials = [trial for trial in self.hunt.trials if trial.pattern == pattern]
        if trials:
            return trials[-1].why_not_counted or _CRASHED_AT_START
        return HUNT_WAS_STOPPED if self.hunt.was_stopped else "the hunt ended first"
