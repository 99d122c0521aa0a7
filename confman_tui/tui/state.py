"""The state that the screen shows, as a plain model without Textual, clock or threads. `updates` changes it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from confman_tui.cluster.elections import Election, Fault, FaultKind, WriteWindow
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import ClusterView
from confman_tui.cluster.watched import Watched
from confman_tui.core.errors import EXIT_NO_CLUSTER
from confman_tui.history.write_verdict import Verification
from confman_tui.load.run_model import SecondSample
from confman_tui.load.saturation import GeneratorBound, GeneratorSample
from confman_tui.results.model import DrillEnded, DrillRound, ScenarioResult, Series, ThresholdResult
from confman_tui.session.events import (
    ConfigurationChanged,
    NoticeGiven,
    Phase,
    ProgressMade,
    RunDeferred,
    WatchModeChanged,
)
from confman_tui.session.exit_reasons import ExitReasons
from confman_tui.settings.fault_kinds import HURTING
from confman_tui.settings.scenarios import Scenario
from confman_tui.tui.batch import Batch
from confman_tui.tui.log import EventLog
from confman_tui.tui.rows import DRILL, Row

BUSY = frozenset(
    {
        *(Phase.GATHERING, Phase.SEEDING, Phase.WAITING, Phase.RUNNING, Phase.STOPPING),
        *(Phase.DRILL, Phase.VERIFYING, Phase.CLEANING),
    }
)
"""Phases in which leaving by accident would lose something."""

DOWN_BY_US = frozenset(HURTING)


@dataclass(slots=True)
class UiState:
    """Everything that is shown, except the history behind lanes and graphs."""

    rows: dict[str, Row]
    """By scenario name, in the catalogue's order."""
    drill_row: Row = field(default_factory=lambda: Row(DRILL))
    """The load of a drill, which is not one of the scenarios."""
    keys: Mapping[str, str] = field(default_factory=dict)
    """Keys by action, as far as the settings file remaps them."""
    replayed: bool = False
    """Whether this is a replay. Keys that affect a cluster are then neither active nor shown."""
    watched: Watched | None = None
    """What was seen of a cluster that is only watched (``confman-tui watch``); None for any other session."""
    phase: Phase = Phase.STARTING
    phase_detail: str = ""
    phase_since: float = 0.0
    config: ConfigurationChanged | None = None
    view: ClusterView | None = None
    health: ClusterHealth | None = None
    names: dict[str, str] = field(default_factory=dict)
    """Short names by base URL."""
    watch: WatchModeChanged | None = None
    """How closely the cluster is watched now."""
    loop_lag_s: float = 0.0
    progress: ProgressMade | None = None
    """Progress of the present phase."""
    running: str | None = None
    """Name of the running scenario."""
    rate: float | None = None
    """The present run's target rate in requests per second; None: closed loop, or no run."""
    queue: list[str] = field(default_factory=list)
    """Scenarios of the present series that have not begun."""
    deferred: RunDeferred | None = None
    """Scenarios that begin when the present activity has ended."""
    sample: SecondSample | None = None
    """The last second of the present run."""
    generator: GeneratorSample | None = None
    """The last reading of what this program and its machine use."""
    limit: GeneratorBound | None = None
    """Since when and why this program is the limit of the run; None when it isn't."""
    open_window: WriteWindow | None = None
    """The present period without writes, if there is one."""
    last_ack: float | None = None
    """Start of the last slot with an acknowledged write."""
    ack_slots: list[tuple[float, int]] = field(default_factory=list)
    """Acknowledged writes in the slots of the last two seconds."""
    ack_at: float = 0.0
    """Time of the last event about acknowledged writes."""
    done_to: dict[str, Fault] = field(default_factory=dict)
    """The last fault or recovery of each node."""
    ended_by_itself: dict[str, NoticeGiven] = field(default_factory=dict)
    """Nodes whose process ended by itself, each until it answers again."""
    elections: list[Election] = field(default_factory=list)
    election_now: Election | None = None
    """The election in progress, as far as it is known."""
    verification: Verification | None = None
    drill_rounds: tuple[DrillRound, ...] = ()
    """Rounds of the present or last drill."""
    drill_ended: DrillEnded | None = None
    """The last drill's verdict; None while one runs."""
    ended: dict[str, ScenarioResult | DrillEnded | Series] = field(default_factory=dict)
    """The latest result of each scenario, drill or series so far, by name."""
    batch: Batch = field(default_factory=Batch)
    last: ScenarioResult | None = None
    """The last run's result, until something new runs."""
    thresholds: tuple[ThresholdResult, ...] = ()
    """The thresholds of the present or last run."""
    series: Series | None = None
    """The present or last series, as far as it has come."""
    leftovers: tuple[str, ...] = ()
    log: EventLog = field(default_factory=EventLog)
    found: bool = False
    """Whether a cluster was ever found."""
    exit_reasons: ExitReasons = field(default_factory=ExitReasons)
    """Reasons for another exit code than 0."""
    events: int = 0
    """Number of events so far, without gauges: shows how far a held view lags behind."""

    @property
    def exit_code(self) -> int:
        """The exit code if the program ended now."""
        return self.exit_reasons.code if self.found else self.exit_reasons.code_with(EXIT_NO_CLUSTER)

    @property
    def waiting(self) -> tuple[str, ...]:
        """All scenarios that were requested and have not begun, in their order."""
        return (*self.queue, *(self.deferred.names if self.deferred is not None else ()))

    @property
    def searching(self) -> bool:
        """Whether a capacity search is in progress."""
        found = self.series.capacity if self.series is not None else None
        return found is not None and found.next_rate is not None

    @property
    def busy(self) -> bool:
        """Whether leaving now would lose something that is running."""
        return self.phase in BUSY

    @property
    def steady(self) -> bool:
        """Whether a run proceeds normally, with a leader and successful writes, so that one drawing a second is
        enough."""
        leads = self.view is not None and self.view.leader is not None
        return self.phase is Phase.RUNNING and leads and self.open_window is None

    @property
    def loads_here(self) -> bool:
        """Whether a thread of this process makes load now, instead of workers."""
        workers = self.sample is not None and bool(self.sample.worker_cpu)
        return self.running is not None and self.phase in (Phase.RUNNING, Phase.DRILL) and not workers

    @property
    def running_row(self) -> Row | None:
        """The row of the running scenario or drill."""
        return self.row(self.running) if self.running is not None else None

    def row(self, name: str) -> Row | None:
        """The row of this name; may be the drill's."""
        return self.drill_row if name == DRILL.name else self.rows.get(name)

    @property
    def unsupported(self) -> tuple[str, ...]:
        """The names of the scenarios and presets that this system can't run."""
        return self.config.unsupported if self.config is not None else ()

    @property
    def offered_rows(self) -> tuple[Row, ...]:
        """The rows of the scenarios that this system can run."""
        return tuple(row for name, row in self.rows.items() if name not in self.unsupported or row.started is not None)

    @property
    def shown_rows(self) -> tuple[Row, ...]:
        """The rows of the table: one per scenario, and the drill's once there was one."""
        drills = (self.drill_row,) if self.drill_row.started is not None else ()
        return (*self.offered_rows, *drills)

    @property
    def last_span(self) -> tuple[float, float] | None:
        """(start, end) of the last run, its warm-up included."""
        if self.last is None:
            return None
        row = self.row(self.last.of_scenario)
        began = row.started.at if row is not None and row.started is not None else self.last.outcome.started
        return began, self.last.outcome.ended

    @property
    def last_drill(self) -> DrillEnded | None:
        """The drill to which the last run belonged; None if it was a scenario."""
        return self.drill_ended if self.last is not None and self.last.name == DRILL.name else None

    @property
    def ack_rate(self) -> int:
        """Acknowledged writes in the last second with data."""
        return sum(acknowledged for start, acknowledged in self.ack_slots if start >= self.ack_at - 1.0)

    def touched(self, kinds: frozenset[FaultKind]) -> tuple[str, ...]:
        """Nodes to which one of ``kinds`` was the last thing done."""
        return tuple(node for node, fault in self.done_to.items() if fault.kind in kinds)

    def copy(self) -> UiState:
        """An independent copy, for a held view."""
        return replace(
            self,
            rows={name: row.copy() for name, row in self.rows.items()},
            drill_row=self.drill_row.copy(),
            names=dict(self.names),
            queue=list(self.queue),
            done_to=dict(self.done_to),
            ended_by_itself=dict(self.ended_by_itself),
            log=self.log.copy(),
            watched=self.watched and self.watched.copy(),
        )


def initial(catalogue: Sequence[Scenario]) -> UiState:
    """The state before the first event."""
    rows = {scenario.name: Row(scenario) for scenario in catalogue}
    return UiState(rows=rows, exit_reasons=ExitReasons())
