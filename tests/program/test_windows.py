"""On Windows, the program and its API point to WSL. A child Python is made to look like Windows."""

import subprocess
import sys

import pytest

from confman_tui.core.machine.windows import USE_WSL

LIKE_WINDOWS = """
import os, runpy, signal, sys
sys.platform = "win32"
for name in ("SIGHUP", "SIGKILL", "SIGQUIT", "SIGSTOP", "SIGCONT", "SIGTSTP", "SIGPIPE", "SIGWINCH", "pthread_sigmask"):
    delattr(signal, name)
for name in ("fork", "register_at_fork", "killpg", "setsid", "getuid", "geteuid", "uname", "O_NONBLOCK"):
    delattr(os, name)
for name in ("fcntl", "termios", "resource", "pwd", "grp", "pty", "tty", "uvloop"):
    sys.modules[name] = None
"""
AS_SCRIPT = "from confman_tui.__main__ import main; sys.exit(main())"
AS_MODULE = "runpy.run_module('confman_tui', run_name='__main__')"


def run_like_windows(code, *words):
    return subprocess.run([sys.executable, "-c", LIKE_WINDOWS + code, *words], capture_output=True, text=True)


@pytest.mark.parametrize("start", [AS_SCRIPT, AS_MODULE], ids=["script", "module"])
@pytest.mark.parametrize("line", ["--help", "--demo --no-such-flag"])
def test_any_command_line_gets_one_sentence_about_wsl(start, line):
    ended = run_like_windows(start, *line.split())
    assert (ended.returncode, ended.stdout, ended.stderr) == (2, "", f"confman-tui: {USE_WSL}\n")


def test_importing_the_api_raises_the_same_sentence():
    ended = run_like_windows("from confman_tui import api")
    assert ended.stderr.splitlines()[-1] == f"ImportError: {USE_WSL}"
