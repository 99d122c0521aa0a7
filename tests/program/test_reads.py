"""``--reads entry`` with Locust's users, which count redirects. The other choices are in
``tests/session/test_reads.py``."""

import pytest

from tests.support.hosted_program import hosted_document
from tests.support.lying_servers import LyingCluster


@pytest.mark.heavy
def test_with_entry_mixed_writes_go_there_too_and_are_redirected(tmp_path):
    with LyingCluster(lambda *_: None) as cluster:
        cluster.trio.leader = 1
        flags = ["--headless", "--scenario", "mixed-10u", "--duration", "400ms", "--reads", "entry"]
        (outcome,) = hosted_document([*flags, "--nodes", cluster.nodes], tmp_path)["scenarios"]
    (held,) = outcome["by_node"]
    assert (held["node"], outcome["failures"]) == (cluster.trio.urls[0], 0)
    assert outcome["redirected"] == held["writes"] == outcome["writes_ok"] > 0
