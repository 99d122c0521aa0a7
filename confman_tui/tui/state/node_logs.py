"""What the dashboard knows of the logs of the user's own nodes, besides their lines."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from msgspec import structs

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_members import ErrorRepeats
from confman_tui.cluster.node_logs import LoggedError, LogSource
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, EventSource, LoggedEvent, UnusualLine
from confman_tui.elections.record.ordering import CLOCKS_DIFFER_S

MAX_EVENT_LINES = 5000


@dataclass(frozen=True, slots=True)
class OwnLogsState:
    sources: tuple[LogSource, ...] = ()
    """Empty for a demo or launched cluster, or if not recorded."""
    saves_lines: bool = False
    announced: frozenset[str] = frozenset()
    """The nodes of which the event log has said that their logs are followed."""
    unsaved_events: tuple[LoggedEvent, ...] = ()
    """The latest events with their lines, which the elections lack."""
    unsaved_lines: tuple[UnusualLine, ...] = ()
    """The latest new messages with their text, which the diagnoses lack."""
    unsaved_errors: tuple[LoggedError, ...] = ()
    """The latest errors with their text, which the health findings lack."""

    def with_errors(self, errors: Sequence[LoggedError]) -> OwnLogsState:
        if not errors:
            return self
        by_pattern = {(error.node, error.pattern): error for error in (*self.unsaved_errors, *errors)}
        latest = sorted(by_pattern.values(), key=lambda error: error.last_at)
        return replace(self, unsaved_errors=tuple(latest[-MAX_EVENT_LINES:]))

    def with_message(self, finding: HealthFinding, node: str) -> HealthFinding:
        """Return a finding on this node with the text of its error, only for the dashboard."""
        if isinstance(finding, ErrorRepeats):
            for error in self.unsaved_errors:
                if (error.node, error.pattern) == (node, finding.pattern):
                    return structs.replace(finding, message=error.text)
        return finding

    def with_unsaved(self, events: Sequence[LoggedEvent], lines: Sequence[UnusualLine] = ()) -> OwnLogsState:
        if not (events or lines):
            return self
        return replace(
            self,
            unsaved_events=(*self.unsaved_events, *events)[-MAX_EVENT_LINES:],
            unsaved_lines=(*self.unsaved_lines, *lines)[-MAX_EVENT_LINES:],
        )

    def with_texts(self, diagnosis: ElectionDiagnosis) -> ElectionDiagnosis:
        """Return the diagnosis with the text of its unusual lines, only for the dashboard."""
        times = {line.at for line in diagnosis.unusual_lines}
        candidates = [line for line in self.unsaved_lines if line.at in times]
        lines: list[UnusualLine] = []
        for line in diagnosis.unusual_lines:
            matches = (known for known in candidates if replace(known, text="") == line and known not in lines)
            lines.append(next(matches, line))
        return replace(diagnosis, unusual_lines=tuple(lines))

    def with_lines(self, election: Election) -> Election:
        """Return the election with the lines of its events and its diagnosis, only for the dashboard."""
        if election.diagnosis is not None and election.diagnosis.unusual_lines:
            election = replace(election, diagnosis=self.with_texts(election.diagnosis))
        logged = [event for event in election.events if event.source is EventSource.LOG]
        if not (logged and self.unsaved_events):
            return election
        since = election.origin + logged[0].at_s - CLOCKS_DIFFER_S
        nearby = [event for event in self.unsaved_events if event.at >= since]
        events = (replace(event, line=_line_of(event, election.origin, nearby)) for event in election.events)
        return replace(election, events=tuple(events))


def _line_of(event: ElectionEvent, origin: float, candidates: Sequence[LoggedEvent]) -> str:
    """An election may have moved its event to an earlier time, and completed its term or peer."""
    if event.source is not EventSource.LOG:
        return ""
    at = origin + event.at_s
    matches = (
        logged
        for logged in candidates
        if logged.kind is event.kind
        and (logged.node, logged.in_pre_vote) == (event.node, event.in_pre_vote)
        and logged.term in (None, event.term)
        and logged.peer in (None, event.peer)
        and logged.at - logged.uncertainty_s - CLOCKS_DIFFER_S <= at <= logged.at + CLOCKS_DIFFER_S
    )
    nearest = min(matches, key=lambda logged: abs(logged.at - at), default=None)
    return "" if nearest is None else nearest.line
