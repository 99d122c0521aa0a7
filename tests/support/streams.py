"""Runs of the program with watchers and leases on real clusters."""

import json
from contextlib import contextmanager

from tests.support.program import StartedProgram


def workload(home, watchers=6, leases=6, more=""):
    """The flags for a light workload with both."""
    path = home / "both.toml"
    path.write_text(
        f'users = 2\nthink_time = "100ms"\nwatchers = {watchers}\nleases = {leases}\n{more}\n[operations]\nput = 1\n'
    )
    return ["--workload", str(path)]


@contextmanager
def running(arguments, home, **variables):
    program = StartedProgram([*arguments, "--json"], home, **variables)
    try:
        yield program
    finally:
        program.process.kill()
        program.process.wait()


def findings(program, code=0, within_s=120):
    """Wait for this exit code, and return the findings by check."""
    assert program.wait_end(within_s) == code, program.said()
    document = json.loads(program.output.read_text())
    result = document["scenarios"][0] if "scenarios" in document else document
    return {finding["check"]: finding for finding in result["findings"]}
