"""Three real Vault servers, used with a token that may touch only ``bench-`` paths."""

import json

import pytest

from tests.support.fault_runs import document_of
from tests.support.hosted_program import hosted, hosted_status, hosted_watch, run_hosted
from tests.support.light_runs import BRIEF_RUN
from tests.support.program import SUITE, run
from tests.support.vault import vault_cluster

pytestmark = pytest.mark.vault


@pytest.fixture(scope="module")
def servers():
    with vault_cluster() as cluster:
        yield cluster


@pytest.fixture
def vault(servers):
    servers.wait_ready()
    yield servers
    assert servers.secrets() == ["mine", "mine"]


def program(vault, folder, arguments):
    return run_hosted([*arguments.split(), *vault.flags], folder, CONFMAN_BENCH_API_KEY=vault.token)


def document(vault, folder, arguments):
    done = program(vault, folder, f"{arguments} --json")
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def test_status_detects_vault_and_finds_it_healthy(vault, tmp_path):
    status = document(vault, tmp_path, "status")
    assert (status["health"], status["failure_tolerance"]) == ("healthy", 1)
    assert [one["endpoint"] for one in status["members"] if one["role"] == "leader"] == [vault.leader().url]
    assert all(one["evidence"]["serves"] and one["evidence"]["progresses"] for one in status["members"])
    assert status["system"].startswith("Vault ")


def test_without_a_token_nothing_shows_that_it_is_healthy(vault, tmp_path):
    assert hosted_status(vault.urls, tmp_path)[1]["health"] != "healthy"


def test_the_default_scenarios_fail_nothing_and_lose_nothing(vault, tmp_path):
    """In a process of its own, whose observer is another one and has to load the plug-in and get the token."""
    done = run([*BRIEF_RUN, "--json", *vault.flags], tmp_path, timeout_s=240, CONFMAN_BENCH_API_KEY=vault.token)
    assert done.returncode == 0, done.stdout + done.stderr
    assert vault.token not in done.stdout + done.stderr
    rows = json.loads(done.stdout)["scenarios"]
    assert {row["name"]: row["failures"] for row in rows} == dict.fromkeys(SUITE, 0)
    for row in rows:
        assert row["requests"] > 0
        if not row["name"].startswith("read"):
            assert row["verification"]["checked"] >= row["writes_ok"] > 0
            assert row["verification"]["lost"] == 0


def test_the_variables_of_vaults_client_are_enough_even_for_one_standby(vault, tmp_path):
    standby = next(server for server in vault.servers if server is not vault.leader())
    done = run_hosted(["status", "--json", "--from-env"], tmp_path, VAULT_ADDR=standby.url, VAULT_TOKEN=vault.token)
    assert done.returncode == 0, done.stdout + done.stderr
    status = json.loads(done.stdout)
    assert (status["failure_tolerance"], status["max_failure_tolerance"], len(status["members"])) == (0, 1, 3)


def test_a_requested_step_down_is_not_spurious(vault, tmp_path):
    with hosted_watch(vault.urls, tmp_path, CONFMAN_BENCH_API_KEY=vault.token) as watch:
        vault.call(vault.leader(), "PUT", "sys/step-down")
        election = watch.wait_event("election")
    assert election["cause"] == "unknown"


@pytest.mark.slow
def test_writes_that_standbys_forwarded_to_a_dying_leader_are_no_phantoms(tmp_path):
    """Many users, so that some writes are committed but not acknowledged. tests/clients/test_write_proof.py has the
    rule."""
    arguments = ["--headless", "--json", "--scenario", "write-stress-10u", "--users", "60", "--duration", "14"]
    with (
        vault_cluster() as cluster,
        hosted([*arguments, *cluster.flags], tmp_path, CONFMAN_BENCH_API_KEY=cluster.token) as load,
    ):
        load.wait_said("req/s")
        cluster.leader().process.kill()
        row = load.scenario()
    assert (row["verification"]["phantom"], row["verification"]["lost"]) == (0, 0)
    assert row["failures"] > 0


@pytest.mark.alone
def test_a_pause_drill_sees_the_election_without_a_term(vault, tmp_path):
    """Two users, because ten make Vault so slow on a busy machine that the downtime can only be guessed."""
    before = vault.leader().url
    line = "drill --fault pause --rounds 1 --users 2 --late 0 --allow-faults --yes"
    drill = document_of([*line.split(), *vault.flags], tmp_path, CONFMAN_BENCH_API_KEY=vault.token)
    (round_,) = drill["rounds"]
    assert round_["new_leader"] == vault.leader().url != before
    assert round_["term_after"] is None
    assert round_["without_writes_s"] > 1


def test_a_sealed_server_is_not_ready_for_that_reason(vault, tmp_path):
    sealed = vault.seal_leader()
    try:
        text = program(vault, tmp_path, "status").stdout
    finally:
        vault.unseal(sealed)
    assert text.startswith("degraded")
    assert "not ready" in next(row for row in text.splitlines() if f" {sealed.url.removeprefix('http://')} " in row)
    assert "sealed" in text
