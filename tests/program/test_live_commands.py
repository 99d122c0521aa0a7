"""On a terminal, ``drill`` and ``capacity`` show the dashboard's views, and print their result when they end."""

import json

import pytest

from confman_tui.core import errors
from tests.support.logged_elections import assert_the_win_comes_from_the_log
from tests.support.lying_servers import LyingCluster
from tests.support.odd_servers import free_port
from tests.support.terminal import LEFT_ALTERNATE_SCREEN, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy
DEMO = ["--demo", "--demo-ports", "auto"]
CAPACITY = ["capacity", "--scenario", "read-10u", "--step", "1", "--rate", "20", "--max-rate", "20"]


@pytest.fixture
def start(tmp_path):
    started = []

    def start(*arguments):
        started.append(TerminalProgram(list(arguments), tmp_path))
        return started[-1]

    yield start
    for screen in started:
        screen.end()


def printed(screen, text):
    """Wait for this text, and return all that was printed once the dashboard had closed."""
    wait_for(lambda: text.encode() in screen.written.partition(LEFT_ALTERNATE_SCREEN)[2], screen.said)
    return screen.written.partition(LEFT_ALTERNATE_SCREEN)[2].decode()


class TestADrill:
    @pytest.fixture(scope="class")
    def screen(self, tmp_path_factory):
        """The ended program, in which the key of a scenario was pressed."""
        arguments = ["drill", *DEMO, "--rounds", "1", "--rate", "10", "--report", "markdown"]
        screen = TerminalProgram(arguments, tmp_path_factory.mktemp("drill"))
        try:
            screen.wait_shows("throughput")
            screen.press("2")
            screen.wait_end()
            yield screen
        finally:
            screen.end()

    def test_it_is_shown_live_and_ends_by_itself(self, screen):
        assert "winner" in printed(screen, "Rounds")
        saved = json.loads((screen.home / "results/small-drill.json").read_text())
        assert screen.process.returncode == saved["exit_code"]
        assert list(screen.home.glob("results/runs/*/report.md"))

    def test_it_runs_nothing_else(self, screen):
        screen.wait_shows("runs nothing else")
        assert not list(screen.home.glob("results/*write-10u*"))

    def test_the_winners_campaign_and_win_come_from_its_log(self, screen):
        assert_the_win_comes_from_the_log(screen.home / "results")


def test_a_drill_that_needs_yes_is_refused_as_it_is_headless(start, tmp_path):
    with LyingCluster(None) as cluster:
        commands = ["--kill-cmd", "touch killed-{port}", "--restart-cmd", "true {port}"]
        screen = start("drill", "--nodes", cluster.nodes, *commands)
        assert screen.wait_end() == 2
    assert "touch killed" in printed(screen, "--yes")
    assert not list(tmp_path.glob("killed*"))


def test_a_capacity_search_lists_its_trials_and_a_signal_stops_it(start):
    screen = start(*CAPACITY, *DEMO, "--demo-nodes", "1", "--repeat", "20")
    screen.wait_shows("capacity · trial ")
    screen.process.terminate()
    assert screen.wait_end() == errors.EXIT_INTERRUPTED
    assert "Traceback" not in printed(screen, "")


@pytest.mark.parametrize("command", ["drill", pytest.param("capacity", marks=pytest.mark.slow)])
def test_headless_opens_no_dashboard_on_a_terminal(start, command):
    faults = ["--allow-faults"] if command == "drill" else []
    screen = start(command, "--headless", "--nodes", f"127.0.0.1:{free_port()}", "--wait", "0.1", *faults)
    assert screen.wait_end() == errors.EXIT_NO_CLUSTER
    assert LEFT_ALTERNATE_SCREEN not in screen.written
