import pytest

from tests.support.consul import PROMETHEUS, consul_cluster


@pytest.fixture(scope="session")
def consul():
    """Three servers with metrics, shared by the tests that inject no fault. Their leader outlasts a busy machine."""
    with consul_cluster(config={**PROMETHEUS, "performance": {"raft_multiplier": 3}}) as cluster:
        yield cluster
