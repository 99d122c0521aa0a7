"""The whole program on a store that tells little, or whose plug-in gets the IDs wrong."""

import json

import pytest

from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run

pytestmark = pytest.mark.heavy

WITH_IDS = """
    def status(self):
        node = (yield Request("GET", "/status")).json()
        return NodeStatus(id=node["id"], leader=node["leader"], term=2)
"""
MEMBERS = """
    def members(self):
        yield Request("GET", "/status")
        return %s
"""
PAUSE = ["--fault-cmd", "touch got-{signal}-{number}", "--yes"]
RUN = ["--headless", "--scenario", "write-1u", "--duration", "2s"]


@pytest.fixture
def store():
    with odd_store() as store:
        yield store


def tell(store, status_of):
    """Let each node give the status that ``status_of`` returns for its place."""
    respond = store.respond
    store.respond = lambda node, path, *rest: (
        (200, status_of(node)) if path == "/status" else respond(node, path, *rest)
    )


def test_the_only_voter_is_not_paused(store, tmp_path):
    source = MINIMAL + MEMBERS % "[Member(), Member(voter=False), Member(voter=False)]"
    done = run(["drill", "--fault", "pause", *PAUSE, *plugin_flags(tmp_path, source, store.urls)], tmp_path)
    assert (done.returncode, list(tmp_path.glob("got-*"))) == (2, [])
    assert "this cluster has 1 and 2 without a vote" in done.stderr


def test_a_leader_that_matches_no_id_is_named_and_nobody_is_paused_as_a_follower(store, tmp_path):
    tell(store, lambda node: {"id": f"web-{node}", "leader": "raft-0"})
    flags = plugin_flags(tmp_path, MINIMAL + WITH_IDS, store.urls)
    status = run(["status", *flags], tmp_path)
    assert status.returncode == 2
    assert "to be a node's id (web-0, web-1, web-2), got raft-0" in " ".join(status.stderr.split())
    done = run([*RUN, "--faults", "pause follower @0.5s for 1s", *PAUSE, *flags], tmp_path)
    assert (done.returncode, list(tmp_path.glob("got-*"))) == (11, [])
    assert "matches no endpoint" in done.stdout


@pytest.mark.parametrize(
    ("prefix", "command", "code"), [("raft", ["status"], 2), ("raft", RUN, 2), ("web", ["status"], 0)]
)
def test_the_members_must_have_the_nodes_ids(store, tmp_path, prefix, command, code):
    tell(store, lambda node: {"id": f"web-{node}", "leader": "web-0"})
    source = MINIMAL + WITH_IDS + MEMBERS % f"[Member(id=f'{prefix}-{{n}}') for n in range(3)]"
    done = run([*command, *plugin_flags(tmp_path, source, store.urls)], tmp_path)
    assert done.returncode == code, done.stderr
    assert ("one of members() (raft-0, raft-1, raft-2), got web-0" in " ".join(done.stderr.split())) == bool(code)


def test_a_node_that_still_names_the_old_leader_is_no_second_cluster(store, tmp_path):
    tell(store, lambda node: {"leader": store.urls[1 if node == 2 else 0], "leads": node == 0})
    done = run(["status", "--json", *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert done.returncode == 14, done.stderr
    status = json.loads(done.stdout)
    assert (status["health"], [one["kind"] for one in status["findings"]]) == ("degraded", ["member_not_ready"])
