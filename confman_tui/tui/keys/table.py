"""The table of all keys, from which bindings, command palette, key bar and help are made.

A key calls the app's method that is named after its action: ``a`` is "suite", and calls ``action_suite``. The keys of
the features all call ``action_feature``."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial

from confman_tui.core.text.numbers import plural_s
from confman_tui.feature import Feature, features
from confman_tui.settings.scenarios import CATALOGUE, WORKLOAD_HOTKEY, Scenario
from confman_tui.settings.workload import OperationKind
from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.feature_actions import FeatureAction

RUN_ACTION_PREFIX = "run."
"""Followed by a scenario's name, the ID of the action that runs it."""
RARE_RANK = 12
NO_KEY = "–"
"""What is displayed in place of the key of an action that has none."""
FAULTS_NOT_ALLOWED_TEXT = "Signals reach only a cluster on this machine's loopback: start with --fault-cmd."


# Shorthands for the rows of `ACTIONS`, which give id, key, label and help in this order.
_load = partial(Action, section="Load", changes_cluster=True)
_fault = partial(Action, section="Elections", changes_cluster=True)
_view = partial(Action, section="View")


def describe_load(scenario: Scenario) -> str:
    """Describe a scenario's users, requests and duration, such as ``10 users, writes, 30 s``."""
    return f"{scenario.users} user{plural_s(scenario.users)}, {describe_mix(scenario)}, {scenario.duration_s:g} s"


def describe_mix(scenario: Scenario) -> str:
    """Describe the requests that a scenario sends, such as ``reads`` or ``20 % writes``."""
    workload = scenario.workload
    write_share = scenario.write_share
    if scenario.name == workload.name:  # it was made from a named workload, such as a preset or the user's file
        return "locustfile" if workload.locustfile else _describe_write_share(write_share)
    if workload.watchers:
        return "watches"
    if workload.leases:
        return "leases"
    if OperationKind.CAS in workload.mix:
        return "compare-and-swap"
    if write_share == 1 and not any(workload.think_s):
        return "non-stop writes"
    return _describe_write_share(write_share)


def _describe_write_share(write_share: float) -> str:
    if write_share == 0:
        return "reads"
    if write_share == 1:
        return "writes"
    return f"{write_share * 100:.0f} % writes"


def _scenario_action(scenario: Scenario) -> Action:
    return _load(
        id=f"{RUN_ACTION_PREFIX}{scenario.name}",
        key=scenario.key,
        label=f"run {scenario.name}",
        help=f"Run {scenario.name}: {describe_mix(scenario)}",
        rank=1,
        textual_action=f"run({scenario.name!r})",
    )


ACTIONS: tuple[Action, ...] = (
    *(_scenario_action(scenario) for scenario in CATALOGUE),
    _load("workload", WORKLOAD_HOTKEY, "workload", "Run the --workload file or, without one, choose a preset", rank=13),
    _load("suite", "a", "all", "Run the default scenarios in turn, from the seeded data", rank=2),
    Action("stop", "s", "stop", "Stop the run, waiting for requests in flight", "Load", rank=0),
    _load("skip_warming", "S", "skip warm-up", "Skip the warm-up of new nodes, and measure at once", rank=0),
    _load("rate_down", "less_than_sign", "rate", "Lower the run's users, or its fixed rate, by 10 %", rank=1),
    _load("rate_up", "greater_than_sign", "rate", "Raise the run's users, or its fixed rate, by 10 %", rank=2),
    _load("tier", "y", "tier", "Choose the tier: how many namespaces and keys are seeded", rank=12),
    _load("overrides", "u", "settings", "Settings: users, rate, duration, payload, repeats, routing", rank=11),
    _load("put_back", "b", "reset data", "Remove what runs have written: only the seeded keys stay", rank=17),
    Action(
        "series", "g", "series graph", "Graphs and table of the last series, sweep or capacity search", "Load", rank=10
    ),
    _load("leftovers", "x", "remove leftovers", "Remove the data of an earlier run that did not clean up", rank=3),
    Action("election", "W", "last election", "Open the latest election: who won, and why", "Elections", rank=2),
    _fault("kill", "k", "kill leader", "Kill the leader's process (SIGKILL)", rank=4),
    _fault("pause", "p", "pause leader", "Pause the leader's process (SIGSTOP); again: resume it", rank=6),
    _fault("isolate", "i", "isolate leader", "Cut the leader's Raft links, its HTTP stays up", rank=9),
    _fault("partition", "P", "partition", "Cut the Raft link between two nodes", rank=15),
    _fault("power_cut", "O", "power cut", "Kill all nodes of a demo or launched cluster at once", rank=99),
    _fault("fault", "f", "fault", "Inject a fault on the selected node, else a follower", rank=8),
    _fault("revive", "r", "restart", "Undo our faults: restart, resume or reconnect every node", rank=1),
    Action("members", "m", "members", "Members, their health, and what to do about each finding", "Cluster", rank=6),
    Action("retry", "r", "try again", "Look for the cluster again", "Cluster", rank=0),
    Action("demo", "d", "start the demo cluster", "Start a cluster on this machine and use it", "Cluster", rank=0),
    _view("details", "enter", "details", "Open the selected node or results; without a cluster, the endpoints", rank=3),
    _view("failures", "F", "failures", "Why requests fail: by cause and node, with the replies", rank=12),
    _view("compare", "C", "compare", "Compare the last suite or run with the one before", rank=12),
    _view("history", "h", "history", "Run history: open, replay, compare, label, delete, report", rank=10),
    _view("hold", "space", "hold view", "Freeze the view, not the collection; press again to resume", rank=7),
    _view("graphs", "t", "other graph", "Show the next graph or, on a small screen, the scenario table", rank=6),
    _view("percentiles", "j", "percentiles", "Show or hide p95 and the maximum in the latency graph", rank=15),
    _view("zoom_in", "plus", "zoom", "Show less time, down to 15 s", rank=13),
    _view("zoom_out", "minus", "zoom", "Show more time, up to 10 min", rank=13),
    _view(
        "back",
        "left",
        "time",
        "Go back in time, or to the event that is chosen in the log",
        rank=14,
        textual_action="earlier",
    ),
    _view("forward", "right", "time", "Go forward in time", rank=14, textual_action="later"),
    _view("filter", "l", "filter events", "Filter the events by topic (small screens: all)", rank=16),
    _view("logs", "L", "node logs", "The nodes' merged logs, at the cursor", rank=12),
    _view("search", "slash", "search", "Search the nodes' logs, or the events", rank=6),
    _view("maximise", "M", "maximise", "Maximise the focused pane, else the events; again: all panes", rank=7),
    _view("copy", "c", "copy line", "Copy the chosen line of the event log to the clipboard", rank=17),
    _view("picture", "f2", "screenshot", "Save a screenshot (SVG) in the output folder", rank=18),
    _view(
        "theme", "w", "theme", "Choose a theme, dark or light; it is remembered", rank=19, textual_action="change_theme"
    ),
    Action("palette", "o", "commands", "All commands, by name", "Program", rank=6, textual_action="command_palette"),
    Action("help", "question_mark", "help", "The keys, and the way to the manual", "Program", rank=0),
    Action("quit", "q", "quit", "Stop, clean up and quit; twice: quit at once", "Program", rank=0),
)

"""The core's actions. `dashboard_keys` adds those of the features."""

KEY_BAR_GROUPS: tuple[tuple[tuple[str, ...], str], ...] = (
    (tuple(action.id for action in ACTIONS if action.id.startswith(RUN_ACTION_PREFIX)), "run"),
    (("rate_down", "rate_up"), "rate"),
    (("zoom_in", "zoom_out"), "zoom"),
    (("back", "forward"), "time"),
)
"""The actions that share one entry of the key bar, as (action IDs, the entry's label)."""

KEY_SYMBOLS = {
    "question_mark": "?",
    "escape": "esc",
    "plus": "+",
    "minus": "−",
    "left": "←",
    "right": "→",
    "up": "↑",
    "down": "↓",
    "colon": ":",
    "slash": "/",
    "exclamation_mark": "!",
    "less_than_sign": "<",
    "greater_than_sign": ">",
}


@dataclass(frozen=True)
class KeyTable:
    """The actions of one kind of screen: the dashboard, a replay or the run history."""

    actions: tuple[Action, ...]
    groups: tuple[tuple[tuple[str, ...], str], ...]
    """IDs of actions that share one entry of the key bar, with the entry's label."""

    @cached_property
    def by_id(self) -> Mapping[str, Action]:
        return {action.id: action for action in self.actions}

    @cached_property
    def feature_actions(self) -> Mapping[str, FeatureAction]:
        return {action.id: action for action in self.actions if isinstance(action, FeatureAction)}

    def shown_key(self, action: str, keymap: Mapping[str, str]) -> str:
        """Return an action's key as it is displayed; empty if this table lacks the action."""
        if action not in self.by_id:
            return ""
        default_key = self.by_id[action].key
        return format_key(keymap.get(action, default_key))


CORE_KEYS = KeyTable(ACTIONS, KEY_BAR_GROUPS)


def dashboard_keys() -> KeyTable:
    """Return the actions of the core and of the features."""
    return _with_actions_of(tuple(features()))


@cache
def _with_actions_of(chosen: tuple[Feature, ...]) -> KeyTable:
    added: dict[str, FeatureAction] = {}
    for feature in chosen:
        dashboard = feature.dashboard()
        for declared in () if dashboard is None else dashboard.actions:
            added.setdefault(declared.id, replace(declared, feature_name=feature.name))
    actions: list[Action] = []
    for action in ACTIONS:
        actions += action, *(follower for follower in added.values() if follower.follows == action.id)
    return KeyTable(tuple(actions), KEY_BAR_GROUPS)


def with_own_scenarios(scenarios: Iterable[Scenario], keymap: Mapping[str, str]) -> KeyTable:
    """Return the dashboard's keys, and an action for each of the user's own scenarios. ``keymap`` wins a conflict."""
    remapped_keys: set[str] = set()
    for keys in keymap.values():
        remapped_keys.update(key.strip() for key in keys.split(","))
    own_actions = []
    for scenario in scenarios:
        key = "" if scenario.key in remapped_keys else scenario.key
        own_actions.append(replace(_scenario_action(scenario), key=key, label=scenario.name))
    return KeyTable(tuple(own_actions) + dashboard_keys().actions, KEY_BAR_GROUPS)


def binding_ids() -> frozenset[str]:
    """Return the IDs of the actions whose keys the settings file may remap."""
    return frozenset(dashboard_keys().by_id)


def format_key(key: str) -> str:
    """Format comma-separated Textual key names for display: the first key, or `NO_KEY` if there is none."""
    if not key:
        return NO_KEY
    first = key.split(",")[0].strip()
    is_function_key = first[0] == "f" and first[1:].isdigit()
    if is_function_key:
        return first.upper()
    return KEY_SYMBOLS.get(first, first)


def shown_key(action: str, keymap: Mapping[str, str]) -> str:
    """Return the key of one of the dashboard's actions as it is displayed; empty if its feature is left out."""
    return dashboard_keys().shown_key(action, keymap)


def key_help_text() -> str:
    """Return the table of all actions and their default keys, for someone who edits the settings file."""
    rows = []
    for action in dashboard_keys().actions:
        toml_name = f'"{action.id}"' if "." in action.id else action.id  # in TOML, a bare dot would begin a table
        rows.append((toml_name, _key_text(action.key), action.help))
    name_width = max(len(name) for name, _, _ in rows)
    key_width = max(len(key) for _, key, _ in rows)

    lines = ["actions that can be rebound in the [keys] table of the settings file:", ""]
    for name, key, text in [("action", "default key", "does"), *rows]:
        lines.append(f"  {name:<{name_width}}  {key:<{key_width}}  {text}")
    lines += [
        "",
        "for example, to kill the leader with K or F9 (--print-config says where the file is looked for):",
        "",
        "  [keys]",
        '  kill = "K,f9"',
    ]
    return "\n".join(lines)


def _key_text(key: str) -> str:
    """Return a Textual key name, followed by its displayed form if that differs: ``question_mark (?)``."""
    shown = format_key(key)
    if not key:
        return shown
    return key if shown.lower() == key else f"{key} ({shown})"
