"""Words what an election's view and the reports add to its explanation: the circumstances, and what to try.

Each sentence needs events that show it, and is left out if there is nothing to tell.

Example: "b won: it timed out first, and c voted for it. a went on leading until 3.00 s, 1.90 s after its successor had
won." Here a is the old leader, which was isolated.
"""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import name_list
from confman_tui.elections.election import Election
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, RejectionReason, StepDownReason
from confman_tui.elections.record.delays import MIN_SLOW_START_S, DelayKind, delays_of
from confman_tui.elections.record.own_events import halts_node
from confman_tui.elections.record.times import MAX_UNCERTAINTY_S, final_win, times_of
from confman_tui.elections.text.explanation import election_advice_text
from confman_tui.settings.faults.kinds import FaultKind, format_fault

_ADVICE_ON_DELAY = {
    DelayKind.SPLIT_VOTE: "if split votes are frequent, try a wider range of election timeouts",
    DelayKind.NO_WINNER: "if terms are often lost, look for rejections",
    DelayKind.OLDER_LOG: "find out why the rejected candidate's log was behind",
    DelayKind.SILENT_NODE: "try a shorter RPC timeout",
    DelayKind.SLOW_LEADER: "read the winner's log for what it did before it served",
    DelayKind.WINNER_FELL: "read the first winner's log for why it stepped down",
    DelayKind.NO_QUORUM: "keep a majority of the voters up",
}
_ADVICE_ON_STALL = "a shorter --request-timeout frees stalled users sooner"


def detail_sentences(election: Election, name_of: NodeNames, *, with_times: bool = True) -> list[str]:
    """Pass ``with_times=False`` where a list of the events has them."""
    sentences = (
        _faults_text(election, name_of),
        _winner_text(election, name_of),
        _old_leader_text(election, name_of, with_times),
        _timeout_text(election),
    )
    return [sentence for sentence in sentences if sentence]


def what_to_try_text(election: Election) -> str:
    """Return the advice on the cause or else on the longest delay that has some, and on a long client stall."""
    advice = election_advice_text(election)
    if not advice and (delays := [delay for delay in delays_of(election) if delay.kind in _ADVICE_ON_DELAY]):
        advice = _ADVICE_ON_DELAY[max(delays, key=lambda delay: delay.seconds).kind]
    has_long_stall = election.stuck_writes and election.has_long_stall
    return "; ".join(filter(None, (advice, _ADVICE_ON_STALL if has_long_stall else "")))


def _faults_text(election: Election, name_of: NodeNames) -> str:
    faults = [
        format_fault(FaultKind(fault.kind), name_of(fault.node), fault.amount, fault.peer and name_of(fault.peer))
        for fault in election.context.earlier_faults
    ]
    return f"Already in effect: {name_list(faults)}." if faults else ""


def _timeout_text(election: Election) -> str:
    timeout_ms = election.context.election_timeout_ms
    if timeout_ms is None or election.may_be_transfer:
        return ""
    return f"The election timeout is set to {timeout_ms[0]}–{timeout_ms[1]} ms."


def _winner_text(election: Election, name_of: NodeNames) -> str:
    win = final_win(election)
    if win is None or election.new_leader is None or election.stalled or election.is_restart:
        return ""
    events = election.events[: election.events.index(win)]
    if any(event.reason == StepDownReason.TRANSFER and event.peer == win.node for event in events):
        reasons = [f"{name_of(election.old_leader)} handed over to it"]
    else:
        reasons = [_candidacy_text(election, win, events, name_of)]
    votes = (event for event in events if event.kind is ElectionEventKind.VOTE)
    if voters := dict.fromkeys(name_of(vote.node) for vote in votes if (vote.peer, vote.term) == (win.node, win.term)):
        reasons.append(f"{name_list(voters)} voted for it")
    why = ", and ".join(filter(None, reasons))
    return f"{name_of(win.node)} won: {why}." if why else ""


def _candidacy_text(
    election: Election, win: ElectionEvent, events: tuple[ElectionEvent, ...], name_of: NodeNames
) -> str:
    """Say what set the winner apart from the other nodes; empty if the events can't tell.

    That it was the first or the only candidate rests on what the others did *not* do. So nothing is said if a node's
    log was not read, or events were left out. "It timed out first" also needs an election of one term: after a lost
    term, the first timeout did not decide.
    """
    campaigns = [event for event in events if event.kind is ElectionEventKind.CAMPAIGN and event.term == win.term]
    candidates = list(dict.fromkeys(campaign.node for campaign in campaigns))
    is_complete = not (election.context.has_only_some_logs or election.context.events_left_out)
    if win.term is None or win.node not in candidates or not is_complete:
        return ""
    if rivals := _rivals_with_older_logs(win, events):
        return f"its log was newer than that of {name_list(map(name_of, rivals))}"
    if len(candidates) > 1:
        return f"it beat {name_list(name_of(node) for node in candidates if node != win.node)} in term {win.term}"
    is_first = election.rounds == 1 and _first_to_time_out(election) == win.node
    return "it timed out first" if is_first else f"it was the only candidate for term {win.term}"


def _rivals_with_older_logs(win: ElectionEvent, events: tuple[ElectionEvent, ...]) -> list[str]:
    rejections = (event for event in events if event.reason == RejectionReason.OLDER_LOG and event.node == win.node)
    return sorted({rejection.peer for rejection in rejections if rejection.peer is not None})


def _first_to_time_out(election: Election) -> str | None:
    timeouts = (event for event in election.events if event.kind is ElectionEventKind.TIMEOUT)
    return next((timeout.node for timeout in timeouts if timeout.node != election.old_leader), None)


def _old_leader_text(election: Election, name_of: NodeNames, with_times: bool) -> str:
    """Say for how long a leader that kept running took itself for the leader, unless it gave up at once.

    Example: a is isolated, b wins at 1.10 s, and a steps down at 3.00 s. Then a "went on leading" for 1.90 s beside b.
    Nothing is said if a was paused instead: it logs the same late step-down, but did not run meanwhile.

    That a leader "was not seen to step down" is said only after a fault on the links, and if no events were left out.
    """
    own = [event for event in election.events if event.node == election.old_leader]
    elected_s = times_of(election).elected_s
    if elected_s is None or election.new_leader is None or election.may_be_transfer or any(map(halts_node, own)):
        return ""
    name = name_of(election.old_leader)
    step_down = next((event for event in own if event.kind is ElectionEventKind.STEP_DOWN), None)
    if step_down is None:
        is_cut_off = election.fault is not None and election.fault.kind.affects_links
        is_observed = election.old_leader in election.context.nodes and not election.context.events_left_out
        return f"{name} was not seen to step down." if is_cut_off and is_observed and len(own) == 1 else ""
    if step_down.uncertainty_s > MAX_UNCERTAINTY_S:
        return ""
    return _step_down_text(election, step_down, elected_s, name, with_times)


def _step_down_text(election: Election, step_down: ElectionEvent, elected_s: float, name: str, with_times: bool) -> str:
    overlap_s = round(step_down.at_s, 2) - elected_s
    has_overlap = overlap_s > step_down.uncertainty_s + 0.01 and election.new_leader != election.old_leader
    if not with_times:
        return f"{name} went on leading after its successor had won." if has_overlap else ""
    if has_overlap:
        return f"{name} went on leading until {step_down.at_s:.2f} s, {overlap_s:.2f} s after its successor had won."
    return f"{name} went on leading until {step_down.at_s:.2f} s." if step_down.at_s >= MIN_SLOW_START_S else ""
