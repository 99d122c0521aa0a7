"""Describes how to run a system's nodes as local processes (``--launch``), and has the descriptions of Confman and
etcd. `placeholders` fills in the templates."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from pathlib import Path

CONFMAN_PROGRAM = "Confman.Api.dll"
DOTNET_SETTING_VARIABLE = r"[A-Za-z].*(__|:).+"
"""A regular expression for the name of a variable that sets one of .NET's settings, such as ``Audit__Enabled``."""
DEFAULT_START_TIMEOUT_S = 60.0
SHELLS = frozenset(("sh", "bash", "dash", "ash", "ksh", "mksh", "zsh", "fish", "csh", "tcsh"))
_OF_OTHER_CLUSTERS = r"ETCD_(?!UNSUPPORTED_ARCH$).*|ETCDCTL_.*|CONSUL_HTTP_.*|VAULT_\w*ADDR"
"""These would point a node or a setup command at another cluster. etcd needs the one exception on some machines."""
_OF_OTHER_CONFMAN_NODES = (
    r"(ASPNETCORE|DOTNET)_ENVIRONMENT"
    r"|(ASPNETCORE_|DOTNET_)?((members|Kestrel(__|:)Endpoints)(__|:).+|publicEndPoint|BlobStore(__|:)ClusterToken)"
)
"""The first selects settings with fixed ports, and the others would add members or ports. ``CONFMAN_NODE_ID`` selects
fixed ports too, but no child process inherits a ``CONFMAN…`` variable."""
_ETCD_TIMING_VARIABLES = frozenset(("ETCD_ELECTION_TIMEOUT", "ETCD_HEARTBEAT_INTERVAL"))


class LaunchKind(StrEnum):
    CONFMAN = "confman"
    ETCD = "etcd"
    FILE = "file"


@dataclass(frozen=True, slots=True, kw_only=True)
class LaunchSpec:
    """How to start each node of a local cluster. Commands, ``env`` and ``files`` are templates with placeholders."""

    kind: LaunchKind
    source: Path
    """The absolute path of the build's folder, the etcd program or the launch file."""
    system: str
    """The system's reference, as `confman_tui.systems.SYSTEMS` takes it."""
    command: tuple[str, ...]
    nodes: int | None = None
    """None leaves the number to ``--demo-nodes``."""
    ports: tuple[str, ...] = ()
    """The names of the free ports that each node gets besides ``{port}``."""
    env: Mapping[str, str] = field(default_factory=dict, repr=False)
    variables: Mapping[str, str] = field(default_factory=dict, repr=False)
    """The variables of ``--launch-env``. They are no templates, and replace those of ``env``."""
    not_inherited: str = _OF_OTHER_CLUSTERS
    """A regular expression for the names of this program's variables that the nodes must not get."""
    files: Mapping[str, str] = field(default_factory=dict, repr=False)
    """The content of the files to write before a node's first start, by path within the node's folder."""
    setup: tuple[str, ...] = ()
    """The command to run once, when all nodes accept connections; empty for none."""
    setup_needs_leader: bool = False
    after_start: tuple[str, ...] = ()
    """The command to run for a node after each of its starts, until it succeeds; empty for none."""
    marks: tuple[str, ...] = ()
    """Regular expressions for the log lines that are shown on a node's lane."""
    warmup_s: float | None = None
    """How long ``ab`` puts load on a new cluster before it measures; None leaves that to ``ab``."""
    start_timeout_s: float = DEFAULT_START_TIMEOUT_S

    @property
    def name(self) -> str:
        """A short name for headers and lists."""
        return self.source.name

    @property
    def takes_demo_timing(self) -> bool:
        """Whether the nodes use the election timeout and heartbeat of the ``--demo-…`` settings."""
        return self.kind is LaunchKind.ETCD and not _ETCD_TIMING_VARIABLES & self.variables.keys()

    @property
    def fault_placeholders(self) -> tuple[str, ...]:
        """The names of the launch's placeholders that fault commands may use too."""
        return ("dir", *self.ports)

    def with_variables(self, variables: Mapping[str, str]) -> LaunchSpec:
        return replace(self, variables={**self.variables, **variables})

    def without_inherited_settings(self) -> LaunchSpec:
        """Return the launch whose nodes get none of this program's variables that are settings of .NET."""
        return replace(self, not_inherited=f"{self.not_inherited}|{DOTNET_SETTING_VARIABLE}")


_HASHICORP_MARKS = (r"\[ERROR\]", r'"@level":"error"', r"snapshot complete")
DEFAULT_MARKS: Mapping[str, tuple[str, ...]] = {
    "confman": (r" (ERR|FTL)\]", r"Creating snapshot", r"Snapshot (created|restored)"),
    "etcd": (
        r'"level":"(error|panic|fatal)"',
        r'"msg":"(saved snapshot( to disk)?|applied snapshot|sent merged snapshot|compacted Raft logs)"',
        r'"msg":"finished (scheduled compaction|defragmenting directory)"',
        r"^\S+\t(error|panic|fatal)\t",  # --log-format console
        r"\t(saved snapshot( to disk)?|applied snapshot|sent merged snapshot|compacted Raft logs)\t",
        r"\tfinished (scheduled compaction|defragmenting directory)\t",
        r"I \| etcdserver: (saved snapshot|compacted raft log)",  # etcd 3.4 logs plain text
    ),
    "consul": _HASHICORP_MARKS,
    "vault": _HASHICORP_MARKS,
}
"""The marks of a system whose launch names none, by the system's name."""


def confman_launch(build: Path) -> LaunchSpec:
    """Describe the Confman build in the folder ``build``."""
    return LaunchSpec(
        kind=LaunchKind.CONFMAN,
        source=build,
        system="confman",
        command=("dotnet", f"{{here}}/{CONFMAN_PROGRAM}", "--urls", "{url}", "--contentRoot", "{here}"),
        env={
            "publicEndPoint": "{url}/",
            "{each:members__{index}}": "{url}/",
            # Without a token, the nodes get ready but fail every request for a key.
            "BlobStore__ClusterToken": "{secret}",
            # Peers and clients share one port, so the relay carries the node's own calls.
            "http_proxy": "{proxy}",
            # .NET would leave keys in ~/.aspnet, and pipes in the temporary folder after a kill.
            "HOME": "{dir}",
            "TMPDIR": "{dir}",
        },
        not_inherited=f"(?i){_OF_OTHER_CONFMAN_NODES}|{_OF_OTHER_CLUSTERS}",  # .NET ignores the case
        marks=DEFAULT_MARKS["confman"],
    )


def etcd_launch(program: Path) -> LaunchSpec:
    """Describe the etcd in the file ``program``. `EtcdCluster` adds the flags, which depend on its timing."""
    return LaunchSpec(
        kind=LaunchKind.ETCD,
        source=program,
        system="etcd",
        command=(str(program),),
        marks=DEFAULT_MARKS["etcd"],
        warmup_s=2.0,
    )
