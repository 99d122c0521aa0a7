"""The graphs leave the last run when an election goes by."""

from dataclasses import replace

import pytest

from confman_tui.cluster.states import Fact, FactKind
from confman_tui.session.events import ClusterChanged, FactObserved, Phase, PhaseChanged, ScenarioEnded, ScenarioStarted
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.state import updates
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.state.window_fitter import WindowFitter
from tests.support.screen_story import NODES, START, result, view

END = START + 100
ENDED = (ScenarioEnded(result("write-1u", 1, START, END)), PhaseChanged(Phase.IDLE, END + 2))


class Graphs:
    def __init__(self):
        self.window = TimeWindow()
        self.state = initial_state(CATALOGUE)
        self._fitter = WindowFitter(self.window)
        self.see(leader(START - 1, 0), ScenarioStarted("write-1u", START, 1, 100.0, 100, 1024))

    def see(self, *events):
        for event in events:
            updates.apply(self.state, event, END)
            self._fitter.apply(event, self.state)


def leader(at, index):
    return ClusterChanged(view(at, leader=index), 0.0)


def lost(at):
    return FactObserved(Fact(FactKind.LEADER_LOST, at, NODES[0], 6))


@pytest.mark.parametrize("event", [lost(END + 5), leader(END + 5, None), leader(END + 5, 1)], ids=range(3))
@pytest.mark.parametrize("is_zoomed", [False, True])
def test_a_lost_leader_returns_the_graphs_to_the_present(event, is_zoomed):
    graphs = Graphs()
    graphs.see(*ENDED, leader(END + 3, 0))
    if is_zoomed:
        assert graphs.window.zoom_in()
    assert not graphs.window.live
    graphs.see(event)
    assert graphs.window.live


def test_graphs_that_the_user_has_scrolled_stay():
    graphs = Graphs()
    graphs.see(*ENDED)
    graphs.window.zoom_in()
    graphs.window.scroll(-0.25, END + 3)
    graphs.window.zoom_in()
    axis = graphs.window.axis(END + 5)
    graphs.see(lost(END + 5), leader(END + 5, None), leader(END + 7, 1))
    assert graphs.window.axis(END + 5) == axis


def test_an_election_during_the_read_back_stays_in_view():
    graphs = Graphs()
    graphs.see(lost(END + 1), leader(END + 1, None), *ENDED)
    assert graphs.window.live


def test_a_result_that_is_amended_after_a_restart_does_not_bring_its_run_back():
    graphs = Graphs()
    graphs.see(*ENDED, leader(END + 5, None), leader(END + 20, 1))
    graphs.state.last_result = replace(graphs.state.last_result)
    graphs.see(PhaseChanged(Phase.IDLE, END + 22))
    assert graphs.window.live


def test_a_run_is_shown_with_its_own_election_until_that_ends_after_it():
    graphs = Graphs()
    graphs.see(lost(END - 1), leader(END - 1, None), *ENDED)
    assert graphs.window.fitted_run is not None
    graphs.see(leader(END + 3, 1))
    assert graphs.window.live


def test_a_run_that_is_selected_during_an_election_stays_when_that_ends():
    graphs = Graphs()
    graphs.see(*ENDED, leader(END + 5, None))
    graphs.window.show_selection("write-1u", START, END)
    graphs.see(leader(END + 6, None), leader(END + 7, 1))
    assert graphs.window.shows_selection
