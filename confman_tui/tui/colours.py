"""Colours of states and messages for the panes of the dashboard; graph colours are in `charts.palette`."""

from confman_tui.cluster.states import NodeState
from confman_tui.presentation.tables.table import Tone
from confman_tui.session.events import Level
from confman_tui.tui.charts.palette import faint_colors, role_colors

_COLORS_BY_IS_DARK: dict[bool, dict[str, str]] = {
    True: role_colors(True) | {"follows": "#c9ced6", "elected": "#56b4e9", "silent": "#c06fb0"},
    False: role_colors(False) | {"follows": "#3b424c", "elected": "#0076bd", "silent": "#a8478c"},
}
"""Colours by meaning, for dark and light backgrounds: based on Okabe and Ito's, with any two at least 15 apart in
CIELAB for normal, protanope and deuteranope vision (simulated after Machado and others, 2009)."""

_COLOR_KEY_BY_STATE: dict[NodeState, str] = {
    NodeState.LEADER: "good",
    NodeState.ELECTED: "elected",
    NodeState.FORMER_LEADER: "warn",
    NodeState.FOLLOWER: "follows",
    NodeState.LEARNER: "follows",
    NodeState.PROXY: "follows",
    NodeState.FOLLOWER_OF_DEAD: "silent",
    NodeState.STALE_LEADER: "warn",
    NodeState.NOT_READY: "warn",
    NodeState.REFUSED: "alarm",
    NodeState.SILENT: "silent",
    NodeState.UNKNOWN_SYSTEM: "alarm",
    NodeState.WRONG: "alarm",
    NodeState.SERVER_ERROR: "alarm",
}


STATE_HELP = {
    NodeState.UNKNOWN: "not polled yet",
    NodeState.LEADER: "leader in the highest term, serving writes",
    NodeState.ELECTED: "reports itself as leader but does not serve yet",
    NodeState.FORMER_LEADER: "stepped down, but still reports itself as leader",
    NodeState.FOLLOWER: "follows the serving leader",
    NodeState.LEARNER: "replicates the log, has no vote and gets no load",
    NodeState.PROXY: "not a server: forwards requests to the servers",
    NodeState.REMOVED: "no longer a member of the cluster",
    NodeState.FOLLOWER_OF_DEAD: "still follows a leader that does not respond or no longer leads",
    NodeState.NOT_READY: "knows no leader, or has no vote",
    NodeState.STALE_LEADER: "claims to be leader in an old term",
    NodeState.REFUSED: "nothing listens on its port",
    NodeState.SILENT: "accepts connections but does not respond",
    NodeState.UNKNOWN_SYSTEM: "another service responds on its port",
    NodeState.WRONG: "its status has invalid values",
    NodeState.SERVER_ERROR: "responds with an error in place of its status",
    NodeState.THROTTLED: "rate-limits the polls: its state is unknown",
    NodeState.DENIED: "denies the polls: its state is unknown",
}


def state_color(state: NodeState, dark: bool) -> str:
    return _COLORS_BY_IS_DARK[dark][_COLOR_KEY_BY_STATE.get(state, "dim")]


class ThemeStyles:
    """The Textual style strings of a dark or light theme. Each method returns the style for its argument."""

    def __init__(self, dark: bool) -> None:
        roles = _COLORS_BY_IS_DARK[dark]
        self.dark = dark
        self.dim = roles["dim"]
        self.disabled = roles["axis"]
        self.faint = faint_colors(dark)["sparkline"]
        self.text = roles["text"]
        self.strong = "bold $foreground"
        self.good = roles["good"]
        self.warn = roles["warn"]
        self.alarm = roles["alarm"]
        self.downtime_color = roles["band"]
        self.accent = roles["elected"]

    def state(self, state: NodeState) -> str:
        return state_color(state, self.dark)

    def level(self, level: Level) -> str:
        return {Level.INFO: self.text, Level.WARNING: self.warn, Level.ERROR: self.alarm}[level]

    def tone(self, tone: Tone) -> str:
        return {"good": self.good, "bad": f"bold {self.alarm}", "warn": self.warn, "plain": self.text}[tone]

    def badge(self, color: str) -> str:
        """Return the style of a badge: bold text on a background of ``color``."""
        return f"bold {'#101418' if self.dark else '#ffffff'} on {color}"
