"""Each Python name that the manual shows can be imported."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

TOP = Path(__file__).parents[2]
PAGES = [TOP / "README.md", *TOP.glob("confman_tui/docs/*.md")]
IMPORT_ALL = "import pkgutil, sys; list(map(pkgutil.resolve_name, sys.argv[1:]))"


def names_in(text):
    """Yield the full names that a page shows: dotted, as `api.demo`, in an import, or as classes of a module."""
    yield from re.findall(r"\bconfman_tui(?:\.\w+)+", text)
    for name in re.findall(r"[`\s]api\.(?!md\b)(\w+)", text):
        yield f"confman_tui.api.{name}"
    for module, members in re.findall(r"from (confman_tui[\w.]*) import (.+)", text):
        yield from (f"{module}.{member}" for member in members.split(", "))
    for members, module in re.findall(r"((?:`\w+`(?:,| or)?\s)+)(?:of|protocol in)\s`(confman_tui[\w.]*)`", text):
        yield from (f"{module}.{member}" for member in re.findall(r"`(\w+)`", members))
    if text.startswith("# System plug-ins"):  # its classes stand alone, as in `Member(id, ...)` and Outcome.CONFLICT
        for name in re.findall(r"[` ]([A-Z][a-z]\w+)(?:\((?!Plugin)|\[|\.[A-Z])", text):
            yield f"confman_tui.plugin.{name}"


@pytest.mark.heavy
def test_each_name_in_the_manual_can_be_imported():
    names = {name for page in PAGES for name in names_in(page.read_text(encoding="utf-8"))}
    one_of_each_form = ("cli.main", "api.UsageError", "plugin.Member", "plugin.Outcome", "load.users.ReadUser")
    assert names >= {f"confman_tui.{name}" for name in one_of_each_form}
    # Locust patches the standard library, so it is imported first, and in a process of its own.
    in_order = sorted(names, key=lambda name: ".load.users" not in name)
    done = subprocess.run([sys.executable, "-c", IMPORT_ALL, *in_order], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
