"""Results of finished scenarios, drills and series, as plain frozen values."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from typing import Literal

from confman_tui.checks.client_stall import ClientStall, worst_stall
from confman_tui.checks.reads.availability import NodeAvailability
from confman_tui.checks.reads.judgement import ReadsVerdict
from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.elections import Election, Fault, FaultKind
from confman_tui.cluster.states import Fact
from confman_tui.cluster.watch_mode import WatchUse
from confman_tui.core.errors import ExitReason, exit_code_of
from confman_tui.faults.node_return import NodeReturn
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.load.generator_use import GeneratorUse
from confman_tui.load.run_model import RunOutcome
from confman_tui.load.saturation import GeneratorBound
from confman_tui.results.capacity import Capacity
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.scenarios import REQUEST_TIMEOUT_S, Reads, Routing

Measure = Literal["rps", "p50_us", "p95_us", "p99_us", "max_us"]
"""The figures whose spread between repeated runs is computed, by their names in files."""


@dataclass(frozen=True, slots=True)
class RateChange:
    """An open loop's rate was changed while it ran."""

    after_s: float
    """Seconds from the run's start; below 0 in its warm-up."""
    rate: float
    """The new rate in requests per second."""


@dataclass(frozen=True, slots=True)
class Spread:
    """The spread of one figure over repeated runs."""

    runs: int
    median: float
    min: float
    max: float
    mean: float
    stdev: float | None
    """Standard deviation of the sample; None with one run."""
    mad: float
    """Median absolute deviation from the median."""
    ci95_low: float | None
    ci95_high: float | None
    """95 % confidence interval of the mean; None with one run."""


@dataclass(frozen=True, slots=True)
class Repetition:
    """The figures of one of several runs of a scenario."""

    number: int
    """From 1."""
    started: float
    duration_s: float
    entries_before: int
    requests: int
    failures: int
    rps: float
    """Successful requests per second."""
    p50_us: int | None
    p95_us: int | None
    p99_us: int | None
    max_us: int | None
    stopped_early: bool
    """Whether it was stopped early, in which case it does not count for the spreads."""
    client_stall_s: float | None = None
    stalled_users: int = 0
    """See `confman_tui.checks.client_stall`."""


@dataclass(frozen=True, slots=True)
class Change:
    """The change of one figure since the kept run."""

    measure: Measure
    before: float
    after: float
    """Means over the runs of each side."""
    change: float
    """As a share of the earlier one: 0.03 is 3 % more."""
    noise: float | None
    """The largest change within the runs' own spread, as such a share; None with one run on each side."""

    @property
    def within_noise(self) -> bool | None:
        """Whether the change is within the runs' own spread; None if not known."""
        return None if self.noise is None else abs(self.change) <= self.noise


@dataclass(frozen=True, slots=True)
class Comparison:
    """The comparison of a run with the earlier one in the output folder, with the same settings."""

    kept_at: float
    """When the kept run ended."""
    runs_before: int
    runs_after: int
    entries_before: int
    """Entries on the cluster before the kept run."""
    changes: tuple[Change, ...]


class Unit(StrEnum):
    """The unit of a threshold's figure; the names are used in files."""

    MICROSECONDS = "us"
    SECONDS = "s"
    SHARE = "share"
    """0 to 1."""
    PER_SECOND = "per_s"
    COUNT = "count"


class ThresholdState(StrEnum):
    """The state of a threshold."""

    OPEN = "not yet"
    """During the run: nothing to judge yet."""
    HELD = "held"
    BROKEN = "broken"
    UNKNOWN = "unknown"
    """There was nothing to judge, which also fails the run."""


@dataclass(frozen=True, slots=True)
class ThresholdResult:
    """The present or final state of one threshold."""

    expression: str
    """In the form of `confman_tui.results.thresholds.grammar`."""
    state: ThresholdState
    unit: Unit
    """The unit of ``value`` and ``limit``."""
    limit: float
    value: float | None = None
    """The figure: during the run the present one, at the end that of the whole run or of the worst window. None: not
    known."""
    why: str = ""
    """Why it is unknown, or a remark about the value; may be empty."""
    aborted: bool = False
    """Whether it ended the run (``abort``)."""

    @property
    def failed(self) -> bool:
        """Whether the run fails because of it."""
        return self.state in (ThresholdState.BROKEN, ThresholdState.UNKNOWN)


@dataclass(frozen=True, slots=True)
class CommandRun:
    """The user's command that caused or ended a fault. Times in seconds from the run's first request."""

    line: str
    """Without secrets."""
    returned_s: float | None
    """When it had ended; None: it had not, as one that goes on with the node that it has started."""
    seen_s: float | None
    """When its effect was first seen; None: not seen."""
    problem: str = ""
    """What went wrong, to stand behind "the command"; empty if nothing did."""


@dataclass(frozen=True, slots=True)
class RunFault:
    """A fault in a run, or a scheduled one that was not possible."""

    kind: FaultKind
    node: str
    """Base URL; empty if there was no suitable node."""
    offset_s: float
    """When it was caused, in seconds from the run's first request (of the warm-up, if there is one)."""
    by: str
    """See `Fault.by`."""
    amount: float | None = None
    """See `Fault.amount`."""
    step: str = ""
    """The step of the schedule (``--faults``) that caused or undid it; empty if none did."""
    planned_s: float | None = None
    """Its planned time, in seconds from the run's first request; None if it was not scheduled."""
    not_done: str = ""
    """Why it was not possible, in words; empty if it was."""
    command: CommandRun | None = None
    """None: this program did it itself."""
    effect_s: float | None = None
    """When it took effect, like ``offset_s``; None if it never did, and for an undo."""
    confirmed_by: str = ""
    """See `FaultCycle.confirmed_by`."""
    returned_early_s: float | None = None
    """When someone else brought the node back."""
    recovered_s: float | None = None
    """When the node had caught up and voted again."""
    peer: str = ""
    """See `Fault.peer`."""


@dataclass(frozen=True, slots=True)
class Outage:
    """A period in which no write was possible."""

    start: float
    """In seconds since the epoch."""
    seconds: float
    """How long it was; of one that lasted when the run ended, its part within the run."""
    uncertainty_s: float
    fault: Fault | None = None
    """The injected fault that caused it, if one did."""
    cause: str = ""
    """Any other cause, in words."""
    lasting: bool = False
    """Whether it lasted when the run ended."""

    @property
    def end(self) -> float:
        """In seconds since the epoch."""
        return self.start + self.seconds


@dataclass(frozen=True, slots=True)
class NodeMetrics:
    """What a node did in a run, by its own metrics."""

    node: str
    """Base URL."""
    activity: NodeActivity


@dataclass(frozen=True, slots=True)
class ScenarioResult:
    """The result of one scenario, for the table, ``--json`` and ``_summary.json``."""

    name: str
    """The scenario's name with its actual number of users (``read-50u``)."""
    tier: str
    users: int
    duration_s: float
    """Measured, from the first user's start to the last request's end."""
    payload_bytes: int
    """Size of the values that were written or, if none were, of those that were read; 0: not known."""
    entries_before: int
    """Entries on the cluster before the scenario."""
    outcome: RunOutcome
    elections: tuple[Election, ...]
    verification: Verification | None
    files: tuple[str, ...]
    """Paths of the files written for it."""
    note: str = ""
    """Why it ended early or is less reliable; may be empty."""
    rate: float | None = None
    """The initial rate of an open loop in requests per second. None: closed loop."""
    rate_changes: tuple[RateChange, ...] = ()
    warmup_s: float = 0.0
    """Seconds before the run that are left out of its figures."""
    repeats: tuple[Repetition, ...] = ()
    """All runs of a scenario that was repeated, in order; empty when it ran once. ``outcome`` and ``files`` are then
    the last run's, ``elections`` and ``verification`` those of all."""
    comparison: Comparison | None = None
    """None if there was no earlier run with the same settings."""
    generator: GeneratorUse | None = None
    """What the generator and its machine used; None if not measured (results of stock Locust)."""
    watch: WatchUse | None = None
    """The watch's intervals and its additional load; None if the cluster was not watched."""
    generator_bound: GeneratorBound | None = None
    """Why the generator, not the cluster, was the limit; None if it was not, or if that was not measured."""
    reads: Reads | None = None
    """How its reads were spread over the nodes; None for a scenario that only writes, and if not known (results of
    stock Locust)."""
    request_timeout_s: float = REQUEST_TIMEOUT_S
    """The time limit of a request, in seconds."""
    scenario: str = ""
    """The scenario's name in the catalogue if that is different; see `of_scenario`."""
    fsync: bool | None = None
    """Whether the demo cluster's nodes waited for their disks (``--demo-fsync``); None on any other cluster."""
    run_id: str = ""
    """Id of its folder (`confman_tui.results.store`); of repeated runs, the last one's. Empty if it has none."""
    payload_kind: PayloadKind | None = None
    """The kind of written values; None for a scenario that only reads, and for results of early versions."""
    reads_verdict: ReadsVerdict | None = None
    """The verdict on reads of registers; None if reads were not checked (``--check-reads``)."""
    thresholds: tuple[ThresholdResult, ...] = ()
    """Final states of its thresholds; of several runs, the worst state of each."""
    faults: tuple[RunFault, ...] = ()
    """All faults caused by this program during the run, in order; of repeated runs, the last one's."""
    fault_schedule: str = ""
    """The run's fault schedule in the form of ``--faults``; empty if there was none."""
    returns: tuple[NodeReturn, ...] = ()
    """What the return of each node cost that was given back meanwhile, in order; of repeated runs all."""
    availability: tuple[NodeAvailability, ...] = ()
    """How each configured node served reads, of repeated runs in the last; empty where that is not known."""

    node_metrics: tuple[NodeMetrics, ...] = ()
    """By node, of those that have metrics; of repeated runs the last's. Empty: none has, or they were not read."""
    outages: tuple[Outage, ...] = ()
    """All periods without writes, in order; of repeated runs those of all."""
    strict: bool = False
    """Whether it fails if the generator was the limit (``--strict``)."""
    strict_reads: bool = False
    """Whether it fails for reads that no order explains (``--check-reads strict``)."""
    troubles: tuple[ExitReason, ...] = ()
    """What else its verdict counts: it was interrupted, or its files could not be written."""
    remarks: tuple[str, ...] = ()
    """What limits its figures on this system, in words."""
    protocol: str = "http"
    """Of the load: ``http`` or ``grpc``."""
    membership_changes: tuple[Fact, ...] = ()
    """In order; of repeated runs those of all."""
    findings: tuple[Finding, ...] = ()
    """What the checks found. Front ends use `confman_tui.results.findings.findings_of`, which completes them."""
    workload: str = ""
    """`Workload.description` of its workload file or preset."""
    routing: Routing = Routing.HEALTHY
    is_trial: bool = False
    """Whether it is a trial of a capacity search."""

    @property
    def stall(self) -> ClientStall | None:
        """The client stall; of repeated runs the worst."""
        return worst_stall((self.outcome, *self.repeats))

    @property
    def of_scenario(self) -> str:
        """The name of the scenario in the catalogue."""
        return self.scenario or self.name

    @property
    def aborted(self) -> bool:
        """Whether a threshold ended it."""
        return any(threshold.aborted for threshold in self.thresholds)


@dataclass(frozen=True, slots=True)
class DrillRound:
    """One round of an election drill."""

    number: int
    total: int
    fault: Fault | None
    judged: bool
    reason: str
    """Why it could not be judged; empty if it was."""
    election: Election | None
    ok_per_tenth: tuple[tuple[float, int], ...] = ()
    """(seconds from the fault, acknowledged writes in that tenth of a second): the round's small graph."""
    return_s: float | None = None
    """From the end of the fault (resumed, healed, restarted) until the node had caught up (`NodeReturn.total_s`), in
    seconds. None when that was not seen."""
    no_return: str = ""
    """Why the node was not back within the time allowed, such as ``did not come back: not ready for 30 s``; empty when
    it was, or was not waited for."""
    back: NodeReturn | None = None
    """The steps of its return, and what that cost; None where it was not measured (drills of early versions)."""
    began: float | None = None
    ended: float | None = None
    """From the fault's request until after the recovery, in seconds since the epoch."""
    was_leader: bool = True
    votes_s: float | None = None
    """Like ``return_s``, until the node also voted again; None for a learner."""
    rolling: bool = False
    """Whether it is a round of a rolling restart."""
    downtime: tuple[float, float] | None = None
    """Of a rolling restart: all write downtime in the round and its uncertainty, in seconds."""
    client_stall_s: float | None = None
    stalled_users: int = 0
    """See `confman_tui.checks.client_stall`."""


@dataclass(frozen=True, slots=True)
class DrillEnded:
    """The result of a drill."""

    rounds: tuple[DrillRound, ...]
    verification: Verification | None
    verdict: str
    """One sentence."""
    reasons: tuple[ExitReason, ...] = ()
    """Why it failed, and what marks it (exit code 0), in order of weight."""
    thresholds: tuple[ThresholdResult, ...] = ()
    """Final states of its load's thresholds."""
    reads_verdict: ReadsVerdict | None = None
    """The load's verdict on reads."""
    availability: tuple[NodeAvailability, ...] = ()
    """Likewise."""
    findings: tuple[Finding, ...] = ()
    """Its own and those of its load."""
    requests: int = 0
    failures: int = 0
    """Of its load."""
    client_stall_s: float | None = None
    stalled_users: int = 0
    """Of its whole load, also between the rounds."""
    protocol: str = "http"

    @property
    def stall(self) -> ClientStall | None:
        """The worst client stall."""
        return worst_stall((self, *self.rounds))

    @property
    def rolling(self) -> bool:
        """Whether it was a rolling restart."""
        return any(round_.rolling for round_ in self.rounds)

    @property
    def exit_code(self) -> int:
        """The exit code that follows from it."""
        return exit_code_of(self.reasons)


class SeriesKind(StrEnum):
    """The value that changes between the steps."""

    USERS = "users"
    PAYLOAD = "payload"
    """Bytes of a value."""
    ENTRIES = "entries"
    """Entries on the cluster."""
    RATE = "rate"
    """Requests per second of an open loop."""
    CAPACITY = "capacity"
    """The same, chosen by a search: not in order, and some more than once."""


@dataclass(frozen=True, slots=True)
class SeriesPoint:
    """One step of a series."""

    value: int
    """Users, bytes, or the intended number of entries (`ScenarioResult.entries_before` has the actual one)."""
    results: tuple[ScenarioResult, ...]
    """The results of the series' scenarios at this step, in order."""


@dataclass(frozen=True, slots=True)
class Series:
    """Runs of the same scenarios that differ in one value."""

    kind: SeriesKind
    scenarios: tuple[str, ...]
    tier: str
    step_s: float
    """Length of each run, in seconds."""
    wanted: tuple[int, ...]
    """The requested values, in order."""
    points: tuple[SeriesPoint, ...]
    """The measured steps."""
    stopped_early: bool = False
    files: tuple[str, ...] = ()
    run_id: str = ""
    """Id of its folder; empty if it has none."""
    capacity: Capacity | None = None
    """Only for `SeriesKind.CAPACITY`."""

    @property
    def title(self) -> str:
        """``write-10u against users``."""
        names = ", ".join(self.scenarios)
        varied = "key count" if self.kind is SeriesKind.ENTRIES else self.kind
        return f"capacity of {names}" if self.capacity is not None else f"{names} against {varied}"
