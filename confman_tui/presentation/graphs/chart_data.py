"""Prepares a run's data for the time charts: samples, leaders, terms, node states, downtime and incidents."""

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import cycle, groupby, starmap
from math import ceil
from operator import itemgetter

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.states import STATE_TEXT, ClusterView, NodeState, NodeView
from confman_tui.core.text.cell_width import one_line
from confman_tui.history.stream_records import StreamSample
from confman_tui.presentation.graphs.gap_reasons import GapReason, Slot, gap_reasons, unpolled_periods
from confman_tui.presentation.graphs.graph import Lane, Line, Mark, Span
from confman_tui.presentation.graphs.over_time import wait_lines
from confman_tui.presentation.graphs.steps import chart_steps, step_length_s
from confman_tui.results.disruptions import Outage
from confman_tui.results.number import duration, format_number
from confman_tui.results.seconds_bucket import RequestStep
from confman_tui.results.timeline.incident_text import Incident, outage_text
from confman_tui.results.timeline.roles import Roles, Track
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.storage.files.timeline_rows import Timeline, TimelineRow, merge_rows

_INCIDENT_LOOKBACK_S = 1.0
"""Incidents up to this long before the first sample are shown, since an outage may begin before the load."""
_ROW_TIME_PRECISION_S = 0.002
_MAX_ROW_S = 2.0
"""A row lasts until the next, so a longer one means that the program stood still, or that rows are missing."""
MAX_ROWS_DRAWN = 900
"""The maximum number of samples drawn, about one per pixel. In longer runs, several seconds are merged."""


@dataclass(frozen=True, slots=True)
class TimeChartData:
    """The per-second samples and events of a run to chart. Times are in seconds from the first sample."""

    origin: float
    """The first row's time, in seconds since the epoch."""
    length_s: float
    rows: tuple[TimelineRow, ...]
    """The samples for the tooltip; for a long run, each covers several seconds."""
    steps: tuple[RequestStep, ...]
    """The requests to draw."""
    seconds_per_step: float
    lanes: tuple[Lane, ...]
    downtime_spans: tuple[Span, ...]
    incident_marks: tuple[Mark, ...]
    """The incidents, as labelled vertical lines whose `Mark.role` is an `IncidentKind`."""
    warmup_s: float
    streams: tuple[StreamSample, ...] = ()
    """The per-second samples of watch events and lease renewals."""
    name_of: NodeNames = NO_NAMES
    gap_marks: tuple[Mark, ...] = ()
    """A band for each stall, and for each other time without a successful request that is no downtime."""
    wait_lines: tuple[Line, ...] = ()
    """The age of the oldest open request, and how long failed requests waited, in ms."""


def time_chart_data(
    timeline: Timeline, events: RunTimeline, outages: Sequence[Outage], incidents: Sequence[Incident]
) -> TimeChartData | None:
    """Build the chart data from the per-second samples (``timeline``) and the recorded ``events``; None if no times
    are known. Without events, node states come from the samples."""
    rows = timeline.rows
    roles = events.roles if events.roles.nodes else _raft_roles_from_rows(rows)
    origin = rows[0].at if rows else events.watched.started_at
    end = rows[-1].end if rows else roles.known_until
    if origin is None or end is None or end <= origin:
        return None
    # a repeated run's result also has the incidents of earlier repeats
    since = origin - _INCIDENT_LOOKBACK_S
    gaps = tuple(_downtime_span(outage, origin, end, events.node_names) for outage in outages if outage.start > since)
    rows_per_step = max(1, ceil(len(rows) / MAX_ROWS_DRAWN))
    shown = _rows_to_draw(rows, rows_per_step, events)
    steps = chart_steps(shown)
    stalls = _stall_lane(events, origin, end)
    return TimeChartData(
        origin=origin,
        length_s=end - origin,
        rows=shown,
        steps=tuple(steps),
        seconds_per_step=step_length_s(shown) or rows_per_step,
        lanes=(
            *_leader_term_and_node_lanes(roles, origin, end, events.node_names),
            *_writes_lanes(rows, gaps),
            *(lane for lane in (stalls, _unobserved_lane(events, origin, end)) if lane.spans),
        ),
        downtime_spans=gaps,
        incident_marks=_incident_marks(incidents, origin, since),
        warmup_s=sum(row.seconds for row in rows if row.warmup),
        streams=tuple(events.streams),
        name_of=events.node_names,
        gap_marks=(*map(_stall_mark, stalls.spans), *_gap_marks(steps, rows, outages, events)),
        wait_lines=tuple(wait_lines(events.waits, origin, end)),
    )


def _rows_to_draw(rows: Sequence[TimelineRow], rows_per_step: int, events: RunTimeline) -> tuple[TimelineRow, ...]:
    if rows_per_step == 1:
        return tuple(_with_slices(row, events) for row in rows)
    return tuple(merge_rows(rows[at : at + rows_per_step]) for at in range(0, len(rows), rows_per_step))


def _incident_marks(incidents: Sequence[Incident], origin: float, since: float) -> tuple[Mark, ...]:
    shown = (incident for incident in incidents if incident.at > since)
    return tuple(Mark(incident.at - origin, one_line(incident.text, 200), incident.kind) for incident in shown)


def _writes_lanes(rows: Sequence[TimelineRow], downtimes: tuple[Span, ...]) -> list[Lane]:
    return [Lane("writes", downtimes)] if downtimes or any(row.writes_ok for row in rows) else []


def _stall_lane(events: RunTimeline, origin: float, end: float) -> Lane:
    spans = (
        Span(max(stall.start - origin, 0.0), min(stall.end, end) - origin, "stall", stall.text, stall.text)
        for stall in events.waits.stalls_between(origin, end)
    )
    return Lane("users", tuple(spans))


def _stall_mark(span: Span) -> Mark:
    return Mark(span.start_s, span.label, "stall", span.end_s, (span.label, "stall"))


def _unobserved_lane(events: RunTimeline, origin: float, end: float) -> Lane:
    spans = (
        Span(one.start - origin, (one.end or end) - origin, "not-observed", "not observed", one.cause_text)
        for one in events.unobserved(origin, end)
        if not one.node
    )
    return Lane("polls", tuple(spans))


def _gap_marks(
    steps: Sequence[RequestStep], rows: Sequence[TimelineRow], outages: Sequence[Outage], events: RunTimeline
) -> Iterator[Mark]:
    """Yield a band for each stretch of steps without a successful request, unless a downtime or a stall has one."""
    slots = [
        Slot(step.start, step.end, bool(step.reads_ok or step.writes_ok), (step.max_us or 0) / 1e6, step.failed)
        for step in steps
    ]
    if not slots:
        return
    waits = events.waits
    unobserved = unpolled_periods(events, slots[0].start, slots[-1].end)
    unobserved += [(row.start, row.end) for row in rows if row.seconds > _MAX_ROW_S]
    if waits.latest_open_request is None:  # without events, it is unknown whether requests were open
        unobserved += [(slot.start, slot.end) for slot in slots if not slot.causes]
    reasons = gap_reasons(slots, waits, ((outage.start, outage.end) for outage in outages), unobserved)
    for reason, same in groupby(zip(slots, reasons, strict=True), itemgetter(1)):
        stretch = [slot for slot, _ in same]
        first = stretch[0]
        last = stretch[-1]
        in_stall = reason is GapReason.STALL and waits.stalls_between(first.start, last.end)
        if reason is not None and reason is not GapReason.DOWNTIME and not in_stall:
            origin = rows[0].at
            role = reason.replace(" ", "-")
            yield Mark(first.start - origin, reason.value, role, last.end - origin, (reason.value,))


def _with_slices(row: TimelineRow, events: RunTimeline) -> TimelineRow:
    """Add the slices of the row's second, if the recorded events have them."""
    at = bisect_left(events.sliced_seconds, row.start - _ROW_TIME_PRECISION_S, key=lambda second: second.start)
    found = [one for one in events.sliced_seconds[at : at + 1] if one.start <= row.start + _ROW_TIME_PRECISION_S]
    return replace(row, slices=found[0].slices) if found else row


def _raft_roles_from_rows(rows: Sequence[TimelineRow]) -> Roles:
    roles = Roles()
    for row in rows:
        roles.update(ClusterView(row.at, tuple(starmap(NodeView, row.states.items())), row.leader, row.term))
    return roles


def _leader_term_and_node_lanes(roles: Roles, origin: float, end: float, name_of: NodeNames) -> Iterator[Lane]:
    names = [name_of(node) for node in roles.nodes]

    def lane[V](name: str, track: Track[V], shown: Callable[[V], tuple[str, str, str]]) -> Lane:
        """Build a lane, merging neighbours for which ``shown`` gives the same (kind, label, tooltip)."""
        alike = ((look, [*some]) for look, some in groupby(track.between(origin, end), lambda one: shown(one[2])))
        return Lane(name, tuple(Span(some[0][0] - origin, some[-1][1] - origin, *look) for look, some in alike))

    def leads(node: str | None) -> tuple[str, str, str]:
        name = name_of(node)
        return (f"state-{NodeState.LEADER}", name, f"{name} leads") if node else ("no-leader", "", "no leader known")

    def was(name: str, value: tuple[NodeState, int | None]) -> tuple[str, str, str]:
        return f"state-{value[0]}", STATE_TEXT[value[0]], f"{name}: {STATE_TEXT[value[0]]}"

    shades = cycle(("term-0", "term-1"))
    yield lane("leader", roles.leader, leads)
    yield lane("term", roles.term, lambda term: (next(shades), str(term), f"term {term}"))
    yield from (lane(name, track, partial(was, name)) for name, track in zip(names, roles.nodes.values(), strict=True))


def _downtime_span(outage: Outage, origin: float, end: float, name_of: NodeNames) -> Span:
    start_s = max(outage.start - origin, 0.0)
    end_s = min(outage.end, end) - origin
    return Span(
        start_s,
        end_s,
        "no-writes",
        format_number(duration(outage.seconds, unfinished=outage.is_lower_bound)),
        one_line(outage_text(outage, name_of), 200),
    )
