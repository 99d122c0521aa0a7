"""The dashboard's start on a pseudo-terminal, with this version and another: `other_version --first-frame`."""

import statistics
import sys
import tempfile
import time
from pathlib import Path

from tests.support.terminal import TerminalProgram

FIRST_FRAME = "first frame"
ROLES = "roles shown"
# Textual first draws the empty panes. A frame counts once it has the end of the key bar, which is its last line.
TEXTS = {FIRST_FRAME: ("help",), ROLES: ("LEADER",)}
BOUNDS = {FIRST_FRAME: 0.6, ROLES: 1.0}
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


def compare(title, arguments, other_python, pairs):
    starts = {sys.executable: [], other_python: []}
    with tempfile.TemporaryDirectory() as bytecode_folder:
        for python in starts:  # writes the bytecode, which an installed program has
            seconds_of_start(python, arguments, bytecode_folder)
        for number in range(pairs):
            for python in list(starts)[:: -1 if number % 2 else 1]:
                starts[python].append(seconds_of_start(python, arguments, bytecode_folder))
    reached = True
    for name, bound in BOUNDS.items():
        ours = [start[name] for start in starts[sys.executable]]
        theirs = [start[name] for start in starts[other_python]]
        ratios = [our / their for our, their in zip(ours, theirs, strict=True)]
        ratio = statistics.median(ratios)
        print(
            f"{name}, {title}: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}), "
            f"{statistics.median(ours):.2f} s against {statistics.median(theirs):.2f} s",
            flush=True,
        )
        reached &= ratio <= bound
    return reached
