"""The memory and disk space that local nodes use: one reading, and the summary of a run. Also a node's snapshot."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from itertools import pairwise

import msgspec

_MAX_READING_GAP_S = 3.0
"""Readings come every second. A shorter gap than this is a hiccup of a busy machine."""


class NodeUsage(msgspec.Struct, frozen=True):
    node: str
    memory_bytes: int | None
    """The resident memory of the node's processes; None while it has none."""
    disk_bytes: int | None
    """The space allocated to the files in the node's folder, without its log; None if the folder is gone."""
    pid: int | None = None
    """That of the node's main process, by which a restart is noticed; None if it has none, or if not recorded."""


class LoggedSnapshot(msgspec.Struct, frozen=True):
    """A snapshot that a node has finished. What its log does not tell is None."""

    node: str
    ended_at: float
    seconds: float | None = None
    size_bytes: int | None = None
    election_timeout_ms: int | None = None
    """The shortest election timeout, if the nodes logged the same one when they started."""

    @property
    def began_at(self) -> float:
        return self.ended_at - (self.seconds or 0.0)


@dataclass(frozen=True, slots=True)
class NodeResources:
    """What one node used during a run, without the warm-up; None where nothing could be read."""

    node: str
    peak_memory_bytes: int | None = None
    disk_start_bytes: int | None = None
    disk_end_bytes: int | None = None
    has_gaps: bool = False
    """Whether readings are missing, so that the peak is a lower bound."""


class UsageTotals:
    """Turns a run's readings into `NodeResources`."""

    def __init__(self) -> None:
        self._readings: dict[str, list[tuple[float, NodeUsage]]] = {}

    def add(self, at: float, usage: Iterable[NodeUsage]) -> None:
        for one in usage:
            self._readings.setdefault(one.node, []).append((at, one))

    def between(self, start: float, end: float) -> tuple[NodeResources, ...]:
        """Summarize the period. The first reading after ``end`` counts too, so that a short run has one."""
        found = []
        for node, readings in self._readings.items():
            last = next((at for at, _ in readings if at >= end), end)
            memory = [one.memory_bytes for at, one in readings if start <= at <= last and one.memory_bytes is not None]
            has_gaps = _has_gaps([at for at, _ in readings], start, end)
            resources = NodeResources(node, max(memory, default=None), has_gaps=has_gaps)
            disk = [(at, one.disk_bytes) for at, one in readings if one.disk_bytes is not None]
            found.append(replace(resources, disk_start_bytes=_at(disk, start), disk_end_bytes=_at(disk, last)))
        return tuple(found)


def _has_gaps(read_at: list[float], start: float, end: float) -> bool:
    edges = [start, *(at for at in read_at if start < at < end), end]
    return read_at[-1] < end or any(later - earlier > _MAX_READING_GAP_S for earlier, later in pairwise(edges))


def _at(readings: list[tuple[float, int]], moment: float) -> int | None:
    """Interpolate between the readings around a moment. The first reading stands for earlier moments, because it is
    taken as the load starts; a moment after the last reading, or far from any, is unknown."""
    for index, (at, value) in enumerate(readings):
        if at >= moment:
            before_at, before = readings[max(0, index - 1)]
            if min(at - moment, abs(moment - before_at)) > _MAX_READING_GAP_S:
                return None
            return round(before + (value - before) * (moment - before_at) / (at - before_at)) if index else value
    return None
