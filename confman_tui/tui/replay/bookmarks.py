"""The elections and faults of a recording: where a replay can jump to, and what an export marks."""

from contextlib import suppress
from dataclasses import dataclass

import msgspec

from confman_tui.clients.shown_names import NodeNames
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.events import ElectionAdvanced, ElectionMeasured, FaultCaused
from confman_tui.tui.election_summary import election_summary_text
from confman_tui.tui.state.event_log import fault_text


@dataclass(frozen=True, slots=True)
class Bookmark:
    at: float
    label: str


class _ElectionOrigin(msgspec.Struct):
    origin: float


class _ElectionReport(msgspec.Struct):
    election: _ElectionOrigin


def election_reports(recording: RecordedEvents) -> dict[float, tuple[float, float]]:
    """Return by each election's origin the times of its first report, and of its last before another one began."""
    reports: dict[float, tuple[float, float]] = {}
    for line in recording.news_lines(ElectionAdvanced, ElectionMeasured):
        with suppress(msgspec.MsgspecError):  # it is counted when the replay reaches it
            origin = msgspec.json.decode(line.fields, type=_ElectionReport).election.origin
            first, _ = reports.setdefault(origin, (line.at, line.at))
            if origin == next(reversed(reports)):
                reports[origin] = (first, line.at)
    return reports


def bookmarks(recording: RecordedEvents, names: NodeNames) -> list[Bookmark]:
    """Return the faults and elections that began within the recording, in order."""
    faults = []
    elections = {}
    for _, event in recording.events_of(recording.news_lines(FaultCaused, ElectionAdvanced, ElectionMeasured)):
        match event:
            case FaultCaused(fault):
                faults.append(Bookmark(fault.at, fault_text(fault, names)))
            case ElectionAdvanced(election) | ElectionMeasured(election):
                elections[election.origin] = election
    marks = faults + [Bookmark(origin, election_summary_text(one, names)) for origin, one in elections.items()]
    return sorted((mark for mark in marks if recording.start <= mark.at <= recording.end), key=lambda mark: mark.at)
