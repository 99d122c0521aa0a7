"""The exit code follows from all events, and every reason is reported."""

from dataclasses import replace

import pytest

from confman_tui.core import errors
from confman_tui.core.errors import EXIT_CODES, EXIT_ORDER, ExitReason, exit_code_of
from confman_tui.history.write_verdict import Verification
from confman_tui.load.metrics.saturation import GeneratorBound
from confman_tui.results.model import DrillEnded
from confman_tui.session.events import Level, NoticeGiven, ScenarioEnded
from confman_tui.session.exit_reasons import ExitReasons
from tests.support import result_samples

KEPT = Verification(acknowledged=5, checked=5)
STOPPED = Verification(acknowledged=12_339, checked=80, unread=12_259, note="stopped after 80 of 12,339 writes")
GOOD = result_samples.result(verification=KEPT)
LOST = result_samples.result(verification=replace(KEPT, lost=1))
INVALID = result_samples.result(verification=None, outcome=result_samples.outcome(invalid="worker-1 ended by signal 9"))
FAILED = result_samples.result(verification=None, outcome=result_samples.outcome(requests=4, failures=4))
LIMITED = result_samples.result(
    verification=KEPT, generator_bound=GeneratorBound(3, "the load thread used 97 % of a core", "--workers 1 or more")
)


def after(*results, strict=False):
    """The reasons after these runs."""
    reasons = ExitReasons()
    for result in results:
        reasons.add_from_event(ScenarioEnded(replace(result, strict=strict)))
    return reasons


@pytest.mark.parametrize(
    ("results", "strict", "code"),
    [
        ((GOOD,), True, 0),
        ((GOOD, FAILED), False, 1),
        ((FAILED, INVALID), False, 7),
        ((INVALID, LOST, FAILED), False, 5),
        ((GOOD, LIMITED), True, 6),
        ((GOOD, LIMITED), False, 0),
        ((FAILED, LIMITED), True, 6),
        ((LOST, LIMITED), True, 5),
        ((replace(FAILED, verification=STOPPED),), False, 11),
        ((replace(INVALID, verification=STOPPED),), False, 7),
        ((replace(GOOD, verification=replace(STOPPED, lost=1)),), False, 5),
    ],
)
def test_the_most_severe_exit_code_wins(results, strict, code):
    assert after(*results, strict=strict).exit_code == code


def test_the_order_holds_each_code_once_and_the_worst_first():
    agreed = (70, 130, 5, 10, 12, 7, 11, 4, 9, 8, 6, 1, 13)
    assert sorted(EXIT_ORDER) == sorted({*EXIT_CODES, *agreed} - {0})
    assert [code for code in EXIT_ORDER if code in agreed] == list(agreed)
    every = [ExitReason(code, "") for code in reversed(agreed)]
    for number, code in enumerate(reversed(agreed), start=1):
        assert exit_code_of(every[:number]) == code


@pytest.mark.parametrize(
    ("verification", "code"),
    [
        (STOPPED, 11),
        (Verification(acknowledged=9, unread=9, note="no node was left to read from after 0 of 9 writes"), 11),
        (Verification(unknown=5, checked=5, note="nothing to check: no write was acknowledged"), 11),
        (Verification(note="nothing to check: no write was recorded"), 0),
        (Verification(acknowledged=9, asked=False, note="not verified (--verify off)"), 0),
        (replace(KEPT, acknowledged=5000), 0),
        (replace(STOPPED, lost=3), 5),
        (replace(STOPPED, phantom=1), 5),
        (replace(KEPT, diverged=1), 5),
        (replace(KEPT, stale=1), 0),
        (replace(KEPT, nodes_read=2, nodes=3), 0),
        (replace(KEPT, nodes_read=1, nodes=3, unproven=5, note="1 of 3 nodes were read"), 11),
        (replace(KEPT, not_caught_up=1, note="1 acknowledged writes differ there and had not caught up"), 11),
        (replace(KEPT, not_caught_up=1, diverged=1, note="1 acknowledged writes differ there"), 5),
    ],
)
def test_exit_code_of_an_inconclusive_verification(verification, code):
    reasons = ExitReasons()
    reasons.add_from_event(ScenarioEnded(replace(GOOD, verification=verification)))
    assert reasons.exit_code == code
    assert verification.note in "".join(reasons.lines()) or code == 0


def test_all_reasons_are_printed_once_the_deciding_one_first():
    reasons = after(replace(FAILED, verification=STOPPED), FAILED)
    reasons.add_from_event(NoticeGiven(Level.ERROR, "small-x_summary.json can't be written: the disk is full", 1.0, 12))
    reasons.add_from_event(DrillEnded((), None, "broken", (ExitReason(4, "drill: the limit was broken"),)))
    assert reasons.lines() == [
        "exit code 12: small-x_summary.json can't be written: the disk is full",
        "also (by itself exit code 11): write-10u: acknowledged writes could not be checked: stopped after 80 of "
        "12,339 writes (12,339 acknowledged, 80 read back)",
        "also (by itself exit code 4): drill: the limit was broken",
        "also (by itself exit code 1): write-10u: no request succeeded",
    ]


def test_a_reason_that_was_printed_is_not_repeated():
    reasons = ExitReasons()
    assert reasons.lines() == []
    reasons.add(errors.EXIT_INTERRUPTED, "interrupted", printed=True)
    assert (reasons.exit_code, reasons.lines()) == (130, [])
    reasons.add_from_event(ScenarioEnded(replace(GOOD, verification=STOPPED)))
    assert reasons.exit_code == 130
    assert len(reasons.lines()) == 2
