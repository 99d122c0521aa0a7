"""The whole program against nodes that send its requests elsewhere: the key stays, and nothing counts as served."""

import json

import pytest

from tests.support.hostile_servers import HostileServer, honest
from tests.support.lying_servers import LyingCluster, Whole

pytestmark = pytest.mark.heavy


def _unchanged(*_):
    """All writes are as they should be."""


class Elsewhere(Whole):
    """Redirects each read of an entry."""

    def __init__(self, to):
        super().__init__(_unchanged)
        self.to = to

    async def _answer(self, node, method, path, body):
        if method == "GET" and path.startswith("/api/v1/namespaces/bench-small-") and "/config/" in path:
            return 302, None, f"{self.to}{path}"
        return await super()._answer(node, method, path, body)


@pytest.mark.parametrize("workers", ["0", "1"])
def test_reads_that_are_sent_elsewhere_are_failures_and_the_key_stays(workers, run_here):
    with HostileServer(honest) as foreign, LyingCluster(_unchanged, Elsewhere(foreign.url)) as cluster:
        arguments = ["--headless", "--json", "--nodes", cluster.nodes, "--scenario", "read-10u", "--duration", "1"]
        ended = run_here([*arguments, "--rate", "20", "--workers", workers])
    (scenario,) = json.loads(ended.stdout)["scenarios"]
    assert scenario["requests"] == scenario["failures_by_cause"]["redirected_away"] > 0
    assert list(scenario["error_texts"]) == [f"redirected away: 302 to {foreign.url}"]
    assert foreign.asked == []
    assert ended.returncode == 1, "no successful request"
