"""Checks the key bindings of the settings file before the TUI starts: a mistyped key would silently do nothing."""

from __future__ import annotations

import unicodedata
from collections.abc import Iterable, Mapping

from textual.keys import KEY_NAME_REPLACEMENTS, KEY_TO_UNICODE_NAME, Keys

from confman_tui.core.errors import UsageError
from confman_tui.settings.scenarios import Scenario
from confman_tui.tui.keys.table import ACTIONS, ACTIONS_BY_ID, KEY_SYMBOLS, Action, KeyTable
from confman_tui.tui.text import clean

KEY_SHARING_ACTIONS = frozenset({"retry", "revive"})
"""Actions that share a key by design: which one is meant depends on whether there is a cluster."""

_KEYS_BESIDE_LOCUSTFILES = {"failures": "f3", "maximise": "f4", "election": "f5", "compare": "f6"}
"""The keys that these actions get if their letter starts a locustfile."""

_KEY_NAMES = {key.value for key in Keys} | set(KEY_NAME_REPLACEMENTS.values()) | set(KEY_TO_UNICODE_NAME)


def check_keymap(keymap: Mapping[str, str]) -> dict[str, str]:
    """Validate the keymap and return it. An action whose default key the user gave to another action is left without a
    key. Raises `UsageError` for an unknown action or key, or one key for two actions."""
    for action, keys in keymap.items():
        if action not in ACTIONS_BY_ID:
            known = ", ".join(sorted(ACTIONS_BY_ID))
            raise UsageError(f"keys: the action {clean(action, 40)!r} is not known; known are {known}")
        for key in _split_key_list(keys):
            if not _is_valid_key(key):
                raise UsageError(
                    f"keys: {action} = {clean(keys, 40)!r}: there is no key {clean(key, 40)!r}; "
                    "allowed are single characters, f1 to f24, and names such as space, enter, left or plus"
                )
    taken: dict[str, str] = {}
    for own, keys in keymap.items():
        for key in _split_key_list(keys):
            other = taken.setdefault(_canonical_name(key), own)
            if other != own and {other, own} != KEY_SHARING_ACTIONS:
                raise UsageError(f"keys: {other} and {own} share the key {clean(key, 40)!r}; each needs its own")
    free = [one.id for one in ACTIONS if one.key not in taken or {taken[one.key], one.id} == KEY_SHARING_ACTIONS]
    return {**{one.id: "" for one in ACTIONS if one.id not in free}, **keymap}


def leaving_keys_to(locustfiles: Iterable[Scenario], keymap: Mapping[str, str]) -> dict[str, str]:
    """Return the keymap with other keys for the views whose letter starts one of the locustfiles."""
    letters = {file.key for file in locustfiles}
    taken = {key for keys in keymap.values() for key in _split_key_list(keys)}
    moved = {}
    for action in ACTIONS:
        if action.key in letters and (other := _KEYS_BESIDE_LOCUSTFILES.get(action.id)):
            moved[action.id] = "" if other in taken else other
    return {**moved, **keymap}


def actions_of_key(key: str, table: KeyTable, keymap: Mapping[str, str]) -> list[Action]:
    """Return the actions that a pressed key, as Textual names it, is bound to."""
    return [
        action
        for action in table.actions
        if key in map(_canonical_name, _split_key_list(keymap.get(action.id, action.key)))
    ]


def name_of_shown_key(shown: str) -> str:
    """Return Textual's name for a key as it is displayed: ``escape`` for ``esc``, ``f2`` for ``F2``."""
    for name, symbol in KEY_SYMBOLS.items():
        if symbol == shown:
            return name
    return _canonical_name(shown) if len(shown) == 1 else shown.lower()


def _split_key_list(keys: str) -> list[str]:
    return [key.strip() for key in keys.split(",")] if keys != "," else [keys]


def _canonical_name(key: str) -> str:
    if len(key) == 1 and not key.isalnum():
        name = unicodedata.name(key, key).lower().replace("-", "_").replace(" ", "_")
        return KEY_NAME_REPLACEMENTS.get(name, name)
    return key


def _is_valid_key(key: str) -> bool:
    bare = key.split("+")[-1] if len(key) > 1 else key
    if len(bare) == 1:
        return bare.isprintable() and bare != " "
    return bare in _KEY_NAMES or _canonical_name(bare) in _KEY_NAMES
