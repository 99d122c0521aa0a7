"""``confman-tui watch --json``: what happens in a cluster as JSON, one object a line.

Each has the time ``at`` and the name ``event``: ``watching`` first, ``ended`` last, in between the changes of the
cluster (`FactKind`), ``election`` with its steps and its cause, and ``notice``. An election comes again when more is
known of it: the line with the same ``origin`` replaces the earlier one.
"""

from __future__ import annotations

from typing import Any

from confman_tui.cluster.states import Fact
from confman_tui.results.files.election_files import election_document
from confman_tui.results.formatting import iso, rounded
from confman_tui.session.events import ElectionMeasured, Event, FactObserved, NoticeGiven, Phase, PhaseChanged
from confman_tui.session.watch.watching import WatchSession


def line_of(event: Event, now: float) -> dict[str, Any] | None:
    """The object for an event; None for one that is no news."""
    match event:
        case PhaseChanged(Phase.FINDING, at, nodes):
            return _line(at, "watching", nodes=nodes.split(", "))
        case FactObserved(fact):
            return _line(fact.at, str(fact.kind), **_fact(fact))
        case ElectionMeasured(election):
            return _line(now, "election", **election_document(election))
        case NoticeGiven(level, text, at):
            return _line(at, "notice", level=str(level), text=text)
        case _:
            return None


def last_line(session: WatchSession) -> dict[str, Any]:
    """The object that ends a watch."""
    watched, now = session.watched, session.clock()
    return _line(
        now,
        "ended",
        began=iso(watched.began or now),
        elections={str(cause): count for cause, count in watched.elections.items()},
        without_leader_s=rounded(watched.without_leader_s(now), 3),
        longest_without_leader_s=rounded(max(watched.longest_s, watched.since_leader_s(now)), 3),
        requests=session.asked(),
        verdict=str(session.verdict.state),
        reasons=[reason.text for reason in session.verdict.reasons],
    )


def _line(at: float, event: str, **more: Any) -> dict[str, Any]:
    return {"at": iso(at), "event": event, **more}


def _fact(fact: Fact) -> dict[str, Any]:
    return {
        "node": fact.node,
        "term": fact.term,
        "detail": fact.detail,
        "uncertainty_s": rounded(fact.uncertainty_s, 3),
    }
