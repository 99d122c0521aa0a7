"""Comparisons within one run of the program: in stretches of some seconds it works in one way or in another.

Two runs of the same command, one after the other, can differ by a tenth and more on a machine with other guests. Here
all that is compared happens within the same minutes.
"""

from __future__ import annotations

import math
import random
import statistics
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from hdrh.histogram import HdrHistogram
from hdrh.log import HistogramLogReader

from confman_tui.load.metrics.histogram import HIGHEST_US, LOWEST_US, SIGNIFICANT_DIGITS

STRETCH_S = 3.0
"""Of each way, in each round."""
SETTLE_S = 0.25
"""How long the program may take to change its way."""


@dataclass(frozen=True)
class Stretch:
    """Some seconds in one way."""

    round: int
    way: str
    start: float
    end: float


class Control:
    """A file that names the way; the program looks at it."""

    def __init__(self, path: Path, way: str) -> None:
        self.path = path
        self.set(way)

    def set(self, way: str) -> None:
        """Change the way, in one step."""
        new = self.path.with_suffix(".new")
        new.write_text(way)
        new.replace(self.path)


def alternate(
    control: Control, ways: Sequence[str], rounds: int, let_pass: Callable[[float], None]
) -> Iterator[Stretch]:
    """In each round every way has its stretch, in random order. ``let_pass`` waits for some seconds."""
    for number in range(rounds):
        for way in random.sample(ways, len(ways)):
            control.set(way)
            start = time.time()
            let_pass(STRETCH_S)
            yield Stretch(number, way, start, time.time())


def length_s(ways: Sequence[str], rounds: int) -> float:
    """How long `alternate` takes, in seconds, with some to spare."""
    return rounds * len(ways) * (STRETCH_S + 0.1)


def seconds_of(folder: Path) -> Iterator[tuple[float, float, HdrHistogram]]:
    """Start, end and latencies in µs of each second, from the run's own logs of reads and writes."""
    for path in folder.glob("runs/*/*.hlog"):
        reader = HistogramLogReader(str(path), _histogram())
        while (second := reader.get_next_interval_histogram()) is not None:
            yield second.get_start_time_stamp() / 1000, second.get_end_time_stamp() / 1000, second


def _histogram() -> HdrHistogram:
    return HdrHistogram(LOWEST_US, HIGHEST_US, SIGNIFICANT_DIGITS)


def report(ways: Sequence[str], stretches: Sequence[Stretch], folder: Path, least_rps: float) -> bool:
    """Print a line for each way, with ratios to the first: requests/s to those of the same round, latencies of all
    rounds together. True if the second way has that many of the first one's requests/s, in the median."""
    latencies = {way: _histogram() for way in ways}
    rates: dict[tuple[int, str], list[float]] = defaultdict(list)
    for start, end, second in seconds_of(folder):
        for stretch in stretches:
            if stretch.start + SETTLE_S <= start and end <= stretch.end:
                latencies[stretch.way].add(second)
                rates[stretch.round, stretch.way].append(second.get_total_count() / (end - start))
    good = True
    for way in ways:
        ratios = [
            statistics.mean(found) / statistics.mean(rates[number, ways[0]])
            for (number, other), found in rates.items()
            if other == way and (number, ways[0]) in rates
        ]
        middle = statistics.median(ratios)
        error = statistics.stdev(ratios) / math.sqrt(len(ratios)) if len(ratios) > 1 else math.inf
        tail = "  ".join(f"p{share:g} {_ratio(latencies, ways[0], way, share)}" for share in (50, 99, 99.9))
        verdict = ""
        if way == ways[1]:
            good = middle >= least_rps
            verdict = f"  requests/s {'ok' if good else 'MISSED'} ≥ {least_rps}"
        mean = statistics.mean(ratios)
        print(f"  {way:14s} requests/s {middle:.3f} (mean {mean:.3f} ± {error:.3f})  {tail}{verdict}", flush=True)
    return good


def _ratio(latencies: dict[str, HdrHistogram], base: str, way: str, share: float) -> str:
    ours, others = (latencies[one].get_value_at_percentile(share) for one in (way, base))
    return f"{ours / others:.2f} ({ours / 1000:.2f} ms)"
