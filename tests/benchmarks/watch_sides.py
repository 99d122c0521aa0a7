"""The sides of `watch_cost`: the stock command, and the program with and without its screen, one run each."""

import contextlib
import json
import math
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

import psutil

from confman_tui.settings.scenarios import Scenario, Target, by_name
from confman_tui.systems import SYSTEMS
from tests.benchmarks.cluster_under_test import KEY_VARIABLE, NAMESPACES, SIZE, ClusterUnderTest
from tests.benchmarks.processor_time import ProcessorTime
from tests.benchmarks.terminal import in_terminal, leave, read_for, wait
from tests.support.demo_client import connect
from tests.support.stock_command import stock_command

ROOT = Path(__file__).resolve().parents[2]
_SETTLE_S = 1.0
"""Between the cleaning of one side and the next: what the cluster still has to flush and compact is no side's."""


@dataclass(frozen=True)
class Length:
    """How long a run is."""

    seconds: int
    warmup_s: int


@dataclass(frozen=True)
class Figures:
    """What one side measured once."""

    rps: float
    p99_ms: float
    failures: int
    per_thousand: dict[str, float]
    """Seconds of CPU per 1,000 requests: nodes, poller, load, rest."""
    polls: float | None
    """Added per second, as the program says; None where nothing says it. Likewise in the next."""
    probe_writes: float | None
    scrapes: float | None
    """Of the nodes' own metrics."""
    seen_writes: float | None
    """Probe writes per second that the cluster itself holds."""
    per_node: dict[str, int]


def nearest_rank(values: list[float], percent: float) -> float:
    """The smallest value that at least that many per cent are not above."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(len(ordered) * percent / 100) - 1)]


def _kept_environment(cluster: ClusterUnderTest, folder: Path) -> dict[str, str]:
    """Without anything of the developer's settings; the key in it, never in a command line."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("CONFMAN_", "BENCH_", "XDG_"))}
    homes = {f"XDG_{name}": str(folder / name.lower()) for name in ("CONFIG_HOME", "STATE_HOME", "CACHE_HOME")}
    return {**kept, **homes, "PYTHONPATH": str(ROOT), KEY_VARIABLE: cluster.key, "WATCH_COST_KEY": cluster.key}


@contextlib.contextmanager
def _observed(cluster: ClusterUnderTest, root: int) -> Iterator[ProcessorTime]:
    connection = connect(cluster.nodes[0])
    try:
        with ProcessorTime(cluster.pids, root, lambda: cluster.probe_writes(connection)) as observed:
            yield observed
    finally:
        connection.close()


def stock(cluster: ClusterUnderTest, scenario: Scenario, length: Length, folder: Path) -> Figures:
    """``locust --headless`` with `spread_file.py`, on data that it gets and that is removed afterwards."""
    keys = cluster.seed()
    all_write = SYSTEMS[cluster.system].facts.any_node_writes
    out = folder / "stock.json"
    doing = {
        "system": cluster.system,
        "nodes": cluster.nodes,
        "leader": cluster.leader() if scenario.target is Target.LEADER and not all_write else None,
        "keys": keys,
        "namespaces": NAMESPACES,
        "pause_s": scenario.wait_s,
        "write_share": scenario.write_share,
        "payload_bytes": SIZE,
        "warmup_s": length.warmup_s,
        "out": str(out),
    }
    environment = {**_kept_environment(cluster, folder), "WATCH_COST": json.dumps(doing)}
    locustfile = ROOT / "tests/benchmarks/spread_file.py"
    command = stock_command(locustfile, "Spread", scenario.users, length.seconds + length.warmup_s)
    try:
        with (folder / "stock.log").open("w") as log:
            process = subprocess.Popen(command, cwd=folder, env=environment, stdout=log, stderr=log)
            try:
                with _observed(cluster, process.pid) as observed:
                    process.wait(length.seconds + length.warmup_s + 60)
            finally:
                _end(process)
        if not out.exists():
            raise RuntimeError(f"the stock command measured nothing:\n{(folder / 'stock.log').read_text()[-2000:]}")
    finally:
        cluster.clean()
    content = json.loads(out.read_text())
    start, seconds, times = content["start"], content["seconds"], content["times_ms"]
    used = observed.used(start, start + seconds)
    requests = len(times) + content["failures"]
    per_thousand = {"nodes": used["nodes"], "poller": 0.0, "load": used["other"], "rest": 0.0}
    return Figures(
        rps=len(times) / seconds,
        p99_ms=nearest_rank(times, 99),
        failures=content["failures"],
        per_thousand={role: value / requests * 1000 for role, value in per_thousand.items()},
        polls=0.0,
        probe_writes=0.0,
        scrapes=0.0,
        seen_writes=observed.rate(start, start + seconds),
        per_node={},
    )


def _end(process: subprocess.Popen[Any]) -> None:
    if process.poll() is None:
        process.terminate()
        try:
            process.wait(15)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def command_of(cluster: ClusterUnderTest, folder: Path, *more: str) -> list[str]:
    """The program on that cluster."""
    return [
        *(sys.executable, "-m", "confman_tui", "--host", cluster.nodes[0], "--nodes", ",".join(cluster.nodes)),
        *("--output-dir", str(folder / "results"), *more),
    ]


def _timed(length: Length) -> tuple[str, ...]:
    return ("--duration", f"{length.seconds}s", "--warmup", f"{length.warmup_s}s")


def headless(cluster: ClusterUnderTest, scenario: Scenario, length: Length, folder: Path, *more: str) -> Figures:
    """The whole program without a screen."""
    command = command_of(cluster, folder, "--headless", "--scenario", scenario.name, *_timed(length), *more)
    with (folder / "program.log").open("w") as log:
        process = subprocess.Popen(command, cwd=folder, env=_kept_environment(cluster, folder), stdout=log, stderr=log)
        try:
            with _observed(cluster, process.pid) as observed:
                code = process.wait(length.seconds + length.warmup_s + 120)
        finally:
            _end(process)
    if code:
        raise RuntimeError(f"the program ended with {code}:\n{(folder / 'program.log').read_text()[-2000:]}")
    return _from_summary(folder, scenario, observed)


def screen(cluster: ClusterUnderTest, scenario: Scenario, length: Length, folder: Path, *more: str) -> Figures:
    """The whole program in a pseudo-terminal: the scenario's key, its summary, then quit."""
    environment = _kept_environment(cluster, folder)
    with (
        in_terminal(command_of(cluster, folder, *_timed(length), *more), environment=environment) as (
            terminal,
            process,
        ),
        _observed(cluster, process.pid) as observed,
    ):
        results = folder / "results"
        wait((results / "small-key-registry.json").exists, terminal, process, 60, every_s=0.5)
        # the screen learns of the seeded data a moment after the file is there
        read_for(terminal, process, _SETTLE_S)
        os.write(terminal, scenario.key.encode())
        # looked for rarely: looking costs the load something too
        summary = results / f"small-{scenario.name}_summary.json"
        wait(summary.exists, terminal, process, length.seconds + length.warmup_s + 60, every_s=1.0)
        leave(terminal, process)
    return _from_summary(folder, scenario, observed)


def _from_summary(folder: Path, scenario: Scenario, observed: ProcessorTime) -> Figures:
    path = folder / "results" / f"small-{scenario.name}_summary.json"
    content: dict[str, Any] = json.loads(path.read_text())
    start, end = (datetime.fromisoformat(content[name]).timestamp() for name in ("start", "end"))
    used, seconds, requests = observed.used(start, end), content["duration_s"], content["requests"]
    load = min(used["other"], content["generator"]["engine_cpu"]["mean"] * seconds)
    per_thousand = {"nodes": used["nodes"], "poller": used["poller"], "load": load, "rest": used["other"] - load}
    watch = content.get("watch") or {}
    return Figures(
        rps=(requests - content["failures"]) / seconds,
        p99_ms=content["p99_us"] / 1000,
        failures=content["failures"],
        per_thousand={role: value / requests * 1000 for role, value in per_thousand.items()},
        polls=watch["polls"] / seconds if "polls" in watch else None,
        probe_writes=watch["probe_writes"] / seconds if "probe_writes" in watch else None,
        scrapes=watch["scrapes"] / seconds if "scrapes" in watch else None,
        seen_writes=observed.rate(start, end),
        per_node=content["per_node"],
    )


def _polls(pid: int) -> bool:
    """Whether the program has started its polling process."""
    with contextlib.suppress(psutil.Error):
        return any("confman_tui.observer.process" in child.cmdline() for child in psutil.Process(pid).children())
    return False


def idle_shares(cluster: ClusterUnderTest, seconds: float, folder: Path, *more: str) -> dict[str, float]:
    """Shares of a core that the idle program with its screen uses: ``poller`` and ``all``."""
    environment = _kept_environment(cluster, folder)
    with (
        in_terminal(command_of(cluster, folder, *more), environment=environment) as (terminal, process),
        _observed(cluster, process.pid) as observed,
    ):
        if cluster.system == "confman":
            wait((folder / "results" / "small-key-registry.json").exists, terminal, process, 60, every_s=0.5)
        else:  # nothing is seeded before a scenario
            wait(partial(_polls, process.pid), terminal, process, 60, every_s=0.5)
        read_for(terminal, process, 3.0)
        start = time.time()
        read_for(terminal, process, seconds)
        end = time.time()
        leave(terminal, process)
    used = observed.used(start, end)
    return {
        "poller": used["poller"] / (end - start),
        "all": (used["poller"] + used["other"]) / (end - start),
    }


Side = Callable[[ClusterUnderTest, Scenario, Length, Path], Figures]


def _with(side: Callable[..., Figures], *more: str) -> Side:
    return lambda cluster, scenario, length, folder: side(cluster, scenario, length, folder, *more)


SIDES: dict[str, Side] = {
    "stock": stock,
    "headless": headless,
    "screen": screen,
    "quiet": _with(headless, "--probe", "0", "--poll", "1000"),
    "bare": _with(headless, "--no-metrics"),
    "workers1": _with(screen, "--workers", "1"),
}
DEFAULT_SIDES = ("stock", "headless", "screen")


def run_side(side: str, cluster: ClusterUnderTest, name: str, length: Length) -> Figures:
    """One run of one side; the cluster holds as many entries afterwards as before, or RuntimeError."""
    before = cluster.entries()
    with tempfile.TemporaryDirectory() as folder:
        figures = SIDES[side](cluster, by_name(name), length, Path(folder))
    after = cluster.entries()
    if after != before:
        raise RuntimeError(f"{side} left the cluster with {after} keys, it had {before}")
    time.sleep(_SETTLE_S)
    return figures
