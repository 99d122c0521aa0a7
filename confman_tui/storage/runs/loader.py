"""Loads a saved run for the TUI, reports and `runs show`, skipping unreadable files."""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import get_args

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import EVENT_LOG_NAME
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.seconds_bucket import SlicedSecond
from confman_tui.results.timeline.cluster_events import ClusterEvent
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.storage.files.health_event import HealthAwareDecoder
from confman_tui.storage.files.timeline_rows import Timeline, read_timeline
from confman_tui.storage.migrations.from_events.completion import Completion
from confman_tui.storage.migrations.from_events.timeline import with_stall_and_stuck_nodes
from confman_tui.storage.runs.event_overview import LOG_START, OverviewedLog
from confman_tui.storage.runs.run_store import StoredRun

_MAX_SLICED_SECONDS = 1_000
"""The report of a longer run draws whole seconds, and so needs only the overview of the run's events."""


class _ReportedSecond(msgspec.Struct, frozen=True):
    """What a report needs of the session's event `SampleRecorded`."""

    sample: SlicedSecond


@dataclass(slots=True)
class OpenedRun:
    """A saved run with its readable results; ``problems`` has the read errors. Large files are read on demand."""

    stored: StoredRun
    result: ScenarioResult | None = None
    parent: ParentResult | None = None
    problems: tuple[str, ...] = ()
    completion: Completion = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        self.completion = Completion(self.stored.folder)

    def read_or_default[T](self, reader: Callable[[], T], default: T) -> T:
        """Call ``reader``; on a ResultsError, add its message to `problems` and return ``default``."""
        try:
            return reader()
        except ResultsError as error:
            self.problems += (str(error),)
            return default

    def read_results(self) -> None:
        """Set ``result`` and ``parent``, as far as the run has them and they can be read."""
        if (result := self.read_or_default(self.read_result, None)) is not None:
            # Damaged events are reported when they are shown.
            self.result = with_stall_and_stuck_nodes(result, OpenedRun(self.stored).run_timeline)
        self.parent = self.read_or_default(self.read_parent, None)

    def read_result(self) -> ScenarioResult | None:
        """Like `StoredRun.result`, but with what only the run's events tell. `read_parent` does the same."""
        result = self.stored.result()
        return result and self.completion.in_result(result)

    def read_parent(self) -> ParentResult | None:
        parent = self.stored.parent_result()
        return parent and parent.completed(self.completion)

    def per_second_timeline(self) -> Timeline:
        """Read the per-second metrics; empty if there are none. A series of runs has them only in its single runs."""
        path = self.stored.path_or_none("timeline.csv")
        outcome = self.result.outcome if self.result else None
        end = outcome.ended if outcome else None
        timeline = self.read_or_default(lambda: read_timeline(path, end), Timeline()) if path else Timeline()
        rows = [row for row in timeline.rows if not row.warmup]
        requests = sum(row.ok + row.failures for row in rows)
        # Fewer rows than seconds prove nothing alone: one row covers a stall.
        if outcome and requests < outcome.requests and len(rows) + timeline.skipped < outcome.ended - outcome.started:
            shown = f"the graphs show {requests:,} of {outcome.requests:,} requests"
            self.problems += (f"The timeline file is incomplete: {shown}, and the rest is missing.",)
        return timeline

    def run_timeline(self) -> RunTimeline:
        """Read what happened to the cluster from the recorded events; empty if they can't be read."""
        return self.read_or_default(self._read_events, RunTimeline())

    def _read_events(self) -> RunTimeline:
        decoder = HealthAwareDecoder(get_args(ClusterEvent), SampleRecorded=_ReportedSecond)
        events = RunTimeline()
        saved = OverviewedLog(self.stored.path(EVENT_LOG_NAME), decoder)
        last_part_end = saved.part_ends[-1]
        is_long = last_part_end.at - saved.log.header.started > _MAX_SLICED_SECONDS
        for _, event in saved.events(thinned_until=last_part_end if is_long else LOG_START):
            if not isinstance(event, _ReportedSecond):
                events.add_event(event)
                continue
            events.waits.add(event.sample)
            if len(events.sliced_seconds) < _MAX_SLICED_SECONDS:
                events.sliced_seconds.append(event.sample)
        events.windows = deque(map(self.completion.with_parts, events.windows), events.windows.maxlen)
        events.elections = [self.completion.with_events(election) for election in events.elections]
        for election in events.elections:
            events.watched.relabel(election)
        if self.stored.manifest.complete and saved.log.is_incomplete:
            self.problems += (f"{EVENT_LOG_NAME} is truncated or damaged: faults and elections may be missing.",)
        return events


def open_run(stored: StoredRun) -> OpenedRun:
    run = OpenedRun(stored)
    run.read_results()
    return run
