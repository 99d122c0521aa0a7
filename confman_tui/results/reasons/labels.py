"""The short form in which people see a violation of data. Files keep the released words, which scripts compare."""

from __future__ import annotations

import re

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import name_list
from confman_tui.history.example import Example

_LABEL_BY_SAVED_WORD = {
    r"1 write different": "1 key differs",
    r"([\d,]+) writes different": r"\1 keys differ",
    r"1 counter diverged": "1 counter differs",
    r"([\d,]+) counters diverged": r"\1 counters differ",
    r"([\d,]+) refused (writes?) present": r"\1 rejected \2 present",
    r"1 lost and 0 doubled updates": "1 lost update",
    r"0 lost and 1 doubled updates": "1 doubled update",
    r"([\d,]+) lost and 0 doubled updates": r"\1 lost updates",
    r"0 lost and ([\d,]+) doubled updates": r"\1 doubled updates",
}
"""Patterns, because the run history and an experiment's samples have nothing but the saved word."""


def counted_label(word: str) -> str:
    """Return the label of a saved word that begins with a count, and any other word as it is."""
    if word[:1].isdigit():
        for pattern, label in _LABEL_BY_SAVED_WORD.items():
            if found := re.fullmatch(pattern, word):
                return found.expand(label)
    return word


def wrong_nodes_suffix(example: Example | None) -> str:
    """Return a text such as " on node-1", or "" if no node is known to be wrong."""
    if example is None or not example.affected_nodes:
        return ""
    if len(example.affected_nodes) > 2 and set(example.affected_nodes) == set(example.node_names):
        return " on all nodes"
    return f" on {name_list(sorted(map(NodeNames(example.node_names), example.affected_nodes)))}"
