"""Delays a server's system calls with strace."""

import subprocess
from contextlib import contextmanager
from pathlib import Path

from tests.support.needed_programs import missing, need
from tests.support.waiting import wait_for


@contextmanager
def hanging(process, calls="fsync,fdatasync", file=None):
    """Within the context, none of these calls of the process returns; with a file, only those on that file."""
    need("strace")
    flags = ["-f", "-qq", "-o", "/dev/null", "-e", f"trace={calls}", "-e", f"inject={calls}:delay_enter=200s"]
    flags += ["-P", str(file)] if file else []
    tracer = subprocess.Popen(["strace", *flags, "-p", str(process.pid)], stderr=subprocess.DEVNULL)

    def attached():
        threads = Path(f"/proc/{process.pid}/task").glob("*/status")
        return all(f"TracerPid:\t{tracer.pid}\n" in status.read_text() for status in threads)

    try:
        wait_for(lambda: tracer.poll() is not None or attached(), "strace attaches")
        if tracer.poll() is not None:
            missing("strace may not attach")
        yield
    finally:
        tracer.kill()
        tracer.wait()
