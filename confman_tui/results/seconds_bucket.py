"""Request counts and latencies aggregated over one or more seconds, for the graphs of the TUI and the reports."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Self

from confman_tui.load.run_model import Cause, SecondSample

STALLED_SAMPLE_S = 1.5
"""A sample normally lasts one second. One at least this long means that the load generator stalled."""


@dataclass(frozen=True, slots=True)
class SecondsBucket:
    """Counts of successful (``ok``) and failed requests, and latencies, of one scenario. Times are epoch seconds."""

    start: float
    end: float
    seconds: float
    """The duration used to compute rates; a normal sample counts as exactly 1 s."""
    ok: int
    ok_max: int
    """The highest number of successful requests in any one second."""
    failed: Mapping[Cause, int]
    failed_max: int
    """The highest number of failed requests in any one second."""
    p50_us: int | None
    """The highest per-second value, as for the other percentiles; None if no request succeeded."""
    p95_us: int | None
    p99_us: int | None
    max_us: int | None
    scenario: str = ""
    covers_stall: bool = False
    """Whether the load generator stalled, so that it is unknown when in the bucket the requests ended."""

    @property
    def ok_rate(self) -> float:
        return self.ok / self.seconds

    @property
    def failures(self) -> int:
        return sum(self.failed.values())

    def peak_failures_by_cause(self) -> dict[Cause, float]:
        """Return the failures of the worst second by cause, estimated from each cause's share in the whole bucket."""
        share = self.failed_max / max(self.failures, 1) or 1 / self.seconds
        return {cause: count * share for cause, count in self.failed.items()}

    @staticmethod
    def from_sample(sample: SecondSample, scenario: str) -> SecondsBucket:
        lasted = sample.end - sample.start
        seconds = lasted if lasted >= STALLED_SAMPLE_S else 1.0
        failed = {cause: count for cause, count in sample.failed.items() if count}
        counts = sample.ok, round(sample.ok / seconds), failed, round(sample.failures / seconds)
        latencies = sample.p50_us, sample.p95_us, sample.p99_us, sample.max_us
        return SecondsBucket(
            sample.start, sample.end, seconds, *counts, *latencies, scenario, lasted >= STALLED_SAMPLE_S
        )

    def merged_with(self, later: Self) -> Self:
        return replace(
            self,
            end=later.end,
            seconds=self.seconds + later.seconds,
            ok=self.ok + later.ok,
            ok_max=max(self.ok_max, later.ok_max),
            failed=Counter(self.failed) + Counter(later.failed) if later.failed else self.failed,
            failed_max=max(self.failed_max, later.failed_max),
            p50_us=_max_ignoring_none(self.p50_us, later.p50_us),
            p95_us=_max_ignoring_none(self.p95_us, later.p95_us),
            p99_us=_max_ignoring_none(self.p99_us, later.p99_us),
            max_us=_max_ignoring_none(self.max_us, later.max_us),
            covers_stall=False,
        )


def _max_ignoring_none(first: int | None, second: int | None) -> int | None:
    if first is None:
        return second
    return first if second is None else max(first, second)
