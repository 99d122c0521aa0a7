"""A cluster of one node for the tests of a module that leave it as it was: running, without this program's data; and
the command line in the test's own process, for what it refuses: to start a program takes a hundred times as long."""

import os
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from confman_tui import cli
from confman_tui.demo.supervisor import DemoCluster
from tests.support.program import RunHere, environment
from tests.support.ready_cluster import ready_cluster


@pytest.fixture(scope="module")
def node() -> Iterator[DemoCluster]:
    """It ends with the module, since a minute of its idling costs more than a new start."""
    with ready_cluster(1) as cluster:
        yield cluster


@pytest.fixture
def run_here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> RunHere:
    """As `tests.support.program.run`, without a process of its own, in the test's folder."""

    def run(arguments: Sequence[str], **variables: str) -> subprocess.CompletedProcess[str]:
        given = environment(tmp_path, **variables)
        for name in set(os.environ) - set(given):
            monkeypatch.delenv(name)
        for name, value in given.items():
            monkeypatch.setenv(name, value)
        monkeypatch.chdir(tmp_path)
        code = cli.main(arguments)
        printed = capsys.readouterr()
        return subprocess.CompletedProcess(arguments, code, printed.out, printed.err)

    return run
