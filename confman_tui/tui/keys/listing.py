"""Builds the text of ``--help-keys``, which lists the actions that can be rebound. Does not import Textual."""

from __future__ import annotations

from confman_tui.tui.keys.table import ACTIONS, display


def key_help_text() -> str:
    rows = [(f'"{a.id}"' if "." in a.id else a.id, _key_text(a.key), a.help) for a in ACTIONS]
    ids, keys = (max(len(row[column]) for row in rows) for column in (0, 1))
    lines = [
        "actions that can be rebound in the [keys] table of the settings file:",
        "",
        f"  {'action':<{ids}}  {'default key':<{keys}}  does",
        *(f"  {name:<{ids}}  {key:<{keys}}  {text}" for name, key, text in rows),
        "",
        "for example, to kill the leader with K or F9 (--print-config says where the file is looked for):",
        "",
        "  [keys]",
        '  kill = "K,f9"',
    ]
    return "\n".join(lines)


def _key_text(key: str) -> str:
    shown = display(key)
    return key if shown.lower() == key else f"{key} ({shown})"
