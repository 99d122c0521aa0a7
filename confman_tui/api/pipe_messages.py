"""Messages between a Python API caller and the subprocess that runs its commands. Only these pipes carry secrets."""

import os
from typing import Any

import msgspec

from confman_tui.core.errors import EXIT_OK
from confman_tui.core.secret import Secret

CONNECT = "connect"
"""The name of the command that opens the user's own cluster. A demo cluster is opened with ``demo`` instead."""
WITHOUT_CLUSTER = "none"
"""Takes the place of `CONNECT` for an experiment, which starts its own clusters."""

FlagValues = dict[str, bool | str | list[str]]
"""Values by the flag's name without its leading dashes."""


class CommandRequest(msgspec.Struct):
    command: str
    flags: FlagValues
    environment: dict[str, Secret]
    """All of the caller's variables at the time of the call: their bytes as Latin-1, since they need not be UTF-8."""
    working_directory: str
    words: tuple[str, ...] = ()
    """The positional arguments."""

    @property
    def variables(self) -> dict[str, str]:
        """The caller's variables, as its ``os.environ`` has them."""
        return {_decoded(name): _decoded(value) for name, value in self.environment.items()}


def _decoded(latin_1: str) -> str:
    return os.fsdecode(latin_1.encode("latin-1"))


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
    """The endpoints' URLs; in the reply to a step such as ``kill``, only that of its node."""
