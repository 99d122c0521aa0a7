"""HashiCorp Vault on Raft storage: the KV secrets engine, versions 1 and 2.

Written as a plug-in, with nothing but the public interface. Vault reports no term, and its standbys don't report their
own IDs, so the leader is named by its API address and members are only counted.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from confman_tui.plugin import Member, NodeStatus, Outcome, Plugin, PluginError, Request, Response, Steps

_AUTO = "auto"
_PATH = re.compile(r"(?a)[\w-][\w.-]*(/[\w-][\w.-]*)*")


class Vault(Plugin):
    """The plug-in for Vault. Each key is a secret with the one field ``value``."""

    name = "Vault"
    ports = (8200,)
    options: Mapping[str, str] = {"mount": "secret", "version": _AUTO, "namespace": ""}
    election_timeout_s = 10.0
    max_value_bytes = 1_024_000  # a Raft entry holds 1 MiB
    forwards_requests = True
    advice: Mapping[str, str] = {
        "check-and-set parameter required": "the mount has cas_required, which rules out plain writes: name another "
        "KV mount with --system-option mount=PATH",
        "sealed": "unseal it with `vault operator unseal`",
    }

    def __init__(self) -> None:
        self._mount = self.options["mount"].strip("/")
        self._version = self.options["version"]
        namespace = self.options["namespace"].strip("/")
        # Only secrets are in a namespace: the leader and the members belong to the root.
        self._in_namespace = {"X-Vault-Namespace": namespace} if namespace else {}
        if namespace and not _PATH.fullmatch(namespace):
            raise PluginError("namespace must be a path such as admin or admin/team")
        if not _PATH.fullmatch(self._mount):
            raise PluginError("mount must be the path of a KV secrets engine, such as secret or team/kv")
        if self._version not in (_AUTO, "1", "2"):
            raise PluginError("version must be 1, 2 or auto")

    def headers(self, secret: str) -> Mapping[str, str]:
        return {"X-Vault-Token": secret}

    def setup(self, writing: bool) -> Steps[Mapping[str, str]]:
        """Detect the mount's KV version, and refuse other engines, in which a write could mean anything."""
        response = yield Request("GET", f"/v1/sys/internal/ui/mounts/{self._mount}", headers=self._in_namespace)
        found = response.json()["data"]
        if found["type"] not in ("kv", "generic") or found["path"] != f"{self._mount}/":
            raise PluginError(f"{self._mount} is no KV secrets engine: name one with --system-option mount=PATH")
        version = (found["options"] or {}).get("version") or "1"
        if self._version not in (_AUTO, version):
            raise PluginError(f"{self._mount} is KV version {version}, not {self._version}")
        return {"version": version}

    def status(self) -> Steps[NodeStatus]:
        response = yield Request("GET", "/v1/sys/leader")
        if response.status == 503 and "Vault is sealed" in response.text:
            return NodeStatus(not_ready="sealed")
        node = response.json()
        if not node["ha_enabled"]:
            raise PluginError("high availability is off; only Vault with Raft storage is supported")
        seal = (yield Request("GET", "/v1/sys/seal-status", cached=True)).json()
        return NodeStatus(
            leader=node.get("leader_address"),
            is_leader=node.get("is_self", False),
            commit_index=node.get("raft_committed_index"),
            applied_index=node.get("raft_applied_index"),
            version=seal["version"],
            cluster_id=seal.get("cluster_id", ""),
        )

    def members(self) -> Steps[Sequence[Member]]:
        response = yield Request("GET", "/v1/sys/storage/raft/configuration")
        if response.status == 404:
            storage = (yield Request("GET", "/v1/sys/seal-status")).json().get("storage_type", "other")
            raise PluginError(
                f"Vault on {storage} storage has no Raft of its own; status, watch and runs work, "
                "but for the quorum and for faults, give the storage's servers as --nodes"
            )
        return [Member(voter=server["voter"]) for server in response.json()["data"]["config"]["servers"]]

    def token_ttl(self) -> Steps[float | None]:
        response = yield Request("GET", "/v1/auth/token/lookup-self", headers=self._in_namespace)
        return None if response.status == 404 else response.json()["data"]["ttl"] or None

    def put(self, key: str, value: str) -> Request:
        secret = {"value": value}
        return self._request("POST", "data", key, json={"data": secret} if self._version == "2" else secret)

    def get(self, key: str) -> Steps[str]:
        secret = (yield self._request("GET", "data", key)).json()["data"]
        return str((secret["data"] if self._version == "2" else secret)["value"])

    def delete(self, key: str) -> Request:
        # Deleting a version 2 secret under data/ would only hide its latest version.
        return self._request("DELETE", "metadata", key)

    def keys(self, prefix: str) -> Steps[Sequence[str]]:
        response = yield self._request("GET", "metadata", f"{prefix}?list=true")
        return [] if response.status == 404 else list(response.json()["data"]["keys"])

    def supports(self, method: str) -> bool:
        """Return whether the plug-in method with this name can be used; `swap` needs KV version 2."""
        return self._version == "2" if method == "swap" else super().supports(method)

    def swap(self, key: str, revision: int, value: str) -> Request:
        """Return a compare-and-swap request: write ``value`` only if the secret's version is ``revision``."""
        return self._request("POST", "data", key, json={"options": {"cas": revision}, "data": {"value": value}})

    def revision(self, response: Response) -> int:
        data = response.json()["data"]
        return int(data.get("metadata", data)["version"])

    def outcome(self, response: Response) -> Outcome:
        if response.status == 400 and b"check-and-set parameter did not match" in response.body:
            return Outcome.CONFLICT
        if response.status == 404 and b"no handler for route" in response.body:
            # Once the mount was found, this comes from a server that is stepping down and has unloaded its mounts.
            return Outcome.REJECTED if self._version == _AUTO else Outcome.UNAVAILABLE
        return super().outcome(response)

    def _request(self, method: str, version_2_folder: str, key: str, json: object = None) -> Request:
        """Return a request for a secret. KV version 2 puts ``data`` or ``metadata`` between the mount and the key."""
        folder = f"{self._mount}/{version_2_folder}" if self._version == "2" else self._mount
        return Request(method, f"/v1/{folder}/{key}", json=json, headers=self._in_namespace)
