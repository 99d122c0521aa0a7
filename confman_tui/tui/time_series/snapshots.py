"""Keeps the latest snapshots of each node, and the count and the longest of all."""

from collections import Counter, deque
from collections.abc import Iterable

from confman_tui.cluster.node_usage import LoggedSnapshot

MAX_SNAPSHOTS_PER_NODE = 2000
"""Ten minutes of three a second."""


class SnapshotStore:
    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()
        self.longest: dict[str, LoggedSnapshot] = {}
        """By node, of the snapshots whose duration is known."""
        self._latest: dict[str, deque[LoggedSnapshot]] = {}

    def add(self, snapshots: Iterable[LoggedSnapshot]) -> None:
        for snapshot in snapshots:
            node = snapshot.node
            self.counts[node] += 1
            self._latest.setdefault(node, deque(maxlen=MAX_SNAPSHOTS_PER_NODE)).append(snapshot)
            longest = self.longest.get(node)
            if snapshot.seconds is not None and (longest is None or snapshot.seconds > (longest.seconds or 0.0)):
                self.longest[node] = snapshot

    def between(self, node: str, start: float, end: float) -> list[LoggedSnapshot]:
        snapshots = self._latest.get(node, ())
        return [snapshot for snapshot in snapshots if snapshot.ended_at >= start and snapshot.began_at < end]

    def copy(self) -> SnapshotStore:
        clone = SnapshotStore()
        clone.counts = self.counts.copy()
        clone.longest = self.longest.copy()
        clone._latest = {node: snapshots.copy() for node, snapshots in self._latest.items()}
        return clone
