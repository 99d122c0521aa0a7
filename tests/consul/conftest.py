import pytest

from tests.support.consul import PROMETHEUS, STEADY, consul_cluster


@pytest.fixture(scope="module")
def consul():
    """Three servers with metrics, shared by a file's tests that inject no fault."""
    with consul_cluster(config={**PROMETHEUS, **STEADY}) as cluster:
        yield cluster
