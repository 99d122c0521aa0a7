"""What it takes to start a process again."""

import os

import msgspec


class NotStartableError(Exception):
    """A process can't be started again as it ran. The text is a clause about it, such as "it writes to a pipe"."""

    def __init__(self, why: str, *, has_terminal: bool = False) -> None:
        super().__init__(why)
        self.has_terminal = has_terminal


class ServiceError(NotStartableError):
    """The process belongs to a service of systemd or launchd, which may start it again."""


class Stream(msgspec.Struct, frozen=True):
    """The regular file, or ``/dev/null``, behind a standard stream."""

    path: bytes
    mode: int = 0o600
    """The permissions of an output file that has to be created again."""


NO_STREAM = Stream(os.fsencode(os.devnull))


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
    niceness: int = 0
    umask: int | None = None
    """Only Linux shows this and the following."""
    ignored_signals: list[int] = []
    limits: dict[int, tuple[int, int]] = {}
    """(soft, hard) by resource."""
    processors: list[int] = []

    def __repr__(self) -> str:
        return f"StartRecord({self.program!r}, …)"


class StartOutcome(msgspec.Struct, frozen=True):
    """The starter's report: the new process, or why there is none."""

    pid: int = 0
    problem: str = ""
