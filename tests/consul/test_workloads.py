"""A workload file on real Consul."""

import pytest

from tests.support.light_runs import CALM
from tests.support.workloads import ON_EVERY_SYSTEM, run_without_failures

pytestmark = pytest.mark.consul


def test_every_operation_succeeds_and_no_key_is_left(consul, tmp_path):
    before = consul.keys()
    run_without_failures(tmp_path, (*ON_EVERY_SYSTEM, "cas"), "--duration", "1s", *CALM, *consul.flags)
    assert consul.keys() == before
