"""Builds the picture of one election, which the TUI's election view and the HTML report lay out.

A picture has a title, a few sentences, *lanes* and *rows*. A lane is a bar over time that shows the states of one node,
or of the writes (`election_lanes`). The rows list the same events as text (`election_rows`).

*Write downtime* is the time in which no write was acknowledged. A *client stall* is the longest time that one user went
without a successful request. A *leader stall* is recorded like an election, but no election was seen: the leader only
seemed lost for a while.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

import msgspec

from confman_tui.checks.client_stall import own_stall_of
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.core.text.numbers import counted, seconds
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.record.phases import ElectionPhase, phases_of
from confman_tui.elections.record.phases import ElectionPhaseKind as ElectionPhaseKind
from confman_tui.elections.record.shown_events import with_shown_events
from confman_tui.elections.record.times import origin_text, times_of
from confman_tui.elections.text.details import detail_sentences, what_to_try_text
from confman_tui.elections.text.explanation import explanation_without_times, is_only_stall
from confman_tui.elections.text.of_diagnosis import evidence_text, unusual_line_text
from confman_tui.elections.text.of_events import hidden_votes_text
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.presentation.graphs.election_lanes import (
    FAULT_UNDONE_SYMBOL,
    MARK_SYMBOLS,
    ElectionLane,
    LaneState,
    MarkSymbol,
    node_lane,
    stall_end_s,
    writes_lane,
)
from confman_tui.presentation.graphs.election_rows import ElectionRow, election_rows
from confman_tui.results.number import duration, format_number
from confman_tui.results.timeline.incident_text import election_cause_text, stalled_writes_text

_MARGIN_SHARE = 0.05
"""The time range exceeds the events by this share on each side, to show the states before and after them."""
_MIN_RANGE_S = 0.01


@dataclass(frozen=True, slots=True)
class ElectionPicture:
    """Times are seconds since `Election.origin`. Texts may be empty."""

    title_parts: tuple[str, ...]
    """Such as ``Election 1 of 2``, ``node-1 → node-2``, ``term 2 → 4`` and ``write downtime 2.95 s``."""
    explanation: str
    advice: str
    """Shown right after the explanation."""
    origin: str
    """The moment from which the times count, such as ``the fault``."""
    details: tuple[str, ...]
    """Sentences on the circumstances, such as why the winner won."""
    notes: tuple[str, ...]
    """Further sentences, the most important first."""
    hidden_votes: str
    """Why no votes are shown. It is not among the notes, so that a list of elections can say it once."""
    start_s: float
    end_s: float
    lanes: tuple[ElectionLane, ...]
    """The nodes, then the writes."""
    phases: tuple[ElectionPhase, ...]
    rows: tuple[ElectionRow, ...]
    unusual_lines: tuple[str, ...] = ()
    """The unusual log lines of the diagnosis. They contain text from the servers."""

    @property
    def legend_states(self) -> tuple[LaneState, ...]:
        used = {span.state for lane in self.lanes for span in lane.spans}
        return tuple(state for state in LaneState if state in used)

    @property
    def legend_symbols(self) -> tuple[MarkSymbol, ...]:
        used = {mark.symbol for lane in self.lanes for mark in lane.marks}
        return tuple(symbol for symbol in (*MARK_SYMBOLS.values(), FAULT_UNDONE_SYMBOL) if symbol in used)

    @property
    def shows_votes(self) -> bool:
        return any(row.event.kind is ElectionEventKind.VOTE for row in self.rows)

    def share(self, at_s: float) -> float:
        """Return the position of a time in the picture, from 0 to 1."""
        return (at_s - self.start_s) / (self.end_s - self.start_s)


def number_and_count(elections: Sequence[Election], index: int) -> tuple[int, int]:
    """Return the position of one election, from 1, and how many there are.

    Leader stalls are numbered separately, so that they don't count as elections.
    """
    is_alike = [is_only_stall(election) == is_only_stall(elections[index]) for election in elections]
    return sum(is_alike[: index + 1]), sum(is_alike)


def election_picture(
    election: Election, number: int, count: int, name_of: NodeNames, now: float | None = None
) -> ElectionPicture:
    """Return the picture of election ``number`` (from 1) of ``count``. ``now`` (epoch seconds) marks an ongoing one.

    The title usually names the leaders, the terms and the write downtime. Two situations change that:

    - Users waited much longer than the write downtime: on etcd, they may wait 7 s after a downtime of 1.3 s. The stall
      is then what clients felt, so it comes first in the title, and stalled writes begin the explanation. The time axis
      and the lane of writes reach to the stall's end, while the nodes' lanes end with the election's events.
    - The whole cluster was restarted. The title then says only that, and which node leads in which term.
    """
    elapsed_s = None if now is None else max(0.0, now - election.origin)
    shown = with_shown_events(election)
    start_s, events_end_s = _time_range(shown, elapsed_s)
    end_s = max(events_end_s, (1 + _MARGIN_SHARE) * (stall_end_s(election) or 0.0))
    rows = election_rows(shown, name_of)
    lanes = [node_lane(shown, node, name_of(node), start_s, events_end_s) for node in _nodes(election)]
    lanes = [_with_marks_pointing_at(rows, lane, shown) for lane in lanes]
    costs = [_cost_text(election, elapsed_s), _stall_text(election)]
    if election.has_long_stall:
        costs.reverse()
    title_parts: tuple[str, ...] = (
        f"{'Leader stall' if is_only_stall(election) else 'Election'} {number:,} of {count:,}",
        _leaders_text(election, name_of, is_ongoing=now is not None),
        _terms_text(election),
        *costs,
    )
    if election.is_restart:
        title_parts = (title_parts[0], "restart", _leader_after_restart_text(election, name_of))
    explanation = explanation_without_times(election, name_of) or election_cause_text(election, name_of)
    if election.has_long_stall and election.stuck_writes:
        explanation = f"{_stalled_writes_sentence(election, name_of)} {explanation}"
    lines = () if election.diagnosis is None else election.diagnosis.unusual_lines
    return ElectionPicture(
        title_parts=tuple(filter(None, title_parts)),
        explanation=explanation,
        advice=f"→ {advice}" if (advice := what_to_try_text(election)) else "",
        origin=origin_text(election),
        details=tuple(detail_sentences(election, name_of, with_times=False)),
        notes=tuple(filter(None, _notes(election, name_of))),
        hidden_votes=hidden_votes_text(election, name_of) if now is None else "",
        start_s=start_s,
        end_s=end_s,
        lanes=(*lanes, writes_lane(election, start_s, end_s)),
        phases=phases_of(election),
        rows=tuple(rows),
        unusual_lines=tuple(dict.fromkeys(unusual_line_text(line, name_of) for line in lines)),
    )


def phase_text(phase: ElectionPhase) -> str:
    return f"{phase.kind.value} {seconds(phase.seconds)}"


def _with_marks_pointing_at(rows: Sequence[ElectionRow], lane: ElectionLane, shown: Election) -> ElectionLane:
    """Return the lane with each mark's ``row`` as an index into ``rows``, instead of into the election's events.

    The two differ because ``rows`` also has times that are no event, such as the start of the write downtime.
    """
    row_of_event = {id(row.event): index for index, row in enumerate(rows)}
    marks = (msgspec.structs.replace(mark, row=row_of_event[id(shown.events[mark.row])]) for mark in lane.marks)
    return replace(lane, marks=tuple(marks))


def _nodes(election: Election) -> list[str]:
    named = {election.old_leader, election.new_leader, *election.context.absent}
    named.update(event.node for event in election.events)
    unlisted = sorted(node for node in named if node and node not in election.context.nodes)
    return [*election.context.nodes, *unlisted]


def _time_range(election: Election, elapsed_s: float | None) -> tuple[float, float]:
    steps = (election.lost_s, times_of(election).serving_s, election.first_write_s, elapsed_s)
    times = [0.0, _MIN_RANGE_S, *(event.at_s for event in election.events)]
    times += [at_s for at_s in steps if at_s is not None]
    margin_s = _MARGIN_SHARE * (max(times) - min(times))
    if elapsed_s is not None:
        return min(times) - margin_s, max(times)
    return min(times) - margin_s, max(times) + margin_s


def _leaders_text(election: Election, name_of: NodeNames, *, is_ongoing: bool) -> str:
    if election.leader_stayed:
        return f"{name_of(election.new_leader)} is still the leader"
    if election.new_leader is not None:
        outcome = name_of(election.new_leader)
    elif election.is_loss_presumed:
        outcome = "no election seen"
    else:
        outcome = "electing" if is_ongoing else "no winner"
    return outcome if election.old_leader is None else f"{name_of(election.old_leader)} → {outcome}"


def _leader_after_restart_text(election: Election, name_of: NodeNames) -> str:
    if election.new_leader is None:
        return "no leader yet"
    term = "" if election.term_after is None else f" term {election.term_after}"
    return f"{name_of(election.new_leader)} leads{term}"


def _terms_text(election: Election) -> str:
    terms = dict.fromkeys(str(term) for term in (election.term_before, election.term_after) if term is not None)
    return f"term {' → '.join(terms)}" if terms else ""


def _cost_text(election: Election, elapsed_s: float | None) -> str:
    if election.without_writes_s is not None:
        return f"write downtime {format_number(duration(election.without_writes_s, election.write_uncertainty_s))}"
    if election.first_write_s is not None:
        return "write downtime unknown" if unproven_downtime(election).seconds else "no write downtime"
    if (serving_s := times_of(election).serving_s) is not None:
        return f"serving after {seconds(serving_s)}"
    return "" if elapsed_s is None else f"for {seconds(elapsed_s)}"


def _stall_text(election: Election) -> str:
    stall = own_stall_of(election)
    if stall is None:
        return ""
    is_usual = stall.seconds < STALL_THRESHOLD_S and not (stall.seconds and stall.users)
    return "" if is_usual else str(stall)


def _stalled_writes_sentence(election: Election, name_of: NodeNames) -> str:
    text = stalled_writes_text(election, name_of)
    return f"{text[0].upper()}{text[1:]}."


def _notes(election: Election, name_of: NodeNames) -> Iterator[str]:
    """Yield the picture's notes, the most important first.

    The diagnosis's evidence is left out if the cause is plain (an injected fault or a restart), or if no cause was
    found.

    A stall gets a note only where the title has none. Either the stall merely overlaps this election, and so is not its
    cost, or the stall is too small for the title, or not measured yet, although some writes were stalled.
    """
    diagnosis = election.diagnosis
    if (
        diagnosis is not None
        and diagnosis.evidence
        and not (election.fault or election.is_restart or diagnosis.is_unknown)
    ):
        yield f"Evidence: {evidence_text(diagnosis, name_of)}."
    if election.has_others_stall and election.stalled_users:
        yield "Users were stalled meanwhile, but their longest stall did not begin with this election."
    elif election.stuck_writes and not _stall_text(election):
        yield _stalled_writes_sentence(election, name_of)
    if election.writes_from_poll and election.without_writes_s is not None:
        yield "Without writes in flight, write downtime counts from the last healthy poll."
    if left_out := election.context.events_left_out:
        yield f"Left out: {counted(left_out, 'event')} from the middle of this election."
