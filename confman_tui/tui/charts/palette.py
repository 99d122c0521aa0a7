"""Colours and glyphs of Raft terms, node states and failure causes. A role is the name under which a colour is looked
up, such as ``p99``. Green is success, amber a warning, red a failure or write downtime, blue and violet percentiles.
Neighbouring colours differ with deuteranopia or protanopia too, and nothing is shown by colour alone."""

from __future__ import annotations

from confman_tui.cluster.states import NodeState
from confman_tui.load.run_model import Cause

_DARK_THEME_TERM_COLORS = ("#dfe3ea", "#949aa6")
_LIGHT_THEME_TERM_COLORS = ("#2b313a", "#666c76")

STATE_GLYPHS: dict[NodeState, str] = {
    NodeState.UNKNOWN: "?",
    NodeState.LEADER: "★",
    NodeState.ELECTED: "☆",
    NodeState.FORMER_LEADER: "◒",
    NodeState.FOLLOWER: "○",
    NodeState.LEARNER: "◔",
    NodeState.PROXY: "→",
    NodeState.REMOVED: "-",
    NodeState.FOLLOWER_OF_DEAD: "◌",
    NodeState.STALE_LEADER: "⚠",
    NodeState.NOT_READY: "◇",
    NodeState.REFUSED: "✕",
    NodeState.SILENT: "…",
    NodeState.NOT_CONFMAN: "≠",
    NodeState.WRONG: "!",
}

LANE_GLYPHS: dict[NodeState, str] = {
    NodeState.UNKNOWN: "·",
    NodeState.LEADER: "━",
    NodeState.ELECTED: "╍",
    NodeState.FORMER_LEADER: "┅",
    NodeState.FOLLOWER: "─",
    NodeState.LEARNER: "╌",
    NodeState.PROXY: "→",
    NodeState.REMOVED: "_",
    NodeState.FOLLOWER_OF_DEAD: "┄",
    NodeState.STALE_LEADER: "≈",
    NodeState.NOT_READY: "·",
    NodeState.REFUSED: "╳",
    NodeState.SILENT: "…",
    NodeState.NOT_CONFMAN: "≠",
    NodeState.WRONG: "!",
}
"""The character that draws each state in a node's row (lane) of the cluster timeline."""

CAUSE_GLYPHS: dict[Cause, str] = {
    Cause.REFUSED: "×",
    Cause.RESET: "¬",
    Cause.TIMEOUT: "…",
    Cause.NO_LEADER: "◇",
    Cause.NOT_REPLICATED: "≠",
    Cause.REDIRECTED_AGAIN: "↻",
    Cause.REDIRECTED_AWAY: "↗",
    Cause.WRONG_ANSWER: "!",
    Cause.TOO_LARGE: "▲",
    Cause.OUT_OF_FILES: "⌀",
    Cause.THIS_MACHINE: "⌂",
    Cause.ERROR_STATUS: "§",
    Cause.OTHER: "?",
}

CAUSE_ROLES: dict[Cause, str] = {
    cause: cause.value
    if cause in (Cause.REFUSED, Cause.RESET, Cause.TIMEOUT, Cause.NO_LEADER, Cause.NOT_REPLICATED)
    else "other"
    for cause in Cause
}
"""The colour role of each failure cause. Rare causes share one role, since more shades of red would look the same."""

FAULT_GLYPH = "⚑"
FAULT_UNDONE_GLYPH = "⚐"


def term_color(term: int | None, dark: bool = True) -> str:
    if term is None:
        return "#8a8f98" if dark else "#6b7078"
    colors = _DARK_THEME_TERM_COLORS if dark else _LIGHT_THEME_TERM_COLORS
    return colors[term % len(colors)]


def term_role(term: int | None) -> str:
    return "term -" if term is None else f"term {term % len(_DARK_THEME_TERM_COLORS)}"


def member_role(member_index: int) -> str:
    return f"member-{member_index % 5}"


def role_colors(dark: bool = True) -> dict[str, str]:
    if dark:
        return {
            "axis": "#5f6773",
            "text": "#a5adba",
            "dim": "#7d8590",
            "band": "#a8553f",
            "ok": "#1fae8a",
            "peak": "#93dcc8",
            "p50": "#4e74d4",
            "p95": "#5fa9ea",
            "p99": "#e3d0fb",
            "p99.9": "#6d49f4",
            "max": "#b34a90",
            "bar": "#8fa3bd",
            **dict(
                zip(map(member_role, range(5)), ("#5fa9ea", "#e3d0fb", "#b34a90", "#93dcc8", "#6d49f4"), strict=True)
            ),
            "before": "#7b8494",
            "after": "#56b4e9",
            "refused": "#ff6b3d",
            "reset": "#a33c64",
            "timeout": "#d01504",
            "no_leader": "#f94c75",
            "not_replicated": "#f8dbdb",
            "other": "#b92e38",
            "alarm": "#ff6b3d",
            "warn": "#f0c24a",
            "good": "#1fae8a",
        }
    return {
        "axis": "#858c97",
        "text": "#4a515c",
        "dim": "#6f7680",
        "band": "#c22648",
        "ok": "#00795a",
        "peak": "#3d9c83",
        "p50": "#067ff6",
        "p95": "#122f3c",
        "p99": "#540efe",
        "p99.9": "#210361",
        "max": "#d05aa6",
        "bar": "#5b708c",
        **dict(zip(map(member_role, range(5)), ("#067ff6", "#122f3c", "#d05aa6", "#3d9c83", "#540efe"), strict=True)),
        "before": "#828a97",
        "after": "#0076bd",
        "refused": "#9c2a00",
        "reset": "#5b0f0a",
        "timeout": "#eb4074",
        "no_leader": "#ab1e3e",
        "not_replicated": "#4f1028",
        "other": "#ee4c3b",
        "alarm": "#9c2a00",
        "warn": "#947600",
        "good": "#00795a",
    }
