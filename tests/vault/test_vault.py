"""Three real Vault servers, used with a token that may touch only ``bench-`` paths."""

import json

import pytest

from tests.support.health import events_of
from tests.support.program import SUITE, StartedProgram, run
from tests.support.vault import vault_cluster
from tests.support.waiting import wait_for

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
    return run([*arguments.split(), *vault.flags], folder, timeout_s=240, CONFMAN_BENCH_API_KEY=vault.token)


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
    assert json.loads(run(["status", "--json", *vault.flags], tmp_path).stdout)["health"] != "healthy"


@pytest.mark.parametrize(
    "options", ["", pytest.param("--system vault --system-option mount=old", marks=pytest.mark.slow)], ids=["v2", "v1"]
)
def test_the_default_scenarios_fail_nothing_and_lose_nothing(vault, tmp_path, options):
    rows = document(vault, tmp_path, f"--headless --duration 1s {options}")["scenarios"]
    assert {row["name"]: row["failures"] for row in rows} == dict.fromkeys(SUITE, 0)
    for row in rows:
        assert row["requests"] > 0
        if not row["name"].startswith("read"):
            assert row["verification"]["checked"] >= row["writes_ok"] > 0
            assert row["verification"]["lost"] == 0


def test_compare_and_swap_needs_version_2(vault, tmp_path):
    result = document(vault, tmp_path, "--headless --scenario cas-10u --duration 1s")
    (counters,) = (one for one in result["scenarios"][0]["findings"] if one["check"] == "counters")
    assert (result["scenarios"][0]["failures"], counters["status"]) == (0, "passed")
    assert program(vault, tmp_path, "--headless --scenario cas-10u --system-option mount=old").returncode == 2


def test_clean_removes_what_a_run_left(vault, tmp_path):
    document(vault, tmp_path, "--headless --scenario read-1u --duration 1s --no-cleanup")
    assert "bench-small-000/" in vault.secrets()
    assert program(vault, tmp_path, "clean --yes").returncode == 0


def test_another_engine_is_refused(vault, tmp_path):
    done = program(vault, tmp_path, "--headless --system-option mount=cubbyhole")
    assert done.returncode == 2
    assert "cubbyhole is not a KV secrets engine" in done.stderr


def test_the_variables_of_vaults_client_are_enough_even_for_one_standby(vault, tmp_path):
    standby = next(server for server in vault.servers if server is not vault.leader())
    done = run(["status", "--json", "--from-env"], tmp_path, VAULT_ADDR=standby.url, VAULT_TOKEN=vault.token)
    assert done.returncode == 0, done.stdout + done.stderr
    status = json.loads(done.stdout)
    assert (status["failure_tolerance"], status["max_failure_tolerance"], len(status["members"])) == (0, 1, 3)


def test_a_mount_that_requires_compare_and_swap_is_refused_with_advice(vault, tmp_path):
    vault.call(vault.leader(), "POST", "secret/config", {"cas_required": True})
    try:
        done = program(vault, tmp_path, "--headless --scenario write-1u --duration 1")
    finally:
        vault.call(vault.leader(), "POST", "secret/config", {"cas_required": False})
    assert done.returncode == 2, done.stderr
    assert "has cas_required" in " ".join(done.stderr.split())


def test_a_requested_step_down_is_not_spurious(vault, tmp_path):
    watch = StartedProgram(["watch", "--json", *vault.flags], tmp_path, CONFMAN_BENCH_API_KEY=vault.token)
    try:
        wait_for(lambda: events_of(watch, "health"), watch.said)
        vault.call(vault.leader(), "PUT", "sys/step-down")
        elections = wait_for(lambda: events_of(watch, "election"), watch.said)
    finally:
        watch.process.terminate()
        watch.wait_end()
    assert elections[-1]["cause"] == "unknown"


@pytest.mark.slow
def test_writes_that_standbys_forwarded_to_a_dying_leader_are_no_phantoms(tmp_path):
    with vault_cluster() as cluster:
        arguments = ["--headless", "--json", "--scenario", "write-stress-10u", "--users", "60", "--duration", "14"]
        load = StartedProgram([*arguments, *cluster.flags], tmp_path, CONFMAN_BENCH_API_KEY=cluster.token)
        try:
            load.wait_said("req/s", 120)
            cluster.leader().process.kill()
            code = load.wait_end(300)
        finally:
            load.process.kill()
    (row,) = json.loads(load.output.read_text())["scenarios"]
    assert (code, row["verification"]["phantom"], row["verification"]["lost"]) == (0, 0, 0)
    assert row["failures"] > 0


@pytest.mark.alone
def test_a_pause_drill_sees_the_election_without_a_term(vault, tmp_path):
    """Two users, because ten make Vault so slow on a busy machine that the downtime can only be guessed."""
    before = vault.leader().url
    drill = document(vault, tmp_path, "drill --fault pause --rounds 1 --users 2 --allow-faults --yes")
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
