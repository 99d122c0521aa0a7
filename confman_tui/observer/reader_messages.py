"""The messages between the program and the process of `node_reader`."""

import msgspec

from confman_tui.cluster.node_logs import LoggedError, LogSource, NodeLogLine, PolledLeader
from confman_tui.cluster.node_usage import LoggedSnapshot, NodeUsage
from confman_tui.core.secret import Secret
from confman_tui.elections.events import LoggedEvent, NewMessage
from confman_tui.observer.logs.log_command import CommandTrouble


class ReaderOptions(msgspec.Struct, frozen=True):
    folders: dict[str, bytes]
    """Each demo or launched node's folder, by base URL."""
    marks: tuple[str, ...]
    secrets: tuple[Secret, ...]
    clock_offset_s: float
    """What turns `time.monotonic` into the program's clock."""
    follows_output: bool = False
    """Whether to follow the files that the processes write, as for the user's own nodes."""
    is_restart: bool = False
    """Whether an earlier reader has reported what the logs in ``folders`` hold."""


class ReaderCommand(msgspec.Struct, frozen=True):
    """What is known of the nodes now, each by its base URL."""

    pids: dict[str, int]
    request: int = 0
    """If not 0, a reading is taken at once, and carries this number."""
    names: dict[str, tuple[str, ...]] = {}
    """The IDs and addresses by which the logs may call a node."""
    leader: PolledLeader = PolledLeader()
    responding: tuple[str, ...] = ()
    log_commands: dict[str, tuple[Secret, ...]] = {}


class EventsRead(msgspec.Struct, frozen=True, tag=True):
    events: tuple[LoggedEvent, ...]
    messages: tuple[NewMessage, ...] = ()


class SourcesRead(msgspec.Struct, frozen=True, tag=True):
    """Where the logs of the user's own nodes come from now, and what has just gone wrong with a command."""

    sources: tuple[LogSource, ...]
    troubles: tuple[CommandTrouble, ...] = ()


SettingValue = bool | int | float


class FileVersion(msgspec.Struct, frozen=True):
    path: bytes
    changed_at: float | None
    """By the wall clock; None if the file does not exist."""


class ProcessSettings(msgspec.Struct, frozen=True):
    """What is recorded of the settings that a .NET process was started with."""

    values: tuple[tuple[str, SettingValue], ...]
    """The numbers and booleans, each after a name such as ``Audit.Enabled``."""
    hash: str
    files: tuple[FileVersion, ...] = ()
    """Those that .NET reads again when they change."""


class NodeBuild(msgspec.Struct, frozen=True, kw_only=True):
    """The code that one process of a node runs."""

    pid: int
    identity: str
    """Tells the process from a later one with its pid."""
    started: float
    hash: str
    """Of the contents of its files; empty if unknown."""
    is_complete: bool
    """Whether those files are known to hold all of its code."""
    is_outdated: bool
    """Whether they have changed since the process started."""
    assembly: bytes = b""
    """The path of a .NET program's main file; empty for another program."""
    runtime_hash: str = ""
    """Of its ``runtimeconfig.json``; empty if unknown."""
    settings: ProcessSettings | None = None
    settings_changed_at: float | None = None
    """When one of their files changed while the process ran. From then on it may use either value of a setting."""


class NodeReading(msgspec.Struct, frozen=True, tag=True):
    at: float
    usage: tuple[NodeUsage, ...]
    lines: tuple[NodeLogLine, ...]
    """The lines logged since the previous reading, in order of time."""
    skipped_lines: int
    request: int
    errors: tuple[LoggedError, ...] = ()
    snapshots: tuple[LoggedSnapshot, ...] = ()
    builds: dict[str, NodeBuild] = {}
    """Those of the processes that were examined since the previous reading, or whose settings changed, by node."""
