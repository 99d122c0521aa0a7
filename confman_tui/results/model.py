"""The result of a finished scenario, as plain frozen values."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from itertools import pairwise
from statistics import fmean
from typing import Literal

import msgspec

from confman_tui.checks.client_stall import ClientStall, worst_stall
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.availability import NodeAvailability
from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.logged_errors import NodeErrors
from confman_tui.cluster.node_usage import NodeResources
from confman_tui.cluster.polling_mode import MonitoringLoad
from confman_tui.cluster.states import Fact
from confman_tui.cluster.unobserved import FailedProcess, Unobserved, own_stalls_among
from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.core.percentiles import ShownPercentiles
from confman_tui.core.periods import covered_s
from confman_tui.core.silence import MIN_UNOBSERVED_S
from confman_tui.elections.election import Election
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.generator_use import GeneratorUse
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.results.disruptions import NodeTime, Outage, RunFault, StuckNode
from confman_tui.results.snapshots import RunSnapshots
from confman_tui.results.warmth import Warmth
from confman_tui.settings.options.run_parameters import UsedParameters
from confman_tui.settings.repeat_needs import RepeatNeed
from confman_tui.settings.scenarios import DRILL_NAME, REQUEST_TIMEOUT_S, shown_run_name

LOCUSTFILE_CHECK = "locustfile"
Measure = str
"""The name of a row of `confman_tui.results.metrics`."""
ReadRole = Literal["leader", "follower"]
DRIFT_FACTOR = 1.5
"""Between runs that were not interleaved, only a change by more than this factor is not put down to drift."""
TAIL_DRIFT_FACTOR = 3.0
"""Replaces `DRIFT_FACTOR` for latencies above the median, which a short disturbance can double, and for the
growth of disk space, which comes in steps."""


def read_role_of(nodes_read: Collection[str], leader: str | None) -> ReadRole | None:
    """Return the role of the node that got all reads; None if several got some, or the leader is unknown."""
    if len(nodes_read) != 1 or not leader:
        return None
    return "leader" if leader in nodes_read else "follower"


def drift_factor_of(metric: Measure) -> float:
    return TAIL_DRIFT_FACTOR if metric.endswith("_us") and not metric.endswith("p50_us") else DRIFT_FACTOR


@dataclass(frozen=True, slots=True)
class Trend:
    """The successful requests per second at the start and at the end of a run that was not steady."""

    first_rps: float
    last_rps: float
    piled_up_keys: int = 0
    """The keys that the run added, if its throughput fell and they made the store much fuller. That proves no
    cause, so only JSON has it."""


class RateChange(msgspec.Struct, frozen=True):
    """A change of an open loop's target rate (req/s), ``after_s`` seconds into the run (negative in the warm-up)."""

    after_s: float
    rate: float


class UserChange(msgspec.Struct, frozen=True):
    """A change of a closed loop's number of users, ``after_s`` seconds into the run (negative in the warm-up)."""

    after_s: float
    users: int


class Spread(msgspec.Struct, frozen=True):
    """Summary statistics of one metric over ``runs`` repeats. ``stdev`` (of the sample) is None with one run."""

    runs: int
    median: float
    min: float
    max: float
    mean: float
    stdev: float | None
    mad: float
    """Median absolute deviation."""
    ci95_low: float | None
    ci95_high: float | None
    """95 % confidence interval of the mean; None with one run."""


@dataclass(frozen=True, slots=True)
class Repetition(ShownPercentiles):
    """One repeat of a scenario. ``rps`` counts only successes; ``entries_before``: keys stored at its start."""

    number: int
    started: float
    duration_s: float
    entries_before: int
    requests: int
    failures: int
    rps: float
    stopped_early: bool
    """Whether the run was stopped before its end, which excludes it from the statistics over the repeats."""
    client_stall_s: float | None = None
    """The longest time that a user went without a successful request."""
    stalled_users: int = 0
    """How many users had a failed request or waited for at least a second."""


@dataclass(frozen=True, slots=True)
class Change:
    """The change of one metric over the repeats, from the previous run (``before``) to this run (``after``)."""

    measure: Measure
    before: float
    after: float
    change: float
    """Relative to ``before``: 0.03 is 3 % more."""
    noise: float | None
    """The largest ``change`` in its direction that run-to-run variation explains; None if that is unknown."""
    is_large: bool = False
    """Whether ``compare`` calls the change better or worse by its size alone."""
    has_noise_band: bool = False
    """Whether ``is_large`` covers repeats too."""

    @property
    def within_noise(self) -> bool | None:
        return None if self.noise is None else abs(self.change) <= self.noise

    @property
    def beyond_drift(self) -> bool:
        """Whether the change exceeds the spread of the repeats, and also what a machine's drift usually causes."""
        if self.has_noise_band:
            return self.is_large
        low, high = sorted((self.before, self.after))
        return self.is_large or (self.within_noise is False and high > drift_factor_of(self.measure) * low)


@dataclass(frozen=True, slots=True)
class Comparison:
    """The comparison with a baseline of the same settings. ``runs_before`` and ``runs_after`` count repeats."""

    kept_at: float
    """When the previous run ended, in seconds since the epoch."""
    runs_before: int
    runs_after: int
    entries_before: int
    """Keys in the cluster before the previous run."""
    changes: tuple[Change, ...]
    comparable: bool | None = None
    """Whether ``compare`` accepts the two runs. None if not recorded."""
    new_nodes: Literal["old", "new"] | None = None
    """Which of the two runs began on newly started nodes, if the other is not known to have done so too."""
    more_failures: Literal["old", "new"] | None = None
    """Which of the two runs had clearly more failed requests. The changes then have no known noise."""
    answer: str = ""
    """The first line of ``compare``, if that finds a large change."""
    skipped_failed: bool = False
    """Whether a later run than the previous one was passed over, because it or its suite had failed."""


class Unit(StrEnum):
    """The unit of a threshold's value, as written in files."""

    MICROSECONDS = "us"
    SECONDS = "s"
    SHARE = "share"
    PER_SECOND = "per_s"
    COUNT = "count"
    BYTES = "bytes"
    RATIO = "ratio"


class ThresholdState(StrEnum):
    PENDING = "not yet"
    """The run is in progress and has no data to check yet."""
    PASSED = "held"
    FAILED = "broken"
    UNKNOWN = "unknown"
    """There was no data to check, which also fails the run."""
    INCONCLUSIVE = "inconclusive"
    """The value is only a lower bound, and the limit lies above it; no writes measured the downtime; or only a
    standstill of the load has failed it."""


@dataclass(frozen=True, slots=True)
class ThresholdOutcome:
    """The present or final state of one threshold, such as ``p99 < 50 ms``."""

    expression: str
    state: ThresholdState
    unit: Unit
    limit: float
    value: float | None = None
    """The metric's value so far; after the run, its value for the whole run or the worst window. None if unknown."""
    why: str = ""
    """Why the value is unknown, or a remark about the value; may be empty."""
    aborted: bool = False
    """Whether the threshold failed and, having the ``abort`` option, stopped the run."""
    is_lower_bound: bool = False
    with_timeouts: float | None = None
    """Only in saved runs whose latency limits left out the requests that timed out: the value at which these would have
    failed a limit that passed."""
    lacks_writes: bool = False
    """Whether a limit on write downtime is inconclusive because nothing wrote, in all of the run or in a part."""
    unanswered: int = 0
    """Of a latency limit that did not pass: how many requests count in it that timed out or got no response."""

    @property
    def is_in_doubt(self) -> bool:
        return self.state is ThresholdState.INCONCLUSIVE or self.with_timeouts is not None

    @property
    def failed(self) -> bool:
        return self.state in (ThresholdState.FAILED, ThresholdState.UNKNOWN)


class NodeMetrics(msgspec.Struct, frozen=True):
    """A node's server metrics (such as heartbeat and WAL fsync latencies) over one run."""

    node: str
    activity: NodeActivity


@dataclass(frozen=True, slots=True)
class ScenarioResult(UsedParameters):
    """The result of one run or, with ``parts``, of a scenario's repeats. It is what tables, ``--json`` and
    ``_summary.json`` show; ``files`` are its result files."""

    name: str
    """The scenario's name with its actual number of users (``read-50u``)."""
    tier: str
    """The name of the size preset (``--tier``), such as ``small``."""
    users: int
    duration_s: float
    """From the end of any warm-up to the last request's end. Rates are over `RunOutcome.measured_s` instead."""
    payload_bytes: int
    """Size of the values that were written or, if none were, of those that were read; 0: not known."""
    entries_before: int
    """Keys in the cluster before the scenario; -1 if unknown."""
    outcome: RunOutcome
    elections: tuple[Election, ...]
    verification: Verification | None
    """The result of reading the acknowledged writes back; None if that was not done."""
    files: tuple[str, ...]
    note: str = ""
    """Why the run ended early or is less reliable; may be empty."""
    rate_changes: tuple[RateChange, ...] = ()
    user_changes: tuple[UserChange, ...] = ()
    repeats: tuple[Repetition, ...] = ()
    """All repeats in order, if any. ``outcome`` and ``files`` describe only the last repeat."""
    comparison: Comparison | None = None
    """The comparison with the previous run; None if there was no earlier run with the same settings."""
    generator: GeneratorUse | None = None
    """The CPU use and lags of the load generator; None if not measured (results of stock Locust)."""
    watch: MonitoringLoad | None = None  # the saved name of the monitoring's requests
    """The polling intervals and the load that monitoring added; None if the cluster was not monitored."""
    generator_bound: GeneratorBound | None = None
    """Why the generator, not the cluster, was the limit; None if it was not, or if that was not measured."""
    request_timeout_s: float = REQUEST_TIMEOUT_S
    scenario: str = ""
    """The scenario's name in the catalogue (the list of available scenarios); empty if it equals ``name``."""
    fsync: bool | None = None
    """Whether the demo cluster's nodes waited for their disks (``--demo-fsync``); None on any other cluster."""
    run_id: str = ""
    """The saved run's ID (of the last repeat); empty if it was not saved."""
    reads_verdict: ReadsVerdict | None = None
    """The result of ``--check-reads``; None if reads were not checked."""
    thresholds: tuple[ThresholdOutcome, ...] = ()
    """The final state of each threshold; for repeated runs, its worst state."""
    faults: tuple[RunFault, ...] = ()
    """The faults that this program injected, in order; for repeated runs, only those of the last repeat."""
    fault_schedule: str = ""
    """The run's fault schedule in the form of ``--faults``; empty if there was none."""
    returns: tuple[NodeRecovery, ...] = ()
    """How each node recovered after a fault, over all repeats and in order."""
    availability: tuple[NodeAvailability, ...] = ()
    """How each configured node served reads in the last repeat; empty if unknown."""

    node_metrics: tuple[NodeMetrics, ...] = ()
    """Server metrics of the last repeat; empty if no node has metrics or they were not scraped."""
    node_resources: tuple[NodeResources, ...] = ()
    """Memory and disk space in the last repeat; empty unless this program ran the nodes."""
    written_bytes: int | None = None
    """The size of all values that the last repeat wrote; None if unknown."""
    outages: tuple[Outage, ...] = ()
    """The write downtime of all repeats, in order."""
    strict: bool = False
    """Whether the run fails if the generator was the limit (``--strict``)."""
    strict_reads: bool = False
    """Whether non-linearizable reads fail the run (``--check-reads strict``)."""
    remarks: tuple[str, ...] = ()
    """Caveats about interpreting results of the system under test."""
    protocol: str = "http"
    membership_changes: tuple[Fact, ...] = ()
    findings: tuple[Finding, ...] = ()
    """What was found in the run, apart from what is derived from its counts when needed."""
    workload: str = ""
    """A description of the workload file or preset that the run used; empty if it used none."""
    is_trial: bool = False
    """Whether the run is a step of a capacity search, where overload is not a failure."""
    trend: Trend | None = None
    """Set if throughput climbed or fell strongly without a fault, in any repeat."""
    unobserved: tuple[Unobserved, ...] = ()
    """The intervals without evidence about the cluster or a node, over all repeats and in order."""
    node_names: Mapping[str, str] = field(default_factory=dict)
    """The name by which each node is shown, by base URL; empty if not recorded."""
    longest_failure_s: float | None = None
    """The longest that a failed request waited, over all repeats; None without failures, or if not recorded."""
    node_times: tuple[NodeTime, ...] = ()
    """The nodes that were out of service, over all repeats."""
    caveat: str = ""
    """The part of ``note`` that no finding has, such as that the run was stopped to spare the cluster's quota."""
    reproduce: tuple[str, ...] = ()
    """The arguments of the command that repeats the run; empty if not recorded."""
    reproduce_needs: tuple[RepeatNeed, ...] = field(default=(), kw_only=True)
    """What must be added to that command."""
    open_election: Election | None = field(default=None, kw_only=True)
    """A loss of the leader after which the run saw no other, unless an outage tells of it."""
    node_data: str = ""
    """The folder in which the nodes' data was kept after a failure; empty if it was not."""
    parts: tuple[ScenarioResult, ...] = ()
    """Each repeat's own result, from which the verdict follows; the other fields only give their totals. Empty for one
    run, or if not recorded."""
    missed_elections: int | None = 0
    """The most elections that the ``unobserved`` intervals can hide, plus one that had not ended; None: any number."""
    unobserved_writes_s: tuple[float, ...] = ()
    """The length of each unobserved time that can hide write downtime."""
    write_pauses_s: tuple[float, ...] = ()
    """The length of each time in which neither the load nor the probe wrote."""
    read_role: ReadRole | None = None
    """The role of the node that got all reads, in a run without an election."""
    snapshots: RunSnapshots | None = None
    """Those of the last repeat; None if no log showed any."""
    stall_period_s: tuple[float, float] | None = None
    """From when until when users waited in the last repeat's longest stall, in seconds into the run; None if nobody
    waited for a second."""
    stuck_nodes: tuple[StuckNode, ...] | None = None
    """Those at the end of the last repeat; None if not recorded."""
    logged_errors: tuple[NodeErrors, ...] = ()
    """Of the last repeat. After a fault, only those of nodes that were restarted."""
    warmth: Warmth = Warmth.UNKNOWN
    """That of the nodes when the last repeat began to measure."""
    audit_trail: bool | None = None
    """Whether Confman's audit trail was on then; None if unknown."""

    @property
    def machine(self) -> CpuUse | None:
        """Who used this machine's CPU; None if that was not measured."""
        return None if self.generator is None else self.generator.machine

    @property
    def stall(self) -> ClientStall | None:
        """The longest time that a user went without a successful request, over all repeats; None without a stall."""
        return worst_stall((self.outcome, *self.repeats), is_lower_bound=self.has_unfinished_stall)

    @property
    def load_standstills(self) -> tuple[Unobserved, ...]:
        """The intervals in which a process that makes the load stood still, or this machine slept."""
        return tuple(gap for gap in self.unobserved if gap.failed_process is FailedProcess.LOAD or gap.asleep_s)

    @property
    def has_unrecorded_writes(self) -> bool:
        """Whether a locustfile made the load. Its writes are not recorded, so only the probe's are read back."""
        return any(finding.check == LOCUSTFILE_CHECK for finding in self.findings)

    @property
    def is_load_of_rounds(self) -> bool:
        """Whether the run was only the load beneath rounds of faults. The rounds then tell what happened, and the
        verdict is their parent's. A saved result shows that only by its name."""
        return self.catalogue_name == DRILL_NAME

    @property
    def was_load_unobserved(self) -> bool:
        """Whether the load stood still for all of the measured window, or all but a moment."""
        outcome = self.outcome
        still_s = covered_s(own_stalls_among(self.load_standstills), outcome.started, outcome.stopped_at)
        return still_s > 0 and outcome.measured_s - still_s < MIN_UNOBSERVED_S

    @property
    def has_unfinished_stall(self) -> bool:
        if self.parts:
            return any(part.has_unfinished_stall for part in self.parts)
        outcome = self.outcome
        ended_in_outage = any(outage.outlasts(outcome.ended) for outage in self.outages)
        return outcome.stall_unfinished or (outcome.stalled_users > 0 and ended_in_outage)

    @property
    def has_measured_downtime(self) -> bool:
        """Whether writes showed downtime, or would have. A locustfile's own writes are not recorded, and the probe
        that writes only during incidents misses those that the polls don't show."""
        if self.outages or (self.outcome.writes_ok and not self.outcome.named):
            return True
        if self.watch is None or not self.watch.probe_writes:
            return False
        return bool(self.watch.pace.probe_s or self.outcome.named)

    @property
    def mean_users(self) -> float:
        """The number of users, averaged over the measured time."""
        measured_s = self.duration_s - self.outcome.final_wait_s
        if not self.user_changes or measured_s <= 0:
            return self.users
        counts = [self.users, *(change.users for change in self.user_changes)]
        times = [min(max(change.after_s, 0.0), measured_s) for change in self.user_changes]
        return fmean(counts, [end - start for start, end in pairwise([0.0, *times, measured_s])])

    @property
    def catalogue_name(self) -> str:
        return self.scenario or self.name

    @property
    def shown_name(self) -> str:
        return shown_run_name(self.name, self.users, self.rate, users_changed=bool(self.user_changes))

    @property
    def aborted(self) -> bool:
        """Whether a failed threshold stopped the run."""
        return any(threshold.aborted for threshold in self.thresholds)


class SeriesKind(StrEnum):
    """The setting that varies in a series: users, value size in bytes, key count (``ENTRIES``) or request rate."""

    USERS = "users"
    PAYLOAD = "payload"
    ENTRIES = "entries"
    RATE = "rate"
    """Requests per second of an open loop."""
    CAPACITY = "capacity"
    """The request rate, as chosen by a capacity search: rates are not in order, and some are tried repeatedly."""

    @property
    def varies_rate(self) -> bool:
        return self in (SeriesKind.RATE, SeriesKind.CAPACITY)
