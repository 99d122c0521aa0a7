"""Words an election in a line or two, for the event log, the verdict line and the details of a run."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import seconds
from confman_tui.elections.election import Election
from confman_tui.elections.record.times import times_of
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.presentation.tables import election_text
from confman_tui.tui.text import clean


def election_duration_s(election: Election) -> float:
    """Return the seconds from the election's start to its last known step, or until all nodes agreed on the leader."""
    steps = (election.lost_s, election.claim_s, election.serving_s, election.agree_s, election.first_write_s)
    return max(at_s or 0.0 for at_s in steps)


def cause_label(election: Election, names: NodeNames) -> str:
    return election_text.short_cause(election, names)


def outcome_text(election: Election, names: NodeNames, *, ongoing: bool = False) -> str:
    """Return the outcome as text: the new leader and term, no leader yet, or that the old leader stayed."""
    if election.new_leader is None and election.is_loss_presumed:
        return "→ no election seen"
    if election.new_leader is None:
        return "→ electing" if ongoing else "→ no winner"
    term = "" if election.term_after is None else f", term {election.term_after}"
    return f"→ {'still leader' if election.leader_stayed else names(election.new_leader)}{term}"


def headline_text(election: Election, names: NodeNames, *, ongoing: bool) -> str:
    """Return the cause and the outcome, such as ``kill :6100 → :6200, term 7``."""
    return clean(f"{cause_label(election, names)} {outcome_text(election, names, ongoing=ongoing)}")


def cost_text(election: Election) -> str:
    """Return the write downtime or, where nothing writes, the time until the new leader; empty if neither is known."""
    if election.without_writes_s is not None:
        return f"{seconds(election.without_writes_s)} write downtime" + (
            ", which began earlier" if election.earlier_downtime_s else ""
        )
    if election.first_write_s is not None:
        return "write downtime unknown" if unproven_downtime(election).seconds else "no write downtime"
    serving_s = times_of(election).serving_s
    return "" if serving_s is None else f"serving after {seconds(serving_s)}"


def why_text(election: Election, names: NodeNames) -> str:
    """Return the election's explanation or, if it has none, the evidence for a cause that is not our fault."""
    evidence = election.evidence if election.fault is None else ""
    return clean(explanation_text(election, names) or evidence)


def election_summary_text(election: Election, names: NodeNames, *, ongoing: bool = False) -> str:
    cause = cause_label(election, names)
    opening = "" if election.stalled or election.is_loss_presumed else "election after "
    head = f"{opening}{cause} {outcome_text(election, names, ongoing=ongoing)}"
    return clean(": ".join(filter(None, (head, cost_text(election)))))
