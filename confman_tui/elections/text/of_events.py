"""Words the events of an election, for its view and the report."""

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.elections.election import Election
from confman_tui.elections.events import (
    REFUSES_CLIENTS,
    SNAPSHOT_BEGUN,
    ElectionEvent,
    ElectionEventKind,
    EventSource,
    RaftLibrary,
    RejectionReason,
    StepDownReason,
)
from confman_tui.elections.text.of_logs import unread_logs_text
from confman_tui.settings.faults.kinds import FaultKind

DOTNEXT_VOTES_SETTING = "Serilog__MinimumLevel__Override__DotNext=Debug"

_TEXTS = {
    ElectionEventKind.DOWN: "is down",
    ElectionEventKind.UNRESPONSIVE: "is unresponsive",
    ElectionEventKind.BACK: "is back",
    ElectionEventKind.TIMEOUT: "times out",
    ElectionEventKind.SERVING: "serves as the leader",
    ElectionEventKind.FIRST_WRITE: "first write acknowledged",
    ElectionEventKind.SNAPSHOT: "logs a snapshot",
    ElectionEventKind.SHUTDOWN: "logs its shutdown",
    ElectionEventKind.DISK_ERROR: "logs a failed write to disk",
    ElectionEventKind.PRE_VOTE: "holds a pre-vote{for_term}",
    ElectionEventKind.CAMPAIGN: "campaigns{for_term}",
    ElectionEventKind.VOTE: "votes for {peer}{in_term}",
    ElectionEventKind.NO_REPLY: "gets no reply from {peer}",
    ElectionEventKind.NEW_TERM: "is in term {term}",
    ElectionEventKind.SLOW_FSYNC: "ends a WAL fsync of {seconds:.1f} s",
    ElectionEventKind.FOLLOW: "follows {peer}",
}
_STEP_DOWN_TEXTS: dict[str, str] = {
    StepDownReason.HIGHER_TERM: "steps down: {peer} has a higher term",
    StepDownReason.NO_QUORUM: "steps down: it has no quorum",
    StepDownReason.TRANSFER: "hands over to {peer}",
}
_FAULT_TEXTS = {kind.value: f"is {kind.traits.past_tense}" for kind in FaultKind}
_REJECTION_TEXTS: dict[str, str] = {
    RejectionReason.HAS_LEADER: "it still has a leader",
    RejectionReason.ALREADY_VOTED: "it has already voted",
    RejectionReason.OLDER_LOG: "the candidate's log is older",
    RejectionReason.OLDER_TERM: "the candidate's term is older",
    RejectionReason.NOT_A_VOTER: "the candidate is not a voter",
}


def election_event_text(event: ElectionEvent, election: Election, name_of: NodeNames) -> str:
    """Return what the event's node did, without that node's name: ``campaigns for term 3``."""
    if event.reason == REFUSES_CLIENTS:
        return "refuses clients, but still runs"
    if event.kind is ElectionEventKind.DEFRAGMENTATION:
        return "begins a defragmentation" if event.reason == SNAPSHOT_BEGUN else "ends a defragmentation"
    text = _action_text(event, election, name_of)
    if event.source is EventSource.METRICS:
        return f"{text} (up to {event.uncertainty_s:.1f} s earlier)"
    return text


def _action_text(event: ElectionEvent, election: Election, name_of: NodeNames) -> str:
    peer = "another node" if event.peer is None else name_of(event.peer)
    in_term = "" if event.term is None else f" in term {event.term}"
    for_term = "" if event.term is None else f" for term {event.term}"
    match event.kind:
        case ElectionEventKind.FAULT:
            return _FAULT_TEXTS.get(event.reason, "gets a fault") + ("" if event.peer is None else f" (link to {peer})")
        case ElectionEventKind.LEADER_LOST:
            return "has no leader" if event.peer is None else f"stops following {peer}"
        case ElectionEventKind.REJECTION:
            rejects = f"rejects {peer}'s pre-vote" if event.in_pre_vote else f"rejects {peer}{in_term}"
            if event.reason == RejectionReason.HAS_LEADER:  # etcd then sends no response at all
                rejects = f"does not grant {peer}'s pre-vote" if event.in_pre_vote else f"does not vote for {peer}"
            return ": ".join(filter(None, (rejects, _REJECTION_TEXTS.get(event.reason))))
        case ElectionEventKind.WIN:
            return _win_text(event, election.context.voters)
        case ElectionEventKind.STEP_DOWN:
            return _STEP_DOWN_TEXTS.get(event.reason, "is no longer the leader").format(peer=peer)
        case _:
            return _TEXTS[event.kind].format(
                peer=peer, term=event.term, in_term=in_term, for_term=for_term, seconds=event.seconds or 0.0
            )


def _win_text(win: ElectionEvent, voters: int) -> str:
    text = "wins" if win.term is None else f"wins term {win.term}"
    if win.votes is None:
        return text
    return f"{text} with {win.votes} of {voters} votes" if win.votes <= voters else f"{text} with {win.votes} votes"


def hidden_votes_text(election: Election, name_of: NodeNames = NO_NAMES) -> str:
    """Return a sentence on why a finished election shows no votes; empty if it shows them, or had none."""
    if election.new_leader is None or election.stalled or election.is_restart:
        return ""
    if any(event.kind is ElectionEventKind.VOTE for event in election.events):
        return ""
    if why_unread := unread_logs_text(election.context.unread_logs, name_of):
        return f"Votes are not visible. {why_unread}"
    if election.context.library is RaftLibrary.DOTNEXT:
        return f"Votes are not visible: Confman logs them with {DOTNEXT_VOTES_SETTING}."
    if any(event.source is EventSource.LOG for event in election.events):
        return "Votes are not visible: the nodes did not log them."
    return "Votes are not visible: they need the nodes' logs, in a known format."
