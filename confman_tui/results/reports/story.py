"""The course of a run for the pictures: leaders, terms, nodes, periods without writes, and what else happened."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

from confman_tui.cluster.states import STATE_WORDS, NodeState
from confman_tui.load.run_model import Cause
from confman_tui.results.account import LEADER, TERM, Change, Happening, outage_words
from confman_tui.results.files.timeline_rows import Timeline, TimelineRow
from confman_tui.results.formatting import one_line, short_node
from confman_tui.results.model import Outage

_BEFORE_S = 1.0
"""What happened this long before the first row is shown, since an outage may begin before the load."""
MOST_ROWS_DRAWN = 900
"""About the width of a picture in units; if there are more seconds, several are merged into a point."""


@dataclass(frozen=True, slots=True)
class Span:
    """A period in a lane."""

    start_s: float
    end_s: float
    kind: str
    """The CSS class for what it shows: ``node-1``, ``state-leader``, ``no-leader``, ``no-writes``."""
    label: str
    """Short text shown inside it."""
    tip: str
    """The full text."""


@dataclass(frozen=True, slots=True)
class Lane:
    """One row of periods."""

    name: str
    spans: tuple[Span, ...]


@dataclass(frozen=True, slots=True)
class Flag:
    """Something that happened at one moment."""

    at_s: float
    text: str
    kind: str
    """A `Kind`."""


@dataclass(frozen=True, slots=True)
class Story:
    """A run's seconds and events; times are in seconds from the first row."""

    origin: float
    """The first row's time, in seconds since the epoch."""
    length_s: float
    rows: tuple[TimelineRow, ...]
    """The rows to draw; for a long run, each covers several seconds."""
    row_s: float
    """Seconds covered by each row."""
    lanes: tuple[Lane, ...]
    gaps: tuple[Span, ...]
    """Periods without writes."""
    flags: tuple[Flag, ...]
    warmup_s: float


def story_of(
    timeline: Timeline, changes: Sequence[Change], outages: Sequence[Outage], happened: Sequence[Happening]
) -> Story | None:
    """None if the timeline has no rows.

    Args:
        timeline: the run's seconds.
        changes: of its leader, term and nodes, with exact times; without any, the timeline's are drawn, to the second.
        outages: its periods without writes.
        happened: its account.
    """
    rows = timeline.rows
    if not rows:
        return None
    origin = rows[0].at
    length = rows[-1].at + rows[-1].seconds - origin
    changes = changes or tuple(_by_rows(rows))
    nodes = list(dict.fromkeys(one.of for one in changes if one.of not in (LEADER, TERM)))
    lanes = [
        Lane(short_node(of), tuple(_spans([one for one in changes if one.of == of], origin, length, nodes)))
        for of in (LEADER, TERM, *nodes)
    ]
    # a repeated run's result has those of the earlier ones, too
    since = origin - _BEFORE_S
    gaps = tuple(_gap(outage, origin, length) for outage in outages if outage.start > since)
    drawn = _coarser(rows)
    return Story(
        origin=origin,
        length_s=length,
        rows=drawn,
        row_s=max(1.0, round(len(rows) / len(drawn))),
        lanes=(*lanes, *([Lane("writes", gaps)] if any(row.writes_ok for row in rows) or gaps else [])),
        gaps=gaps,
        flags=tuple(
            Flag(one.at - origin, one_line(one.text, 200), str(one.kind)) for one in happened if one.at > since
        ),
        warmup_s=sum(row.seconds for row in rows if row.warmup),
    )


def _by_rows(rows: Sequence[TimelineRow]) -> Iterator[Change]:
    """What changed from one second to the next."""
    before: Mapping[str, object] = {}
    for row in rows:
        now = {LEADER: row.leader, TERM: row.term, **row.states}
        yield from (Change(row.at, of, value) for of, value in now.items() if before.get(of, "") != value)
        before = now


def _spans(changes: Sequence[Change], origin: float, length: float, nodes: Sequence[str]) -> Iterator[Span]:
    """The periods of one lane."""
    end = Change(origin + length, "", None)
    for number, (one, after) in enumerate(pairwise([*changes, end])):
        start_s, end_s = max(one.at - origin, 0.0), min(after.at - origin, length)
        if end_s > start_s:
            yield Span(start_s, end_s, *_shown(one, number, nodes))


def _shown(change: Change, number: int, nodes: Sequence[str]) -> tuple[str, str, str]:
    """The kind, label and tip of the period that began with a change."""
    if isinstance(change.now, NodeState):
        words = STATE_WORDS[change.now]
        return f"state-{change.now}", words, f"{short_node(change.of)}: {words}"
    if change.of == TERM:
        return f"term-{number % 2}", str(change.now), f"term {change.now}"
    if change.now is None:
        return "no-leader", "", "no leader known"
    name = short_node(str(change.now))
    return node_class(name, [short_node(node) for node in nodes]), name, f"{name} leads"


def _gap(outage: Outage, origin: float, length: float) -> Span:
    start_s = outage.start - origin
    end_s = min(start_s + outage.seconds, length)
    return Span(max(start_s, 0.0), end_s, "no-writes", f"{outage.seconds:.2f} s", one_line(outage_words(outage), 200))


def node_class(name: str, nodes: Sequence[str]) -> str:
    """The CSS class of a node's colour; colours repeat after nine nodes."""
    return f"node-{nodes.index(name) % 9}" if name in nodes else "node-other"


def _coarser(rows: tuple[TimelineRow, ...]) -> tuple[TimelineRow, ...]:
    """Merge several seconds of a long run into one row: counts are added up, and of percentiles the greatest is
    kept."""
    step = -(-len(rows) // MOST_ROWS_DRAWN)
    if step == 1:
        return rows
    return tuple(_together(rows[first : first + step]) for first in range(0, len(rows), step))


def _together(rows: Sequence[TimelineRow]) -> TimelineRow:
    failed: dict[Cause, int] = {}
    for row in rows:
        for cause, count in row.failed.items():
            failed[cause] = failed.get(cause, 0) + count

    def greatest(name: str) -> int | None:
        return max((value for row in rows if (value := getattr(row, name)) is not None), default=None)

    return replace(
        rows[0],
        merged=len(rows),
        seconds=sum(row.seconds for row in rows),
        reads_ok=sum(row.reads_ok for row in rows),
        writes_ok=sum(row.writes_ok for row in rows),
        failed=failed,
        without_writes=any(row.without_writes for row in rows),
        p50_us=greatest("p50_us"),
        p95_us=greatest("p95_us"),
        p99_us=greatest("p99_us"),
        max_us=greatest("max_us"),
    )
