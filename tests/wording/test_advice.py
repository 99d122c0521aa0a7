"""Advice follows the cause of a warning, not its label."""

import pytest

from confman_tui.checks.durability.finding import WritesReadBack, durability_finding
from confman_tui.checks.swaps_counted import SwapsCounted
from confman_tui.cluster.downtime.write_window import DowntimeKind
from confman_tui.core.errors import Reason
from confman_tui.faults.statements import DownAgain, FaultCutShort, RecoveredTooLate, ReturnedEarly
from confman_tui.features.drill.statements import DowntimeOverLimit, RoundsNotChecked, RoundsWithoutWrites
from confman_tui.features.locustfiles.result import LocustfileRan, locustfile_finding
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import UnreadNode, Verification
from confman_tui.measurement.outcome import TaskError
from confman_tui.results.reasons.after_runs import HistoryTruncated, NothingToCheck
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.wording.advice import advice_on_finding, context_of
from tests.support.failures import failed
from tests.support.result_samples import NODES, outcome, result


def advice_on(finding, *runs):
    return advice_on_finding(finding, context_of(runs)).text


@pytest.mark.parametrize(
    ("ended", "advice"),
    [
        ({"task_errors": (TaskError(count=1, message="KeyError", frames=()),)}, LocustfileRan.if_exception),
        ({"locustfile_exit_code": 3}, LocustfileRan.if_own_exit_code),
        ({}, LocustfileRan.if_failed_requests),
    ],
)
def test_a_threshold_is_advised_only_for_a_locustfiles_failed_requests(ended, advice):
    finding = locustfile_finding(outcome(locust_exit_code=1, **ended), [failed(0.0, 1.0, count=2)])
    assert advice_on(finding) == advice.text
    assert ("threshold" in advice.text) == (not ended)


@pytest.mark.parametrize(
    ("verification", "advice"),
    [
        (Verification(5, unread=5, nodes=3), WritesReadBack.if_not_checked),
        (Verification(5, unread=5, without=(UnreadNode(NODES[0], "down"),)), WritesReadBack.if_nodes_missing),
        (Verification(5, checked=5, not_caught_up=1), WritesReadBack.if_behind),
        (Verification(refused=5, checked=5), WritesReadBack.if_none_acknowledged),
        (Verification(5, checked=5, lost=1), WritesReadBack.if_lost),
    ],
)
def test_nodes_are_blamed_for_unchecked_writes_only_if_one_was_missing(verification, advice):
    assert advice_on(durability_finding(verification), result(verification=verification, faults=())) == advice.text


@pytest.mark.parametrize(
    ("fitting", "other", "words"),
    [
        (SwapsCounted(5, 0, 0, 1, 0, is_complete=True), SwapsCounted(5, 0, 0, 0, 0, is_complete=False), "its authors"),
        (RoundsNotChecked(1, of=1), RoundsNotChecked(1, of=1, was_stopped=True), "more users"),
        (DowntimeOverLimit(1.0, of=1, rounds=1), RoundsWithoutWrites(60.0, of=1, rounds=1), "--max-unavailable"),
        (HistoryTruncated(5), NothingToCheck(), "less time"),
        (RecoveredTooLate("slow"), DownAgain(""), "--wait"),
        (ReturnedEarly(FaultKind.KILL, 1.0), ReturnedEarly(FaultKind.PAUSE, 1.0), "supervisor"),
        (
            FaultCutShort(FaultKind.KILL, 25.0, DowntimeKind.NO_LEADER, None),
            FaultCutShort(FaultKind.KILL, 25.0, DowntimeKind.SLOW, None),
            "take over",
        ),
    ],
)
def test_another_cause_of_the_same_warning_gets_other_advice(fitting, other, words):
    assert words in advice_on(Finding.of_statement(0, fitting))
    assert words not in advice_on(Finding.of_statement(0, other))


def test_a_reason_that_was_saved_as_text_gets_the_advice_that_holds_for_any_cause():
    saved = Finding.of_reason(11, Reason.WRITES_NOT_CHECKED, "stopped after 0 of 5")
    assert advice_on(saved) == WritesReadBack.if_not_checked.text
