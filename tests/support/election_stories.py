"""Elections with events, which take the place of the one in `screen_story.election_run`."""

from dataclasses import replace

from confman_tui.cluster.injected_fault import Fault
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.events import ElectionContext, ElectionEvent, EventSource, RejectionReason
from confman_tui.elections.events import ElectionEventKind as Kind
from confman_tui.session.events import ElectionMeasured, Event
from confman_tui.settings.faults.kinds import FaultKind
from tests.support import screen_story

ORIGIN = screen_story.START + 50.3
OLD, WINNER, OTHER = screen_story.NODES


def logged(at_s: float, node: str, kind: Kind, term: int, **fields) -> ElectionEvent:
    return ElectionEvent(at_s, node, kind, EventSource.LOG, term, line=f"[INFO] raft: {kind} term={term}", **fields)


def _after_a_kill(origin: float, first_write_s: float, *events: ElectionEvent) -> Election:
    kill = ElectionEvent(0.0, OLD, Kind.FAULT, EventSource.FAULT, reason=FaultKind.KILL)
    write = ElectionEvent(first_write_s, None, Kind.FIRST_WRITE, EventSource.WRITE)
    return replace(
        screen_story.election(Fault(FaultKind.KILL, OLD, origin), screen_story.START),
        origin=origin,
        cause=ElectionCause.INJECTED,
        first_write_s=first_write_s,
        without_writes_s=first_write_s,
        events=(kill, *events, write),
        context=ElectionContext(screen_story.NODES, voters=3),
    )


def plain_election(origin: float = ORIGIN) -> Election:
    return _after_a_kill(
        origin,
        1.62,
        logged(1.490, WINNER, Kind.TIMEOUT, 6),
        logged(1.491, WINNER, Kind.CAMPAIGN, 7),
        logged(1.492, OTHER, Kind.VOTE, 7, peer=WINNER),
        logged(1.493, WINNER, Kind.WIN, 7, votes=2),
        ElectionEvent(1.6, OTHER, Kind.FOLLOW, EventSource.POLL, 7, WINNER),
    )


def split_vote(origin: float = ORIGIN) -> Election:
    election = _after_a_kill(
        origin,
        2.96,
        logged(1.13, WINNER, Kind.CAMPAIGN, 7),
        logged(1.14, OTHER, Kind.CAMPAIGN, 7),
        logged(1.15, OTHER, Kind.REJECTION, 7, peer=WINNER, reason=RejectionReason.ALREADY_VOTED),
        logged(1.16, WINNER, Kind.REJECTION, 7, peer=OTHER, reason=RejectionReason.ALREADY_VOTED),
        logged(2.89, WINNER, Kind.CAMPAIGN, 8),
        logged(2.91, OTHER, Kind.VOTE, 8, peer=WINNER),
        logged(2.93, WINNER, Kind.WIN, 8, votes=2),
        logged(2.95, OTHER, Kind.FOLLOW, 8, peer=WINNER),
    )
    return replace(election, term_after=8, rounds=2, claim_s=2.95, serving_s=2.95, agree_s=2.95, recover90_s=3.4)


def in_progress(election: Election, events: int = 1) -> Election:
    """Return the election as it was known after its first events."""
    unknown = dict.fromkeys(("new_leader", "term_after", "claim_s", "serving_s", "agree_s", "first_write_s"))
    return replace(election, events=election.events[:events], without_writes_s=None, recover90_s=None, **unknown)  # type: ignore[arg-type]


def run_with(election: Election) -> list[tuple[float, Event]]:
    return [
        (at, ElectionMeasured(election) if isinstance(event, ElectionMeasured) else event)
        for at, event in screen_story.election_run(screen_story.START)
    ]
