"""The frozen events that the session emits; both front ends (screen, headless) show these and nothing else.

All times are seconds since the epoch on the program's steady clock (`confman_tui.core.clock`).
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum

from confman_tui.checks.reads.judgement import ReadsVerdict, StaleRead
from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.elections import Election
from confman_tui.cluster.watch_mode import WatchPace
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import BrokenKey, Verification
from confman_tui.load.run_model import SecondSample
from confman_tui.load.saturation import GeneratorBound, GeneratorSample
from confman_tui.results.cluster_events import ClusterChanged as ClusterChanged
from confman_tui.results.cluster_events import ElectionMeasured as ElectionMeasured
from confman_tui.results.cluster_events import FactObserved as FactObserved
from confman_tui.results.cluster_events import FaultCaused as FaultCaused
from confman_tui.results.cluster_events import HealthChanged as HealthChanged
from confman_tui.results.cluster_events import ReturnMeasured as ReturnMeasured
from confman_tui.results.cluster_events import StreamsSampled as StreamsSampled
from confman_tui.results.cluster_events import WindowClosed as WindowClosed
from confman_tui.results.cluster_events import WritesAcknowledged as WritesAcknowledged
from confman_tui.results.model import DrillEnded as DrillEnded
from confman_tui.results.model import DrillRound as DrillRound
from confman_tui.results.model import ScenarioResult, Series, ThresholdResult
from confman_tui.settings.fault_kinds import FaultKind
from confman_tui.settings.scenarios import KEEPALIVE_S, Reads
from confman_tui.settings.volume import Volume


class Phase(StrEnum):
    """The session's present activity."""

    STARTING = "starting"
    """Starting the demo cluster's processes."""
    FINDING = "finding"
    """Looking for the cluster and its leader."""
    GATHERING = "gathering"
    """Starting workers, or waiting for those from elsewhere."""
    OFFLINE = "offline"
    """No cluster, no leader, or a refused key: waits for the user to try again (never in headless runs)."""
    SEEDING = "seeding"
    IDLE = "idle"
    """Seeded, nothing runs."""
    WAITING = "waiting for a leader"
    """Waiting for a leader, which the requested activity needs."""
    RUNNING = "running"
    STOPPING = "stopping"
    """The run is stopping: it starts no new requests and waits for those in flight."""
    DRILL = "drilling"
    """An election drill. Files of kept runs hold this value."""
    VERIFYING = "verifying"
    CLEANING = "cleaning"
    CLOSED = "closed"
    """The session has ended completely."""


class Level(StrEnum):
    """The severity of a notice."""

    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


@dataclass(frozen=True, slots=True)
class PhaseChanged:
    """The session's activity changed."""

    phase: Phase
    at: float
    detail: str = ""
    """Plain text, one sentence: the reason, or what it is waiting for."""


@dataclass(frozen=True, slots=True)
class WatchModeChanged:
    """The watch became alert, or calm again."""

    alert: bool
    at: float
    reason: str
    """The first sign, in words."""
    pace: WatchPace
    """Its configured intervals."""


@dataclass(frozen=True, slots=True)
class MetricsScraped:
    """A node was asked for its own metrics. History: each covers the time since the one before."""

    scrape: NodeScrape


@dataclass(frozen=True, slots=True)
class ProgressMade:
    """Progress of work with a known end (seeding, verifying, cleaning, waiting for a leader)."""

    activity: Phase
    done: int
    total: int
    rate: float
    """The recent rate per second."""
    left_s: float | None
    """Seconds left at this rate; None if unknown."""


@dataclass(frozen=True, slots=True)
class ScenarioStarted:
    """A scenario started its first users."""

    name: str
    at: float
    users: int
    duration_s: float | None
    entries_before: int
    """Entries on the cluster before it."""
    payload_bytes: int
    rate: float | None = None
    """Requests per second of an open loop; None: closed loop."""

    warmup_s: float = 0.0
    """Seconds after ``at`` that are left out of its figures; ``duration_s`` begins after them."""
    run: int = 1
    """Number of this run among the scenario's repeated runs, from 1."""
    runs: int = 1
    step: str = ""
    """The step of a series, such as ``step 3 of 4``; empty if it is not one."""
    reads: Reads | None = None
    """Where its reads go; None: it only writes."""


@dataclass(frozen=True, slots=True)
class RunDeferred:
    """Scenarios were requested while something else goes on, and will begin when that has ended. Replaces an earlier
    event of this kind."""

    names: tuple[str, ...]
    """All that wait, in their order."""
    at: float
    after: str = ""
    """The activity for which they wait, such as ``write-1u``; empty: until the data is ready."""


@dataclass(frozen=True, slots=True)
class DeferredRunDropped:
    """The scenarios of the last `RunDeferred` will not begin after all."""

    names: tuple[str, ...]
    at: float
    why: str
    """The reason in a few words: ``stopped``, or the error."""


@dataclass(frozen=True, slots=True)
class RateChanged:
    """The rate of a running open loop changed."""

    scenario: str
    at: float
    rate: float
    """Requests per second from now on."""
    before: float
    """The previous rate."""


@dataclass(frozen=True, slots=True)
class SampleRecorded:
    """One second of a running scenario. History: never dropped."""

    scenario: str
    sample: SecondSample
    leader: str | None
    term: int | None
    generator: GeneratorSample | None = None
    """What this program and its machine used in about that second."""
    limit: GeneratorBound | None = None
    """Since when and why the generator is the limit; None if it isn't."""


@dataclass(frozen=True, slots=True)
class ThresholdsChanged:
    """The state of a run's thresholds: emitted at its start, and after each second in which a state or a value changed.
    Not emitted for runs without thresholds."""

    scenario: str
    at: float
    thresholds: tuple[ThresholdResult, ...]
    broken: tuple[ThresholdResult, ...] = ()
    """The thresholds that have just been broken for the first time in this run."""


@dataclass(frozen=True, slots=True)
class GeneratorWatched:
    """What this program and its machine used in the last second. A gauge: newer ones replace older ones."""

    sample: GeneratorSample


@dataclass(frozen=True, slots=True)
class GeneratorLimitReached:
    """This program, not the cluster, has been the limit of a run for 3 s. Once per run."""

    scenario: str
    at: float
    bound: GeneratorBound


@dataclass(frozen=True, slots=True)
class ScenarioEnded:
    """A scenario's figures are final and its files are written."""

    result: ScenarioResult
    trial: bool = False
    """Whether it belongs to a capacity search, where failed thresholds are expected."""


@dataclass(frozen=True, slots=True)
class ElectionAdvanced:
    """Another step of an election in progress was seen."""

    election: Election
    """As far as it is known."""


@dataclass(frozen=True, slots=True)
class VerificationEnded:
    """The acknowledged writes were read back."""

    scenario: str
    result: Verification


@dataclass(frozen=True, slots=True)
class LateWritesFound:
    """Late phantoms: refused writes of a run that were absent when it was verified, but are present now."""

    scenario: str
    at: float
    keys: tuple[BrokenKey, ...]
    """At least one."""


@dataclass(frozen=True, slots=True)
class RegistersRead:
    """Reads of registers since the last such event (``--check-reads``); about twice a second."""

    counts: tuple[tuple[float, int, int, int], ...]
    """(start of a slot of 50 ms, reads that began in it and were fresh, stale, without an answer), in order, empty
    slots left out."""
    at: float
    oldest: StaleRead | None = None
    """The greatest age among the stale reads; None if there was none."""
    first: StaleRead | None = None
    """The first stale read after a period without any, if there is one."""


@dataclass(frozen=True, slots=True)
class CheckEnded:
    """A check of a run has its finding."""

    scenario: str
    finding: Finding


@dataclass(frozen=True, slots=True)
class ReadsJudged:
    """What runs saved by 0.2.0 and earlier have in place of a `CheckEnded` for reads."""

    scenario: str
    verdict: ReadsVerdict
    strict: bool
    """Whether reads that no order explains make the program fail (``--check-reads strict``)."""


@dataclass(frozen=True, slots=True)
class DrillRoundEnded:
    """A drill's round is over."""

    round: DrillRound


@dataclass(frozen=True, slots=True)
class SeriesStepEnded:
    """A step of a series is measured."""

    series: Series
    """The series so far."""


@dataclass(frozen=True, slots=True)
class SeriesEnded:
    """A series is over, or was stopped, and its files are written."""

    series: Series


@dataclass(frozen=True, slots=True)
class SweepRefused:
    """A sweep is impossible, because the cluster already has more entries than all requested sizes."""

    held: int
    """Entries on the cluster."""
    seeded: int
    """The seeded ones among them, which remain when the seeded state is restored."""
    largest: int
    """The largest size asked for."""
    at: float


@dataclass(frozen=True, slots=True)
class ConfirmationNeeded:
    """What was asked for would seed so much that the user has to confirm it (`SessionCommands.seed_after_all`)."""

    volume: Volume
    at: float


@dataclass(frozen=True, slots=True)
class LeftoversFound:
    """Data of an earlier run that did not clean up was found."""

    namespaces: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ConfigurationChanged:
    """Tier, payload, users or duration for the next runs changed, or the cluster was found."""

    tier: str
    namespaces: int
    keys_per_namespace: int
    payload_bytes: int
    users: int | None
    """Overrides for the next runs; None: the scenario's own."""
    duration_s: float | None
    entry: str
    nodes: tuple[str, ...]
    demo: bool
    faults: tuple[FaultKind, ...] = ()
    """What can be done to these nodes."""
    rate: float | None = None
    """Requests per second of the next runs; None: closed loop."""
    user_steps: tuple[int, ...] = ()
    """The users of each step of a series; empty: ``users`` holds."""
    payload_steps: tuple[int, ...] = ()
    """The payloads of each step of a series; empty: ``payload_bytes`` holds."""
    warmup_s: float = 0.0
    repeat: int = 1
    reads: Reads = Reads.ALL
    """Where the reads of the next runs go."""
    fsync: bool = False
    """Whether the demo cluster's nodes wait for their disks (``--demo-fsync``)."""
    insecure: bool = False
    """Whether certificates of nodes are not checked."""
    system: str = ""
    """What the nodes are, with the version where they tell it: ``etcd 3.5.16``. Empty: not known."""
    rate_steps: tuple[int, ...] = ()
    """The rates of a series; empty: no such series."""
    routing: str | None = None
    """None: the scenario's own."""
    keepalive_s: float = KEEPALIVE_S
    rtt_ms: int = 0
    """The round-trip time added between the demo cluster's nodes (``--demo-rtt``)."""
    election_timeout_ms: tuple[int, int] | None = None
    """The range that the demo cluster's nodes use; None on any other cluster."""
    heartbeat_ms: int | None = None
    unsupported: tuple[str, ...] = ()
    """The built-in scenarios and presets for which this system's API lacks an operation."""


@dataclass(frozen=True, slots=True)
class NoticeGiven:
    """A message for the user. Plain text, never markup."""

    level: Level
    text: str
    at: float
    calls_for: int = 0
    """The exit code that it causes, unless something worse happens; 0: none."""
    node: str = ""
    """The node (base URL) that has ended by itself, if that is what it is about; else empty."""
    word: str = ""
    """Why that node has ended, in a few words."""


Event = (
    PhaseChanged
    | ClusterChanged
    | HealthChanged
    | WatchModeChanged
    | MetricsScraped
    | FactObserved
    | ProgressMade
    | WritesAcknowledged
    | ScenarioStarted
    | RunDeferred
    | DeferredRunDropped
    | RateChanged
    | SampleRecorded
    | ThresholdsChanged
    | GeneratorWatched
    | GeneratorLimitReached
    | ScenarioEnded
    | FaultCaused
    | WindowClosed
    | ElectionAdvanced
    | ElectionMeasured
    | ReturnMeasured
    | VerificationEnded
    | LateWritesFound
    | RegistersRead
    | StreamsSampled
    | ReadsJudged
    | CheckEnded
    | DrillRoundEnded
    | DrillEnded
    | SeriesStepEnded
    | SeriesEnded
    | SweepRefused
    | ConfirmationNeeded
    | LeftoversFound
    | ConfigurationChanged
    | NoticeGiven
)

Sink = Callable[[Event], None]
"""Takes events, on the session's thread; must return at once."""
