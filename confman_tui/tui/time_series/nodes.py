"""Keeps each node's requests per second and, as far as they are read, its memory, disk space and some log lines."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.node_log import LogLevel
from confman_tui.measurement.sample import NodeSample, SecondSample
from confman_tui.session.events import NodesSampled
from confman_tui.tui.time_series.samples import has_a_rate

MAX_READINGS = 4000
"""A little more than an hour."""
MAX_MARKS = 5000
MAX_LAST_LINES = 40
_MAX_READING_GAP_S = 35.0
"""A reading stands for the time since the one before, up to this long; a watch's recording has one every 30 s."""


class NodeStore:
    def __init__(self) -> None:
        self._readings: deque[tuple[float, tuple[NodeUsage, ...]]] = deque(maxlen=MAX_READINGS)
        self._marks: deque[NodeLogLine] = deque(maxlen=MAX_MARKS)
        self._requests: deque[tuple[float, float, dict[str, NodeSample | None]]] = deque(maxlen=MAX_READINGS)
        self._last_lines: dict[str, deque[NodeLogLine]] = {}

    @property
    def latest_usage(self) -> tuple[NodeUsage, ...]:
        return self._readings[-1][1] if self._readings else ()

    def add(self, event: NodesSampled) -> None:
        self._readings.append((event.at, event.usage))
        self.add_lines(event.lines)

    def add_lines(self, lines: Sequence[NodeLogLine]) -> None:
        self._marks.extend(line for line in lines if line.marked)
        for line in lines:
            if line.level > LogLevel.DEBUG and not line.continues:
                self._last_lines.setdefault(line.node, deque(maxlen=MAX_LAST_LINES)).append(line)

    def add_requests(self, sample: SecondSample, nodes: Iterable[str]) -> None:
        if sample.by_node is not None and has_a_rate(sample):
            self._requests.append((sample.start, sample.end, {node: sample.of_node(node) for node in nodes}))

    def requests(self, node: str, start: float, end: float) -> list[tuple[float, float, NodeSample]]:
        """Return (start, end, requests) of this period's seconds in which the node's requests are known."""
        return [
            (began, ended, requests)
            for began, ended, by_node in self._requests
            if ended > start and began < end and (requests := by_node.get(node)) is not None
        ]

    def last_lines(self, node: str) -> list[NodeLogLine]:
        """Return the first lines of the node's latest messages, without debug messages."""
        return list(self._last_lines.get(node, ()))

    def usage(self, node: str, start: float, end: float) -> Iterator[tuple[float, float, NodeUsage]]:
        """Yield (start, end, reading) for each interval between two readings of the node in this period."""
        for (before, _), (at, usage) in pairwise(self._readings):
            if at > start and before < end:
                yield from ((max(before, at - _MAX_READING_GAP_S), at, used) for used in usage if used.node == node)

    def marks(self, start: float, end: float) -> list[NodeLogLine]:
        return [line for line in self._marks if start <= line.at < end]

    def copy(self) -> NodeStore:
        clone = NodeStore()
        clone._readings, clone._marks = self._readings.copy(), self._marks.copy()
        clone._requests = self._requests.copy()
        clone._last_lines = {node: lines.copy() for node, lines in self._last_lines.items()}
        return clone
