"""The benchmarks reach into the program, and are run rarely: each must still come to its figures, whatever they are."""

import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[1]
SHORTEST = {
    "booking --writes 2000 --pairs 1 --engine-pairs 1 --seconds 0.3": "limit 600 MB",
    "graph_cost": "worst part",
    "memory --seconds 3 --verify 100 mixed": "checked): bound",
    "observer_effect --repeat 1 --seconds 1 --delays 0 --sides stock,engine,unkept": "unkept    rps",
    "replay --seconds 60 --seeks 1": "seek, graphs included",
    "run_store --runs 5 --seconds 1": "opens in",
    "seeding --entries 100": "ratio",
    "watch_cost --repeat 1 --seconds 2 --warm 0 --idle 0 --scenarios mixed-10u --sides stock,headless": "requests/s",
    "watch_week --days 0.1": "a replay opens",
}
"""Module and arguments, and words of its last figures."""


@pytest.mark.heavy
@pytest.mark.parametrize("command", SHORTEST, ids=lambda command: command.split()[0])
def test_a_benchmark_comes_to_its_figures(command):
    arguments = [sys.executable, "-m", *f"tests.benchmarks.{command}".split()]
    done = subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=False)
    assert "Traceback" not in done.stderr, done.stderr
    assert SHORTEST[command] in done.stdout, done.stderr
