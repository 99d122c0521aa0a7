"""The result of a comparison, as plain frozen values for table, files, report and screen."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum

from confman_tui.core.errors import UsageError
from confman_tui.results.store.manifest import Manifest


class Verdict(StrEnum):
    """The verdict on one metric."""

    BETTER = "better"
    WORSE = "worse"
    NO_DIFFERENCE = "no difference shown"
    """The change is within the runs' own spread, or too small to matter. There may still be one."""
    TOO_FEW = "too few runs to say"
    """No change, however great, could be distinguished from chance."""


class Unit(StrEnum):
    """The unit of a metric's figures, except where they are displayed."""

    PER_SECOND = "req/s"
    MICROSECONDS = "us"
    SECONDS = "s"
    SHARE = "share"
    """A share of all requests: 0.01 is 1 %."""


class Method(StrEnum):
    """The test of a single metric."""

    WELCH = "Welch"
    """For figures that are means themselves: Welch's test of the difference of means."""
    MANN_WHITNEY = "Mann-Whitney"
    """For all others: the shift of Hodges and Lehmann."""


@dataclass(frozen=True, slots=True)
class Metric:
    """A metric to compare."""

    name: str
    """In files, such as ``p99_us`` or ``without_writes_s``."""
    words: str
    """For display, without the unit: ``p99``, ``reads p99``, ``time without writes``."""
    unit: Unit
    least: float
    """The smallest change that counts: a share of the old figure (0.05 is 5 %) or, for `Unit.SHARE`, the difference."""
    more_is_better: bool = False
    method: Method = Method.MANN_WHITNEY
    weight: float = 1.0
    """Weight in the test of all metrics together: important ones count more."""
    floor: float = 0.0
    """While both sides are below this, no change counts."""

    @property
    def is_relative(self) -> bool:
        """Whether changes are shares of the old figure; for metrics that are shares, they are differences."""
        return self.unit is not Unit.SHARE


@dataclass(frozen=True, slots=True)
class MetricComparison:
    """The comparison of one metric: old, new, change, interval, verdict."""

    metric: Metric
    old_values: tuple[float, ...]
    new_values: tuple[float, ...]
    """One of each run (of each round of a drill) that has the figure, in the metric's unit."""
    old: float | None
    new: float | None
    """The mean (`Method.WELCH`) or the median of these; None without any."""
    shift: float | None
    """The change in the metric's unit: the difference of the means, or the Hodges-Lehmann shift. None if a side has no
    value."""
    shift_low: float | None
    shift_high: float | None
    """The interval of at least 95 % around it, for this metric by itself; None where there are too few values for
    one. It excludes 0 only if the verdict is better or worse."""
    p: float | None
    """The probability of such a change by chance, for this metric alone; None with too few values."""
    p_together: float | None
    """The same for all metrics of the pair together (`confman_tui.results.statistics.joint_test`): this one decides.
    None if it can't be computed."""
    verdict: Verdict

    @property
    def change(self) -> float | None:
        """`shift` as a share of the old figure: 0.03 is 3 % more; None if the old figure is zero. For a metric that is
        itself a share, `shift`."""
        return self._share(self.shift)

    @property
    def change_low(self) -> float | None:
        """The lower end of the interval, as `change`."""
        return self._share(self.shift_low)

    @property
    def change_high(self) -> float | None:
        """The upper end of the interval, as `change`."""
        return self._share(self.shift_high)

    def _share(self, shift: float | None) -> float | None:
        if shift is None or not self.metric.is_relative:
            return shift
        # a wide interval may begin below zero, where no figure can be
        return max(-1.0, shift / self.old) if self.old else None


@dataclass(frozen=True, slots=True)
class Side:
    """The runs on one side of a comparison."""

    ids: tuple[str, ...]
    """Ids of the kept runs, the oldest first."""
    label: str
    """Their common label; empty if they differ or have none."""
    runs: int
    """Number of samples: a repeated run has several, a drill one for each judged round."""
    started: float
    """When the first of them began, in seconds since the epoch."""
    entries_before: float | None
    """Entries that the cluster held before a run, the mean; None where that is not known."""
    counted: str = "run"
    """What each sample is: ``run``, or ``round`` of a drill."""
    manifests: tuple[Manifest, ...] = ()
    histograms: tuple[str, ...] = ()
    """The encoded latency histograms of its scenario runs."""

    @property
    def title(self) -> str:
        """Its name: the label, or the id, or the first id and the number of further ones."""
        if self.label:
            return self.label
        more = f" and {len(self.ids) - 1} more" if len(self.ids) > 1 else ""
        return self.ids[0] + more


@dataclass(frozen=True, slots=True)
class RunComparison:
    """The comparison of two sets of runs, metric by metric."""

    name: str
    """What ran: the scenario with its users (``write-10u``), or ``drill``; ``write-10u against read-10u`` with
    ``--anyway``."""
    old: Side
    new: Side
    metrics: tuple[MetricComparison, ...]
    """In the order to show."""
    not_comparable: tuple[str, ...] = ()
    """Why these runs are not comparable, such as ``users: 10 against 50``, if they were compared anyway; part of every
    output. Empty if they are comparable."""
    notes: tuple[str, ...] = ()
    """Further remarks, one sentence each."""
    experiment: tuple[str, ...] = ()
    """What differs in the cluster under test, such as ``fsync: off against on``."""
    failures: tuple[str, ...] = ()
    """A sentence for each side with failed runs, which no gain in speed makes up for."""

    def of(self, verdict: Verdict) -> tuple[MetricComparison, ...]:
        """The metrics with this verdict."""
        return tuple(one for one in self.metrics if one.verdict is verdict)

    def metric(self, name: str) -> MetricComparison | None:
        """The metric with this name; None if it was not compared."""
        return next((one for one in self.metrics if one.metric.name == name), None)

    @property
    def is_worse(self) -> bool:
        """Whether any metric is worse."""
        return bool(self.of(Verdict.WORSE))


class NotComparableError(UsageError):
    """Runs are not comparable; the sentence says in what they differ."""

    def __init__(self, name: str, reasons: Sequence[str]) -> None:
        """``reasons``: such as ``users: 10 against 50``."""
        super().__init__(f"{name}: not comparable: {'; '.join(reasons)} (--anyway compares them anyway)")
        self.reasons = tuple(reasons)
