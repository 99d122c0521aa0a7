"""The correctness checks that are applied to every run's history of operations."""

from collections.abc import Callable

from confman_tui.checks.counters import check_counters
from confman_tui.checks.leaders import check_leaders
from confman_tui.checks.missed_keys import check_missed_keys
from confman_tui.checks.run_history import RunHistory
from confman_tui.checks.values import check_values
from confman_tui.feature import features
from confman_tui.findings.finding import Finding

Check = Callable[[RunHistory], Finding | None]
"""A pure function; it returns None if the history has no operations of its kind, or nothing to report."""

CHECKS: tuple[Check, ...] = (
    check_leaders,
    check_values,
    check_missed_keys,
    check_counters,
)
"""The durability and reads checks run separately, because they return more than a `Finding`."""


def checks_of(history: RunHistory) -> list[Check]:
    """Return the core's checks, and then those that the features have for this history."""
    checks = list(CHECKS)
    for feature in features():
        checks += feature.checks(history)
    return checks


def run_checks(history: RunHistory) -> list[Finding]:
    """Return the findings of all checks that apply, with their evidence on the run's time axis."""
    found = [finding for check in checks_of(history) if (finding := check(history)) is not None]
    return [finding.with_axis_origin(history.started) for finding in found]
