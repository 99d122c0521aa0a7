"""Builds the key bar's entries: the keys that are available now, with their labels."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from confman_tui.cluster.elections import FaultKind
from confman_tui.session.events import Phase
from confman_tui.settings.faults.kinds import UNDONE_BY
from confman_tui.tui.keys.availability import KeyContext, why_unavailable
from confman_tui.tui.keys.table import ACTIONS, DASHBOARD_KEYS, RUN_ACTION_PREFIX, Action, KeyTable, shown_key
from confman_tui.tui.node_names import name_of

AvailabilityCheck = Callable[[str, KeyContext], str | None]
"""Takes an action's ID and the context; returns why the action is unavailable, or None if it is available."""
CHOOSE_RUN = "choose_run"
"""The ID of the action that lists the scenarios to run; triggered by a click on the key bar's "run" entry."""


def key_bar_label(action: Action, context: KeyContext) -> str:
    if context.quitting:
        return {"stop": "skip checks", "quit": "quit at once"}.get(action.id, action.label)
    if action.id == "pause":
        paused = context.state.nodes_with_fault(FaultKind.PAUSE)
        return f"resume {name_of(paused[0], context.state.names)}" if paused else action.label
    if action.id == "revive":
        # the word that the event log will use, such as "heal" for an isolation
        undoings = {UNDONE_BY[one.kind] for one in context.state.last_fault_by_node.values() if one.kind in UNDONE_BY}
        return "undo faults" if len(undoings) > 1 else str(next(iter(undoings), action.label))
    if action.id == "filter":
        return action.label if context.log_shown else "events"
    if action.id == "history" and context.state.last_result is not None:
        return "runs, report, compare" if not context.table_is_a_page else action.label
    if action.id == "graphs" and context.table_is_a_page:
        return "graph/table"
    if action.id == "hold":
        return "resume" if context.frozen else action.label
    return action.label


@dataclass(frozen=True, slots=True)
class KeyHint:
    key: str
    label: str
    rank: int
    """When the key bar is too narrow, the entry with the highest rank is dropped first."""
    action: str
    tooltip: str


def _rank_now(action: Action, context: KeyContext) -> int:
    """Return the action's rank in the key bar, which is higher if the user is likely to need it next."""
    has_result = context.state.last_result is not None
    if action.id == "filter" and not context.log_shown:
        return 5
    if action.id == "suite" and context.state.elections:
        return 5
    if action.id == "history" and has_result:
        return 1
    return 2 if action.id == "graphs" and context.table_is_a_page and has_result else action.rank


def _is_worth_offering(action: Action, context: KeyContext) -> bool:
    state = context.state
    match action.id:
        case "retry":
            return state.phase is Phase.OFFLINE
        case "election":
            return bool(state.elections) or state.ongoing_election is not None
        case "details":
            return not context.election_selected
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
    done: set[tuple[str, ...]] = set()
    offered = []
    for action in table.actions:
        if action.rank >= 99 or keymap.get(action.id) == "" or why_not(action.id, context) is not None:
            continue
        if not _is_worth_offering(action, context):
            continue
        ids = grouped.get(action.id)
        if ids is None:
            key = table.shown_key(action.id, keymap)
            rank = _rank_now(action, context)
            offered.append(KeyHint(key, key_bar_label(action, context), rank, action.id, action.help))
        elif ids not in done:
            done.add(ids)
            keys = [
                table.shown_key(one, keymap)
                for one in ids
                if one.removeprefix(RUN_ACTION_PREFIX) not in context.state.unsupported
            ]
            click = (
                CHOOSE_RUN
                if ids[0].startswith(RUN_ACTION_PREFIX)
                else ids[0]
                if why_not(ids[0], context) is None
                else ids[1]
            )
            offered.append(KeyHint(_join_keys(keys), caption[ids], action.rank, click, action.help))
    return tuple(offered)


def scenario_keys_text(keymap: Mapping[str, str], unsupported: Sequence[str] = ()) -> str:
    """Return the hotkeys that start scenarios, such as ``1–6``, without those of the ``unsupported`` scenarios."""
    runs = [action.id for action in ACTIONS if action.id.startswith(RUN_ACTION_PREFIX)]
    return _join_keys(
        [shown_key(one, keymap) for one in runs if one.removeprefix(RUN_ACTION_PREFIX) not in unsupported]
    )


def _join_keys(keys: Sequence[str]) -> str:
    """Return ``1–6`` for consecutive digits, otherwise all keys."""
    if len(keys) > 2 and all(key.isdigit() and len(key) == 1 for key in keys):
        digits = [int(key) for key in keys]
        if digits == list(range(digits[0], digits[0] + len(digits))):
            return f"{keys[0]}–{keys[-1]}"
    return " ".join(keys)
