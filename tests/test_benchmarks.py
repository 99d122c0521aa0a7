"""The benchmarks reach into the program, and are run rarely: each must still come to its figures, whatever they are."""

import math
import shutil
import subprocess
import sys
from argparse import Namespace
from collections import Counter
from itertools import count
from pathlib import Path
from random import Random

import pytest

from tests.benchmarks import paired
from tests.benchmarks.paired import Verdict
from tests.support.stock_command import stock_command

ROOT = Path(__file__).resolve().parents[1]
SHORTEST = {
    "ab_error_rates --quick --cases equal-demo": "of 1 experiments",
    "booking --writes 2000 --cpu-pairs 1 --repeat 1 --seconds 0.3": "limit 600 MB",
    "downtime_accuracy --quick --faults isolate": "± min",
    "graph_cost": "in the renderer",
    "locustfile --repeat 1 --seconds 1": "HttpUser: ratio",
    "memory --seconds 3 --verify 100 mixed": "checked): bound",
    "observer_effect --repeat 1 --seconds 1 --delays 0 --sides stock,engine,unkept": "unkept to stock, requests/s",
    "return_accuracy --quick --faults pause": "steps agree",
    "run_store --runs 5 --seconds 1": "opens in",
    "seeding --entries 100": "ratio",
    "watch_cost --repeat 1 --seconds 2 --warm 0 --idle 0 --scenarios mixed-10u --sides stock,headless": "requests/s",
    "watch_week --days 0.1": "a replay reaches its end",
}
"""Module and arguments, and words of its last figures."""


@pytest.mark.slow
@pytest.mark.parametrize("command", SHORTEST, ids=lambda command: command.split()[0])
def test_a_benchmark_comes_to_its_metrics(command):
    arguments = [sys.executable, "-m", *f"tests.benchmarks.{command}".split()]
    done = subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=False)
    assert "Traceback" not in done.stderr, done.stderr
    assert SHORTEST[command] in done.stdout, done.stderr


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("valgrind"), reason="valgrind is not on the PATH")
def test_the_start_of_this_version_takes_as_many_instructions_as_its_own():
    arguments = [sys.executable, "-m", "tests.benchmarks.start_up", sys.executable, "--only", "version"]
    done = subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.stdout.startswith(("version: ratio 1.00", "version: ratio 0.99")), done.stdout + done.stderr
    assert done.returncode == paired.EXIT_MISSED


def measured(true_ratio, random, *, pairs=None, **bound):
    """Return the ratio of a benchmark with 5 % noise, whose time limit allows 50 pairs."""
    ratio = paired.Ratio("speed", **bound)
    for _ in paired.until_decided([ratio], Namespace(pairs=pairs, time_limit=50), count().__next__):
        ratio.add(true_ratio * math.exp(random.gauss(0, 0.05)))
    return ratio


@pytest.mark.parametrize(
    ("true_ratio", "bound", "verdict", "code"),
    [
        (1.0, {"at_least": 0.95}, Verdict.MET, 0),
        (0.9, {"at_least": 0.95}, Verdict.MISSED, 1),
        (1.0, {"at_most": 1.05}, Verdict.MET, 0),
        (1.1, {"at_most": 1.05}, Verdict.MISSED, 1),
    ],
)
def test_pairs_are_added_until_the_interval_is_on_one_side_of_the_bound(true_ratio, bound, verdict, code):
    ratio = measured(true_ratio, Random(1), **bound)
    assert (ratio.verdict, paired.exit_code([ratio])) == (verdict, code)
    assert paired.MIN_PAIRS <= len(ratio.values) < 50


def test_too_few_pairs_decide_nothing_however_clear_they_look():
    ratio = measured(2.0, Random(1), pairs=paired.MIN_PAIRS - 1, at_least=0.95)
    assert (ratio.verdict, paired.exit_code([ratio])) == (Verdict.UNDECIDED, 3)


@pytest.mark.heavy
def test_a_ratio_at_its_bound_mostly_ends_at_the_time_limit_as_undecided():
    random = Random(1)
    verdicts = Counter(measured(0.95, random, at_least=0.95).verdict for _ in range(200))
    assert max(verdicts[Verdict.MET], verdicts[Verdict.MISSED]) < 0.05 * 200, verdicts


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
