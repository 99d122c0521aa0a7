"""Random keys, bursts, clicks and sizes for the real program in a terminal: the dashboard, a watch and a replay.

    RANDOM_INPUT_SEED=7 RANDOM_INPUT_SECONDS=150 pytest -s -n0 -m slow tests/program/test_random_input.py -k demo

Each run has a new seed unless the variable gives one. The seed fixes the input, but not the moments at which the
program takes it. If the input quits the program, it is started again.
"""

import contextlib
import fcntl
import os
import random
import signal
import struct
import sys
import termios
import time

import pytest

from confman_tui.core.errors import EXIT_CODES, EXIT_CRASH
from tests.support import watched_program
from tests.support.needed_programs import need
from tests.support.program import run
from tests.support.random_input import random_steps, seed_from_environment
from tests.support.terminal import SCREEN_DEMO, TerminalProgram

SECONDS = float(os.environ.get("RANDOM_INPUT_SECONDS", "150"))
"""For the dashboard; the watch and the replay get a quarter of it each."""
WATCHED_PROGRAM = [sys.executable, "-P", watched_program.__file__]
SIGNS_OF_A_BUG = ("Traceback", "this is a bug", "internal error", "could not be drawn", "That failed")


def send_until(program, steps, end):
    for step in steps:
        if program.process.poll() is not None or time.monotonic() > end:
            return
        with contextlib.suppress(OSError):  # it has just ended
            columns, rows = step.size
            fcntl.ioctl(program.main, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))
            program.press(step.text)
        time.sleep(step.pause_s)


def assert_no_bug(program):
    exceptions = program.home / watched_program.EXCEPTIONS_FILE
    assert not exceptions.exists(), exceptions.read_text()
    assert [path.read_text() for path in program.home.rglob("traceback-*.txt")] == []
    # The manual, which random keys open too, quotes the messages.
    after_the_last_screen = program.written.rpartition(b"\x1b[?1049l")[2].decode(errors="replace")
    assert [sign for sign in SIGNS_OF_A_BUG if sign in after_the_last_screen] == [], after_the_last_screen
    assert not program.shows("a graph could not be drawn")


def use_at_random(arguments, home, steps, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        program = TerminalProgram(arguments, home, program=WATCHED_PROGRAM, TMUX="")
        try:
            program.wait_shows("help")
            send_until(program, steps, end)
            program.process.send_signal(signal.SIGTERM)
            code = program.wait_end()
            print(f"{arguments[0]}: exit code {code}")
            assert_no_bug(program)
            assert code in set(EXIT_CODES) - {EXIT_CRASH}, program.said()
            program.assert_nothing_left()
        finally:
            program.end()


@pytest.mark.slow
@pytest.mark.timeout(2 * SECONDS + 600)
@pytest.mark.parametrize("system", ["confman", "etcd"], ids=["demo", "etcd"])
def test_no_input_raises_an_exception(system, tmp_path):
    if system == "etcd":
        need("etcd")
    seed = seed_from_environment(random.SystemRandom().randrange(10**6))
    print(f"RANDOM_INPUT_SEED={seed}")
    cluster = [*SCREEN_DEMO, "--system", system]
    drill = run(["drill", *cluster, "--headless", "--rounds", "1"], tmp_path)
    assert list((tmp_path / "results" / "runs").iterdir()), drill.stderr
    use_at_random(["replay", "latest"], tmp_path, random_steps(f"replay {seed}"), SECONDS / 4)
    use_at_random([*cluster, "--duration", "5"], tmp_path, random_steps(f"dashboard {seed}"), SECONDS)
    use_at_random(["watch", *cluster], tmp_path, random_steps(f"watch {seed}"), SECONDS / 4)
