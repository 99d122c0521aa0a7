"""Reads from ``/proc`` how a process runs, and refuses one that could not be started again in the same way."""

from __future__ import annotations

import os
import re
import resource
import shutil
import signal
import stat
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from confman_tui.faults.own_processes.one_time_flags import one_time_setting
from confman_tui.faults.own_processes.start_record import StartRecord, Stream

_OWN = Path("/proc/self")
_NAMESPACES = ("mnt", "net", "pid", "user", "ipc", "uts", "cgroup", "time")
_SERVICE_UNIT = re.compile(r"/((?!user@\d+\.service)[^/\n]+\.service)(?=/|$)", re.MULTILINE)
"""In a path of control groups. The user's manager holds the terminals' scopes as well as the user's services."""
_PASSED_DESCRIPTOR = re.compile(r"/(?:dev|proc/self)/fd/(?![12]\b)\d")
_LIMITS = sorted({getattr(resource, name) for name in dir(resource) if name.startswith("RLIMIT_")})
_MAX_EMPTY_WORDS = 2
"""More at the end of a command line are taken for the padding of a title."""
_NULL = Stream(os.fsencode(os.devnull))


class NotStartableError(Exception):
    """A process can't be started again as it ran. The text is a clause about it, such as "it writes to a pipe"."""


def record_start(pid: int) -> StartRecord:
    """Return how the process runs. Raises NotStartableError."""
    if sys.platform != "linux":
        raise NotStartableError("only Linux shows all that it takes")
    try:
        record = _read(pid)
    except PermissionError:
        raise NotStartableError("the system does not show how it was started") from None
    except (OSError, KeyError):
        raise NotStartableError("its process can't be read any more") from None
    check_startable(record)
    return record


def check_startable(record: StartRecord) -> None:
    """Raise NotStartableError if the program or folder is no longer the same, or a one-time setting is in force."""
    folder = Path(os.fsdecode(record.folder))
    if _version_of(Path(os.fsdecode(record.program))) != record.program_version:
        raise NotStartableError("its program was deleted or replaced")
    if not os.path.isdir(folder):  # noqa: PTH112 (it never raises)
        raise NotStartableError("its folder was deleted")
    if setting := one_time_setting(_texts(record.arguments), _variables(record.environment), folder):
        raise NotStartableError(f"it has {setting}, which is meant for one start only")


def find_twin(record: StartRecord) -> int | None:
    """Return a process with the same arguments, environment and folder, such as a node that does not listen yet."""
    for proc in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if (
                _words(proc / "cmdline") == record.arguments
                and _environment(_words(proc / "environ")) == record.environment
                and os.fsencode((proc / "cwd").readlink()) == record.folder
            ):
                return int(proc.name)
    return None


def service_unit(control_groups: str) -> str:
    """Return the systemd service that the text of ``/proc/PID/cgroup`` names; empty if none."""
    return str(next(reversed(_SERVICE_UNIT.findall(control_groups)), ""))


def _read(pid: int) -> StartRecord:
    proc = Path("/proc", str(pid))
    status = _status(proc)
    _check_surroundings(proc, status)
    arguments = _words(proc / "cmdline")
    entries = _words(proc / "environ")
    environment = _environment(entries)
    words = _texts(arguments)
    variables = _variables(environment)
    folder = (proc / "cwd").readlink()
    link = _link_to_program(proc, words[0], variables, folder) if words else None
    if _has_rewritten_title(words, entries, names_program=link is not None):
        raise NotStartableError("it has overwritten its command line")
    if "LISTEN_FDS" in variables or any(map(_PASSED_DESCRIPTOR.search, (*words, *variables.values()))):
        raise NotStartableError("it was given open files or sockets by the process that started it")
    if _has_left_its_folder(words, variables, folder):
        raise NotStartableError("it has changed its folder, and its command line has relative paths")
    return StartRecord(
        program=os.fsencode(link or (proc / "exe").readlink()),
        program_version=_version_of(proc / "exe"),
        arguments=arguments,
        folder=os.fsencode(folder),
        environment=environment,
        streams=(_input(proc, status["PPid"], words), _output(proc / "fd/1"), _output(proc / "fd/2")),
        umask=int(status["Umask"], 8),
        ignored_signals=[number for number in range(1, signal.NSIG) if int(status["SigIgn"], 16) >> number - 1 & 1],
        limits={kind: resource.prlimit(pid, kind) for kind in _LIMITS},
        niceness=os.getpriority(os.PRIO_PROCESS, pid),
        processors=sorted(os.sched_getaffinity(pid)),
    )


def _status(proc: Path) -> dict[str, str]:
    lines = (line.partition(":") for line in (proc / "status").read_text(errors="replace").splitlines())
    return {name: value.strip() for name, _, value in lines}


def _words(file: Path) -> list[bytes]:
    """Split a list of C strings. psutil would guess at blanks, and drop empty words."""
    content = file.read_bytes()
    return content.removesuffix(b"\0").split(b"\0") if content else []


def _environment(entries: Sequence[bytes]) -> dict[bytes, bytes]:
    """Return the variables. Of two with one name, the first counts, as for ``getenv``."""
    environment: dict[bytes, bytes] = {}
    for name, _, value in (entry.partition(b"=") for entry in entries):
        environment.setdefault(name, value)
    return environment


def _texts(words: Sequence[bytes]) -> list[str]:
    return [os.fsdecode(word) for word in words]


def _variables(environment: Mapping[bytes, bytes]) -> dict[str, str]:
    return {os.fsdecode(name): os.fsdecode(value) for name, value in environment.items()}


def _version_of(program: Path) -> tuple[int, ...]:
    try:
        found = program.stat()
    except OSError:
        return ()
    return found.st_dev, found.st_ino, found.st_size, found.st_mtime_ns


def _check_surroundings(proc: Path, status: Mapping[str, str]) -> None:
    """Raise NotStartableError unless a process that this program starts would be where the node is, with its rights."""
    own = _status(_OWN)
    if status["Uid"] != own["Uid"]:
        raise NotStartableError("it runs as another user")
    if status["Gid"] != own["Gid"]:
        raise NotStartableError("it runs with another group than this program")
    shared = [*(f"ns/{name}" for name in _NAMESPACES if (_OWN / "ns" / name).exists()), "root"]
    if not all((proc / name).samefile(_OWN / name) for name in shared):
        raise NotStartableError("it runs in a container, or in other namespaces than this program")
    unit, own_unit = (service_unit((each / "cgroup").read_text(errors="replace")) for each in (proc, _OWN))
    if unit and unit != own_unit:
        raise NotStartableError(f"it belongs to the service {unit}")
    if unit != own_unit:
        raise NotStartableError(f"it would become a part of this program's service, {own_unit}")


def _has_rewritten_title(words: Sequence[str], environment_entries: Sequence[bytes], *, names_program: bool) -> bool:
    """Return whether the process has put a title in place of its arguments, as ``setproctitle`` does. That leaves one
    word with blanks, empty words behind it, or a damaged environment."""
    if not words or any(entry.find(b"=") < 1 for entry in environment_entries):
        return True
    if names_program:
        return len(words) > _MAX_EMPTY_WORDS and not any(words[-_MAX_EMPTY_WORDS - 1 :])
    return not words[-1] or (len(words) == 1 and " " in words[0])


def _has_left_its_folder(words: Sequence[str], variables: Mapping[str, str], folder: Path) -> bool:
    """Return whether a word is a path from the folder of the shell that started the process, but not from its own."""
    shell_folder = Path(variables.get("PWD", folder))
    paths = [word.partition("=")[2] if word.startswith("-") else word for word in words[1:]]
    if "/" in words[0]:
        paths.append(words[0])
    return any(os.path.lexists(shell_folder / path) and not os.path.lexists(folder / path) for path in paths if path)


def _link_to_program(proc: Path, name: str, variables: Mapping[str, str], folder: Path) -> Path | None:
    """Return the path that ``name`` stands for, if that leads to the program. A process is named after that path."""
    called = folder / (name if "/" in name else shutil.which(name, path=variables.get("PATH", "")) or name)
    return called if _version_of(called) == _version_of(proc / "exe") else None


def _input(proc: Path, parent: str, words: Sequence[str]) -> Stream:
    """Return the file that the process reads. A terminal, or a pipe that it has merely inherited, is left out."""
    link = proc / "fd/0"
    if not link.exists() or link.samefile(os.devnull):
        return _NULL
    if link.is_file() and link.stat().st_nlink:
        return Stream(os.fsencode(link.readlink()))
    if any(word.rpartition("=")[2] in ("-", "/dev/stdin") for word in words):
        raise NotStartableError("it reads from its standard input")
    if link.is_fifo() and _writes_to(parent, link):
        raise NotStartableError(f"pid {parent} started it, and controls it through a pipe")
    return _NULL


def _writes_to(pid: str, pipe: Path) -> bool:
    for link in Path("/proc", pid, "fd").glob("*"):
        with suppress(OSError):
            if link.samefile(pipe) and link.lstat().st_mode & stat.S_IWUSR:
                return True
    return False


def _output(link: Path) -> Stream:
    if not link.exists() or link.samefile(os.devnull):
        return _NULL
    found = link.stat()
    if stat.S_ISCHR(found.st_mode):
        raise NotStartableError("it writes to a terminal")
    if not stat.S_ISREG(found.st_mode):
        raise NotStartableError(f"it writes to a {'socket' if stat.S_ISSOCK(found.st_mode) else 'pipe'}")
    if not found.st_nlink:
        raise NotStartableError("its output file was deleted")
    return Stream(os.fsencode(link.readlink()), stat.S_IMODE(found.st_mode))
