"""The one name by which each node is shown.

Code that words a sentence takes the node as data, and calls a `NodeNames` for its name. Only a text that exists before
it is shown goes through `NodeNames.in_quoted_text`."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from functools import cached_property

from confman_tui.clients.node_names import full_name, short_names
from confman_tui.cluster.health.findings.health_finding import Phrasing
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.history.write_verdict import Verification
from confman_tui.results.formatting import node_display_name, one_line

_IN_BACKTICKS = r"`[^`]*`"


def display_names(nodes: Iterable[str], health: ClusterHealth | None) -> dict[str, str]:
    """Return, by base URL, each endpoint's member name, or its short address if it has no name of its own. Host names
    lose their common domain."""
    members = health.members if health is not None else ()
    uses = Counter(member.name for member in members)
    own = {one.endpoint: one_line(one.name, 60) for one in members if ":" not in one.name and uses[one.name] == 1}
    names = {node: own.get(node) or short for node, short in short_names(nodes).items()}
    if len({name.partition(".")[2] for name in names.values()}) == 1 and all(n[:1].isalpha() for n in names.values()):
        return {node: name if ":" in name else name.partition(".")[0] for node, name in names.items()}
    return names


class NodeNames:
    """Calling it with a base URL returns the node's name, or else its address."""

    def __init__(self, names_by_url: Mapping[str, str]) -> None:
        self.by_url = {node: one_line(name, 60) for node, name in names_by_url.items()}

    def __call__(self, node: str | None) -> str:
        return self.by_url.get(node or "") or node_display_name(node)

    @cached_property
    def _by_address(self) -> dict[str, str]:
        try:
            ports = short_names(self.by_url)
        except ValueError:  # a saved run is untrusted
            ports = {}
        return {
            form: name for node, name in self.by_url.items() for form in (node, full_name(node), ports.get(node, node))
        }

    @property
    def phrasing(self) -> Phrasing:
        """Words a health finding with these names."""
        return Phrasing(name=lambda address: self._by_address.get(address, address), quote=self.in_quoted_text)

    def in_quoted_text(self, text: str) -> str:
        """Return an error's message, or a text that runs are saved with, with names for the addresses in it. Pass that
        text alone, not the sentence that quotes it. A command in backticks keeps its addresses."""
        addresses = sorted((address for address in self._by_address if ":" in address), key=len, reverse=True)
        if not addresses or ":" not in text:
            return text
        pattern = rf"{_IN_BACKTICKS}|(?<![\w./\]-])(?:{'|'.join(map(re.escape, addresses))})(?![\w/])"
        return re.sub(pattern, lambda found: self._by_address.get(found[0], found[0]), text)


NO_NAMES = NodeNames({})
"""Shows each node by its address."""


def verification_note(verification: Verification, names: NodeNames) -> str:
    return names.in_quoted_text(verification.note)
