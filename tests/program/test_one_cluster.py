"""Endpoints that name different leaders: one cluster if they share an ID or a member list, else a usage error."""

import json

import pytest

from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run

pytestmark = pytest.mark.heavy

WITH_ID = MINIMAL.replace('is_leader=node["leads"]', 'is_leader=node["leads"], cluster_id=node["cluster"]')
WITH_LIST = (
    MINIMAL
    + """
    def members(self):
        cluster = (yield Request("GET", "/status")).json()["cluster"]
        return [Member(name=cluster + name) for name in "abc"]
"""
)


def with_two_leaders(folder, source, command, clusters):
    """Run a command on a store whose third node leads too, and serves reads."""
    with odd_store() as store:
        respond = store.respond

        def two_leaders(node, path, token, call):
            if path == "/status":
                return 200, {"leader": f"node-{node // 2 * 2}", "leads": node != 1, "cluster": clusters[node]}
            return respond(0 if node == 2 else node, path, token, call)

        store.respond = two_leaders
        done = run([*command.split(), *plugin_flags(folder, source, store.urls)], folder)
        assert list(store.data) == ["mine"]
        return done, store.urls


@pytest.mark.parametrize("source", [WITH_ID, WITH_LIST], ids=["cluster ID", "member list"])
def test_two_leaders_in_one_cluster_are_a_finding(tmp_path, source):
    done, urls = with_two_leaders(tmp_path, source, "status --json", "xxx")
    finding = json.loads(done.stdout)["findings"][0]
    assert (done.returncode, finding["kind"]) == (14, "split_brain")
    assert f":{urls[2].rpartition(':')[2]} claims to lead, but can't write" in finding["text"]


def test_nothing_is_written_to_a_cluster_with_two_leaders(tmp_path):
    done, _ = with_two_leaders(tmp_path, WITH_ID, "--headless --scenario write-1u --duration 1", "xxx")
    assert (done.returncode, "two leaders in one cluster" in done.stderr) == (2, True)


def test_different_cluster_ids_are_a_usage_error(tmp_path):
    done, _ = with_two_leaders(tmp_path, WITH_ID, "status", "xxy")
    assert (done.returncode, "belong to different clusters" in done.stderr) == (2, True)
