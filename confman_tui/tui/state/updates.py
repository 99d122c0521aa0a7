"""Applies the session's events to the TUI's state. `apply` tells three kinds apart:

- The cluster's view and health replace the previous ones, and call for a redraw only if they are *news*: a change
  that the user should see at once, such as a new leader.
- A reading, such as progress or a node's memory, is stored and waits for the next redraw.
- Any other event may get a line in the log, and goes through `_apply_event`, `_apply_result_event` and
  `_apply_run_event` until one of them handles it. The load's sample of each second is handled by the last.

A *row* is a scenario's line in the dashboard's table. A *batch* is the scenarios that were started together.
"""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.checks.restarts import KeysLostInRestart
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_stream import least_duration_s
from confman_tui.cluster.health.member_names import display_names, names_in
from confman_tui.cluster.leader_loss import as_shown
from confman_tui.elections.election import Election
from confman_tui.elections.text.of_logs import followed_logs_text
from confman_tui.printing.event_line import Topic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.series import RunSeries
from confman_tui.results.tree import with_run
from confman_tui.session.events import (
    ClusterChanged,
    ClusterRestarted,
    ConfigurationChanged,
    CpuUseSampled,
    DeferredRunDropped,
    DowntimeDiagnosed,
    ElectionAdvanced,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FaultCaused,
    GeneratorLimitReached,
    HealthChanged,
    LeftoversFound,
    Level,
    LogSourcesChanged,
    MetricsScraped,
    NodesSampled,
    NoticeGiven,
    Phase,
    PhaseChanged,
    PollingModeChanged,
    ProgressMade,
    RateChanged,
    RegistersRead,
    RunAmended,
    RunDeferred,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
    SeriesEnded,
    SeriesStepEnded,
    StreamsSampled,
    ThresholdsChanged,
    UnsavedLinesRead,
    UsersChanged,
    WritesAcknowledged,
)
from confman_tui.settings.scenarios import WORKLOAD_HOTKEY
from confman_tui.tui.state.event_log import LogLine, election_line, log_line_for
from confman_tui.tui.state.node_logs import OwnLogsState
from confman_tui.tui.state.repeated_limits import without_repeated_limit
from confman_tui.tui.state.rows import Row, RowStatus, workload_row
from confman_tui.tui.state.run_names import with_shown_name
from confman_tui.tui.state.session_steps import steps_after
from confman_tui.tui.state.ui_state import Batch, UiState
from confman_tui.tui.text import clean
from confman_tui.tui.time_series.samples import has_a_rate

MAX_ELECTIONS = 500


def queue_scenarios(state: UiState, names: Sequence[str]) -> None:
    """Replace the queue with these scenarios, as a new batch, and mark their table rows as queued."""
    state.queued_scenarios = [name for name in names if name in state.rows]
    state.next_batch = Batch(tuple(names))
    _mark_rows_queued(state, names)


def _mark_rows_queued(state: UiState, names: Sequence[str]) -> None:
    for name in names:
        row = state.rows.get(name)
        if row is not None and row.status is not RowStatus.RUNNING:
            row.status = RowStatus.QUEUED


def _unmark_queued_rows(state: UiState, names: Sequence[str]) -> None:
    for name in names:
        row = state.rows.get(name)
        if row is not None and row.status is RowStatus.QUEUED:
            row.status = RowStatus.DONE if row.result else RowStatus.NOT_RUN


def apply(state: UiState, event: Event, now: float) -> bool:
    """Apply ``event`` to ``state``. Return True if it needs an immediate redraw, False for a routine update."""
    match event:
        case ClusterChanged(observed) | ElectionMeasured(observed) if state.watch_summary is not None:
            state.watch_summary.add(observed)
    if isinstance(event, ClusterChanged):
        _apply_view(state, event)
        return event.news
    if isinstance(event, HealthChanged):
        is_news = _apply_health(state, event)
        if not is_news:
            return False
    if _apply_reading(state, event):
        return False
    if isinstance(event, LogSourcesChanged):
        _apply_log_sources(state, event)
        return True
    if isinstance(event, ElectionEventsAdded):
        return _add_election_events(state, event.election)
    if isinstance(event, ElectionAdvanced):
        state.ongoing_election = event.election
        state.log.add(election_line(event.election, state.names, ongoing=True))
        return True
    if isinstance(event, DowntimeDiagnosed):
        event = replace(event, diagnosis=state.own_logs.with_texts(event.diagnosis))
    election_origins = {election.origin for election in state.elections}
    line = log_line_for(with_shown_name(event, state), state.names, election_origins, now)
    if line is not None:
        line = without_repeated_limit(line, event, state)
    if line is not None:
        state.log.add(line)
    state.event_count += 1
    if isinstance(event, ScenarioEnded):
        state.verdict_at = max(now, event.result.outcome.ended)
    _apply_event(state, event)
    for feature in state.features.values():
        feature.apply(event)
    state.steps = steps_after(event, state, now)
    if isinstance(event, PhaseChanged) and event.phase is Phase.RUNNING:
        return False  # until `ScenarioStarted` follows, the scenario would be shown both as running and as the next
    return not isinstance(event, SampleRecorded)


def _apply_health(state: UiState, event: HealthChanged) -> bool:
    """Store the health, and return whether it is news. If so, take the members' names from it, also for the log."""
    if state.watch_summary is not None:
        state.watch_summary.health.add(event.health)
    is_first = state.health is None
    state.health = event.health
    if not (is_first or event.news):
        return False
    new_names = names_in(event.health)
    was_node_renamed = any(new_names.by_url.get(node, name) != name for node, name in state.names.by_url.items())
    if is_first or was_node_renamed:
        state.log.rename_nodes(state.names | new_names)
    state.names = new_names
    return True


def _apply_log_sources(state: UiState, event: LogSourcesChanged) -> None:
    """Store where the nodes' logs come from, and say once for each node that its log is followed."""
    own_logs = state.own_logs
    new_sources = [source for source in event.sources if source.is_followed and source.node not in own_logs.announced]
    announced = own_logs.announced.union(source.node for source in new_sources)
    state.own_logs = replace(own_logs, sources=event.sources, saves_lines=event.saves_lines, announced=announced)
    if new_sources and not state.is_replay:
        text = followed_logs_text(new_sources, state.names, saves_lines=event.saves_lines)
        state.log.add(LogLine(event.at, "·", clean(text), Topic.RUNS, Level.INFO, titles=("following the node logs",)))


def _add_election_events(state: UiState, election: Election) -> bool:
    """Update an election that was already recorded; return False if it is unknown."""
    if all(known.origin != election.origin for known in state.elections):
        return False
    state.log.add(election_line(election, state.names))
    _record_election(state, election)
    return True


def _apply_view(state: UiState, event: ClusterChanged) -> None:
    state.view = as_shown(event.view)
    state.event_loop_lag_s = event.loop_lag_s
    if state.crashed_nodes:  # forget the crash of each node that has responded since
        responded_at = {node.node: node.last_answer or 0.0 for node in event.view.nodes}
        state.crashed_nodes = {
            node: notice for node, notice in state.crashed_nodes.items() if responded_at.get(node, 0.0) <= notice.at
        }
    nodes = tuple(view.node for view in event.view.nodes)
    if tuple(state.names.by_url) != nodes:
        state.names = NodeNames(display_names(nodes, state.health)) | state.chosen_names


def _apply_reading(state: UiState, event: Event) -> bool:
    """Apply a periodic reading, which gets no line in the log. Return False for any other event."""
    if isinstance(event, WritesAcknowledged):
        _record_acknowledged_writes(state, event)
    elif isinstance(event, ProgressMade):
        state.progress = event
    elif isinstance(event, PollingModeChanged):
        state.polling_mode = event
    elif isinstance(event, NodesSampled):
        state.node_usage = {usage.node: usage for usage in event.usage}
        state.node_log.extend(event.lines)
        state.node_log.dropped += event.skipped_lines
    elif isinstance(event, UnsavedLinesRead):
        state.own_logs = state.own_logs.with_unsaved(event.events, event.new_lines).with_errors(event.errors)
        state.node_log.extend(event.lines)
        state.node_log.dropped += event.skipped_lines
    elif isinstance(event, StreamsSampled | MetricsScraped):
        pass  # the history keeps it
    elif isinstance(event, CpuUseSampled):
        state.generator_sample = event.sample
    elif isinstance(event, ThresholdsChanged) and not event.broken:  # no threshold has just failed for the first time
        _apply_run_event(state, event)
    else:
        return False
    return True


def _end_series(state: UiState, series: RunSeries) -> None:
    """Store the series. After a search, show its best trial, since the last one has usually failed."""
    state.series = series
    answer = series.answer
    if answer is None or (best_trial := answer.step) is None:
        return
    state.thresholds = best_trial.thresholds
    if state.step_row is not None:
        state.step_row.rate = best_trial.rate
        state.step_row.end(best_trial)


def _apply_event(state: UiState, event: Event) -> None:
    match event:
        case PhaseChanged():
            _change_phase(state, event)
        case ConfigurationChanged():
            _apply_configuration(state, event)
        case NoticeGiven(node=node) if node:  # a notice names a node only if that node has exited by itself
            state.crashed_nodes[node] = event
        case FaultCaused(fault, why_no_restart):
            state.why_no_restart = {**state.why_no_restart, fault.node: why_no_restart}
            state.last_fault_by_node[fault.node] = fault
        case ElectionMeasured(election):
            _record_election(state, election)
        case ClusterRestarted(restart):
            state.log.add_restart(restart)
            if restart.settled_at is None:  # a new restart, of which no loss is known yet
                state.has_lost_keys_in_restart = False
        case NoticeGiven(statement=statement) if statement is not None and statement.kind == KeysLostInRestart.kind:
            state.has_lost_keys_in_restart = True
        case LeftoversFound(namespaces):
            state.leftovers = namespaces
        case RegistersRead(first=stale_read) if stale_read is not None and state.running_row is not None:
            state.running_row.has_stale_reads = True
        case _:
            _apply_result_event(state, event)


def _apply_configuration(state: UiState, event: ConfigurationChanged) -> None:
    is_other_cluster = state.config is not None and state.config.nodes != event.nodes
    state.config = event
    for row in state.rows.values():
        row.next_runs = event
        if is_other_cluster:
            row.saved = None
    if event.demo:  # this program has started the cluster
        state.own_logs = OwnLogsState()
    state.names = NodeNames(display_names(event.nodes, state.health)) | state.chosen_names
    if state.view is not None and tuple(node.node for node in state.view.nodes) != event.nodes:
        state.view = None


def _record_election(state: UiState, election: Election) -> None:
    """Add a finished election, or replace its earlier state. An election is identified by its ``origin`` time."""
    if state.ongoing_election is not None and state.ongoing_election.origin <= election.origin:
        state.ongoing_election = None
    elections = [known for known in state.elections if known.origin != election.origin]
    elections.append(election)
    elections.sort(key=lambda known: known.origin)
    state.elections = elections[-MAX_ELECTIONS:]
    state.elections_dropped += len(elections) - len(state.elections)


def _apply_result_event(state: UiState, event: Event) -> None:
    match event:
        case RunAmended(run):
            _replace_run(state, run)
        case SeriesStepEnded(series):
            state.series = series
        case SeriesEnded(series):
            _end_series(state, series)
        case _:
            _apply_run_event(state, event)


def _replace_run(state: UiState, run: ScenarioResult) -> None:
    """Show the run's new result wherever its old one is shown, by itself or as a part."""
    state.batch = replace(state.batch, results=tuple(with_run(result, run) for result in state.batch.results))
    for row in (*state.rows.values(), *state.rows_of_features, state.step_row):
        if row is None or row.result is None:
            continue
        amended = with_run(row.result, run)
        if amended is not row.result:
            row.end(amended)
    if state.last_result is not None:
        state.last_result = with_run(state.last_result, run)
        state.thresholds = state.last_result.thresholds
    if state.series is not None:
        state.series = with_run(state.series, run)


def _start_run(state: UiState, event: ScenarioStarted) -> None:
    name = event.name
    state.running_scenario = name
    state.rate = event.rate
    state.last_result = None
    if not state.is_step_of_runner:  # forget a bug hunt or an A/B experiment that has ended
        state.runner = None
    if state.next_batch is not None:
        state.batch = state.next_batch
        state.next_batch = None
    elif state.batch.finished:
        state.batch = Batch()
    state.thresholds = ()
    if name in state.queued_scenarios:
        state.queued_scenarios.remove(name)
    state.step_row = None
    row = state.row(name)
    if row is None:  # a workload or preset that runs for the first time
        workload_keys = state.keymap.get("workload", WORKLOAD_HOTKEY).split(",")
        row = workload_row(event, workload_keys[0])
        state.rows[name] = row
    if event.step and state.lists_steps:  # a step of a series gets a row of its own, and the scenario's stays as it was
        _unmark_queued_rows(state, [name])
        row = Row(row.scenario)
        state.step_row = row
    row.start(event)


def _apply_run_event(state: UiState, event: Event) -> None:
    match event:
        case ScenarioStarted():
            _start_run(state, event)
        case RunDeferred():
            state.deferred_run = event
            _mark_rows_queued(state, event.names)
        case DeferredRunDropped(names):
            state.deferred_run = None
            _unmark_queued_rows(state, [name for name in names if name not in state.queued_scenarios])
        case RateChanged(name, _, rate):
            state.rate = rate
            if (row := state.row(name)) is not None:
                row.rate = rate
        case UsersChanged(name, users=users) if (row := state.row(name)) is not None:
            row.changed_users = users
        case SampleRecorded(name, sample):
            if state.sample is None or has_a_rate(sample):
                state.sample = sample
            state.generator_bound = event.limit
            if (row := state.row(name)) is not None:
                row.add(sample)
                row.generator_sample = event.generator
        case ThresholdsChanged(name, thresholds=thresholds):
            state.thresholds = thresholds
            if (row := state.row(name)) is not None:
                row.thresholds = thresholds
        case GeneratorLimitReached(name):
            if (row := state.row(name)) is not None:
                row.generator_bound = event.bound
        case ScenarioEnded(result):
            state.running_scenario = None
            state.rate = None
            state.sample = None
            state.generator_bound = None
            if result.generator_bound is not None:
                state.limits_of_earlier_runs |= {result.generator_bound.bottleneck.label}
            state.last_result = result
            state.thresholds = result.thresholds
            state.batch = state.batch.with_result(result)
            if (row := state.row(result.catalogue_name)) is not None:
                row.end(result)


def _change_phase(state: UiState, event: PhaseChanged) -> None:
    state.phase = event.phase
    state.phase_detail = event.detail
    state.phase_since = event.at
    state.progress = None
    if event.phase is Phase.FINDING and event.nodes:
        state.chosen_names = NodeNames(dict(event.chosen_names))
        if event.chosen_names:
            state.names = state.chosen_names
    if event.phase is Phase.STARTING:
        state.view = None  # it was of other nodes, and would hide why these fail to start
    if event.phase in (Phase.GATHERING, Phase.SEEDING, Phase.IDLE, Phase.RUNNING, Phase.ROUNDS):
        state.cluster_found = True
    if event.phase in (Phase.IDLE, Phase.OFFLINE, Phase.CLOSED):
        _finish_batch(state)
        deferred_run = state.deferred_run
        state.deferred_run = None
        if deferred_run is not None and event.phase is Phase.IDLE:
            queue_scenarios(state, deferred_run.names)  # their turn has come


def _finish_batch(state: UiState) -> None:
    _unmark_queued_rows(state, state.queued_scenarios)
    state.queued_scenarios = []
    state.next_batch = None
    state.batch = replace(state.batch, finished=True)
    state.limits_of_earlier_runs = frozenset()
    state.running_scenario = None
    state.rate = None


def _record_acknowledged_writes(state: UiState, event: WritesAcknowledged) -> None:
    state.open_downtime = event.open_window
    if event.open_window is not None:
        state.open_downtime_least_s = least_duration_s(event.open_window, event.at)
    if event.counts:
        latest_start, _count = event.counts[-1]
        state.last_ack = latest_start
