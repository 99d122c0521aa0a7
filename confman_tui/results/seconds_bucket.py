"""Request counts and latencies aggregated over one or more seconds, for the graphs of the TUI and the reports."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Self

import msgspec

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.percentiles import ShownPercentiles
from confman_tui.measurement.sample import SLICES_PER_S, SecondSample, Slice


@dataclass(frozen=True, slots=True)
class RequestStep(ShownPercentiles):
    """The requests that ended in [start, end), which a graph draws as one level: a `Slice` or a `SecondsBucket`."""

    start: float
    end: float
    reads_ok: int
    writes_ok: int
    failed: Mapping[Cause, int]


@dataclass(frozen=True, slots=True)
class SecondsBucket(ShownPercentiles):
    """Counts of successful (``ok``) and failed requests of one scenario, and the highest per-second value of each
    percentile. Times are epoch seconds."""

    start: float
    end: float
    ok: int
    writes_ok: int
    failed: Mapping[Cause, int]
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
        percentiles = ShownPercentiles.percentiles_in(sample)
        return SecondsBucket(sample.start, sample.end, *counts, scenario, sample.slices, **percentiles)

    def steps(self, *, fine: bool) -> list[RequestStep]:
        """Return the slices if ``fine`` is set and they are known, else the whole bucket. A slice that the bucket
        shares with its neighbour is cut to the bucket's part."""
        if not (fine and self.slices):
            return [_step(self.start, self.end, self)]
        steps = []
        for part in self.slices:
            start = part.number / SLICES_PER_S
            end = (part.number + 1) / SLICES_PER_S
            if start < self.end and self.start < end:
                start = max(start, self.start)
                end = min(end, self.end)
            steps.append(_step(start, end, part))
        return steps

    def merged_with(self, *later: Self) -> Self:
        """Return one bucket for this one and those that follow it."""
        buckets = (self, *later)
        return replace(
            self,
            end=buckets[-1].end,
            ok=sum(bucket.ok for bucket in buckets),
            writes_ok=sum(bucket.writes_ok for bucket in buckets),
            failed=sum((Counter(bucket.failed) for bucket in buckets if bucket.failed), Counter[Cause]()),
            slices=(),
            **ShownPercentiles.highest_percentiles(buckets),
        )


def _step(start: float, end: float, part: Slice | SecondsBucket) -> RequestStep:
    return RequestStep(start, end, part.reads_ok, part.writes_ok, part.failed, **ShownPercentiles.percentiles_in(part))


class SlicedSecond(msgspec.Struct, frozen=True):
    """The part of a `SecondSample` that a report's graphs need besides the timeline's CSV file."""

    start: float
    slices: tuple[Slice, ...] = ()
    end: float = 0.0
    users: int = 0
    max_us: int | None = None
    oldest_in_flight_s: float = 0.0
    client_stall_s: float | None = None
    still_stalled: int = 0
    stalled_count: int = 0
    hub_lag_s: float = 0.0
    worker_cpu: Mapping[str, float] = msgspec.field(default_factory=dict)
