"""Withholds the verdicts that a larger audit trail can explain.

Confman puts all audit events into each snapshot, and writes wait for it. So a side that began with more events has more
timeouts, longer tails and fewer writes on an unchanged build. Its p50 is hardly affected.

Example: the old suite began with 1,200 events and the new one with 6,900. Its 56 timeouts get no verdict. A trail that
only grew faster during the suite is an effect of the change, and takes no verdict away.
"""

from collections.abc import Collection, Sequence

from confman_tui.core.sizes import MB, format_size
from confman_tui.results.comparison.failed_baselines import has_failed_by_requests
from confman_tui.results.comparison.metrics import CLIENT_STALL, FAILURE_RATE, SPEED_METRIC_NAMES, THROUGHPUT
from confman_tui.results.comparison.model import (
    ComparisonNote,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    NoteRank,
    OldOrNew,
    Side,
)
from confman_tui.results.comparison.withheld import failing_side, withheld
from confman_tui.results.manifest import Manifest
from confman_tui.results.trail_sizes import TrailSize

_LARGER_BY_SHARE = 0.2
_LARGER_BY_EVENTS = 2_000
_LARGER_BY_BYTES = 2 * MB


def with_regard_to_trails(
    rows: tuple[MetricComparison, ...], old: Side, new: Side, saved: Collection[Manifest]
) -> tuple[tuple[MetricComparison, ...], list[ComparisonNote]]:
    """Return the rows and a note, if one is due. The cases:

    - One side began with a clearly larger trail. The verdicts that this can explain are withheld, and the note then
      follows the answer at once.
    - No log line tells the size of a side's trail. Nothing is withheld, but a verdict gets a note if the trail was on.
    """
    before = _usual_trail(old, saved)
    after = _usual_trail(new, saved)
    is_launched = new.manifests[0].cluster.demo
    remedy = "start each side on new nodes" if is_launched else "run `cluster.sh wipe` before each side"
    if before is None or after is None:
        was_on = any(run.audit_trail for run in (*old.manifests, *new.manifests))
        has_changed = any(row.better_side for row in rows) or failing_side(rows)
        if not (was_on and has_changed and any(run.writes_ok for run in (*old.conditions, *new.conditions))):
            return rows, []
        text = f"the audit trail was on, and no log gave its size; it slows writes as it grows, so {remedy}"
        return rows, [ComparisonNote(text, text, NoteRank.TRAIL)]

    if _is_larger(after, before):
        rows = _without_explained_verdicts(rows, "new", new)
    elif _is_larger(before, after):
        rows = _without_explained_verdicts(rows, "old", old)
    else:
        return rows, []
    events = f"{before.events:,} → {after.events:,} events"
    sizes = f"{format_size(before.snapshot_bytes)} → {format_size(after.snapshot_bytes)}"
    text = f"audit trail at the start: {events}, {sizes}; it slows writes, so {remedy}"
    has_withheld = any(row.verdict is ComparisonVerdict.TRAILS_DIFFER for row in rows)
    return rows, [ComparisonNote(text, text, NoteRank.WITHHOLDING_TRAIL if has_withheld else NoteRank.TRAIL)]


def _is_larger(trail: TrailSize, other: TrailSize) -> bool:
    def exceeds(size: int, other_size: int, at_least: int) -> bool:
        return size - other_size >= max(at_least, _LARGER_BY_SHARE * other_size)

    by_events = exceeds(trail.events, other.events, _LARGER_BY_EVENTS)
    # without any event, a snapshot has grown by its keys or its format
    return by_events or (trail.events > 0 and exceeds(trail.snapshot_bytes, other.snapshot_bytes, _LARGER_BY_BYTES))


def _usual_trail(side: Side, saved: Collection[Manifest]) -> TrailSize | None:
    """Return the middle one of the trails with which the side's suites, repeats or lone runs began."""
    by_start = {_started_with(run): run for run in side.manifests}
    known = [run for run in (*saved, *side.manifests) if run.trail_before or run.trail_after]
    trails = sorted(filter(None, (_trail_at_start(run, known) for run in by_start.values())))
    return trails[(len(trails) - 1) // 2] if trails else None


def _started_with(run: Manifest) -> str:
    return run.suite or run.group or run.id


def _trail_at_start(run: Manifest, saved: Sequence[Manifest]) -> TrailSize | None:
    """Take it from the first of the runs that were started together and saw a snapshot. If none did, take what the
    latest earlier run on the same processes has left: nothing removes an event from those."""
    together = [other for other in saved if other.trail_before and _started_with(other) == _started_with(run)]
    if together:
        return min(together, key=lambda other: other.started).trail_before
    earlier = [other for other in saved if other.trail_after and _ran_earlier_on_same_processes(other, run)]
    return max(earlier, key=lambda other: other.started).trail_after if earlier else None


def _ran_earlier_on_same_processes(other: Manifest, run: Manifest) -> bool:
    if other.started >= run.started or other.build is None or run.build is None:
        return False
    return not set(other.build.processes).isdisjoint(run.build.processes)


def _without_explained_verdicts(
    rows: Sequence[MetricComparison], larger: OldOrNew, runs: Side
) -> tuple[MetricComparison, ...]:
    """Withhold the rows in which the ``larger`` side, with these ``runs``, is the worse one."""
    has_more_failures = failing_side(rows) == larger

    def is_explained(row: MetricComparison) -> bool:
        if row.metric == FAILURE_RATE:
            return has_more_failures and not has_failed_by_requests(runs.manifests)
        if row.better_side in (None, larger):
            return False
        if row.metric == THROUGHPUT:
            return any(run.writes_ok for run in runs.conditions)
        is_latency = row.metric.unit is ComparisonUnit.MICROSECONDS
        return row.metric == CLIENT_STALL or (is_latency and row.metric.name not in SPEED_METRIC_NAMES)

    return tuple(withheld(row, ComparisonVerdict.TRAILS_DIFFER) if is_explained(row) else row for row in rows)
