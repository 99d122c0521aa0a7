"""Runs of the whole program with faults, and the manual's recipes for them."""

import json
import re
from pathlib import Path

from tests.support import program

PAGE = (Path(__file__).parents[2] / "confman_tui/docs/faults.md").read_text()
ROLLING = ["drill", "--fault", "rolling-restart"]


def use_recipe(home, word):
    """Make the manual's recipe that contains this word the settings file."""
    (recipe,) = [block for block in re.findall(r"```toml\n(.*?)```", PAGE, re.S) if word in block]
    (home / "config/confman-tui").mkdir(parents=True, exist_ok=True)
    (home / "config/confman-tui/config.toml").write_text(recipe)


def document_of(arguments, home, code=0, **environment):
    done = program.run([*arguments, "--json", "--yes"], home, timeout_s=200, **environment)
    assert done.returncode == code, done.stderr
    return json.loads(done.stdout)


def assert_rolled(document):
    rounds = document["rounds"]
    assert sorted(row["node"] for row in rounds) == sorted(document["cluster"]["nodes"])
    assert [row["was_leader"] for row in rounds] == [False, False, True]
    assert all(row["votes_s"] >= row["return_s"] > 0 for row in rounds)
    assert document["rolling_restart"]["restarted"] == 3
    assert (document["verification"]["judged"], document["verification"]["lost"]) == (True, 0)
