"""Scenarios started together, and those that a system can't run."""

from dataclasses import replace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.write_verdict import Verification
from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ScenarioStarted
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.scenarios import CATALOGUE, by_name, default_scenarios
from confman_tui.systems import CONFMAN, ETCD
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state import updates
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.widgets.verdict_line import batch_parts
from confman_tui.workloads.compatibility import unsupported_scenarios
from tests.support import screen_story
from tests.support.result_samples import outages_from_elections
from tests.support.screen import open_screen

START = screen_story.START
NAMES = [one.name for one in default_scenarios()]


def banner(count=5, **first):
    return banner_of(state_after(count, **first))


def banner_of(state):
    return " · ".join(part.text for part in batch_parts(state, ThemeStyles(True)))


def state_after(count, **first):
    """The state after so many of the default scenarios; ``first``: changes to the first one's result."""
    state = initial_state(CATALOGUE)
    updates.queue_scenarios(state, NAMES)
    for name in NAMES[:count]:
        updates.apply(state, ScenarioStarted(name, START, by_name(name).users, 15.0, 100, 1024), START)
        assert batch_parts(state, ThemeStyles(True)) == []
        result = screen_story.result(name, by_name(name).users, START, START + 15)
        updates.apply(state, ScenarioEnded(replace(result, **first) if name == NAMES[0] else result), START)
    updates.apply(state, PhaseChanged(Phase.IDLE, START), START)
    return state


def test_the_verdict_of_all_stays_until_the_next_scenario_starts():
    state = state_after(5)
    updates.queue_scenarios(state, NAMES)
    updates.apply(state, PhaseChanged(Phase.CLEANING, START), START)
    assert banner_of(state).startswith("✓ all 5 scenarios passed")
    updates.apply(state, ScenarioStarted(NAMES[0], START, 1, 15.0, 100, 1024), START)
    assert banner_of(state) == ""


def test_the_banner_has_the_elections_of_earlier_scenarios():
    elections = (screen_story.election(Fault(FaultKind.KILL, screen_story.NODES[0], START + 5), START),)
    text = banner(elections=elections, outages=outages_from_elections(elections))
    assert text.startswith("✓ all 5 scenarios passed · ")
    assert " · 1 election (killed by you) · 1.62 ± 0.05 s write downtime · " in text


def test_one_failed_scenario_fails_them_all():
    text = banner(verification=Verification(acknowledged=10, checked=10, lost=1))
    assert text.startswith("✗ all 5 scenarios: failed (")
    assert "in write-1u)" in text


def test_scenarios_that_did_not_run_have_not_passed():
    assert banner(2).startswith("■ 2 of 5 scenarios: passed with warnings (stopped early)")


def test_confman_lacks_swaps_watches_and_leases():
    assert unsupported_scenarios(CONFMAN) == ("cas-10u", "watch-10u", "lease-10u", "kubernetes")
    assert unsupported_scenarios(ETCD) == ()


@pytest.mark.heavy
async def test_the_dashboard_offers_only_what_the_system_can_run(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        await board.drawn()
        assert "cas-10u" in board.text()
        await board.emit(replace(screen_story.configuration(), unsupported=unsupported_scenarios(CONFMAN)))
        await board.drawn()
        assert "cas-10u" not in board.text()
        await board.after_a_run()
        assert "1–6" in board.lines()[-1]
        await board.pilot.press("7")
        assert board.app.state.queued_scenarios == []


@pytest.mark.heavy
async def test_the_header_counts_the_scenarios(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.pilot.press("a")
        await board.emit(PhaseChanged(Phase.RUNNING, START), ScenarioStarted(NAMES[1], START, 10, 15.0, 100, 1024))
        assert "▸ write-10u  2 of 5" in board.lines()[1]
