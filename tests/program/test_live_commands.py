"""On a terminal, ``drill`` and ``capacity`` show the dashboard's views, and print their result when they end."""

import json

import pytest

from confman_tui.core import errors
from tests.support.odd_servers import free_port
from tests.support.ready_cluster import ready_cluster
from tests.support.terminal import LEFT_ALTERNATE_SCREEN, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy
DEMO = ["--demo", "--demo-ports", "auto"]
CAPACITY = ["capacity", *DEMO, "--scenario", "read-10u", "--step", "1", "--rate", "20", "--max-rate", "20"]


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


def test_a_drill_is_shown_live_and_ends_by_itself(start, tmp_path):
    screen = start("drill", *DEMO, "--rounds", "1", "--report", "markdown")
    screen.wait_shows("throughput")
    screen.press("2")
    screen.wait_shows("runs nothing else")
    code = screen.wait_end()
    assert "winner" in printed(screen, "Rounds")
    assert code == json.loads((tmp_path / "results/small-drill.json").read_text())["exit_code"]
    assert list(tmp_path.glob("results/runs/*/report.md"))
    assert not list(tmp_path.glob("results/*write-10u*"))


def test_a_drill_that_needs_yes_is_refused_as_it_is_headless(start, tmp_path):
    with ready_cluster(3) as cluster:
        commands = ["--kill-cmd", "touch killed-{port}", "--restart-cmd", "true {port}"]
        screen = start("drill", "--nodes", ",".join(cluster.urls), *commands)
        assert screen.wait_end() == 2
    assert "touch killed" in printed(screen, "--yes")
    assert not list(tmp_path.glob("killed*"))


def test_a_capacity_search_lists_its_trials_and_a_signal_stops_it(start):
    screen = start(*CAPACITY, "--repeat", "20")
    screen.wait_shows("capacity · trial ")
    screen.process.terminate()
    assert screen.wait_end() == errors.EXIT_INTERRUPTED
    assert "Traceback" not in printed(screen, "")


@pytest.mark.parametrize("command", ["drill", "capacity"])
def test_headless_opens_no_dashboard_on_a_terminal(start, command):
    faults = ["--allow-faults"] if command == "drill" else []
    screen = start(command, "--headless", "--nodes", f"127.0.0.1:{free_port()}", "--wait", "0.1", *faults)
    assert screen.wait_end() == errors.EXIT_NO_CLUSTER
    assert LEFT_ALTERNATE_SCREEN not in screen.written
