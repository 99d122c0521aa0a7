"""What booking every write costs: memory for ten million writes, CPU time per write, and speed of the load engine.

    python -m tests.benchmarks.booking [--writes 10000000] [--cpu-pairs 7] [--seconds 4]

The bound for memory is 600 MB for ten million writes. The cost in time is shown twice: as the recorder's CPU time per
write, and as the writes of ten users without think time against a server that responds at once, with and without
recording.
"""

import argparse
import statistics
import sys
import time
from collections.abc import Callable

import psutil

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.core.clock import now
from confman_tui.history.log import RECORD
from confman_tui.history.operation import Kind, Operation, OperationSink
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.workload import Workload
from tests.benchmarks import paired
from tests.support.keys import ADMIN

NODES = tuple(f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))
NAMESPACES = tuple(f"bench-xlarge-{n:03d}" for n in range(20))
DRAIN_EVERY = 1000
BOUND = 0.80


class NoObserver:
    """Takes what an observer takes and does nothing."""

    def started(self, at: float) -> None:
        """Nothing."""

    def ended(self, operation: Operation) -> None:
        """Nothing."""


def book_writes(observer: OperationSink, writes: int, rate: float, drain: Callable[[float], object] | None) -> float:
    """``writes`` writes at ``rate`` per second of made-up time; returns the CPU seconds that booking them took."""
    begun = time.thread_time()
    outcome = WriteOutcome.ACKNOWLEDGED
    at = 1_700_000_000.0
    step = 1.0 / rate
    for number in range(writes):
        at += step
        observer.started(at)
        observer.ended(
            Operation(
                Kind.PUT,
                NAMESPACES[number % 20],
                f"key-{number:012x}",
                number * 7919,
                at,
                at + 0.011,
                NODES[number % 3],
                outcome,
            )
        )
        if drain is not None and number % DRAIN_EVERY == 0:
            drain(at)
    return time.thread_time() - begun


def memory(writes: int) -> bool:
    """Resident memory before and after booking."""
    process = psutil.Process()
    before = process.memory_info().rss
    book = HistoryRecorder()
    peak = before

    def drain(at: float) -> None:
        nonlocal peak
        book.drain(at)
        peak = max(peak, process.memory_info().rss)

    book_writes(book, writes, 5000.0, drain)
    after = process.memory_info().rss
    print(f"memory: {writes:,} writes, {book.log.read_back_write_count() * RECORD.size / 1e6:.0f} MB of records")
    print(f"  resident memory grew by {(after - before) / 1e6:.0f} MB, at its peak {(peak - before) / 1e6:.0f} MB")
    kept = (peak - before) / writes <= 60
    print(f"  limit 600 MB for ten million: {'kept' if kept else 'BROKEN'}")
    return kept


def cost(pairs: int, writes: int = 200_000) -> None:
    """Cost of one write's booking, from pairs of a run with the book and one with an observer that does nothing."""
    differences = []
    for _ in range(pairs):
        book = HistoryRecorder()
        with_book = book_writes(book, writes, 5000.0, book.drain)
        without = book_writes(NoObserver(), writes, 5000.0, None)
        differences.append((with_book - without) / writes * 1e6)
    middle = statistics.median(differences)
    print(f"cost: {middle:.2f} µs a write (median of {pairs} pairs; {min(differences):.2f} to {max(differences):.2f})")
    for rate in (100, 1000, 5000, 8000):
        share = middle * rate / 1e6
        print(f"  at {rate:>5,} writes/s: {share:.2%} of one core")


def engine_runs(options: argparse.Namespace) -> paired.Ratio:
    """Return the writes per second of the load engine with recording, relative to none."""
    from confman_tui.load.engine import Engine
    from confman_tui.measurement.plan import RunPlan
    from confman_tui.settings.scenarios import Target
    from tests.support.confman_server import Server

    plan = RunPlan(
        scenario="booking",
        users=10,
        duration_s=options.seconds,
        target=Target.LEADER,
        workload=Workload.put_get(1.0),
        namespaces=NAMESPACES[:5],
        keys=(),
        api_key=ADMIN,
    )

    def run(engine: Engine, book: HistoryRecorder | None) -> tuple[float, float]:
        cpu_before = time.process_time()
        # without a book nothing is reported and no digest is made
        future = engine.run(plan, on_sample=lambda sample: None, history=book)
        while not future.done():
            time.sleep(0.2)
            if book is not None:
                book.drain(now())
        outcome = future.result()
        if outcome.failures or not outcome.writes_ok:
            raise SystemExit(f"the runs can't be compared: {outcome.failures} failures")
        used = time.process_time() - cpu_before
        return outcome.writes_ok / (outcome.ended - outcome.started), used / outcome.writes_ok * 1e6

    engine = Engine()
    engine.start()
    speed = paired.Ratio("writes/s with recording", at_least=BOUND)
    cpu = paired.Ratio("CPU time of a write with recording")
    unrecorded = []
    try:
        with Server() as server:
            engine.set_targets(server.url, (server.url,))
            run(engine, None)
            for number in paired.until_decided([speed], options):
                order = paired.in_turn((False, True), number)
                runs = {records: run(engine, HistoryRecorder() if records else None) for records in order}
                speed.add(runs[True][0] / runs[False][0])
                cpu.add(runs[True][1] / runs[False][1])
                unrecorded.append(runs[False])
    finally:
        engine.close(10.0)
    rate, cost_us = map(statistics.median, zip(*unrecorded, strict=True))
    print(f"without recording: {rate:,.0f} writes/s, {cost_us:.0f} µs of CPU each")
    paired.show([cpu, speed])
    return speed


def main() -> int:
    """Measures both and prints them; 0 when the limits are kept."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--writes", type=int, default=10_000_000)
    parser.add_argument("--cpu-pairs", type=int, default=7, help="for the CPU time of recording alone")
    parser.add_argument("--seconds", type=float, default=2.0, help="of one run of the engine")
    paired.add_options(parser)
    options = parser.parse_args()
    speed = engine_runs(options)
    cost(options.cpu_pairs)
    return paired.exit_code([speed], others_met=memory(options.writes))


if __name__ == "__main__":
    sys.exit(main())
