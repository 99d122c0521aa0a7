"""The entries of a run's timeline, and their texts."""

from dataclasses import replace
from enum import StrEnum

import msgspec

from confman_tui.checks.client_stall import own_stall_of
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.injected_fault import BY_OTHERS, Fault
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.record.times import times_of
from confman_tui.elections.text.explanation import election_advice_text, explanation_text
from confman_tui.elections.text.of_diagnosis import advice_text, diagnosis_text, unusual_lines_text, with_advice
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.results.disruptions import Outage
from confman_tui.results.leader_snapshots import LeaderSnapshot
from confman_tui.results.number import duration, format_number
from confman_tui.settings.faults.kinds import format_fault


class IncidentKind(StrEnum):
    FAULT = "fault"
    LEADER_LOST = "lost"
    ELECTION = "election"
    OUTAGE = "outage"
    RECOVERY = "return"
    VIOLATION = "violation"
    LOAD = "load"  # the rate or the users were changed, or the generator became the limit
    OTHER = "other"
    """For example, writes stalled, the membership changed, or a fault command took effect."""


class Incident(msgspec.Struct, frozen=True):
    """One entry in a run's timeline, such as a fault, an election or a recovery; ``at`` is in epoch seconds."""

    at: float
    kind: IncidentKind
    text: str
    cost_s: float = 0.0
    """How long an election or write downtime lasted, by which a summary chooses the worst."""
    fault: Fault | None = None
    """The injected fault that caused an election or write downtime."""
    occurrence: float | None = None
    """When the fault, election or write downtime began that the entry is part of; None if it stands alone."""
    likeness: str = ""
    """The key by which `repeated` recognises the entries of an incident that repeats; empty for a detail."""
    has_warning: bool = False
    """Whether a warning of the run says the same."""


def unobserved_text(interval: Unobserved, name_of: NodeNames = NO_NAMES) -> str:
    what = f"{name_of(interval.node)} not observed" if interval.node else "not observed"
    how_long = "from now on" if interval.end is None else f"for {interval.seconds:.1f} s"
    return f"{what} {how_long}: {interval.cause_text}"


def rate_change_text(rate: float) -> str:
    return f"rate {rate:g}/s"


def user_change_text(users: int) -> str:
    return counted(users, "user", grouped=False)


def generator_bound_text(bound: GeneratorBound) -> str:
    """Say what limited the run instead of the cluster."""
    return f"{bound.bottleneck.label}: {bound.reason}"


def fault_text(fault: Fault, name_of: NodeNames = NO_NAMES) -> str:
    node = name_of(fault.node) if fault.node else "a node"
    if fault.by == BY_OTHERS:
        return f"{node} {fault.kind.traits.past_tense}"
    peer = fault.peer and name_of(fault.peer)
    return f"{format_fault(fault.kind, node, fault.amount, peer)} ({fault.by})"


def election_cause_text(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Return why the leader was lost, such as ``kill 127.0.0.1:6100 (you)``; empty if not determined."""
    if election.fault is not None:
        return fault_text(election.fault, name_of)
    if election.is_restart:
        return "the cluster was restarted"
    if election.shown_diagnosis is not None:
        return election.cause_label
    return "" if election.cause is None else ": ".join(filter(None, (election.cause_label, election.evidence)))


def saved_cause_text(election: Election) -> str:
    """Return the value of `Outage.cause`, which names the election's `cause` as JSON does."""
    if election.fault is not None or election.is_restart or election.cause is None:
        return election_cause_text(replace(election, diagnosis=None))
    word = "cause unknown" if election.cause is ElectionCause.UNKNOWN else election.cause.text
    return ": ".join(filter(None, (word, election.evidence)))


def election_text(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Return the outcome with the explanation or, without one, with the cause."""
    outcome = election_outcome_text(election, name_of)
    if election.restart_away_s is not None:
        return f"{restart_text(election.restart_away_s)}; then {outcome}"
    explanation = explanation_text(election, name_of)
    if not explanation:
        return "; ".join(filter(None, (outcome, election_cause_text(election, name_of))))
    text = f"{outcome}. {explanation} {unusual_lines_text(election.diagnosis, name_of)}"
    return with_advice(text.rstrip(), election_advice_text(election))


def open_election_text(election: Election, name_of: NodeNames) -> str:
    """Return what is known of a leader's loss after which no new leader was seen."""
    outcome = "no new leader was seen"
    diagnosis = election.shown_diagnosis
    if diagnosis is None or election.fault is not None or election.is_restart:
        return "; ".join(filter(None, (outcome, election_cause_text(election, name_of))))
    seen = diagnosis_text(diagnosis, name_of, was_replaced=not election.is_loss_presumed)
    text = f"{outcome}. {seen}. {unusual_lines_text(diagnosis, name_of)}"
    return with_advice(text.rstrip(), election_advice_text(election))


def election_outcome_text(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Say who leads after the election, and how soon.

    An `Election` records any loss of the leader, also one after which nobody was elected:

    - The usual case: ``n2 elected in term 5 after 1.20 s, serving after 1.60 s``. The text says ``took over`` if it may
      have been a leadership transfer.
    - The old leader came back in its own term: ``n1 leads again, still in term 4 after 0.80 s``.
    - Only failed polls suggested a loss, so the text claims none: ``n1 still leads, in term 4``.
    - Somebody restarted the cluster. Terms may begin again then, so the text says only ``n1 leads term 2``.

    Vault and Consul's client agents report no term, so their texts have none.
    """
    if election.is_restart and election.new_leader is not None:
        term = "" if election.term_after is None else f" term {election.term_after}"
        return f"{name_of(election.new_leader)} leads{term}"
    if election.is_loss_presumed:
        return _silence_outcome_text(election, name_of)
    how = "leads again, still" if election.leader_stayed else "took over" if election.may_be_transfer else "elected"
    text = f"{name_of(election.new_leader)} {how} in term {election.term_after}"
    if election.term_after is None:
        text = f"{name_of(election.new_leader)} {'leads again' if election.stalled else 'elected'}"
    if election.new_leader is None:
        text = "election without a winner"
    times = times_of(election)
    if times.serving_s is None:
        return text
    if times.elected_s is None:
        return f"{text}{' ' if election.leader_stayed else ', serving '}after {times.serving_s:.2f} s"
    serving = "" if times.serves_at_once else f", serving after {times.serving_s:.2f} s"
    return f"{text} after {times.elected_s:.2f} s{serving}"


def _silence_outcome_text(election: Election, name_of: NodeNames) -> str:
    if election.new_leader is None:
        return "no election was seen"
    term = "" if election.term_after is None else f", in term {election.term_after}"
    return f"{name_of(election.new_leader)} still leads{term}"


def stalled_writes_text(election: Election, name_of: NodeNames) -> str:
    """Say on which nodes writes hung after other writes succeeded again. The number and length of the hung writes are
    given only if no client stall was measured: a stall is the same wait, plus the retry after it."""
    if own_stall_of(election) is not None and election.stalled_users:
        return where_writes_stalled_text(election, name_of)
    some = "1 write was" if election.stuck_writes == 1 else f"{election.stuck_writes:,} writes were"
    return f"{some} stalled for {election.stuck_s:.1f} s on {_nodes_of_stalled_writes(election, name_of)}"


def where_writes_stalled_text(election: Election, name_of: NodeNames) -> str:
    return f"earlier writes hung on {_nodes_of_stalled_writes(election, name_of)} after new ones succeeded"


def _nodes_of_stalled_writes(election: Election, name_of: NodeNames) -> str:
    return name_list(map(name_of, (election.stuck_on or "").split()))


def outage_text(outage: Outage, name_of: NodeNames = NO_NAMES, snapshot: LeaderSnapshot | None = None) -> str:
    length = duration(outage.seconds, outage.uncertainty_s, unfinished=outage.is_lower_bound)
    text = f"write downtime {format_number(length)}"
    text += ", until the end of the run" if outage.lasting else ""
    if snapshot is not None:
        text += f", {snapshot.during_text}"
    if (diagnosis := outage.own_diagnosis) is not None:
        text = "; ".join(filter(None, (text, outage.why)))
        return f"{text}. {downtime_diagnosis_text(diagnosis, name_of)}"
    return "; ".join(filter(None, (text, outage.why, outage_cause(outage, name_of))))


def downtime_diagnosis_text(diagnosis: ElectionDiagnosis, name_of: NodeNames) -> str:
    text = f"{diagnosis_text(diagnosis, name_of, was_replaced=False)}. {unusual_lines_text(diagnosis, name_of)}"
    return with_advice(text.rstrip(), advice_text(diagnosis, has_logs=False, was_replaced=False))


def outage_cause(outage: Outage, name_of: NodeNames) -> str:
    """Return what began the outage: neither a fault nor an election that came only in its course."""
    if outage.fault is not None:
        return "" if outage.began_before(outage.fault.at) else fault_text(outage.fault, name_of)
    if len(outage.parts) > 1 and outage.parts[0].had_leader:
        return ""
    if outage.diagnosis is not None and (outage.had_election or not outage.diagnosis.is_unknown):
        return outage.diagnosis.label
    return outage.cause.removeprefix(f"{ElectionCause.NODE_GONE.text}: ")


def recovery_text(recovery: NodeRecovery, name_of: NodeNames) -> str:
    cost = recovery_impact_text(recovery) if recovery.over else "the run ended before the recovery was measured in full"
    return f"{name_of(recovery.node)} back: {'; '.join(filter(None, (recovery_steps_text(recovery), cost)))}"


def recovery_steps_text(recovery: NodeRecovery) -> str:
    steps = (
        ("responds", "no response", recovery.answers_s),
        ("follows", "does not follow", recovery.follows_s),
        ("caught up", "not seen to catch up", recovery.caught_up_s),
    )
    parts: list[str] = []
    after = "after at most" if recovery.unobserved_s else "after"
    for done, missing, after_s in steps:
        if after_s is None:
            return ", ".join([*parts, missing])
        parts.append(f"{done} {after} {after_s:.2f} s")
    return ", ".join(parts)


def recovery_verb(recovery: NodeRecovery) -> str:
    return "returned" if recovery.caught_up_s is None else "recovered"


def recovery_impact_text(recovery: NodeRecovery) -> str:
    parts = []
    if recovery.dip_s:
        parts.append(f"write throughput at {100 * (recovery.dip_share or 0.0):.0f} % for {recovery.dip_s:.2f} s")
    if recovery.writes_failed:
        parts.append(f"{counted(recovery.writes_failed, 'write')} failed")
    if recovery.election_s is not None:
        parts.append(f"leader lost again after {recovery.election_s:.2f} s")
    return ", ".join(parts)
