"""What measuring costs: the stock ``locust`` command against this program, on the same server, in turn.

    python -m tests.benchmarks.observer_effect [--seconds 8] [--delays 0,6] [--sides stock,screen,…]
        [--flags "--poll 250 --probe 0"]

Sides:
  stock     ``locust --headless`` with a plain `FastHttpUser` (`plain_file.py`): what the ratios are taken to
  requests  the same with a plain `HttpUser`
  same      the same with our user class (`stock_file.py`): what the session and the screen cost, our client aside
  engine    our load engine on its thread, without session and screen
  quiet     ``confman-tui --headless`` that hardly polls (every 10 s) and does not probe
  headless  ``confman-tui --headless``: polling, probing, files
  unkept    the same, but that it keeps no runs
  screen    ``confman-tui`` in a pseudo-terminal of 120×40, both graphs live
  wide      the same of 200×50
  workers1  as screen, with ``--workers 1``
  workers2  as screen, with ``--workers 2``

Ten users read one-kilobyte values without a pause (scenario read-10u) from a server in a process of its own that
answers at once, then one that takes 6 ms. Every side records each request with the same listener, and all percentiles
are read from the same kind of HdrHistogram. Each repetition runs all sides in turn; ratios are to the stock command
of the same repetition, and `paired` says how many are made.

``req/cpu`` is requests per CPU second of all processes that the side has started (ours: with screen, graphs and polls),
between the first and the last whole second of its load, as the server counts them.
"""

import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import psutil

from confman_tui.measurement.histogram import decode
from tests.benchmarks import paired
from tests.benchmarks.terminal import SIZE, WIDE, in_terminal, leave, wait
from tests.support.confman_server import KEY, Server
from tests.support.stock_command import stock_command

ROOT = Path(__file__).resolve().parents[2]
SCENARIO, SCENARIO_KEY, USERS = "read-10u", b"4", 10
KEYS = [(f"bench-small-{i:03d}", f"key-{k:012x}") for i in range(5) for k in range(20)]
FLAGS: list[str] = []
"""Further arguments of the program, on every side that runs it."""
METRICS = {"rps": "requests/s", "p99_us": "p99", "p999_us": "p99.9", "max_us": "max", "per_cpu_s": "req/cpu"}
HIGHER_IS_BETTER = ("rps", "per_cpu_s")
SLOW_SERVER_BOUNDS = {"rps": 1.0, "p99_us": 1.05, "p999_us": 1.15}
SCREEN_BOUNDS = {0.0: {"rps": 0.97, "p99_us": 1.25, "p999_us": 1.8}, 6.0: SLOW_SERVER_BOUNDS}
BOUNDS = {
    "headless": SCREEN_BOUNDS,
    "screen": SCREEN_BOUNDS,
    "wide": SCREEN_BOUNDS,
    "workers1": {0.0: {"rps": 1.05, "p99_us": 1.05, "p999_us": 1.10}, 6.0: SLOW_SERVER_BOUNDS},
    "workers2": {0.0: {"per_cpu_s": 0.9}},
}
"""Of the ratios to the stock command, by side and by the milliseconds that the server takes."""
OTHER_BOUNDS = {("screen", "requests"): 4.0, ("headless", "quiet"): 0.97, ("headless", "unkept"): 0.99}
"""Of one side's requests/s relative to another's, if the server responds at once."""


@dataclass(frozen=True)
class Figures:
    """What one side measured once."""

    rps: float
    p99_us: int
    p999_us: int
    max_us: int
    failures: int
    per_cpu_s: float = 0.0
    """Requests per CPU second of the side's processes; 0 when the load was too short for it."""


class CpuCount:
    """While inside: once a second, the CPU time of this process's children but for the server, and what it served.

    The children are looked for when the load has begun, since a look takes the machine some milliseconds.
    """

    def __init__(self, server: Server) -> None:
        self._server = server
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._seconds: list[tuple[int, float]] = []
        """Requests served and CPU seconds used so far."""

    def _watch(self) -> None:
        family: list[psutil.Process] = []
        while not self._end.wait(1.0):
            served = int(self._server.control()["get"])
            if self._seconds and served == self._seconds[-1][0]:
                continue
            if not family and served:
                every = psutil.Process().children(recursive=True)
                family = [child for child in every if child.pid != self._server.process.pid]
            used = 0.0
            for process in family:
                with contextlib.suppress(psutil.Error):
                    times = process.cpu_times()
                    used += times.user + times.system
            self._seconds.append((served, used))

    def __enter__(self) -> CpuCount:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._end.set()
        self._thread.join()

    @property
    def per_cpu_s(self) -> float:
        """Of the whole seconds: neither the one in which the load began, nor the one in which it ended."""
        whole = [second for second in self._seconds if second[1] > 0][1:-1]
        if len(whole) < 2 or whole[-1][1] <= whole[0][1]:
            return 0.0
        return (whole[-1][0] - whole[0][0]) / (whole[-1][1] - whole[0][1])


def figures(requests: int, seconds: float, failures: int, histogram: str, max_us: int) -> Figures:
    whole = decode(histogram)
    at = whole.get_value_at_percentile
    return Figures((requests - failures) / seconds, int(at(99)), int(at(99.9)), max_us, failures)


def from_file(path: Path) -> Figures:
    """Figures that `stock_file` or `engine_alone` wrote."""
    content: dict[str, Any] = json.loads(path.read_text())
    return figures(
        content["requests"], content["seconds"], content["failures"], content["histogram"], content["max_us"]
    )


def from_summary(folder: Path) -> Figures:
    """Figures in the program's own ``_summary.json``."""
    content: dict[str, Any] = json.loads(next(folder.glob(f"*{SCENARIO}_summary.json")).read_text())
    return figures(
        content["requests"], content["duration_s"], content["failures"], content["histograms"]["all"], content["max_us"]
    )


def run(command: list[str], timeout_s: float, environment: dict[str, str] | None = None) -> None:
    """Run a side to its end. Its output is shown only if it fails."""
    done = subprocess.run(
        command, cwd=ROOT, env=environment, check=False, capture_output=True, text=True, timeout=timeout_s
    )
    if done.returncode:
        raise RuntimeError(f"{' '.join(command)} exited with {done.returncode}:\n{done.stdout}{done.stderr}")


def stock(server: Server, seconds: float, folder: Path, locustfile: str = "plain_file", user: str = "Fast") -> Figures:
    """The stock command."""
    registry = folder / "keys.json"
    registry.write_text(json.dumps(KEYS))
    out = folder / "stock.json"
    server.seed(KEYS)
    environment = {
        **os.environ,
        "BENCH_API_KEY": KEY.decode(),
        "BENCH_KEY_REGISTRY_FILE": str(registry),
        "BENCH_NAMESPACES": "bench-small-000",
        "OBSERVER_OUT": str(out),
    }
    command = stock_command(ROOT / f"tests/benchmarks/{locustfile}.py", user, USERS, seconds)
    run([*command, "--host", server.url], seconds + 60, environment)
    return from_file(out)


def engine(server: Server, seconds: float, folder: Path) -> Figures:
    """Our engine alone."""
    registry = folder / "keys.json"
    registry.write_text(json.dumps(KEYS))
    out = folder / "engine.json"
    server.seed(KEYS)
    command = [sys.executable, "-m", "tests.benchmarks.engine_alone", server.url, f"{seconds:g}", str(USERS)]
    run([*command, str(out), str(registry)], seconds + 60)
    return from_file(out)


def program(server: Server, seconds: float, folder: Path, *more: str, module: str = "confman_tui") -> list[str]:
    """The command line of the whole program against one node."""
    return [
        *(sys.executable, "-m", module, "--host", server.url, "--nodes", server.url),
        *("--duration", f"{seconds:g}", "--output-dir", str(folder), *FLAGS, *more),
    ]


def headless(server: Server, seconds: float, folder: Path, *more: str, module: str = "confman_tui") -> Figures:
    """The whole program without a screen."""
    command = program(server, seconds, folder, "--headless", "--scenario", SCENARIO, *more, module=module)
    run(command, seconds + 120)
    return from_summary(folder)


def screen(server: Server, seconds: float, folder: Path, *more: str, size: tuple[int, int] = SIZE) -> Figures:
    """The whole program in a pseudo-terminal: the scenario's key, its summary, then quit."""
    with in_terminal(program(server, seconds, folder, *more), size) as (terminal, process):
        counted = -1

        def seeded_and_quiet() -> bool:
            nonlocal counted
            # different keys, since the program's probe goes on writing one
            before, counted = counted, int(server.control()["keys"])
            return counted == before and counted >= 100

        wait(seeded_and_quiet, terminal, process, 60, every_s=0.5)
        os.write(terminal, SCENARIO_KEY)
        # looked for rarely: looking costs the load something too
        wait(lambda: any(folder.glob(f"*{SCENARIO}_summary.json")), terminal, process, seconds + 60, every_s=1.0)
        # the files may be there before the screen knows that the run is over: then it asks
        leave(terminal, process)
    return from_summary(folder)


SIDES: dict[str, Callable[[Server, float, Path], Figures]] = {
    "stock": stock,
    "requests": partial(stock, user="Requests"),
    "same": partial(stock, locustfile="stock_file", user="ReadUser"),
    "engine": engine,
    "quiet": lambda server, seconds, folder: headless(server, seconds, folder, "--poll", "10s", "--probe", "0"),
    "headless": headless,
    "unkept": partial(headless, module="tests.benchmarks.without_store"),
    "screen": screen,
    "wide": partial(screen, size=WIDE),
    "workers1": lambda server, seconds, folder: screen(server, seconds, folder, "--workers", "1"),
    "workers2": lambda server, seconds, folder: screen(server, seconds, folder, "--workers", "2"),
}


def ratios_to_measure(delay_ms: float, sides: list[str]) -> dict[tuple[str, str, str], paired.Ratio]:
    """Return empty ratios, by their side, the side that it is compared with, and the metric."""
    ratios = {}
    for side in (side for side in sides if side != "stock"):
        for metric, label in METRICS.items():
            bound = BOUNDS.get(side, {}).get(delay_ms, {}).get(metric)
            limit = "at_least" if metric in HIGHER_IS_BETTER else "at_most"
            ratios[side, "stock", metric] = paired.Ratio(f"{side} to stock, {label}", **{limit: bound})
    for (side, base), bound in OTHER_BOUNDS.items():
        if delay_ms == 0 and side in sides and base in sides:
            ratios[side, base, "rps"] = paired.Ratio(f"{side} to {base}, requests/s", at_least=bound)
    return ratios


def run_side(side: str, delay_ms: float, seconds: float) -> Figures:
    with Server(delay_ms) as server, tempfile.TemporaryDirectory() as folder, CpuCount(server) as cpu:
        result = SIDES[side](server, seconds, Path(folder))
    result = replace(result, per_cpu_s=cpu.per_cpu_s)
    print(
        f"  {side:9s} {result.rps:8.0f} req/s  p99 {result.p99_us / 1000:7.2f}  "
        f"p99.9 {result.p999_us / 1000:7.2f}  max {result.max_us / 1000:7.2f} ms  failures {result.failures}  "
        f"{result.per_cpu_s:.0f} per CPU s",
        flush=True,
    )
    return result


def measure(delay_ms: float, sides: list[str], options: argparse.Namespace) -> list[paired.Ratio]:
    ratios = ratios_to_measure(delay_ms, sides)
    for number in paired.until_decided(ratios.values(), options):
        found = {side: run_side(side, delay_ms, options.seconds) for side in paired.in_turn(sides, number)}
        for (side, base, metric), ratio in ratios.items():
            ours = getattr(found[side], metric)
            theirs = getattr(found[base], metric)
            if ours and theirs:  # a short run has no CPU time
                ratio.add(ours / theirs)
    paired.show(ratios.values())
    return list(ratios.values())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser, time_limit_s=900)
    parser.add_argument("--seconds", type=float, default=8)
    parser.add_argument("--delays", default="0,6", help="milliseconds that the server takes, separated by commas")
    parser.add_argument("--sides", default=",".join(SIDES))
    parser.add_argument("--flags", default="", help="further arguments of the program, in one word")
    arguments = parser.parse_args()
    FLAGS[:] = arguments.flags.split()
    sides = arguments.sides.split(",")
    if "stock" not in sides or not set(sides) <= set(SIDES):
        parser.error(f"--sides must hold stock and may hold {', '.join(SIDES)}")
    ratios = []
    for delay in (float(text) for text in arguments.delays.split(",")):
        print(f"\nServer that takes {delay:g} ms, runs of {arguments.seconds:g} s", flush=True)
        print(f"  load of this machine in the last minute: {os.getloadavg()[0]:.1f} (other work spoils the figures)")
        ratios += measure(delay, sides, arguments)
    return paired.exit_code(ratios)


if __name__ == "__main__":
    sys.exit(main())
