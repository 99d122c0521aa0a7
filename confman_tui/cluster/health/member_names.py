"""Chooses the name by which each node is shown."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from confman_tui.clients.node_names import short_names
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.core.text.cell_width import one_line


def display_names(nodes: Iterable[str], health: ClusterHealth | None) -> dict[str, str]:
    """Return, by base URL, each endpoint's member name, or its short address if it has no name of its own. Host names
    lose their common domain."""
    members = health.members if health is not None else ()
    uses = Counter(member.name for member in members)
    own = {
        member.endpoint: one_line(member.name, 60)
        for member in members
        if ":" not in member.name and uses[member.name] == 1
    }
    names = {node: own.get(node) or short for node, short in short_names(nodes).items()}
    if len({name.partition(".")[2] for name in names.values()}) == 1 and all(n[:1].isalpha() for n in names.values()):
        return {node: name if ":" in name else name.partition(".")[0] for node, name in names.items()}
    return names


def names_in(health: ClusterHealth) -> NodeNames:
    return NodeNames(display_names((member.endpoint for member in health.members if member.endpoint), health))
