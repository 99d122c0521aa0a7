"""Colours and glyphs of node states and failure causes. A role is the name under which a colour is looked
up, such as ``p99``. Green is success, amber a warning, red a failure or write downtime, blue and violet percentiles.
Neighbouring colours differ with deuteranopia or protanopia too, and nothing is shown by colour alone."""

from confman_tui.clients.failure_causes import Cause
from confman_tui.cluster.states import NodeState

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
    NodeState.UNKNOWN_SYSTEM: "≠",
    NodeState.WRONG: "!",
    NodeState.THROTTLED: "≤",
    NodeState.DENIED: "⌀",
    NodeState.SERVER_ERROR: "E",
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
    NodeState.UNKNOWN_SYSTEM: "≠",
    NodeState.WRONG: "!",
    NodeState.THROTTLED: "≤",
    NodeState.DENIED: "⌀",
    NodeState.SERVER_ERROR: "E",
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
    Cause.THROTTLED: "≤",
    Cause.DENIED: "=",
    Cause.PLUGIN_ERROR: "&",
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

_DARK_AND_LIGHT_COLORS_BY_ROLE = {
    "axis": ("#5f6773", "#858c97"),
    "text": ("#a5adba", "#4a515c"),
    "dim": ("#7d8590", "#6f7680"),
    "band": ("#a8553f", "#c22648"),
    "ok": ("#1fae8a", "#00795a"),
    "writes": ("#1fae8a", "#00795a"),
    "reads": ("#3d7ea6", "#5596c4"),
    "leader": ("#8cffd6", "#003d2c"),
    "down": ("#9c4f42", "#c2786c"),
    "strong": ("#f2f4f7", "#101418"),
    "downtime-label": ("#ffb49c", "#8f1230"),
    "p50": ("#4e74d4", "#067ff6"),
    "p95": ("#5fa9ea", "#122f3c"),
    "p99": ("#e3d0fb", "#540efe"),
    "p99.9": ("#6d49f4", "#210361"),
    "max": ("#b34a90", "#d05aa6"),
    "bar": ("#8fa3bd", "#5b708c"),
    "member-0": ("#5fa9ea", "#067ff6"),
    "member-1": ("#e3d0fb", "#122f3c"),
    "member-2": ("#b34a90", "#d05aa6"),
    "member-3": ("#93dcc8", "#3d9c83"),
    "member-4": ("#6d49f4", "#540efe"),
    "member-5": ("#9aa7b0", "#6b7780"),
    "member-6": ("#7cc25a", "#3f7d1e"),
    "member-7": ("#f0a6d8", "#7a1f6b"),
    "member-8": ("#2fb5c4", "#00707d"),
    "before": ("#7b8494", "#828a97"),
    "after": ("#56b4e9", "#0076bd"),
    "refused": ("#ff6b3d", "#9c2a00"),
    "reset": ("#a33c64", "#5b0f0a"),
    "timeout": ("#d01504", "#eb4074"),
    "no_leader": ("#f94c75", "#ab1e3e"),
    "not_replicated": ("#f8dbdb", "#4f1028"),
    "other": ("#b92e38", "#ee4c3b"),
    "alarm": ("#ff6b3d", "#9c2a00"),
    "warn": ("#f0c24a", "#947600"),
    "good": ("#1fae8a", "#00795a"),
}


_DARK_AND_LIGHT_FAINT_COLORS = {
    "downtime": ("#3a1a19", "#f3cfd0"),
    "shade": ("#5c2a24", "#e6aab0"),
    "stall": ("#2b2410", "#f6ecc8"),
    "stall-shade": ("#54451a", "#eddda0"),
    "reign": ("#12604a", "#7fdcb9"),
    "rule": ("#343a43", "#c0c4ca"),
    "sparkline": ("#4a515c", "#aab0b9"),
}
"""Backgrounds, rules and sparklines, which are not meant to be read."""


def faint_colors(dark: bool = True) -> dict[str, str]:
    return {role: on_dark if dark else on_light for role, (on_dark, on_light) in _DARK_AND_LIGHT_FAINT_COLORS.items()}


def member_role(member_index: int) -> str:
    return f"member-{member_index % 9}"


def role_colors(dark: bool = True) -> dict[str, str]:
    return {role: on_dark if dark else on_light for role, (on_dark, on_light) in _DARK_AND_LIGHT_COLORS_BY_ROLE.items()}
