"""Words what has no verdict yet: the elections, write downtime and client stall so far.

The texts go into the dashboard's verdict line ("the line" below). An *incident* is an election, a write downtime or a
client stall. The line has one subject, so that numbers of different incidents are not read as belonging together:

- If the latest incident is an election, the line has that election's numbers and no others.
- Otherwise, and between a drill's elections, it names no election, and has the longest downtime and stall so far.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf

from confman_tui.checks.client_stall import ClientStall, longest_stall, own_stall_of, stall_around
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import seconds
from confman_tui.elections.election import Election
from confman_tui.elections.record.times import times_of
from confman_tui.results.disruptions import Outage
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.timeline.waits import Stall
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election_summary import cost_text, election_duration_s, headline_text
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, PartRank

_SAME_INCIDENT_S = 0.5
"""A write downtime or a stall belongs to an election if it is no further from it than this."""


@dataclass(frozen=True, slots=True)
class Incidents:
    """What the line speaks of; falsy if nothing has happened."""

    election: Election | None = None
    """The election in progress, or else the last one. The other fields then have only what is that election's."""
    outages: tuple[Outage, ...] = ()
    stall: ClientStall | None = None
    """The longest client stall."""
    election_count: int = 0

    def __bool__(self) -> bool:
        return self.election is not None or bool(self.outages) or self.stall is not None


def incidents_since(frame: Frame) -> Incidents:
    """Return the incidents that no verdict covers yet, unless the line keeps its verdict."""
    state = frame.state
    since = state.unjudged_since
    if _is_away_between_runs(state):
        return Incidents()  # the header says all that is known
    timeline = frame.history.timeline
    elections = [election for election in state.elections if election.origin >= since and _is_news(election, timeline)]
    last = state.ongoing_election or max(elections, key=lambda election: election.origin, default=None)
    outages = timeline.outages(since, frame.now)
    stalls = timeline.waits.stalls_between(since, frame.now)
    if state.running_row is None:
        if last is not None and (last.origin < since or timeline.is_part_of_restart_between_runs(last)):
            last = None
        outages = tuple(outage for outage in outages if outage.start >= since)
        stalls = []
        if _keeps_verdict(frame, has_election=last is not None):
            return Incidents()
    if last is not None and (own := _incidents_of(last, frame, outages, stalls)):
        return replace(own, election_count=len({election.origin for election in (*elections, last)}))
    of_load = (ClientStall(stall.seconds, stall.users) for stall in stalls)
    return Incidents(None, outages, longest_stall((*map(stall_around, elections), *of_load)))


def _has_verdict(state: UiState) -> bool:
    """Return whether a run, a hunt or an experiment has ended, and nothing has been started since."""
    return state.last_result is not None or (state.runner is not None and state.runner.has_ended)


def _keeps_verdict(frame: Frame, *, has_election: bool) -> bool:
    """Return whether the verdict of what ran last stays on the line, whatever has happened since.

    - A failed or inconclusive verdict always stays.
    - Any other verdict gives way to an election, and to a new fault.
    - A downtime alone is left to the header and the event log. A node that is restarted after the run holds up writes
      for a moment, and the user still wants to read what its kill has cost.
    """
    state = frame.state
    if not _has_verdict(state):
        return False
    faults = frame.history.timeline.faults_between(state.unjudged_since, inf)
    has_new_fault = any(fault.kind in ALL_FAULTS for fault in faults)
    return not (has_election or has_new_fault) or state.has_failed_verdict


def _incidents_of(election: Election, frame: Frame, outages: Sequence[Outage], stalls: Sequence[Stall]) -> Incidents:
    """Return the election with its own downtime and stall; nothing if the line should show the totals instead."""
    is_ongoing = election is frame.state.ongoing_election
    end = frame.now if is_ongoing else election.origin + election_duration_s(election)
    starts = [*(outage.start for outage in outages), *(stall.start for stall in stalls)]
    is_between_rounds = frame.state.running_feature is not None and not is_ongoing
    if max(starts, default=end) > end + _SAME_INCIDENT_S or is_between_rounds:
        return Incidents()
    own = tuple(outage for outage in outages if outage.start <= end and election.origin < outage.end)
    return Incidents(election, own[-1:], _stall_of(election, stalls))


def _stall_of(election: Election, stalls: Sequence[Stall]) -> ClientStall | None:
    """Return the election's client stall or, until that has been measured, the one that began with it so far."""
    if election.client_stall_s is not None:
        return own_stall_of(election)
    own = (stall for stall in stalls if stall.start >= election.origin - _SAME_INCIDENT_S)
    return max((ClientStall(stall.seconds, stall.users) for stall in own), default=None)


def _is_news(election: Election, timeline: RunTimeline) -> bool:
    return (election.is_restart or not election.stalled) and not timeline.is_part_of_restart_between_runs(election)


def incident_parts(frame: Frame, theme: ThemeStyles) -> list[Part]:
    """Return the last election or else the totals, as far as no verdict covers them.

    The parts are empty if the line should keep its verdict, and during a restart between runs, which is no write
    downtime.

    A client stall comes first if it is more than a second longer than the write downtime. If writes resume after 1.2 s
    but some users wait for 7 s, the downtime alone would understate what clients felt. A shorter stall comes last, and
    a negligible one is left out.
    """
    incidents = incidents_since(frame)
    if not incidents and (_has_verdict(frame.state) or _may_be_restarting(frame)):
        return []
    parts = _downtime_parts(frame, incidents, theme)
    leading: list[Part] = []
    stall = incidents.stall
    if stall is not None and stall.outlasts(_longest_downtime_s(frame.state, incidents)):
        leading.append(replace(_stall_part(frame.state, stall, incidents.election, theme), rank=PartRank.PRIMARY))
    elif stall is not None and not stall.is_negligible:
        parts.append(_stall_part(frame.state, stall, incidents.election, theme))

    if incidents.election is not None:
        return [*leading, *_election_parts(frame, incidents.election, incidents.election_count, theme), *parts]
    parts = leading + parts
    if parts and frame.state.running_feature is None:
        parts.insert(0, Part("so far", theme.dim, rank=PartRank.SUPPORTING))
    return parts


def _longest_downtime_s(state: UiState, incidents: Incidents) -> float:
    if state.open_downtime is not None:
        return inf  # it may yet last as long as the stall
    lengths_s = [0.0, *(outage.seconds for outage in incidents.outages)]
    if incidents.election is not None:
        lengths_s.append(incidents.election.without_writes_s or 0.0)
    return max(lengths_s)


def _stall_part(state: UiState, stall: ClientStall, election: Election | None, theme: ThemeStyles) -> Part:
    length = seconds(stall.seconds)
    if stall.is_lower_bound or _is_stall_of_election_open(state, election):
        length = f"≥ {length}"
    if election is None:
        length = f"max {length}"
    style = f"bold {theme.warn}" if stall.users else theme.text
    short = f"stall {length}"
    return Part(f"client {short}", style, rank=PartRank.SECONDARY, short=short, short_rank=PartRank.EXTRA)


def _is_stall_of_election_open(state: UiState, election: Election | None) -> bool:
    is_unmeasured = election is not None and election.client_stall_s is None
    return is_unmeasured and state.sample is not None and bool(state.sample.still_stalled)


def _is_away_between_runs(state: UiState) -> bool:
    return state.running_row is None and state.view is not None and state.view.is_away


def _may_be_restarting(frame: Frame) -> bool:
    return _is_away_between_runs(frame.state) or frame.history.timeline.is_in_restart_between_runs(frame.now)


def _election_parts(frame: Frame, election: Election, count: int, theme: ThemeStyles) -> list[Part]:
    state = frame.state
    is_ongoing = election is state.ongoing_election
    row = state.running_row
    when = numbers.time_of_day(election.origin, decimals=0)
    if row is not None and row.started_at is not None:
        when = f"{election.origin - row.started_at:.1f} s"  # as on the time axis
    head = headline_text(election, state.names, ongoing=is_ongoing)
    without_term = headline_text(replace(election, term_after=None), state.names, ongoing=is_ongoing)
    parts = [
        Part(f"at {when}", theme.dim, rank=PartRank.HINT),
        Part(head, theme.strong, rank=PartRank.DETAIL, short=without_term, short_rank=PartRank.FINE_DETAIL),
    ]
    if count > 1:
        parts.insert(
            0,
            Part(
                f"last of {count} elections",
                theme.dim,
                rank=PartRank.FINE_DETAIL,
                short="last election",
                short_rank=PartRank.DIAGNOSTIC,
            ),
        )
    times = times_of(election)
    if times.serving_s is not None:
        if times.elected_s is not None:
            parts.append(Part(f"elected {seconds(times.elected_s)}", f"bold {theme.good}", rank=PartRank.SUPPORTING))
        rank = PartRank.FINE_DIAGNOSTIC if times.serves_at_once else PartRank.CONTEXT
        parts.append(Part(f"serving {seconds(times.serving_s)}", theme.text, rank=rank))
    elif is_ongoing and state.open_downtime is None and state.watch_summary is None:
        # An open downtime has a running time of its own, as has the header in read-only monitoring.
        elapsed = numbers.short_seconds(frame.now - election.origin)
        parts.append(Part(f"for {elapsed}", f"bold {theme.alarm}", rank=PartRank.SUPPORTING))
    return parts


def _downtime_parts(frame: Frame, incidents: Incidents, theme: ThemeStyles) -> list[Part]:
    """Return the write downtime that is going on, or else the election's, or else the longest."""
    lengths = [outage.seconds for outage in incidents.outages]
    election = incidents.election
    if election is not None and election.without_writes_s is not None:
        length = seconds(election.without_writes_s)
    elif election is not None and election.first_write_s is not None:
        return [Part(cost_text(election), theme.text, rank=PartRank.PRIMARY)]
    elif frame.state.open_downtime is not None:
        length = f"≥ {numbers.short_seconds(frame.state.open_downtime_least_s)}"
    elif lengths:
        length = f"{'max ' if len(lengths) > 1 else ''}{seconds(max(lengths))}"
    else:
        return []
    short = f"downtime {length}"
    style = f"bold {theme.alarm}"
    return [Part(f"write {short}", style, rank=PartRank.PRIMARY, short=short, short_rank=PartRank.CONTEXT)]
