"""The few words by which the event log lists an event. They leave out its numbers and reasons, which enter opens."""

from dataclasses import replace

from confman_tui.checks.durability.finding import durability_finding
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.elections.election import Election
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.feature import feature_named
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.printing import cluster_lines, health_lines
from confman_tui.results.timeline.incident_text import recovery_verb
from confman_tui.results.tree import AnyResult
from confman_tui.results.verdict import finding_label, label_of, verdict_of
from confman_tui.session import events
from confman_tui.tui.dashboard_feature import dashboard_of
from confman_tui.tui.election_summary import cause_label, headline_text, outcome_text

Titles = tuple[str, ...]
"""The forms of one title, the longest first. An event without any is listed by its whole text."""

_PROBLEM_TITLES = {
    Problem.MEMBER_DOWN: "no response",
    Problem.MEMBER_NOT_READY: "not ready",
    Problem.MEMBER_STALLED: "stalled",
    Problem.QUOTA: "near its quota",
    Problem.BALANCER: "a load balancer",
}
"""The other problems are listed by their names."""
_SHORT_FACT_TEXTS = {
    FactKind.LEADER_LOST: "no longer leads",
    FactKind.LOSS_CONFIRMED: "no longer leads",
    FactKind.ELECTED: "elected, not serving",
    FactKind.FORMER_LEADER: "stepped down",
}


def election_titles(election: Election, names: NodeNames, *, ongoing: bool) -> Titles:
    outcome = outcome_text(replace(election, term_after=None), names, ongoing=ongoing)
    return (
        headline_text(election, names, ongoing=ongoing),
        f"{cause_label(election, names)} {outcome}",
        f"{'stall' if election.is_loss_presumed else 'election'} {outcome}",
    )


def event_titles(event: events.Event, names: NodeNames) -> Titles:
    if isinstance(event, events.FeatureEvent):
        return dashboard_of(feature_named(event.feature_name)).event_titles(event)
    return _cluster_titles(event, names) or _run_titles(event) or _check_titles(event, names)


def _cluster_titles(event: events.Event, names: NodeNames) -> Titles:
    match event:
        case events.FactObserved(fact):
            return _fact_titles(fact, names)
        case events.HealthChanged():
            return _health_titles(event, names)
        case events.WindowClosed(outlasted_load=True):
            return ("writes resumed after the load", "writes resumed late")
        case events.WindowClosed():
            return ("writes resumed",)
        case events.WindowRevised():
            return ("write downtime corrected",)
        case events.DowntimeDiagnosed():
            return ("write downtime diagnosed",)
        case events.TimeNotObserved(gap):
            return (f"{names(gap.node) if gap.node else 'the cluster'} not observed",)
        case events.ClusterRestarted():
            return ("the cluster was restarted",)
        case events.ReturnMeasured(recovery):
            return _recovery_titles(recovery, names(recovery.node))
        case _:
            return ()


def _fact_titles(fact: Fact, names: NodeNames) -> Titles:
    if fact.kind.changes_membership:
        return ()
    if fact.kind is FactKind.LEADER_ELSEWHERE:
        return ("leader not among --nodes",)
    if fact.kind in _SHORT_FACT_TEXTS:
        return (f"{names(fact.node)} {_SHORT_FACT_TEXTS[fact.kind]}",)
    forms = [replace(fact, detail="")]
    if fact.kind is not FactKind.TERM_ADVANCED:
        forms.append(replace(fact, detail="", term=None))
    return tuple(cluster_lines.cluster_change_line(form, names).text for form in forms)


def _health_titles(event: events.HealthChanged, names: NodeNames) -> Titles:
    raised, cleared = health_lines.logged_health_changes(event)
    if not raised and any(finding.problem is Problem.UNREACHABLE for finding in cleared):
        return (health_lines.responding_again_text(event.health),)
    findings = raised or cleared
    ending = "" if raised else " cleared"
    problems = dict.fromkeys(map(_problem_text, findings))
    subjects = name_list(dict.fromkeys(finding.shown_subject(names) for finding in findings if finding.subject_text))
    if len(problems) > 1:
        return ", ".join(problems) + ending, f"{len(findings)} health findings{ending}"
    problem = _problem_text(findings[0]) + ending
    return f"{subjects}: {problem}" if subjects else problem, problem


def _problem_text(finding: HealthFinding) -> str:
    if finding.returns_errors:
        return "error responses"
    return _PROBLEM_TITLES.get(finding.problem) or finding.problem.label


def _recovery_titles(recovery: NodeRecovery, name: str) -> Titles:
    if recovery.over:
        seen = "writes failed" if recovery.writes_failed else "fewer writes"
        return f"{seen} while {name} {recovery_verb(recovery)}", seen
    if recovery.caught_up_s is not None:
        return (f"{name} caught up",)
    return (f"{name} {'does not follow' if recovery.follows_s is None else 'follows again'}",)


def _run_titles(event: events.Event) -> Titles:
    match event:
        case events.ScenarioStarted():
            return (f"{event.step or event.name} started",)
        case events.ScenarioEnded(result) if result.is_trial or result.is_load_of_rounds:
            # a load that passed is not yet a sustained trial, or rounds that passed
            name = "trial" if result.is_trial else f"the {result.catalogue_name}'s load"
            return verdict_titles(name, result) if verdict_of(result).exit_code else (f"{name} ended",)
        case events.ScenarioEnded(result):
            return verdict_titles(result.name, result)
        case events.SeriesEnded(series):
            return verdict_titles(series.feature_name or "series", series)
        case events.ThresholdsChanged(scenario):
            return _of_scenario(scenario, "threshold failed")
        case events.GeneratorLimitReached(scenario, _, bound):
            return _of_scenario(scenario, bound.bottleneck.label)
        case events.LeftoversFound():
            return ("leftovers of an earlier run",)
        case events.ConfirmationNeeded():
            return ("waits for confirmation",)
        case _:
            return ()


def verdict_titles(name: str, result: AnyResult) -> Titles:
    state = label_of(verdict_of(result).state)
    return f"{name} {state}", state


def _check_titles(event: events.Event, names: NodeNames) -> Titles:
    match event:
        case events.CheckEnded(scenario, finding):
            return _of_scenario(scenario, _finding_title(finding))
        case events.VerificationEnded(scenario, result):
            return _of_scenario(scenario, _finding_title(durability_finding(result)) or _read_back_title(result))
        case events.LateWritesFound(scenario):
            return _of_scenario(scenario, "rejected writes applied")
        case events.RegistersRead(first=first) if first is not None:
            return (f"stale read on {names(first.node)}",)
        case events.NoticeGiven() if event.title:
            return (event.title,)
        case events.NoticeGiven() if event.node and event.word:
            return f"{names(event.node)} {event.word}", f"{names(event.node)} exited"
        case _:
            return ()


def _finding_title(finding: Finding) -> str:
    """Return "" for a warning without a label, since only its sentence says what happened."""
    if finding.status is FindingStatus.PASSED:
        return f"{finding.check} passed"
    return finding_label(finding) if finding.affects_verdict else ""


def _read_back_title(verification: Verification) -> str:
    """Say why a read-back that found no violation has not simply passed."""
    if not verification.conclusive:
        return "no write to check" if verification.asked else "writes not verified"
    if verification.without:
        return f"0 lost, {counted(len(verification.without), 'node')} not read"
    if verification.read_errors:
        return f"0 lost, {counted(verification.read_errors, 'read error')}"
    return f"0 lost, {verification.stale:,} stale at first"


def _of_scenario(scenario: str, text: str) -> Titles:
    return (f"{scenario}: {text}", text) if text else ()
