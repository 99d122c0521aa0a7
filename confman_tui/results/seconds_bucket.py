"""Request counts and latencies aggregated over one or more seconds, for the graphs of the TUI and the reports."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import NamedTuple, Self

from confman_tui.load.run_model import SLICES_PER_S, Cause, SecondSample, Slice


class RequestStep(NamedTuple):
    """The requests that ended in [start, end), which a graph draws as one level: a `Slice` or a `SecondsBucket`."""

    start: float
    end: float
    reads_ok: int
    writes_ok: int
    failed: Mapping[Cause, int]
    p50_us: int | None = None
    p95_us: int | None = None
    p99_us: int | None = None
    max_us: int | None = None


@dataclass(frozen=True, slots=True)
class SecondsBucket:
    """Counts of successful (``ok``) and failed requests, and latencies, of one scenario. Times are epoch seconds."""

    start: float
    end: float
    ok: int
    writes_ok: int
    failed: Mapping[Cause, int]
    p50_us: int | None
    """The highest per-second value, as for the other percentiles; None if no request succeeded."""
    p95_us: int | None
    p99_us: int | None
    max_us: int | None
    scenario: str = ""
    slices: tuple[Slice, ...] = ()
    """When the requests ended; empty if that is unknown, or after merging."""

    @property
    def reads_ok(self) -> int:
        return self.ok - self.writes_ok

    @property
    def failures(self) -> int:
        return sum(self.failed.values())

    @property
    def seconds(self) -> float:
        return self.end - self.start

    @staticmethod
    def from_sample(sample: SecondSample, scenario: str) -> SecondsBucket:
        counts = sample.ok, sample.writes_ok, {cause: count for cause, count in sample.failed.items() if count}
        latencies = sample.p50_us, sample.p95_us, sample.p99_us, sample.max_us
        return SecondsBucket(sample.start, sample.end, *counts, *latencies, scenario, sample.slices)

    def steps(self, *, fine: bool) -> list[RequestStep]:
        """Return the slices if ``fine`` is set and they are known, else the whole bucket. A slice that the bucket
        shares with its neighbour is cut to the bucket's part."""
        if not (fine and self.slices):
            latencies = self.p50_us, self.p95_us, self.p99_us, self.max_us
            return [RequestStep(self.start, self.end, self.reads_ok, self.writes_ok, self.failed, *latencies)]
        steps = []
        for part in self.slices:
            start, end = part.number / SLICES_PER_S, (part.number + 1) / SLICES_PER_S
            if start < self.end and self.start < end:
                start, end = max(start, self.start), min(end, self.end)
            steps.append(RequestStep(start, end, *part[1:]))
        return steps

    def merged_with(self, later: Self) -> Self:
        return replace(
            self,
            end=later.end,
            ok=self.ok + later.ok,
            writes_ok=self.writes_ok + later.writes_ok,
            failed=Counter(self.failed) + Counter(later.failed) if later.failed else self.failed,
            p50_us=_max_ignoring_none(self.p50_us, later.p50_us),
            p95_us=_max_ignoring_none(self.p95_us, later.p95_us),
            p99_us=_max_ignoring_none(self.p99_us, later.p99_us),
            max_us=_max_ignoring_none(self.max_us, later.max_us),
            slices=(),
        )


def _max_ignoring_none(first: int | None, second: int | None) -> int | None:
    if first is None:
        return second
    return first if second is None else max(first, second)
