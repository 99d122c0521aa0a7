"""The launch of etcd, for the demo cluster and ``--launch``. Its members store each other's peer URLs, so these are
relative paths of Unix sockets, ``unix://node-2:0``, which depend neither on free ports nor on a relay. In a member's
folder, the others' names are symbolic links to their sockets, or to the relay's."""

import contextlib
import shutil
from collections.abc import Sequence
from itertools import permutations
from pathlib import Path
from typing import Literal

from confman_tui.core.errors import UsageError
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.launch.links.link_states import Entrance, RelayPlan
from confman_tui.launch.node_process import NodeProcess
from confman_tui.systems.launch import LaunchSpec, etcd_launch
from confman_tui.systems.placeholders import Command, Placeholders

MAX_ELECTION_TIMEOUT_MS = 50_000
"""etcd refuses a longer election timeout."""
HEARTBEATS_PER_ELECTION_TIMEOUT = 10
"""etcd's default ratio."""
COMPACTION_RETENTION = "1m"
"""By default etcd keeps all revisions, which under load would use up its quota within minutes."""


class EtcdCluster(LaunchedCluster):
    """A `LocalClusterControl` for etcd processes.

    The arguments are those of `DemoCluster`, with these differences. Only the min election timeout is used; etcd
    waits up to twice as long. ``program`` defaults to the etcd on the PATH, ``heartbeat_ms`` to a tenth of the election
    timeout. ``spec`` is that of ``--launch``, and replaces ``program``. `LaunchedCluster` describes the others.
    Raises UsageError for a missing etcd or a bad argument.
    """

    def __init__(
        self,
        nodes: int = 3,
        ports: Sequence[int] | Literal["auto"] | None = "auto",
        election_timeout_ms: tuple[int, int] = (1000, 3000),
        data_dir: Path | None = None,
        *,
        program: Path | None = None,
        heartbeat_ms: int | None = None,
        rtt_ms: int = 0,
        relay: bool = False,
        spec: LaunchSpec | None = None,
    ) -> None:
        launch = spec or etcd_launch(_find_etcd(program))
        super().__init__(launch, nodes, ports, election_timeout_ms, data_dir, rtt_ms=rtt_ms, relay=relay)
        if spec is None:
            self.title = "demo cluster"
        if election_timeout_ms[0] > MAX_ELECTION_TIMEOUT_MS:
            raise UsageError(f"--demo-election-timeout: etcd's is {MAX_ELECTION_TIMEOUT_MS} ms at most.")
        self._heartbeat_ms = heartbeat_ms or election_timeout_ms[0] // HEARTBEATS_PER_ELECTION_TIMEOUT

    def _relay_plan(self) -> RelayPlan:
        pairs = permutations((node.name for node in self._nodes.values()), 2)
        return RelayPlan(tuple(Entrance(socket_name(one, to), f"{to}/{to}:0", to, one) for one, to in pairs))

    def _write_files(self, node: NodeProcess, placeholders: Placeholders) -> None:
        for peer in (other.name for other in self._nodes.values()):
            link = node.folder / f"{peer}:0"
            link.unlink(missing_ok=True)
            if peer != node.name:
                link.symlink_to(f"../{socket_name(node.name, peer)}" if self._uses_relay else f"../{peer}/{peer}:0")

    def _command(self, node: NodeProcess, placeholders: Placeholders) -> Command:
        # etcd refuses to start if a flag and a variable set the same thing.
        flags, variables = self._etcd_flags(node).items(), placeholders.variables
        kept = [f"--{name}={value}" for name, value in flags if _variable_of(name) not in variables]
        return Command([*self.spec.command, *kept], variables)

    def _etcd_flags(self, node: NodeProcess) -> dict[str, object]:
        peers = {each.name: f"unix://{each.name}:0" for each in self._nodes.values()}
        return {
            "name": node.name,
            "data-dir": node.folder / "data",
            "listen-client-urls": node.url,
            "advertise-client-urls": node.url,
            "listen-peer-urls": peers[node.name],
            "initial-advertise-peer-urls": peers[node.name],
            "initial-cluster": ",".join(f"{name}={url}" for name, url in peers.items()),
            "election-timeout": self._election_timeout_ms[0],
            "heartbeat-interval": self._heartbeat_ms,
            "auto-compaction-retention": COMPACTION_RETENTION,
        }

    def _exit_reason(self, node: NodeProcess, code: int) -> str:
        reason = super()._exit_reason(node, code)
        if self._ready_by is None or "etcd" in self.spec.name:
            return reason
        return f"{reason}; {self.spec.name} was started as etcd, and any other program needs a launch file"

    def _on_nodes_ended(self, folder: Path) -> None:
        for socket in (*folder.glob("node-*/node-*:0"), *folder.glob(socket_name("node-*", "node-*"))):
            with contextlib.suppress(OSError):
                socket.unlink()


def socket_name(caller: str, callee: str) -> str:
    return f"{caller}-to-{callee}"


def _variable_of(flag: str) -> str:
    return f"ETCD_{flag.upper().replace('-', '_')}"


def _find_etcd(program: Path | None) -> Path:
    found = shutil.which("etcd" if program is None else program.absolute())
    if found is None:
        raise UsageError(
            f"--etcd {program} is not a program that can be started."
            if program is not None
            else "There is no etcd on the PATH: install it (Debian: apt install etcd-server; macOS: brew install "
            "etcd; conda: conda install -c conda-forge etcd), or name its file with --etcd FILE."
        )
    return Path(found).absolute()
