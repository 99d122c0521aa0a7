"""The names under which the TUI shows nodes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from confman_tui.clients.node_names import short_names
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.shown_names import display_names as display_names
from confman_tui.tui.text import clean


def address_names(nodes: Sequence[str]) -> dict[str, str]:
    """Return each endpoint's short address, made safe to print because addresses in a saved run are untrusted."""
    return {node: clean(name, 40) for node, name in short_names(nodes).items()}


class DashboardNames(NodeNames):
    """Names nodes as `name_of` does, for the sentences that the dashboard shares with headless runs."""

    def __call__(self, node: str | None) -> str:
        return name_of(node, self.by_url)


def name_of(node: str | None, names: Mapping[str, str]) -> str:
    """Return the node's name from ``names``. Otherwise return its address, or just its port if ``names`` is empty."""
    if node is None:
        return "?"
    known = names.get(node)
    if known is not None:
        return known
    if not names:
        try:
            return short_names((node,))[node]
        except ValueError:
            pass
    return clean(node.removeprefix("http://"), 40)
