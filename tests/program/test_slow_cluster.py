"""A slow server has high latency, not outages."""

import pytest

from tests.support.confman_server import Server
from tests.support.fault_runs import document_of


@pytest.mark.heavy
def test_writes_that_always_take_400_ms_are_no_downtime(tmp_path):
    with Server() as server:
        server.control(delays_s=[0.4])
        flags = ["--headless", "--nodes", server.url, "--scenario", "write-10u", "--duration", "4"]
        (row,) = document_of([*flags, "--verify", "off", "--no-cleanup"], tmp_path)["scenarios"]
    assert row["p50_us"] > 390_000
    assert row["outages"] == []
