"""Measures how long each node did not serve reads while another node did. Pure: times are arguments.

The evidence comes from register reads and polls. A node serves nothing if it refuses connections, or is silent for a
reader's timeout. Only reads show whether a node that responds to polls serves reads too.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from confman_tui.cluster.states import Poll, PollKind
from confman_tui.history.operation import Operation

Stretch = tuple[float, float]


class Basis(StrEnum):
    """The evidence for how a node served reads."""

    READS = "reads and polls"
    POLLS = "polls"


@dataclass(frozen=True, slots=True)
class NodeAvailability:
    """How one node served reads in a run."""

    node: str
    unserved_s: float
    """How long the node refused or ignored reads while another node served them."""
    times: int
    """The number of separate periods in `unserved_s`."""
    basis: Basis
    reads_failed: int = 0
    """The load's own reads that failed on this node, whatever the other nodes did."""


@dataclass(slots=True)
class _Asker:
    """Tracks the periods in which one client's consecutive requests to a node failed."""

    failing_since: float | None = None
    refused: bool = False
    """Whether any failure of the current period was an error rather than a timeout."""
    stretches: list[Stretch] = field(default_factory=list)

    def failed(self, sent: float, *, refused: bool) -> None:
        if self.failing_since is None:
            self.failing_since, self.refused = sent, False
        self.refused = self.refused or refused

    def served(self, answered: float, patience_s: float) -> None:
        self.stretches.extend(self._open(answered, patience_s))
        self.failing_since = None

    def until(self, end: float, patience_s: float) -> list[Stretch]:
        return [*self.stretches, *self._open(end, patience_s)]

    def _open(self, end: float, patience_s: float) -> list[Stretch]:
        since = self.failing_since
        return [(since, end)] if since is not None and (self.refused or end - since >= patience_s) else []


class ReadAvailability:
    """Collects the results of a run's reads and polls. All methods belong to one thread."""

    def __init__(self, nodes: Sequence[str], patience_s: float) -> None:
        self._nodes = tuple(nodes)
        self._patience_s = patience_s
        self._polls: dict[str, _Asker] = defaultdict(_Asker)
        self._readers: dict[str, dict[int, _Asker]] = defaultdict(lambda: defaultdict(_Asker))

    def polled(self, poll: Poll) -> None:
        if poll.kind is PollKind.ANSWER:
            self._polls[poll.node].served(poll.answered, self._patience_s)
        else:
            self._polls[poll.node].failed(poll.sent, refused=poll.kind is not PollKind.TIMEOUT)

    def read(self, read: Operation) -> None:
        reader = self._readers[read.node][read.client]
        if not read.ok:
            reader.failed(read.start, refused=True)
        else:
            reader.served(read.end, 0.0)

    def between(self, start: float, end: float, basis: Basis) -> tuple[NodeAvailability, ...]:
        """Return each node's availability in a period. Pass `Basis.READS` if all nodes' registers were read
        throughout."""
        without = {node: _joined(self._unserved(node, end), start, end) for node in self._nodes}
        nowhere = [(start, end)]
        for stretches in without.values():
            nowhere = _common(nowhere, stretches)
        found = []
        for node, stretches in without.items():
            alone = _length(stretches) - _length(_common(stretches, nowhere))
            times = sum(_length([one]) - _length(_common([one], nowhere)) > 0 for one in stretches)
            found.append(NodeAvailability(node, max(0.0, alone), times, basis))
        return tuple(found)

    def _unserved(self, node: str, end: float) -> list[Stretch]:
        met = [one for reader in self._readers[node].values() for one in reader.until(end, 0.0)]
        return [*met, *self._polls[node].until(end, self._patience_s)]


def _joined(stretches: Iterable[Stretch], start: float, end: float) -> list[Stretch]:
    joined: list[Stretch] = []
    for since, until in sorted((max(since, start), min(until, end)) for since, until in stretches):
        if until <= since:
            continue
        if joined and since <= joined[-1][1]:
            joined[-1] = (joined[-1][0], max(until, joined[-1][1]))
        else:
            joined.append((since, until))
    return joined


def _common(some: Iterable[Stretch], others: Sequence[Stretch]) -> list[Stretch]:
    pairs = ((max(a, c), min(b, d)) for a, b in some for c, d in others)
    return [(since, until) for since, until in pairs if since < until]


def _length(stretches: Iterable[Stretch]) -> float:
    return sum(until - since for since, until in stretches)
