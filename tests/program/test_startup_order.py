"""The session starts before the dashboard is imported, and Locust comes last, in a headless run too. Nothing that the
user does meanwhile is lost."""

import fcntl
import re
import signal
import struct
import sys
import termios

import psutil
import pytest

from confman_tui.observer.client import OBSERVER_MODULE
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

HELD_PROGRAM = """
import pathlib, sys, time

def hold_import(event, arguments):
    if event == "import" and arguments[0] == {module!r}:
        pathlib.Path("../held").touch()
        while pathlib.Path("../held").exists():
            time.sleep(0.02)
        {afterwards}

sys.addaudithook(hold_import)
from confman_tui.__main__ import main
main()
"""
HEADLESS_RUN = ["--headless", "--demo", "--demo-nodes", "1", "--demo-ports", "auto", "--scenario", "write-1u"]
AFTER_LOCUSTS_SIGNAL_HANDLER = "confman_tui.load.users"


@pytest.fixture
def held_at(tmp_path):
    """Start the program, and hold its import of a module until `release`."""
    home = tmp_path / "home"
    home.mkdir()
    started = []

    def start(module, arguments=SCREEN_DEMO, afterwards=""):
        code = HELD_PROGRAM.format(module=module, afterwards=afterwards)
        screen = TerminalProgram(arguments, home, program=[sys.executable, "-c", code])
        started.append(screen)
        wait_for((tmp_path / "held").exists, screen.said)
        return screen

    yield start
    for screen in started:
        screen.end()
        screen.assert_nothing_left()


def release(screen):
    (screen.home.parent / "held").unlink()


def test_the_nodes_are_polled_while_the_dashboard_is_imported_and_two_signals_end_it(held_at):
    screen = held_at("textual")
    wait_for(lambda: screen.of_module(OBSERVER_MODULE), screen.said)
    wait_for(lambda: screen.process.terminate() or screen.process.poll() is not None, screen.said)
    assert screen.wait_end() == 130


def test_the_leader_is_shown_before_locust_is_imported(held_at):
    screen = held_at("locust")
    screen.wait_shows("LEADER")
    release(screen)
    screen.wait_shows("idle")
    assert screen.leave() == 0, screen.said()


def test_a_headless_run_starts_its_node_and_the_observer_before_it_imports_locust(held_at):
    screen = held_at("locust", HEADLESS_RUN)
    assert screen.of_module("confman_tui.demo.node")
    assert screen.of_module(OBSERVER_MODULE)
    screen.process.send_signal(signal.SIGTERM)
    release(screen)
    assert screen.wait_end() == 130, screen.said()
    assert not screen.shows("Traceback")


def test_a_watch_never_imports_locust(tmp_path):
    code = HELD_PROGRAM.format(module="locust", afterwards="")
    home = tmp_path / "home"
    home.mkdir()
    screen = TerminalProgram(["watch", *SCREEN_DEMO], home, program=[sys.executable, "-c", code])
    try:
        screen.wait_shows("healthy")
        screen.leave()
    finally:
        screen.end()
    assert not (tmp_path / "held").exists()


def test_a_key_before_the_first_frame_runs_its_scenario(held_at):
    screen = held_at("textual", [*SCREEN_DEMO, "--duration", "1"])
    screen.press("1")
    release(screen)
    assert screen.summary("write-1u")["requests"] > 0
    assert screen.leave() == 0, screen.said()


def test_a_key_and_a_new_size_during_the_import_of_locust_take_effect(held_at):
    screen = held_at(AFTER_LOCUSTS_SIGNAL_HANDLER, [*SCREEN_DEMO, "--duration", "1"])
    fcntl.ioctl(screen.main, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 200, 0, 0))
    screen.press("1")
    release(screen)
    wait_for(lambda: re.search(rb"\x1b\[\d+;1[3-9]\dH", screen.written), screen.said)  # a move to a far column
    assert screen.summary("write-1u")["requests"] > 0
    assert screen.leave() == 0, screen.said()


@pytest.mark.parametrize("module", ["textual", "locust"])
def test_a_signal_during_an_import_ends_the_program_in_order(held_at, module):
    screen = held_at(module)
    screen.process.send_signal(signal.SIGTERM)
    release(screen)
    assert screen.wait_end() == 130, screen.said()
    screen.wait_restored()
    assert not screen.shows("Traceback")


def test_a_session_that_a_signal_has_closed_before_the_dashboard_opens_exits_with_130(held_at):
    screen = held_at("textual")
    wait_for(lambda: screen.of_module(OBSERVER_MODULE), screen.said)
    screen.process.send_signal(signal.SIGTERM)
    wait_for(lambda: not psutil.Process(screen.process.pid).children(), screen.said)
    release(screen)
    assert screen.wait_end() == 130, screen.said()


def test_an_unusable_locust_is_one_sentence_and_exit_code_2(held_at):
    screen = held_at(
        "locust",
        afterwards="import confman_tui.core.private_names as names; names.has_attribute = lambda *_: False",
    )
    release(screen)
    assert screen.wait_end() == 2, screen.said()
    screen.wait_shows("which confman-tui needs")
    screen.wait_restored()
    assert not screen.shows("Traceback")
