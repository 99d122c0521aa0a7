"""Tells which saved runs are passed over when a baseline is chosen for the user."""

from collections.abc import Iterable

from confman_tui.checks.failed_requests import MAX_FAILED_SHARE, MIN_FAILURES
from confman_tui.core.errors import (
    EXIT_DATA_LEFT_BEHIND,
    EXIT_GENERATOR_BOUND,
    EXIT_SAVE_FAILED,
    EXIT_THRESHOLD,
    Reason,
)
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


def has_failed_by_requests(runs: Iterable[Manifest]) -> bool:
    return any(_failure_of_requests(run.metrics) for run in runs)


def _failure_of(metrics: ManifestMetrics) -> str:
    """Return the reason as it is saved. Only the first reason's exit code is saved, and that of a threshold or of an
    inconclusive check comes before that of failed requests. So those are looked for among all reasons."""
    if metrics.state not in (State.FAILED, State.INCONCLUSIVE):
        return ""
    is_harmless = metrics.exit_code in _HARMLESS_CODES or metrics.verdict in _HARMLESS_REASONS
    if metrics.state == State.FAILED and not is_harmless:
        return metrics.verdict
    return _failure_of_requests(metrics)


def _failure_of_requests(metrics: ManifestMetrics) -> str:
    if _has_too_many_failures_under_threshold(metrics):
        return Reason.TOO_MANY_FAILURES
    return next((reason for reason in metrics.reasons if reason in _REASONS_OF_REQUESTS), "")


def _has_too_many_failures_under_threshold(metrics: ManifestMetrics) -> bool:
    """A threshold on failed requests replaces their usual limit, so the run's reason is then only the threshold."""
    failed = metrics.failed or 0
    are_too_many = failed >= MIN_FAILURES and failed > MAX_FAILED_SHARE * (metrics.requests or 0)
    return are_too_many and {Reason.THRESHOLD_FAILED, Reason.REQUESTS_FAILED}.issubset(metrics.reasons)
