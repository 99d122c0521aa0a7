"""The instructions that the program takes to start, alone or beside those of another version.

python -m tests.benchmarks.start_up [PYTHON] [--only NAME]

Cachegrind (Debian: valgrind) counts one run of each version, without the kernel and child processes. `status` asks
one demo node. "headless" is what a headless run imports before it starts its nodes; "with-locust" adds Locust, which it
imports beside the observer's start. The bounds are for a comparison with 0.10.0.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from confman_tui.demo.supervisor import DemoCluster

SAVED_RESULTS = Path(__file__).parents[1] / "data/stored/results-11"
IMPORTS = """
import os
from confman_tui.core.importing import collector_paused
with collector_paused():
    import confman_tui.cli, {module}
{afterwards}
os._exit(0)
"""
IMPORT_LOCUST = "from confman_tui.load.locust_support.locust_setup import prepare_locust; prepare_locust()"


class Start(NamedTuple):
    arguments: list[str]
    """Those of Python."""
    at_most: float | None


def starts(nodes: tuple[str, ...]) -> dict[str, Start]:
    program = ["-m", "confman_tui"]
    runs = sorted(folder.name for folder in SAVED_RESULTS.glob("runs/*write-1u*"))
    return {
        "version": Start([*program, "--version"], 0.2),
        "status": Start([*program, "status", ",".join(nodes)], 0.7),
        "compare": Start([*program, "compare", "--anyway", *runs], 0.7),
        "headless": Start(["-c", IMPORTS.format(module="confman_tui.headless", afterwards="")], 0.7),
        "with-locust": Start(["-c", IMPORTS.format(module="confman_tui.headless", afterwards=IMPORT_LOCUST)], None),
    }


def instructions_of(python: str, arguments: list[str], home: Path) -> int:
    variables = {**os.environ, "HOME": str(home), "PYTHONHASHSEED": "0", "PYTHONDONTWRITEBYTECODE": ""}
    profile = home / "profile"
    cachegrind = ["valgrind", "-q", "--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={profile}"]
    # The first run writes the bytecode, which an installed program has.
    for prefix in ([], cachegrind):
        # -P: each Python is to import its own version, not that of the working folder.
        command = [*prefix, python, "-P", *arguments]
        done = subprocess.run(command, cwd=home, env=variables, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
    (count,) = re.findall(r"^summary: (\d+)", profile.read_text(), re.MULTILINE)
    return int(count)


def compare(name: str, start: Start, other_python: str | None, home: Path) -> bool:
    """Print our count, or the ratio of the two versions. Return False if that misses its bound."""
    ours = instructions_of(sys.executable, start.arguments, home)
    if other_python is None:
        print(f"{name}: {ours / 1e6:,.0f} million instructions", flush=True)
        return True
    theirs = instructions_of(other_python, start.arguments, home)
    ratio = ours / theirs
    is_met = start.at_most is None or ratio <= start.at_most
    line = f"{name}: ratio {ratio:.3f} ({ours / 1e6:,.0f} against {theirs / 1e6:,.0f} million instructions)"
    if start.at_most is not None:
        line += f", bound ≤ {start.at_most}: {'met' if is_met else 'MISSED'}"
    print(line, flush=True)
    return is_met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", nargs="?", help="of an environment that has the other version")
    parser.add_argument("--only", choices=starts(()), action="append", help="instead of all; repeatable")
    given = parser.parse_args()
    if not shutil.which("valgrind"):
        parser.error("valgrind is not on the PATH")
    with tempfile.TemporaryDirectory() as temporary, DemoCluster(1, "auto") as cluster:
        assert cluster.wait_ready(60)
        home = Path(temporary)
        shutil.copytree(SAVED_RESULTS, home / "results")
        by_name = starts(cluster.urls)
        met = [compare(name, by_name[name], given.python, home) for name in given.only or by_name]
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
