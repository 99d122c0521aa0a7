"""The frozen events that the session emits; the TUI and the headless front end show nothing else. All times are seconds
since the epoch on the program's steady clock (`confman_tui.core.clock`)."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from typing import ClassVar, Literal, Self

import msgspec

from confman_tui.checks.reads.analysis import StaleRead
from confman_tui.cluster.node_logs import LoggedError, LogSource, NodeLogLine
from confman_tui.cluster.node_usage import LoggedSnapshot, NodeUsage
from confman_tui.elections.events import LoggedEvent, NewMessage, UnusualLine
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import BrokenKey, Verification
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorBound, GeneratorSample
from confman_tui.results.model import ScenarioResult, SeriesKind, ThresholdOutcome
from confman_tui.results.parent import SavedEvidence
from confman_tui.results.series import RunSeries
from confman_tui.results.timeline.cluster_events import ClusterRestarted as ClusterRestarted
from confman_tui.results.timeline.cluster_events import DowntimeDiagnosed as DowntimeDiagnosed
from confman_tui.results.timeline.cluster_events import ElectionAdvanced as ElectionAdvanced
from confman_tui.results.timeline.cluster_events import ElectionEventsAdded as ElectionEventsAdded
from confman_tui.results.timeline.cluster_events import ElectionMeasured as ElectionMeasured
from confman_tui.results.timeline.cluster_events import EvidenceRecorded as EvidenceRecorded
from confman_tui.results.timeline.cluster_events import FaultCaused as FaultCaused
from confman_tui.results.timeline.cluster_events import ReturnMeasured as ReturnMeasured
from confman_tui.results.timeline.cluster_events import StreamsSampled as StreamsSampled
from confman_tui.results.timeline.observed_events import ClusterChanged as ClusterChanged
from confman_tui.results.timeline.observed_events import FactObserved as FactObserved
from confman_tui.results.timeline.observed_events import HealthChanged as HealthChanged
from confman_tui.results.timeline.observed_events import TimeNotObserved as TimeNotObserved
from confman_tui.results.timeline.observed_events import WindowClosed as WindowClosed
from confman_tui.results.timeline.observed_events import WindowRevised as WindowRevised
from confman_tui.results.timeline.observed_events import WritesAcknowledged as WritesAcknowledged
from confman_tui.session.monitor_events import Level as Level
from confman_tui.session.monitor_events import MetricsScraped as MetricsScraped
from confman_tui.session.monitor_events import NoticeGiven as NoticeGiven
from confman_tui.session.monitor_events import PollingModeChanged as PollingModeChanged
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.scenarios import ReadRouting, shown_run_name
from confman_tui.settings.volume import SeedVolume


class Phase(StrEnum):
    """The session's current activity. ``STARTING`` starts the demo cluster; ``FINDING`` connects to the nodes."""

    STARTING = "starting"
    FINDING = "finding"
    GATHERING = "gathering"
    """Starting the load's worker processes, or waiting for remote workers to connect."""
    OFFLINE = "offline"
    """No cluster, no leader, or rejected credentials: waits for the user to retry (never in headless runs)."""
    SEEDING = "seeding"
    WARMING = "warming new nodes"
    IDLE = "idle"
    WAITING = "waiting for a leader"
    RUNNING = "running"
    STOPPING = "stopping"
    """The run is stopping: it starts no new requests and waits for those in flight."""
    ROUNDS = "drilling"
    """Faults are injected in rounds, under load. The value is stored in saved runs, so it must not change."""
    VERIFYING = "verifying"
    CLEANING = "cleaning"
    CLOSED = "closed"


class PhaseChanged(msgspec.Struct, frozen=True):
    phase: Phase
    at: float
    detail: str = ""
    """One plain-text sentence: the reason for the phase, or what the session is waiting for."""
    nodes: tuple[str, ...] = ()
    """The endpoints that `Phase.FINDING` connects to; empty in other phases."""
    chosen_names: tuple[tuple[str, str], ...] = ()
    """(endpoint, name) for those ``nodes`` that this program has named, since it chose their ports."""


class ProgressMade(msgspec.Struct, frozen=True):
    """Progress of work with a known end (seeding, verifying, cleaning, waiting for a leader)."""

    activity: Phase
    done: int
    total: int
    rate: float
    """The average progress per second, in the unit of ``done`` and ``total``."""
    left_s: float | None
    """Seconds left at this rate; None if unknown."""


class RequestsCounted(msgspec.Struct, frozen=True):
    """A second of any load, be it a run's or a warm-up's, with all that `SecondSample.compacted` drops. These events
    have each request exactly once. They are neither saved nor shown."""

    sample: SecondSample


class WarmingSampled(msgspec.Struct, frozen=True):
    """A second of the load that warms new nodes, which belongs to no run."""

    sample: SecondSample


@dataclass(frozen=True, slots=True)
class ScenarioStarted:
    name: str
    at: float
    users: int
    duration_s: float | None
    entries_before: int
    """The number of keys on the cluster before the run."""
    payload_bytes: int
    rate: float | None = None
    """Requests per second of an open loop; None: closed loop."""

    warmup_s: float = 0.0
    """Seconds after ``at`` that are left out of the results; ``duration_s`` begins after them."""
    run: int = 1
    """This run's number, from 1, among the scenario's ``runs`` repeats."""
    runs: int = 1
    step: str = ""
    """The step of a series, such as ``step 3 of 4``; empty if it is not one."""
    reads: ReadRouting | None = None
    """Which nodes get the reads; None if the scenario only writes."""
    ends_with: Literal["", "schedule", "shape", "rounds"] = ""
    """What ends a run without ``duration_s``: its fault schedule, its load shape, or a drill's rounds."""
    why_load_is_fixed: str = ""
    """A sentence on why the run's rate or users can't be changed while it goes on; empty if they can."""
    series_kind: SeriesKind | None = None
    planned_steps: int | None = None
    """The rounds of this drill, or the runs of this run's series without their repeats; None if unknown."""
    count: int | None = None
    """The requests after which the run ends, unless ``duration_s`` is over before."""

    @property
    def shown_name(self) -> str:
        return shown_run_name(self.name, self.users, self.rate)

    def share_done(self, measured_s: float, counted: int) -> float:
        """Return how much of the window is over, by the count or the duration, whichever is nearer to its end."""
        shares = [0.0]
        if self.duration_s is not None:
            shares.append(measured_s / self.duration_s)
        if self.count is not None:
            shares.append(counted / self.count)
        return min(1.0, max(shares))


class RunDeferred(msgspec.Struct, frozen=True):
    """Scenarios were queued until the current activity ends. Replaces the previous `RunDeferred`."""

    names: tuple[str, ...]
    at: float
    after: str = ""
    """The activity that the scenarios wait for, such as ``write-1u``; empty if they wait for seeding."""


class DeferredRunDropped(msgspec.Struct, frozen=True):
    """The scenarios of the last `RunDeferred` will not begin after all."""

    names: tuple[str, ...]
    at: float
    why: str
    """The reason in a few words: ``stopped``, or the error."""


class RateChanged(msgspec.Struct, frozen=True):
    """The rate of a running open loop changed from ``before`` to ``rate``, both in requests per second."""

    scenario: str
    at: float
    rate: float
    before: float


class UsersChanged(msgspec.Struct, frozen=True):
    """The number of users of a running closed loop changed from ``before`` to ``users``."""

    scenario: str
    at: float
    users: int
    before: int


@dataclass(frozen=True, slots=True)
class SampleRecorded:
    """One second of a running scenario. Never dropped."""

    scenario: str
    sample: SecondSample
    leader: str | None
    term: int | None
    generator: GeneratorSample | None = None
    """The load generator's and the machine's CPU use in about that second."""
    limit: GeneratorBound | None = None
    """Since when and why the load generator, not the cluster, limits throughput; None if it doesn't."""


@dataclass(frozen=True, slots=True)
class ThresholdsChanged:
    """The state of a run's thresholds, if it has any. Emitted at the run's start, and whenever the state changes."""

    scenario: str
    at: float
    thresholds: tuple[ThresholdOutcome, ...]
    broken: tuple[ThresholdOutcome, ...] = ()
    """The thresholds that have just failed for the first time in this run."""


@dataclass(frozen=True, slots=True)
class NodesSampled:
    """What the nodes on this machine use, and what the nodes have logged since the last such event, as far as that may
    be saved; once a second."""

    at: float
    usage: tuple[NodeUsage, ...]
    lines: tuple[NodeLogLine, ...] = ()
    skipped_lines: int = 0
    """How many less important lines were left out, because there were too many."""
    snapshots: tuple[LoggedSnapshot, ...] = ()


@dataclass(frozen=True, slots=True)
class RaftEventsLogged:
    """What the nodes have just logged about elections. It is neither saved nor shown: the elections carry their
    events."""

    events: tuple[LoggedEvent, ...]
    messages: tuple[NewMessage, ...] = ()


@dataclass(frozen=True, slots=True)
class UnsavedLinesRead:
    """Lines of the user's own nodes, which may hold secrets that this program does not know. They are only for the
    dashboard, and no other event has their text."""

    lines: tuple[NodeLogLine, ...] = ()
    skipped_lines: int = 0
    events: tuple[LoggedEvent, ...] = ()
    new_lines: tuple[UnusualLine, ...] = ()
    """The events and the messages of a `RaftEventsLogged`, with their text."""
    errors: tuple[LoggedError, ...] = ()


class LogSourcesChanged(msgspec.Struct, frozen=True):
    """Where the log of each of the user's own nodes comes from, or why there is none."""

    sources: tuple[LogSource, ...]
    at: float
    saves_lines: bool = False


class CpuUseSampled(msgspec.Struct, frozen=True):
    """The load generator's and the machine's CPU use in the last second. Each event replaces the previous one."""

    sample: GeneratorSample


@dataclass(frozen=True, slots=True)
class GeneratorLimitReached:
    """This program, not the cluster, has limited a run's throughput for 3 s. Emitted at most once per run."""

    scenario: str
    at: float
    bound: GeneratorBound
    """Since when and why the load generator limits the run."""


@dataclass(frozen=True, slots=True)
class ScenarioEnded:
    """A scenario's results are final and its files are written."""

    result: ScenarioResult
    trial: bool = False
    """Whether the run is a trial of a capacity search, where failed thresholds are expected."""


@dataclass(frozen=True, slots=True)
class VerificationEnded:
    """A run's acknowledged writes were read back."""

    scenario: str
    result: Verification


class LateWritesFound(msgspec.Struct, frozen=True):
    """Writes that the cluster rejected, and that were absent when their run was verified, have appeared since."""

    scenario: str
    at: float
    keys: tuple[BrokenKey, ...]


@dataclass(frozen=True, slots=True)
class RunAmended:
    """A finding came after a run had ended. ``result`` replaces the run's result, also as a part of others."""

    result: ScenarioResult


class RegistersRead(msgspec.Struct, frozen=True):
    """The reads of the stale-read check's test keys (registers) since the last such event; about twice a second."""

    counts: tuple[tuple[float, int, int, int], ...]
    """(start time, fresh reads, stale reads, failed reads) for each 50 ms slot in which reads began, in order."""
    at: float
    oldest: StaleRead | None = None
    """The stale read with the greatest age; None if there was none."""
    first: StaleRead | None = None
    """The first stale read after a period without any, if there is one."""


@dataclass(frozen=True, slots=True)
class CheckEnded:
    """One of a run's checks has finished; ``finding`` is its result."""

    scenario: str
    finding: Finding


class SeriesStepEnded(msgspec.Struct, frozen=True):
    """A series has advanced: a step ended, or a capacity search chose its next rate. ``series`` is its state so far."""

    series: RunSeries


@dataclass(frozen=True, slots=True)
class SeriesEnded:
    series: RunSeries


class ConfirmationNeeded(msgspec.Struct, frozen=True):
    """An activity would seed so much that the user has to confirm it (`SessionCommands.confirm_seeding`)."""

    volume: SeedVolume
    at: float


class LeftoversFound(msgspec.Struct, frozen=True):
    """Earlier runs left benchmark data in these namespaces; empty once the data has been removed."""

    namespaces: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ConfigurationChanged(NextRuns):
    """The cluster was found, or the settings for the next runs changed."""

    tier: str
    """The name of the data set to seed, such as ``small``. It has ``namespaces`` times ``keys_per_namespace`` keys."""
    namespaces: int
    keys_per_namespace: int
    entry: str
    """The ``--host`` endpoint, to which the first Locust user is assigned."""
    nodes: tuple[str, ...]
    demo: bool
    """Whether this program started the cluster: the demo, or a launched one. The name is that of the saved field."""
    faults: tuple[FaultKind, ...] = ()
    """The faults that can be injected into these nodes."""
    fsync: bool = False
    """Whether the demo cluster's nodes wait for their disks (``--demo-fsync``)."""
    insecure: bool = False
    system: str = ""
    """The system, with its version if the nodes report it: ``etcd 3.5.16``. Empty: unknown."""
    rtt_ms: int = 0
    """The round-trip time added between the demo cluster's nodes (``--demo-rtt``)."""
    election_timeout_ms: tuple[int, int] | None = None
    """The (minimum, maximum) election timeout of the demo cluster's nodes; None on any other cluster."""
    heartbeat_ms: int | None = None
    unsupported: tuple[str, ...] = ()
    """The built-in scenarios and presets for which this system's API lacks an operation."""
    launch: str = ""
    """The short name of ``--launch``, which also sets ``demo``; empty on any other cluster."""
    link_faults_end_with_process: bool = True
    """Whether a node that is restarted has all its links again."""
    key_only_faults: tuple[FaultKind, ...] = ()
    """Those of ``faults`` that only a key may inject, after a question: ``--allow-faults`` was not given."""
    is_idle_check_resting: bool = False
    """Whether the probe writes between runs only after a sign of trouble, because the audit trail is on."""


class FeatureEvent:
    """The base of the events that features emit. They are frozen, and hold plain values, as the core's do."""

    __slots__ = ()

    feature_name: ClassVar[str]

    @property
    def rounds_done(self) -> tuple[int, int] | None:
        """(ended, planned), if it tells that a round of faults has ended."""
        return None

    def completed(self, evidence: SavedEvidence) -> Self:
        """Return a saved event with what only the other files of its run tell."""
        return self


CoreEvent = (
    PhaseChanged
    | ClusterChanged
    | HealthChanged
    | PollingModeChanged
    | MetricsScraped
    | FactObserved
    | ProgressMade
    | RequestsCounted
    | WarmingSampled
    | WritesAcknowledged
    | ScenarioStarted
    | RunDeferred
    | DeferredRunDropped
    | RateChanged
    | UsersChanged
    | SampleRecorded
    | ThresholdsChanged
    | CpuUseSampled
    | NodesSampled
    | RaftEventsLogged
    | UnsavedLinesRead
    | LogSourcesChanged
    | GeneratorLimitReached
    | ScenarioEnded
    | FaultCaused
    | WindowClosed
    | WindowRevised
    | DowntimeDiagnosed
    | EvidenceRecorded
    | TimeNotObserved
    | ClusterRestarted
    | ElectionAdvanced
    | ElectionMeasured
    | ElectionEventsAdded
    | ReturnMeasured
    | VerificationEnded
    | LateWritesFound
    | RunAmended
    | RegistersRead
    | StreamsSampled
    | CheckEnded
    | SeriesStepEnded
    | SeriesEnded
    | ConfirmationNeeded
    | LeftoversFound
    | ConfigurationChanged
    | NoticeGiven
)
Event = CoreEvent | FeatureEvent

Sink = Callable[[Event], None]
"""Receives events on the session's thread; must return at once."""
