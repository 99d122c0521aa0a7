"""Reads only as much of a run's event log as is shown, with the help of its overview.

The log is written in *parts* of a minute or more. Whenever one ends, the *overview* beside it gets that part's events,
thinned out (`confman_tui.session.event_log.thinning`), and a line with the offset at which the next part begins. So the
overview up to any part's end, and the log from there on, together tell the whole run.

The overview holds nothing that the log lacks. A short run or an earlier version's has none, and a damaged one counts
only up to the damage: the rest is then read from the log.
"""

from bisect import bisect_right
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import EVENT_OVERVIEW_NAME
from confman_tui.storage.files.event_lines import PART_END_LINE, LineDecoder, RawEventLine
from confman_tui.storage.migrations.event_logs import UpgradedEventLines


class PartEnd(NamedTuple):
    """A place at which reading can change from the overview to the log."""

    at: float
    offset: int
    """Where the log goes on, in bytes."""
    overview_lines: int
    """How many lines of the overview lead up to it."""


LOG_START = PartEnd(0.0, 0, 0)


class OverviewedLog:
    def __init__(self, path: Path, decoder: LineDecoder) -> None:
        """Open the log, and read its overview. Raises ResultsError if the log is unreadable or is none."""
        self.log = UpgradedEventLines(path, decoder)
        self.overview: list[RawEventLine] = []
        self.part_ends = [LOG_START]
        with suppress(ResultsError, msgspec.MsgspecError):
            self._read_overview(UpgradedEventLines(path.with_name(EVENT_OVERVIEW_NAME), decoder))
        del self.overview[self.part_ends[-1].overview_lines :]

    def _read_overview(self, overview: UpgradedEventLines) -> None:
        if overview.header != self.log.header:
            return
        for line in overview.lines():
            if line.name != PART_END_LINE:
                self.overview.append(line)
                continue
            offset = msgspec.json.decode(line.fields, type=int)
            is_in_log = offset > self.part_ends[-1].offset and self.log.packed.is_between_members(offset)
            if overview.damaged or not is_in_log:
                return
            self.part_ends.append(PartEnd(line.at, offset, len(self.overview)))
            self.log.dropped = overview.dropped

    def part_end_before(self, at: float) -> PartEnd:
        """Return the latest one that is not later than this time, or else `LOG_START`."""
        place = bisect_right(self.part_ends, at, key=lambda end: end.at)
        return self.part_ends[max(place - 1, 0)]

    def events(self, thinned_until: PartEnd) -> Iterator[tuple[float, Any]]:
        """Yield (time, event) of the whole run: from the overview up to this place, and then from the log."""
        lines = chain(self.overview[: thinned_until.overview_lines], self.log.lines(thinned_until.offset))
        return self.log.decoded(lines)
