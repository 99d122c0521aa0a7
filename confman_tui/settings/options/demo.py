"""Settings of the demo cluster, and of a launched cluster, which is run in the same way."""
# ruff: noqa: RUF009 (the calls make dataclass fields, not defaults)

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from confman_tui.settings import values
from confman_tui.settings.command_table import DEMO, POLLING_COMMANDS
from confman_tui.settings.setting import setting
from confman_tui.systems.launch import LaunchSpec

_option = partial(setting, "demo cluster")


def timeout_range_text(election_timeout_ms: Sequence[int] | None) -> str:
    return "–".join(map(str, election_timeout_ms or ()))


def timing_text(election_timeout_ms: Sequence[int] | None, heartbeat_ms: int | None, rtt_ms: int | None = 0) -> str:
    """Format timings as ``election timeout 1000–2000 ms, heartbeat interval 100 ms``, omitting unset ones."""
    times = {
        "election timeout": timeout_range_text(election_timeout_ms),
        "heartbeat interval": heartbeat_ms,
        "RTT": rtt_ms,
    }
    return ", ".join(f"{name} {ms} ms" for name, ms in times.items() if ms)


def _milliseconds_parser(*, allow_zero: bool) -> Callable[[str], int]:
    seconds = values.seconds(
        0.001, 10.0, f"{'0, or ' if allow_zero else ''}1 ms to 10 s", default_unit="ms", allow_zero=allow_zero
    )
    return lambda text: round(seconds(text) * 1000)


def parse_variable(text: str) -> tuple[str, str]:
    """Parse ``NAME=VALUE``. The error does not repeat the text, which may be a secret."""
    name, equals, value = text.partition("=")
    if not (equals and name.strip()):
        raise ValueError("must be NAME=VALUE, such as GOGC=200")
    return name.strip(), value


@dataclass(frozen=True, kw_only=True)
class DemoOptions:
    demo: bool = _option(
        "--demo",
        POLLING_COMMANDS,
        "start a local demo cluster and use it; with --system etcd, three nodes of real etcd",
    )
    """Whether to start a local demo cluster. The ``demo`` command and ``--launch`` set it too."""
    launch: str | None = _option(
        "--launch SPEC",
        POLLING_COMMANDS | {DEMO},
        "start your own build as a local cluster and use it: a folder with Confman.Api.dll, an etcd program, or a "
        "launch file (.toml)",
        str,
        flag_only=True,
    )
    launch_env: tuple[tuple[str, str], ...] = _option(
        "--launch-env NAME=VALUE",
        POLLING_COMMANDS | {DEMO},
        "an environment variable for the launched nodes; repeatable",
        parse_variable,
        many=True,
        keeps_commas=True,
        flag_only=True,
        repr=False,
    )
    launch_spec: LaunchSpec | None = None
    """What ``launch`` names, with the variables of ``launch_env``."""
    etcd: Path | None = _option(
        "--etcd FILE",
        POLLING_COMMANDS | {DEMO},
        "etcd binary for --demo --system etcd (default: the one on the PATH)",
        values.parse_file_path,
    )
    demo_nodes: int = _option(
        "--demo-nodes N", POLLING_COMMANDS | {DEMO}, "number of demo nodes, 1 to 9", values.integer_parser(1, 9), "3"
    )
    demo_ports: tuple[int, ...] | None = _option(
        "--demo-ports A,B,C|auto",
        POLLING_COMMANDS | {DEMO},
        "ports of the demo nodes (default: 6100, 6200, 6300 …, or free ones if any is taken); auto: free ones",
        values.ports,
        listed=True,
    )
    """One port per node; empty: any free ports; None: the default ports if they are free."""
    demo_election_timeout_ms: tuple[int, int] = _option(
        "--demo-election-timeout MS[-MS]",
        POLLING_COMMANDS | {DEMO},
        "range of the random election timeout; a single value means from it to twice it. etcd always uses that range, "
        "from the first value",
        values.election_timeout,
        "1000-3000",
    )
    """The shortest and longest election timeout in effect, after etcd's rounding."""
    demo_heartbeat_ms: int = _option(
        "--demo-heartbeat MS",
        POLLING_COMMANDS | {DEMO},
        "time between the leader's heartbeats, at most a fifth of the election timeout (default: 100 or that fifth; "
        "on etcd a tenth of the timeout)",
        _milliseconds_parser(allow_zero=False),
    )
    demo_rtt_ms: int = _option(
        "--demo-rtt MS",
        POLLING_COMMANDS | {DEMO},
        "round-trip time to add between all demo or launched nodes, such as 50ms; clients are not delayed",
        _milliseconds_parser(allow_zero=True),
        "0",
    )
    demo_relay: bool = False
    """Whether launched nodes, or the demo's etcd, talk through the relay, which can delay or cut their traffic."""
    demo_data: Path | None = _option(
        "--demo-data DIR",
        POLLING_COMMANDS | {DEMO},
        "directory for the demo nodes' data (default: a temporary one)",
        values.parse_folder_path,
    )
    demo_fsync: bool = _option(
        "--demo-fsync",
        POLLING_COMMANDS | {DEMO},
        "fsync each node's log, term and vote before acknowledging (default: not fsynced, which survives process "
        "crashes but not power loss)",
    )
    lose_unsynced: bool = _option(
        "--lose-unsynced",
        POLLING_COMMANDS,
        "a killed demo or launched node loses the data that never reached the disk, which tests its fsync (Linux)",
    )

    @property
    def launch_name(self) -> str:
        """The short name of the launch; empty without one."""
        return "" if self.launch_spec is None else self.launch_spec.name

    @property
    def sets_raft_timing(self) -> bool:
        """Whether the nodes that this program starts use the demo's election timeout and heartbeat."""
        return self.launch_spec is None or self.launch_spec.takes_demo_timing

    @property
    def local_cluster_text(self) -> str:
        """Describes the nodes that this program starts."""
        nodes = "node" if self.demo_nodes == 1 else "nodes"
        if self.launch_spec is not None:
            return ", ".join(filter(None, (f"{self.demo_nodes} {nodes} of {self.launch_name}", self.demo_timing)))
        return f"{self.demo_nodes} demo {nodes}, {'with' if self.demo_fsync else 'without'} fsync, {self.demo_timing}"

    @property
    def demo_timing(self) -> str:
        if not self.sets_raft_timing:
            return timing_text(None, None, self.demo_rtt_ms)
        return timing_text(self.demo_election_timeout_ms, self.demo_heartbeat_ms, self.demo_rtt_ms)
