"""The events of a saved run, for a replay. Only the overview and the log's last part are read at first."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from itertools import dropwhile, islice, takewhile
from operator import attrgetter
from pathlib import Path

from confman_tui.core.errors import ResultsError
from confman_tui.results.timeline.observed_events import WindowClosed, WindowRevised
from confman_tui.session.event_log.event_codec import EventCodec
from confman_tui.session.events import (
    ElectionAdvanced,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FeatureEvent,
    RunAmended,
    ScenarioEnded,
    ScenarioStarted,
)
from confman_tui.storage.files.event_lines import RawEventLine, saved_name
from confman_tui.storage.migrations.from_events.completion import Completion
from confman_tui.storage.runs.event_overview import OverviewedLog, PartEnd

MAX_EVENT_GAP_S = 86_400.0
"""A longer gap between two events means that a timestamp is damaged."""


class RecordedEvents:
    """Lines are decoded on demand, because most are needed only briefly."""

    def __init__(self, path: Path) -> None:
        """Raises ResultsError if the file is unreadable or has no events."""
        self._saved = OverviewedLog(path, EventCodec())
        self._log = self._saved.log
        self._completion = Completion(path.parent)
        self._read_error = ""
        self.overview = self._saved.overview
        self._last_part_end = self._saved.part_ends[-1]
        self._last_lines = self._read_last_lines()
        """The lines that the overview does not cover: all, if there is none."""
        lines = self.overview + self._last_lines
        if not lines:
            raise ResultsError(f"{path} holds no event")
        self.end = max(lines[-1].at, self._last_part_end.at)
        """The time of the last event, in seconds since the epoch."""
        self.start = min(max(lines[0].at, self._log.header.started), self.end)
        """When the run began; earlier events describe the state at that moment."""
        self.is_of_series = len(self.news_lines(ScenarioStarted)) > 1
        """Whether this is the recording of a whole series or search, and not that of one of its steps."""

    def _read_last_lines(self) -> list[RawEventLine]:
        lines: list[RawEventLine] = []
        for line in self._log.lines(self._last_part_end.offset):
            if lines and line.at - lines[-1].at > MAX_EVENT_GAP_S:
                self._log.count_damage(line.identity)
            else:
                lines.append(line)
        return lines

    @property
    def duration_s(self) -> float:
        return self.end - self.start

    @property
    def skipped_events_text(self) -> str:
        """A message about the events that were skipped so far, or ""."""
        return self._read_error or self._log.skipped_parts_warning

    def news_lines(self, *kinds: type[Event]) -> list[RawEventLine]:
        """Return the whole run's lines of these events, which must be news to the overview."""
        names = {saved_name(kind) for kind in kinds}
        return [line for line in (*self.overview, *self._last_lines) if line.name in names]

    def part_end_before(self, at: float) -> PartEnd:
        return self._saved.part_end_before(at)

    def lines_beyond(self, part_end: PartEnd, seconds: float) -> list[RawEventLine]:
        """Return the lines of the part that follows this place, and those of so many seconds more."""
        if part_end == self._last_part_end:
            return self._last_lines
        next_end = self._saved.part_ends[self._saved.part_ends.index(part_end) + 1]
        return list(takewhile(lambda line: line.at <= next_end.at + seconds, self._lines_from(part_end)))

    def lines_after(self, at: float) -> Iterator[RawEventLine]:
        """Yield the lines that are later than this time, and read each part only when it is reached."""
        part_end = self.part_end_before(at)
        if part_end == self._last_part_end:
            return islice(self._last_lines, bisect_right(self._last_lines, at, key=attrgetter("at")), None)
        return dropwhile(lambda line: line.at <= at, self._lines_from(part_end))

    def _lines_from(self, part_end: PartEnd) -> Iterator[RawEventLine]:
        try:
            yield from takewhile(lambda line: line.at <= self.end, self._log.lines(part_end.offset))
        except ResultsError as error:
            self._read_error = str(error)

    def events_of(self, lines: Iterable[RawEventLine]) -> Iterator[tuple[float, Event]]:
        """Yield (time, event) for those lines that are readable."""
        for at, event in self._log.decoded(lines):
            yield at, self._completed(event, at)

    def _completed(self, event: Event, at: float) -> Event:
        match event:
            case ElectionAdvanced(election):
                return replace(event, election=self._completion.with_events(election, at))
            case ElectionMeasured(election) | ElectionEventsAdded(election):
                return replace(event, election=self._completion.with_events(election))
            case WindowClosed(window) | WindowRevised(window):
                return replace(event, window=self._completion.with_parts(window))
            case ScenarioEnded(result) | RunAmended(result):
                return replace(event, result=self._completion.in_result(result))
            case FeatureEvent():
                return event.completed(self._completion)
        return event

    @contextmanager
    def skipping_if_impossible(self, at: float, event: Event) -> Iterator[None]:
        """Count the event as damaged if applying it within this context fails."""
        try:
            yield
        except Exception:  # the file may contain anything, and impossible events can raise any error
            self._log.count_damage((at, type(event).__name__))
