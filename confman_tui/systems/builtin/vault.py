"""HashiCorp Vault on Raft storage: the KV secrets engine, versions 1 and 2.

Written as a plug-in, with nothing but the public interface. Vault reports no term, and its standbys don't report their
own IDs, so the leader is named by its API address and members are only counted.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from ipaddress import IPv4Address, IPv6Address, ip_address
from math import inf
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from confman_tui.plugin import (
    FollowerContact,
    Member,
    NodeStatus,
    Outcome,
    Plugin,
    PluginError,
    Request,
    Response,
    Steps,
)

_AUTO = "auto"
_PATH = re.compile(r"(?a)[\w-][\w.-]*(/[\w-][\w.-]*)*")

_UNUSED_KEY = "bench-unused-key"
_CHOOSE_MOUNT = "name a KV secrets engine with --system-option mount=PATH"

_SILENT_AFTER_S = 6.0
"""A standby reports to the active server at least every 5 s."""
_LISTED_FOR_S = 15.0
"""For this long after its last report, a standby stays in ``sys/ha-status``."""
_CUT_OFF_AFTER_S = 12.0
"""Two reports are missing by then."""


class _Address(NamedTuple):
    """A server's address for Raft."""

    host: IPv4Address | IPv6Address | str
    port: int | None

    @classmethod
    def parse(cls, text: str) -> _Address:
        """Parse ``host:port``, as Raft has it, or a URL, as ``sys/ha-status`` has it."""
        parts = urlsplit(text if "://" in text else f"//{text}")
        host = (parts.hostname or "").rstrip(".")
        try:
            return cls(ip_address("127.0.0.1" if host == "localhost" else host), parts.port)
        except ValueError:
            return cls(host, parts.port)

    def may_be(self, other: _Address) -> bool:
        """Return whether only the cluster's name service can tell the two addresses apart."""
        if self.port != other.port:
            return False
        if isinstance(self.host, str) and isinstance(other.host, str):
            return f"{self.host}.".startswith(f"{other.host}.") or f"{other.host}.".startswith(f"{self.host}.")
        return isinstance(self.host, str) or isinstance(other.host, str)


class _Standby(NamedTuple):
    url: str
    advertised: str
    address: _Address
    heard_at: float


def _standbys(nodes: Sequence[Mapping[str, Any]]) -> list[_Standby]:
    """Return the standbys of ``sys/ha-status``. A restarted one is also listed with its last address for a while."""
    shared_urls = {node["api_address"] for node in nodes if node["active_node"]}  # a load balancer's
    listed = [
        _Standby(
            node["api_address"],
            node["cluster_address"].rpartition("://")[2],
            _Address.parse(node["cluster_address"]),
            datetime.fromisoformat(node["last_echo"]).timestamp(),
        )
        for node in nodes
        if not node["active_node"]
    ]
    listed.sort(key=lambda standby: standby.heard_at)
    latest = {standby.address if standby.url in shared_urls else standby.url: standby for standby in listed}
    return list(latest.values())


def _contacts(standbys: Sequence[_Standby], servers: Sequence[Mapping[str, Any]]) -> Iterator[FollowerContact]:
    """Yield the standbys of which the Raft configuration (``servers``) is known to have the right or a wrong address.

    A standby at an unknown address has moved if one of Raft's addresses has fallen silent. Otherwise it was removed, or
    has moved back. While it is too early to tell, the standbys that it may have replaced are left out."""
    known = {_Address.parse(server["address"]) for server in servers}
    expected = {_Address.parse(server["address"]) for server in servers if not server["leader"]}
    heard_at = {standby.address: standby.heard_at for standby in standbys}
    replaced_until = -inf
    for stranger in (standby for standby in standbys if standby.address not in known):
        silent_until = stranger.heard_at - _SILENT_AFTER_S
        silent = [address for address in expected if heard_at.get(address, -inf) <= silent_until]
        replaced_until = max(replaced_until, silent_until if silent else stranger.heard_at)
        if silent and not any(map(stranger.address.may_be, silent)):
            problem = f"its cluster address {stranger.advertised} is not in the Raft configuration"
            yield FollowerContact(url=stranger.url, problem=problem)
    for standby in standbys:
        if standby.address in expected and standby.heard_at > replaced_until:
            yield FollowerContact(url=standby.url)


def _unheard(
    standbys: Sequence[_Standby], servers: Sequence[Mapping[str, Any]], active_since: float, now: float
) -> Iterator[FollowerContact]:
    """Yield the voters that have long not reported. A standby of OpenBao that is cut off shows nothing else on a quiet
    cluster: it still names the active server, and serves reads from its own data."""
    by_address = {standby.address: standby for standby in standbys}
    if not by_address.keys() <= {_Address.parse(server["address"]) for server in servers}:
        return  # the silent one may have moved, or may only spell its address in another way
    for server in servers:
        standby = by_address.get(_Address.parse(server["address"]))
        silent_s = now - (active_since if standby is None else standby.heard_at)
        if server["voter"] and not server["leader"] and silent_s > _CUT_OFF_AFTER_S:
            problem = f"the active server has not heard from it for over {_CUT_OFF_AFTER_S:g} s"
            url = server["address"] if standby is None else standby.url
            if standby is None:  # it is no longer listed, so its last report may be much later than `active_since`
                silent_s = min(silent_s, _LISTED_FOR_S)
            yield FollowerContact(url=url, problem=problem, problem_s=silent_s - _SILENT_AFTER_S)


def _why_sealed(seal_status: Mapping[str, Any]) -> str:
    """Return the state of a server that calls itself sealed, which it also does when unsealing can't help."""
    if seal_status.get("removed_from_cluster"):
        return "removed from the cluster"
    return "not initialized" if seal_status.get("initialized") is False else "sealed"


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
        "not initialized": "join it with `vault operator raft join`, or, if there is no cluster yet, run "
        "`vault operator init` on one server",
        "removed from the cluster": "leave it out of --nodes, or join a new server in its place",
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
        if self._version == _AUTO:  # the mount was not found
            no_mount = f"Vault has no mount {self._mount}/: {_CHOOSE_MOUNT}"
            self.advice = {**self.advice, "no handler for route": no_mount}

    def headers(self, secret: str) -> Mapping[str, str]:
        return {"X-Vault-Token": secret}

    def setup(self, writing: bool) -> Steps[Mapping[str, str]]:
        """Detect the mount's KV version, and refuse other engines, in which a write could mean anything.

        A missing mount is an error only if the command writes, because a cluster can be monitored without the mount.
        Even then it is no error here if the token lacks our policy: that token is denied later. In both cases the
        returned version is ``auto``, by which `__init__` and `outcome` know that the mount was not found.
        """
        response = yield Request("GET", f"/v1/sys/internal/ui/mounts/{self._mount}", headers=self._in_namespace)
        if self.outcome(response) is Outcome.MISSING:
            if writing and (text := (yield from self._missing_mount_text())):
                raise PluginError(text)
            return {"version": _AUTO}
        found = response.json()["data"]
        # For a path within a mount, such as secret/team, Vault describes the mount that contains it.
        if found["type"] not in ("kv", "generic") or found["path"] != f"{self._mount}/":
            raise PluginError(f"{self._mount} is not a KV secrets engine: name one with --system-option mount=PATH")
        version = (found["options"] or {}).get("version") or "1"
        if self._version not in (_AUTO, version):
            raise PluginError(f"{self._mount} is KV version {version}, not {self._version}")
        return {"version": version}

    def _missing_mount_text(self) -> Steps[str]:
        """Return the error text for a missing mount, or "" if the token lacks our policy. Such a token sees no mount
        even if there is one, and its requests are denied later."""
        response = yield Request("GET", "/v1/sys/internal/ui/mounts", headers=self._in_namespace)
        mounts = response.json().get("data", {}).get("secret", {})
        visible = ", ".join(sorted(path for path, mount in mounts.items() if mount["type"] == "kv"))
        if visible:
            return f"Vault has no mount {self._mount}/ that this token can see: {_CHOOSE_MOUNT} (it sees {visible})"
        # Vault checks the token's policy first, and only then looks for the mount.
        folder = self._mount if self._version == "1" else f"{self._mount}/data"
        response = yield Request("GET", f"/v1/{folder}/{_UNUSED_KEY}", headers=self._in_namespace)
        if b"no handler for route" not in response.body:
            return ""
        return f"Vault has no mount {self._mount}/: enable a KV secrets engine there, or {_CHOOSE_MOUNT}"

    def status(self) -> Steps[NodeStatus]:
        response = yield Request("GET", "/v1/sys/leader")
        if response.status == 503 and "Vault is sealed" in response.text:
            seal = (yield Request("GET", "/v1/sys/seal-status")).json()
            return NodeStatus(not_ready=_why_sealed(seal))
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

    def follower_contacts(self) -> Steps[Sequence[FollowerContact]]:
        """Compare the standbys' addresses with Raft's, which Vault does not update, and find those that are silent."""
        response = yield Request("GET", "/v1/sys/ha-status")
        if response.status == 404:
            raise PluginError("this Vault has no sys/ha-status")
        standbys = _standbys(response.json()["nodes"])
        servers = (yield Request("GET", "/v1/sys/storage/raft/configuration")).json()["data"]["config"]["servers"]
        active = (yield Request("GET", "/v1/sys/leader")).json()
        now = (yield Request("GET", "/v1/sys/health?standbyok=true")).json()["server_time_utc"]
        active_since = datetime.fromisoformat(active["active_time"]).timestamp() if active.get("is_self") else now
        unheard = list(_unheard(standbys, servers, active_since, now))
        if unheard:
            standbys = [standby for standby in standbys if now - standby.heard_at <= _CUT_OFF_AFTER_S]
        return [*unheard, *_contacts(standbys, servers)]

    def token_ttl(self) -> Steps[float | None]:
        response = yield Request("GET", "/v1/auth/token/lookup-self", headers=self._in_namespace)
        return None if response.status == 404 else response.json()["data"]["ttl"] or None

    def put(self, key: str, value: str) -> Request:
        secret = {"value": value}
        return self._request("POST", "data", key, json={"data": secret} if self._version == "2" else secret)

    def get(self, key: str) -> Steps[str]:
        secret = (yield self._request("GET", "data", key)).json()["data"]
        return str((secret["data"] if self._version == "2" else secret)["value"])

    def has_expired(self, key: str) -> Steps[bool]:
        """Read the secret again. After ``delete_version_after`` it is missing, but the response has its metadata."""
        response = yield self._request("GET", "data", key)
        metadata = (response.json().get("data") or {}).get("metadata") or {}
        return response.status == 404 and bool(metadata.get("deletion_time"))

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
        if response.status == 403 and b"preflight capability check" in response.body:
            # The token is valid, and the mount is missing or hidden from it. Even a root token gets this response.
            return Outcome.MISSING
        if response.status == 404 and b"no handler for route" in response.body:
            if _UNUSED_KEY in response.text:  # `setup` is looking for the mount
                return Outcome.MISSING
            # Once the mount was found, this comes from a server that is stepping down and has unloaded its mounts.
            return Outcome.REJECTED if self._version == _AUTO else Outcome.UNAVAILABLE
        return super().outcome(response)

    def _request(self, method: str, version_2_folder: str, key: str, json: object = None) -> Request:
        """Return a request for a secret. KV version 2 puts ``data`` or ``metadata`` between the mount and the key."""
        folder = f"{self._mount}/{version_2_folder}" if self._version == "2" else self._mount
        return Request(method, f"/v1/{folder}/{key}", json=json, headers=self._in_namespace)
