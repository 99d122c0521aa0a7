"""Three real Vault servers behind one address."""

import json

import pytest

from tests.support.balancer import balancer
from tests.support.health import events_of
from tests.support.program import StartedProgram, run
from tests.support.vault import vault_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.vault
PATIENT = ["--poll-timeout", "2s"]


@pytest.fixture(scope="module")
def vault():
    with vault_cluster() as cluster:
        yield cluster


def test_a_step_down_behind_a_balancer_is_no_lost_quorum(vault, tmp_path):
    active = vault.leader()
    with balancer([server.url for server in vault.servers], lambda url: url == active.url) as url:
        watch = StartedProgram(
            ["watch", "--json", *PATIENT, "--nodes", url], tmp_path, CONFMAN_BENCH_API_KEY=vault.token
        )
        try:
            wait_for(lambda: events_of(watch, "health"), watch.said)
            vault.call(old := active, "PUT", "sys/step-down")
            active = vault.leader([server for server in vault.servers if server is not old])
            wait_for(lambda: events_of(watch, "election"), watch.said)
        finally:
            watch.process.terminate()
            watch.wait_end()
    assert {election["cause"] for election in events_of(watch, "election")} <= {"unknown", None}


def test_a_sealed_server_behind_a_balancer_is_degraded(vault, tmp_path):
    sealed = vault.seal_leader()
    try:
        with balancer([server.url for server in vault.servers]) as url:
            done = run(["status", "--json", *PATIENT, "--nodes", url], tmp_path, CONFMAN_BENCH_API_KEY=vault.token)
    finally:
        vault.unseal(sealed)
    status = json.loads(done.stdout)
    findings = {finding["kind"]: finding for finding in status["findings"]}
    assert (done.returncode, status["health"], "balancer" in findings) == (14, "degraded", True)
    assert findings["member_not_ready"]["text"].endswith("is not ready (sealed)")
    assert findings["member_not_ready"]["advice"].startswith("Unseal it")
