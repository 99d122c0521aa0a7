"""The launch of etcd, for the demo cluster and ``--launch``: its flags, and the relay for link faults."""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

from confman_tui.core.child_process.start import ChildProcess
from confman_tui.core.errors import UsageError
from confman_tui.core.link_impairment import Impair
from confman_tui.faults.control import EndedNode, FaultRefusedError
from confman_tui.launch.data_folder import DataFolder
from confman_tui.launch.etcd_links import EtcdLinks
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.launch.node_processes import NodeProcess
from confman_tui.systems.launch import LaunchSpec, etcd_launch
from confman_tui.systems.placeholders import Placeholders

MAX_ELECTION_TIMEOUT_MS = 50_000
"""etcd refuses a longer election timeout."""
HEARTBEATS_PER_ELECTION_TIMEOUT = 10
"""etcd's default ratio."""
COMPACTION_RETENTION = "1m"
"""By default etcd keeps all revisions, which under load would use up its quota within minutes."""


class EtcdCluster(LaunchedCluster):
    """A `DemoControl` for etcd processes. Link faults use the relay, a byte-stream proxy between the members.

    The arguments are those of `DemoCluster`, with these differences. Only the min election timeout is used; etcd
    waits up to twice as long. ``program`` defaults to the etcd on the PATH, ``heartbeat_ms`` to a tenth of the election
    timeout. ``relay`` sends Raft traffic through the relay even without ``rtt_ms``, as link faults require.
    ``spec`` is that of ``--launch``, and replaces ``program``. Raises UsageError for a missing etcd or a bad argument.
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
        super().__init__(spec or etcd_launch(_find_etcd(program)), nodes, ports, election_timeout_ms, data_dir)
        if spec is None:
            self.title = "demo cluster"
        if election_timeout_ms[0] > MAX_ELECTION_TIMEOUT_MS:
            raise UsageError(f"--demo-election-timeout: etcd's is {MAX_ELECTION_TIMEOUT_MS} ms at most.")
        self._heartbeat_ms = heartbeat_ms or election_timeout_ms[0] // HEARTBEATS_PER_ELECTION_TIMEOUT
        self._rtt_ms = rtt_ms
        self._uses_relay = nodes > 1 and (relay or rtt_ms > 0)
        self._links: EtcdLinks | None = None
        self._relay_end_reported = False

    def _launch(self, node: NodeProcess, folder: DataFolder, log_fd: int, *, first: bool) -> ChildProcess:
        try:
            if self._links is None:
                self._links = EtcdLinks(folder.path, [path.name for path in folder.node_folders], self._rtt_ms / 1000)
                if self._uses_relay:
                    self._links.start_relay()
            self._links.heal(node.name)
        except FaultRefusedError as error:
            raise UsageError(f"{node.name} can't be started: {error}.") from None
        self._links.create_peer_symlinks(node.name)
        return super()._launch(node, folder, log_fd, first=first)

    def _command(self, node: NodeProcess, placeholders: Placeholders) -> list[str]:
        # etcd refuses to start if a flag and a variable set the same thing.
        flags = self._etcd_flags(node).items()
        kept = {name: value for name, value in flags if _variable_of(name) not in placeholders.variables}
        return [*self.spec.command, *(f"--{name}={value}" for name, value in kept.items())]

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

    def _on_nodes_ended(self) -> None:
        if self._links is not None:
            self._links.close()
            self._links = None

    def take_ended(self) -> tuple[EndedNode, ...]:
        """Return the newly exited nodes. The relay's exit is reported for every node, because it cuts all links."""
        relay = self._links.relay if self._links is not None else None
        if relay is None or relay.poll() is None or self._relay_end_reported:
            return super().take_ended()
        self._relay_end_reported = True
        status = relay.exit_status_text()
        why = f"is cut off because the {self.title}'s relay has ended ({status}); start the program again"
        return tuple(EndedNode(url, "relay ended", f"{url} {why}", f"{url} {why}") for url in self.urls)

    # -- faults of Raft links (NodeControl)

    def isolate(self, node: str) -> None:
        """Hold back all traffic between the node and its peers until `heal`; the node still serves clients."""
        with self._lock:
            self._check_node_and_get_links(node).cut(
                self._find_node(node).name, (other.name for other in self._nodes.values())
            )
            self._find_node(node).isolated = True

    def partition(self, node: str, peer: str) -> None:
        with self._lock:
            self._check_node_and_get_links(node).cut(self._find_node(node).name, [self._find_node(peer).name])
            self._find_node(node).impaired = True

    def impair(self, node: str, impairment: Impair) -> None:
        """Delay all bytes from the node to the others."""
        if impairment.drops_messages:
            raise FaultRefusedError("a relay of byte streams can't drop single messages")
        with self._lock:
            self._check_node_and_get_links(node).slow(self._find_node(node).name, impairment.delay_s)
            self._find_node(node).impaired = True

    def heal(self, node: str) -> None:
        """End the node's link faults, and deliver the buffered bytes."""
        with self._lock:
            found = self._find_node(node)
            assert self._links is not None
            self._links.heal(found.name)
            found.isolated = found.impaired = False

    def _check_node_and_get_links(self, node: str) -> EtcdLinks:
        self._refuse_if_only_node(node)
        self._running_process(node)
        assert self._links is not None
        return self._links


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
