"""Reads ``_timeline.csv``: load metrics and the cluster's state for each second."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import islice, pairwise
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.clients.failure_causes import Cause
from confman_tui.cluster.states import NodeState
from confman_tui.core.errors import Reason, ResultsError
from confman_tui.core.limits import TIMELINE
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.encoding import NotUtf8Error
from confman_tui.results.formatting import from_iso
from confman_tui.results.seconds_bucket import SecondsBucket
from confman_tui.storage.files.csv_tables import Row, read_table
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, read_file

MAX_ROWS = 200_000
"""The row limit, which covers more than two days. Later rows are not read."""
_MAX_NUMBER = 10**15
_REQUIRED_COLUMNS = ("time", "ok", "p99_us")
_CAUSES_BY_COLUMN = {f"failed_{cause}": cause for cause in Cause}
_OPTIONAL_COLUMNS = (
    *("users", "reads_ok", "writes_ok", "warmup", *_CAUSES_BY_COLUMN),
    *("p50_us", "p95_us", "max_us", "leader", "term", "without_writes", "marks", "rate"),
)
_STATE_COLUMN_PREFIX = "state "
_MAX_GAP_BETWEEN_ROWS_S = 3600.0


@dataclass(frozen=True, slots=True, kw_only=True)
class TimelineRow(SecondsBucket):
    """One row (normally a second) of a saved run's timeline: the load metrics and the cluster's state."""

    users: int
    leader: str | None
    """The leader's base URL; None if no leader was known."""
    term: int | None
    has_write_downtime: bool
    marks: tuple[str, ...]
    """A text for each fault, election or other incident in this second."""
    warmup: bool
    rate: float | None
    """The target rate in requests per second; None in a closed loop."""
    states: Mapping[str, NodeState]
    """Each node's state, by its address (``127.0.0.1:6100``)."""

    @property
    def at(self) -> float:
        return self.start


def merge_rows(rows: Sequence[TimelineRow]) -> TimelineRow:
    """Merge consecutive rows into one, which has the cluster's state of the first."""
    return replace(TimelineRow.merged_with(*rows), has_write_downtime=any(row.has_write_downtime for row in rows))


class Timeline(msgspec.Struct, frozen=True):
    """The readable rows of a run's timeline file; ``skipped`` counts the invalid and out-of-order rows."""

    rows: tuple[TimelineRow, ...] = ()
    skipped: int = 0


def read_timeline(path: Path, end: float | None = None) -> Timeline:
    """Read a timeline, whose last row ends at ``end`` (epoch seconds) or lasts 1 s. Raises ResultsError."""
    data = read_file(path, TIMELINE)
    try:
        return _parse_timeline(read_table(data, _REQUIRED_COLUMNS, _OPTIONAL_COLUMNS, _is_state_column), end)
    except NotUtf8Error as error:
        raise ResultsError(f"{path} {error}") from error
    except ValueError as error:
        raise ResultsError(f"{path} is not a confman-tui timeline: it {error}") from error


def _is_state_column(name: str) -> bool:
    return name.lower().startswith(_STATE_COLUMN_PREFIX)


def _parse_timeline(table: Iterable[Row], end: float | None) -> Timeline:
    """A row lasts until the next one's start."""
    starts: list[float] = []
    fields_of_rows = []
    skipped = 0
    state_columns: tuple[str, ...] = ()
    for cells in islice(table, MAX_ROWS):
        state_columns = state_columns or tuple(filter(_is_state_column, cells))
        try:
            start = from_iso(cells["time"] or "")
            fields = _row_fields(cells, state_columns)
        except INVALID_DOCUMENT_ERRORS:
            skipped += 1
            continue
        if starts and not 0 < start - starts[-1] < _MAX_GAP_BETWEEN_ROWS_S:
            skipped += 1
            continue
        starts.append(start)
        fields_of_rows.append(fields)
    if not starts:
        return Timeline((), skipped)
    last_end = end if end is not None and 0 < end - starts[-1] < 2.0 else starts[-1] + 1.0
    periods = pairwise([*starts, last_end])
    rows = (TimelineRow(*period, **fields) for period, fields in zip(periods, fields_of_rows, strict=True))
    return Timeline(tuple(rows), skipped)


def _row_fields(cells: Row, state_columns: tuple[str, ...]) -> dict[str, Any]:
    """Return the fields of a `TimelineRow` but its times. Raises ValueError for a damaged line.

    An empty cell and a missing column are no damage: a second without a success has no percentiles, and only three
    columns are required. But a line with fewer cells than the heading was cut off, and its last number may lack digits.
    """
    if None in cells.values():
        raise ValueError("a line that was cut off")

    def number(name: str) -> int | None:
        return _count(cells.get(name))

    marks = filter(None, (cells.get("marks") or "").split("; "))
    rate = float(cells.get("rate") or 0.0)
    writes_ok = number("writes_ok") or 0
    return {
        "ok": (number("reads_ok") or 0) + writes_ok,
        "writes_ok": writes_ok,
        "failed": _failures(tuple(map(cells.get, _CAUSES_BY_COLUMN))),
        **TimelineRow.percentiles_named(number),
        "users": number("users") or 0,
        "leader": _leader(cells.get("leader")),
        "term": number("term"),
        "has_write_downtime": cells.get("without_writes") == "1",
        "marks": tuple(one_line(mark.removeprefix(f"{Reason.GENERATOR_BOUND}: ")) for mark in marks),
        "warmup": cells.get("warmup") == "1",
        "rate": rate if 0 < rate < _MAX_NUMBER else None,
        "states": _states(state_columns, tuple(map(cells.get, state_columns))),
    }


def _count(text: str | None) -> int | None:
    if not text:
        return None
    value = int(text)
    if not 0 <= value <= _MAX_NUMBER:
        raise ValueError("no count")
    return value


# Most rows have the same failures, leader and states as the row before.


@lru_cache
def _failures(cells: tuple[str | None, ...]) -> Mapping[Cause, int]:
    counts = zip(_CAUSES_BY_COLUMN.values(), map(_count, cells), strict=True)
    return {cause: count for cause, count in counts if count}


@lru_cache
def _leader(cell: str | None) -> str | None:
    return one_line(cell or "", 120) or None


@lru_cache
def _states(columns: tuple[str, ...], cells: tuple[str | None, ...]) -> Mapping[str, NodeState]:
    return {
        one_line(column[len(_STATE_COLUMN_PREFIX) :], 60): NodeState(text.lower())
        for column, text in zip(columns, cells, strict=True)
        if text
    }
