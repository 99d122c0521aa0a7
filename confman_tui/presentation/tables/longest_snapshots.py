"""Lists the leader's longest snapshots of a run, and says how their duration changed."""

from typing import NamedTuple

from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import count, seconds, three_digits
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.model import ScenarioResult
from confman_tui.results.snapshots import NodeSnapshot

MAX_LISTED = 10
_UNKNOWN = "-"
_HEADING = ("repeat", "at", "duration", "entries", "size", "longest write")


class _Timed(NamedTuple):
    repeat: int
    seconds: float
    snapshot: NodeSnapshot


def longest_snapshots_table(result: ScenarioResult) -> Table:
    """Tabulate those of all repeats, the longest first, without the columns that nothing is known of."""
    timed = [
        _Timed(repeat, snapshot.seconds, snapshot)
        for repeat, run in enumerate(result.parts or [result], 1)
        for snapshot in (run.snapshots.times if run.snapshots else ())
        if snapshot.by_leader and snapshot.seconds is not None
    ]
    if not timed:
        return NO_TABLE
    longest = sorted(timed, key=lambda one: one.seconds, reverse=True)[:MAX_LISTED]
    rows = [_cells_of(one) for one in longest]
    notes = [_growth_text(timed[0], timed[-1])] if len(timed) > 1 else []
    table = Table(
        "The leader's longest snapshots", _HEADING, rows, notes, texts=0, optional_columns=("entries", "size")
    )
    for title, cells in zip(_HEADING, zip(*rows, strict=True), strict=True):
        if set(cells) == {_UNKNOWN}:
            table = table.without_column(title)
    return table if len(result.parts) > 1 else table.without_column("repeat")


def duration_text(duration_s: float) -> str:
    if duration_s >= 0.1:
        return seconds(duration_s)
    return f"{three_digits(1000 * duration_s)} ms" if duration_s else "< 1 ms"


def _cells_of(timed: _Timed) -> tuple[str, ...]:
    snapshot = timed.snapshot
    return (
        str(timed.repeat),
        f"{snapshot.after_s:.1f} s",
        duration_text(timed.seconds),
        _UNKNOWN if snapshot.entries is None else count(snapshot.entries),
        _UNKNOWN if snapshot.size_bytes is None else format_size(snapshot.size_bytes),
        _UNKNOWN if snapshot.longest_write_s is None else duration_text(snapshot.longest_write_s),
    )


def _growth_text(first: _Timed, last: _Timed) -> str:
    """Give both durations and sizes, and name no trend: two snapshots don't show one."""
    text = f"From the first to the last: {duration_text(first.seconds)} → {duration_text(last.seconds)}"
    if first.seconds and last.seconds:
        text += f" ({last.seconds / first.seconds:.1f}×)"
    first_size, last_size = first.snapshot.size_bytes, last.snapshot.size_bytes
    if first_size is not None and last_size is not None:
        text += f", {format_size(first_size)} → {format_size(last_size)}"
    return f"{text}."
