"""Keeps the events and diagnoses of a live session's elections up to date, since logs and metrics can arrive after an
election.

An election's *events* are the steps of its timeline, and its *diagnosis* names the possible causes, from the
*evidence*: polls, metrics and logs. A write downtime of over 2 s that no election explains gets a diagnosis too. Both
are refreshed for a while; then their evidence is final, and is emitted once to be saved. An election is identified by
its ``origin``, the time from which its steps are measured, and a downtime by its start.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from confman_tui.cluster.downtime.part_lists import main_reason
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.election import Election
from confman_tui.elections.events import EventSource
from confman_tui.elections.evidence.recorded import EVIDENCE_DEADLINE_S, RecordedEvidence
from confman_tui.elections.record.downtime import DIAGNOSED_DOWNTIME_S, election_behind
from confman_tui.elections.record.own_events import LATE_REPORT_S, last_step_s
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.results.timeline.roles import MAX_RECORDS
from confman_tui.session.events import DowntimeDiagnosed, ElectionAdvanced, ElectionEventsAdded, EvidenceRecorded

FINAL_AFTER_S = 2 * LATE_REPORT_S
"""This long after its last step, an election's events no longer change."""
_MAX_REFRESHED = 3
"""Only this many of the latest elections are refreshed, and as many downtimes. Earlier records stay as they are."""
_MAX_RECENT_ELECTIONS = 100
_REST_PER_ENTRY_S = 0.01
"""The pause after an update, for each event, poll and reading that it handled. Updates take time from the load."""
_FIRST_SCRAPES_S = 2.0
"""The diagnosis of a downtime waits this long after its end, for the metrics that will probably decide it."""

Update = ElectionAdvanced | ElectionEventsAdded | DowntimeDiagnosed | EvidenceRecorded


def _logged_count(election: Election) -> int:
    lines = () if election.diagnosis is None else election.diagnosis.unusual_lines
    return len(lines) + sum(event.source is EventSource.LOG for event in election.events)


class ElectionRecords:
    """Adds late events and evidence to the recent elections and write downtimes. Used on the session's loop."""

    def __init__(self, sources: ElectionSources) -> None:
        self.sources = sources
        self._revision = 0
        """`ElectionSources.revision` at the last update: a count of the sources' changes, not a store's revision."""
        self._next_update_at = -inf
        self._in_progress: Election | None = None
        self._of_downtimes: dict[float, ElectionDiagnosis] = {}
        """The diagnoses that were reported for the downtimes that are still refreshed, by their start."""
        self._unsaved: dict[float, RecordedEvidence] = {}
        """The latest evidence for each election or downtime that is still refreshed, by its origin or start."""
        self._saved_count = 0

    def of_finished(self, election: Election, reported: Sequence[Election]) -> Election:
        """Return the election with its events. If it is among those ``reported``, it keeps the events that it has."""
        known = next((other for other in reversed(reported) if other.origin == election.origin), None)
        if known is None:
            return self._with_diagnosis(self.sources.with_events(election, diagnosed=False))
        return _with_record_of(known, election)

    def of_unfinished(self, election: Election, now: float) -> Election:
        """Return the election with its events so far. If it has so many that some are left out, it keeps the events
        that were last reported, and only `updates` refreshes them."""
        reported = self.with_reported_events(election)
        if reported.context.events_left_out:
            return reported
        self._in_progress = self.sources.with_events(election, now)
        return self._in_progress

    def with_reported_events(self, unfinished: Election) -> Election:
        known = self._in_progress
        if known is None or known.origin != unfinished.origin:
            return unfinished
        return _with_record_of(known, unfinished)

    def is_update_due(self, now: float) -> bool:
        """Return whether `updates` should be called: the sources have news, or a diagnosis is still open. An open
        diagnosis can change without news, because a node that stays in its state is evidence too."""
        return now >= self._next_update_at and (self.sources.revision != self._revision or bool(self._unsaved))

    def updates(
        self,
        finished: Sequence[Election],
        unfinished: Election | None,
        downtimes: Sequence[WriteWindow],
        now: float,
        *,
        is_concluding: bool = False,
    ) -> list[Update]:
        """Return an event for each election and recent downtime of which more is known now, and the evidence of those
        that are final. ``is_concluding`` means that a result is drawn now, so that nothing can wait."""
        self._revision = self.sources.revision
        self.sources.silent_logs.note_time(now, is_concluding=is_concluding)
        open_elections = [recent for recent in finished[-_MAX_REFRESHED:] if now < _refreshed_until(recent)]
        updates: list[Update] = [*self._election_updates(open_elections, now)]
        if unfinished is not None:
            election = self.sources.with_events(unfinished, now)
            known = self._in_progress
            if known is None or election.events != known.events or is_concluding:
                updates.append(ElectionAdvanced(election))
            self._in_progress = election
            open_elections.append(election)
        # A result lacks an election that has not ended, so its downtime needs a diagnosis of its own.
        elections = [*finished[-_MAX_RECENT_ELECTIONS:], *filter(None, [None if is_concluding else unfinished])]
        windows = [window for window in downtimes if _needs_diagnosis(window, elections, now)][-_MAX_REFRESHED:]
        updates += self._downtime_updates(windows, now, is_concluding=is_concluding)
        origins = {*(election.origin for election in open_elections), *(window.likely_start for window in windows)}
        entries = sum(len(election.events) for election in open_elections)
        entries += sum(len(evidence.polls) + len(evidence.readings) for evidence in self._unsaved.values())
        updates += self._final_evidence(set() if is_concluding else origins)
        self.sources.forget_before(min((now, *origins, *(window.start for window in downtimes))))
        self._next_update_at = now + min(_REST_PER_ENTRY_S * entries, LATE_REPORT_S)
        return updates

    def _with_diagnosis(self, election: Election) -> Election:
        evidence = self.sources.evidence_of(election)
        if election.fault is None:
            self._unsaved[election.origin] = evidence
        return self.sources.with_diagnosis(election, evidence)

    def _election_updates(self, elections: Sequence[Election], now: float) -> Iterator[ElectionEventsAdded]:
        for known in elections:
            gets_events = now < known.origin + last_step_s(known) + FINAL_AFTER_S
            election = self._with_diagnosis(self.sources.with_events(known, diagnosed=False) if gets_events else known)
            if election != known:
                yield ElectionEventsAdded(
                    election,
                    changes_explanation=explanation_text(election) != explanation_text(known),
                    adds_logged_events=_logged_count(election) > _logged_count(known),
                    changes_unread_logs=election.context.unread_logs != known.context.unread_logs,
                )

    def _downtime_updates(
        self, windows: Sequence[WriteWindow], now: float, *, is_concluding: bool
    ) -> Iterator[DowntimeDiagnosed]:
        """Yield the diagnosis of each downtime, if the diagnosis is new or has changed.

        A downtime that ends at 20 s is first diagnosed at 22 s or later, when the metrics that cover it have probably
        arrived. A downtime that still lasts is not diagnosed. With ``is_concluding``, a run's result is being built and
        can't wait, so both are diagnosed from the evidence so far.
        """
        reported = self._of_downtimes
        self._of_downtimes = {}
        for window in windows:
            start = window.likely_start
            end = _end_of(window)
            if end is None and not is_concluding:
                continue
            reason = main_reason(window.parts, window.reason)
            evidence = self._unsaved[start] = self.sources.evidence_of_downtime(start, end or now, reason)
            if is_concluding or start in reported or now >= (end or now) + _FIRST_SCRAPES_S:
                diagnosis = self._of_downtimes[start] = diagnose(evidence)
                if diagnosis != (known := reported.get(start)):
                    yield DowntimeDiagnosed(window, diagnosis, known is None or known.causes != diagnosis.causes)

    def _final_evidence(self, open_origins: set[float]) -> Iterator[EvidenceRecorded]:
        for origin in sorted(self._unsaved.keys() - open_origins):
            evidence = self._unsaved.pop(origin)
            if self._saved_count < MAX_RECORDS:
                self._saved_count += 1
                yield EvidenceRecorded(evidence)


def _with_record_of(known: Election, election: Election) -> Election:
    return replace(election, events=known.events, context=known.context, diagnosis=known.diagnosis)


def _refreshed_until(election: Election) -> float:
    """Return the deadline for late evidence. An election that an injected fault has caused needs no evidence, so it
    only waits for its events."""
    return election.origin + last_step_s(election) + (EVIDENCE_DEADLINE_S if election.fault is None else FINAL_AFTER_S)


def _end_of(window: WriteWindow) -> float | None:
    """Return when writes resumed, or were no longer tried; None while the downtime lasts."""
    return window.end or (None if window.end_bounds is None else window.end_bounds[1])


def _needs_diagnosis(window: WriteWindow, elections: Sequence[Election], now: float) -> bool:
    start = window.likely_start
    end = _end_of(window) or now
    return end - start > DIAGNOSED_DOWNTIME_S and election_behind(start, end, elections) is None
