"""What the caller's process and its command process send each other. Secrets travel only here, through pipes."""

from __future__ import annotations

from typing import Any

import msgspec

from confman_tui.core.errors import EXIT_OK

CONNECT = "connect"
"""The first command for the user's own cluster; that for a demo cluster is ``demo``."""

FlagValues = dict[str, bool | str | list[str]]
"""Values by the flag's name without its leading dashes."""


class CommandRequest(msgspec.Struct):
    command: str
    flags: FlagValues
    environment: dict[str, str]
    """The caller's variables that hold credentials or that ``--from-env`` reads."""
    working_directory: str


class CommandReply(msgspec.Struct):
    exit_code: int = EXIT_OK
    error: str = ""
    """Why the command has no result; empty if it has one."""
    summary: str = ""
    document: dict[str, Any] = {}
    runs: list[dict[str, Any]] = []
    """The scenario document of each run, also of a drill's load and of each trial."""
    log: list[str] = []
    nodes: list[str] = []
