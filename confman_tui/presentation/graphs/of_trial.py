"""Builds the graphs of a hunt's running trial, with its faults and elections marked."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from math import ceil

from confman_tui.cluster.elections import Fault
from confman_tui.load.run_model import SecondSample
from confman_tui.presentation.graphs.graph import Axis, AxisUnit, Graph, Line, Mark, Point
from confman_tui.settings.faults.kinds import ALL_FAULTS

_AXIS_STEP_S = 10
_MIN_SAMPLE_S = 0.5
"""A run's last sample may be too short to give a rate."""


@dataclass(frozen=True, slots=True)
class TrialLoad:
    """What a trial has measured so far. Times are in epoch seconds."""

    began: float = 0.0
    seconds: tuple[SecondSample, ...] = ()
    faults: tuple[Fault, ...] = ()
    elected_at: Mapping[float, float] = field(default_factory=dict)
    """When each election had a winner, by the time of its start."""


def trial_graphs(load: TrialLoad) -> list[Graph]:
    seconds = [second for second in load.seconds if second.end - second.start >= _MIN_SAMPLE_S]
    marks = _marks(load)
    latest_s = max([1.0, *(second.end - load.began for second in seconds), *(mark.x for mark in marks)])
    x = Axis(0.0, _AXIS_STEP_S * ceil(latest_s / _AXIS_STEP_S), unit=AxisUnit.SECONDS)
    succeeded: list[Point] = []
    failed: list[Point] = []
    latencies: list[Point | None] = []
    for second in seconds:
        at, length_s = second.end - load.began, second.end - second.start
        succeeded.append((at, second.ok / length_s))
        failed.append((at, second.failures / length_s))
        latencies.append(None if second.p99_us is None else (at, second.p99_us / 1000))
    rates = Axis.up_to(max((rate for _, rate in (*succeeded, *failed)), default=1), 2, AxisUnit.PER_SECOND)
    times = Axis.log_covering([point[1] for point in latencies if point is not None])
    return [
        Graph("Throughput", "", x, rates, (Line("ok", "ok", succeeded), Line("alarm", "failed", failed)), marks),
        Graph("Latency", "", x, times, (Line("p99", "p99", latencies),), marks),
    ]


def _marks(load: TrialLoad) -> tuple[Mark, ...]:
    # A power cut is a fault for each node, and gets one mark.
    faults = {(round(fault.at - load.began, 1), fault.kind) for fault in load.faults}
    marks = [Mark(at, str(kind), "warn" if kind in ALL_FAULTS else "dim") for at, kind in faults]
    marks += [Mark(at - load.began, "★", "leader") for at in load.elected_at.values()]
    return tuple(sorted(marks, key=lambda mark: (mark.x, mark.text)))
