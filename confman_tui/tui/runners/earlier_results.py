"""Takes the results and elections of the session before a hunt or an experiment over to the dashboard after it.

The user runs ``write-1u``, starts a hunt, and comes back. The dashboard then has a new session, but its table should
still have the row of ``write-1u``, with its graphs.

Such earlier results are only shown. The new session's verdict, summary and present state have nothing of them, since
its cluster may have been started anew, even at other addresses.
"""

from dataclasses import replace

from confman_tui.printing.event_line import Topic
from confman_tui.tui.state.event_log import LogLine
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.runner_status import EarlierSessions
from confman_tui.tui.state.steps import Steps
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.time_series.store import History


def carry_over(before: UiState, history: History, state: UiState, runner_name: str, now: float) -> None:
    """Fill a new ``state`` from the one ``before`` the runner, whose graphs are in ``history``."""
    state.earlier = EarlierSessions(runner_name, now, before.known_names)
    state.verdict_at = now  # or the verdict line would show the last earlier election as a new incident
    state.rows.update((name, _ended_row(row, history)) for name, row in before.rows.items() if row.result is not None)
    for name, feature in state.features.items():
        earlier = before.features[name]
        feature.carry_over(earlier)
        if earlier.row is not None and earlier.result is not None:
            feature.row = _ended_row(earlier.row, history)
    if not before.is_searching:
        state.series = before.series
    if state.steps is None and before.steps is not None and before.steps.are_of_session:
        state.steps = _ended_steps(before.steps, history)
    state.elections = before.elections
    state.elections_dropped = before.elections_dropped
    state.own_logs = state.own_logs.with_unsaved(before.own_logs.unsaved_events)
    _carry_over_events(before, state)
    title = f"back from the {runner_name}"
    text = f"{title}, in a new session"
    if before.config is not None and before.config.demo:
        text += "; the cluster starts again"
    state.log.add(LogLine(now, "·", text, Topic.RUNS, titles=(title,)))


def _ended_row(row: Row, history: History) -> Row:
    """Return a copy of the row that keeps its graphs. A row from a still earlier session has its own already."""
    ended = replace(row.copy(), history=row.history or history)
    if row.result is not None:
        ended.end(row.result)  # the row may be marked as queued for another run
        ended.verdict = row.verdict  # `end` has set the load's verdict, but a feature's row has that of its result
    return ended


def _ended_steps(steps: Steps, history: History) -> Steps:
    entries = tuple(replace(step, history=step.history or history) for step in steps.finished)
    return replace(steps.ended(), entries=entries)


def _carry_over_events(before: UiState, state: UiState) -> None:
    state.log = before.log.copy()
    state.log.lines.clear()
    # A line with a source event would be reworded with the new session's node names (`EventLog.rename_nodes`).
    state.log.lines.extend(replace(line, source_event=None) for line in before.log.lines if not line.ongoing)
