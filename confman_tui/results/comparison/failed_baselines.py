"""Tells which saved runs are passed over when a baseline is chosen for the user, and says that they were."""

from collections.abc import Iterable, Sequence

from confman_tui.checks.failed_requests import MAX_FAILED_SHARE, MIN_FAILURES
from confman_tui.core.errors import (
    EXIT_DATA_LEFT_BEHIND,
    EXIT_GENERATOR_BOUND,
    EXIT_SAVE_FAILED,
    EXIT_THRESHOLD,
    Reason,
)
from confman_tui.core.text.cell_width import one_line
from confman_tui.results.comparison.model import ComparisonNote, NoteRank, RunComparison
from confman_tui.results.manifest import Manifest, ManifestMetrics
from confman_tui.results.verdict import State

_HARMLESS_CODES = (EXIT_THRESHOLD, EXIT_GENERATOR_BOUND, EXIT_SAVE_FAILED, EXIT_DATA_LEFT_BEHIND)
_HARMLESS_REASONS = (Reason.DOWNTIME_OVER_LIMIT, Reason.FAULT_NOT_UNDONE)
_REASONS_OF_REQUESTS = (Reason.NO_SUCCESS, Reason.TOO_MANY_FAILURES, Reason.NO_RESPONSES)


def why_failed(runs: Iterable[Manifest]) -> str:
    """Return the label of the reason for which the first of the runs failed by its requests or a check; empty if none
    did. A run that only missed a limit of the user's, or whose cleanup failed, has measured the cluster well."""
    verdicts = (metrics for run in runs for metrics in (run.metrics, run.listed_metrics))
    return next((metrics.label(reason) for metrics in verdicts if (reason := _failure_of(metrics))), "")


def _failure_of(metrics: ManifestMetrics) -> str:
    """Return the reason as it is saved. Only the first reason's exit code is saved, and that of a threshold or of an
    inconclusive check comes before that of failed requests. So those are looked for among all reasons."""
    if metrics.state not in (State.FAILED, State.INCONCLUSIVE):
        return ""
    is_harmless = metrics.exit_code in _HARMLESS_CODES or metrics.verdict in _HARMLESS_REASONS
    if metrics.state == State.FAILED and not is_harmless:
        return metrics.verdict
    if _has_too_many_failures_under_threshold(metrics):
        return Reason.TOO_MANY_FAILURES
    return next((reason for reason in metrics.reasons if reason in _REASONS_OF_REQUESTS), "")


def _has_too_many_failures_under_threshold(metrics: ManifestMetrics) -> bool:
    """A threshold on failed requests replaces their usual limit, so the run's reason is then only the threshold."""
    failed = metrics.failed or 0
    are_too_many = failed >= MIN_FAILURES and failed > MAX_FAILED_SHARE * (metrics.requests or 0)
    return are_too_many and {Reason.THRESHOLD_FAILED, Reason.REQUESTS_FAILED}.issubset(metrics.reasons)


def with_failed_repeats(runs: Sequence[Manifest]) -> list[Manifest]:
    """Return the runs that have failed, with the other repeats of each: a ``--repeat`` is passed over as a whole."""
    failed = {run.group or run.id for run in runs if why_failed([run])}
    return [run for run in runs if (run.group or run.id) in failed]


def noting_failed(comparison: RunComparison, names: Sequence[str], why: str) -> RunComparison:
    """Add the note that the suites or runs with these ``names``, newest first, were passed over."""
    if not names:
        return comparison
    more = f" and {len(names) - 1} more" if len(names) > 1 else ""
    text = f"skipped {one_line(names[0], 60)}{more}, which failed: {one_line(why, 120)}"
    return comparison.with_first_note(ComparisonNote(text, text, NoteRank.FAILED_BASELINE))
