"""Real Consul agents on free loopback ports, from the `consul` on the PATH."""

import json
import signal
import subprocess
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx

from tests.support.needed_programs import need
from tests.support.server_folder import server_folder
from tests.support.server_ports import server_port
from tests.support.waiting import DEADLINE_S, wait_for

PROMETHEUS = {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}
"""Configuration that turns on Prometheus metrics, which are off by default."""
STEADY = {"performance": {"raft_multiplier": 3}}
"""Configuration with which a leader outlasts a busy machine, for tests that are not about elections."""

MASTER_TOKEN = str(uuid.uuid4())
ACLS = {
    "primary_datacenter": "dc1",
    "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER_TOKEN}},
}
"""Configuration that denies whatever a token does not allow."""
AGENT_READ = 'agent_prefix "" { policy = "read" }'


class Agent:
    """One server or client agent. It keeps its ports and data across restarts."""

    def __init__(self, name: str, folder: Path, config: dict[str, Any], join: Agent | None) -> None:
        self.name = name
        self.http_port, self.server_port, self.gossip_port = (server_port() for _ in range(3))
        self.url = f"http://127.0.0.1:{self.http_port}"
        self.log = folder / f"{name}.log"
        self.config_file = folder / f"{name}.json"
        ports = {"http": self.http_port, "server": self.server_port, "serf_lan": self.gossip_port}
        defaults = {
            "node_name": name,
            "bind_addr": "127.0.0.1",
            "client_addr": "127.0.0.1",
            "data_dir": str(folder / name),
            "disable_update_check": True,
            "retry_join": [f"127.0.0.1:{(join or self).gossip_port}"],
            "retry_interval": "1s",
            "performance": {"raft_multiplier": 1},
            "autopilot": {"server_stabilization_time": "1s"},
        }
        ports |= {"serf_wan": -1, "dns": -1, "grpc": -1, **config.get("ports", {})}
        self.config_file.write_text(json.dumps({**defaults, **config, "ports": ports}))
        self.start()

    def start(self) -> None:
        with self.log.open("a") as log:
            command = ["consul", "agent", "-config-file", str(self.config_file)]
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.paused = False

    @property
    def running(self) -> bool:
        return self.process.poll() is None and not self.paused

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        """Stop it gracefully, with SIGTERM."""
        self.resume()
        self.process.terminate()
        self.process.wait(DEADLINE_S)

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        self.paused = True

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self.paused = False

    def restart(self) -> None:
        self.kill()
        self.start()

    def would_lose_a_signal(self) -> bool:
        """On a busy machine, Consul 1.7 can leave its start-up's signal handler running, which swallows a SIGTERM.
        It takes signals in turns with the real handler, and answers a SIGHUP with an error."""
        log_start = len(self.log.read_text())

        def new_log() -> str:
            return self.log.read_text()[log_start:]

        for count in (1, 2):
            self.process.send_signal(signal.SIGHUP)
            wait_for(lambda count=count: new_log().count("signal=hangup") >= count, new_log)
        return "cannot reload before agent started" in new_log()


class ConsulCluster:
    """Servers n1, n2, … and client agents c1, c2, …"""

    def __init__(self, folder: Path, config: dict[str, Any], http: httpx.Client) -> None:
        self.servers: list[Agent] = []
        self.clients: list[Agent] = []
        self.http = http
        self._folder = folder
        self._config = config

    @property
    def urls(self) -> list[str]:
        return [server.url for server in self.servers]

    @property
    def flags(self) -> list[str]:
        """The program's flags for this cluster."""
        return ["--system", "consul", "--nodes", ",".join(self.urls)]

    def add_server(self, **config: Any) -> Agent:
        return self._add(self.servers, "n", {"server": True, **config})

    def add_client(self, **config: Any) -> Agent:
        return self._add(self.clients, "c", config)

    def leader(self) -> Agent:
        """Wait until all running agents name the same running leader, and return it."""
        return wait_for(self._agreed_leader, self._log_tails)

    def followers(self) -> list[Agent]:
        leader = self.leader()
        return [server for server in self.servers if server is not leader and server.running]

    def wait_ready(self) -> None:
        """Wait until every running server votes. One that returns has no vote at first."""

        def all_vote() -> bool:
            servers = (self._get(self.leader(), "operator/raft/configuration") or {}).get("Servers", [])
            voters = {server["Node"] for server in servers if server["Voter"]}
            return all(server.name in voters for server in self.servers if server.running)

        wait_for(all_vote, self._log_tails)
        if "acl" in self._config:  # they start to work some time after the first election, on each server by itself
            running = [server for server in self.servers if server.running]
            wait_for(lambda: all(self._get(server, "acl/policies") for server in running), self._log_tails)

    def keys(self, prefix: str = "") -> list[str]:
        response = self.http.get(f"{self.leader().url}/v1/kv/{prefix}?keys&consistent")
        return [] if response.status_code == 404 else list(response.raise_for_status().json())

    def new_token(self, rules: str, **fields: str) -> str:
        """Return a token with only these ACL rules, once every running server knows it."""
        api = f"{self.leader().url}/v1/acl"
        policy = {"Name": uuid.uuid4().hex, "Rules": rules}
        self.http.put(f"{api}/policy", json=policy).raise_for_status()
        created = self.http.put(f"{api}/token", json={"Policies": [{"Name": policy["Name"]}], **fields})
        token = created.raise_for_status().json()
        running = [server for server in self.servers if server.running]
        path = f"acl/token/{token['AccessorID']}?stale"
        wait_for(lambda: all(self._get(server, path) for server in running), self._log_tails)
        return str(token["SecretID"])

    def _add(self, group: list[Agent], letter: str, config: dict[str, Any]) -> Agent:
        join = next((server for server in self.servers if server.running), None)
        group.append(Agent(f"{letter}{len(group) + 1}", self._folder, {**self._config, **config}, join))
        return group[-1]

    def _get(self, agent: Agent, path: str) -> Any:
        try:
            return self.http.get(f"{agent.url}/v1/{path}").raise_for_status().json()
        except httpx.HTTPError:
            return None

    def _agreed_leader(self) -> Agent | None:
        running = [agent for agent in self.servers + self.clients if agent.running]
        named = {self._get(agent, "status/leader") for agent in running}
        return next((agent for agent in running if named == {f"127.0.0.1:{agent.server_port}"}), None)

    def _log_tails(self) -> str:
        return "\n".join(f"{agent.name}: {agent.log.read_text()[-600:]}" for agent in self.servers + self.clients)


@contextmanager
def consul_cluster(
    servers: int = 3, *, clients: int = 0, config: dict[str, Any] | None = None
) -> Iterator[ConsulCluster]:
    """A cluster with a leader. ``config`` is added to every agent's."""
    need("consul")
    headers = {"X-Consul-Token": MASTER_TOKEN} if "acl" in (config or {}) else {}
    with (
        server_folder("consul-") as folder,
        httpx.Client(headers=headers, timeout=10, trust_env=False) as http,
    ):
        cluster = ConsulCluster(Path(folder), config or {}, http)
        try:
            for _ in range(servers):
                cluster.add_server(bootstrap_expect=servers)
            for _ in range(clients):
                cluster.add_client()
            cluster.wait_ready()
            assert all(agent.running for agent in cluster.servers + cluster.clients), cluster._log_tails()
            yield cluster
        finally:
            for agent in cluster.servers + cluster.clients:
                agent.kill()


@contextmanager
def stoppable_consul_cluster(config: dict[str, Any] | None = None) -> Iterator[ConsulCluster]:
    """Three servers that all react to their first SIGTERM."""
    with consul_cluster(config=config) as cluster:
        for server in cluster.servers:
            while server.would_lose_a_signal():
                server.restart()
                cluster.wait_ready()
        yield cluster
