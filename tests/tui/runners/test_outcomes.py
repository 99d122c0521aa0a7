"""The summary and the exit code of a program that ran several sessions, hunts or experiments."""

import pytest

from confman_tui.core.errors import ExitReason, Reason
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.page import Badge
from confman_tui.results.verdict import Verdict, verdict_from_reasons
from confman_tui.tui.runners.outcomes import StageOutcome, overall_verdict, print_results

EMPTY_SESSION = StageOutcome("session", Verdict())


def stage(*codes, title="session"):
    verdict = verdict_from_reasons(ExitReason(code, "why", Reason(f"code {code}")) for code in codes if code)
    return StageOutcome(title, verdict, badge_of(verdict), lambda: print(f"result of the {title}"))


@pytest.mark.parametrize(
    ("codes", "expected"),
    [((0, 0, 0), 0), ((0, 5, 0), 5), ((4, 5), 5), ((11, 10), 10), ((5, 130), 5), ((4, 130), 4), ((11, 130), 130)],
)
def test_the_worst_stage_gives_the_exit_code(codes, expected):
    assert overall_verdict([stage(code) for code in codes]).exit_code == expected


def test_a_single_stage_keeps_its_own_exit_code():
    assert overall_verdict([stage(5, 130)]).exit_code == 130


def test_a_failure_is_the_first_line_even_between_sessions_that_passed(capsys):
    print_results([stage(), stage(5, title="hunt"), stage()])
    lines = capsys.readouterr().out.splitlines()
    assert lines[:3] == ["✗ failed (code 5)", "1. session  ✓ passed", "2. hunt     ✗ failed (code 5)"]
    assert lines[-4:] == lines[:4]
    assert (lines.count("result of the session"), lines.count("result of the hunt")) == (2, 1)


def test_a_worse_side_is_not_headed_by_passed(capsys):
    print_results([StageOutcome("experiment", Verdict(), Badge("✗", "B is worse than A", "bad")), stage()])
    assert capsys.readouterr().out.startswith("1. experiment  ✗ B is worse than A\n")


def test_sessions_in_which_nothing_ran_add_nothing(capsys):
    print_results([EMPTY_SESSION, stage(title="hunt"), EMPTY_SESSION])
    assert capsys.readouterr().out == "result of the hunt\n"
