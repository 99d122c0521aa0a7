"""The result of a comparison, as frozen values for tables, files, reports and the TUI."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import IntEnum, StrEnum, auto
from math import inf
from typing import Literal

import msgspec

from confman_tui.core.errors import UsageError
from confman_tui.results.comparison.conditions import Flaw, RunConditions
from confman_tui.results.comparison.disturbances import ClusterIncident
from confman_tui.results.manifest import Manifest
from confman_tui.results.node_timings import NodeTimings, median_timings

OldOrNew = Literal["old", "new"]
SMALL_CHANGE = 0.05
REPEAT_WITH_SAME_SETTINGS = "run both sides with the same settings, on one machine"


class ComparisonVerdict(StrEnum):
    BETTER = "better"
    WORSE = "worse"
    NO_DIFFERENCE = "no difference shown"
    """The change is within the run-to-run noise, or too small to matter; the runs may still differ."""
    TOO_FEW = "too few runs to say"
    """The runs are too few for a test, and the change is not outside its `NoiseBand`."""
    NOT_SEPARATED = "not separated from drift"
    """The sides did not take turns often enough, so the change may be the machine's."""
    KEYS_DIFFER = "key counts differ"
    """The runs are of suites whose earlier scenarios left different numbers of keys, which may explain the change."""
    FAILURES_DIFFER = "failures differ"
    """The side that seems faster had clearly more failed requests."""
    LOWER_BOUND = "only a lower bound"
    """The lower of the two values may really be the higher one."""
    RULES_DIFFER = "measured differently"
    """Only some of the runs followed a rule of counting that could have changed the metric."""
    TRAILS_DIFFER = "audit trails differ"
    """The worse side began with a larger audit trail, which can explain that."""


UNDECIDED_VERDICTS = (ComparisonVerdict.NOT_SEPARATED, ComparisonVerdict.TOO_FEW, ComparisonVerdict.KEYS_DIFFER)
OVERRULED_VERDICTS = (ComparisonVerdict.FAILURES_DIFFER, ComparisonVerdict.LOWER_BOUND, ComparisonVerdict.TRAILS_DIFFER)
"""These replace a verdict of better or worse."""
WITHHELD_VERDICTS = (*OVERRULED_VERDICTS, ComparisonVerdict.RULES_DIFFER)


class Handicap(StrEnum):
    """What could have slowed a side, other than the change."""

    NEW_NODES = "new_nodes"
    BUSY_MACHINE = "busy_machine"
    READ_ROLE = "read_role"
    MORE_KEYS = "more_keys"


class SidesFlaw(StrEnum):
    """Why a metric gets no verdict, if it is not a flaw of single runs."""

    NOT_COMPARABLE = "not comparable"
    SLOWER_NODE = "a node is slower"
    FASTER_NODE = "a node is faster"
    EXCUSED_FAILURES = "failures that may be noise"
    """A client stall lasts as long as requests fail, which cold nodes or a busy machine can explain."""
    OVERLAP = "the runs overlap"
    """The runs of one side differ as much as the sides."""
    TOO_SHORT = "too short"
    """One hiccup can explain the difference between runs with a small count."""
    TOO_FEW = "too few runs"
    """So few runs allow neither a test nor a noise band in this metric."""


class NoiseBand(msgspec.Struct, frozen=True):
    """How much ``slower`` and how much ``faster`` the new side could be without any change. These are factors or, for
    failed requests, differences in their share."""

    base: float
    """The width before any handicap."""
    slower: float
    faster: float
    new_handicaps: tuple[Handicap, ...] = ()
    """What has widened ``slower``."""
    old_handicaps: tuple[Handicap, ...] = ()
    """What has widened ``faster``."""
    is_of_repeats: bool = False
    """Whether ``base`` is that of repeats whose ranges are apart."""
    is_of_warm_writes: bool = False
    """Whether ``base`` is that of single runs that only write, on warm Confman nodes."""


class SpeedRatio(msgspec.Struct, frozen=True):
    """By what ``factor`` one side was slower, and the edge of the noise band, which is ``needed`` for a verdict."""

    factor: float
    slower_side: OldOrNew
    needed: float
    handicaps: tuple[Handicap, ...]
    """Those of the slower side, which have raised ``needed``."""

    @property
    def is_large(self) -> bool:
        return self.factor >= self.needed


class NoteRank(IntEnum):
    """The order in which notes get one of the overview's few places. The `LEADING_RANKS` need none."""

    FAILED_BASELINE = auto()
    WITHHOLDING_TRAIL = auto()
    COLD_SIDE = auto()
    SKIPPED_BASELINE = auto()
    RULES = auto()
    TRAIL = auto()
    NODE_TIMINGS = auto()
    HANDICAP = auto()
    FLAWED_RUN = auto()
    PACE = auto()
    KEYS = auto()
    MINOR = auto()


LEADING_RANKS = (NoteRank.FAILED_BASELINE, NoteRank.WITHHOLDING_TRAIL, NoteRank.COLD_SIDE)
"""These notes follow the answer at once, in every form of the comparison."""


@dataclass(frozen=True, slots=True)
class ComparisonNote:
    text: str
    brief: str = ""
    """The overview's form, without what differs from run to run; empty if the overview leaves the note out."""
    rank: NoteRank = NoteRank.MINOR
    side: OldOrNew | None = None
    handicap: Handicap | None = None
    """Set if the note says no more than that the side had this handicap."""


class ComparisonUnit(StrEnum):
    PER_SECOND = "req/s"
    MICROSECONDS = "us"
    SECONDS = "s"
    SHARE = "share"
    """A share of all requests: 0.01 is 1 %."""
    BYTES = "bytes"
    RATIO = "ratio"


class SignificanceTest(StrEnum):
    """Welch's t-test is for means, such as throughput; Mann-Whitney (with Hodges-Lehmann shift) is for the rest."""

    WELCH = "Welch"
    MANN_WHITNEY = "Mann-Whitney"
    PAIRED = "paired"
    """For all metrics of an experiment."""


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
        """Whether changes are expressed as a fraction of the old value, rather than as a difference."""
        return self.unit is not ComparisonUnit.SHARE

    @property
    def small_change(self) -> float:
        """The change for which an experiment estimates its pairs. One of just `min_change` is missed half the time."""
        return max(SMALL_CHANGE, 2 * self.min_change)

    def verdict_on(self, shift: float) -> ComparisonVerdict:
        """Return whether a change by ``shift``, which is known to be real, is better or worse."""
        return ComparisonVerdict.BETTER if (shift > 0) == self.more_is_better else ComparisonVerdict.WORSE


def speedup_of(metric: ComparedMetric, old: float, new: float) -> float:
    """Return the factor by which the new value is better, so that 0.5 is twice as bad."""
    above, below = (new, old) if metric.more_is_better else (old, new)
    if not below:
        return inf if above else 1.0
    return above / below


@dataclass(frozen=True, slots=True)
class MetricComparison:
    metric: ComparedMetric
    old_values: tuple[float, ...]
    new_values: tuple[float, ...]
    """One value per sample that has the metric or, if the samples are too few for a test, per run or drill round."""
    old: float | None
    new: float | None
    """``old`` and ``new`` are each side's mean (Welch), geometric mean (paired) or median; None without values."""
    shift: float | None = None
    """``new`` minus ``old``; None if a side has no value."""
    shift_low: float | None = None
    shift_high: float | None = None
    """The 95 % interval of `shift`; it includes 0 unless the verdict is better or worse. None with too few values."""
    p: float | None = None
    """The p-value of the test of this metric alone; None with too few values."""
    adjusted_p: float | None = None
    """The p-value corrected for testing many metrics, which decides the verdict; None if it can't be computed."""
    verdict: ComparisonVerdict = ComparisonVerdict.TOO_FEW
    detectable: float | None = None
    """In an experiment: the smallest `change` that it would probably have found."""
    pairs_needed: int | None = None
    """In an experiment: how many pairs would probably find `ComparedMetric.small_change`."""
    old_is_lower_bound: bool = False
    new_is_lower_bound: bool = False
    ratio: SpeedRatio | None = None
    """Where the change lies in its ``band``; None without a band, for failures, and if it was ``left_out``."""
    band: NoiseBand | None = None
    """Set if no test could decide, and so few runs can show a change in this metric."""
    left_out: Flaw | ClusterIncident | SidesFlaw | None = None
    """Why there is no verdict even outside the ``band``."""

    @property
    def better_side(self) -> OldOrNew | None:
        if self.verdict is ComparisonVerdict.BETTER:
            return "new"
        return "old" if self.verdict is ComparisonVerdict.WORSE else None

    @property
    def change(self) -> float | None:
        """`shift` divided by the old value (0.03 is 3 % more; None if `old` is 0). For a failure rate, just `shift`."""
        return self._shift_as_change(self.shift)

    @property
    def change_low(self) -> float | None:
        return self._shift_as_change(self.shift_low)

    @property
    def change_high(self) -> float | None:
        return self._shift_as_change(self.shift_high)

    def _shift_as_change(self, shift: float | None) -> float | None:
        if shift is None or not self.metric.is_relative:
            return shift
        # a wide interval may begin below zero, where no value can be
        return max(-1.0, shift / self.old) if self.old else None


@dataclass(frozen=True, slots=True)
class Side:
    """The old runs or the new runs of a comparison. ``ids`` are the IDs of the saved runs, oldest first."""

    ids: tuple[str, ...]
    label: str
    """The label that all the runs share; empty if their labels differ or they have none."""
    runs: int
    """The number of repeats or checked drill rounds, as ``sample_kind`` (``run``, ``round``) says."""
    started: float
    """When the oldest run began, in seconds since the epoch."""
    entries_before: float | None
    """The mean number of keys at the start of a run; None if unknown."""
    sample_kind: str = "run"
    manifests: tuple[Manifest, ...] = ()
    """The metadata of each saved run, such as its settings and cluster."""
    histograms: tuple[str, ...] = ()
    """The encoded latency histogram of each scenario run."""
    samples: int = 0
    """How many independent samples the runs make."""
    p99_us: float | None = None
    p50_us: float | None = None
    """The medians of the scenario's runs over all kinds of requests, even if those are no compared metrics."""
    lost: int = 0
    """Acknowledged writes that were lost or diverged."""
    conditions: tuple[RunConditions, ...] = ()
    """Of each run of a scenario; empty for drills, capacity searches and experiments."""

    @property
    def pacer(self) -> str:
        return next((run.pacer for run in self.conditions if run.pacer), "")

    @property
    def longest_downtime_s(self) -> float | None:
        """0 if writes saw no downtime; None if no run wrote or saw one."""
        known = [run.longest_downtime_s for run in self.conditions if run.longest_downtime_s is not None]
        return max(known, default=None)

    @property
    def largest_snapshot_bytes(self) -> int | None:
        return max(filter(None, (run.largest_snapshot_bytes for run in self.conditions)), default=None)

    @property
    def node_timings(self) -> NodeTimings:
        return median_timings([run.node_timings for run in self.conditions])

    @property
    def title(self) -> str:
        if self.label:
            return self.label
        more = f" and {len(self.ids) - 1} more" if len(self.ids) > 1 else ""
        return self.ids[0] + more


@dataclass(frozen=True, slots=True)
class RunComparison:
    name: str
    """The scenario (``write-10u``), ``drill`` or, if ``--anyway`` compared two scenarios, both names."""
    old: Side
    new: Side
    metrics: tuple[MetricComparison, ...]
    not_comparable: tuple[str, ...] = ()
    """Differences that ``--anyway`` overrode, such as ``users: 10 against 50``; shown in every output."""
    notes: tuple[str, ...] = ()
    cluster_differences: tuple[str, ...] = ()
    """What differs in the cluster under test, such as ``fsync: off against on``."""
    failures: tuple[str, ...] = ()
    """One sentence for each side that has failed runs, with their count and the reasons."""
    side_names: tuple[str, str] = ("old", "new")
    omitted_metrics_note: str = ""
    """The one of the ``notes`` that only explains which ``metrics`` are missing, if any."""
    ranked_notes: tuple[ComparisonNote, ...] = ()
    """The ``notes`` that the overview chooses from."""
    step: str = ""
    """The step of a series, such as ``10 KB``, unless the name has it."""
    on_new_nodes: OldOrNew | None = None
    """The side that cold nodes may have slowed."""

    @property
    def title(self) -> str:
        return f"{self.name} {self.step}".rstrip()

    def is_capped(self, row: MetricComparison) -> bool:
        """Return whether the row is a throughput that the load itself has set, which hides a change."""
        return row.metric.name == "rps" and bool(self.old.pacer or self.new.pacer)

    def metrics_with_verdict(self, verdict: ComparisonVerdict) -> tuple[MetricComparison, ...]:
        return tuple(one for one in self.metrics if one.verdict is verdict)

    def metric(self, name: str) -> MetricComparison | None:
        return next((one for one in self.metrics if one.metric.name == name), None)

    @property
    def is_tested(self) -> bool:
        """Whether any metric had enough samples for a significance test."""
        return any(one.adjusted_p is not None for one in self.metrics)

    @property
    def is_worse(self) -> bool:
        return bool(self.metrics_with_verdict(ComparisonVerdict.WORSE))


class UncomparedRows(str):
    """The message that scenarios were not compared. It also has their ``titles``, and the ``reason`` in a few words."""

    titles: tuple[str, ...]
    reason: str
    is_one_sided: bool
    """Whether the other side lacks the scenarios, so that the message says no more than the titles and the reason."""

    def __new__(
        cls, text: str, titles: Sequence[str] = (), reason: str = "", *, is_one_sided: bool = False
    ) -> UncomparedRows:
        message = super().__new__(cls, text)
        message.titles = tuple(titles)
        message.reason = reason
        message.is_one_sided = is_one_sided
        return message


class NotComparableError(UsageError):
    """The runs differ in load or measurement, such as ``users: 10 against 50``. ``remedy`` says what to do."""

    def __init__(self, name: str, reasons: Sequence[str], remedy: str = REPEAT_WITH_SAME_SETTINGS) -> None:
        super().__init__(f"{name}: not comparable: {'; '.join(reasons)}; {remedy} (--anyway compares them anyway)")
        self.reasons = tuple(reasons)
        self.remedy = remedy
