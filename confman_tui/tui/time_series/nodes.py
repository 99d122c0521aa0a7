"""Keeps each node's requests per second and, as far as they are read, its memory, CPU use, disk space, snapshots and
some log lines."""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from copy import copy
from itertools import pairwise
from typing import NamedTuple

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.node_log import LogLevel
from confman_tui.measurement.sample import NodeSample, SecondSample
from confman_tui.session.events import NodesSampled
from confman_tui.tui.time_series.samples import has_a_rate
from confman_tui.tui.time_series.snapshots import SnapshotStore

MAX_READINGS = 4000
"""A little more than an hour."""
MAX_MARKS = 5000
MAX_LAST_LINES = 2000
_MAX_READING_GAP_S = 35.0
"""A reading stands for the time since the one before, up to this long; a watch's recording has one every 30 s."""
_MAX_CPU_GAP_S = 0.5
"""A very short reading, as at the start of a run, is not reported. The next one stands for its time too."""


class MemoryBaseline(NamedTuple):
    """What a node's process used before the first run that began in its lifetime."""

    at: float
    memory_bytes: int
    pid: int | None
    peak_bytes: int = 0
    """The most that it has used since."""


class NodeStore:
    def __init__(self) -> None:
        self._readings: deque[tuple[float, tuple[NodeUsage, ...]]] = deque(maxlen=MAX_READINGS)
        self._marks: deque[NodeLogLine] = deque(maxlen=MAX_MARKS)
        self._requests: deque[tuple[float, float, dict[str, NodeSample | None]]] = deque(maxlen=MAX_READINGS)
        self._last_lines: dict[str, deque[NodeLogLine]] = {}
        self._cpu: deque[tuple[float, float, Mapping[str, float]]] = deque(maxlen=MAX_READINGS)
        self.nodes_with_cpu: frozenset[str] = frozenset()
        self.nodes_with_memory: frozenset[str] = frozenset()
        self.memory_baselines: dict[str, MemoryBaseline] = {}
        """By node, and only of processes that still run."""
        self.snapshots = SnapshotStore()

    @property
    def latest_usage(self) -> tuple[NodeUsage, ...]:
        return self._readings[-1][1] if self._readings else ()

    def add(self, event: NodesSampled) -> None:
        self._readings.append((event.at, event.usage))
        for usage in event.usage:
            if usage.memory_bytes is not None:
                self.nodes_with_memory |= {usage.node}
            baseline = self.memory_baselines.get(usage.node)
            if baseline is None:
                continue
            if usage.memory_bytes is None or usage.pid != baseline.pid:
                del self.memory_baselines[usage.node]
            elif usage.memory_bytes > baseline.peak_bytes:
                self.memory_baselines[usage.node] = baseline._replace(peak_bytes=usage.memory_bytes)
        self.snapshots.add(event.snapshots)
        self.add_lines(event.lines)

    def add_cpu(self, start: float, end: float, cores_by_node: Mapping[str, float]) -> None:
        if self._cpu and 0 < start - self._cpu[-1][1] <= _MAX_CPU_GAP_S:
            start = self._cpu[-1][1]
        self._cpu.append((start, end, cores_by_node))
        self.nodes_with_cpu = self.nodes_with_cpu.union(cores_by_node)

    def begin_run(self) -> None:
        for usage in self.latest_usage:
            if usage.memory_bytes is not None:
                read_at, _ = self._readings[-1]
                baseline = MemoryBaseline(read_at, usage.memory_bytes, usage.pid, peak_bytes=usage.memory_bytes)
                self.memory_baselines.setdefault(usage.node, baseline)

    def memory_growth_bytes(self, node: str) -> int | None:
        """Return how much more the node's process uses than at its baseline; None without one."""
        baseline = self.memory_baselines.get(node)
        now_bytes = next((usage.memory_bytes for usage in self.latest_usage if usage.node == node), None)
        if baseline is None or now_bytes is None:
            return None
        return now_bytes - baseline.memory_bytes

    def add_lines(self, lines: Sequence[NodeLogLine]) -> None:
        self._marks.extend(line for line in lines if line.marked)
        for line in lines:
            if line.level > LogLevel.DEBUG:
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
        """Return the node's latest lines, without debug lines."""
        return list(self._last_lines.get(node, ()))

    def usage(self, node: str, start: float, end: float) -> Iterator[tuple[float, float, NodeUsage]]:
        """Yield (start, end, reading) for each interval between two readings of the node in this period."""
        for (before, _), (at, usage) in pairwise(self._readings):
            if at > start and before < end:
                yield from ((max(before, at - _MAX_READING_GAP_S), at, used) for used in usage if used.node == node)

    def cpu(self, node: str, start: float, end: float) -> Iterator[tuple[float, float, float]]:
        """Yield (start, end, cores) of the node's readings in this period."""
        for began, ended, cores_by_node in self._cpu:
            if ended > start and began < end and node in cores_by_node:
                yield began, ended, cores_by_node[node]

    def marks(self, start: float, end: float) -> list[NodeLogLine]:
        return [line for line in self._marks if start <= line.at < end]

    def copy(self) -> NodeStore:
        clone = copy(self)
        clone._readings, clone._marks = self._readings.copy(), self._marks.copy()
        clone._requests = self._requests.copy()
        clone._last_lines = {node: lines.copy() for node, lines in self._last_lines.items()}
        clone._cpu = self._cpu.copy()
        clone.memory_baselines = self.memory_baselines.copy()
        clone.snapshots = self.snapshots.copy()
        return clone
