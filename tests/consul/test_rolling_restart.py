"""Rolling restarts of real Consul, which takes the vote from a server that is away."""

import pytest

from tests.support.consul import stoppable_consul_cluster
from tests.support.fault_runs import ROLLING, assert_rolled
from tests.support.hosted_program import hosted_document
from tests.support.light_runs import CALM
from tests.support.services import services

pytestmark = [pytest.mark.consul, pytest.mark.timeout(280)]
LIGHT_ROLLING = [*ROLLING, "--yes", "--users", "1", *CALM]


@pytest.mark.parametrize("leave", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_each_server_votes_again_before_the_next_one_stops(tmp_path, leave):
    with (
        stoppable_consul_cluster({"leave_on_terminate": leave, "rejoin_after_leave": True}) as cluster,
        services(tmp_path / "services", cluster.servers) as service,
    ):
        for server in cluster.servers:  # the first one knows no peers of its own
            joins = " ".join(f"-retry-join 127.0.0.1:{one.gossip_port}" for one in cluster.servers)
            script = service.parent / f"{server.name}.sh"
            script.write_text(f"{script.read_text().strip()} {joins}\n")
        restart = ["--allow-faults", "--restart-cmd", f"{service} start {{member}}"]
        document = hosted_document([*LIGHT_ROLLING, *cluster.flags, *restart], tmp_path)
        servers = cluster.http.get(f"{cluster.urls[0]}/v1/operator/raft/configuration").json()["Servers"]
    assert_rolled(document)
    assert [server["Voter"] for server in servers] == [True] * 3


def test_it_halts_when_a_server_does_not_return(tmp_path):
    with stoppable_consul_cluster() as cluster, services(tmp_path / "services", cluster.servers) as service:
        commands = ["--stop-cmd", f"{service} stop {{member}}", "--restart-cmd", "true {member}", "--wait", "5"]
        document = hosted_document([*LIGHT_ROLLING, *cluster.flags, *commands], tmp_path, exit_code=4)
    assert len((service.parent / "calls").read_text().splitlines()) == 1
    assert document["rolling_restart"]["restarted"] == 0
    assert "(to restart it, run: true)" in document["reasons"][0]["text"]
