"""What the program takes from Python or the system if it is there: the main job is done without it."""

import pytest

from tests.support.pages import says_nothing_was_lost
from tests.support.program import HEADLESS_DEMO, run

RUN = [*HEADLESS_DEMO, "--demo-nodes", "1", "--scenario", "write-1u", "--duration", "1", "--rate", "20"]
BEFORE = """
import builtins, ctypes, errno, io, os, pwd, sys, threading
OPTIONAL = [name for name in dir(os) if name.startswith(("memfd_", "pidfd_", "sched_", "timerfd_"))]
def refuse(*_, **__):
    raise OSError(errno.ENOSYS, "not implemented")
def hiding(call):
    return lambda path=".", *more, **named: call(
        "/nowhere" if str(path).removeprefix("b'").startswith(("/proc", "/sys")) else path, *more, **named
    )
"""
LACKS = {
    "calls in the kernel": "for name in OPTIONAL: setattr(os, name, refuse)",
    "functions of Python": "for name in OPTIONAL: delattr(os, name)\nos.process_cpu_count = os.cpu_count",
    "prctl, timerfd, malloc_trim": "ctypes.CDLL = refuse",
    "/proc and cgroups": "builtins.open = io.open = hiding(io.open); os.listdir = hiding(os.listdir)",
    "uvloop": "sys.modules['uvloop'] = None",
    "a home and a name": "pwd.getpwuid = {}.__getitem__\n"
    "for name in [one for one in os.environ if one.startswith(('HOME', 'XDG_', 'USER', 'LOGNAME'))]: "
    "del os.environ[name]",
    "a working folder": "import tempfile; os.chdir(tempfile.mkdtemp()); os.rmdir(os.getcwd())",
}
FEW_THREADS = """
start = threading.Thread.start
def limited(thread):
    if {}:
        raise RuntimeError("can't start new thread")
    start(thread)
threading.Thread.start = limited
"""


def run_after(code, folder):
    """The program and its children run ``code`` first."""
    (folder / "sitecustomize.py").write_text(BEFORE + code)
    done = run([*RUN, "--output-dir", str(folder / "results")], folder, PYTHONPATH=str(folder))
    assert "sitecustomize" not in done.stderr
    assert "Traceback" not in done.stderr
    return done


@pytest.mark.parametrize("what", ["all", "calls in the kernel"])
@pytest.mark.heavy
def test_a_run_is_made_without(tmp_path, what):
    """With "all", the functions are missing, so the kernel never gets to refuse a call."""
    done = run_after(LACKS.get(what, "\n".join(LACKS.values())), tmp_path)
    assert done.returncode == 0, done.stderr
    assert says_nothing_was_lost(done.stdout)


@pytest.mark.parametrize("when", ["threading.active_count() > 3", "thread.name == 'load-engine'"])
@pytest.mark.heavy
def test_too_few_threads_are_one_sentence(tmp_path, when):
    done = run_after(FEW_THREADS.format(when), tmp_path)
    assert done.returncode == 2
    assert "this machine can't run it (no further thread or process allowed)" in done.stderr.splitlines()[-1]
