"""Vault's own refusals: a rate limit quota, a token that ends during a run, and secrets that expire."""

import json
import re

import pytest

from tests.support.hosted_program import hosted
from tests.support.vault import vault_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.vault
RUN = ["--headless", "--json", "--poll-timeout", "5s", "--scenario", "write-1u"]


@pytest.fixture(scope="module")
def vault():
    with vault_cluster(1) as cluster:
        yield cluster


def row_without_incidents(program):
    (row,) = json.loads(program.printed())["scenarios"]
    assert (row["elections"], row["outages"]) == ([], []), program.said()
    return row


@pytest.mark.alone  # on a busy machine this burst can slow writes enough to count as downtime
def test_a_run_that_starts_under_a_quota_and_exceeds_it_loses_no_leader_and_leaves_nothing(vault, tmp_path):
    arguments = [*RUN, "--rate", "300", "--duration", "1s", "--verify", "off", *vault.flags]
    vault.call(vault.leader(), "PUT", "sys/quotas/rate-limit/all", {"rate": 100})
    try:
        with hosted(arguments, tmp_path, CONFMAN_BENCH_API_KEY=vault.token) as program:
            code = program.wait_end()
    finally:
        vault.call(vault.leader(), "DELETE", "sys/quotas/rate-limit/all")
    assert (code, vault.secrets()) == (0, ["mine", "mine"])
    row = row_without_incidents(program)
    assert row["failures_by_cause"]["throttled"] == row["failures"] > 0


@pytest.mark.alone  # on a busy machine a slow write can count as downtime
def test_the_end_of_a_token_is_warned_of_and_is_no_downtime(tmp_path):
    """On its own server, because the run can't remove its secrets."""
    with vault_cluster(1) as vault:
        created = vault.call(vault.leader(), "POST", "auth/token/create", {"policies": ["bench"], "ttl": "10m"})
        token = created["auth"]["client_token"]
        with hosted([*RUN, "--duration", "20m", *vault.flags], tmp_path, CONFMAN_BENCH_API_KEY=token) as program:
            program.wait_said(" started")
            vault.call(vault.leader(), "POST", "auth/token/revoke", {"token": token})
            wait_for(lambda: len(re.findall(r"\b[1-9][\d,]* failed|denied:", program.said())) >= 2, program.said)
    assert row_without_incidents(program)["failures_by_cause"]["denied"] > 0
    assert re.search(r"the token expires in \d+ s, and the load alone takes 1200 s", program.said())
    assert "stay on the cluster" in program.said()


def test_secrets_that_the_mount_deletes_after_a_time_are_not_lost(vault, tmp_path):
    arguments = [*RUN, "--poll-alert", "250ms", "--duration", "3s", *vault.flags]
    vault.call(vault.leader(), "POST", "secret/config", {"delete_version_after": "1s"})
    try:
        with hosted(arguments, tmp_path, CONFMAN_BENCH_API_KEY=vault.token) as program:
            row = program.scenario(exit_code=11)
    finally:
        vault.call(vault.leader(), "POST", "secret/config", {"delete_version_after": "0s"})
    assert row["verification"]["lost"] == 0, program.said()
    assert "delete_version_after" in json.dumps(row["reasons"])
