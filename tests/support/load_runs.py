"""Plans, runs and observers for the tests of the package `load`."""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

from confman_tui.history.operation import Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.engine import Engine
from confman_tui.load.metrics.second_counts import OperationCounts, SecondCounts
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.settings.scenarios import ReadRouting, Target
from confman_tui.settings.workload import OperationKind, Workload
from tests.support.keys import ADMIN
from tests.support.waiting import DEADLINE_S, wait_for

API_KEY = ADMIN
KEYS = tuple((f"bench-small-{i % 3:03d}", f"key-{i:012x}") for i in range(20))
NAMESPACES = ("bench-small-000", "bench-small-001", "bench-small-002")


def plan(
    *,
    users: int = 4,
    seconds: float | None = 0.3,
    write_share: float = 1.0,
    target: Target = Target.LEADER,
    wait_s: tuple[float, float] = (0.0, 0.0),
    payload: int = 100,
    csv_prefix: Path | None = None,
    rate: float | None = None,
    warmup_s: float = 0.0,
    reads: ReadRouting = ReadRouting.ALL,
    workload: Workload | None = None,
) -> RunPlan:
    """A short run."""
    return RunPlan(
        scenario="test",
        users=users,
        duration_s=seconds,
        target=target,
        workload=workload or Workload.put_get(write_share, wait_s),
        payload_bytes=payload,
        namespaces=NAMESPACES,
        keys=KEYS,
        api_key=API_KEY,
        csv_prefix=csv_prefix,
        rate=rate,
        warmup_s=warmup_s,
        reads=reads,
    )


def second_of(
    start: float,
    end: float,
    *,
    reads: Iterable[int] = (),
    writes: Iterable[int] = (),
    node: str = "http://127.0.0.1:1",
    **fields: Any,
) -> SecondCounts:
    """A second in which one node answered reads and writes after these numbers of µs; failures are of no node."""
    sent = {
        OperationKind.GET: OperationCounts(dict(Counter(reads))),
        OperationKind.PUT: OperationCounts(dict(Counter(writes))),
    }
    return SecondCounts(start, end, by_node={node: sent}, **fields)


class Book:
    """A `OperationSink` that keeps everything."""

    def __init__(self) -> None:
        self.operations: list[Operation] = []
        self.starts: list[float] = []
        self.intended: list[float | None] = []
        self.ends: list[tuple[str, str, int, float, float, str, WriteOutcome]] = []

    def started(self, at: float) -> None:
        self.starts.append(at)

    def ended(self, one: Operation) -> None:
        self.operations.append(one)
        self.intended.append(one.due)
        self.ends.append((one.namespace, one.key, one.value, one.start, one.end, one.node, one.outcome))

    def outcomes(self) -> set[WriteOutcome]:
        return {end[-1] for end in self.ends}


def run(
    engine: Engine, the_plan: RunPlan, *, history: Book | None = None, samples: list[SecondSample] | None = None
) -> RunOutcome:
    """Run it to its end."""
    kept = samples if samples is not None else []
    return engine.run(the_plan, on_sample=kept.append, history=history).result(DEADLINE_S)


def run_until_written(engine: Engine, the_plan: RunPlan, least: int, *, history: Book | None = None) -> RunOutcome:
    """Run it, however long that takes, until at least ``least`` writes have ended in any way."""
    book = history if history is not None else Book()
    future = engine.run(replace(the_plan, duration_s=None), on_sample=lambda _: None, history=book)
    wait_for(lambda: len(book.ends) >= least, f"{least} writes")
    engine.stop_run()
    return future.result(DEADLINE_S)


def wait_until(condition: Callable[[], bool], seconds: float = DEADLINE_S) -> None:
    """Wait for a condition; fails when it does not come true in time."""
    wait_for(condition, deadline_s=seconds)


__all__ = [
    "API_KEY",
    "KEYS",
    "NAMESPACES",
    "Book",
    "plan",
    "replace",
    "run",
    "run_until_written",
    "second_of",
    "wait_until",
]
