"""The one name by which each node is shown.

Code that words a sentence takes the node as data, and calls a `NodeNames` for its name. Only a text that exists before
it is shown goes through `NodeNames.in_quoted_text`."""

import re
from collections.abc import Iterable, Mapping
from functools import cached_property

from confman_tui.clients.node_names import full_name, node_display_name, short_names
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import in_brackets

_IN_BACKTICKS = r"`[^`]*`"


class NodeNames:
    """Calling it with a base URL or a short address returns the node's name, or else its address."""

    def __init__(self, names_by_url: Mapping[str, str]) -> None:
        self.by_url = {node: one_line(name, 60) for node, name in names_by_url.items()}

    def __call__(self, node: str | None) -> str:
        return self._by_address.get(node or "") or one_line(node_display_name(node))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, NodeNames) and self.by_url == other.by_url

    def __hash__(self) -> int:
        return hash(frozenset(self.by_url.items()))

    def __or__(self, preferred: NodeNames) -> NodeNames:
        return NodeNames(self.by_url | preferred.by_url)

    @cached_property
    def _by_address(self) -> dict[str, str]:
        try:
            ports = short_names(self.by_url)
        except ValueError:  # a saved run is untrusted
            ports = {}
        return {
            form: name for node, name in self.by_url.items() for form in (node, full_name(node), ports.get(node, node))
        }

    def listed(self, nodes: Iterable[str]) -> str:
        return ", ".join(map(self, nodes))

    def because(self, reason: str) -> str:
        """Return a reason that we did not word, such as a server's error, in brackets after a space; "" without one."""
        return in_brackets(self.in_quoted_text(reason))

    def in_quoted_text(self, text: str) -> str:
        """Return an error's message, or a text that runs are saved with, with names for the addresses in it. Pass that
        text alone, not the sentence that quotes it. A command in backticks keeps its addresses."""
        addresses = sorted((address for address in self._by_address if ":" in address), key=len, reverse=True)
        if not addresses or ":" not in text:
            return text
        # A command in backticks, which stays, or a whole address: the :6100 in "500 from :6100", but not in ":61000".
        pattern = rf"{_IN_BACKTICKS}|(?<![\w./\]-])(?:{'|'.join(map(re.escape, addresses))})(?![\w/])"
        return re.sub(pattern, lambda found: self._by_address.get(found[0], found[0]), text)


NO_NAMES = NodeNames({})
"""Shows each node by its address."""
