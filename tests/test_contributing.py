"""The modules and folders that CONTRIBUTING names exist."""

import re
from pathlib import Path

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
