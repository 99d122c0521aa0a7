"""The benchmarks reach into the program, and are run rarely: each must still come to its figures, whatever they are."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.stock_command import stock_command

ROOT = Path(__file__).resolve().parents[1]
SHORTEST = {
    "ab_error_rates --quick --cases equal-demo": "of 1 experiments",
    "booking --writes 2000 --pairs 1 --engine-pairs 1 --seconds 0.3": "limit 600 MB",
    "downtime_accuracy --quick --faults isolate": "± min",
    "graph_cost": "worst median",
    "locustfile --repeat 1 --seconds 1": "median ratio",
    "memory --seconds 3 --verify 100 mixed": "checked): bound",
    "observer_effect --repeat 1 --seconds 1 --delays 0 --sides stock,engine,unkept": "unkept    rps",
    "replay --seconds 60 --seeks 1": "seek, graphs included",
    "return_accuracy --quick --faults pause": "steps agree",
    "run_store --runs 5 --seconds 1": "opens in",
    "seeding --entries 100": "ratio",
    "watch_cost --repeat 1 --seconds 2 --warm 0 --idle 0 --scenarios mixed-10u --sides stock,headless": "requests/s",
    "watch_week --days 0.1": "a replay opens",
}
"""Module and arguments, and words of its last figures."""


@pytest.mark.slow
@pytest.mark.parametrize("command", SHORTEST, ids=lambda command: command.split()[0])
def test_a_benchmark_comes_to_its_metrics(command):
    arguments = [sys.executable, "-m", *f"tests.benchmarks.{command}".split()]
    done = subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=False)
    assert "Traceback" not in done.stderr, done.stderr
    assert SHORTEST[command] in done.stdout, done.stderr


SLOW_TO_IMPORT = """
import time
from locust import User, constant, events

class Idle(User):
    wait_time = constant(0.01)
    tasks = [lambda user: None]

imported = time.monotonic() + 1
while time.monotonic() < imported:
    pass
events.test_stopping.add_listener(lambda **_: print(time.monotonic() - imported))
"""


@pytest.mark.heavy
def test_slow_imports_do_not_shorten_the_run_of_stock_locust(tmp_path):
    (tmp_path / "slow.py").write_text(SLOW_TO_IMPORT)
    command = stock_command(tmp_path / "slow.py", "Idle", users=1, seconds=1)
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert float(done.stdout) >= 1
