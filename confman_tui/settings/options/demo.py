"""The demo cluster."""
# ruff: noqa: RUF009 (the calls make dataclass fields, not defaults)

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from pathlib import Path

from confman_tui.settings import values
from confman_tui.settings.setting import DEMO, POLLS, setting

_option = partial(setting, "demo cluster")


@dataclass(frozen=True, kw_only=True)
class DemoOptions:
    """Fields of `confman_tui.settings.options.Settings`."""

    demo: bool = _option(
        "--demo",
        POLLS,
        "start a local demo cluster and use it; with --system etcd, three nodes of real etcd",
    )
    """True for the command ``demo`` too."""
    etcd: Path | None = _option(
        "--etcd FILE",
        POLLS | {DEMO},
        "etcd binary for --demo --system etcd (default: the one on the PATH)",
        values.file,
    )
    demo_nodes: int = _option(
        "--demo-nodes N", POLLS | {DEMO}, "number of demo nodes, 1 to 9", values.integer(1, 9), "3"
    )
    demo_ports: tuple[int, ...] | None = _option(
        "--demo-ports A,B,C|auto",
        POLLS | {DEMO},
        "ports of the demo nodes (default: 6100, 6200, 6300 …, or free ones if any is taken); auto: free ones",
        values.ports,
        listed=True,
    )
    """As many as there are nodes; empty: free ports are to be chosen; None: the usual ones if they are free."""
    demo_election_timeout_ms: tuple[int, int] = _option(
        "--demo-election-timeout MS-MS",
        POLLS | {DEMO},
        "range of the random election timeout",
        values.election_timeout,
        "1000-3000",
    )
    demo_data: Path | None = _option(
        "--demo-data DIR",
        POLLS | {DEMO},
        "directory for the demo nodes' data (default: a temporary one)",
        values.folder,
    )
    demo_fsync: bool = _option(
        "--demo-fsync",
        POLLS | {DEMO},
        "fsync each node's log, term and vote before acknowledging (default: not fsynced, which survives process "
        "crashes but not power loss)",
    )
