"""The whole program on a real terminal (a pseudo-terminal of 120×40), with real keys and real signals."""

import os
import signal

import psutil
import pytest

from tests.support.confman_server import Server
from tests.support.terminal import SCREEN_DEMO, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

SEEDED = 100
"""Keys of the small tier."""


@pytest.fixture
def home(tmp_path):
    return tmp_path


NODE, POLLING, RENDERER = (
    "confman_tui.demo.node",
    "confman_tui.observer.process",
    "confman_tui.tui.charts.rendering.renderer",
)


def test_a_key_runs_a_scenario_and_q_leaves_a_whole_terminal(home):
    screen = TerminalProgram([*SCREEN_DEMO, "--duration", "1", "--rate", "20"], home)
    try:
        screen.wait_idle()
        screen.note_ports()
        screen.press("1")
        wait_for(lambda: bool(screen.of_module(RENDERER)), "the renderer of graphs")
        modules = sorted(process.cmdline()[3] for process in screen.family() if process.pid != screen.process.pid)
        helpers = ["confman_tui.launch.remover", "confman_tui.observer.node_reader", POLLING, RENDERER]
        assert modules == [NODE, NODE, NODE, *helpers]
        document = screen.summary("write-1u")
        assert document["requests"] > document["failures"]
        lag = document["generator"]["screen_lag_ms"]
        assert 0 <= lag["mean"] <= lag["max"], "the screen reports to the session how late it is"
        assert len(document["generator"]["node_cpu"]) == 3
        assert screen.leave() == 0, screen.said()
        screen.wait_restored()
        assert b"Traceback" not in screen.written
    finally:
        screen.end()
    screen.assert_nothing_left()


def test_a_stopped_run_is_still_verified(home):
    with Server() as server:
        screen = TerminalProgram(["--nodes", server.url, "--host", server.url, "--rate", "50"], home)
        try:
            screen.wait_idle()
            screen.press("2")
            wait_for(lambda: server.control()["put"] > SEEDED + 50, "writes of the load")
            screen.press("s")
            document = screen.summary("write-10u")
            assert document["stopped_early"]
            verification = document["verification"]
            assert verification["judged"]
            assert verification["checked"] >= verification["acknowledged"] > 0
            assert verification["note"] == ""
            assert screen.leave() == 0, screen.said()[-4000:]
        finally:
            screen.end()
        screen.assert_nothing_left()


def test_a_screen_that_was_written_over_is_drawn_again_and_its_end_says_what_stayed(home):
    """On a console, whose font has few signs and which has 16 colours, whatever the terminal before it had."""
    with Server() as server:
        screen = TerminalProgram(["--nodes", server.url, "--host", server.url, "--payload", "64KB"], home, TERM="linux")
        try:
            screen.wait_idle()
            screen.wait_shows("scenarios")

            def drawn_after(what):
                seen = len(screen.written)
                what()
                wait_for(
                    lambda: b"scenarios" in screen.written[seen:] and b"confman-tui" in screen.written[seen:], "all"
                )

            drawn_after(lambda: screen.press("\x0c"))
            drawn_after(lambda: os.write(screen.main, "äÿ\x0c".encode("latin-1")))
            drawn_after(lambda: os.write(screen.main, b"\x1b[MC\x842\x0c"))  # an old-style mouse report
            for stop in (signal.SIGSTOP, signal.SIGTSTP):
                screen.process.send_signal(stop)
                wait_for(lambda: psutil.Process(screen.process.pid).status() == psutil.STATUS_STOPPED, "the stop")
                drawn_after(lambda: screen.process.send_signal(signal.SIGCONT))
            assert screen.leave() == 0, "the keys still work"
            screen.wait_shows("confman-tui: about 6.2 MB stay on each node's disk")
        finally:
            screen.end()
        drawn = screen.written.decode()
        assert not set(drawn) & {"★", *map(chr, range(0x2800, 0x2900))}
        assert b"38;2;" not in screen.written
        screen.assert_nothing_left()


def test_sigkill_of_the_screen_leaves_no_process(home):
    screen = TerminalProgram([*SCREEN_DEMO, "--demo-nodes", "1"], home)
    try:
        screen.wait_idle()
        screen.note_ports()
        assert len(screen.family()) >= 4
    finally:
        screen.end()
    screen.assert_nothing_left(temporary_too=False)
