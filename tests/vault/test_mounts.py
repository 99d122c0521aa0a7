"""The mounts of one real Vault server, used with a token that may touch only ``bench-`` paths."""

import json

import pytest

from tests.support.hosted_program import run_hosted
from tests.support.light_runs import BRIEF_RUN
from tests.support.vault import vault_cluster

pytestmark = pytest.mark.vault
RUN = " ".join(BRIEF_RUN)


@pytest.fixture(scope="module")
def server():
    with vault_cluster(1) as cluster:
        yield cluster


@pytest.fixture
def vault(server):
    yield server
    assert server.secrets() == ["mine", "mine"]


def program(vault, folder, arguments):
    return run_hosted([*arguments.split(), *vault.flags], folder, CONFMAN_BENCH_API_KEY=vault.token)


def scenario(vault, folder, arguments):
    done = program(vault, folder, f"{RUN} --json {arguments}")
    assert done.returncode == 0, done.stdout + done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    return row


def test_a_mount_of_version_1_is_read_and_written_and_loses_nothing(vault, tmp_path):
    row = scenario(vault, tmp_path, "--scenario mixed-10u --system vault --system-option mount=old")
    assert (row["failures"], row["verification"]["lost"]) == (0, 0)
    assert row["reads_ok"] > 0
    assert row["verification"]["checked"] >= row["writes_ok"] > 0


def test_compare_and_swap_needs_version_2(vault, tmp_path):
    row = scenario(vault, tmp_path, "--scenario cas-10u")
    (counters,) = (finding for finding in row["findings"] if finding["check"] == "counters")
    assert (row["failures"], counters["status"]) == (0, "passed")
    assert program(vault, tmp_path, f"{RUN} --scenario cas-10u --system-option mount=old").returncode == 2


def test_clean_removes_what_a_run_left(vault, tmp_path):
    scenario(vault, tmp_path, "--scenario write-1u --no-cleanup")
    assert "bench-small-000/" in vault.secrets()
    assert program(vault, tmp_path, "clean --yes").returncode == 0


def test_another_engine_is_refused(vault, tmp_path):
    done = program(vault, tmp_path, "--headless --system-option mount=cubbyhole")
    assert done.returncode == 2
    assert "cubbyhole is not a KV secrets engine" in done.stderr


def test_a_mount_that_requires_compare_and_swap_is_refused_with_advice(vault, tmp_path):
    vault.call(vault.leader(), "POST", "secret/config", {"cas_required": True})
    try:
        done = program(vault, tmp_path, "--headless --scenario write-1u --duration 1")
    finally:
        vault.call(vault.leader(), "POST", "secret/config", {"cas_required": False})
    assert done.returncode == 2, done.stderr
    assert "has cas_required" in " ".join(done.stderr.split())
