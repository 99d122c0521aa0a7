"""The demo cluster whose nodes are real etcd."""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.errors import UsageError
from confman_tui.demo.datafolder import DataFolder
from confman_tui.demo.processes import Node, Processes
from confman_tui.faults.control import WithoutLinks
from confman_tui.systems import ETCD

LONGEST_TIMEOUT_MS = 50_000
"""etcd refuses a longer election timeout."""
HEARTBEATS = 10
"""In one election timeout, as by default."""
KEPT_HISTORY = "1m"
"""Older values are dropped. etcd keeps all by default, and under load its space would be used up within minutes."""


class EtcdCluster(WithoutLinks, Processes):
    """Implements `DemoControl`, without faults of Raft links: they are etcd's own.

    Args:
        nodes: 1 to 9.
        ports: as for `DemoCluster`; they are for clients.
        election_timeout_ms: the first is etcd's: a node waits for a leader that long, or up to twice as long.
        data_dir: as for `DemoCluster`.
        program: etcd's file; None: the one on the PATH.

    Raises:
        UsageError: there is no etcd, or a wrong argument.
    """

    system = ETCD
    fsync = True

    def __init__(
        self,
        nodes: int = 3,
        ports: Sequence[int] | Literal["auto"] | None = "auto",
        election_timeout_ms: tuple[int, int] = (1000, 3000),
        data_dir: Path | None = None,
        *,
        program: Path | None = None,
    ) -> None:
        super().__init__(nodes, ports, election_timeout_ms, data_dir)
        if election_timeout_ms[0] > LONGEST_TIMEOUT_MS:
            raise UsageError(f"--demo-election-timeout: etcd's is {LONGEST_TIMEOUT_MS} ms at most.")
        found = shutil.which("etcd" if program is None else program.absolute())
        if found is None:
            raise UsageError(
                f"--etcd {program} is not a program that can be started."
                if program is not None
                else "There is no etcd on the PATH: install it (Debian: apt install etcd-server; macOS: brew install "
                "etcd; conda: conda install -c conda-forge etcd), or name its file with --etcd FILE."
            )
        self._program = str(Path(found).absolute())

    def _launch(self, node: Node, folder: DataFolder, log: int, *, first: bool) -> ChildProcess:
        arguments = (f"--{name}={value}" for name, value in self._options(node).items())
        return start(
            "confman_tui.demo.etcd_node",
            *(str(folder.path), self._program, *arguments),
            output=log,
            own_session=True,
            inherit=folder.kept_open,
        )

    def _options(self, node: Node) -> dict[str, object]:
        """etcd's own, by name."""
        # Nodes talk through sockets in the cluster's folder, so that kept data does not depend on free ports.
        peers = {each.name: f"unix://{each.name}:0" for each in self._nodes.values()}
        timeout_ms = self._election_timeout_ms[0]
        return {
            "name": node.name,
            "data-dir": node.folder / "data",
            "listen-client-urls": node.url,
            "advertise-client-urls": node.url,
            "listen-peer-urls": peers[node.name],
            "initial-advertise-peer-urls": peers[node.name],
            "initial-cluster": ",".join(f"{name}={url}" for name, url in peers.items()),
            "election-timeout": timeout_ms,
            "heartbeat-interval": timeout_ms // HEARTBEATS,
            "auto-compaction-retention": KEPT_HISTORY,
        }

    def stop(self, timeout_s: float = 0.0) -> None:
        """See `Processes.stop`. Nodes are killed: what they acknowledged is on the disk, and when all end in order, the
        last ones wait for the others in vain."""
        super().stop(0.0)
