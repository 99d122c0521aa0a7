"""Where the log of each node of the user's own cluster comes from, or why there is none."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum


class LogState(StrEnum):
    FILE = "file"
    COMMAND = "command"
    OFF = "off"
    NO_PROCESS = "no_process"
    """No process of this machine is known to be the node. It may run elsewhere, or behind a tunnel or forwarder."""
    OTHER_USER = "other_user"
    NO_FILE = "no_file"
    """Its output goes to a terminal, a pipe or a device."""
    SHARED_FILE = "shared_file"
    COMMAND_FAILED = "command_failed"
    SAME_COMMAND = "same_command"
    """The log command's placeholders have the same values for another node."""
    NO_PLACEHOLDER_VALUE = "no_placeholder_value"
    """The log command needs a name or a position that is not known of this node, or that is not safe in a command."""


@dataclass(frozen=True, slots=True)
class LogSource:
    node: str
    state: LogState
    paths: tuple[str, ...] = ()
    """The files that are followed, in printable form."""

    @property
    def is_followed(self) -> bool:
        return self.state in (LogState.FILE, LogState.COMMAND)


@dataclass(frozen=True, slots=True)
class PolledLeader:
    """What the polls last showed, to which the logs' lines are held; None where that is not known."""

    node: str | None = None
    term: int | None = None
