"""Divides a saved run's requests into the steps that a report draws: tenths of a second where these are known.

A run is saved in *buckets* of a second or more. A bucket may also have *slices*: its requests by tenth of a second,
without the tenths in which none ended. A *step* is the period that a graph draws as one level. It is made of one, two
or five slices if the run is short enough for that, and is otherwise a whole bucket.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby

from confman_tui.clients.failure_causes import Cause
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
    for step_s in _FINE_STEPS_S:
        if length_s / step_s <= MAX_STEPS:
            return step_s
    return None


def chart_steps(buckets: Sequence[SecondsBucket]) -> list[RequestStep]:
    """Return steps that cover the buckets."""
    step_s = step_length_s(buckets)
    steps: list[RequestStep] = []
    if step_s is None:
        for bucket in buckets:
            steps += bucket.steps(fine=False)
        return _without_fragments(steps, shortest_s=0.9 * 0.5)

    def step_number(piece: RequestStep) -> float:
        middle = (piece.start + piece.end) / 2
        return middle // step_s

    for _, pieces in groupby(_slices_and_gaps(buckets), step_number):
        steps.append(_merged(list(pieces)))
    return _without_fragments(steps, shortest_s=0.9 * step_s)


def _without_fragments(steps: Sequence[RequestStep], shortest_s: float) -> list[RequestStep]:
    """Join each step that is shorter than ``shortest_s`` to its neighbour. Such a fragment occurs at a run's end, and
    its few requests in a few milliseconds would give a misleading rate."""
    joined: list[RequestStep] = []
    for step in steps:
        if joined and min(_length_s(step), _length_s(joined[-1])) < shortest_s:
            joined[-1] = _merged((joined[-1], step))
        else:
            joined.append(step)
    return joined


def _length_s(step: RequestStep) -> float:
    return step.end - step.start


def _slices_and_gaps(buckets: Sequence[SecondsBucket]) -> Iterator[RequestStep]:
    """Yield the slices in order of time, and empty steps for the times in which no request ended."""
    slices: list[RequestStep] = []
    for bucket in buckets:
        if bucket.ok or bucket.failed:
            slices += bucket.steps(fine=True)
    # if a worker process reported late, its slices are stored in a later bucket than the one of their time
    slices.sort(key=lambda step: step.start)
    run_end = buckets[-1].end
    # This sentinel makes the loop fill the gap up to the run's end. It has no length, so it is not yielded itself.
    slices.append(_empty_step(run_end, run_end))

    covered_until = buckets[0].start
    for step in slices:
        while covered_until < step.start - 1e-3:
            gap_end = min(_next_slice_start(covered_until), step.start)
            yield _empty_step(covered_until, gap_end)
            covered_until = gap_end
        if step.start < step.end:
            yield step
            covered_until = max(covered_until, step.end)


def _next_slice_start(at: float) -> float:
    # rounded first, since a slice's start can be just below its exact time as a float
    slice_number = round(at * SLICES_PER_S, 2) // 1
    return (slice_number + 1) * _SLICE_S


def _empty_step(start: float, end: float) -> RequestStep:
    return RequestStep(start, end, 0, 0, {}, **RequestStep.no_percentiles())


def _merged(steps: Sequence[RequestStep]) -> RequestStep:
    failed: Counter[Cause] = Counter()
    for step in steps:
        failed += Counter(step.failed)
    return RequestStep(
        start=steps[0].start,
        end=max(step.end for step in steps),
        reads_ok=sum(step.reads_ok for step in steps),
        writes_ok=sum(step.writes_ok for step in steps),
        failed=failed,
        **RequestStep.highest_percentiles(steps),
    )
