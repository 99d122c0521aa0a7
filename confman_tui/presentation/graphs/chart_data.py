"""Prepares a run's data for the time charts: samples, leaders, terms, node states, downtime and incidents."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import cycle, groupby, starmap
from math import ceil

from confman_tui.cluster.states import STATE_TEXT, ClusterView, NodeState, NodeView
from confman_tui.history.stream_records import StreamSample
from confman_tui.presentation.graphs.model import Mark
from confman_tui.presentation.graphs.steps import chart_steps, step_length_s
from confman_tui.results.formatting import node_display_name, one_line
from confman_tui.results.model import Outage
from confman_tui.results.number import duration, format_number
from confman_tui.results.seconds_bucket import RequestStep
from confman_tui.results.timeline.roles import Roles, Track, V
from confman_tui.results.timeline.run_timeline import Incident, NodeNamer, RunTimeline, outage_text
from confman_tui.storage.files.timeline_rows import Timeline, TimelineRow, merge_rows

_INCIDENT_LOOKBACK_S = 1.0
"""Incidents up to this long before the first sample are shown, since an outage may begin before the load."""
_ROW_TIME_PRECISION_S = 0.002
MAX_ROWS_DRAWN = 900
"""The maximum number of samples drawn, about one per pixel. In longer runs, several seconds are merged."""


@dataclass(frozen=True, slots=True)
class Span:
    """A time interval drawn as a coloured bar in a swimlane."""

    start_s: float
    end_s: float
    kind: str
    """The CSS class that selects the colour: ``node-1``, ``state-leader``, ``no-leader``, ``no-writes``."""
    label: str
    tooltip: str


@dataclass(frozen=True, slots=True)
class Lane:
    """One swimlane: a named row of time intervals, such as the states of one node."""

    name: str
    spans: tuple[Span, ...]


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
    name_of: NodeNamer = node_display_name


def time_chart_data(
    timeline: Timeline, events: RunTimeline, outages: Sequence[Outage], incidents: Sequence[Incident]
) -> TimeChartData | None:
    """Build the chart data from the per-second samples (``timeline``) and the recorded ``events``; None if no times
    are known. Without events, node states come from the samples."""
    rows = timeline.rows
    roles = events.roles if events.roles.nodes else _raft_roles_from_rows(rows)
    origin, end = (rows[0].at, rows[-1].end) if rows else (events.watched.started_at, roles.known_until)
    if origin is None or end is None or end <= origin:
        return None
    # a repeated run's result also has the incidents of earlier repeats
    since = origin - _INCIDENT_LOOKBACK_S
    gaps = tuple(_downtime_span(outage, origin, end, events.node_names) for outage in outages if outage.start > since)
    writes = [Lane("writes", gaps)] if any(row.writes_ok for row in rows) or gaps else []
    step = max(1, ceil(len(rows) / MAX_ROWS_DRAWN))
    if step == 1:
        shown = tuple(_with_slices(row, events) for row in rows)
    else:
        shown = tuple(merge_rows(rows[at : at + step]) for at in range(0, len(rows), step))
    return TimeChartData(
        origin=origin,
        length_s=end - origin,
        rows=shown,
        steps=tuple(chart_steps(shown)),
        seconds_per_step=step_length_s(shown) or step,
        lanes=(*_leader_term_and_node_lanes(roles, origin, end, events.node_names), *writes),
        downtime_spans=gaps,
        incident_marks=tuple(
            Mark(one.at - origin, one_line(one.text, 200), one.kind) for one in incidents if one.at > since
        ),
        warmup_s=sum(row.seconds for row in rows if row.warmup),
        streams=tuple(events.streams),
        name_of=events.node_names,
    )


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


def _leader_term_and_node_lanes(roles: Roles, origin: float, end: float, name_of: NodeNamer) -> Iterator[Lane]:
    names = [name_of(node) for node in roles.nodes]

    def lane(name: str, track: Track[V], shown: Callable[[V], tuple[str, str, str]]) -> Lane:
        """Build a lane, merging neighbours for which ``shown`` gives the same (kind, label, tooltip)."""
        alike = ((look, [*some]) for look, some in groupby(track.between(origin, end), lambda one: shown(one[2])))
        return Lane(name, tuple(Span(some[0][0] - origin, some[-1][1] - origin, *look) for look, some in alike))

    def leads(node: str | None) -> tuple[str, str, str]:
        name = name_of(node)
        kind = f"node-{names.index(name)}" if name in names else "node-other"
        return (kind, name, f"{name} leads") if node else ("no-leader", "", "no leader known")

    def was(name: str, value: tuple[NodeState, int | None]) -> tuple[str, str, str]:
        return f"state-{value[0]}", STATE_TEXT[value[0]], f"{name}: {STATE_TEXT[value[0]]}"

    shades = cycle(("term-0", "term-1"))
    yield lane("leader", roles.leader, leads)
    yield lane("term", roles.term, lambda term: (next(shades), str(term), f"term {term}"))
    yield from (lane(name, track, partial(was, name)) for name, track in zip(names, roles.nodes.values(), strict=True))


def _downtime_span(outage: Outage, origin: float, end: float, name_of: NodeNamer) -> Span:
    start_s, end_s = max(outage.start - origin, 0.0), min(outage.end, end) - origin
    return Span(
        start_s,
        end_s,
        "no-writes",
        format_number(duration(outage.seconds, unfinished=outage.lasting)),
        one_line(outage_text(outage, name_of), 200),
    )
