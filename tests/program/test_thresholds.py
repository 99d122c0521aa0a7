"""Thresholds of real runs: on a cluster of one node, within a session and as a shell runs them."""

import json
from dataclasses import replace

import pytest

from confman_tui.cli import make_demo
from confman_tui.presentation.commands.results_only import load
from confman_tui.results.model import ThresholdState
from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ThresholdsChanged
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.session import Session
from tests.support.program import run
from tests.support.session_events import RecordedEvents, settings_for
from tests.support.verdict_views import said_by_all

pytestmark = pytest.mark.heavy

ABORT = "write.max[1s]<1us abort"


@pytest.mark.slow
async def test_abort_ends_a_run_and_its_repeats_but_no_other_scenario(node, tmp_path):
    recorded = RecordedEvents()
    settings = replace(
        settings_for(node.urls[0], tmp_path),
        thresholds=(f"write-1u: {ABORT}", "lost.count==0", "read.rps>0.1"),
        duration_s=0.6,
        repeat=2,
    )
    session = Session(settings, recorded, make_demo)
    try:
        await session.open()
        session.settings = replace(session.settings, duration_s=600.0)
        recorded.when(
            lambda event: isinstance(event, ScenarioEnded),
            lambda: setattr(session, "settings", replace(session.settings, duration_s=0.6)),
        )
        aborted, other = await run_scenarios_in_turn(session, ["write-1u", "read-1u"])
    finally:
        await session.close()
    assert [one.state for one in aborted.thresholds] == [ThresholdState.FAILED, ThresholdState.PASSED]
    assert aborted.thresholds[0].aborted
    assert aborted.outcome.stopped_early
    assert aborted.note.startswith(f"stopped early; threshold write-1u: {ABORT} failed: ")
    assert aborted.repeats == ()
    assert [one.state for one in other.thresholds] == [ThresholdState.PASSED]
    assert len(other.repeats) == 2
    assert aborted.verification is not None
    assert aborted.verification.passed, "what was written is verified all the same"
    changes = [event for event in recorded.of(ThresholdsChanged) if event.scenario == "write-1u"]
    assert [one.state for one in changes[0].thresholds] == [ThresholdState.PENDING, ThresholdState.PENDING]
    assert [one.expression for event in changes for one in event.broken] == [f"write-1u: {ABORT}"]
    stops = [event for event in recorded.of(PhaseChanged) if event.phase is Phase.STOPPING]
    assert len(stops) == 1
    assert "and ended the run" in stops[0].detail
    assert session.exit_reasons.exit_code == 9
    kept = {result.name: result.thresholds for result in load(tmp_path / "results").results}
    for result in (aborted, other):
        assert [(one.expression, one.state, one.aborted) for one in kept[result.name]] == [
            (one.expression, one.state, one.aborted) for one in result.thresholds
        ]


def test_a_shell_gets_9_and_a_line_for_each_that_was_not_held(node, tmp_path):
    ended = run(
        [
            *("--headless", "--nodes", node.urls[0], "--scenario", "read-1u", "--duration", "1", "--json"),
            *("--threshold", "write.p(99)<50ms", "--threshold", "read.max<1us", "--threshold", "failures.rate<1%"),
        ],
        tmp_path,
    )
    assert ended.returncode == 9, ended.stderr
    lines = ended.stderr.splitlines()
    assert "confman-tui: exit code 9: read-1u: threshold write.p(99)<50ms is unknown: no write succeeded" in lines
    [broken] = [line for line in lines if line.startswith("confman-tui: also (by itself exit code 9): ")]
    assert "read-1u: threshold read.max<1us failed: " in broken
    [scenario] = json.loads(ended.stdout)["scenarios"]
    assert [one["state"] for one in scenario["thresholds"]] == ["unknown", "broken", "held"]
    assert said_by_all(tmp_path / "results") == ("failed: threshold without data", 9)
