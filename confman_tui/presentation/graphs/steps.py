"""Divides a saved run's requests into the steps that a report draws: tenths of a second where these are known."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby

from confman_tui.measurement.failure_causes import Cause
from confman_tui.measurement.sample import SLICES_PER_S
from confman_tui.results.seconds_bucket import RequestStep, SecondsBucket

MAX_STEPS = 1_000
"""About one per pixel."""
_SLICE_S = 1 / SLICES_PER_S
_FINE_STEPS_S = (0.1, 0.2, 0.5)


def step_length_s(buckets: Sequence[SecondsBucket]) -> float | None:
    """Return the shortest step that fits the chart; None if the buckets must be drawn as they are."""
    if not any(bucket.slices for bucket in buckets):
        return None
    length_s = buckets[-1].end - buckets[0].start
    return next((step_s for step_s in _FINE_STEPS_S if length_s / step_s <= MAX_STEPS), None)


def chart_steps(buckets: Sequence[SecondsBucket]) -> list[RequestStep]:
    """Return steps that cover the buckets. A fragment of a step, as at a run's end, joins its neighbour: a few requests
    in a few milliseconds are no rate."""
    step_s = step_length_s(buckets)
    if step_s is None:
        steps = [step for bucket in buckets for step in bucket.steps(fine=False)]
    else:
        fine = _slices_and_gaps(buckets)
        steps = [_merged([*same]) for _, same in groupby(fine, lambda one: (one.start + one.end) / 2 // step_s)]
    shortest_s, joined = 0.9 * (step_s or 0.5), list[RequestStep]()
    for step in steps:
        if joined and min(step.end - step.start, joined[-1].end - joined[-1].start) < shortest_s:
            joined[-1] = _merged((joined[-1], step))
        else:
            joined.append(step)
    return joined


def _slices_and_gaps(buckets: Sequence[SecondsBucket]) -> Iterator[RequestStep]:
    """Yield the slices in order of time, and empty steps for the times in which no request ended. A late worker's
    slices are in a later bucket than their time."""
    at, last = buckets[0].start, buckets[-1].end
    slices = [step for bucket in buckets if bucket.ok or bucket.failed for step in bucket.steps(fine=True)]
    for step in (*sorted(slices, key=lambda one: one.start), _empty_step(last, last)):
        while at < step.start - 1e-3:
            end = min((round(at * SLICES_PER_S, 2) // 1 + 1) * _SLICE_S, step.start)
            yield _empty_step(at, end)
            at = end
        if step.start < step.end:
            yield step
            at = max(at, step.end)


def _empty_step(start: float, end: float) -> RequestStep:
    return RequestStep(start, end, 0, 0, {}, **RequestStep.no_percentiles())


def _merged(steps: Sequence[RequestStep]) -> RequestStep:
    end = max(step.end for step in steps)
    failed = sum((Counter(step.failed) for step in steps), Counter[Cause]())
    counts = sum(step.reads_ok for step in steps), sum(step.writes_ok for step in steps), failed
    return RequestStep(steps[0].start, end, *counts, **RequestStep.highest_percentiles(steps))
