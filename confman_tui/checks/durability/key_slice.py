"""`KeySlice`: a batch of keys to verify. `slices` makes the batches from the log, and `node_reader` fills in what the
nodes return."""

from collections.abc import Callable, Iterable

import msgspec

from confman_tui.checks.durability.rules import KeyExpectation
from confman_tui.history.write_outcome import value_digest


class KeySlice(msgspec.Struct, frozen=True):
    """Keys of one namespace that are read together, with their expected and their read values."""

    namespace: str
    namespace_key_count: int
    """An estimate for the whole namespace, not only this slice."""
    expectations: dict[str, KeyExpectation] = msgspec.field(default_factory=dict)
    digests_by_node: dict[str, dict[str, int]] = msgspec.field(default_factory=dict)
    """What each node last returned, by node and key: the result of ``digest_of``, `NO_VALUE` for an absent key, or a
    negative number for a failed read (see `rules`)."""
    errors: dict[str, dict[str, str]] = msgspec.field(default_factory=dict)
    """The text of the latest error of each failed read, by key and node."""
    digest_of: Callable[[str], int] = value_digest
    """Reduces a value to the number that is compared: a hash or, for a compare-and-swap counter, the count itself."""

    def digests_of(self, key: str, nodes: Iterable[str]) -> dict[str, int]:
        """Return, by node, the digest of the value that each of ``nodes`` returned for the key."""
        return {node: self.digests_by_node[node][key] for node in nodes if key in self.digests_by_node.get(node, ())}

    def mismatched_keys(self, node: str) -> list[str]:
        """Return the keys for which the node returned an error, or something that the recorded writes don't allow."""
        return [
            key
            for key, digest in self.digests_by_node.get(node, {}).items()
            if self.expectations[key].violated_by(digest)
        ]
