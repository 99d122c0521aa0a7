"""Keeps the events of a live session's elections up to date, since logs and metrics can arrive after an election."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from confman_tui.elections.election import Election
from confman_tui.elections.events import EventSource
from confman_tui.elections.record.own_events import LATE_REPORT_S, last_step_s
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.session.events import ElectionAdvanced, ElectionEventsAdded

FINAL_AFTER_S = 2 * LATE_REPORT_S
"""This long after its last step, an election's events no longer change."""
_MAX_REFRESHED_ELECTIONS = 3
_REST_PER_EVENT_S = 0.01
"""Updates take time from the load, so those of an election with many events come less often."""


def _logged_count(election: Election) -> int:
    return sum(event.source is EventSource.LOG for event in election.events)


class ElectionRecords:
    """Used on the session's loop."""

    def __init__(self) -> None:
        self.sources = ElectionSources()
        self._revision = 0
        self._next_update_at = -inf
        self._in_progress: Election | None = None

    def of_finished(self, election: Election, reported: Sequence[Election]) -> Election:
        """Return the election with its events. If it is among those ``reported``, it keeps the events that it has."""
        known = next((other for other in reversed(reported) if other.origin == election.origin), None)
        if known is None:
            return self.sources.with_events(election)
        return replace(election, events=known.events, context=known.context)

    def of_unfinished(self, election: Election, now: float) -> Election:
        """Return the election with its events so far. Those of a storm are left to `updates`."""
        reported = self.with_reported_events(election)
        if reported.context.events_left_out:
            return reported
        self._in_progress = self.sources.with_events(election, now)
        return self._in_progress

    def with_reported_events(self, unfinished: Election) -> Election:
        known = self._in_progress
        if known is None or known.origin != unfinished.origin:
            return unfinished
        return replace(unfinished, events=known.events, context=known.context)

    def is_update_due(self, now: float) -> bool:
        return self.sources.revision != self._revision and now >= self._next_update_at

    def updates(
        self, finished: Sequence[Election], unfinished: Election | None, now: float
    ) -> list[ElectionAdvanced | ElectionEventsAdded]:
        """Return an event for each election of which more is known now."""
        self._revision = self.sources.revision
        latest = finished[-_MAX_REFRESHED_ELECTIONS:]
        open_records = [known for known in latest if now < known.origin + last_step_s(known) + FINAL_AFTER_S]
        updates: list[ElectionAdvanced | ElectionEventsAdded] = []
        for known in open_records:
            election = self.sources.with_events(known)
            if election != known:
                changes_explanation = explanation_text(election) != explanation_text(known)
                adds_logged_events = _logged_count(election) > _logged_count(known)
                updates.append(ElectionEventsAdded(election, changes_explanation, adds_logged_events))
        if unfinished is not None:
            election = self.sources.with_events(unfinished, now)
            if self._in_progress is None or election.events != self._in_progress.events:
                updates.append(ElectionAdvanced(election))
            self._in_progress = election
            open_records.append(election)
        self.sources.forget_before(min((election.origin for election in open_records), default=now))
        self._next_update_at = now + _REST_PER_EVENT_S * sum(len(election.events) for election in open_records)
        return updates
