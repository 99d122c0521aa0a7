"""Keeps the memory and disk readings and the marked log lines of demo or launched nodes, for graphs and lanes."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from itertools import pairwise

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.session.events import NodesSampled

MAX_READINGS = 4000
"""A little more than an hour."""
MAX_MARKS = 5000
_MAX_READING_GAP_S = 35.0
"""A reading stands for the time since the one before, up to this long; a watch's recording has one every 30 s."""


class NodeStore:
    def __init__(self) -> None:
        self._readings: deque[tuple[float, tuple[NodeUsage, ...]]] = deque(maxlen=MAX_READINGS)
        self._marks: deque[NodeLogLine] = deque(maxlen=MAX_MARKS)

    @property
    def has_readings(self) -> bool:
        return bool(self._readings)

    def add(self, event: NodesSampled) -> None:
        self._readings.append((event.at, event.usage))
        self._marks.extend(line for line in event.lines if line.marked)

    def usage(self, start: float, end: float) -> Iterator[tuple[float, float, NodeUsage]]:
        """Yield (start, end, reading) for each node and each interval between two readings in this period."""
        for (before, _), (at, usage) in pairwise(self._readings):
            if at > start and before < end:
                yield from ((max(before, at - _MAX_READING_GAP_S), at, one) for one in usage)

    def marks(self, start: float, end: float) -> list[NodeLogLine]:
        return [line for line in self._marks if start <= line.at < end]

    def copy(self) -> NodeStore:
        clone = NodeStore()
        clone._readings, clone._marks = self._readings.copy(), self._marks.copy()
        return clone
