"""Runs on real Consul, through a follower, a client agent, and servers of two clusters."""

import json

import pytest

from confman_tui.systems import SYSTEMS
from tests.support.consul import consul_cluster
from tests.support.hosted_program import run_hosted
from tests.support.light_runs import BRIEF_RUN

pytestmark = pytest.mark.consul
BENCH = [*BRIEF_RUN, "--json", "--scenario", "write-10u"]


@pytest.fixture(scope="module")
def single():
    with consul_cluster(1, clients=1) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def other():
    with consul_cluster(1) as cluster:
        yield cluster


def test_a_client_agent_is_enough(single, tmp_path):
    arguments = [*BRIEF_RUN, "--json", "--scenario", "mixed-10u", "--nodes", single.clients[0].url]
    done = run_hosted(arguments, tmp_path)
    assert done.returncode == 0, done.stderr
    document = json.loads(done.stdout)
    (row,) = document["scenarios"]
    assert (row["failures"], row["verification"]["judged"], row["verification"]["lost"]) == (0, True, 0)
    leader = single.leader()
    assert document["cluster"]["leader"] == f"{leader.name}@127.0.0.1:{leader.server_port}"
    assert single.keys("bench-") == []
    assert "is a client agent, not a server" in done.stderr


def test_a_client_agent_beside_its_server_is_not_counted_as_a_copy(single, tmp_path):
    done = run_hosted([*BENCH, "--nodes", f"{single.clients[0].url},{single.urls[0]}"], tmp_path)
    verification = json.loads(done.stdout)["scenarios"][0]["verification"]
    assert (verification["passed"], verification["nodes_read"], verification["nodes"]) == (True, 1, 1)


@pytest.mark.parametrize("kind", ["servers", "clients"])
def test_agents_of_different_clusters_are_refused(other, single, tmp_path, kind):
    done = run_hosted([*BENCH, "--nodes", f"{other.urls[0]},{getattr(single, kind)[0].url}"], tmp_path)
    assert done.returncode == 2, done.stderr
    assert "different clusters" in done.stderr
    assert single.keys() == other.keys() == []


def test_a_client_agent_whose_server_is_down_is_asked_again(single):
    reader = SYSTEMS["consul"].status_reader()

    def ask():
        response = single.http.get(single.clients[0].url + reader.status_request.path)
        return reader.status(response.status_code, response.content)

    assert ask() is None
    assert reader.status(500, b"rpc error making call: EOF") is None
    assert ask().ready
