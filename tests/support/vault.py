"""Real Vault servers with Raft storage on free loopback ports, from the `vault` on the PATH."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import httpx

from tests.support.needed_programs import need
from tests.support.server_folder import server_folder
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

MOUNTS = {"secret": "2", "old": "1"}
"""The KV version of each mount."""
POLICY = """
path "secret/data/bench-*" { capabilities = ["create", "read", "update"] }
path "secret/metadata/bench-*" { capabilities = ["list", "delete"] }
path "old/bench-*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "sys/storage/raft/configuration" { capabilities = ["read"] }
path "sys/ha-status" { capabilities = ["read"] }
"""
"""All that the benchmark's token may do, so a request for any other secret would fail."""


class Server:
    def __init__(self, name: str, folder: Path) -> None:
        port, cluster_port = server_port(), server_port()
        self.url = f"http://127.0.0.1:{port}"
        self.cluster_port = cluster_port
        self.log = folder / f"{name}.log"
        (folder / name).mkdir()
        raft = {"path": str(folder / name), "node_id": name, "performance_multiplier": "2"}
        listener = {"address": f"127.0.0.1:{port}", "cluster_address": f"127.0.0.1:{cluster_port}", "tls_disable": True}
        self._config: dict = {
            "storage": {"raft": {**raft, "autopilot_reconcile_interval": "1s", "autopilot_update_interval": "1s"}},
            "listener": [{"tcp": listener}],
            "api_addr": self.url,
            "cluster_addr": f"https://127.0.0.1:{cluster_port}",
            "disable_mlock": True,
        }
        self._start()

    def restart(self, cluster_port: int) -> None:
        """Start the server anew, sealed, with this port for Raft."""
        self.process.terminate()
        self.process.wait()
        self._config["listener"][0]["tcp"]["cluster_address"] = f"127.0.0.1:{cluster_port}"
        self._config["cluster_addr"] = f"https://127.0.0.1:{cluster_port}"
        self._start()

    def _start(self) -> None:
        (file := self.log.with_suffix(".json")).write_text(json.dumps(self._config))
        with self.log.open("a") as log:
            command = ["vault", "server", "-config", str(file)]
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


class VaultCluster:
    def __init__(self, http: httpx.Client) -> None:
        self.servers: list[Server] = []
        self.token = ""
        """Has only `POLICY`."""
        self._http = http
        self._unseal_key = ""

    @property
    def urls(self) -> list[str]:
        return [server.url for server in self.servers]

    @property
    def root_token(self) -> str:
        return self._http.headers["X-Vault-Token"]

    @property
    def flags(self) -> list[str]:
        return ["--nodes", ",".join(self.urls)]

    def call(self, server: Server, method: str, path: str, body: object = None) -> dict:
        """Send a request with the root token until it succeeds or finds nothing."""

        def attempt() -> list[dict]:
            with suppress(httpx.HTTPError):
                response = self._http.request(method, f"{server.url}/v1/{path}", json=body)
                if response.is_success or (response.status_code == 404 and not response.json().get("errors")):
                    return [response.json() if response.content else {}]
            return []

        return wait_for(attempt, lambda: f"{method} {path}: {server.log.read_text()[-1500:]}")[0]

    def initialize(self) -> None:
        first, *others = self.servers
        secrets = self.call(first, "PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        self._unseal_key, self._http.headers["X-Vault-Token"] = secrets["keys"][0], secrets["root_token"]
        self.unseal(first)
        self.call(first, "POST", "sys/storage/raft/autopilot/configuration", {"server_stabilization_time": "1s"})
        for server in others:
            self.call(server, "POST", "sys/storage/raft/join", {"leader_api_addr": first.url})
            self.unseal(server)
        for mount, version in MOUNTS.items():
            self.call(first, "POST", f"sys/mounts/{mount}", {"type": "kv", "options": {"version": version}})
        self.call(first, "POST", "secret/data/mine", {"data": {"password": "not the benchmark's"}})
        self.call(first, "POST", "old/mine", {"password": "not the benchmark's"})
        self.call(first, "PUT", "sys/policies/acl/bench", {"policy": POLICY})
        self.token = self.call(first, "POST", "auth/token/create", {"policies": ["bench"]})["auth"]["client_token"]
        self.wait_ready()

    def unseal(self, server: Server) -> None:
        self.call(server, "PUT", "sys/unseal", {"key": self._unseal_key})

    def seal_leader(self) -> Server:
        """Only the active server can be sealed. Returns it once another one is active."""
        sealed = self.leader()
        self.call(sealed, "PUT", "sys/seal")
        self.leader([server for server in self.servers if server is not sealed])
        return sealed

    def leader(self, among: list[Server] | None = None) -> Server:
        servers = among or self.servers

        def agreed() -> Server | None:
            named = {self.call(server, "GET", "sys/leader")["leader_address"] for server in servers}
            return next((server for server in servers if named == {server.url}), None)

        def with_logs() -> str:
            return "\n\n".join(["all servers naming one leader", *(each.log.read_text()[-1500:] for each in servers)])

        return wait_for(agreed, with_logs)

    def wait_ready(self) -> None:
        def all_vote() -> bool:
            listed = self.call(self.leader(), "GET", "sys/storage/raft/configuration")["data"]["config"]["servers"]
            return sum(server["voter"] for server in listed) == len(self.servers)

        wait_for(all_vote, "a vote for each server")

    def secrets(self) -> list[str]:
        """The secrets and folders at the top of both mounts."""
        listings = (self.call(self.leader(), "LIST", path) for path in ("secret/metadata/", "old/"))
        return [key for listing in listings for key in listing["data"]["keys"]]


@contextmanager
def vault_cluster(servers: int = 3) -> Iterator[VaultCluster]:
    """An unsealed cluster with `MOUNTS`, each of which holds the secret ``mine``."""
    need("vault")
    with server_folder("vault-") as folder, httpx.Client(timeout=60, trust_env=False) as http:
        cluster = VaultCluster(http)
        try:
            for number in range(1, servers + 1):
                cluster.servers.append(Server(f"n{number}", Path(folder)))
            cluster.initialize()
            yield cluster
        finally:
            for server in cluster.servers:
                server.process.kill()
                server.process.wait()
