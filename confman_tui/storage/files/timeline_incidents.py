"""Adds a run's write downtime and elections to its finished timeline.

Both are measured a moment after they end, and later evidence can revise a downtime. So the rows that are written
during the run can't have them yet.
"""

import csv
import io
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, pairwise
from pathlib import Path

from confman_tui.clients.node_names import node_display_name
from confman_tui.core.errors import ResultsError
from confman_tui.core.machine.atomic_file import atomic_write
from confman_tui.elections.election import Election
from confman_tui.results.disruptions import Outage
from confman_tui.results.formatting import from_iso
from confman_tui.results.timeline.run_timeline import shown_elected_at
from confman_tui.storage.files.output_folder import os_error_text


def add_incidents(path: Path, outages: Sequence[Outage], elections: Iterable[Election], load_ended: float) -> None:
    """Rewrite the file, unless it was removed. ``outages`` are in order of time. Raises ResultsError."""
    marks = [(shown_elected_at(election), election_mark(election)) for election in elections]
    marks += [(min(outage.end, load_ended), downtime_mark(outage)) for outage in outages]
    try:
        with path.open(encoding="utf-8", newline="") as source, atomic_write(path) as file:
            stream = io.TextIOWrapper(file, encoding="utf-8", newline="")
            rows = _with_incidents(csv.reader(source), deque(outages), deque(sorted(marks)), load_ended)
            csv.writer(stream).writerows(rows)
            stream.detach()
    except FileNotFoundError:
        return
    except OSError as error:
        raise ResultsError(f"{path} can't be written: {os_error_text(error)}") from error


def _with_incidents(
    rows: Iterator[list[str]], outages: deque[Outage], marks: deque[tuple[float, str]], load_ended: float
) -> Iterator[list[str]]:
    """Yield the heading and the rows. A row lasts until the next one's start, and the last until the load's end."""
    heading = next(rows)
    yield heading
    time_column, downtime_column, marks_column = map(heading.index, ("time", "without_writes", "marks"))
    timed_rows = ((from_iso(row[time_column]), row) for row in rows)
    for (start, row), (end, _) in pairwise(chain(timed_rows, [(load_ended, heading)])):
        while outages and outages[0].end <= start:
            outages.popleft()
        row[downtime_column] = "1" if outages and outages[0].start < end else "0"
        texts = [row[marks_column]]
        while marks and marks[0][0] <= end:
            texts.append(marks.popleft()[1])
        row[marks_column] = "; ".join(filter(None, texts))
        yield row


def downtime_mark(outage: Outage) -> str:
    """Return the text for the ``marks`` column, such as ``1.20 s without writes (± 0.05 s)``."""
    bound = "≥ " if outage.is_lower_bound else ""
    return f"{bound}{outage.seconds:.2f} s without writes (± {outage.uncertainty_s:.2f} s)"


def election_mark(election: Election) -> str:
    again = " again" if election.leader_stayed else ""
    term = "" if election.term_after is None else f", term {election.term_after}"
    return f"leader {node_display_name(election.new_leader)}{again}{term}"
