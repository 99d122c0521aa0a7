"""`ViolatingKey`: what the read-back hands over of a key that is wrong."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from confman_tui.history.operation import Operation
from confman_tui.history.write_verdict import Breach


@dataclass(frozen=True, slots=True)
class ViolatingKey:
    breach: Breach
    write: Operation
    """The key's last acknowledged write, or else its last one."""
    allowed: Collection[int]
    """The digests that a node may have."""
    nodes: Sequence[str]
    """All configured nodes, also those that were not read."""
    wrong_nodes: tuple[str, ...]
    lagging_nodes: Collection[str]
    digests: Mapping[str, int]
    """Each node's last response; negative for an error."""
    errors: Mapping[str, str]
    """The text of each node's error."""
