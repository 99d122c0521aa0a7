"""The dashboard's start on a pseudo-terminal, with this version and another: `other_version --first-frame`."""

import statistics
import sys
import tempfile
import time
from pathlib import Path

from tests.benchmarks import paired
from tests.support.terminal import TerminalProgram

FIRST_FRAME = "first frame"
ROLES = "roles shown"
# Textual first draws the empty panes. A frame counts once it has the end of the key bar, which is its last line.
TEXTS = {FIRST_FRAME: ("help",), ROLES: ("LEADER",)}
ROLES_BOUND = 1.0
"""Against the latest release, a guard against a regression. The first frame has no bound."""
TIMEOUT_S = 120


def seconds_of_start(python, arguments, bytecode_folder):
    seconds = {}
    with tempfile.TemporaryDirectory() as home:
        began = time.perf_counter()
        program = TerminalProgram(
            arguments,
            Path(home),
            program=[python, "-P", "-m", "confman_tui"],
            PYTHONDONTWRITEBYTECODE="",
            PYTHONPYCACHEPREFIX=bytecode_folder,
        )
        try:
            for name, texts in TEXTS.items():
                while not program.shows(*texts):
                    assert program.process.poll() is None, program.said()
                    assert time.perf_counter() - began < TIMEOUT_S, program.said()
                    time.sleep(0.005)
                seconds[name] = time.perf_counter() - began
            program.wait_shows("idle")
            assert program.leave() == 0, program.said()
        finally:
            program.end()
    return seconds


def compare(title, arguments, given):
    starts = {sys.executable: [], given.python: []}
    ratios = {name: paired.Ratio(f"{name}, {title}") for name in TEXTS}
    ratios[ROLES].at_most = ROLES_BOUND
    with tempfile.TemporaryDirectory() as bytecode_folder:
        for python in starts:  # writes the bytecode, which an installed program has
            seconds_of_start(python, arguments, bytecode_folder)
        for number in paired.until_decided(ratios.values(), given):
            for python in paired.in_turn(starts, number):
                starts[python].append(seconds_of_start(python, arguments, bytecode_folder))
            for name, ratio in ratios.items():
                ratio.add(starts[sys.executable][-1][name] / starts[given.python][-1][name])
    for name, ratio in ratios.items():
        ours, theirs = (statistics.median(start[name] for start in side) for side in starts.values())
        print(f"{ratio}; {ours:.2f} s against {theirs:.2f} s", flush=True)
    return list(ratios.values())
