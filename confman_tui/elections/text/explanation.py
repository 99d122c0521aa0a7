"""Explains an election in one or two sentences: what started it, and where the time went."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.record.delays import MIN_DELAY_S, DelayKind, ElectionDelay, delays_of
from confman_tui.elections.record.times import ElectionTimes, downtime_start_s, origin_text, times_of
from confman_tui.elections.text.of_diagnosis import advice_text, diagnosis_text

_MAX_DELAYS = 2
_MAX_LISTED_TERMS = 3
_SAME_MOMENT_S = 0.5
_ROUTINE_DELAYS = frozenset({DelayKind.TIMEOUT, DelayKind.DETECTION, DelayKind.VOTING})


def explanation_text(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Return the explanation; empty for an election without a record."""
    if election.restart_away_s is not None:
        return f"{restart_text(election.restart_away_s).capitalize()}."
    start = _start_text(election, name_of)
    if not start:
        return ""
    if is_only_stall(election):
        sentences = [start, f"{name_of(election.old_leader)} stayed the leader, so there was no election"]
    else:
        times = times_of(election)
        time = "; then ".join(_delay_text(delay, times, name_of) for delay in _main_delays(delays_of(election)))
        sentences = [start, time[:1].upper() + time[1:]]
    if (downtime_start_s(election) or 0.0) > 0:  # or else the election would seem longer than its downtime allows
        sentences.append(downtime_start_text(election))
    return " ".join(f"{sentence}." for sentence in sentences if sentence)


def downtime_start_text(election: Election) -> str:
    """Return a sentence without its full stop; empty if the write downtime began with the election."""
    if (start_s := downtime_start_s(election)) is None:
        return ""
    when = "after" if start_s > 0 else "before"
    return f"Write downtime began about {abs(start_s):.2f} s {when} {origin_text(election)}"


def is_only_stall(election: Election) -> bool:
    """Return whether there was no election. Without terms, a leader that stepped down has won one."""
    return election.leader_stayed and (election.term_after is not None or not _has_stepped_down(election))


def _has_stepped_down(election: Election) -> bool:
    return any(event.kind is ElectionEventKind.STEP_DOWN for event in election.events)


def _start_text(election: Election, name_of: NodeNames) -> str:
    if election.fault is not None:
        return _fault_text(election, election.fault, name_of) if election.events else ""
    if election.shown_diagnosis is None:
        return ""
    was_replaced = not election.stalled or _has_stepped_down(election)
    return diagnosis_text(election.shown_diagnosis, name_of, was_replaced=was_replaced)


def election_advice_text(election: Election) -> str:
    """Return what to do about the cause, or where to look for it; empty if there is nothing."""
    if election.diagnosis is None or election.is_restart:
        return ""
    has_logs = election.context.library is not None
    return advice_text(election.diagnosis, has_logs=has_logs, was_replaced=not election.stalled)


def _fault_text(election: Election, fault: Fault, name_of: NodeNames) -> str:
    done = fault.kind.traits.past_tense
    faults = (event for event in election.events if event.kind is ElectionEventKind.FAULT)
    hit = {event.node for event in faults if event.reason == fault.kind and abs(event.at_s) <= _SAME_MOMENT_S}
    if fault.power_cut or len(hit) >= election.context.voters > 1:
        return f"All nodes were {done}"
    text = f"{name_of(fault.node)} was {done}"
    if election.has_logged_handover and fault.node == election.old_leader:
        return f"{text}, and handed over its leadership"
    if election.may_be_transfer:
        return f"{text}, and had a successor at once"
    if fault.node != election.old_leader and fault.kind.removes_node and election.cause is ElectionCause.INJECTED:
        return f"{text}, which left {name_of(election.old_leader)} without a quorum"
    return text


def _main_delays(delays: Sequence[ElectionDelay]) -> list[ElectionDelay]:
    """Choose the longest delay and the longest unusual one or, if none is unusual, the two longest, in order."""
    by_length = sorted(delays, key=lambda delay: delay.seconds, reverse=True)
    unusual = [delay for delay in by_length if delay.kind not in _ROUTINE_DELAYS]
    chosen = list(dict.fromkeys([*by_length[:1], *(unusual or by_length)]))[:_MAX_DELAYS]
    return [delay for delay in delays if delay in chosen]


def _phase_text(delay: ElectionDelay, times: ElectionTimes, node: str) -> str:
    """Word a delay that is one of the election's phases with that phase's length; empty for any other."""
    if times.elected_s is None:
        return ""
    if delay.kind is DelayKind.VOTING and times.detection_s is not None:
        voting_s = times.elected_s - times.detection_s
        return f"voting took {voting_s:.2f} s" if abs(voting_s - delay.seconds) < MIN_DELAY_S else ""
    if delay.kind is not DelayKind.SLOW_LEADER or times.serving_s is None:
        return ""
    if times.first_write_s is not None and abs(times.first_write_s - times.elected_s - delay.seconds) < MIN_DELAY_S:
        return f"the winner, {node}, was slow to take writes, which cost {times.first_write_s - times.elected_s:.2f} s"
    return f"the winner, {node}, was slow to serve, which cost {times.serving_s - times.elected_s:.2f} s"


def _delay_text(delay: ElectionDelay, times: ElectionTimes, name_of: NodeNames) -> str:
    """Return a clause that does not begin with a node's name, since its first letter may become a capital."""
    length = f"{delay.seconds:.2f} s"
    if delay.kind in (DelayKind.TIMEOUT, DelayKind.DETECTION) and times.elected_s is not None:
        length = f"{min(delay.seconds, times.elected_s):.2f} s"
    node = "a member" if delay.node is None else name_of(delay.node)
    terms = _terms_text(delay.terms)
    splits = f", with at least {counted(len(delay.terms), 'split vote')}" if delay.terms else ""
    match delay.kind:
        case DelayKind.NO_QUORUM:
            return f"for {length}, too many voters were away for a quorum"
        case DelayKind.AFTER_QUORUM:
            return f"it took {length} from the return of a quorum to the win{splits}"
        case DelayKind.TIMEOUT if delay.node is not None:
            return f"waiting for election timeouts took {length} ({node} timed out first, but failed its pre-vote)"
        case DelayKind.TIMEOUT:
            return f"waiting for the election timeout took {length}"
        case DelayKind.DETECTION:
            return f"it took {length} until a follower gave up the leader"
        case DelayKind.SPLIT_VOTE:
            return f"{terms} had a split vote, which cost {length}"
        case DelayKind.OLDER_LOG:
            return f"candidate {node} was rejected for its older log, which cost {length}"
        case DelayKind.NO_WINNER:
            return f"{terms} had no winner, which cost {length}"
        case DelayKind.NO_WINNER_SEEN:
            return f"no winner was seen in {terms}, which cost {length}"
        case DelayKind.WINNER_FELL:
            return f"the winner of {terms}, {node}, lost its leadership again, which cost {length}"
        case DelayKind.SILENT_NODE:
            waits = ("one wait", "two waits", "three waits")[delay.count - 1]
            return f"{waits} for {node}, which was silent, took {length}"
        case DelayKind.VOTING:
            voting = _phase_text(delay, times, node) or f"the campaigns took {length}"
            return voting + (f" and {delay.count} terms" if delay.count > 1 else "") + splits
        case DelayKind.SLOW_LEADER:
            return _phase_text(delay, times, node)


def _terms_text(terms: Sequence[int]) -> str:
    if len(terms) == 1:
        return f"term {terms[0]}"
    if len(terms) > _MAX_LISTED_TERMS:
        return f"{len(terms)} terms"
    return f"terms {name_list(map(str, terms))}"
