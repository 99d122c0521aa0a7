"""Explains an election in one or two sentences: what started it, and where the time went."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.core.text.numbers import counted, name_list, plural_s
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.record.delays import MIN_DELAY_S, DelayKind, ElectionDelay, delays_of
from confman_tui.elections.record.times import downtime_start_s, origin_text, times_of
from confman_tui.elections.text.of_diagnosis import advice_text, diagnosis_text

_MAX_DELAYS = 2
_MAX_LISTED_TERMS = 3
_SAME_MOMENT_S = 0.5
_ROUTINE_DELAYS = frozenset({DelayKind.TIMEOUT, DelayKind.DETECTION, DelayKind.VOTING})
_DELAY_NAMES = {
    DelayKind.NO_QUORUM: "waiting for a quorum",
    DelayKind.AFTER_QUORUM: "the election after the quorum's return",
    DelayKind.TIMEOUT: "waiting for the election timeout",
    DelayKind.DETECTION: "detection",
    DelayKind.SPLIT_VOTE: "a split vote in {terms}",
    DelayKind.OLDER_LOG: "the rejection of {node} for its older log",
    DelayKind.NO_WINNER: "{terms} without a winner",
    DelayKind.NO_WINNER_SEEN: "{terms}, in which no winner was seen",
    DelayKind.WINNER_FELL: "{terms}, whose winner, {node}, lost its leadership again",
    DelayKind.SILENT_NODE: "waiting for {node}, which was silent",
    DelayKind.VOTING: "voting",
    DelayKind.SLOW_LEADER: "waiting for the winner, {node}, to serve",
}


class _Clause(NamedTuple):
    """The words before and after a duration, which several elections may share."""

    before: str
    after: str = ""

    def text(self, durations_s: Sequence[float]) -> str:
        if not durations_s:
            return self.before
        bounds = dict.fromkeys((f"{min(durations_s):.2f}", f"{max(durations_s):.2f}"))
        return f"{self.before} {'–'.join(bounds)} s{self.after}"


def explanation_text(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Return the explanation; empty for an election without a record."""
    if election.restart_away_s is not None:
        return f"{restart_text(election.restart_away_s).capitalize()}."
    start = _start_text(election, name_of)
    if not start:
        return ""
    if election.is_loss_presumed:
        sentences = [start]
    elif is_only_stall(election):
        sentences = [start, f"{name_of(election.old_leader)} stayed the leader, so there was no election"]
    else:
        time = "; then ".join(clause.text([seconds]) for clause, seconds in _delay_clauses(election, name_of))
        sentences = [start, _capitalized(time)]
    if (downtime_start_s(election) or 0.0) > 0:  # or else the election would seem longer than its downtime allows
        sentences.append(downtime_start_text(election))
    return " ".join(f"{sentence}." for sentence in sentences if sentence)


def explanation_without_times(election: Election, name_of: NodeNames) -> str:
    """Return the explanation for a picture of the election, whose phases and events have the times."""
    start = _start_text(election, name_of)
    if election.is_restart or is_only_stall(election) or not start:
        return explanation_text(election, name_of)
    delays = [_delay_name(delay, name_of) for delay in _main_delays(delays_of(election))]
    if not delays:
        return f"{start}."
    label = "The election's main delay" if election.has_long_stall else "Main delay"
    return f"{start}. {label}{plural_s(len(delays))}: {'; '.join(delays)}."


def _delay_name(delay: ElectionDelay, name_of: NodeNames) -> str:
    node = "a member" if delay.node is None else name_of(delay.node)
    return _DELAY_NAMES[delay.kind].format(node=node, terms=_terms_text(delay.terms))


def shared_explanations(elections: Mapping[int, Election], name_of: NodeNames) -> dict[tuple[int, ...], str]:
    """Explain numbered elections with each sentence once. Return the texts by the numbers for which they hold."""
    if len(elections) == 1:
        return {(number,): text for number, one in elections.items() if (text := explanation_text(one, name_of))}
    numbers: defaultdict[_Clause, list[int]] = defaultdict(list)
    durations_s: defaultdict[_Clause, list[float]] = defaultdict(list)
    for number, election in elections.items():
        for clause, seconds in _shareable_clauses(election, name_of):
            if number not in numbers[clause]:
                numbers[clause].append(number)
            if seconds is not None:
                durations_s[clause].append(seconds)
    sentences: defaultdict[tuple[int, ...], list[str]] = defaultdict(list)
    for clause, sharing in numbers.items():
        sentences[tuple(sharing)].append(f"{clause.text(durations_s[clause])}.")
    return {sharing: " ".join(texts) for sharing, texts in sentences.items()}


def _shareable_clauses(election: Election, name_of: NodeNames) -> Iterator[tuple[_Clause, float | None]]:
    """Yield the sentences of `explanation_text` in a form that is equal for similar elections, each with its duration.

    A drill that kills the leader in each round hits different nodes, and measures different times. So a sentence says
    "The leader" and "the winner" in place of their names, and its duration is kept apart, to be shown as a range. An
    election without an injected fault yields its whole explanation as one clause.
    """
    if election.fault is None or election.is_restart or not election.events:
        if text := explanation_text(election, name_of):
            yield _Clause(text.removesuffix(".")), None
        return
    is_on_leader = election.fault.node == election.old_leader
    names = NodeNames({election.fault.node: "The leader"}) if is_on_leader else name_of
    yield _Clause(_start_text(election, names)), None
    if is_only_stall(election):
        yield _Clause("The leader stayed, so there was no election"), None
    else:
        for clause, seconds in _delay_clauses(election, name_of, names_winner=False):
            yield _Clause(_capitalized(clause.before), clause.after), seconds
    if (start_s := downtime_start_s(election) or 0.0) > 0:
        yield _Clause("Write downtime began about", f" after {origin_text(election)}"), start_s


def _capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def downtime_start_text(election: Election) -> str:
    """Return a sentence without its full stop; empty if the write downtime began with the election."""
    if (start_s := downtime_start_s(election)) is None:
        return ""
    when = "after" if start_s > 0 else "before"
    return f"Write downtime began about {abs(start_s):.2f} s {when} {origin_text(election)}"


def is_only_stall(election: Election) -> bool:
    """Return whether there was no election, or is none so far. On a system without terms, a leader that stepped
    down and leads again has won an election, even if `Election.stalled` is set."""
    if election.is_loss_presumed:
        return True
    return election.leader_stayed and (election.term_after is not None or not _has_stepped_down(election))


def _has_stepped_down(election: Election) -> bool:
    return any(event.kind is ElectionEventKind.STEP_DOWN for event in election.events)


def _start_text(election: Election, name_of: NodeNames) -> str:
    if election.fault is not None:
        return _fault_text(election, election.fault, name_of) if election.events else ""
    if election.shown_diagnosis is None:
        return ""
    was_replaced = not (election.stalled or election.is_loss_presumed) or _has_stepped_down(election)
    return diagnosis_text(election.shown_diagnosis, name_of, was_replaced=was_replaced)


def election_advice_text(election: Election) -> str:
    """Return what to do about the cause, or where to look for it; empty if there is nothing."""
    if election.diagnosis is None or election.is_restart:
        return ""
    has_logs = election.context.library is not None
    was_replaced = not (election.stalled or election.is_loss_presumed)
    return advice_text(election.diagnosis, has_logs=has_logs, was_replaced=was_replaced)


def _fault_text(election: Election, fault: Fault, name_of: NodeNames) -> str:
    done = fault.kind.traits.past_tense
    faults = (event for event in election.events if event.kind is ElectionEventKind.FAULT)
    hit = {event.node for event in faults if event.reason == fault.kind and abs(event.at_s) <= _SAME_MOMENT_S}
    # An election has only one fault, so the events must show whether all voters got the same fault at once.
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


def _delay_clauses(
    election: Election, name_of: NodeNames, *, names_winner: bool = True
) -> Iterator[tuple[_Clause, float]]:
    """Yield the clause and the seconds of each main delay.

    A delay is measured between events, but the phases that are shown beside it come from the rounded `ElectionTimes`.
    One period must not appear with two lengths, so a delay that is a phase gets that phase's length:

    - Waiting for a timeout ends at the win at the latest.
    - Campaigns that took as long as the voting phase, within `MIN_DELAY_S`, are called "voting".
    - A winner that was slow until the first write "was slow to take writes": a win at 1.0 s and a first write at 3.0 s
      cost 2.00 s. Otherwise the delay ends when the winner serves, and is left out if that time or the win's is not
      known.
    """
    times = times_of(election)
    for delay in _main_delays(delays_of(election)):
        node = "a member" if delay.node is None else name_of(delay.node)
        winner = f"the winner, {node}," if names_winner else "the winner"
        clause = _delay_clause(delay, node, winner)
        seconds = delay.seconds
        if times.elected_s is None:
            pass
        elif delay.kind in (DelayKind.TIMEOUT, DelayKind.DETECTION):
            seconds = min(seconds, times.elected_s)
        elif delay.kind is DelayKind.VOTING and times.detection_s is not None:
            if abs(times.elected_s - times.detection_s - seconds) < MIN_DELAY_S:
                clause = _Clause("voting took", clause.after)
                seconds = times.elected_s - times.detection_s
        elif delay.kind is DelayKind.SLOW_LEADER and times.serving_s is not None:
            if times.first_write_s is not None and abs(times.first_write_s - times.elected_s - seconds) < MIN_DELAY_S:
                clause = _Clause(f"{winner} was slow to take writes, which cost")
                seconds = times.first_write_s - times.elected_s
            else:
                seconds = times.serving_s - times.elected_s
        if delay.kind is not DelayKind.SLOW_LEADER or None not in (times.elected_s, times.serving_s):
            yield clause, seconds


def _delay_clause(delay: ElectionDelay, node: str, winner: str) -> _Clause:
    """Return a clause that does not begin with a node's name, since its first letter may become a capital."""
    terms = _terms_text(delay.terms)
    splits = f", with at least {counted(len(delay.terms), 'split vote')}" if delay.terms else ""
    match delay.kind:
        case DelayKind.NO_QUORUM:
            return _Clause("for", ", too many voters were away for a quorum")
        case DelayKind.AFTER_QUORUM:
            return _Clause("it took", f" from the return of a quorum to the win{splits}")
        case DelayKind.TIMEOUT if delay.node is not None:
            return _Clause("waiting for election timeouts took", f" ({node} timed out first, but failed its pre-vote)")
        case DelayKind.TIMEOUT:
            return _Clause("waiting for the election timeout took")
        case DelayKind.DETECTION:
            return _Clause("it took", " until a follower gave up the leader")
        case DelayKind.SPLIT_VOTE:
            return _Clause(f"{terms} had a split vote, which cost")
        case DelayKind.OLDER_LOG:
            return _Clause(f"candidate {node} was rejected for its older log, which cost")
        case DelayKind.NO_WINNER:
            return _Clause(f"{terms} had no winner, which cost")
        case DelayKind.NO_WINNER_SEEN:
            return _Clause(f"no winner was seen in {terms}, which cost")
        case DelayKind.WINNER_FELL:
            return _Clause(f"the winner of {terms}, {node}, lost its leadership again, which cost")
        case DelayKind.SILENT_NODE:
            waits = ("one wait", "two waits", "three waits")[delay.count - 1]
            return _Clause(f"{waits} for {node}, which was silent, took")
        case DelayKind.VOTING:
            return _Clause("the campaigns took", (f" and {delay.count} terms" if delay.count > 1 else "") + splits)
        case DelayKind.SLOW_LEADER:
            return _Clause(f"{winner} was slow to serve, which cost")


def _terms_text(terms: Sequence[int]) -> str:
    if len(terms) == 1:
        return f"term {terms[0]}"
    if len(terms) > _MAX_LISTED_TERMS:
        return f"{len(terms)} terms"
    return f"terms {name_list(map(str, terms))}"
