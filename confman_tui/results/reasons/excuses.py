"""A parent's verdict is the worst of its own findings and those of its parts. These are the exceptions that hold for
any run; a kind of result adds its own in `ParentResult.counted`."""

from collections.abc import Callable
from typing import NamedTuple

from confman_tui.checks.progress.progress_statements import CHECK as PROGRESS
from confman_tui.core.errors import (
    EXIT_GENERATOR_BOUND,
    EXIT_INCONCLUSIVE,
    EXIT_NO_SUCCESS,
    EXIT_OK,
    EXIT_THRESHOLD,
    Reason,
)
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.results.findings import findings_of
from confman_tui.results.model import ScenarioResult, ThresholdState
from confman_tui.results.parent import ParentResult
from confman_tui.results.reasons.of_runs import NothingMeasured
from confman_tui.results.reasons.own_findings import run_findings
from confman_tui.results.tree import AnyResult
from confman_tui.results.waiting_users import AllUsersWaited

OVERLOAD_CODES = (EXIT_THRESHOLD, EXIT_NO_SUCCESS, EXIT_GENERATOR_BOUND)
"""The exit codes of a run whose request rate was too high."""


def _is_overload_of_a_trial(parent: object, part: object, finding: Finding) -> bool:
    return isinstance(part, ScenarioResult) and part.is_trial and is_overload(part, finding)


def is_overload(part: ScenarioResult, finding: Finding) -> bool:
    """Return whether the run's finding may follow from a rate that was too high."""
    if finding.word == Reason.THRESHOLD_INCONCLUSIVE and any(threshold.unanswered for threshold in part.thresholds):
        return True
    has_nothing_to_read_back = part.outcome.requests == part.outcome.failures
    return finding.exit_code in (EXIT_OK, *OVERLOAD_CODES) or (
        finding.exit_code == EXIT_INCONCLUSIVE and has_nothing_to_read_back
    )


def _is_standstill_in_a_trial(parent: object, part: object, finding: Finding) -> bool:
    if not (isinstance(part, ScenarioResult) and part.is_trial and part.load_standstills):
        return False
    return finding.word == Reason.THRESHOLD_INCONCLUSIVE


def _is_stop_before_a_further_repeat(parent: object, part: object, finding: Finding) -> bool:
    if not (isinstance(parent, ScenarioResult) and finding.kind == NothingMeasured.kind):
        return False
    lacks_data = any(threshold.state is ThresholdState.UNKNOWN for threshold in parent.thresholds)
    return any(repeat.outcome.requests for repeat in parent.parts) and not lacks_data


def _is_unknown_after_a_failed_restart(parent: object, part: object, finding: Finding) -> bool:
    return isinstance(parent, ScenarioResult) and follows_from_failed_restart(parent, finding)


def follows_from_failed_restart(result: AnyResult, finding: Finding) -> bool:
    if finding.exit_code != EXIT_INCONCLUSIVE:
        return False
    return any(found.brief == Reason.NOT_RESTARTED for found in findings_of(result))


def _is_unknown_without_progress(parent: object, part: object, finding: Finding) -> bool:
    if not (isinstance(parent, ScenarioResult) and finding.exit_code == EXIT_INCONCLUSIVE):
        return False
    return any(found.check == PROGRESS and found.status is FindingStatus.FAILED for found in findings_of(parent))


def _is_unknown_beside_a_failed_threshold(parent: object, part: object, finding: Finding) -> bool:
    if not (isinstance(parent, ScenarioResult) and finding.word == Reason.THRESHOLD_INCONCLUSIVE):
        return False
    return any(threshold.state is ThresholdState.FAILED for threshold in parent.thresholds)


def _is_unmeasured_beside_a_failure(parent: object, part: object, finding: Finding) -> bool:
    if not (isinstance(parent, ScenarioResult) and finding.kind == AllUsersWaited.kind):
        return False
    return any(found.exit_code not in (EXIT_OK, EXIT_INCONCLUSIVE) for found in run_findings(parent))


class Excuse(NamedTuple):
    why: str
    applies: Callable[[object, object, Finding], bool]
    """Takes the parent, the part that has the finding (None for the parent's own), and the finding."""
    leaves_warning: bool
    word: Reason = Reason.NONE
    """The short form of that warning, if it is not the finding's."""


EXCUSES = (
    Excuse("a capacity search overloads the cluster on purpose", _is_overload_of_a_trial, leaves_warning=False),
    Excuse("a trial in which the load stood still is repeated", _is_standstill_in_a_trial, leaves_warning=False),
    Excuse(
        "the repeats before a stop were measured",
        _is_stop_before_a_further_repeat,
        leaves_warning=True,
        word=Reason.STOPPED_EARLY,
    ),
    Excuse("a failed restart is why nothing was read back", _is_unknown_after_a_failed_restart, leaves_warning=True),
    Excuse("a store that makes no progress can't be read back", _is_unknown_without_progress, leaves_warning=True),
    Excuse("a failed threshold decides, also in a trial", _is_unknown_beside_a_failed_threshold, leaves_warning=True),
    Excuse("a failure decides, although nothing was measured", _is_unmeasured_beside_a_failure, leaves_warning=True),
)


def as_counted_by(parent: object, part: object, finding: Finding) -> Finding | None:
    """Return the finding of this part as it counts in the parent's verdict; None if it does not count at all."""
    excuse = next((excuse for excuse in EXCUSES if excuse.applies(parent, part, finding)), None)
    if excuse is None:
        return parent.counted(part, finding) if isinstance(parent, ParentResult) else finding
    return finding.as_warning(excuse.word) if excuse.leaves_warning else None
