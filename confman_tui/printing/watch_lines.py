"""Builds the output of ``confman-tui watch --json``: one JSON object per line, with the time in ``at`` and the type in
``event``. The first line is ``watching`` and the last is ``ended``. Between them come cluster changes (named by
`FactKind`), ``election``, ``health``, ``alarm``, ``alarm_cleared``, ``not_observed``, ``restart`` and ``notice``. An
``election`` line replaces any earlier one with the same ``origin`` (the election's start time)."""

from collections.abc import Iterator
from typing import Any

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.states import FactKind
from confman_tui.results.formatting import iso, rounded
from confman_tui.session.events import (
    ClusterRestarted,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FactObserved,
    HealthChanged,
    NoticeGiven,
    Phase,
    PhaseChanged,
    TimeNotObserved,
)
from confman_tui.session.watch.watching import WatchSession
from confman_tui.storage.files.election_files import election_document
from confman_tui.storage.files.health_json import health_document, health_finding_document
from confman_tui.storage.files.scenario_json import unobserved_document
from confman_tui.wording.verdicts import reason_text


def json_lines_of(event: Event, now: float) -> Iterator[dict[str, Any]]:
    """Yield the JSON objects for an event; none if it reports no change."""
    match event:
        case PhaseChanged(Phase.FINDING, at, nodes=nodes):
            yield _json_line(at, "watching", nodes=list(nodes))
        case FactObserved(fact):
            change: dict[str, Any] = {"node": fact.node, "term": fact.term, "detail": fact.detail}
            if fact.kind is FactKind.LEADER_LOST:
                change["is_presumed"] = fact.is_presumed
            kind = FactKind.NODE_WRONG if fact.kind is FactKind.SERVER_ERROR else fact.kind
            yield _json_line(fact.at, str(kind), **change, uncertainty_s=rounded(fact.uncertainty_s, 3))
        case (
            ElectionMeasured(election)
            | ElectionEventsAdded(election, changes_explanation=True)
            | ElectionEventsAdded(election, adds_logged_events=True)
            | ElectionEventsAdded(election, changes_unread_logs=True)
        ):
            yield _json_line(now, "election", **election_document(election))
        case TimeNotObserved(gap):
            yield _json_line(gap.end or gap.start, "not_observed", interval=unobserved_document(gap))
        case ClusterRestarted(restart) if restart.settled_at is None:
            evidence = list(map(str, restart.evidence))
            yield _json_line(restart.back_at, "restart", away_s=rounded(restart.away_s, 3), evidence=evidence)
        case NoticeGiven(level, text, at):
            yield _json_line(at, "notice", level=str(level), text=text)
        case HealthChanged(health, news=True):
            for name, findings in (("alarm", event.raised), ("alarm_cleared", event.cleared)):
                for finding in findings:
                    if finding.problem is Problem.ALARM:
                        yield _json_line(health.at, name, alarm=finding.subject, **health_finding_document(finding))
            yield _json_line(health.at, "health", **health_document(health))


def summary_json_line(session: WatchSession) -> dict[str, Any]:
    session.conclude()
    watched, now = session.watched, session.clock()
    return _json_line(
        now,
        "ended",
        began=iso(watched.started_at or now),
        elections={str(cause): count for cause, count in watched.election_counts.items()},
        open_election=session.open_election and election_document(session.open_election),
        without_leader_s=rounded(watched.total_leaderless_s(now), 3),
        longest_without_leader_s=rounded(max(watched.longest_leaderless_s, watched.current_leaderless_s(now)), 3),
        unobserved_s=rounded(watched.unobserved_s(now), 3),
        requests=session.requests_sent(),
        health=watched.health.latest and str(watched.health.latest.state),
        verdict=str(session.verdict_of_command.state),
        reasons=[reason_text(reason) for reason in session.verdict_of_command.reasons],
    )


def _json_line(at: float, event: str, **fields: Any) -> dict[str, Any]:
    return {"at": iso(at), "event": event, **fields}
