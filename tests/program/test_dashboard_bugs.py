"""What the real program does after a bug of its own in the TUI."""

import sys
from contextlib import contextmanager, suppress

import psutil
import pytest

from confman_tui.core.errors import EXIT_CRASH
from tests.support import screen_runs, screen_story
from tests.support.confman_server import Server
from tests.support.terminal import LEFT_ALTERNATE_SCREEN, SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

WITH_BUGS = """
from confman_tui.__main__ import main
from confman_tui.tui.screens.help import HelpDialog
from confman_tui.tui.screens.dashboard import Dashboard

def broken(self, *arguments):
    password = "hunter" + "2"
    raise KeyError(password)

HelpDialog.compose = broken
Dashboard.key_exclamation_mark = broken
main()
"""
BREAK_A_DIALOG = "?"
BREAK_THE_DASHBOARD = "!"


@contextmanager
def program_with_bugs(arguments, home):
    """Yield the program, which must then end as it does after any bug."""
    program = TerminalProgram(arguments, home, program=[sys.executable, "-c", WITH_BUGS])
    try:
        yield program
        assert program.wait_end() == EXIT_CRASH, program.said()
        (saved,) = (home / "results").glob("traceback-*.txt")
        assert "this is a bug in confman-tui; the traceback is in" in printed_by(program)
        assert str(saved) in printed_by(program), printed_by(program)
        assert saved.read_text().endswith("KeyError\n")
        assert "hunter2" not in saved.read_text()
        assert not program.shows("hunter2", "Traceback")
        program.assert_nothing_left()
    finally:
        program.end()


def printed_by(program):
    """Return what the program printed after its last screen, once it has come to the bug."""

    def text():
        printed = program.written.rpartition(LEFT_ALTERNATE_SCREEN)[2].decode(errors="replace")
        return printed if ".txt" in printed else ""

    program.wait_restored()
    return wait_for(text, program.said)


def has_paused_node(program):
    with suppress(psutil.NoSuchProcess):
        return any(process.status() == psutil.STATUS_STOPPED for process in program.family())
    return False


def test_a_run_goes_on_after_a_bug_in_a_dialog(node, tmp_path):
    with program_with_bugs(["--nodes", node.urls[0], "--duration", "2", "--rate", "10"], tmp_path) as program:
        program.start_writing()
        program.press(BREAK_A_DIALOG)
        program.wait_shows("The view was closed")
        assert not program.summary("write-10u")["stopped_early"]
        program.leave()
    assert "write-10u" in printed_by(program)


def test_a_bug_in_the_dashboard_undoes_the_fault_and_checks_the_run(tmp_path):
    steady_demo = ["--demo", "--demo-ports", "auto", "--demo-election-timeout", "3000-6000"]
    with program_with_bugs([*steady_demo, "--duration", "600", "--rate", "10"], tmp_path) as program:
        program.start_writing()
        program.press("p")
        wait_for(lambda: has_paused_node(program) or program.shows("y  pause it"), program.said)
        if not has_paused_node(program):  # on a busy machine another node may lag, and the fault needs a confirmation
            program.press("y")
            wait_for(lambda: has_paused_node(program), program.said)
        program.press(BREAK_THE_DASHBOARD)
    verification = program.summary("write-10u")["verification"]
    assert verification["judged"]
    assert verification["lost"] == 0
    assert "still paused" not in printed_by(program)
    assert "write-10u" in printed_by(program)
    assert "exit code 130" not in printed_by(program)


def test_a_bug_in_the_dashboard_leaves_no_key(tmp_path):
    with Server() as server:
        with program_with_bugs(["--nodes", server.url, "--host", server.url, "--rate", "10"], tmp_path) as program:
            program.start_writing()
            program.press(BREAK_THE_DASHBOARD)
        assert server.control(values=True)["values"] == {}
    assert "no node is down" not in printed_by(program)


@pytest.mark.parametrize(
    "key", [pytest.param(BREAK_A_DIALOG, marks=pytest.mark.slow), BREAK_THE_DASHBOARD], ids=["dialog", "dashboard"]
)
@pytest.mark.parametrize(
    ("arguments", "title", "summary"),
    [
        (["watch", *SCREEN_DEMO, "--demo-nodes", "1"], "★", "files in"),
        (["hunt", "--demo"], "HUNT", "trial"),
        (["replay", "latest"], "REPLAY", ""),
    ],
    ids=["watch", "hunt", "replay"],
)
def test_other_commands_end_with_their_result_and_the_bug(tmp_path, arguments, title, summary, key):
    screen_runs.keep(tmp_path / "results", screen_runs.result(), screen_story.election_run(screen_story.START))
    with program_with_bugs(arguments, tmp_path) as program:
        program.wait_shows(title)
        program.press(key)
        if key == BREAK_A_DIALOG:
            program.wait_shows("The view was closed")
            program.press("q")
    assert summary in printed_by(program)
