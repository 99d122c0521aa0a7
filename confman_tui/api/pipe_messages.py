"""Messages between a Python API caller and the subprocess that runs its commands. Only these pipes carry secrets."""

from __future__ import annotations

from typing import Any

import msgspec

from confman_tui.core.errors import EXIT_OK

CONNECT = "connect"
"""The name of the command that opens the user's own cluster. A demo cluster is opened with ``demo`` instead."""
WITHOUT_CLUSTER = "none"
"""Takes the place of `CONNECT` for an experiment, which starts its own clusters."""

FlagValues = dict[str, bool | str | list[str]]
"""Values by the flag's name without its leading dashes."""


class CommandRequest(msgspec.Struct):
    command: str
    flags: FlagValues
    environment: dict[str, str]
    """The caller's variables that hold credentials or that ``--from-env`` reads."""
    working_directory: str
    words: tuple[str, ...] = ()
    """The positional arguments."""


class CommandReply(msgspec.Struct):
    exit_code: int = EXIT_OK
    error: str = ""
    """Why the command has no result; empty if it has one."""
    summary: str = ""
    document: dict[str, Any] = {}
    """What the command would print with ``--json``."""
    runs: list[dict[str, Any]] = []
    """The JSON result of each run, including the load of a drill and each trial of a capacity search."""
    log: list[str] = []
    """The lines that the command would print on standard error."""
    nodes: list[str] = []
    """The endpoints' URLs; set only in the reply to ``demo`` or ``connect``."""
