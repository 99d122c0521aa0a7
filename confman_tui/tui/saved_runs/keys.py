"""The keys of the run history screen, for its bindings, key bar and help."""

from textual.binding import Binding

from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.keys.table import KeyTable, format_key

_HEADING = "Run history"

RUN_HISTORY_KEYS = KeyTable(
    (
        Action("open", "enter", "open", "The run's details and graphs", _HEADING, 0),
        Action("steps", "right", "expand", "Show the runs of a suite, series or search; ← hides them", _HEADING, 1),
        Action("mark", "space", "mark", "Mark or unmark the run", _HEADING, 2),
        Action("compare", "C,c", "compare", "Compare with the one before, or the two marked (also c)", _HEADING, 1),
        Action("replay", "p", "replay", "Replay the run under the cursor", _HEADING, 3),
        Action("label", "l", "label", "Give the run or suite a label", _HEADING, 3),
        Action("delete", "d", "delete", "Remove the marked runs, or the one under the cursor", _HEADING, 4),
        Action("report", "o", "report", "Write a report of the marked runs, or the one under the cursor", _HEADING, 3),
        Action("check", "v", "check", "Check the run again from its saved history", _HEADING, 4),
        Action("filter", "slash", "filter", "Filter the runs by text", _HEADING, 3),
        Action("sort", "s", "sort", "Sort by the next column; a click on a title sorts too", _HEADING, 5),
        Action("reverse", "r", "reverse", "Reverse the sort order", _HEADING, 6),
        Action("help", "question_mark", "help", "These keys", _HEADING, 1),
        Action("close", "escape", "close", "Back; with a filter: all runs again", _HEADING, 0),
    ),
    (),
)


def bindings() -> list[Binding]:
    return [
        Binding(one.key, one.command, one.label, show=False)
        for one in RUN_HISTORY_KEYS.actions
        if one.id not in ("open", "steps")
    ]


def key_bar_hints(is_filtered: bool, has_series: bool) -> tuple[KeyHint, ...]:
    """Return the key bar's entries. ``has_series`` adds the key that lists the steps of a series of runs."""
    return tuple(
        KeyHint(
            format_key(one.key),
            "all runs" if is_filtered and one.id == "close" else one.label,
            one.rank,
            one.command,
            one.help,
        )
        for one in RUN_HISTORY_KEYS.actions
        if has_series or one.id != "steps"
    )
