"""What it takes to start a process again."""

from __future__ import annotations

import msgspec


class Stream(msgspec.Struct, frozen=True):
    """The regular file, or ``/dev/null``, behind a standard stream."""

    path: bytes
    mode: int = 0o600
    """The permissions of an output file that has to be created again."""


class StartRecord(msgspec.Struct, frozen=True):
    """How a process ran. It may hold secrets, so it stays in memory and in the pipe to the starter. Texts are bytes,
    because they need not be UTF-8."""

    program: bytes
    program_version: tuple[int, ...]
    """What tells the program's file from another at the same path."""
    arguments: list[bytes]
    folder: bytes
    environment: dict[bytes, bytes]
    streams: tuple[Stream, Stream, Stream]
    """Standard input, output and error."""
    umask: int
    ignored_signals: list[int]
    limits: dict[int, tuple[int, int]]
    """(soft, hard) by resource."""
    niceness: int
    processors: list[int]

    def __repr__(self) -> str:
        return f"StartRecord({self.program!r}, …)"


class StartOutcome(msgspec.Struct, frozen=True):
    """The starter's report: the new process, or why there is none."""

    pid: int = 0
    problem: str = ""
