"""Three real nodes of each system, as their operator sees them.

They run in a network namespace of their own, so their ports are fixed. Unlike the tests' clusters, they keep the
system's own timeouts, and each node runs in a group of its own, by which `links` tells their connections apart.
"""

import json
import random
import re
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any

import httpx

from tests.support.consul import PROMETHEUS
from tests.support.vault import POLICY
from tests.support.waiting import wait_for

STATUS_TIMEOUT_S = 0.5


class Node:
    process: subprocess.Popen[bytes]

    def __init__(self, number: int, data_folder: Path, log_folder: Path) -> None:
        self.number = number
        self.name = f"n{number}"
        self.group = 7000 + number
        self.port = 21000 + 100 * number
        self.peer_port = self.port + 1
        self.gossip_port = self.port + 2
        self.url = f"http://127.0.0.1:{self.port}"
        self.data = data_folder / self.name
        self.log = log_folder / f"{self.port}.log"

    def count_logged(self, line: str) -> int:
        return self.log.read_bytes().count(line.encode())


class Cluster:
    program: str
    rate = 50
    """Writes per second under load: few enough for several recordings at once."""
    win_line = "election won"
    step_down_line = "failed to contact quorum of nodes, stepping down"

    def __init__(self, data_folder: Path, log_folder: Path, recommended: bool) -> None:
        self.nodes = [Node(number, data_folder, log_folder) for number in (1, 2, 3)]
        self.recommended = recommended
        self.token = ""
        """For the program under test."""
        self.http = httpx.Client(timeout=10, trust_env=False)

    @property
    def timeout_s(self) -> float:
        """A follower gives up its leader after one to two times this."""
        return 1.0 if self.recommended else 5.0

    def command(self, node: Node) -> list[str]:
        raise NotImplementedError

    def leads(self, node: Node) -> bool:
        raise NotImplementedError

    def write(self, node: Node, timeout_s: float = 1.0) -> bool:
        """Write as another client would, and return whether that was acknowledged."""
        raise NotImplementedError

    def leave(self, node: Node) -> None:
        """Take a node out by the system's own means."""
        raise NotImplementedError

    def rejoin(self, node: Node) -> None:
        """Undo `leave`."""
        raise NotImplementedError

    def transfer(self, leader: Node, successor: Node) -> None:
        raise NotImplementedError

    def create(self) -> None:
        self.start(*random.sample(self.nodes, len(self.nodes)))
        for node in self.nodes:
            wait_for(lambda node=node: self.write(node), f"a write on {node.name}")

    def start(self, *nodes: Node) -> None:
        for node in nodes:
            node.data.mkdir(mode=0o700, exist_ok=True)
            with node.log.open("a") as log:
                node.process = subprocess.Popen(
                    self.command(node), stdin=subprocess.DEVNULL, stdout=log, stderr=log, group=node.group
                )

    def leader(self) -> Node:
        return wait_for(lambda: next(filter(self.leads, self.nodes), None), "a leader")

    def version(self) -> str:
        output = subprocess.run([self.program, "--version"], capture_output=True, text=True, check=True).stdout
        return re.findall(r"\d+\.\d+\.\d+", output)[0]

    def wins(self, among: list[Node] | None = None) -> int:
        """Count the elections that these nodes won, by their logs."""
        return sum(node.count_logged(self.win_line) for node in among or self.nodes)

    def leader_changes(self) -> int:
        """Count the wins, and the step-downs for lack of a quorum."""
        return self.wins() + sum(node.count_logged(self.step_down_line) for node in self.nodes)

    def ask(self, node: Node, method: str, path: str, body: object = None, timeout_s: float = 10.0) -> Any:
        """Return the response's JSON, or None if the request failed."""
        with suppress(httpx.HTTPError):
            response = self.http.request(method, f"{node.url}/{path}", json=body, timeout=timeout_s)
            response.raise_for_status()
            return response.json() if response.content else {}
        return None

    def insist(self, node: Node, method: str, path: str, body: object = None) -> Any:
        """Repeat a request until it succeeds."""

        def attempt() -> list[Any]:
            response = self.ask(node, method, path, body, timeout_s=30)
            return [] if response is None else [response]

        return wait_for(attempt, f"{method} {path} on {node.name}")[0]


def _config_file(node: Node, config: dict[str, Any]) -> str:
    file = node.data.with_suffix(".json")
    file.write_text(json.dumps(config))
    return str(file)


class Etcd(Cluster):
    program = "etcd"
    win_line = "became leader at term"
    step_down_line = "stepped down to follower since quorum is not active"
    timeout_s = 1.0
    flags: tuple[str, ...] = ()

    def command(self, node: Node) -> list[str]:
        options = {
            "name": node.name,
            "data-dir": node.data,
            "listen-client-urls": node.url,
            "advertise-client-urls": node.url,
            "listen-peer-urls": self._peer_url(node),
            "initial-advertise-peer-urls": self._peer_url(node),
            "initial-cluster": ",".join(f"{member.name}={self._peer_url(member)}" for member in self.nodes),
        }
        return ["etcd", *(f"--{name}={value}" for name, value in options.items()), *self.flags]

    def status(self, node: Node) -> dict[str, Any] | None:
        return self.ask(node, "POST", "v3/maintenance/status", {}, STATUS_TIMEOUT_S)

    def leads(self, node: Node) -> bool:
        status = self.status(node)
        return status is not None and status.get("leader") == status["header"]["member_id"]

    def write(self, node: Node, timeout_s: float = 1.0) -> bool:
        return self.ask(node, "POST", "v3/kv/put", {"key": "YXBw", "value": "MQ=="}, timeout_s) is not None

    def leave(self, node: Node) -> None:
        self.insist(self._other_than(node), "POST", "v3/cluster/member/remove", {"ID": self._id_of(node)})

    def rejoin(self, node: Node) -> None:
        node.process.wait(30)
        shutil.rmtree(node.data)
        self.insist(self._other_than(node), "POST", "v3/cluster/member/add", {"peerURLs": [self._peer_url(node)]})
        self.flags += ("--initial-cluster-state=existing",)
        self.start(node)

    def transfer(self, leader: Node, successor: Node) -> None:
        self.insist(leader, "POST", "v3/maintenance/transfer-leadership", {"targetID": self._id_of(successor)})

    def _id_of(self, node: Node) -> str:
        return self.insist(node, "POST", "v3/maintenance/status", {})["header"]["member_id"]

    def _other_than(self, node: Node) -> Node:
        return next(other for other in self.nodes if other is not node)

    def _peer_url(self, node: Node) -> str:
        return f"http://127.0.0.1:{node.peer_port}"


class Consul(Cluster):
    program = "consul"

    def command(self, node: Node) -> list[str]:
        ports = {"http": node.port, "server": node.peer_port, "serf_lan": node.gossip_port}
        config = {
            "node_name": node.name,
            "server": True,
            "bootstrap_expect": len(self.nodes),
            "bind_addr": "127.0.0.1",
            "data_dir": str(node.data),
            "disable_update_check": True,
            "retry_join": [f"127.0.0.1:{other.gossip_port}" for other in self.nodes if other is not node],
            "retry_interval": "1s",
            "ports": {**ports, "serf_wan": -1, "dns": -1, "grpc": -1},
        }
        if self.recommended:
            config |= {"performance": {"raft_multiplier": 1}, **PROMETHEUS}
        return ["consul", "agent", "-config-file", _config_file(node, config)]

    def leads(self, node: Node) -> bool:
        return self.ask(node, "GET", "v1/status/leader", timeout_s=STATUS_TIMEOUT_S) == f"127.0.0.1:{node.peer_port}"

    def write(self, node: Node, timeout_s: float = 1.0) -> bool:
        return self.ask(node, "PUT", "v1/kv/app", 1, timeout_s) is not None

    def leave(self, node: Node) -> None:
        subprocess.run(["consul", "leave", f"-http-addr={node.url}"], capture_output=True, timeout=60, check=True)

    def rejoin(self, node: Node) -> None:
        node.process.wait(30)
        self.start(node)


class Vault(Cluster):
    program = "vault"
    rate = 20
    _unseal_key = ""

    def command(self, node: Node) -> list[str]:
        raft = {"path": str(node.data), "node_id": node.name}
        if self.recommended:
            raft["performance_multiplier"] = "1"
            raft |= {"autopilot_reconcile_interval": "1s", "autopilot_update_interval": "1s"}  # for a quick start
        peer_address = f"127.0.0.1:{node.peer_port}"
        listener = {"address": f"127.0.0.1:{node.port}", "cluster_address": peer_address, "tls_disable": True}
        config = {
            "storage": {"raft": raft},
            "listener": [{"tcp": listener}],
            "api_addr": node.url,
            "cluster_addr": f"https://{peer_address}",
            "disable_mlock": True,
        }
        return ["vault", "server", "-config", _config_file(node, config)]

    def create(self) -> None:
        first, *others = random.sample(self.nodes, len(self.nodes))
        super().start(*self.nodes)
        secrets = self.insist(first, "PUT", "v1/sys/init", {"secret_shares": 1, "secret_threshold": 1})
        self._unseal_key = secrets["keys"][0]
        self.http.headers["X-Vault-Token"] = secrets["root_token"]
        self._unseal(first)
        self.insist(first, "POST", "v1/sys/mounts/secret", {"type": "kv", "options": {"version": "2"}})
        if self.recommended:  # only so that the others get their votes sooner
            autopilot = {"server_stabilization_time": "1s"}
            self.insist(first, "POST", "v1/sys/storage/raft/autopilot/configuration", autopilot)
        for node in others:
            self.insist(node, "POST", "v1/sys/storage/raft/join", {"leader_api_addr": first.url})
            self._unseal(node)
        self.insist(first, "PUT", "v1/sys/policies/acl/bench", {"policy": POLICY})
        self.token = self.insist(first, "POST", "v1/auth/token/create", {"policies": ["bench"]})["auth"]["client_token"]

        def all_serve() -> bool:
            servers = self.insist(first, "GET", "v1/sys/storage/raft/configuration")["data"]["config"]["servers"]
            return sum(server["voter"] for server in servers) == len(self.nodes) and all(map(self.write, self.nodes))

        wait_for(all_serve, "three voters that take writes")

    def start(self, *nodes: Node) -> None:
        super().start(*nodes)
        for node in nodes:
            self._unseal(node)

    def leads(self, node: Node) -> bool:
        status = self.ask(node, "GET", "v1/sys/leader", timeout_s=STATUS_TIMEOUT_S)
        return status is not None and status["is_self"]

    def write(self, node: Node, timeout_s: float = 1.0) -> bool:
        return self.ask(node, "POST", "v1/secret/data/app", {"data": {"a": "1"}}, timeout_s) is not None

    def leave(self, node: Node) -> None:
        self.insist(node, "PUT", "v1/sys/seal")

    def rejoin(self, node: Node) -> None:
        self._unseal(node)

    def transfer(self, leader: Node, successor: Node) -> None:
        """Vault chooses the successor itself."""
        self.insist(leader, "PUT", "v1/sys/step-down")

    def _unseal(self, node: Node) -> None:
        self.insist(node, "PUT", "v1/sys/unseal", {"key": self._unseal_key})


CLUSTERS = {"etcd": Etcd, "consul": Consul, "vault": Vault}
