"""Short names of nodes for the user, and the table of the names that nodes use for each other."""

from collections.abc import Iterable

from confman_tui.clients.addresses import host_of, port_of

MAX_ALIASES = 64
"""Limit on the remembered aliases: a node that restarts in a container network may bring a new one each time."""


def short_names(nodes: Iterable[str]) -> dict[str, str]:
    """Map base URLs to short names: ``:6100`` if all share one host, else ``host:6100``."""
    urls = tuple(nodes)
    one_host = len({host_of(node) for node in urls}) == 1
    return {node: f":{port_of(node)}" if one_host else full_name(node) for node in urls}


def numbered_name(number: int) -> str:
    """Return the name of a node that this program starts, and of its folder. ``number`` counts from 1."""
    return f"node-{number}"


def full_name(node: str) -> str:
    """Return ``host:port``, for files, which must be understood without the list of nodes."""
    return node.split("://", 1)[-1]


class NodeAliases:
    """Maps the names that nodes use for each other (container names, tunnelled ports, IDs) to configured nodes. Polls
    fill the table, and redirects read it, so that no request or API key goes to an address that the user did not name.
    A name resolves to the node that reported it as its own, else to the node with that address, else (a guess) to the
    only node with that port. Tunnels that swap ports make that guess wrong, which delays finding the first leader by
    3 s, until `reject_guess` is called."""

    def __init__(self, nodes: Iterable[str]) -> None:
        self._nodes = frozenset(nodes)
        self.aliases: dict[str, str] = {}
        self._guessed_aliases: set[str] = set()
        self._rejected_guesses: dict[str, None] = {}
        by_port: dict[int, list[str]] = {}
        for node in self._nodes:
            by_port.setdefault(port_of(node), []).append(node)
        self._by_port = {port: found[0] for port, found in by_port.items() if len(found) == 1 < len(self._nodes)}

    def match(self, name: str | None) -> str | None:
        """Return the configured node that an ID or a normalised base URL means, or None."""
        if name is None or name in self._nodes:
            return name and self.aliases.get(name, name)
        known = self.aliases.get(name)
        if known is None and "://" in name and name not in self._rejected_guesses:
            known = self._by_port.get(port_of(name))
            if known is not None:
                self._add_alias(name, known)
                self._guessed_aliases.add(name)
        return known

    @property
    def has_swapped_addresses(self) -> bool:
        """Whether a node calls itself by the configured address of another node."""
        return not self._nodes.isdisjoint(self.aliases)

    def is_guessed(self, node: str) -> bool:
        """Return whether some name is taken to mean this node only because of its port."""
        return any(self.aliases.get(name) == node for name in self._guessed_aliases)

    def learn(self, name: str, node: str, *, confirmed: bool = False) -> None:
        """Record that ``node`` calls itself ``name``. Ignores another node's address unless ``confirmed``."""
        if name == node:
            self.aliases.pop(name, None)
        elif confirmed or name not in self._nodes:
            self._guessed_aliases.discard(name)
            self._rejected_guesses.pop(name, None)
            self._add_alias(name, node)

    def own_name(self, node: str) -> str:
        """Return the host or ID by which a node calls itself (untrusted text), or else its configured host."""
        names = [name for name, known in self.aliases.items() if known == node and name not in self._guessed_aliases]
        name = names[-1] if names else node
        return host_of(name) if "://" in name else name

    def reject_guess(self, name: str) -> None:
        """Forget an alias that was guessed from its port, and don't guess it again. Learned names stay."""
        if name in self._guessed_aliases:
            self._guessed_aliases.discard(name)
            del self.aliases[name]
            self._rejected_guesses[name] = None
            if len(self._rejected_guesses) > MAX_ALIASES:
                del self._rejected_guesses[next(iter(self._rejected_guesses))]

    def _add_alias(self, name: str, node: str) -> None:
        self.aliases[name] = node
        if len(self.aliases) > MAX_ALIASES:
            oldest = next(iter(self.aliases))
            del self.aliases[oldest]
            self._guessed_aliases.discard(oldest)


def node_display_name(node: str | None) -> str:
    return "-" if node is None else full_name(node)
