"""The timeline of a run: what happened to its cluster, in order, built from live or recorded events.

Write downtime arrives as a `WriteWindow`, which goes through these states here:

- *ongoing*: each `WritesAcknowledged` event has the window that is still open;
- *awaiting its close*: a write has succeeded again, but `WindowClosed` has not given the exact length yet;
- *finished*: it is in ``windows``;
- *abandoned*, instead: writes were no longer attempted, so its end was never seen.

`RunTimeline.outages` turns the windows of all states into `Outage`s, each with its fault or election.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import deque
from collections.abc import Iterable
from copy import copy
from dataclasses import replace
from itertools import pairwise, takewhile
from typing import TYPE_CHECKING

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.part_lists import fitted
from confman_tui.cluster.downtime.write_record import IDLE_S
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.health.findings.health_finding import Problem, Severity
from confman_tui.cluster.health.member_names import display_names
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.injected_fault import SAME_ONSET_S, Fault
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.elections.diagnosis.causes import of_fault
from confman_tui.elections.election import Election
from confman_tui.elections.periods import last_step_at
from confman_tui.elections.record.downtime import DIAGNOSED_DOWNTIME_S, election_behind
from confman_tui.elections.record.times import times_of
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.stream_records import StreamSample, append_bounded
from confman_tui.results.disruptions import OWN_STALL_CAUSE, Outage
from confman_tui.results.timeline.cluster_events import (
    ClusterRestarted,
    DowntimeDiagnosed,
    ElectionAdvanced,
    ElectionEventsAdded,
    ElectionMeasured,
    FaultCaused,
    ReturnMeasured,
    StreamsSampled,
)
from confman_tui.results.timeline.incident_text import saved_cause_text
from confman_tui.results.timeline.observed_events import (
    ClusterChanged,
    FactObserved,
    HealthChanged,
    TimeNotObserved,
    WindowClosed,
    WindowRevised,
    WritesAcknowledged,
)
from confman_tui.results.timeline.roles import MAX_RECORDS, Roles, Track
from confman_tui.results.timeline.waits import Period, WaitLog
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.settings.faults.kinds import ALL_FAULTS

if TYPE_CHECKING:
    from confman_tui.results.seconds_bucket import SlicedSecond


_DOWNTIME_END_CONFIRMATION_TIMEOUT_S = 1.0
"""A downtime that seems to have ended is dropped unless a `WindowClosed` event confirms it within this time."""
_MAX_ELECTIONS_IN_OUTAGE = 20
_ACKNOWLEDGEMENT_HOLDS_S = 1.0
"""A node counts as serving between two acknowledgements that are less than this apart."""


class RunTimeline:
    """Collects faults, elections, recoveries and write downtime from session events, in bounded memory."""

    def __init__(self) -> None:
        self.faults: deque[Fault] = deque(maxlen=MAX_RECORDS)
        self.elections: list[Election] = []
        self.recoveries: list[NodeRecovery] = []
        self.windows: deque[WriteWindow] = deque(maxlen=MAX_RECORDS)
        """Finished periods of write downtime."""
        self.streams: list[StreamSample] = []
        """Per-second metrics of watch streams and leases."""
        self.sliced_seconds: list[SlicedSecond] = []
        """When the load's requests ended; filled only from a saved run's events, for its report."""
        self.waits = WaitLog()
        self.watched = WatchSummary()
        """Totals from monitoring: elections, leaderless time and health problems."""
        self.roles = Roles()
        self._lagging: dict[str, Track[bool]] = {}
        """Whether each node's log was far behind the leader's."""
        self._acknowledging: dict[str, Track[bool]] = {}
        """Whether each node had just acknowledged a write."""
        self._ongoing_downtime: WriteWindow | None = None
        self._downtime_awaiting_close: WriteWindow | None = None
        """Downtime that an acknowledgement has ended, until `WindowClosed` gives its exact length."""
        self._abandoned: deque[WriteWindow] = deque(maxlen=MAX_RECORDS)
        """Downtime that was still open when write attempts ceased, cut off at that moment."""
        self._downtime_diagnoses: deque[DowntimeDiagnosed] = deque(maxlen=MAX_RECORDS)
        self._last_advanced: Election | None = None

    def copy(self) -> RunTimeline:
        clone = copy(self)
        for name in ("faults", "windows", "streams", "waits", "watched", "roles", "_abandoned", "_downtime_diagnoses"):
            setattr(clone, name, getattr(self, name).copy())
        clone._lagging = {node: track.copy() for node, track in self._lagging.items()}
        clone._acknowledging = {node: track.copy() for node, track in self._acknowledging.items()}
        return clone

    def add_event(self, event: object) -> None:
        match event:
            case FaultCaused(fault):
                self.faults.append(fault)
            case ElectionAdvanced(election):
                self._last_advanced = election
            case ElectionMeasured(election):
                self._add_election(election)
            case ElectionEventsAdded(election):
                self.watched.relabel(election)
                self.elections = [election if known.origin == election.origin else known for known in self.elections]
            case DowntimeDiagnosed():
                self._downtime_diagnoses.append(event)
            case ReturnMeasured(recovery):
                self._add_recovery(recovery)
            case WindowClosed(window):
                self._add_ended_downtime(window)
            case WindowRevised(window, is_downtime):
                self.windows = deque((known for known in self.windows if known.end != window.end), MAX_RECORDS)
                if is_downtime:
                    self.windows.append(window)
            case WritesAcknowledged():
                self._add_acknowledgements(event)
            case HealthChanged(health):
                self.watched.health.add(health)
                self._add_lag(health)
            case TimeNotObserved(news) | ClusterRestarted(news):
                self.watched.add(news)
            case StreamsSampled(sample):
                append_bounded(self.streams, sample)
            case FactObserved(fact):
                self.roles.update(fact)
                self.watched.add(fact)
            case ClusterChanged(view):
                self.watched.add(view)
                self.roles.update(view)

    def _add_election(self, election: Election) -> None:
        self.watched.add(election)
        others = [known for known in self.elections if known.origin != election.origin]
        self.elections = sorted([*others, election], key=lambda known: known.origin)[-MAX_RECORDS:]

    @property
    def open_election(self) -> Election | None:
        """The election that has no winner yet, if the cluster is without a leader."""
        election = self._last_advanced
        view = self.watched.view
        if election is None or view is None or view.leader is not None:
            return None
        has_ended = any(known.origin >= election.origin for known in self.elections)
        return None if has_ended or election.new_leader is not None else election

    @property
    def elections_with_unfinished(self) -> list[Election]:
        """The `elections`, and one that is not measured yet as far as it has come."""
        latest = self._last_advanced
        if latest is None or any(last_step_at(known) >= latest.origin for known in self.elections):
            return self.elections
        return [*self.elections, latest]

    def _add_recovery(self, recovery: NodeRecovery) -> None:
        others = [known for known in self.recoveries if (known.node, known.at) != (recovery.node, recovery.at)]
        self.recoveries = sorted([*others, recovery], key=lambda known: known.at)[-MAX_RECORDS:]

    def extend_to(self, end: float) -> None:
        """Extend the last node states and health findings to ``end``, since monitoring records only changes."""
        if (view := self.watched.view) is not None and view.at < end:
            self.roles.update(replace(view, at=end))
        if (health := self.watched.health.latest) is not None and health.at < end:
            self.watched.health.add(replace(health, at=end))

    @property
    def node_names(self) -> NodeNames:
        health = self.watched.health.latest
        return NodeNames(display_names(self.roles.nodes, health) if health is not None else {})

    def _add_lag(self, health: ClusterHealth) -> None:
        lagging = {
            finding.member
            for finding in health.findings
            if finding.problem is Problem.LAG and finding.severity is not Severity.WARNING
        }
        for member in health.members:
            if member.endpoint is not None:
                self._lagging.setdefault(member.endpoint, Track()).set(health.at, member.name in lagging)

    def lagging_periods(self, node: str, start: float, end: float) -> list[Period]:
        return _periods_of(self._lagging.get(node), start, end)

    @property
    def has_acknowledgements(self) -> bool:
        return bool(self._acknowledging)

    def acknowledging_periods(self, node: str, start: float, end: float) -> list[Period]:
        """Return the periods in which the node kept acknowledging writes. The track stays true for a while after each
        period's last acknowledgement, to bridge short gaps; that extra time is cut off here."""
        held = _periods_of(self._acknowledging.get(node), start, end + _ACKNOWLEDGEMENT_HOLDS_S)
        periods = ((since, until - _ACKNOWLEDGEMENT_HOLDS_S) for since, until in held)
        return [(since, until) for since, until in periods if since < until]

    def _add_ended_downtime(self, window: WriteWindow) -> None:
        self.windows.append(window)
        self._downtime_awaiting_close = None
        if self._ongoing_downtime is not None and self._ongoing_downtime.start <= window.start:
            self._abandoned.append(replace(self._ongoing_downtime, end=window.start))
            self._ongoing_downtime = None
        self._drop_cut_off_downtimes(window)

    def _add_acknowledgements(self, event: WritesAcknowledged) -> None:
        """Note which nodes serve, and move the ongoing downtime to its next state. ``event.counts`` has (time, number)
        of the acknowledged writes. A downtime is ``retracted`` if its write was only throttled or denied."""
        if event.counts:
            for node in event.nodes:
                _mark_acknowledging(self._acknowledging.setdefault(node, Track()), event)
        self._drop_unconfirmed_downtime(event.at)

        was_ongoing = self._ongoing_downtime
        self._ongoing_downtime = event.open_window
        if event.open_window is not None:
            self._drop_cut_off_downtimes(event.open_window)
        elif was_ongoing is not None and not event.retracted:
            if event.counts:
                first_acknowledged_at, _ = event.counts[0]
                self._downtime_awaiting_close = replace(was_ongoing, end=first_acknowledged_at)
            else:
                self._abandoned.append(replace(was_ongoing, end=event.at))

    def _drop_unconfirmed_downtime(self, now: float) -> None:
        awaiting = self._downtime_awaiting_close
        if awaiting is not None and now - (awaiting.end or now) > _DOWNTIME_END_CONFIRMATION_TIMEOUT_S:
            self._downtime_awaiting_close = None

    def _drop_cut_off_downtimes(self, window: WriteWindow) -> None:
        """Drop the downtimes whose end was not observed and that ``window`` also covers, to avoid counting twice."""
        while self._abandoned and self._abandoned[-1].start >= window.start - SAME_ONSET_S:
            self._abandoned.pop()

    def unobserved(self, start: float, end: float) -> tuple[Unobserved, ...]:
        """Return the intervals without evidence about the cluster or a node, cut to this period."""
        return self.watched.unobserved.between(start, end)

    def faults_between(self, start: float, end: float) -> tuple[Fault, ...]:
        return tuple(fault for fault in self.faults if start <= fault.at < end)

    def outages(self, start: float, end: float, now: float | None = None) -> tuple[Outage, ...]:
        """Return the write downtimes that the events so far show in the interval; see `outages_of`. A restart of the
        cluster between runs does not count as downtime."""
        now = end if now is None else now
        windows = list(self.windows)
        for unsettled in (*self._abandoned, self._downtime_awaiting_close, self._ongoing_downtime):
            if unsettled is not None:
                ends_later = (unsettled.end or now) > now
                windows.append(replace(unsettled, end=None) if ends_later else unsettled)
        outages = self.outages_of(windows, start, end, now)
        return tuple(outage for outage in outages if not self.is_in_restart_between_runs(outage.start, outage.end))

    def is_in_restart_between_runs(self, *times: float) -> bool:
        restart = self.watched.restart_covering(*times)
        return restart is not None and restart.is_between_runs

    def is_part_of_restart_between_runs(self, election: Election) -> bool:
        """Return whether the election began as the nodes were stopped or started, and not by a fault of ours."""
        return election.fault is None and self.is_in_restart_between_runs(election.origin)

    def outages_of(self, windows: Iterable[WriteWindow], start: float, end: float, now: float) -> tuple[Outage, ...]:
        """Return those ``windows`` that overlap the interval, unclipped and with their causes. A window that is still
        open is measured up to ``now``."""
        outages = []
        for window in windows:
            if (window.end or now) > start and window.start < end:
                outage = self._with_cause(_outage_of(window, now), window)
                outages.append(self.with_diagnosis(outage))
        return tuple(sorted(outages, key=lambda outage: outage.start))

    def _elections_begun_before(self, at: float) -> list[Election]:
        return self.elections[: bisect_left(self.elections, at, key=lambda election: election.origin)]

    def with_diagnosis(self, outage: Outage) -> Outage:
        """Return the outage with the latest diagnosis, which late evidence can still change."""
        elections = self._elections_begun_before(outage.latest_end)
        diagnosed = with_diagnosis_of_cause(outage, elections[-_MAX_ELECTIONS_IN_OUTAGE:])
        if diagnosed.diagnosis is not None or outage.seconds <= DIAGNOSED_DOWNTIME_S:
            return diagnosed
        middle = outage.start + outage.seconds / 2
        for event in reversed(self._downtime_diagnoses):
            if event.window.start <= middle <= (event.window.end or middle):
                return replace(outage, diagnosis=event.diagnosis.with_downtime(outage.seconds))
        return outage

    def _with_cause(self, outage: Outage, window: WriteWindow) -> Outage:
        """Blame the elections during the outage or, without any, a fault at its start or this program's own stall."""
        outage = replace(outage, parts=fitted(window.parts, outage.seconds))
        latest_first = reversed(self._elections_begun_before(outage.latest_end))
        elections = list(takewhile(lambda election: elected_at(election) > window.start, latest_first))
        elections.reverse()
        fault = next((election.fault for election in elections if election.fault is not None), None)
        if elections and fault is None:
            causes = (saved_cause_text(election) for election in elections)
            return replace(outage, fault=None, cause=next((cause for cause in causes if cause), ""))
        if fault is not None and not outage.began_before(fault.at):
            return replace(outage, fault=fault, cause="")

        reach_s = outage.start_uncertainty_s + SAME_ONSET_S
        near_start = self.faults_between(outage.start - reach_s, outage.start + reach_s)
        # `faults` also has the actions that undo a fault, such as a restart, which are not in ALL_FAULTS.
        fault = next((fault for fault in reversed(near_start) if fault.kind in ALL_FAULTS), None)
        was_stalled = window.stood_still_s > outage.seconds / 2
        return replace(outage, fault=fault, cause=OWN_STALL_CAUSE if was_stalled else "")


def _mark_acknowledging(track: Track[bool], event: WritesAcknowledged) -> None:
    """Record that a node served from the event's first acknowledgement on, except in long gaps between them."""
    times = [at for at, _ in event.counts]
    track.set(times[0], True)
    # After this program has stood still, one event covers all that time.
    for earlier, later in pairwise([*times, event.at]):
        if later - earlier > _ACKNOWLEDGEMENT_HOLDS_S:
            track.set(earlier + _ACKNOWLEDGEMENT_HOLDS_S, False)
            track.set(later, True)
    track.set(event.at + _ACKNOWLEDGEMENT_HOLDS_S, False)


def with_diagnosis_of_cause(outage: Outage, elections: Iterable[Election]) -> Outage:
    """Return the outage with the diagnosis of its fault or its election; without either, with none."""
    election = election_behind(outage.start, outage.latest_end, elections)
    diagnosis = None if election is None else election.diagnosis
    if outage.fault is not None and not outage.began_before(outage.fault.at):
        diagnosis = of_fault(outage.fault.node)
    return replace(outage, diagnosis=diagnosis, had_election=election is not None)


def _periods_of(track: Track[bool] | None, start: float, end: float) -> list[Period]:
    return [(since, until) for since, until, is_so in (track or Track()).between(start, end) if is_so]


def _outage_of(window: WriteWindow, now: float) -> Outage:
    """Convert a window to an outage. Its start and end are each known only to lie between two bounds, so the outage
    takes the middle of each. A window without an end is measured until write attempts ceased, or else until ``now``."""
    outage = Outage(window.start, 0.0, window.uncertainty_s, reason=window.reason, unobserved_s=window.unobserved_s)
    if window.end is None or window.seconds is None:
        ceased_at = window.end_bounds[1] if window.end_bounds is not None else now
        observed_s = min(ceased_at, now) - window.start - window.unobserved_s
        return replace(outage, seconds=max(0.0, observed_s), lasting=now - ceased_at < IDLE_S)
    if window.start_bounds is None:
        return replace(outage, start=window.end - window.seconds, seconds=window.seconds)
    earliest, latest = window.start_bounds
    start_uncertainty_s = (latest - earliest) / 2
    return replace(
        outage,
        start=earliest + start_uncertainty_s,
        seconds=window.seconds,
        start_uncertainty_s=start_uncertainty_s,
        end_uncertainty_s=max(0.0, window.uncertainty_s - start_uncertainty_s),
    )


def elected_at(election: Election) -> float:
    """Return the epoch time at which the new leader was first seen or, without a winner, of the last phase seen."""
    steps = (election.serving_s, election.claim_s, election.term_s, election.lost_s)
    return election.origin + next((after for after in steps if after is not None), 0.0)


def shown_elected_at(election: Election) -> float:
    """Return the epoch time that is shown for an election: when it was won, but not before the old leader's loss was
    seen."""
    times = times_of(election)
    at_s = times.serving_s if times.elected_s is None else times.elected_s
    return elected_at(election) if at_s is None else election.origin + max(at_s, election.lost_s or 0.0)
