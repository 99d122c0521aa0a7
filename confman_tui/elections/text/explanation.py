"""Explains an election in one or two sentences: what started it, and where the time went."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.clients.node_names import NodeNamer, node_display_name
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.core.text.plural import counted, name_list
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.events import AgainstUsual, ElectionEventKind, OldLeaderActivity
from confman_tui.elections.record.delays import DelayKind, ElectionDelay, delays_of
from confman_tui.elections.record.triggers import Coincidence, TriggerKind, coincidences_of, trigger_of

_MAX_DELAYS = 2
_MAX_LISTED_TERMS = 3
_SAME_MOMENT_S = 0.5
_ROUTINE_DELAYS = frozenset({DelayKind.TIMEOUT, DelayKind.DETECTION, DelayKind.VOTING})

_TRIGGER_TEXTS = {
    TriggerKind.TRANSFER: "{leader} handed over its leadership",
    TriggerKind.LEADER_DOWN: "{leader} went down",
    TriggerKind.LEADER_UNRESPONSIVE: "{leader} became unresponsive",
    TriggerKind.LEADER_WITHOUT_QUORUM: "{leader} lost contact with a majority and stepped down",
    TriggerKind.LEADER_CUT_OFF: "{leader} responded, but was cut off from the others",
    TriggerKind.RETURNING_NODE: "{challenger} came back and deposed {leader} with a higher term",
    TriggerKind.AFTER_RETURN: "{leader} stopped leading just after {challenger} came back",
    TriggerKind.CHALLENGER: "{challenger} deposed {leader} with a higher term",
    TriggerKind.LEADER_RESPONDED: "{leader} lost its leadership although it kept responding",
    TriggerKind.NOT_OBSERVED: "{leader} stopped leading",
}
_COINCIDENCE_TEXTS = {
    Coincidence.SNAPSHOT: "a snapshot",
    Coincidence.SLOW_FSYNC: "a slow WAL fsync",
    Coincidence.SLOW_HEARTBEAT: "a slow heartbeat",
    Coincidence.BUSY_LEADER: "high CPU use on the leader",
    Coincidence.BUSY_MACHINE: "all CPU cores being busy",
}


def explanation_text(election: Election, name_of: NodeNamer = node_display_name) -> str:
    """Return the explanation; empty for an election without events, or if they show neither a trigger nor a delay."""
    if election.restart_away_s is not None:
        return f"{restart_text(election.restart_away_s).capitalize()}."
    if not election.events:
        return ""
    delays = [_delay_text(delay, name_of) for delay in _main_delays(delays_of(election))]
    start = _start_text(election, name_of)
    if election.leader_stayed:
        return f"{start}. {name_of(election.old_leader)} stayed the leader, so there was no election."
    if not delays:
        is_unknown = trigger_of(election).kind is TriggerKind.NOT_OBSERVED and not any(coincidences_of(election))
        return "" if is_unknown else f"{start}."
    time = "; then ".join(delays)
    return f"{start}. {time[0].upper()}{time[1:]}."


def _start_text(election: Election, name_of: NodeNamer) -> str:
    if election.fault is not None:
        return _fault_text(election, election.fault, name_of)
    trigger = trigger_of(election)
    leader = name_of(election.old_leader)
    text = _TRIGGER_TEXTS[trigger.kind].format(leader=leader, challenger=name_of(trigger.challenger))
    if election.stalled and trigger.kind is not TriggerKind.LEADER_UNRESPONSIVE:
        text = f"{leader} was not seen to lead for a while"
    coincidences = [_COINCIDENCE_TEXTS[found] for found in coincidences_of(election)]
    if not coincidences or trigger.kind in (TriggerKind.TRANSFER, TriggerKind.RETURNING_NODE, TriggerKind.AFTER_RETURN):
        return text
    return f"{text}, which coincided with {name_list(coincidences)}"


def _fault_text(election: Election, fault: Fault, name_of: NodeNamer) -> str:
    done = fault.kind.traits.past_tense
    faults = (event for event in election.events if event.kind is ElectionEventKind.FAULT)
    hit = {event.node for event in faults if event.reason == fault.kind and abs(event.at_s) <= _SAME_MOMENT_S}
    if fault.power_cut or len(hit) >= election.context.voters > 1:
        return f"All nodes were {done}"
    text = f"{name_of(fault.node)} was {done}"
    if election.transfer:
        return f"{text}, and handed over its leadership"
    if fault.node != election.old_leader and fault.kind.removes_node and election.cause is ElectionCause.INJECTED:
        return f"{text}, which left {name_of(election.old_leader)} without a quorum"
    return text


def _main_delays(delays: Sequence[ElectionDelay]) -> list[ElectionDelay]:
    """Choose the longest delay and the longest unusual one or, if none is unusual, the two longest, in order."""
    by_length = sorted(delays, key=lambda delay: delay.seconds, reverse=True)
    unusual = [delay for delay in by_length if delay.kind not in _ROUTINE_DELAYS]
    chosen = list(dict.fromkeys([*by_length[:1], *(unusual or by_length)]))[:_MAX_DELAYS]
    return [delay for delay in delays if delay in chosen]


def _delay_text(delay: ElectionDelay, name_of: NodeNamer) -> str:
    """Return a clause that does not begin with a node's name, since its first letter may become a capital."""
    length = f"{delay.seconds:.1f} s"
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
        case DelayKind.VOTING if delay.count > 1:
            return f"voting took {length} and {delay.count} terms{splits}"
        case DelayKind.VOTING:
            return f"voting took {length}{splits}"
        case DelayKind.SLOW_LEADER:
            return f"the winner, {node}, was slow to serve, which cost {length}"


def _terms_text(terms: Sequence[int]) -> str:
    if len(terms) == 1:
        return f"term {terms[0]}"
    if len(terms) > _MAX_LISTED_TERMS:
        return f"{len(terms)} terms"
    return f"terms {name_list(map(str, terms))}"


def old_leader_activity_text(election: Election, name_of: NodeNamer = node_display_name) -> str:
    """Return what the old leader was doing just before an election that no injected fault caused; else ""."""
    if election.is_restart:
        return ""
    activity = election.context.old_leader_activity or OldLeaderActivity()
    parts = [
        _against_usual_text("CPU", activity.cpu_cores, "{:.2f} cores"),
        _against_usual_text("machine's CPU", activity.machine_cpu, "{:.0f} %", scale=100),
        _against_usual_text("slowest WAL fsync at least", activity.fsync_ms, "{:,.1f} ms"),
        _against_usual_text("slowest heartbeat at least", activity.heartbeat_ms, "{:,.1f} ms"),
    ]
    if Coincidence.SNAPSHOT in coincidences_of(election):
        parts.append("a snapshot")
    if not any(parts):
        return ""
    return f"What coincided on {name_of(election.old_leader)}: {', '.join(filter(None, parts))}."


def _against_usual_text(label: str, measured: AgainstUsual | None, form: str, scale: float = 1.0) -> str:
    if measured is None:
        return ""
    text = f"{label} {form.format(measured.value * scale)}"
    return text if measured.usual is None else f"{text} (usually {form.format(measured.usual * scale)})"
