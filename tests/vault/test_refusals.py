"""Vault's own refusals: a rate limit quota, a token that ends during a run, and secrets that expire."""

import json
import re

import pytest

from tests.support.program import StartedProgram
from tests.support.vault import vault_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.vault
RUN = ["--headless", "--json", "--poll-timeout", "5s", "--scenario", "write-1u"]


@pytest.fixture(scope="module")
def vault():
    with vault_cluster() as cluster:
        yield cluster


def finish(program):
    try:
        code = program.wait_end(240)
    finally:
        program.process.kill()
    (row,) = json.loads(program.output.read_text())["scenarios"]
    assert (row["elections"], row["outages"]) == ([], []), program.said()
    return code, row


@pytest.mark.alone  # on a busy machine this burst can slow writes enough to count as downtime
def test_a_run_that_starts_under_a_quota_and_exceeds_it_loses_no_leader_and_leaves_nothing(vault, tmp_path):
    vault.call(vault.leader(), "PUT", "sys/quotas/rate-limit/all", {"rate": 100})
    try:
        arguments = [*RUN, "--rate", "300", "--duration", "1s", "--verify", "off", *vault.flags]
        code, row = finish(StartedProgram(arguments, tmp_path, CONFMAN_BENCH_API_KEY=vault.token))
    finally:
        vault.call(vault.leader(), "DELETE", "sys/quotas/rate-limit/all")
    assert (code, vault.secrets()) == (0, ["mine", "mine"])
    assert row["failures_by_cause"]["throttled"] == row["failures"] > 0


@pytest.mark.alone
def test_the_end_of_a_token_is_warned_of_and_is_no_downtime(vault, tmp_path):
    token = vault.call(vault.leader(), "POST", "auth/token/create", {"policies": ["bench"], "ttl": "10m"})
    token = token["auth"]["client_token"]
    arguments = [*RUN, "--duration", "20m", *vault.flags]
    program = StartedProgram(arguments, tmp_path, CONFMAN_BENCH_API_KEY=token)
    try:
        program.wait_said(" started")
        vault.call(vault.leader(), "POST", "auth/token/revoke", {"token": token})
        wait_for(lambda: len(re.findall(r"\b[1-9][\d,]* failed|denied:", program.said())) >= 2, program.said)
    finally:
        program.process.terminate()
    _, row = finish(program)
    assert re.search(r"the token expires in \d+ s, and the load alone takes 1200 s", program.said())
    assert row["failures_by_cause"]["denied"] > 0
    assert "stay on the cluster" in program.said()


def test_secrets_that_the_mount_deletes_after_a_time_are_not_lost(vault, tmp_path):
    vault.call(vault.leader(), "POST", "secret/config", {"delete_version_after": "3s"})
    try:
        program = StartedProgram([*RUN, "--duration", "6s", *vault.flags], tmp_path, CONFMAN_BENCH_API_KEY=vault.token)
        code = program.wait_end(240)
    finally:
        program.process.kill()
        vault.call(vault.leader(), "POST", "secret/config", {"delete_version_after": "0s"})
    (row,) = json.loads(program.output.read_text())["scenarios"]
    assert (code, row["verification"]["lost"]) == (11, 0), program.said()
    assert "delete_version_after" in json.dumps(row["reasons"])
