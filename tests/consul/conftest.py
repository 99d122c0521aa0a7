import pytest

from tests.support.consul import PROMETHEUS, consul_cluster


@pytest.fixture(scope="session")
def consul():
    """Three servers with metrics, shared by the tests that inject no fault."""
    with consul_cluster(config=PROMETHEUS) as cluster:
        yield cluster
