"""The TUI's state, as a plain model without Textual, clock or threads. The `updates` module changes it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.node_logs import BoundedLog
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.cluster.states import ClusterView
from confman_tui.elections.election import Election
from confman_tui.elections.text.of_logs import unread_logs_text
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorBound, GeneratorSample
from confman_tui.results.model import ScenarioResult, ThresholdOutcome
from confman_tui.results.series import RunSeries
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import (
    ConfigurationChanged,
    NoticeGiven,
    Phase,
    PollingModeChanged,
    ProgressMade,
    RunDeferred,
)
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.scenarios import Scenario
from confman_tui.tui.dashboard_feature import NO_FEATURE, DashboardFeature, dashboard_features
from confman_tui.tui.state.event_log import EventLog
from confman_tui.tui.state.node_logs import OwnLogsState
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.runner_status import EarlierSessions, RunnerStatus
from confman_tui.tui.state.steps import Steps

BUSY_PHASES = frozenset(
    {
        *(Phase.GATHERING, Phase.SEEDING, Phase.WARMING, Phase.WAITING, Phase.RUNNING),
        *(Phase.STOPPING, Phase.ROUNDS, Phase.VERIFYING, Phase.CLEANING),
    }
)
"""Phases in which quitting by accident would lose something."""

MAX_NODE_LOG_CHARS = 2 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class Batch:
    """Scenarios that were started together, and their results. Immutable, so that snapshots can share it."""

    names: tuple[str, ...] = ()
    results: tuple[ScenarioResult, ...] = ()
    finished: bool = False
    """Whether the session has become idle since the batch began."""

    def with_result(self, result: ScenarioResult) -> Batch:
        earlier = self.results[:-1] if len(result.repeats) > 1 else self.results
        return replace(self, results=(*earlier, result)) if len(self.names) > 1 else self

    def position(self, name: str) -> str:
        """Return the scenario's position as text, such as ``2 of 5``; empty for a scenario that runs alone."""
        together = len(self.names) > 1 and name in self.names
        return f"{self.names.index(name) + 1} of {len(self.names)}" if together else ""

    @property
    def ended_count(self) -> int:
        return len({result.catalogue_name for result in self.results})


@dataclass(slots=True)
class UiState:
    """Everything that the TUI shows, except the charts' history. Times are epoch seconds; nodes are base URLs."""

    rows: dict[str, Row]
    """The rows of the results table, by scenario name."""
    features: Mapping[str, DashboardFeature] = field(default_factory=dashboard_features)
    """What each feature remembers, by its name."""
    step_row: Row | None = None
    """The running or last run if it is a step of a series, which leaves its scenario's row as it is."""
    lists_steps: bool = True
    """False in the replay of a single step, which is shown like a scenario."""
    keymap: Mapping[str, str] = field(default_factory=dict)
    are_checks_stopped: bool = False
    """Whether the program ends without its open checks: the user has skipped them, or a signal has arrived."""
    ends_only_session: bool = False
    """Whether the session is ending for a hunt or an experiment, and the program goes on."""
    verbose: bool = False
    """Whether usual states and this program's own diagnostics are shown too."""
    launches: bool = False
    """Whether the cluster is that of ``--launch``."""
    takes_endpoints: bool = False
    """Whether the cluster is given by addresses, which the user may replace."""
    command: str = ""
    """The command, such as ``drill``, that the session runs and ends with; empty if the user starts the runs."""
    is_replay: bool = False
    """Whether this is a replay. Keys that affect a cluster are then neither active nor shown."""
    watch_summary: WatchSummary | None = None
    """The observations of ``confman-tui watch``; None in any other session."""
    phase: Phase = Phase.STARTING
    phase_detail: str = ""
    phase_since: float = 0.0
    config: ConfigurationChanged | None = None
    view: ClusterView | None = None
    """The leader, term and node states from the latest polls; None before the first poll."""
    health: ClusterHealth | None = None
    chosen_names: NodeNames = NO_NAMES
    """The names that this program gave its own nodes, which are known before their health."""
    names: NodeNames = NO_NAMES
    """Display names by node."""
    polling_mode: PollingModeChanged | None = None
    event_loop_lag_s: float = 0.0
    progress: ProgressMade | None = None
    running_scenario: str | None = None
    rate: float | None = None
    """The current run's target rate in requests per second; None: closed loop, or no run."""
    queued_scenarios: list[str] = field(default_factory=list)
    deferred_run: RunDeferred | None = None
    """A requested run that waits until the session is idle."""
    sample: SecondSample | None = None
    generator_sample: GeneratorSample | None = None
    generator_bound: GeneratorBound | None = None
    """Since when and why the load generator limits the run; None if it doesn't."""
    limits_of_earlier_runs: frozenset[str] = frozenset()
    """The labels of this machine's limits in the runs that have ended since the session was last idle."""
    open_downtime: WriteWindow | None = None
    """The write downtime that is still going on, or None."""
    open_downtime_least_s: float = 0.0
    last_ack: float | None = None
    """The start time of the latest 50 ms interval in which a write was acknowledged."""
    last_fault_by_node: dict[str, Fault] = field(default_factory=dict)
    why_no_restart: Mapping[str, str] = field(default_factory=dict)
    """By node, that of its last `FaultCaused`."""
    crashed_nodes: dict[str, NoticeGiven] = field(default_factory=dict)
    """Nodes whose process ended by itself, each until it responds again."""
    node_usage: dict[str, NodeUsage] = field(default_factory=dict)
    """The latest memory of each node on this machine, and the disk space of a demo or launched one."""
    own_logs: OwnLogsState = field(default_factory=OwnLogsState)
    node_log: BoundedLog = field(default_factory=lambda: BoundedLog(MAX_NODE_LOG_CHARS))
    elections: list[Election] = field(default_factory=list)
    """The latest ones that have ended, in order."""
    elections_dropped: int = 0
    ongoing_election: Election | None = None
    batch: Batch = field(default_factory=Batch)
    next_batch: Batch | None = None
    """Replaces ``batch`` when its first scenario starts. Until then, the verdict of ``batch`` is shown."""
    last_result: ScenarioResult | None = None
    """The last run's result, until something new runs."""
    verdict_at: float = 0.0
    """When the last run's result came."""
    thresholds: tuple[ThresholdOutcome, ...] = ()
    series: RunSeries | None = None
    steps: Steps | None = None
    """The rounds, trials or samples of the running or last long command."""
    runner: RunnerStatus | None = None
    """The running hunt or experiment, or the one that ended before this session until something else runs."""
    earlier: EarlierSessions | None = None
    has_lost_keys_in_restart: bool = False
    """Whether the latest restart has lost keys, which no run's verdict shows."""
    leftovers: tuple[str, ...] = ()
    """The namespaces that an earlier run did not clean up."""
    log: EventLog = field(default_factory=EventLog)
    cluster_found: bool = False
    event_count: int = 0
    """The number of events so far, without periodic status updates; shows how far a frozen view is behind."""

    @property
    def misses_cluster(self) -> bool:
        """Whether no cluster was found, and no command says why."""
        return not (self.cluster_found or self.command)

    @property
    def is_step_of_runner(self) -> bool:
        """Whether the session is a hunt's trial or an experiment's sample."""
        return self.runner is not None and not self.runner.has_ended

    @property
    def can_change_endpoints(self) -> bool:
        """Whether the endpoints may be wrong. A watch is never offline just because no node responds."""
        watched = self.watch_summary
        has_watched_nothing = watched is not None and not watched.node_ever_responded
        return self.takes_endpoints and (self.is_offline or has_watched_nothing)

    @property
    def is_offline(self) -> bool:
        """Whether there is no cluster to use: it was lost, or has not been found yet."""
        return self.phase is Phase.OFFLINE or (not self.cluster_found and self.phase in (Phase.STARTING, Phase.FINDING))

    @property
    def is_unreachable(self) -> bool:
        """Whether the worst that is known of the cluster's health is that no node responds."""
        findings = () if self.health is None else self.health.findings
        return bool(findings) and findings[0].problem is Problem.UNREACHABLE

    @property
    def known_names(self) -> NodeNames:
        """The `names`, and those of the nodes in earlier sessions' results and elections."""
        return self.names if self.earlier is None else self.earlier.names | self.names

    @property
    def all_elections(self) -> list[Election]:
        """The elections in order, with the one in progress."""
        ongoing = self.ongoing_election
        if ongoing is None:
            return self.elections
        return [*(election for election in self.elections if election.origin != ongoing.origin), ongoing]

    @property
    def pending_scenarios(self) -> tuple[str, ...]:
        return (*self.queued_scenarios, *(self.deferred_run.names if self.deferred_run is not None else ()))

    @property
    def is_searching(self) -> bool:
        """Whether a series chooses its own steps, and has yet to find its answer."""
        return self.series is not None and self.series.is_searching

    @property
    def has_open_steps(self) -> bool:
        return self.steps is not None and not self.steps.has_ended

    @property
    def busy(self) -> bool:
        """Whether quitting now would lose something that is running."""
        return self.phase in BUSY_PHASES

    @property
    def has_checks_to_skip(self) -> bool:
        """Whether a session that is quitting has checks in progress or ahead."""
        is_checked_phase = self.phase in (Phase.RUNNING, Phase.ROUNDS, Phase.STOPPING, Phase.VERIFYING)
        return is_checked_phase and not self.are_checks_stopped

    @property
    def steady(self) -> bool:
        """Whether a scenario is running with a leader and without write downtime."""
        leads = self.view is not None and self.view.leader is not None
        return self.phase is Phase.RUNNING and leads and self.open_downtime is None

    @property
    def loads_in_process(self) -> bool:
        """Whether a thread of this process, rather than workers, generates load now."""
        if self.phase is Phase.WARMING:
            return True
        workers = self.sample is not None and bool(self.sample.worker_cpu)
        return self.running_scenario is not None and self.phase in (Phase.RUNNING, Phase.ROUNDS) and not workers

    @property
    def running_row(self) -> Row | None:
        return self.row(self.running_scenario) if self.running_scenario is not None else None

    @property
    def running_name(self) -> str:
        """The name by which the running scenario is shown; empty if none runs."""
        row = self.running_row
        return "" if row is None else row.name

    def row(self, name: str) -> Row | None:
        """Return the row of the scenario's current or last run."""
        if self.step_row is not None and self.step_row.scenario.name == name:
            return self.step_row
        return next((row for row in self.rows_of_features if row.scenario.name == name), self.rows.get(name))

    @property
    def rows_of_features(self) -> list[Row]:
        return [feature.row for feature in self.features.values() if feature.row is not None]

    def feature(self, name: str) -> DashboardFeature:
        """Return the feature of this action, event, result or list of steps. For the core's, it offers nothing."""
        return self.features.get(name, NO_FEATURE)

    @property
    def feature_of_steps(self) -> DashboardFeature:
        return NO_FEATURE if self.steps is None else self.feature(self.steps.feature_name)

    def feature_with_row(self, row: object) -> DashboardFeature | None:
        """Return the feature that has this row as its own; None for any other entry of the table."""
        return next((feature for feature in self.features.values() if row is not None and feature.row is row), None)

    @property
    def unsupported(self) -> tuple[str, ...]:
        """The names of the scenarios that the cluster's API does not support."""
        return self.config.unsupported if self.config is not None else ()

    @property
    def supported_rows(self) -> tuple[Row, ...]:
        return tuple(
            row for name, row in self.rows.items() if name not in self.unsupported or row.start_event is not None
        )

    @property
    def shown_rows(self) -> tuple[Row, ...]:
        """The results table's rows: the scenarios that have run, are running, are queued or have a saved result, and
        likewise the features' own."""
        if self.is_step_of_runner:
            return ()
        return tuple(
            row
            for row in (*self.supported_rows, *self.rows_of_features)
            if row.start_event or row.saved or row.status is not RowStatus.NOT_RUN
        )

    @property
    def table_row_count(self) -> int:
        """The rows of the table's longer list: that of the scenarios, or that of the steps."""
        return max(len(self.shown_rows), 0 if self.steps is None else len(self.steps.entries))

    @property
    def last_ended_row(self) -> Row | None:
        """The last run of this session."""
        row = self.last_row_of_any_session
        return row if row is not None and row.history is None else None

    @property
    def last_row_of_any_session(self) -> Row | None:
        done = [row for row in (*self.shown_rows, self.step_row) if row is not None and row.result is not None]
        return max(done, key=lambda row: row.result.outcome.ended if row.result else 0.0, default=None)

    @property
    def last_run_span(self) -> tuple[float, float] | None:
        """The last run's (start, end) times, warm-up included."""
        if self.last_result is None:
            return None
        row = self.row(self.last_result.catalogue_name)
        began = first_request_at(self.last_result)
        if row is not None and row.start_event is not None:
            began = max(began, row.start_event.at)  # a replayed run may lack `left_out_s`
        return began, self.last_result.outcome.ended

    @property
    def unjudged_since(self) -> float:
        """The time from which no verdict covers what happens: the running scenario's start, or the last verdict."""
        if (row := self.running_row) is not None and row.started_at is not None:
            return row.started_at
        return self.verdict_at

    @property
    def has_failed_verdict(self) -> bool:
        """Whether what ran last has failed or is inconclusive. Nothing but a new run replaces such a verdict."""
        if self.last_result is None:
            return False
        feature = self.feature_of_last_run
        last = (feature and feature.result) or self.last_result
        return any(verdict_of(result).exit_code for result in (last, *self.batch.results))

    @property
    def feature_of_last_run(self) -> DashboardFeature | None:
        """The feature whose load the running or the last run is; None if that has a verdict of its own."""
        name = self.running_scenario if self.last_result is None else self.last_result.name
        return None if name is None else self.feature_with_row(self.row(name))

    @property
    def running_feature(self) -> DashboardFeature | None:
        """The `feature_of_last_run` as long as it has no verdict, even if its load has ended."""
        feature = self.feature_of_last_run
        return feature if feature is not None and feature.result is None and self.busy else None

    def nodes_with_fault(self, *kinds: FaultKind) -> tuple[str, ...]:
        return tuple(node for node, fault in self.last_fault_by_node.items() if fault.kind in kinds)

    @property
    def has_node_logs(self) -> bool:
        own = self.own_logs
        if not own.sources:
            return bool(self.node_usage)
        is_followed = any(source.is_followed for source in own.sources)
        return bool(self.node_log.added) or (is_followed and (own.saves_lines or not self.is_replay))

    def why_no_log(self, node: str | None = None) -> str:
        """Say why the log of this node, or of some nodes, is not shown, and how to get it; empty if all are shown."""
        own = self.own_logs
        sources = [source for source in own.sources if node in (None, source.node)]
        if self.is_replay and not own.saves_lines and any(source.is_followed for source in sources):
            return "The lines of your own nodes' logs were not saved; --logs save keeps them."
        if not (sources or self.has_node_logs):
            return "No logs were recorded." if self.is_replay else "No log was read: nodes elsewhere need --log-cmd."
        return unread_logs_text(sources, self.names)

    def copy(self) -> UiState:
        return replace(
            self,
            rows={name: row.copy() for name, row in self.rows.items()},
            features={name: feature.copy() for name, feature in self.features.items()},
            step_row=self.step_row and self.step_row.copy(),
            queued_scenarios=list(self.queued_scenarios),
            last_fault_by_node=dict(self.last_fault_by_node),
            crashed_nodes=dict(self.crashed_nodes),
            log=self.log.copy(),
            node_log=self.node_log.copy(),
            watch_summary=self.watch_summary and self.watch_summary.copy(),
        )


def initial_state(catalogue: Sequence[Scenario]) -> UiState:
    return UiState(rows={scenario.name: Row(scenario) for scenario in catalogue})
