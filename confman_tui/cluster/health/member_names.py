"""Chooses the name by which each node is shown."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from confman_tui.clients.node_names import short_names
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth
from confman_tui.core.text.cell_width import one_line


def display_names(nodes: Iterable[str], health: ClusterHealth | None) -> dict[str, str]:
    """Return, by base URL, each endpoint's member name, or its short address if it has no name of its own. Host names
    lose their common domain."""
    own_names = _own_names_by_endpoint(health.members if health is not None else ())
    names = {node: own_names.get(node) or address for node, address in short_names(nodes).items()}
    if not _have_common_domain(names.values()):
        return names
    return {node: _without_domain(name) for node, name in names.items()}


def _own_names_by_endpoint(members: Sequence[MemberHealth]) -> dict[str | None, str]:
    """Return the members' names that are unique, and not an address with a port."""
    uses = Counter(member.name for member in members)
    return {
        member.endpoint: one_line(member.name, 60)
        for member in members
        if ":" not in member.name and uses[member.name] == 1
    }


def _have_common_domain(names: Collection[str]) -> bool:
    domains = {name.partition(".")[2] for name in names}
    are_host_names = all(name[:1].isalpha() for name in names)  # unlike IP addresses
    return len(domains) == 1 and are_host_names


def _without_domain(name: str) -> str:
    has_port = ":" in name
    return name if has_port else name.partition(".")[0]


def names_in(health: ClusterHealth) -> NodeNames:
    return NodeNames(display_names((member.endpoint for member in health.members if member.endpoint), health))
