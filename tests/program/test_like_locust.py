"""The same locustfiles under stock ``locust --headless`` and under ``-f``: names, counts, failures and exit codes."""

import json
import subprocess
import sys

import pytest

from tests.support.locust_habits import HABITS, MORE_HABITS
from tests.support.program import environment, run

pytestmark = pytest.mark.heavy
LONG_S = 180
NAMES_PER_WORKER = 50


def folder_with_files(habit, folder, node):
    folder.mkdir()
    for name, text in habit.all_files.items():
        (folder / name).write_text(text.replace("$NODE", node))
    return folder


def under_locust(habit, folder, node):
    flags = ["--headless", "--only-summary", "--json-file", "stats", "-u", str(habit.users), "-r", "100", "-t", "120"]
    flags += [] if habit.sets_host else ["--host", node]
    done = subprocess.run(
        [sys.executable, "-m", "locust", "-f", "own.py", *flags, *habit.arguments],
        env=environment(folder, NODE=node, **habit.variables),
        cwd=folder,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=LONG_S,
    )
    assert (folder / "stats.json").exists(), done.stderr
    rows = [one for one in json.loads((folder / "stats.json").read_text()) if one["num_requests"]]
    return {f"{one['method']} {one['name']}": (one["num_requests"], one["num_failures"]) for one in rows}, done


def under_this_program(habit, folder, node):
    flags = ["--headless", "--json", "--nodes", node, "-f", "own.py", "--users", str(habit.users), "--duration", "120"]
    done = run([*flags, "--", *habit.arguments], folder, timeout_s=LONG_S, NODE=node, **habit.variables)
    assert done.stdout, done.stderr
    rows = json.loads(done.stdout)["scenarios"][0]["named_requests"]
    return {one["name"]: (one["requests"], one["failures"]) for one in rows}, done


def with_limited_names(rows):
    shown, further = list(rows.items())[:NAMES_PER_WORKER], list(rows.values())[NAMES_PER_WORKER:]
    return dict(shown) | ({"(other)": tuple(map(sum, zip(*further, strict=True)))} if further else {})


@pytest.mark.parametrize("name", [*HABITS, *(pytest.param(name, marks=pytest.mark.slow) for name in MORE_HABITS)])
def test_a_locustfile_means_the_same(name, node, tmp_path):
    habit, url = (HABITS | MORE_HABITS)[name], node.urls[0]
    theirs, stock = under_locust(habit, folder_with_files(habit, tmp_path / "stock", url), url)
    assert (theirs, stock.returncode) == (habit.requests, habit.exit_code), stock.stderr
    ours, done = under_this_program(habit, folder_with_files(habit, tmp_path / "ours", url), url)
    assert (ours, done.returncode) == (with_limited_names(theirs), stock.returncode), done.stderr
