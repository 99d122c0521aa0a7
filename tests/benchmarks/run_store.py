"""What keeping runs costs: opening a folder of thousands, and the session's thread, once a second.

    python -m tests.benchmarks.run_store [--runs 2000] [--seconds 60] [--rates 1000,5000,10000]

The limits of the design: a folder of 2,000 runs opens in under 0.5 s, and what is written once a second takes some ms
of the thread that shares the interpreter with the load. What the load notices of it, `observer_effect` shows (sides
``headless`` and ``unkept``).
"""

import argparse
import random
import statistics
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from confman_tui.storage.runs.latency_log import LatencyLog
from confman_tui.storage.runs.run_store import RunStore
from tests.support.kept_runs import kept
from tests.support.result_samples import START

OPENS_WITHIN_S = 0.5
TIMES = 5


def opening(runs: int) -> float:
    """Median seconds from nothing to the list of all runs."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for number in range(runs):
            kept(folder, number)
        took = []
        for _ in range(TIMES):
            began = time.perf_counter()
            assert len(RunStore(folder).runs()) == runs
            took.append(time.perf_counter() - began)
    print(f"  {runs:,} runs: {' '.join(f'{seconds:.3f}' for seconds in took)} s")
    return statistics.median(took)


def latencies(rate: int, chance: random.Random) -> Counter[int]:
    """A second's latencies, spread as those of a quick cluster are."""
    return Counter(int(chance.lognormvariate(8.0, 0.6)) for _ in range(rate))


def logging(rate: int, seconds: int) -> None:
    """CPU time of the thread that writes a second's latencies."""
    chance = random.Random(1)
    whole = [latencies(rate, chance) for _ in range(seconds)]
    with tempfile.TemporaryDirectory() as name:
        path = Path(name) / "read.hlog"
        log = LatencyLog(path, START)
        began = time.thread_time()
        for number, one in enumerate(whole):
            log.append_interval(START + number, START + number + 1, one)
        took = time.thread_time() - began
        log.close()
        size = path.stat().st_size
    print(f"  {rate:6,} requests/s: {took / seconds * 1000:.2f} ms a second, {size / seconds / 1024:.1f} KB a second")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=2000)
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--rates", default="1000,5000,10000")
    arguments = parser.parse_args()
    print("opening")
    opened = opening(arguments.runs)
    print("writing a second's latencies")
    for rate in arguments.rates.split(","):
        logging(int(rate), arguments.seconds)
    good = opened <= OPENS_WITHIN_S
    print(f"opens in {opened:.3f} s: {'ok' if good else 'MISSED'} <= {OPENS_WITHIN_S} s")
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
