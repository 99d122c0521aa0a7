"""Builds the key bar's entries: the keys that are available now, with their labels."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from confman_tui.session.events import Phase
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.tui.keys.availability import KeyContext, why_unavailable
from confman_tui.tui.keys.border import BorderKeys
from confman_tui.tui.keys.table import DASHBOARD_KEYS, RARE_RANK, RUN_ACTION_PREFIX, Action, KeyTable, shown_key
from confman_tui.tui.layout import Pane
from confman_tui.tui.state.ui_state import UiState

AvailabilityCheck = Callable[[str, KeyContext], str | None]
"""Takes an action's ID and the context; returns why the action is unavailable, or None if it is available."""
CHOOSE_RUN = "choose_run"
"""The ID of the action that lists the scenarios to run; triggered by a click on the key bar's "run" entry."""

_RANKS_WITH_FOCUS = {
    Pane.NODES: {"details": 0, "fault": 0, "search": 1, "logs": 4, "members": 6, "maximise": 5},
    Pane.TIMELINE: {"maximise": 1, "zoom_in": 2, "graphs": 2, "logs": 4, "hold": 5, "percentiles": 6, "election": 3},
    Pane.TABLE: {"details": 0, "maximise": 1, "failures": 2, "compare": 2, "rounds": 3, "series": 3, "history": 4},
    Pane.EVENTS: {"maximise": 1, "search": 1, "filter": 2, "copy": 4, "election": 5},
}
"""The actions that the key bar offers while a pane has the focus, with their ranks. All others still work."""
_RANKS_WITH_ANY_FOCUS = {"stop": 0, "revive": 1, "replay.pause": 1, "palette": 8, "help": 2, "quit": 3}
_ACTIONS_OF_THE_MENU = ("suite", "drill", "capacity", "workload")
_ARROWS = {
    Pane.NODES: ("← →", "node", "right"),
    Pane.TIMELINE: ("← →", "cursor", "left"),
    Pane.TABLE: ("↑ ↓", "select", "down"),
    Pane.EVENTS: ("↑ ↓", "select", "down"),
}
"""By pane: its arrows, their label, and the one that a click presses."""


def key_bar_label(action: Action, context: KeyContext) -> str:
    if context.quitting:
        return {"stop": "skip checks", "quit": "quit at once"}.get(action.id, action.label)
    return _label_for_nodes(action.id, context) or _label_for_view(action.id, context) or action.label


def _label_for_nodes(action: str, context: KeyContext) -> str | None:
    state = context.state
    if action == "pause" and (paused := state.nodes_with_fault(FaultKind.PAUSE)):
        return f"resume {state.names(paused[0])}"
    if action == "revive":
        # the word that the event log will use, such as "heal" for an isolation
        undoings = {UNDONE_BY[one.kind].value for one in state.last_fault_by_node.values() if one.kind in UNDONE_BY}
        return "undo faults" if len(undoings) > 1 else next(iter(undoings), None)
    if context.selected_node is None:
        return None
    name = state.names(context.selected_node)
    return {"details": "open", "fault": f"fault on {name}", "logs": "log"}.get(action)


def _label_for_view(action: str, context: KeyContext) -> str | None:
    state = context.state
    match action:
        case "details" if context.opens_endpoints:
            return "change endpoints"
        case "rounds" if state.runner is not None and not context.is_drill_selected:
            return f"{state.runner.name} result" if state.runner.has_ended else "result so far"
        case "filter" if not context.log_shown:
            return "events"
        case "graphs" if context.menu_shown:
            return "graphs"
        case "graphs" if context.table_is_a_page:
            return "graph/table"
        case "maximise" if context.is_maximised:
            return "all panes"
        case "maximise":
            return f"maximise {context.focused_pane or Pane.EVENTS}"
        case "hold" if context.frozen:
            return "resume"
        case _:
            return None


@dataclass(frozen=True, slots=True)
class KeyHint:
    key: str
    label: str
    rank: int
    """When the key bar is too narrow, the entry with the highest rank is dropped first."""
    action: str
    tooltip: str
    presses: str = ""
    """Textual's name of the key that a click presses, for a key that belongs to a pane and has no ``action``."""
    second: Action | None = None
    """In a pair such as ``< >``, the action of a click on the second key."""


def _rank_now(action: Action, context: KeyContext) -> int:
    """Return the action's rank in the key bar, which is higher if the user is likely to need it next."""
    if (action.id == "hold" and context.frozen) or (action.id == "details" and context.opens_endpoints):
        return 0
    if context.focused_pane is not None:
        return {**_RANKS_WITH_ANY_FOCUS, **_RANKS_WITH_FOCUS[context.focused_pane]}.get(action.id, RARE_RANK)
    if context.state.busy and (action.id == "suite" or action.id.startswith(RUN_ACTION_PREFIX)):
        return 7
    return _rank_without_focus(action, context)


def _rank_without_focus(action: Action, context: KeyContext) -> int:
    state = context.state
    match action.id:
        case "zoom_in" | "back" if state.watch_summary is not None:
            return RARE_RANK - 1
        case "search" | "maximise" if context.log_shown:
            return RARE_RANK  # they are in the log's border
        case "filter" if not context.log_shown:
            return 5
        case "suite" if state.elections:
            return 5
        case "rounds" if state.runner is not None:
            return 1
        case "failures" if context.failures_row is not None and context.failures_row.failures:
            return 1
        case "compare" if any(row.result is not None and row.result.comparison for row in state.shown_rows):
            return 1
        case "history" if state.last_result is not None:
            return 3
        case "graphs" if context.menu_shown or (context.table_is_a_page and state.last_result is not None):
            return 3
        case _:
            return action.rank


def _is_worth_offering(action: Action, context: KeyContext) -> bool:
    state = context.state
    if context.menu_shown and (action.id in _ACTIONS_OF_THE_MENU or action.id.startswith(RUN_ACTION_PREFIX)):
        return False
    match action.id:
        case "retry":
            return state.phase is Phase.OFFLINE
        case "election":
            return bool(state.elections) or state.ongoing_election is not None
        case "details":
            return not context.event_selected
        case _:
            return True


def available_key_hints(
    context: KeyContext,
    keymap: Mapping[str, str],
    table: KeyTable = DASHBOARD_KEYS,
    why_not: AvailabilityCheck = why_unavailable,
) -> tuple[KeyHint, ...]:
    grouped = {action: ids for ids, _ in table.groups for action in ids}
    caption = dict(table.groups)
    if context.state.rate is None:
        caption["rate_down", "rate_up"] = "users"
    done: set[tuple[str, ...]] = set()
    offered = []
    for action in table.actions:
        if grouped.get(action.id) in done:
            continue
        rank = _rank_now(action, context)
        if rank >= RARE_RANK or keymap.get(action.id) == "" or why_not(action.id, context) is not None:
            continue
        if not _is_worth_offering(action, context):
            continue
        ids = grouped.get(action.id)
        if ids is None:
            key = table.shown_key(action.id, keymap)
            offered.append(KeyHint(key, key_bar_label(action, context), rank, action.id, action.help))
        else:
            done.add(ids)
            keys = [
                table.shown_key(one, keymap)
                for one in ids
                if one.removeprefix(RUN_ACTION_PREFIX) not in context.state.unsupported
            ]
            click = ids[0] if why_not(ids[0], context) is None else ids[1]
            if ids[0].startswith(RUN_ACTION_PREFIX):
                click = CHOOSE_RUN
            second = table.by_id[ids[1]] if len(ids) == 2 else None
            offered.append(KeyHint(_join_keys(keys), caption[ids], rank, click, action.help, second=second))
    return _with_pane_keys(offered, context)


def _with_pane_keys(offered: list[KeyHint], context: KeyContext) -> tuple[KeyHint, ...]:
    """Add the arrows, tab and escape: what acts on the selection comes first, and the program's keys last."""
    if context.quitting or context.next_pane is None:
        return tuple(offered)
    last = [hint for hint in offered if hint.action in ("palette", "help", "quit")]
    others = [hint for hint in offered if hint not in last]
    tab = KeyHint("tab", context.next_pane, 1, "", "Go to this pane", "tab")
    pane = context.focused_pane
    if pane is None:
        return (*others, tab, *last)
    arrows, label, arrow = _ARROWS[pane]
    first = [KeyHint(arrows, label, 1, "", "Move the selection", arrow)]
    if context.event_selected:
        first.append(KeyHint("enter", "open", 0, "", "Open the selected event", "enter"))
    order = [*_RANKS_WITH_FOCUS[pane], *(hint.action for hint in others)]
    others.sort(key=lambda hint: order.index(hint.action))
    return (*first, *others, tab, KeyHint("esc", "back", 0, "", "Go back", "escape"), *last)


def event_pane_keys(state: UiState, focused_pane: Pane | None) -> BorderKeys:
    """Return the keys for the border of the event log, which the key bar has no room for until a pane has the focus."""
    if focused_pane is not None:
        return ()
    keys = [(shown_key("maximise", state.keymap), "maximise"), (shown_key("search", state.keymap), "search")]
    if state.has_node_logs:
        keys.append((shown_key("logs", state.keymap), "node logs"))
    return tuple(keys)


def _join_keys(keys: Sequence[str]) -> str:
    """Return ``1–6`` for consecutive digits, otherwise all keys."""
    if len(keys) > 2 and all(key.isdigit() and len(key) == 1 for key in keys):
        digits = [int(key) for key in keys]
        if digits == list(range(digits[0], digits[0] + len(digits))):
            return f"{keys[0]}–{keys[-1]}"
    return " ".join(keys)
