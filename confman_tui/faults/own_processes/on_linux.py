"""Reads from ``/proc`` how a process runs, which is more exact than what psutil tells."""

import os
import re
import resource
import signal
import stat
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from confman_tui.faults.own_processes.invocation import Invocation
from confman_tui.faults.own_processes.start_record import (
    NO_STREAM,
    NotStartableError,
    ServiceError,
    StartRecord,
    Stream,
)

_OWN = Path("/proc/self")
_NAMESPACES = ("mnt", "net", "pid", "user", "ipc", "uts", "cgroup", "time")
_SERVICE_UNIT = re.compile(r"/((?!user@\d+\.service)[^/\n]+\.service)(?=/|$)", re.MULTILINE)
"""Finds the systemd service in a line of ``/proc/PID/cgroup``, such as ``0::/system.slice/etcd.service``. The user's
manager (``user@1000.service``) does not count: it holds the terminals' scopes as well as the user's services."""
_LIMITS = sorted({getattr(resource, name) for name in dir(resource) if name.startswith("RLIMIT_")})


def read_invocation(pid: int) -> Invocation:
    proc = Path("/proc", str(pid))
    entries = _words(proc / "environ")
    variables: dict[str, str] = {}
    for name, _, value in (entry.partition("=") for entry in entries):
        variables.setdefault(name, value)  # of two with one name, the first counts, as for getenv
    is_damaged = any(entry.find("=") < 1 for entry in entries)
    return Invocation(_words(proc / "cmdline"), variables, (proc / "cwd").readlink(), is_damaged)


def read_start(pid: int) -> StartRecord:
    if sys.platform != "linux":
        raise NotStartableError("this system has no /proc")
    proc = Path("/proc", str(pid))
    status = _status(proc)
    _check_surroundings(proc, status)
    invocation = read_invocation(pid)
    invocation.check_repeatable(proc / "exe")
    streams = (_input(proc, status["PPid"], invocation), _output(proc / "fd/1"), _output(proc / "fd/2"))
    return replace(
        invocation.as_record(proc / "exe", streams),
        umask=int(status["Umask"], 8),
        ignored_signals=[number for number in range(1, signal.NSIG) if int(status["SigIgn"], 16) >> number - 1 & 1],
        limits={kind: resource.prlimit(pid, kind) for kind in _LIMITS},
        niceness=os.getpriority(os.PRIO_PROCESS, pid),
        processors=sorted(os.sched_getaffinity(pid)),
    )


def service_unit(control_groups: str) -> str:
    """Return the systemd service that the text of ``/proc/PID/cgroup`` names; empty if none."""
    return str(next(reversed(_SERVICE_UNIT.findall(control_groups)), ""))


def _status(proc: Path) -> dict[str, str]:
    lines = (line.partition(":") for line in (proc / "status").read_text(errors="replace").splitlines())
    return {name: value.strip() for name, _, value in lines}


def _words(file: Path) -> list[str]:
    """Split a list of C strings. psutil would guess at blanks, and drop empty words."""
    content = os.fsdecode(file.read_bytes())
    return content.removesuffix("\0").split("\0") if content else []


def _check_surroundings(proc: Path, status: Mapping[str, str]) -> None:
    """Raise NotStartableError unless a process that this program starts would be where the node is, with its rights."""
    own = _status(_OWN)
    if status["Uid"] != own["Uid"]:
        raise NotStartableError("it runs as another user")
    if status["Gid"] != own["Gid"]:
        raise NotStartableError("it runs with another group than this program")
    unit, own_unit = (service_unit((each / "cgroup").read_text(errors="replace")) for each in (proc, _OWN))
    # A hardened service has some namespaces of its own. A container may be in its engine's service, but also has its
    # own root folder and pids.
    if unit and unit != own_unit and _shares_with_this_program(proc, ["pid"]):
        raise ServiceError(f"it belongs to the service {unit}")
    if not _shares_with_this_program(proc, _NAMESPACES):
        raise NotStartableError("it runs in a container, or in other namespaces than this program")
    if unit != own_unit:
        raise NotStartableError(f"it would become a part of this program's service, {own_unit}")


def _shares_with_this_program(proc: Path, namespaces: Sequence[str]) -> bool:
    """Return whether the process has this program's root folder, and is in the same ``namespaces``."""
    links = [f"ns/{name}" for name in namespaces if (_OWN / "ns" / name).exists()]
    return all((proc / link).samefile(_OWN / link) for link in (*links, "root"))


def _input(proc: Path, parent: str, invocation: Invocation) -> Stream:
    """Return the file that the process reads. A terminal, or a pipe that it has merely inherited, is left out."""
    link = proc / "fd/0"
    if not link.exists() or link.samefile(os.devnull):
        return NO_STREAM
    if link.is_file() and link.stat().st_nlink:
        return Stream(os.fsencode(link.readlink()))
    invocation.check_needs_no_input()
    if link.is_fifo() and _writes_to(parent, link):
        raise NotStartableError(f"pid {parent} started it, and controls it through a pipe")
    return NO_STREAM


def _writes_to(pid: str, pipe: Path) -> bool:
    for link in Path("/proc", pid, "fd").glob("*"):
        with suppress(OSError):
            if link.samefile(pipe) and link.lstat().st_mode & stat.S_IWUSR:
                return True
    return False


def _output(link: Path) -> Stream:
    if not link.exists() or link.samefile(os.devnull):
        return NO_STREAM
    found = link.stat()
    if stat.S_ISCHR(found.st_mode):
        raise NotStartableError("it writes to a terminal", has_terminal=True)
    if not stat.S_ISREG(found.st_mode):
        raise NotStartableError(f"it writes to a {'socket' if stat.S_ISSOCK(found.st_mode) else 'pipe'}")
    if not found.st_nlink:
        raise NotStartableError("its output file was deleted")
    return Stream(os.fsencode(link.readlink()), stat.S_IMODE(found.st_mode))
