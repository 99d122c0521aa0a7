"""On PYTHONPATH, this hides from the program and its children what macOS lacks. Libraries and the kernel stay Linux."""

import builtins
import os
import re
import resource
from pathlib import Path
from types import SimpleNamespace

import psutil

LINUX_ONLY = re.compile(r"(pidfd|memfd|timerfd|sched|SCHED)_\w+|prlimit|fdatasync|CLOCK_BOOTTIME|TCP_KEEPIDLE")
OPEN_FILES_IN_A_TERMINAL = 256


class ModuleOnMacos:
    def __init__(self, module, **changed):
        vars(self).update(changed, _module=module)

    def __getattr__(self, name):
        if LINUX_ONLY.fullmatch(name):
            raise AttributeError(name)
        return getattr(self._module, name)

    def __setattr__(self, name, value):
        setattr(self._module, name, value)


def deny(**_):
    raise psutil.AccessDenied


CHANGED = {name: {} for name in ("os", "resource", "signal", "socket", "time")}
CHANGED["sys"] = {"platform": "darwin"}
CHANGED["psutil"] = {"LINUX": False, "MACOS": True, "net_connections": deny}
real_import = builtins.__import__
real_open_files = psutil.Process.open_files


def import_on_macos(name, globals=None, locals=None, fromlist=(), level=0):
    module = real_import(name, globals, locals, fromlist, level)
    if name in CHANGED and str((globals or {}).get("__package__")).startswith("confman_tui"):
        return ModuleOnMacos(module, **CHANGED[name])
    return module


def without_proc(method):
    """The program reads /proc and /sys through pathlib, and psutil does not."""

    def call(path, *arguments, **keywords):
        if path.parts[:2] in (("/", "proc"), ("/", "sys")):
            path = Path("/not-on-macos", *path.parts[1:])
        return method(path, *arguments, **keywords)

    return call


def open_files_without_modes(process):
    return [SimpleNamespace(path=file.path, fd=file.fd) for file in real_open_files(process)]


builtins.__import__ = import_on_macos
psutil.Process.open_files = open_files_without_modes
for method_name in ("open", "stat", "exists", "is_dir", "iterdir", "glob", "readlink"):
    setattr(Path, method_name, without_proc(getattr(Path, method_name)))
if os.environ.setdefault("FIRST_PID_AS_MACOS", str(os.getpid())) == str(os.getpid()):
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (OPEN_FILES_IN_A_TERMINAL, hard_limit))
