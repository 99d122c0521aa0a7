"""A real standby that comes back with another cluster address."""

import pytest

from tests.support.hosted_program import hosted_status
from tests.support.light_runs import PATIENT
from tests.support.server_ports import server_port
from tests.support.vault import POLICY, vault_cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.vault


def test_it_is_no_working_voter_until_it_is_back_and_the_old_policy_is_told(tmp_path):
    with vault_cluster() as vault:

        def status(token=vault.token):
            return hosted_status(vault.urls, tmp_path, *PATIENT, CONFMAN_BENCH_API_KEY=token)

        leader = vault.leader()
        old_policy = "\n".join(line for line in POLICY.splitlines() if "ha-status" not in line)
        vault.call(leader, "PUT", "sys/policies/acl/old", {"policy": old_policy})
        code, document = status(
            vault.call(leader, "POST", "auth/token/create", {"policies": ["old"]})["auth"]["client_token"]
        )
        assert (code, document["failure_tolerance"]) == (0, 1)
        assert ["sys/ha-status" in finding["text"] for finding in document["findings"]] == [True]

        standby = next(server for server in vault.servers if server is not leader)
        port = server_port()
        standby.restart(port)
        vault.unseal(standby)
        wait_for(lambda: str(port) in str(vault.call(leader, "GET", "sys/ha-status")), "the standby's first report")
        code, document = status()
        assert (code, document["failure_tolerance"]) == (14, 0)
        assert any(f":{port}" in finding["text"] for finding in document["findings"])

        standby.restart(standby.cluster_port)
        vault.unseal(standby)
        wait_for(lambda: status()[1]["failure_tolerance"] == 1, "the standby counting again")
