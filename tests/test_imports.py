"""What an import brings in at run time, and what tests import; which module of the package may import which is
import-linter's (``pyproject.toml``)."""

import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

from confman_tui.systems import SYSTEMS

TESTS = Path(__file__).parent
PACKAGE = TESTS.parent / "confman_tui"
BESIDE_THE_PACKAGE = {"consul", "etcd", "program", "real", "vault"}
"""Folders of tests that mirror no folder of the package."""


IMPORT = re.compile(r"\b(?:from|import) (tests\b[\w.]*|\.[\w.]*(?= import ))(?: import (\([^)]*|[\w, ]+))?")


def test_a_headless_run_imports_no_tui_library():
    """Importing the session must not bring the TUI's libraries in: CI machines may lack a terminal."""
    heavy = ("textual", "plotext")
    code = f"import sys, confman_tui.headless; print([m for m in {heavy} if m in sys.modules])"
    out = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert out.stdout.strip() == "[]"


def test_status_imports_nothing_about_load_and_saved_runs():
    code = "import sys, confman_tui.cli, confman_tui.headless_status; print(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split()
    assert "confman_tui.cluster.health.tracker" in modules
    ours = ("load", "results.model", "storage.runs", "wording", "session.events", "presentation.page")
    unneeded = {"gevent", "httpcore", *(f"confman_tui.{name}" for name in ours)}
    assert unneeded.intersection(modules) == set()


def imported(path):
    """The modules of the tests that this file imports, inside functions and in the texts of programs too."""
    for module, names in IMPORT.findall(path.read_text(encoding="utf-8")):
        assert not module.startswith("."), f"{path}: a relative import"
        yield from [f"{module}.{name}" for name in re.findall(r"\w+", names)] if module == "tests" else [module]


def test_no_test_imports_another():
    """What tests share is in tests/support, which itself needs none of them."""
    wrong = []
    for path in TESTS.rglob("*.py"):
        folder = path.relative_to(TESTS).parts[0]
        allowed = ("tests.support", *(["tests.benchmarks"] if folder in ("benchmarks", "test_benchmarks.py") else []))
        for name in imported(path):
            if name.partition(".")[0] == "tests" and not f"{name}.".startswith(tuple(f"{one}." for one in allowed)):
                wrong.append(f"{path.relative_to(TESTS)} imports {name}")
    assert wrong == []


def test_tests_mirror_the_package():
    folders = {path.parent.relative_to(TESTS) for path in TESTS.rglob("test_*.py")}
    assert len(folders) > 10
    assert {str(one) for one in folders if one.parts[:1] and not (PACKAGE / one).is_dir()} == BESIDE_THE_PACKAGE


def test_no_file_name_is_in_three_packages():
    """A name that many share, such as ``series.py``, does not say where to look."""
    packages_by_file_name: dict[str, set[str]] = {}
    for path in PACKAGE.rglob("*.py"):
        if path.parent != PACKAGE and path.name != "__init__.py":
            packages_by_file_name.setdefault(path.name, set()).add(path.relative_to(PACKAGE).parts[0])
    assert {name: found for name, found in packages_by_file_name.items() if len(found) > 2} == {}


def test_no_class_name_is_defined_twice():
    texts = (path.read_text(encoding="utf-8") for path in PACKAGE.rglob("*.py"))
    names = Counter(name for text in texts for name in re.findall(r"^class (\w+)", text, re.MULTILINE))
    assert len(names) > 500
    assert [name for name, count in names.items() if count > 1] == []


def test_what_belongs_to_a_system_is_in_its_module():
    """Paths, headers, error texts and metrics of a system. (The demo cluster is one.)"""
    own = {"No leader available", "Replication failed"}
    for system in SYSTEMS.values():
        read = system.read("a", "b").request.path
        own |= {system.status_request.path, "/".join(read.split("/")[:3])}
        own |= {name for name in system.headers("secret") if name.startswith("X-")}
        own |= {series.name for several in system.metrics.series.values() for series in several}
    assert {"/api/v1", "/v3/kv", "/v1/kv", "/health/ready", "X-Api-Key"} < own
    others = [
        path
        for path in PACKAGE.rglob("*.py")
        if path.relative_to(PACKAGE).parts[0] not in ("systems", "demo", "launch")
    ]
    found = {(path.name, one) for path in others for text in [path.read_text("utf-8")] for one in own if one in text}
    assert found == set()
