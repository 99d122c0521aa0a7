"""pyproject.toml, the constraints, `.ci/run` and the workflows agree with each other."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet
from packaging.version import Version

from tests.support import cpu_times

TOP = Path(__file__).parent.parent
PYPROJECT = tomllib.loads((TOP / "pyproject.toml").read_text())
REQUIRED = [
    Requirement(line)
    for line in (
        *PYPROJECT["build-system"]["requires"],
        *PYPROJECT["project"]["dependencies"],
        *PYPROJECT["project"]["optional-dependencies"]["dev"],
    )
]
CONSTRAINTS = [line for line in (TOP / ".ci/constraints.txt").read_text().splitlines() if not line.startswith("#")]


def pinned_versions(name):
    return [Version(line.split()[0].partition("==")[2]) for line in CONSTRAINTS if line.startswith(f"{name}==")]


def test_constraints_are_exact_versions_without_hosts():
    assert [line for line in CONSTRAINTS if not re.fullmatch(r"[\w-]+==[\w.]+( ; [^/@]+)?", line)] == []


def test_each_dependency_has_an_allowed_constraint():
    for required in REQUIRED:
        versions = pinned_versions(required.name)
        assert versions, f"run .ci/update-constraints for {required}"
        assert all(version in required.specifier for version in versions), required


@pytest.mark.parametrize(
    ("name", "module"),
    [
        ("locust", "load/locust_support/locust_hacks.py"),
        ("geventhttpclient", "load/transport/node_socket.py"),
        ("textual", "tui/textual_hacks.py"),
    ],
)
def test_only_tested_versions_of_a_library_with_private_names_are_allowed(name, module):
    (tested,) = pinned_versions(name)
    (allowed,) = [required.specifier for required in REQUIRED if required.name == name]
    oldest, newest = re.search(r'oldest="(.+?)", newest="(.+?)"', (TOP / "confman_tui" / module).read_text()).groups()
    assert newest == f"{tested.major}.{tested.minor}"
    assert allowed == SpecifierSet(f">={oldest},<{tested.major}.{tested.minor + 1}")


def test_the_workflows_run_each_stage_once():
    refused = subprocess.run(["bash", TOP / ".ci/run", "lint"], capture_output=True, text=True, timeout=60)
    assert refused.returncode == 2
    workflows = "".join(path.read_text() for path in (TOP / ".github/workflows").iterdir())
    in_workflows = ", ".join(re.findall(r"stage: \[(.+)\]", workflows)).split(", ")
    assert sorted(in_workflows) == sorted(refused.stderr.partition("one of")[2].split())


def test_the_cpu_time_of_a_test_includes_its_child_processes(tmp_path, monkeypatch):
    monkeypatch.setenv(cpu_times.FILE_VARIABLE, str(tmp_path / "times"))
    with cpu_times.recording_cpu_time("tests/test_a.py::test_b[c d]"):
        subprocess.run([sys.executable, "-Sc", "import time\nwhile time.process_time() < 0.05: pass"], check=True)
    seconds, _, test_id = (tmp_path / "times").read_text().partition(" ")
    assert float(seconds) >= 0.04
    assert test_id == "tests/test_a.py::test_b[c d]\n"


def test_cpu_times_are_added_up_by_file_and_by_folder():
    recorded = (
        "1.0 tests/test_a.py::test_a\n2.0 tests/tui/test_b.py::test_b[x/y]\n4.0 tests/tui/charts/test_c.py::test_c\n"
    )
    assert [" ".join(row.split()) for row in cpu_times.summary(recorded).splitlines()] == [
        "4 s 1 tests tests/tui/charts/test_c.py",
        "2 s 1 tests tests/tui/test_b.py",
        "1 s 1 tests tests/test_a.py",
        "6 s 2 tests tests/tui/",
        "1 s 1 tests tests/",
        "7 s 3 tests all",
    ]
