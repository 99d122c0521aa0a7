"""Make each cause of an election from outside, on real clusters, and record the program's view of it.

    python -m tests.benchmarks.election_causes.record FOLDER [--system etcd,consul] [--cause killed,links]

It needs root, util-linux, iproute2, nftables and strace, and the systems' programs on the PATH. Each recording gets a
folder SYSTEM-WAY-quiet (a watch) or SYSTEM-WAY-load (write-10u), which appears when it is complete:

    results/       the program's output folder
    output.json    its standard output; progress.txt is its standard error
    PORT.log       the whole output of the node with this client port
    truth.json     the cause, the node to blame, and the steps. A step's `wins_before` counts the wins in the logs
                   until then, which shows further elections after the cause was undone

Recordings that FOLDER already has are kept. If a cause does not take in three attempts, the exit code is 1.
"""

import argparse
import asyncio
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

from tests.benchmarks.election_causes.clusters import CLUSTERS
from tests.benchmarks.election_causes.ways import WAYS

ROOT = Path(__file__).resolve().parents[3]
ATTEMPTS = 3
MODES = ("quiet", "load")
IN_NAMESPACES = ("unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child")
ENVIRONMENT = {"TZ": "UTC"} | {name: os.environ[name] for name in ("PATH", "HOME", "PYTHONPATH") if name in os.environ}
"""No other variable may configure a node or the program. Vault also logs the names of all."""
STAGGER_S = 3.0
"""Between the starts of two recordings, since starting takes most of their CPU time."""


class Case(NamedTuple):
    system: str
    way: str
    mode: str

    @property
    def name(self) -> str:
        return "-".join(self)


class Recorder:
    def __init__(self, folder: Path, settings: str) -> None:
        self._folder = folder
        self._settings = settings
        self._starting = asyncio.Lock()

    async def record_all(self, cases: list[Case], jobs: int) -> list[Case]:
        """Return those that failed."""
        waiting = iter(cases)
        failed = []

        async def work() -> None:
            for case in waiting:
                if not await self._record(case):
                    failed.append(case)

        async with asyncio.TaskGroup() as group:
            for _ in range(jobs):
                group.create_task(work())
        return failed

    async def _record(self, case: Case) -> bool:
        for attempt in range(1, ATTEMPTS + 1):
            async with self._starting:
                await asyncio.sleep(STAGGER_S)
            with tempfile.TemporaryDirectory(prefix=f".{case.name}-", dir=self._folder) as scratch:
                partial = Path(scratch, case.name)
                problem = await self._attempt(case, partial)
                if problem is None:
                    shutil.move(partial, self._folder)
                    print(f"{case.name}: recorded", flush=True)
                    return True
            print(f"{case.name}: attempt {attempt} of {ATTEMPTS} failed: {problem}", flush=True)
        return False

    async def _attempt(self, case: Case, partial: Path) -> str | None:
        """Return what went wrong, if anything."""
        (partial / "data").mkdir(parents=True)
        command = [sys.executable, "-m", f"{__package__}.recording", str(partial), *case, self._settings]
        process = await asyncio.create_subprocess_exec(
            *IN_NAMESPACES,
            *command,
            cwd=ROOT,
            env=ENVIRONMENT,
            stdin=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
            start_new_session=True,
        )
        try:
            _, errors = await process.communicate()
        except asyncio.CancelledError:
            process.kill()
            await process.communicate()
            raise
        (partial / "data").rmdir()
        return errors.decode().strip() if process.returncode else None


async def record(cases: list[Case], folder: Path, settings: str, jobs: int) -> list[Case]:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, asyncio.current_task().cancel)
    recorder = Recorder(folder, settings)
    failed = await recorder.record_all([case for case in cases if case.way != "overload"], jobs)
    return failed + await recorder.record_all([case for case in cases if case.way == "overload"], jobs=1)


def chosen_cases(systems: list[str], causes: list[str], modes: str) -> list[Case]:
    cases = []
    for system_index, system in enumerate(systems):
        ways = [name for name, way in WAYS.items() if system in way.systems and {name, way.cause} & set(causes)]
        for index, way in enumerate(ways, system_index):
            chosen_modes = {"both": MODES, "alternate": [MODES[index % 2]]}.get(modes, [modes])
            cases += [Case(system, way, mode) for mode in chosen_modes]
    return cases


def _add_names(parser: argparse.ArgumentParser, flag: str, known: Collection[str]) -> None:
    def names(text: str) -> list[str]:
        if not set(text.split(",")) <= set(known):
            raise argparse.ArgumentTypeError(f"there are {', '.join(known)}")
        return text.split(",")

    parser.add_argument(flag, type=names, default=list(known), help=f"some of {', '.join(known)} (default: all)")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    _add_names(parser, "--system", CLUSTERS)
    _add_names(parser, "--cause", dict.fromkeys([*WAYS, *(way.cause for way in WAYS.values())]))
    parser.add_argument("--mode", choices=["both", "alternate", *MODES], default="both", help="default: both")
    parser.add_argument(
        "--settings",
        choices=["recommended", "default"],
        default="recommended",
        help="recommended (the default): Consul and Vault have a Raft multiplier of 1, and Consul serves its metrics",
    )
    parser.add_argument("--jobs", type=int, choices=range(1, 17), default=6, metavar="N", help="recordings at once (6)")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("namespaces and the firewall need root")
    missing = [name for name in ("unshare", "ip", "nft", "strace", *arguments.system) if not shutil.which(name)]
    if missing:
        parser.error(f"not on the PATH: {', '.join(missing)}")

    folder = arguments.folder.resolve()
    folder.mkdir(parents=True, exist_ok=True)
    cases = chosen_cases(arguments.system, arguments.cause, arguments.mode)
    cases = [case for case in cases if not (folder / case.name).exists()]
    try:
        failed = asyncio.run(record(cases, folder, arguments.settings, arguments.jobs))
    except asyncio.CancelledError:
        return 130
    print(f"{len(cases) - len(failed)} of {len(cases)} recorded")
    for case in failed:
        print(f"not recorded: {case.name}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
