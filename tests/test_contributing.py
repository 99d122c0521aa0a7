"""The modules and folders that CONTRIBUTING names exist, and its first recipe works."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

TOP = Path(__file__).parent.parent
TEXT = (TOP / ".github/CONTRIBUTING.md").read_text(encoding="utf-8")
PATH = re.compile(r"(?<![\w./-])(?:[a-z_]+/)*(?:[a-z_0-9]+\.py|[a-z_]+/)(?![\w/])")
"""A module or folder. A placeholder in capitals, such as ``NAME.py``, is none."""


def missing_paths(text):
    """Return the named paths with which no path in the source or the tests ends. Examples of new code are skipped."""
    files = [file for folder in ("confman_tui", "tests") for file in (TOP / folder).rglob("*") if file.is_file()]
    existing = "\n".join(f"/{file.relative_to(TOP).as_posix()}" for file in files if file.suffix != ".pyc")
    named = PATH.findall(re.sub(r"(?s)```python.*?```", "", text))
    return sorted({path for path in named if f"/{path}" not in existing})


def test_every_named_module_and_folder_exists():
    assert missing_paths(TEXT) == []


def test_a_module_or_folder_that_has_gone_is_noticed():
    text = (
        "`cluster/gone.py`, `cluster/view.py`, `gone/`, `raft_logs/`, `systems/builtin/NAME.py`\n  tui/view.py  draws"
    )
    assert missing_paths(text) == ["cluster/gone.py", "gone/", "tui/view.py"]


def test_the_core_comes_first_and_has_whole_paths():
    heading, _, section = TEXT.split("\n## ")[1].partition("\n")
    paths = set(PATH.findall(section)) - {"confman_tui/"}
    assert heading == "The core"
    assert len(paths) > 30
    assert [path for path in paths if not (TOP / "confman_tui" / path).exists()] == []


TESTS_OF_THE_CATALOGUE = (
    "tests/support/added_scenario.py",
    "tests/test_docs.py::test_every_key_has_one_row_of_its_own",
    "tests/test_docs.py::test_the_manual_has_every_scenario_with_its_users_and_length",
    "tests/test_reference.py::test_flags_and_threshold_metrics_are_current",
    "tests/tui/keys/test_listing.py::test_each_action_has_a_line_that_the_settings_file_takes",
    "tests/tui/test_fit.py::test_every_scenario_and_placeholder_can_be_read_at_80_by_24",
    "tests/tui/test_keys.py::test_each_scenarios_key_starts_it",
    "tests/tui/test_menu.py::test_each_scenario_is_offered_once_after_all_defaults",
)


def insert_line(path, line, *, after):
    """Insert a line after the first match of the pattern ``after``."""
    text, count = re.subn(after, lambda found: found[0] + line, path.read_text(encoding="utf-8"), count=1)
    assert count == 1
    path.write_text(text, encoding="utf-8")


@pytest.mark.heavy
def test_the_recipe_for_a_scenario_works_as_it_is_written(tmp_path):
    recipe = TEXT.partition("**A scenario.**")[2].partition("\n**")[0]
    blocks = dict(re.findall(r"(?s)```(\w+)\n(.*?)```", recipe))
    assert list(blocks) == ["text", "markdown", "sh"]
    if blocks["markdown"] in (TOP / "confman_tui/docs/load.md").read_text(encoding="utf-8"):
        pytest.skip("the recipe has been applied to this tree")

    copy = tmp_path / "copy"
    for folder in ("confman_tui", "tests", ".github"):
        shutil.copytree(TOP / folder, copy / folder)
    for file in ("pyproject.toml", "README.md"):
        shutil.copy(TOP / file, copy)
    rows_of_catalogue = r"\nCATALOGUE: .*\n(    .*\n)+"
    rows_of_table = r"\n\| scenario \| users .*\n(\|.*\n)+"
    insert_line(copy / "confman_tui/settings/scenarios.py", f"    {blocks['text']}", after=rows_of_catalogue)
    insert_line(copy / "confman_tui/docs/load.md", blocks["markdown"], after=rows_of_table)

    _python, *command = shlex.split(blocks["sh"])
    tests = ["-m", "pytest", "-q", "-n0", "-m", "not slow", f"--basetemp={tmp_path / 'tests'}", *TESTS_OF_THE_CATALOGUE]
    environment = {**os.environ, "PYTHONPATH": str(copy)}
    environment.pop("CONFMAN_TESTS_CPU_TIMES", None)
    for arguments in (command, tests):
        done = subprocess.run([sys.executable, *arguments], cwd=copy, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
