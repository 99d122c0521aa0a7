"""A process's arguments, environment and folder, and what they show on any system about starting it again."""

import os
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path

from confman_tui.faults.own_processes.start_record import NotStartableError, StartRecord, Stream

_PASSED_DESCRIPTOR = re.compile(r"/(?:dev|proc/self)/fd/(?![12]\b)\d")
"""Matches a path to an inherited file descriptor other than standard output and error, as in
``--config=/dev/fd/63``."""
_MAX_EMPTY_WORDS = 2
"""More at the end of a command line are taken for the padding of a title."""


def file_version(program: Path) -> tuple[int, ...]:
    """Return what tells this file from another at the same path; empty if there is none."""
    try:
        found = program.stat()
    except OSError:
        return ()
    return found.st_dev, found.st_ino, found.st_size, found.st_mtime_ns


@dataclass(frozen=True, slots=True, repr=False)
class Invocation:
    """It may hold secrets."""

    words: list[str]
    variables: dict[str, str]
    folder: Path
    has_damaged_environment: bool = field(default=False, compare=False)

    @classmethod
    def of(cls, record: StartRecord) -> Invocation:
        variables = {os.fsdecode(name): os.fsdecode(value) for name, value in record.environment.items()}
        return cls([os.fsdecode(word) for word in record.arguments], variables, Path(os.fsdecode(record.folder)))

    def check_repeatable(self, program: Path) -> None:
        """Raise NotStartableError if the same words would not start the same node. ``program`` is the running file."""
        if self._has_rewritten_title(program):
            raise NotStartableError("it has overwritten its command line")
        texts = (*self.words, *self.variables.values())
        if "LISTEN_FDS" in self.variables or any(map(_PASSED_DESCRIPTOR.search, texts)):
            raise NotStartableError("it was given open files or sockets by the process that started it")
        if self._has_left_its_folder():
            raise NotStartableError("it has changed its folder, and its command line has relative paths")

    def check_needs_no_input(self) -> None:
        if any(word.rpartition("=")[2] in ("-", "/dev/stdin") for word in self.words):
            raise NotStartableError("it reads from its standard input")

    def as_record(self, program: Path, streams: tuple[Stream, Stream, Stream]) -> StartRecord:
        return StartRecord(
            program=os.fsencode(self._link_to(program) or program.resolve()),
            program_version=file_version(program),
            arguments=[os.fsencode(word) for word in self.words],
            folder=os.fsencode(self.folder),
            environment={os.fsencode(name): os.fsencode(value) for name, value in self.variables.items()},
            streams=streams,
        )

    def _has_rewritten_title(self, program: Path) -> bool:
        """Return whether the process has put a title in place of its arguments, as ``setproctitle`` does. That leaves
        one word with blanks, empty words behind it, or a damaged environment."""
        words = self.words
        if not words or self.has_damaged_environment:
            return True
        if self._link_to(program) is not None:
            return len(words) > _MAX_EMPTY_WORDS and not any(words[-_MAX_EMPTY_WORDS - 1 :])
        return not words[-1] or (len(words) == 1 and " " in words[0])

    def _has_left_its_folder(self) -> bool:
        """Return whether a word is a path from the folder of the shell that started the process, but not from its
        own."""
        shell_folder = Path(self.variables.get("PWD", self.folder))
        paths = [word.partition("=")[2] if word.startswith("-") else word for word in self.words[1:]]
        if "/" in self.words[0]:
            paths.append(self.words[0])
        return any(
            os.path.lexists(shell_folder / path) and not os.path.lexists(self.folder / path) for path in paths if path
        )

    def _link_to(self, program: Path) -> Path | None:
        """Return the path that the first word stands for, if that leads to the program. A process is named after it."""
        name = self.words[0]
        if "/" not in name:
            name = shutil.which(name, path=self.variables.get("PATH", "")) or name
        called = self.folder / name
        return called if file_version(called) == file_version(program) else None
