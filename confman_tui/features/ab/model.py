"""An experiment of ``confman-tui ab``: the samples from which everything else follows."""

from enum import StrEnum
from typing import Literal

import msgspec

from confman_tui.core.errors import Bottleneck, ExitReason
from confman_tui.findings.finding import Finding
from confman_tui.findings.violation_count import ViolationCount
from confman_tui.results.pauses import Disturbance
from confman_tui.results.verdict import Verdict, verdict_from_reasons
from confman_tui.settings.repeat_needs import RepeatNeed

FORMAT_VERSION = 1
"""To be raised when a field changes its meaning; added fields don't count."""

SideName = Literal["A", "B"]
SIDES: tuple[SideName, SideName] = ("A", "B")


class MeasuredLoad(msgspec.Struct, frozen=True):
    """A scenario, or the drill, that each sample runs."""

    name: str
    main_metric: str
    """The metric that shows a change best: throughput, or the median latency if the load sets the pace."""


class Measurement(msgspec.Struct, frozen=True):
    """What one load measured on one cluster."""

    load: str
    run_id: str
    values: dict[str, float]
    """The known metrics by name; empty if the run was cut short or is invalid, or a node crashed."""
    lower_bounds: tuple[str, ...] = ()
    """The names of those whose true value may be higher."""
    understatements: dict[str, float] = {}
    """By which factor each latency would be higher with the requests that timed out, hung or were never sent."""


class SideDifferenceKind(StrEnum):
    PROGRAM = "program"
    LAUNCH_FILE = "launch file"
    VARIABLE = "variable"
    PARAMETER = "parameter"


class Difference(msgspec.Struct, frozen=True):
    """One thing in which the sides differ, with its value on each: a short hash for a program or a launch file."""

    kind: SideDifferenceKind
    name: str
    """The variable or flag; empty for the other kinds."""
    a: str | None
    b: str | None
    """None if it is not set on that side."""
    setting: str = ""
    """For a variable: its name if a Confman build's files have that setting, or else a very similar one's, if any."""


class LogMention(msgspec.Struct, frozen=True):
    """A line of a node's log that names a variable in which the sides differ."""

    side: SideName
    variable: str
    line: str


class RetakenPair(msgspec.Struct, frozen=True):
    """A pair that was begun anew because the sample of ``side`` was disturbed for ``seconds``."""

    pair: int
    side: SideName
    cause: Disturbance
    seconds: float
    stalled_by: Bottleneck = Bottleneck.NOT_RECORDED
    """Set if nothing shows that a ``suspended`` program was stopped by a signal."""


class ExperimentSample(msgspec.Struct, frozen=True, kw_only=True):
    """One new cluster's measurements. ``started`` is in epoch seconds."""

    pair: int
    side: SideName
    started: float
    measurements: tuple[Measurement, ...] = ()
    reasons: tuple[ExitReason, ...] = ()
    """Its failures and warnings."""
    finished: bool = True
    """False if the sample belongs to no pair: the experiment ended during it, or its pair was taken again."""
    crash_log: str = ""
    """If a node crashed, the name of the subfolder of the experiment's folder that has the nodes' logs."""
    reproduce: tuple[str, ...] = ()
    """If the sample failed, the arguments of the command that repeats its run."""
    reproduce_needs: tuple[RepeatNeed, ...] = ()
    findings: tuple[Finding, ...] = ()
    """Those of its ``reasons`` that have an example."""
    violation_counts: tuple[ViolationCount, ...] | msgspec.UnsetType = msgspec.UNSET
    """The data for the labels of the reasons that count violations; unset, and not saved, without such a reason."""

    @property
    def verdict(self) -> Verdict:
        return verdict_from_reasons(self.reasons, self.violation_counts or ())

    def values_of(self, load: str) -> dict[str, float]:
        return next((one.values for one in self.measurements if one.load == load), {})


class Experiment(msgspec.Struct, frozen=True, kw_only=True):
    format_version: int = FORMAT_VERSION
    run_id: str = ""
    a: str
    b: str
    """What the two sides are: a build or a launch file, or the value of ``--vary``."""
    fingerprints: tuple[str, ...] = ()
    """A short hash of what A runs, and one of B; empty if not recorded."""
    differences: tuple[Difference, ...] = ()
    same_spec: bool = False
    """Whether the user asked for an A/A test, by naming one build twice or varying nothing."""
    loads: tuple[MeasuredLoad, ...]
    fault: str = ""
    """The fault of the drill round in each sample; empty for scenarios."""
    warmup_s: float
    warms_new_nodes: bool = False
    """Whether Confman's new nodes get their own warm-up, before any of ``warmup_s``."""
    planned_pairs: int
    fail_on_worse: bool = False
    file_system: str = ""
    """The type of file system that held the nodes' data, such as ``ext4``; empty if unknown."""
    log_mentions: tuple[LogMention, ...] = ()
    retaken: tuple[RetakenPair, ...] = ()
    samples: tuple[ExperimentSample, ...] = ()
    """In the order in which they ran."""
    troubles: tuple[ExitReason, ...] = ()
    """Why the experiment ended early or could not be saved."""

    @property
    def pairs(self) -> list[tuple[ExperimentSample, ExperimentSample]]:
        """The (A, B) samples of each finished pair."""
        a, b = ({one.pair: one for one in self.samples if one.finished and one.side == side} for side in SIDES)
        return [(a[number], b[number]) for number in a if number in b]

    @property
    def violation_counts(self) -> list[ViolationCount]:
        return [count for sample in self.samples for count in sample.violation_counts or ()]

    @property
    def is_aa_test(self) -> bool:
        """Whether the sides are known to be the same."""
        return len(set(self.fingerprints)) == 1 and not self.differences

    @property
    def may_be_aa_test(self) -> bool:
        """Whether no difference was found, but the sides may load other files from their different places."""
        return len(set(self.fingerprints)) > 1 and not self.differences

    @property
    def varied_variables(self) -> list[Difference]:
        return [one for one in self.differences if one.kind is SideDifferenceKind.VARIABLE]

    def title_of(self, side: SideName) -> str:
        return self.a if side == "A" else self.b

    def until_pair(self, number: int) -> Experiment:
        """Return the experiment as it was after this many pairs."""
        return msgspec.structs.replace(self, samples=tuple(one for one in self.samples if one.pair <= number))
