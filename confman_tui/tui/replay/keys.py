"""The keys of a replay: playback keys, and the dashboard's keys that only change the view."""

from collections.abc import Mapping
from dataclasses import replace

from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.feature_actions import OPEN_RESULT
from confman_tui.tui.keys.table import KeyTable, dashboard_keys

SEEK_STEP_S = 5.0
_VIEW_ACTIONS = (
    *("details", OPEN_RESULT.id, "series", "graphs", "zoom_in", "zoom_out", "filter", "copy", "picture", "theme"),
    *("percentiles", "election", "members", "failures", "logs", "search", "maximise", "palette", "help"),
)

_PLAYBACK_ACTIONS = (
    Action("replay.pause", "space", "pause", "Pause the replay; press again to resume", "Replay", 0, "replay_pause"),
    Action("replay.back", "left", "5 s", "Go back by 5 s", "Replay", 1, f"replay_by({-SEEK_STEP_S})"),
    Action("replay.forward", "right", "5 s", "Go forward by 5 s", "Replay", 1, f"replay_by({SEEK_STEP_S})"),
    Action(
        "replay.slower", "less_than_sign", "speed", "Half the speed, down to 0.25 ×", "Replay", 2, "replay_speed(-1)"
    ),
    Action(
        "replay.faster", "greater_than_sign", "speed", "Twice the speed, up to 64 ×", "Replay", 2, "replay_speed(1)"
    ),
    Action("replay.next", "n", "election", "Go to the next election", "Replay", 3, "replay_election(1)"),
    Action("replay.previous", "N", "election", "Go to the election before", "Replay", 3, "replay_election(-1)"),
    Action("replay.tenth0", "0", "jump", "Go to the start", "Replay", 4, "replay_tenth(0)"),
    *(
        Action(f"replay.tenth{n}", str(n), "jump", f"Go to {n * 10} % of the replay", "Replay", 4, f"replay_tenth({n})")
        for n in range(1, 10)
    ),
)

_GROUPS = (
    (("replay.back", "replay.forward"), "5 s"),
    (("replay.slower", "replay.faster"), "speed"),
    (("replay.next", "replay.previous"), "election"),
    (tuple(f"replay.tenth{n}" for n in range(10)), "jump"),
    (("zoom_in", "zoom_out"), "zoom"),
)


def replay_keys(dashboard: KeyTable) -> KeyTable:
    views = (dashboard.by_id[action] for action in _VIEW_ACTIONS if action in dashboard.by_id)
    return KeyTable((*_PLAYBACK_ACTIONS, *views, replace(dashboard.by_id["quit"], help="Leave the replay")), _GROUPS)


def replay_keymap(keymap: Mapping[str, str]) -> Mapping[str, str]:
    """Return the user's keymap, reduced to the replay's actions and to keys that playback does not use."""
    taken = {action.key for action in _PLAYBACK_ACTIONS} | {"<", ">"}
    known = replay_keys(dashboard_keys()).by_id
    return {
        action: keys
        for action, keys in keymap.items()
        if action in known and not taken & {key.strip() for key in keys.split(",")}
    }
