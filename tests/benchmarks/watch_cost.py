"""What watching a cluster costs it: stock ``locust`` against this program, on the same cluster, in turn.

    python -m tests.benchmarks.watch_cost [--system etcd] [--nodes URL,URL,URL] [--seconds 4]
        [--scenarios read-1u,…]

`observer_effect` asks what the program costs the load that it makes; its server costs nothing and so can't show what
polls and probe writes cost a cluster. This one can: its nodes do for each of them what a cluster does. Without
``--nodes`` it starts the demo cluster, with ``--system etcd`` three nodes of the ``etcd`` on the PATH; a key for
others is taken from CONFMAN_BENCH_API_KEY (default: Confman's development key). ``--nodes`` are listed with the entry
first.

Sides:
  stock     ``locust --headless`` with a plain `FastHttpUser` (`spread_file.py`), users in turn over the nodes from the
            first on, or all on the leader in scenarios that write only: what the ratios are taken to
  headless  ``confman-tui --headless``
  screen    ``confman-tui`` in a pseudo-terminal of 120×40
  quiet     as headless, without a probe and with a poll each second (not in the default)
  bare      as headless, without reading the nodes' own metrics (not in the default)
  workers1  as screen, with ``--workers 1`` (not in the default)

Each side seeds the same number of entries of the same kind and size right before its run and removes them and its own
writes after it; each run has a warm-up that its figures leave out. The cluster is warmed before the first run. Each
repetition runs all sides in turn, beginning with another one; ratios are to the stock command of the same repetition,
and `paired` says how many are made. The stock command's p99 is the nearest rank of all its latencies.

CPU is what `psutil` says of the processes, in seconds per 1,000 requests: nodes (where they are on this machine), the
process that polls, the thread that makes the load, and all the rest of the program: session, screen, graphs. Polls and
probe writes per second are what the program's result says; "seen" are the writes to the probe's namespace that the
cluster itself has counted, as versions of its entries.
"""

import argparse
import os
import statistics
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from confman_tui.settings.scenarios import builtin_names
from tests.benchmarks import paired
from tests.benchmarks.cluster_under_test import ClusterUnderTest, cluster_under_test
from tests.benchmarks.watch_sides import DEFAULT_SIDES, SIDES, Figures, Length, idle_shares, run_side

SCENARIOS = ("read-1u", "read-10u", "write-1u", "write-10u", "mixed-10u")
BOUNDS = {
    "demo": {"headless": (0.97, 1.10), "screen": (0.95, 1.15), "writes": (0.97, 1.15)},
    "etcd": {"headless": (0.97, 1.10), "screen": (0.95, 1.15), "writes": (0.97, 1.15)},
    # a cluster of servers that share the cores with the load: the noise is larger
    "given": {"headless": (0.93, 1.20), "screen": (0.90, 1.20), "writes": (0.97, 1.15)},
}
"""Least ratio of requests/s and largest of p99, by the kind of cluster, then by side in scenarios that only read."""
IDLE_LIMITS = {"calm": {"poller": 0.03, "all": 0.05}, "alert": {"poller": 0.15}}
"""Shares of a core that an idle program with a screen may use."""
IDLE_ARGUMENTS: dict[str, tuple[str, ...]] = {"calm": (), "alert": ("--poll", "50ms", "--probe", "50ms")}
"""Alert's pace is set for good here, since no fault must be caused in a cluster that was given."""
CALM_WRITES_S = 0.05
"""Probe writes a second above which it is not calm: one alert in a run is more than this."""

Results = dict[str, list[Figures]]


def measure(
    cluster: ClusterUnderTest, name: str, sides: Sequence[str], options: argparse.Namespace
) -> tuple[Results, list[paired.Ratio]]:
    """Run every side once per repetition. Return their results, and their ratios to the stock command."""
    bounds = BOUNDS[cluster.kind]
    rps = {}
    p99 = {}
    for side in (side for side in sides if side != "stock"):
        min_rps, max_p99 = bounds.get(side if name.startswith("read") else "writes", bounds["screen"])
        rps[side] = paired.Ratio(f"{name}, {side}, requests/s", at_least=min_rps)
        p99[side] = paired.Ratio(f"{name}, {side}, p99", at_most=max_p99)
    ratios = [*rps.values(), *p99.values()]
    found: Results = {side: [] for side in sides}
    for number in paired.until_decided(ratios, options):
        for side in paired.in_turn(sides, number):
            figures = run_side(side, cluster, name, Length(options.seconds, options.warmup))
            found[side].append(figures)
            print(f"  {number + 1} {side:9s} {_text_of(figures)}", flush=True)
        for side in rps:
            rps[side].add(found[side][-1].rps / found["stock"][-1].rps)
            p99[side].add(found[side][-1].p99_ms / found["stock"][-1].p99_ms)
    return found, ratios


def _text_of(figures: Figures) -> str:
    cpu = " ".join(f"{role} {seconds:.3f}" for role, seconds in figures.per_thousand.items())
    nodes = " ".join(f"{node.rpartition(':')[2]}:{count}" for node, count in sorted(figures.per_node.items()))
    return (
        f"{figures.rps:7.1f} req/s  p99 {figures.p99_ms:6.2f} ms  failures {figures.failures}  added/s: "
        f"polls {_rate(figures.polls)}, scrapes {_rate(figures.scrapes)}, "
        f"probe writes {_rate(figures.probe_writes)} (seen {_rate(figures.seen_writes)})"
        f"  CPU s/1000: {cpu}{'  by node ' + nodes if nodes else ''}"
    )


def _rate(value: float | None) -> str:
    return "?" if value is None else f"{value:.1f}"


def problems(cluster: ClusterUnderTest, name: str, results: Sequence[Figures]) -> Iterator[str]:
    """Yield what is wrong with a side's runs, whatever their speed."""
    added = [figures.seen_writes for figures in results if figures.seen_writes is not None]
    if added and statistics.median(added) > CALM_WRITES_S:
        yield f"monitoring added {statistics.median(added):.1f} writes/s"
    if elsewhere := sum(name == "read-1u" and set(figures.per_node) != {cluster.nodes[0]} for figures in results):
        yield f"{elsewhere} runs read from another node than the stock command's"
    if failures := sum(figures.failures for figures in results):
        yield f"{failures} requests failed"


def idle(cluster: ClusterUnderTest, seconds: float) -> bool:
    """Print what the idle program uses, calm and at alert's pace; True when the limits are kept."""
    good = True
    for mode, limits in IDLE_LIMITS.items():
        with tempfile.TemporaryDirectory() as folder:
            shares = idle_shares(cluster, seconds, Path(folder), *IDLE_ARGUMENTS[mode])
        for what, share in shares.items():
            limit = limits.get(what)
            kept = limit is None or share <= limit
            good &= kept
            verdict = "" if limit is None else f" {'ok' if kept else 'MISSED'} ≤ {limit * 100:.0f} %"
            print(f"  idle, {mode:5s} {what:6s} {share * 100:5.1f} % of a core{verdict}", flush=True)
    return good


def warm(cluster: ClusterUnderTest, seconds: int) -> None:
    """Unmeasured load of both kinds, until the nodes have compiled and cached what they will."""
    for name in ("read-10u", "mixed-10u") if seconds else ():
        run_side("stock", cluster, name, Length(seconds, 1))


def _chosen(parser: argparse.ArgumentParser, flag: str, text: str, allowed: Sequence[str]) -> list[str]:
    chosen = [part for part in text.split(",") if part]
    unknown = [part for part in chosen if part not in allowed]
    if unknown or not chosen:
        parser.error(f"{flag} {text}: allowed are {', '.join(allowed)}, separated by commas")
    return chosen


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", default="", help="URLs, the entry first (default: the demo cluster)")
    parser.add_argument("--system", choices=("confman", "etcd"), default="confman")
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=4, help="of each run that count")
    parser.add_argument("--warmup", type=int, default=1, help="seconds of each run that do not count")
    parser.add_argument("--warm", type=int, default=5, help="seconds of reads and of writes before everything, 0: none")
    parser.add_argument("--scenarios", default=",".join(SCENARIOS))
    parser.add_argument("--sides", default=",".join(DEFAULT_SIDES))
    parser.add_argument("--idle", type=int, default=15, help="seconds of watching the idle program, 0: not at all")
    arguments = parser.parse_args()
    scenarios = _chosen(parser, "--scenarios", arguments.scenarios, builtin_names())
    sides = _chosen(parser, "--sides", arguments.sides, tuple(SIDES))
    if "stock" not in sides:
        parser.error("--sides must hold stock: ratios are to it")
    if arguments.seconds < 1 or arguments.warmup < 1:
        parser.error("--seconds and --warmup are whole numbers from 1 on")
    nodes = [node for node in arguments.nodes.split(",") if node]
    good = True
    all_ratios = []
    with cluster_under_test(nodes, arguments.system) as cluster:
        print(
            f"{cluster.kind} cluster, {', '.join(cluster.nodes)}; leader {cluster.leader()}; {cluster.entries()} keys "
            f"at start; runs of {arguments.warmup} + {arguments.seconds} s; load of this "
            f"machine in the last minute {os.getloadavg()[0]:.1f} (other work spoils the figures)",
            flush=True,
        )
        warm(cluster, arguments.warm)
        for name in scenarios:
            print(f"\n{name}", flush=True)
            found, ratios = measure(cluster, name, sides, arguments)
            all_ratios += ratios
            del found["stock"]
            for side, results in found.items():
                for problem in problems(cluster, name, results):
                    good = False
                    print(f"{name}, {side}: MISSED, {problem}", flush=True)
        print("\nRelative to the stock command:")
        paired.show(all_ratios)
        if arguments.idle:
            good &= idle(cluster, arguments.idle)
    return paired.exit_code(all_ratios, others_met=good)


if __name__ == "__main__":
    sys.exit(main())
