"""The result of a comparison, as frozen values for tables, files, reports and the TUI."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum

from confman_tui.core.errors import UsageError
from confman_tui.results.store.manifest import Manifest


class ComparisonVerdict(StrEnum):
    BETTER = "better"
    WORSE = "worse"
    NO_DIFFERENCE = "no difference shown"
    """The change is within the runs' own spread, or too small to matter. There may still be one."""
    TOO_FEW = "too few runs to say"
    """There are so few runs that no change, however large, could be distinguished from chance."""


class ComparisonUnit(StrEnum):
    PER_SECOND = "req/s"
    MICROSECONDS = "us"
    SECONDS = "s"
    SHARE = "share"
    """A share of all requests: 0.01 is 1 %."""


class SignificanceTest(StrEnum):
    WELCH = "Welch"
    """Welch's t-test, for metrics that are themselves means, such as throughput."""
    MANN_WHITNEY = "Mann-Whitney"
    """The Mann-Whitney U test, for all other metrics. The size of a change is the Hodges-Lehmann estimate."""


@dataclass(frozen=True, slots=True)
class ComparedMetric:
    """A metric to compare, with the rules for what counts as a change."""

    name: str
    label: str
    unit: ComparisonUnit
    min_change: float
    """The smallest change that counts: a fraction of the old value or, for `ComparisonUnit.SHARE`, a difference."""
    more_is_better: bool = False
    method: SignificanceTest = SignificanceTest.MANN_WHITNEY
    weight: float = 1.0
    """The metric's weight in the significance test that covers all metrics at once."""
    floor: float = 0.0
    """No change counts while both the old and the new value are below this value."""

    @property
    def is_relative(self) -> bool:
        return self.unit is not ComparisonUnit.SHARE


@dataclass(frozen=True, slots=True)
class MetricComparison:
    metric: ComparedMetric
    old_values: tuple[float, ...]
    new_values: tuple[float, ...]
    """One value per run or drill round that has the metric."""
    old: float | None
    new: float | None
    """The mean (Welch's test) or median of the values; None without values."""
    shift: float | None
    """The difference of means or the Hodges-Lehmann shift, in the metric's unit; None if a side has no value."""
    shift_low: float | None
    shift_high: float | None
    """The 95 % interval of `shift`, which excludes 0 only if better or worse; None with too few values."""
    p: float | None
    """The probability of such a change by chance, for this metric alone; None with too few values."""
    p_together: float | None
    """The p-value corrected for testing many metrics, which decides the verdict; None if it can't be computed."""
    verdict: ComparisonVerdict

    @property
    def change(self) -> float | None:
        """`shift` relative to the old value (0.03 is 3 % more; None if that is 0), or `shift` itself for a share."""
        return self._as_change(self.shift)

    @property
    def change_low(self) -> float | None:
        return self._as_change(self.shift_low)

    @property
    def change_high(self) -> float | None:
        return self._as_change(self.shift_high)

    def _as_change(self, shift: float | None) -> float | None:
        if shift is None or not self.metric.is_relative:
            return shift
        # a wide interval may begin below zero, where no value can be
        return max(-1.0, shift / self.old) if self.old else None


@dataclass(frozen=True, slots=True)
class Side:
    """The old runs or the new runs of a comparison."""

    ids: tuple[str, ...]
    """The IDs of the saved runs, oldest first."""
    label: str
    """Their common label; empty if they differ or have none."""
    runs: int
    """The number of samples: one per repeat or checked drill round."""
    started: float
    """When the first of them began, in seconds since the epoch."""
    entries_before: float | None
    """The mean number of keys at the start of a run; None if unknown."""
    sample_kind: str = "run"
    """``run``, or ``round`` for a drill."""
    manifests: tuple[Manifest, ...] = ()
    histograms: tuple[str, ...] = ()
    """The encoded latency histogram of each scenario run."""

    @property
    def title(self) -> str:
        if self.label:
            return self.label
        more = f" and {len(self.ids) - 1} more" if len(self.ids) > 1 else ""
        return self.ids[0] + more


@dataclass(frozen=True, slots=True)
class RunComparison:
    """The comparison of two sets of runs, metric by metric."""

    name: str
    """The title: the scenario (``write-10u``), ``drill``, or with ``--anyway`` ``write-10u against read-10u``."""
    old: Side
    new: Side
    metrics: tuple[MetricComparison, ...]
    not_comparable: tuple[str, ...] = ()
    """Differences that ``--anyway`` overrode, such as ``users: 10 against 50``; shown in every output."""
    notes: tuple[str, ...] = ()
    experiment: tuple[str, ...] = ()
    """What differs in the cluster under test, such as ``fsync: off against on``."""
    failures: tuple[str, ...] = ()
    """One sentence for the old and one for the new runs if any of them failed, with the count and the reasons."""

    def with_verdict(self, verdict: ComparisonVerdict) -> tuple[MetricComparison, ...]:
        return tuple(one for one in self.metrics if one.verdict is verdict)

    def metric(self, name: str) -> MetricComparison | None:
        return next((one for one in self.metrics if one.metric.name == name), None)

    @property
    def is_worse(self) -> bool:
        return bool(self.with_verdict(ComparisonVerdict.WORSE))


class NotComparableError(UsageError):
    """The runs differ in load or measurement, such as ``users: 10 against 50``."""

    def __init__(self, name: str, reasons: Sequence[str]) -> None:
        super().__init__(f"{name}: not comparable: {'; '.join(reasons)} (--anyway compares them anyway)")
        self.reasons = tuple(reasons)
