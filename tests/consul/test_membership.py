"""The whole program on real Consul, through a follower, a client agent, and servers of two clusters."""

import json

import pytest

from confman_tui.systems import SYSTEMS
from tests.support.consul import consul_cluster
from tests.support.program import run

pytestmark = pytest.mark.consul
BENCH = ["--headless", "--json", "--scenario", "mixed-10u", "--duration", "1s"]


@pytest.fixture(scope="module")
def single():
    with consul_cluster(1, clients=1) as cluster:
        yield cluster


def run_through(agent, cluster, home):
    done = run([*BENCH, "--nodes", agent.url], home)
    assert done.returncode == 0, done.stderr
    document = json.loads(done.stdout)
    (row,) = document["scenarios"]
    assert (row["failures"], row["verification"]["judged"], row["verification"]["lost"]) == (0, True, 0)
    leader = cluster.leader()
    assert document["cluster"]["leader"] == f"{leader.name}@127.0.0.1:{leader.server_port}"
    assert cluster.keys("bench-") == []
    return done.stderr


def test_a_client_agent_is_enough(single, tmp_path):
    assert "is a client agent, not a server" in run_through(single.clients[0], single, tmp_path)


def test_a_client_agent_beside_its_server_is_not_counted_as_a_copy(single, tmp_path):
    done = run([*BENCH, "--nodes", f"{single.clients[0].url},{single.urls[0]}"], tmp_path)
    verification = json.loads(done.stdout)["scenarios"][0]["verification"]
    assert (verification["passed"], verification["nodes_read"], verification["nodes"]) == (True, 1, 1)


@pytest.mark.parametrize("kind", ["servers", "clients"])
def test_agents_of_different_clusters_are_refused(consul, single, tmp_path, kind):
    done = run([*BENCH, "--nodes", f"{consul.urls[0]},{getattr(single, kind)[0].url}"], tmp_path)
    assert done.returncode == 2, done.stderr
    assert "different clusters" in done.stderr
    assert single.keys() == []


def test_a_client_agent_whose_server_is_down_is_asked_again(single):
    reader = SYSTEMS["consul"].status_reader()

    def ask():
        response = single.http.get(single.clients[0].url + reader.status_request.path)
        return reader.status(response.status_code, response.content)

    assert ask() is None
    assert reader.status(500, b"rpc error making call: EOF") is None
    assert ask().ready
