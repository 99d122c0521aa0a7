"""Comparisons within one run of the program: in stretches of some seconds it works in one way or in another.

Two runs of the same command, one after the other, can differ by a tenth and more on a machine with other guests. Here
all that is compared happens within the same minutes.
"""

import argparse
import random
import statistics
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from hdrh.histogram import HdrHistogram
from hdrh.log import HistogramLogReader

from confman_tui.measurement.histogram import HIGHEST_US, LOWEST_US, SIGNIFICANT_DIGITS
from tests.benchmarks import paired

STRETCH_S = 3.0
"""Of each way, in each round."""
ROUNDS_PER_RUN = 8
"""Unless their number is fixed: the interval is checked after each run."""
SETTLE_S = 0.25
"""How long the program may take to change its way."""


@dataclass(frozen=True)
class Stretch:
    """Some seconds in one way."""

    round: int
    way: str
    start: float
    end: float


RunRounds = Callable[[int, Path], list[Stretch]]
"""Runs the program once, for this many rounds and with its results in this folder."""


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


def compare(ways: Sequence[str], run: RunRounds, at_least: float, options: argparse.Namespace) -> int:
    """Print the second way's requests/s relative to the first's in the same round, and its latencies relative to the
    first's in all rounds together. Return the exit code."""
    base, other = ways
    ratio = paired.Ratio(f"requests/s of {other} to {base}", at_least=at_least)
    latencies = {way: _histogram() for way in ways}
    runs = paired.until_decided([ratio], options) if options.pairs is None else [0]
    for _ in runs:
        rates: dict[tuple[int, str], list[float]] = defaultdict(list)
        with tempfile.TemporaryDirectory() as folder:
            stretches = run(options.pairs or ROUNDS_PER_RUN, Path(folder))
            for start, end, second in seconds_of(Path(folder)):
                for stretch in stretches:
                    if stretch.start + SETTLE_S <= start and end <= stretch.end:
                        latencies[stretch.way].add(second)
                        rates[stretch.round, stretch.way].append(second.get_total_count() / (end - start))
        for (number, way), found in rates.items():
            if way == other and (number, base) in rates:
                ratio.add(statistics.mean(found) / statistics.mean(rates[number, base]))
    print(ratio)
    print("  ".join(f"p{share:g} {_ratio(latencies, base, other, share)}" for share in (50, 99, 99.9)))
    return paired.exit_code([ratio])


def _ratio(latencies: dict[str, HdrHistogram], base: str, way: str, share: float) -> str:
    ours, others = (latencies[one].get_value_at_percentile(share) for one in (way, base))
    return f"{ours / others:.2f} ({ours / 1000:.2f} ms)"


@contextmanager
def program_under_load(
    command: Sequence[str], environment: Mapping[str, str], folder: Path
) -> Iterator[subprocess.Popen[bytes]]:
    """Start a headless run whose results go to the folder, and yield it once its load has begun."""
    with (folder / "log").open("w") as log:
        program = subprocess.Popen(command, env=environment, stdout=log, stderr=log)
        try:
            while not list(folder.glob("runs/*/*.hlog")):
                if program.poll() is not None:
                    raise RuntimeError(f"the program ended early:\n{(folder / 'log').read_text()[-2000:]}")
                time.sleep(0.5)
            yield program
        finally:
            if program.poll() is None:
                program.terminate()
                program.wait(30)
