"""Says why a graph of requests has nothing to draw at some time, for the dashboard and for reports alike."""

import math
from bisect import bisect_left
from collections.abc import Collection, Iterable, Sequence
from enum import StrEnum
from typing import NamedTuple

from confman_tui.clients.failure_causes import LOCAL_CAUSES, NOT_THE_CLUSTERS_CAUSES, Cause
from confman_tui.cluster.unobserved import Blindness
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.timeline.waits import Period, WaitLog


class GapReason(StrEnum):
    """The values are what legends and labels say."""

    DOWNTIME = "downtime"
    STALL = "stall"
    """Users waited for a successful request."""
    NO_LOAD = "no load"
    """No request was open, as between runs or in think time, or the requests never got to the cluster's data."""
    NOT_OBSERVED = "not observed"


class Slot(NamedTuple):
    """A column or step of a graph, with the requests that ended in it. Times are epoch seconds."""

    start: float
    end: float
    succeeded: bool = False
    slowest_s: float = 0.0
    """The latency of the slowest successful request."""
    causes: Collection[Cause] = ()
    """Why requests failed."""


def gap_reasons(
    slots: Sequence[Slot], waits: WaitLog, downtimes: Iterable[Period], unobserved: Iterable[Period]
) -> list[GapReason | None]:
    """Return the reason for each slot without a successful request, and None for the others. ``unobserved`` adds to the
    periods that ``waits`` has."""
    if not slots:
        return []
    start, end = slots[0].start, slots[-1].end
    failed = ((one.at - one.waited_ms / 1000, one.at) for one in waits.failures_between(start, math.inf))
    waited = [(slot.start - slot.slowest_s, slot.start) for slot in slots if slot.slowest_s > slot.end - slot.start]
    waited += (*failed, *filter(None, [waits.latest_open_request]))
    waited += ((stall.start, stall.end) for stall in waits.stalls_between(start, end))
    reasons: list[GapReason | None] = [None if slot.succeeded else _reason_by_failures(slot) for slot in slots]
    middles = [(slot.start + slot.end) / 2 for slot in slots]
    # a later reason replaces an earlier one
    for reason, periods in (
        (GapReason.STALL, waited),
        (GapReason.NOT_OBSERVED, (*waits.unobserved, *unobserved)),
        (GapReason.DOWNTIME, downtimes),
    ):
        for since, until in periods:
            for index in range(bisect_left(middles, since), bisect_left(middles, until)):
                reasons[index] = reasons[index] and reason
    return reasons


def unpolled_periods(timeline: RunTimeline, start: float, end: float) -> list[Period]:
    """Return when this program was suspended or stalled, so that what it last saw says nothing."""
    intervals = timeline.unobserved(start, end)
    return [(one.start, one.end or end) for one in intervals if one.cause is Blindness.NOT_POLLED]


def _reason_by_failures(slot: Slot) -> GapReason:
    by_cluster = (cause not in LOCAL_CAUSES and cause not in NOT_THE_CLUSTERS_CAUSES for cause in slot.causes)
    return GapReason.STALL if any(by_cluster) else GapReason.NO_LOAD
