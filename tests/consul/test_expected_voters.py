"""Real Consul with fewer voters than its servers expect."""

import pytest

from tests.support.consul import STEADY, stoppable_consul_cluster
from tests.support.hosted_program import hosted_status
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul


def test_two_voters_of_an_expected_three_are_degraded(tmp_path):
    with stoppable_consul_cluster({**STEADY, "leave_on_terminate": True}) as cluster:
        gone, follower = cluster.followers()
        gone.stop()
        peers = f"{cluster.leader().url}/v1/status/peers"
        wait_for(lambda: len(cluster.http.get(peers).json()) == 2, "the server's removal")
        code, status = hosted_status([cluster.leader().url, follower.url], tmp_path)
    assert (code, status["health"]) == (14, "degraded")
    assert "only 2 voters, but 3 are configured" in [finding["text"] for finding in status["findings"]]
