"""However a run ends, all views of it say the same state and reason, and the program ends with its code."""

from dataclasses import replace

import pytest

from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.core.errors import EXIT_CODES, EXIT_UNAVAILABLE, Bottleneck, ExitReason
from confman_tui.features.drill.files import save_drill
from confman_tui.features.drill.result import DrillResult
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.results.command import CommandResult
from confman_tui.results.manifest import manifest_fields_of, verdict_fields
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState, Unit
from confman_tui.results.reasons.own_findings import INTERRUPTION, unsaved_file_finding
from confman_tui.results.run_kind import RunKind
from confman_tui.results.verdict import verdict_of
from tests.support import result_samples
from tests.support.kept_runs import kept
from tests.support.pages import headline
from tests.support.verdict_views import said_by_all

KEPT = Verification(acknowledged=1320, checked=1320, nodes_read=3, nodes=3)
GOOD = result_samples.result(verification=KEPT)
BOUND = GeneratorBound(3, "the load thread used 97 % of a core", "--workers 1 or more", bottleneck=Bottleneck.GENERATOR)
BROKEN = ThresholdOutcome("write.p(99)<50ms", ThresholdState.FAILED, Unit.MICROSECONDS, 50_000, 110_400)
UNEXPLAINED = ReadsVerdict(reads=711, registers=3, linearizable=False, enough=True)
UNWRITTEN = unsaved_file_finding("the disk is full")
ENDS: dict[str, tuple[int, ScenarioResult]] = {
    "passed": (0, GOOD),
    "passed with warnings: load generator at its limit": (0, replace(GOOD, generator_bound=BOUND)),
    "passed with warnings: stopped early": (0, replace(GOOD, outcome=replace(GOOD.outcome, stopped_early=True))),
    "failed: no request succeeded": (1, replace(GOOD, outcome=replace(GOOD.outcome, requests=4, failures=4))),
    "failed: 2 writes lost": (5, replace(GOOD, verification=replace(KEPT, lost=2))),
    "failed: load generator at its limit": (6, replace(GOOD, generator_bound=BOUND, strict=True)),
    "failed: results invalid": (7, replace(GOOD, outcome=replace(GOOD.outcome, invalid="worker-1 ended by signal 9"))),
    "failed: threshold failed": (9, replace(GOOD, thresholds=(BROKEN,))),
    "failed: not linearizable": (10, replace(GOOD, reads_verdict=UNEXPLAINED, strict_reads=True)),
    "inconclusive: writes not checked": (11, replace(GOOD, verification=Verification(acknowledged=9, unread=9))),
    "failed: files not written": (
        12,
        replace(GOOD, findings=(UNWRITTEN,)),
    ),
    "inconclusive: interrupted": (130, replace(GOOD, findings=(INTERRUPTION,))),
}
NO_RUN = {2, 3, 8, 13, 14, 70}
"""Exit codes that say nothing of a single run."""


@pytest.mark.parametrize("said", ENDS)
def test_every_view_of_a_run_says_how_it_ended(said, tmp_path):
    code, result = ENDS[said]
    kept(tmp_path, 0, result, **manifest_fields_of(result))
    assert said_by_all(tmp_path) == (said, code)
    state, _, why = said.partition(": ")
    assert headline(result).startswith(f"{state} ({why}): " if why else f"{state}: ")
    assert CommandResult((result,)).verdict.exit_code == code


def test_a_drill_says_it_too(tmp_path):
    ended = DrillResult(
        (), KEPT, "the limit was broken", (ExitReason(EXIT_UNAVAILABLE, "too long", "unavailable too long"),)
    )
    run = kept(tmp_path, 0, GOOD, kind=RunKind.DRILL, scenario="drill", of_scenario="drill", **manifest_fields_of(GOOD))
    save_drill(ended, run.path, "small", result_samples.CLUSTER)
    run.update(metrics=type(run.manifest.metrics)(**verdict_fields(verdict_of(ended))))
    assert said_by_all(tmp_path) == ("failed: write downtime over the limit", EXIT_UNAVAILABLE)


def test_no_exit_code_is_left_out():
    assert {code for code, _ in ENDS.values()} | {EXIT_UNAVAILABLE} | NO_RUN == set(EXIT_CODES)
