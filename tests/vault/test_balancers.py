"""Three real Vault servers behind one address."""

import pytest

from tests.support.balancer import balancer
from tests.support.hosted_program import hosted_status, hosted_watch
from tests.support.light_runs import PATIENT
from tests.support.vault import vault_cluster

pytestmark = pytest.mark.vault


@pytest.fixture(scope="module")
def vault():
    with vault_cluster() as cluster:
        yield cluster


def test_a_step_down_behind_a_balancer_is_no_lost_quorum(vault, tmp_path):
    active = vault.leader()
    with (
        balancer(vault.urls, lambda url: url == active.url) as url,
        hosted_watch([url], tmp_path, *PATIENT, CONFMAN_BENCH_API_KEY=vault.token) as watch,
    ):
        vault.call(old := active, "PUT", "sys/step-down")
        active = vault.leader([server for server in vault.servers if server is not old])
        watch.wait_event("election")
    assert {election["cause"] for election in watch.events("election")} <= {"unknown", None}


def test_a_sealed_server_behind_a_balancer_is_degraded(vault, tmp_path):
    sealed = vault.seal_leader()
    try:
        with balancer(vault.urls) as url:
            code, status = hosted_status([url], tmp_path, *PATIENT, CONFMAN_BENCH_API_KEY=vault.token)
    finally:
        vault.unseal(sealed)
    findings = {finding["kind"]: finding for finding in status["findings"]}
    assert (code, status["health"], "balancer" in findings) == (14, "degraded", True)
    assert findings["member_not_ready"]["text"].endswith("is not ready (sealed)")
    assert findings["member_not_ready"]["advice"].startswith("Unseal it")
