from contextlib import closing

import pytest

from confman_tui.features.ab.copies.store import BuildCopies
from tests.support.dotnet_project import DotnetProject


@pytest.fixture
def project(tmp_path):
    with DotnetProject(tmp_path / "project") as made:
        yield made


@pytest.fixture
def copies():
    with closing(BuildCopies()) as made:
        made.allow_copying(True)
        yield made
