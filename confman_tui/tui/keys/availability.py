"""Decides which actions are available now, and explains why the others are not."""

from dataclasses import dataclass

from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.results.model import ScenarioResult
from confman_tui.session.commands import READ_ONLY_TEXT
from confman_tui.session.events import Phase
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind
from confman_tui.settings.faults.relay_advice import can_use_relay
from confman_tui.tui.keys.feature_actions import FeatureAction, Needs
from confman_tui.tui.keys.table import FAULTS_NOT_ALLOWED_TEXT, NO_KEY, RUN_ACTION_PREFIX, dashboard_keys, shown_key
from confman_tui.tui.layout import Pane
from confman_tui.tui.state.rows import Row, row_of_result
from confman_tui.tui.state.steps import ListedStep
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean

_TIME_ACTIONS = frozenset(
    ("hold", "graphs", "percentiles", "zoom_in", "zoom_out", "back", "forward", "copy", "search", "maximise")
)
"""The actions on the timeline and the log, which are hidden without a cluster."""
_LOAD_ACTIONS = ("suite", "workload", "overrides", "tier", "leftovers", "put_back")
FAULT_ACTIONS = ("kill", "pause", "isolate", "partition", "power_cut", "fault", "revive")


@dataclass(frozen=True, slots=True)
class KeyContext:
    """Everything that decides whether an action is available."""

    state: UiState
    frozen: bool = False
    """Whether the user has paused the display."""
    has_hidden_graph: bool = False
    """Whether there is another page of graphs to switch to."""
    table_is_a_page: bool = False
    """Whether the scenario table can take the place of the graphs."""
    graphs_shown: bool = True
    log_shown: bool = True
    live: bool = True
    """Whether the view follows the clock instead of being scrolled back or frozen."""
    quitting: bool = False
    selected_row: Row | ListedStep | None = None
    selected_node: str | None = None
    focused_pane: Pane | None = None
    next_pane: Pane | None = None
    """The pane that tab reaches."""
    is_maximised: bool = False
    event_selected: bool = False
    """Whether the event log's cursor is on an event that enter opens."""
    menu_shown: bool = False

    @property
    def opens_endpoints(self) -> bool:
        """Whether the key that opens a selection opens the form of the endpoints instead."""
        return self.state.can_change_endpoints and self.selected_node is None and self.selected_row is None

    @property
    def is_row_of_feature_selected(self) -> bool:
        """Whether the user has selected a `DashboardFeature.row`; the cursor may also be there by itself."""
        return self.state.feature_with_row(self.selected_row) is not None and not self.live

    @property
    def failures_row(self) -> Row | None:
        """The run whose failed requests are listed: the selected one, or else the running or the last one."""
        if isinstance(self.selected_row, ListedStep) and isinstance(self.selected_row.result, ScenarioResult):
            return row_of_result(self.selected_row.result)
        is_finished_step = isinstance(self.selected_row, ListedStep) and self.selected_row.result is not None
        if is_finished_step and (load := self.state.feature_of_steps.row) is not None:
            return load
        if isinstance(self.selected_row, Row) and self.selected_row.start_event is not None:
            return self.selected_row
        return self.state.running_row or self.state.last_ended_row

    @property
    def compared_run_id(self) -> str | None:
        """The saved ID of the selected or else the last result; empty if it was not saved, and None without one."""
        state = self.state
        if isinstance(self.selected_row, Row) and self.selected_row.result is not None:
            return self.selected_row.result.run_id
        if state.step_row is not None and state.series is not None:
            return state.series.run_id
        row = state.last_row_of_any_session
        return None if row is None or row.result is None else row.result.run_id


def changes_cluster(action: str) -> bool:
    """Return whether one of the dashboard's actions starts or changes load, or injects or undoes a fault."""
    known = dashboard_keys().by_id.get(action)
    return known is not None and known.changes_cluster


def why_unavailable(action: str, context: KeyContext) -> str | None:
    """Return the sentence that says why the action's key does nothing now, or None if the key works.

    The most lasting reason comes first. In a watch, ``k`` says that the watch is read-only, also while there is no
    leader to kill.
    """
    state = context.state
    if context.quitting:
        return _why_unavailable_while_quitting(action, state)
    if state.watch_summary is not None and changes_cluster(action):
        return READ_ONLY_TEXT
    if state.command and (changes_cluster(action) or action in ("demo", "retry")):
        return f"`confman-tui {state.command}` runs nothing else; start without `{state.command}` for that."
    if action == "details" and context.opens_endpoints:
        return None
    if action in _TIME_ACTIONS and state.is_offline:
        return "No cluster is connected."
    if (of_feature := dashboard_keys().feature_actions.get(action)) is not None:
        return _why_feature_action_unavailable(of_feature, state)
    if action.startswith(RUN_ACTION_PREFIX) or action in _LOAD_ACTIONS:
        return _why_load_action_unavailable(action, state)
    if action in FAULT_ACTIONS:
        return _why_fault_action_unavailable(action, state, context.selected_node)
    return _why_control_unavailable(action, state) or _why_view_unavailable(action, context)


def _why_unavailable_while_quitting(action: str, state: UiState) -> str | None:
    if action == "quit" or (action == "stop" and state.has_checks_to_skip):
        return None
    skip = f"{shown_key('stop', state.keymap)} skips the checks, " if state.has_checks_to_skip else ""
    return f"Quitting; {skip}{shown_key('quit', state.keymap)} quits at once."


def _why_control_unavailable(action: str, state: UiState) -> str | None:
    match action:
        case "rate_down" | "rate_up":
            return _why_load_change_unavailable(state)
        case "stop" if not state.busy and state.phase not in (Phase.FINDING, Phase.STARTING):
            return "There is nothing to stop."
        case "stop" if state.phase is Phase.STOPPING:
            return "It is already stopping, and waits for requests in flight."
        case "skip_warming" if state.phase is not Phase.WARMING or state.is_replay or state.is_step_of_runner:
            return "There is no warm-up of new nodes to skip."
        case "demo" if state.launches:
            return f"This is a launch of your own build; {shown_key('retry', state.keymap)} starts it again."
        case "demo" if state.phase is Phase.FINDING and _all_connections_refused(state):
            return None
        case "retry" | "demo" if state.phase is not Phase.OFFLINE:
            return "This is only available while no cluster is connected."
        case _:
            return None


def _why_view_unavailable(action: str, context: KeyContext) -> str | None:
    state = context.state
    match action:
        case "election" if state.is_offline and not (state.elections or state.is_replay):
            return "No cluster is connected."
        case "history":
            return why_history_unavailable(state)
        case "compare":
            return _why_comparison_unavailable(context)
        case "details" if context.selected_node is None:
            return _why_details_unavailable(context.selected_row, state)
        case "failures" if context.failures_row is None:
            return "No load has run, so there are no failed requests to list."
        case "series" if state.series is None:
            return _no_series_text(state)
        case "graphs" if not context.has_hidden_graph:
            return "All graphs are shown." if context.graphs_shown else "The screen is too small for graphs."
        case "percentiles" if state.watch_summary is not None or not context.graphs_shown:
            return "There is no graph of request latency here."
        case "logs" if not state.has_node_logs:
            return state.why_no_log()
        case "members" if state.health is None:
            return "The cluster's health is not known yet."
        case "forward" if context.live:
            return f"This is the present; {shown_key('back', state.keymap)} goes back in time."
        case "copy" if not context.log_shown:
            return f"The event log needs a larger screen; {shown_key('filter', state.keymap)} opens it."
        case "copy" if not state.log.lines:
            return "There is no event to copy yet."
        case _:
            return None


def _no_series_text(state: UiState) -> str:
    ways = [f"{shown_key('overrides', state.keymap)} sets several users or rates"]
    if search_key := shown_key("capacity", state.keymap):
        ways.append(f"{search_key} finds the capacity")
    return f"No series has been run yet; {', '.join(ways)}."


def why_history_unavailable(state: UiState) -> str | None:
    """Return why saved runs can't be read now (it would take CPU from load in this process), or None."""
    if not state.loads_in_process:
        return None
    what = state.running_name or "the load"
    return f"Not during {what}: reading saved runs would slow the load; {shown_key('stop', state.keymap)} stops it."


def _why_comparison_unavailable(context: KeyContext) -> str | None:
    state = context.state
    if state.busy or state.pending_scenarios:
        return f"Press {shown_key('compare', state.keymap)} again when the runs have ended."
    if context.compared_run_id is None:
        return f"Nothing has run yet; {shown_key('history', state.keymap)} compares saved runs."
    return None


def _all_connections_refused(state: UiState) -> bool:
    view = state.view
    return view is not None and all(node.state is NodeState.REFUSED for node in view.nodes)


def _why_details_unavailable(row: Row | ListedStep | None, state: UiState) -> str | None:
    if row is None:
        return "No scenario has run yet, so there are no details."
    if isinstance(row, ListedStep):
        has_details = row.result is not None or (row.is_running and state.running_row is not None)
        return None if has_details else f"There are no details of {row.name} yet."
    if row.shown_saved is not None:
        return why_history_unavailable(state)
    if row.start_event is not None:
        return None
    if row.scenario.key == NO_KEY:
        return f"{row.scenario.name} has not run yet."
    return f"{row.scenario.name} has not run yet; {row.scenario.key} starts it."


def _why_load_action_unavailable(action: str, state: UiState) -> str | None:
    if action == "leftovers" and not state.leftovers:
        return "No leftovers of an earlier run were found."
    if state.config is not None and (name := action.removeprefix(RUN_ACTION_PREFIX)) in state.unsupported:
        return f"{name} needs an operation that the API of {clean(state.config.system, 40)} lacks."
    # While something else goes on, runs wait for their turn.
    if action.startswith(RUN_ACTION_PREFIX) or action in ("suite", "workload"):
        return _why_no_cluster(state)
    if action == "overrides" and state.config is not None and state.phase not in (Phase.STARTING, Phase.FINDING):
        return _why_no_cluster(state)
    return _why_no_cluster(state) or _why_not_idle(state)


def _why_feature_action_unavailable(action: FeatureAction, state: UiState) -> str | None:
    if action.needs is not Needs.NOTHING and (why := _why_no_cluster(state)):
        return why
    if action.needs is Needs.IDLE_CLUSTER and (why := _why_not_idle(state)):
        return why
    obstacle = state.feature(action.feature_name).obstacle(action.id, state)
    return None if obstacle is None else obstacle.text


def _why_no_cluster(state: UiState) -> str | None:
    if state.phase is Phase.FINDING and _all_connections_refused(state):
        return f"No node is running; {shown_key('demo', state.keymap)} starts the demo cluster."
    if state.phase is Phase.OFFLINE:
        again = shown_key("retry", state.keymap)
        demo = shown_key("demo", state.keymap)
        return (
            f"There is no cluster; {again} tries again{'' if state.launches else f', {demo} starts the demo cluster'}."
        )
    return None


def _why_not_idle(state: UiState) -> str | None:
    if state.phase in (Phase.STARTING, Phase.FINDING):
        return "Still connecting to the cluster."
    if state.phase is not Phase.IDLE:
        what = state.running_name or str(state.phase)
        return f"Not while this is running: {what}; {shown_key('stop', state.keymap)} stops it."
    return None


def _why_load_change_unavailable(state: UiState) -> str | None:
    if state.series is not None and state.series.is_searching:
        return f"The {state.series.feature_name} search chooses the rate."
    row = state.running_row
    if state.phase not in (Phase.RUNNING, Phase.ROUNDS) or row is None or row.start_event is None:
        return f"No run is in progress; {shown_key('overrides', state.keymap)} sets users or a rate for the next ones."
    return row.start_event.why_load_is_fixed or None


def _could_have_relay(state: UiState) -> bool:
    if state.config is None or not state.config.launch:
        return False
    system, _, _version = state.config.system.partition(" ")
    return can_use_relay(system.lower())


def _why_fault_action_unavailable(action: str, state: UiState, selected_node: str | None) -> str | None:
    """Return why a key can't inject or undo a fault now, or None.

    Undoing is decided first, because it is allowed during a drill, while new faults are not. The pause key resumes a
    paused node, and then needs no leader: the paused node may well have been the leader.
    """
    if state.view is None or state.config is None or state.is_offline:
        return "No cluster is connected."
    if not state.config.faults:
        return FAULTS_NOT_ALLOWED_TEXT
    if action == "revive":
        any_node_down = any(node.state is NodeState.REFUSED for node in state.view.nodes)
        return None if state.config.demo and any_node_down else _why_nothing_to_undo(state)
    if state.phase is Phase.ROUNDS:
        return f"The drill causes the faults; {shown_key('stop', state.keymap)} stops it."
    if action == "power_cut":
        return None if state.config.demo else "Only a demo or launched cluster can have a power cut."
    if action in ("isolate", "partition") and action not in state.config.faults and _could_have_relay(state):
        return f"To {action} these nodes, use {{relay:NAME}} or {{proxy}} in the launch file, or give --{action}-cmd."
    if action in ("kill", "pause", "isolate", "partition") and action not in state.config.faults:
        return f"No command to {action} these nodes: give --{action}-cmd."
    if action == "pause" and state.nodes_with_fault(FaultKind.PAUSE):
        return None
    return _why_no_target(action, state, state.view, selected_node)


def _why_nothing_to_undo(state: UiState) -> str | None:
    faulty = state.nodes_with_fault(*ALL_FAULTS)
    if not faulty:
        return "There is no injected fault to undo."
    if not all(state.why_no_restart.get(node) for node in faulty):
        return None
    return f"{state.names(faulty[0])} can't be started from here: {state.why_no_restart[faulty[0]]}."


def _why_no_target(action: str, state: UiState, view: ClusterView, selected_node: str | None) -> str | None:
    if action == "fault" and selected_node is not None:
        is_endpoint = any(node.node == selected_node for node in view.nodes)
        return None if is_endpoint else "This node is no longer one of the cluster's."
    if action == "partition":
        return None if len(view.responding) > 1 else "A partition needs two nodes that are up."
    if action == "fault":
        return None if followers(state) else "There is no follower."
    if view.leader_has_no_endpoint:
        return f"The leader has no endpoint here: add it to --nodes{view.membership.or_discover}."
    return None if view.presumed_leader is not None else "There is no leader."


def followers(state: UiState) -> tuple[str, ...]:
    view = state.view
    return tuple(node.node for node in view.present if node.node != view.presumed_leader) if view else ()


def applicable_faults(state: UiState, node: str) -> tuple[FaultKind, ...]:
    last = state.last_fault_by_node.get(node)
    if last is not None and last.kind is FaultKind.PAUSE:
        return (FaultKind.RESUME, FaultKind.KILL)
    if last is not None and last.kind.ends_process:
        return (FaultKind.RESTART,)
    if last is not None and last.kind.affects_links:
        return (FaultKind.HEAL, FaultKind.KILL, FaultKind.PAUSE)
    view = state.view.node(node) if state.view else None
    if view is not None and view.state is NodeState.REFUSED:
        # a node that ended by itself can be restarted if this program started it
        return (FaultKind.RESTART,) if state.config is not None and state.config.demo else ()
    return () if state.config is None else tuple(kind for kind in state.config.faults if kind != FaultKind.PARTITION)
