"""What Vault's responses mean."""

import json

import pytest

from confman_tui.plugin import PluginError, Response
from confman_tui.systems import SYSTEMS
from confman_tui.systems.builtin.vault import Vault


def result_of(steps, *responses):
    next(steps)
    try:
        for status, body in responses:
            steps.send(Response(status, json.dumps(body).encode()))
    except StopIteration as end:
        return end.value


def test_a_status_has_the_clusters_id():
    leader = {"ha_enabled": True, "is_self": True, "leader_address": "http://a:8200"}
    status = result_of(Vault().status(), (200, leader), (200, {"version": "2.0.1", "cluster_id": "bbd9936f"}))
    assert (status.cluster_id, status.commit_index) == ("bbd9936f", None)


def test_vault_on_consul_storage_has_no_raft_of_its_own():
    with pytest.raises(PluginError, match=r"on consul storage has no Raft of its own; status, watch and runs work"):
        result_of(Vault().members(), (404, {"errors": ["unsupported path"]}), (200, {"storage_type": "consul"}))


def test_the_advice_for_a_sealed_server_is_to_unseal_it():
    vault = SYSTEMS["vault"]
    assert "unseal it" in vault.facts.explain(vault.outcome(503, b'{"errors":["Vault is sealed"]}'))


@pytest.mark.parametrize(("version", "path"), [(1, "/v1/secret/bench/key"), (2, "/v1/secret/metadata/bench/key")])
def test_a_delete_removes_all_versions_of_a_secret(version, path):
    request = SYSTEMS[f"vault?version={version}"].delete("bench", "key")
    assert (request.method, request.path) == ("DELETE", path)
