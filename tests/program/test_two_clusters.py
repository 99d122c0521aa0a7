"""Confman has no cluster ID: nodes that each lead themselves are told apart by their leaders."""

import pytest

from tests.support.confman_server import Server
from tests.support.program import run


@pytest.mark.heavy
def test_nodes_with_different_leaders_are_refused_before_any_write(tmp_path):
    with Server() as one, Server() as other:
        done = run(["--headless", "--nodes", f"{one.url},{other.url}"], tmp_path)
        assert done.returncode == 2, done.stderr
        assert "different clusters" in done.stderr
        assert one.control()["put"] == other.control()["put"] == 0
