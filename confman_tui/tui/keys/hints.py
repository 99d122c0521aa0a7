"""Builds the key bar's entries: the keys that are available now, with their labels.

Each entry has a rank, and a lower rank is more important: a narrow key bar drops the highest ranks first, so 0 stays
longest. Only the order of the numbers matters, except that an action of `RARE_RANK` or more is never shown.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from rich.cells import cell_len

from confman_tui.session.events import Phase
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.availability import KeyContext, why_unavailable
from confman_tui.tui.keys.border import BorderKeys
from confman_tui.tui.keys.feature_actions import OPEN_RESULT, FeatureAction
from confman_tui.tui.keys.table import RARE_RANK, RUN_ACTION_PREFIX, KeyTable, shown_key
from confman_tui.tui.layout import Pane
from confman_tui.tui.state.ui_state import UiState

AvailabilityCheck = Callable[[str, KeyContext], str | None]
"""Takes an action's ID and the context; returns why the action is unavailable, or None if it is available."""
CHOOSE_RUN = "choose_run"
"""The ID of the action that lists the scenarios to run; triggered by a click on the key bar's "run" entry."""

_RANKS_WITH_FOCUS = {
    Pane.NODES: {"details": 0, "fault": 0, "search": 1, "logs": 4, "members": 6, "maximise": 5},
    Pane.TIMELINE: {"maximise": 1, "zoom_in": 2, "graphs": 2, "logs": 4, "hold": 5, "percentiles": 6, "election": 3},
    Pane.TABLE: {
        "details": 0,
        "maximise": 1,
        "failures": 2,
        "compare": 2,
        OPEN_RESULT.id: 3,
        "series": 3,
        "history": 4,
    },
    Pane.EVENTS: {"maximise": 1, "search": 1, "filter": 2, "copy": 4, "election": 5},
}
"""The actions that the key bar offers while a pane has the focus, with their ranks. All others still work."""
_RANKS_WITH_ANY_FOCUS = {
    "stop": 0,
    "skip_warming": 1,
    "revive": 1,
    "replay.pause": 1,
    "palette": 8,
    "help": 2,
    "quit": 3,
}
_ACTIONS_OF_THE_MENU = ("suite", "workload")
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
    if isinstance(action, FeatureAction) and action.main_label:
        return action.main_label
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
        case OPEN_RESULT.id if state.runner is not None and not context.is_row_of_feature_selected:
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


def _short_label(action: str, context: KeyContext) -> str:
    """Return the label for a bar with little room, or "" if the action has only one."""
    match action:
        case "election" | "fault":
            return action
        case "maximise" if not context.is_maximised:
            return action
        case "graphs" if not context.table_is_a_page:
            return action
        case _:
            return ""


class BarSide(Enum):
    """The edge of the key bar from which a fixed place is counted."""

    LEFT = auto()
    RIGHT = auto()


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
    short_label: str = ""
    side: BarSide | None = None
    """None if the entry has no fixed place."""
    is_dimmed: bool = False
    """Whether the key can't be used now. The tooltip then says why."""

    @property
    def width(self) -> int:
        return cell_len(self.key) + 1 + cell_len(self.label)


def _rank_now(action: Action, context: KeyContext) -> int:
    """Return the action's rank in the key bar, which is lower if the user is likely to need the action next."""
    if (action.id == "hold" and context.frozen) or (action.id == "details" and context.opens_endpoints):
        return 0
    if context.focused_pane is not None:
        return {**_RANKS_WITH_ANY_FOCUS, **_RANKS_WITH_FOCUS[context.focused_pane]}.get(action.id, RARE_RANK)
    if context.state.busy and (action.id == "suite" or action.id.startswith(RUN_ACTION_PREFIX)):
        return 7
    return _rank_without_focus(action, context)


def _rank_without_focus(action: Action, context: KeyContext) -> int:
    """Return the action's rank from the key table, unless the situation makes the action more or less useful.

    Rank 1 is for a key that opens something that there now is to see: a result, failures or a comparison. Rank 3 is
    for the other ways to the results and graphs, and rank 5 for keys that can give way to those.
    """
    state = context.state
    match action.id:
        case "zoom_in" | "back" if state.watch_summary is not None:
            return RARE_RANK - 1  # read-only monitoring shows them if there is room left
        case "search" | "maximise" if context.log_shown:
            return RARE_RANK  # they are in the log's border
        case "filter" if not context.log_shown:
            return 5
        case "suite" if state.elections:
            return 5
        case _ if isinstance(action, FeatureAction) and action.main_label and state.elections:
            return 3  # or the keys that an election brings would push it out
        case OPEN_RESULT.id if state.runner is not None:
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


def _is_in_menu(action: Action) -> bool:
    if isinstance(action, FeatureAction):
        return bool(action.menu_text)
    return action.id in _ACTIONS_OF_THE_MENU or action.id.startswith(RUN_ACTION_PREFIX)


def _is_worth_offering(action: Action, context: KeyContext) -> bool:
    state = context.state
    if context.menu_shown and _is_in_menu(action):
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
    table: KeyTable,
    why_not: AvailabilityCheck = why_unavailable,
) -> tuple[KeyHint, ...]:
    """Return the key bar's entries from left to right.

    The actions of a group, such as zooming in and out, share one entry with all their keys. The group's first action
    that is offered determines the entry's place, rank and tooltip.
    """
    group_by_action = {action: group for group, _ in table.groups for action in group}
    label_by_group = dict(table.groups)
    if context.state.rate is None:  # in a closed loop, the same keys change the number of users
        label_by_group["rate_down", "rate_up"] = "users"
    offered_groups: set[tuple[str, ...]] = set()
    offered = []
    for action in table.actions:
        if group_by_action.get(action.id) in offered_groups:
            continue
        rank = _rank_now(action, context)
        if rank >= RARE_RANK or keymap.get(action.id) == "" or why_not(action.id, context) is not None:
            continue
        if not _is_worth_offering(action, context):
            continue
        group = group_by_action.get(action.id)
        if group is None:
            key = table.shown_key(action.id, keymap)
            label = key_bar_label(action, context)
            short_label = _short_label(action.id, context)
            offered.append(KeyHint(key, label, rank, action.id, action.help, short_label=short_label))
        else:
            offered_groups.add(group)
            keys = _keys_of_group(group, table, keymap, context.state)
            on_click = group[0] if why_not(group[0], context) is None else group[1]
            if group[0].startswith(RUN_ACTION_PREFIX):
                on_click = CHOOSE_RUN
            second = table.by_id[group[1]] if len(group) == 2 else None
            offered.append(KeyHint(_join_keys(keys), label_by_group[group], rank, on_click, action.help, second=second))
    return _with_pane_keys(offered, context)


def _keys_of_group(group: Sequence[str], table: KeyTable, keymap: Mapping[str, str], state: UiState) -> list[str]:
    """Return the displayed keys of a group's actions, except for scenarios that are unsupported or never had a key."""
    keys = []
    for action_id in group:
        never_had_key = not table.by_id[action_id].key and action_id not in keymap
        if not never_had_key and action_id.removeprefix(RUN_ACTION_PREFIX) not in state.unsupported:
            keys.append(table.shown_key(action_id, keymap))
    return keys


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
