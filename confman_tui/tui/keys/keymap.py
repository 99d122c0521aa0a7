"""Checks the key bindings of the settings file before the TUI starts: a mistyped key would silently do nothing.

A "keymap" maps an action's ID to its keys, separated by commas, such as ``{"failures": "f,f3"}``. An action that is
not in it has its default key, and one with an empty text has none.

A scenario of the user's own, such as a locustfile, can have a letter key that runs it. A view that has the same letter
moves to a function key.
"""

import unicodedata
from collections.abc import Iterable, Mapping

from textual.keys import KEY_NAME_REPLACEMENTS, KEY_TO_UNICODE_NAME, Keys

from confman_tui.core.errors import UsageError
from confman_tui.settings.scenarios import Scenario
from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.table import KEY_SYMBOLS, KeyTable, dashboard_keys
from confman_tui.tui.text import clean

KEY_SHARING_ACTIONS = frozenset({"retry", "revive"})
"""Actions that share a key by design: which one is meant depends on whether there is a cluster."""

_SPARE_KEYS = {"failures": "f3", "maximise": "f4", "election": "f5", "compare": "f6"}
"""The keys that these actions get if their letter is needed to run one of the user's own scenarios."""

_KEY_NAMES = {key.value for key in Keys} | set(KEY_NAME_REPLACEMENTS.values()) | set(KEY_TO_UNICODE_NAME)


def check_keymap(keymap: Mapping[str, str]) -> dict[str, str]:
    """Validate the keymap and return it. An action whose default key the user gave to another action is left without a
    key. Raises `UsageError` for an unknown action or key, or one key for two actions."""
    for action_id, keys in keymap.items():
        _check_binding(action_id, keys)
    action_id_by_key = _action_ids_by_key(keymap)

    without_key = {}
    for action in dashboard_keys().actions:
        taken_by = action_id_by_key.get(action.key)
        if taken_by is not None and {taken_by, action.id} != KEY_SHARING_ACTIONS:
            without_key[action.id] = ""
    return {**without_key, **keymap}


def _check_binding(action_id: str, keys: str) -> None:
    if action_id not in dashboard_keys().by_id:
        known = ", ".join(sorted(dashboard_keys().by_id))
        raise UsageError(f"keys: the action {clean(action_id, 40)!r} is not known; known are {known}")
    for key in _split_key_list(keys):
        if not _is_valid_key(key):
            raise UsageError(
                f"keys: {action_id} = {clean(keys, 40)!r}: there is no key {clean(key, 40)!r}; "
                "allowed are single characters, f1 to f24, and names such as space, enter, left or plus"
            )


def _action_ids_by_key(keymap: Mapping[str, str]) -> dict[str, str]:
    """Return the first action of each key. Raises `UsageError` if two actions share a key and may not."""
    by_key: dict[str, str] = {}
    for action_id, keys in keymap.items():
        for key in _split_key_list(keys):
            first_id = by_key.setdefault(_canonical_name(key), action_id)
            if first_id != action_id and {first_id, action_id} != KEY_SHARING_ACTIONS:
                raise UsageError(
                    f"keys: {first_id} and {action_id} share the key {clean(key, 40)!r}; each needs its own"
                )
    return by_key


def leaving_keys_to(scenarios: Iterable[Scenario], keymap: Mapping[str, str]) -> dict[str, str]:
    """Return the keymap with other keys for the views whose letter is needed to run one of these scenarios."""
    letters = {scenario.key for scenario in scenarios}
    taken: set[str] = set()
    for keys in keymap.values():
        taken.update(_split_key_list(keys))
    moved = {}
    for action in dashboard_keys().actions:
        other_key = _SPARE_KEYS.get(action.id)
        if other_key and action.key in letters:
            moved[action.id] = "" if other_key in taken else other_key
    return {**moved, **keymap}


def actions_of_key(key: str, table: KeyTable, keymap: Mapping[str, str]) -> list[Action]:
    """Return the actions that a pressed key, as Textual names it, is bound to."""
    return [action for action in table.actions if key in keys_of(action, keymap)]


def keys_of(action: Action, keymap: Mapping[str, str]) -> list[str]:
    """Return Textual's names of the keys that an action is bound to."""
    return [_canonical_name(key) for key in _split_key_list(keymap.get(action.id, action.key)) if key]


def name_of_shown_key(shown: str) -> str:
    """Return Textual's name for a key as it is displayed: ``escape`` for ``esc``, ``f2`` for ``F2``."""
    for name, symbol in KEY_SYMBOLS.items():
        if symbol == shown:
            return name
    return _canonical_name(shown) if len(shown) == 1 else shown.lower()


def _split_key_list(keys: str) -> list[str]:
    if keys == ",":  # the comma itself
        return [keys]
    return [key.strip() for key in keys.split(",")]


def _canonical_name(key: str) -> str:
    """Return Textual's name for a key that is given as a sign, such as ``plus`` for ``+``."""
    if len(key) == 1 and not key.isalnum():
        name = unicodedata.name(key, key).lower().replace("-", "_").replace(" ", "_")
        return KEY_NAME_REPLACEMENTS.get(name, name)
    return key


def _is_valid_key(key: str) -> bool:
    bare = key.split("+")[-1] if len(key) > 1 else key  # without modifiers such as "ctrl+"
    if len(bare) == 1:
        return bare.isprintable() and bare != " "
    return bare in _KEY_NAMES or _canonical_name(bare) in _KEY_NAMES
