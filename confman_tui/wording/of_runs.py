"""The wordings of what a run, a drill or a series has by itself, such as a failed threshold or an early stop."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.core.errors import Reason
from confman_tui.history.statement import Statement, StatementKind
from confman_tui.results.model import ThresholdOutcome, ThresholdState, Trend, Unit
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.wording.base import Wording, model_of, template, values_of


def _threshold(statement: Statement, names: NodeNames) -> str:
    threshold = model_of(statement, ThresholdOutcome)
    return threshold_failure_text(replace(threshold, state=ThresholdState(threshold.state), unit=Unit(threshold.unit)))


def _no_success(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    return Reason.NO_SUCCESS + (f" in {v.runs} of {v.of} runs" if v.runs < v.of else "")


def _rounds_not_checked(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    return "no round could be checked" if v.rounds == v.of else f"{v.rounds} of {v.of} rounds could not be checked"


def _no_trial_counted(statement: Statement, names: NodeNames) -> str:
    why = values_of(statement).why
    return f"no trial counts; the last one does not, since {why}" if why else "no trial was run"


WORDINGS: dict[str, Wording] = {
    StatementKind.THRESHOLD: _threshold,
    StatementKind.NO_SUCCESS: _no_success,
    StatementKind.NOTHING_MEASURED: template("{stop}, before any request was measured"),
    StatementKind.STOPPED_EARLY: template("stopped early, after {seconds:.1f} s"),
    StatementKind.GENERATOR_BOUND: template("the generator was the limit: {why}"),
    StatementKind.NOT_STEADY: lambda statement, names: not_steady_text(model_of(statement, Trend)),
    StatementKind.RESULTS_INVALID: template("the results are invalid: {why}"),
    StatementKind.INTERRUPTED: template("the program was ended while it ran"),
    StatementKind.KEYS_LEFT_BEHIND: template("cleaning failed ({why}): {left}"),
    StatementKind.DOWNTIME_WITHIN_LIMIT: template("within the limit of {limit_s:g} s in every round"),
    StatementKind.DOWNTIME_OVER_LIMIT: template("the limit of {limit_s:g} s was exceeded in {rounds} of {of} rounds"),
    StatementKind.DOWNTIME_OVER_LIMIT_BETWEEN_ROUNDS: template(
        "the limit of {limit_s:g} s was exceeded between two rounds ({seconds:.2f} s)"
    ),
    StatementKind.DOWNTIME_NOT_CHECKED: template(
        "the limit of {limit_s:g} s could not be checked in {rounds} of {of} rounds"
    ),
    StatementKind.ROUNDS_WITHOUT_WRITES: template(
        "writes did not come back within {limit_s:g} s in {rounds} of {of} rounds"
    ),
    StatementKind.ROUNDS_NOT_CHECKED: _rounds_not_checked,
    StatementKind.HALTED: template("halted after {rounds} of {of} rounds"),
    StatementKind.SERIES_STOPPED_EARLY: template("stopped early, after {steps} of {of} steps"),
    StatementKind.NO_TRIAL_COUNTED: _no_trial_counted,
    StatementKind.PATTERNS_NOT_TRIED: template("not tried: {nodes}, since {why}"),
    StatementKind.SEARCH_THROTTLED: template("requests were throttled, so the search measured the rate limit"),
}
