"""Formats events as log lines for the TUI and headless runs. The TUI sanitizes any server text in them."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, replace
from enum import StrEnum

from confman_tui.checks.client_stall import worst_stall
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.reads.finding import format_stale_read, reads_finding
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.part_lists import main_reason, parts_text, parts_text_with_advice
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.health.findings.health_finding import Phrasing
from confman_tui.cluster.health.model import ClusterHealth, HealthFinding, Problem, Role, Severity
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.core.errors import Reason
from confman_tui.core.text import numbers
from confman_tui.elections.diagnosis.causes import DiagnosedCause
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.record.downtime import DIAGNOSED_DOWNTIME_S
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.elections.text.of_diagnosis import unusual_lines_text
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.checks import durability_text
from confman_tui.presentation.building.headline import headline_of
from confman_tui.presentation.tables.drill_table import with_named_reasons
from confman_tui.presentation.tables.finding_line import STATUS_GLYPHS as STATUS_GLYPHS
from confman_tui.presentation.tables.finding_line import finding_line
from confman_tui.presentation.tables.result_notes import (
    comparison_line,
    read_routing_text,
    slower_failures_note,
)
from confman_tui.results.model import RunSeries, ScenarioResult
from confman_tui.results.number import duration, format_number
from confman_tui.results.statistics.drill_rounds import round_downtime
from confman_tui.results.thresholds.text import pass_fail_count_text, threshold_failure_text
from confman_tui.results.timeline.incident_text import (
    downtime_diagnosis_text,
    election_text,
    fault_text,
    generator_bound_text,
    recovery_impact_text,
    recovery_steps_text,
    stalled_writes_text,
    unobserved_text,
)
from confman_tui.results.timeline.run_timeline import shown_elected_at
from confman_tui.results.verdict import State, verdict_of
from confman_tui.session.events import (
    CheckEnded,
    ClusterRestarted,
    ConfirmationNeeded,
    DeferredRunDropped,
    DowntimeDiagnosed,
    DrillResult,
    DrillRound,
    DrillRoundEnded,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FactObserved,
    FaultCaused,
    GeneratorLimitReached,
    HealthChanged,
    LateWritesFound,
    LeftoversFound,
    Level,
    NoticeGiven,
    Phase,
    PhaseChanged,
    RateChanged,
    ReadsJudged,
    RegistersRead,
    ReturnMeasured,
    RunDeferred,
    ScenarioEnded,
    ScenarioStarted,
    SeriesEnded,
    SweepRefused,
    ThresholdsChanged,
    TimeNotObserved,
    UsersChanged,
    VerificationEnded,
    WindowClosed,
    WindowRevised,
)
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.wording.verdicts import late_phantoms_text


class Topic(StrEnum):
    """The topic of a line, by which the TUI's log can be filtered."""

    CLUSTER = "cluster"
    FAULTS = "faults"
    RUNS = "runs"
    PROBLEMS = "problems"


@dataclass(frozen=True, slots=True)
class EventLine:
    at: float
    glyph: str
    text: str
    topic: Topic
    level: Level = Level.INFO


def _election_line(
    event: ElectionMeasured, names: NodeNames, logged_election_starts: Collection[float], now: float
) -> EventLine | None:
    match event:
        case ElectionMeasured(downtime_revised=True):
            return None  # the downtime has a line of its own
        case ElectionMeasured(election) if election.is_restart:
            return None  # so has the restart
        case ElectionMeasured(election) if election.has_others_stall and (event.stall_ended or event.freed):
            return None  # those users and writes waited for something else
        case ElectionMeasured(election) if election.origin in logged_election_starts and _had_no_effect(election):
            return None
        case ElectionMeasured(election, stall_ended=True):
            level = Level.WARNING if election.stalled_users else Level.INFO
            return EventLine(now, "…", str(worst_stall([election])), Topic.CLUSTER, level)
        case ElectionMeasured(election, freed=True):
            return EventLine(now, "…", stalled_writes_text(election, names), Topic.CLUSTER, Level.WARNING)
        case ElectionMeasured(election, explained=True):
            return _later_finding_line(election, names, now)
        case ElectionMeasured(election) if election.origin in logged_election_starts:
            return _throughput_recovery_line(election)
    one = event.election
    return EventLine(shown_elected_at(one), "◔", election_text(one, names), Topic.CLUSTER, election_log_level(one))


def _had_no_effect(election: Election) -> bool:
    """Return whether the leader only missed polls, so that clients have nothing to recover from."""
    return election.is_loss_presumed and not (
        election.without_writes_s or election.stalled_users or election.stuck_writes
    )


def _later_finding_line(election: Election, names: NodeNames, now: float) -> EventLine:
    text = f"{explanation_text(election, names)} {unusual_lines_text(election.diagnosis, names)}".rstrip()
    return EventLine(now, "◔", f"election of {names(election.new_leader)}: {text}", Topic.CLUSTER)


def log_line_of(
    event: Event, names: NodeNames, logged_election_starts: Collection[float], now: float
) -> EventLine | None:
    """Return the event's log line; None for samples, progress and periodic readings. ``logged_election_starts`` has the
    start times of the elections already logged. ``now`` is the timestamp for events that have none."""
    match event:
        case FactObserved(fact) if fact.is_presumed:
            return None  # the failed poll has a line of its own
        case FactObserved(fact):
            return cluster_change_line(fact, names)
        case HealthChanged():
            return _health_line(event, Phrasing(name_of=names))
        case FaultCaused(fault):
            return EventLine(fault.at, "⚑", fault_text(fault, names), Topic.FAULTS, Level.WARNING)
        case WindowClosed(window) if window.end is not None:
            return _downtime_line(window, window.end, outlasted_load=event.outlasted_load)
        case WindowRevised():
            return _revised_downtime_line(event, now)
        case DowntimeDiagnosed(changes_causes=True):
            return _diagnosed_downtime_line(event, names, now)
        case TimeNotObserved(gap):
            return EventLine(gap.end or gap.start, "▲", unobserved_text(gap, names), Topic.CLUSTER, Level.WARNING)
        case ClusterRestarted(restart) if restart.settled_at is None:
            level = Level.INFO if restart.is_between_runs else Level.WARNING
            return EventLine(restart.back_at, "↻", restart_text(restart.away_s), Topic.CLUSTER, level)
        case ElectionMeasured():
            return _election_line(event, names, logged_election_starts, now)
        case ElectionEventsAdded(election, changes_explanation=True) if not election.stalled:
            return _later_finding_line(election, names, now)
        case ReturnMeasured(recovery):
            return _node_recovery_line(recovery, names)
        case _:
            return _check_line(event, names, now) or _notice_line(event, now) or _run_event_line(event, names, now)


def _check_line(event: Event, names: NodeNames, now: float) -> EventLine | None:
    match event:
        case VerificationEnded(scenario, result):
            return _finding_event_line(scenario, _with_all_counts(result, names), names, now)
        case LateWritesFound(scenario, at, keys):
            return EventLine(at, "✗", late_phantoms_text(scenario, keys), Topic.PROBLEMS, Level.ERROR)
        case RegistersRead(first=first) if first is not None:
            return EventLine(first.at, "◐", format_stale_read(first, names(first.node)), Topic.PROBLEMS, Level.WARNING)
        case ReadsJudged(scenario, verdict):
            return _finding_event_line(scenario, reads_finding(verdict, strict=event.strict), names, now)
        case CheckEnded(scenario, finding):
            return _finding_event_line(scenario, finding, names, now)
        case _:
            return None


def _notice_line(event: Event, now: float) -> EventLine | None:
    match event:
        case NoticeGiven():
            glyph = {Level.INFO: "·", Level.WARNING: "▲", Level.ERROR: "✗"}[event.level]
            topic = Topic.RUNS if event.level is Level.INFO else Topic.PROBLEMS
            return EventLine(event.at, glyph, event.text, topic, event.level)
        case PhaseChanged(phase=Phase.OFFLINE):
            return EventLine(event.at, "✗", event.detail or "no cluster", Topic.PROBLEMS, Level.ERROR)
        case LeftoversFound(namespaces) if namespaces:
            some = numbers.counted(len(namespaces), "namespace", grouped=False)
            return EventLine(now, "▲", f"leftovers of an earlier run: {some}", Topic.RUNS, Level.WARNING)
        case _:
            return None


def _with_all_counts(verification: Verification, names: NodeNames) -> Finding:
    finding = durability_finding(verification)
    text = durability_text(verification, names)
    return replace(finding, summary=text, statements=()) if text else finding


def _finding_event_line(scenario: str, finding: Finding, names: NodeNames, now: float) -> EventLine:
    level = {FindingStatus.PASSED: Level.INFO, FindingStatus.FAILED: Level.ERROR}.get(finding.status, Level.WARNING)
    topic = Topic.PROBLEMS if finding.affects_verdict else Topic.RUNS
    return EventLine(
        now, STATUS_GLYPHS[finding.status], f"{scenario}: {finding_line(finding, names=names)}", topic, level
    )


def _run_event_line(event: Event, names: NodeNames, now: float) -> EventLine | None:
    match event:
        case ScenarioStarted():
            return EventLine(event.at, "▸", _scenario_started_text(event), Topic.RUNS)
        case RunDeferred() | DeferredRunDropped():
            return EventLine(event.at, "·", deferred_run_text(event), Topic.RUNS)
        case UsersChanged():
            return EventLine(event.at, "⇅", f"users {event.users:,}, was {event.before:,}", Topic.RUNS)
        case RateChanged():
            text = f"rate {numbers.format_target_rate(event.rate)}, was {numbers.format_target_rate(event.before)}"
            return EventLine(event.at, "⇅", text, Topic.RUNS)
        case ScenarioEnded(result):
            return _scenario_ended_line(result, names)
        case GeneratorLimitReached(scenario, at, bound):
            text = f"{scenario}: {generator_bound_text(bound)}"
            tip = f"; try {bound.fitting_advice}" if bound.fitting_advice else ""
            return EventLine(bound.since or at, "▲", text + tip, Topic.PROBLEMS, Level.WARNING)
        case ThresholdsChanged(scenario, at, broken=broken) if broken:
            text = f"{scenario}: {'; '.join(map(threshold_failure_text, broken))}"
            return EventLine(at, "✖", text, Topic.PROBLEMS, Level.WARNING)
        case DrillRoundEnded(ended):
            return _drill_round_line(with_named_reasons(ended, names), names, now)
        case DrillResult():
            return EventLine(now, "◆", f"drill {headline_of(event).sentence}", Topic.RUNS, _verdict_level(event))
        case SweepRefused():
            return EventLine(event.at, "▲", sweep_refusal_text(event), Topic.PROBLEMS, Level.WARNING)
        case ConfirmationNeeded(volume):
            return EventLine(event.at, "▲", f"not written unless confirmed: {volume}", Topic.PROBLEMS, Level.WARNING)
        case SeriesEnded(series):
            title = series.title if series.capacity else "series"
            return EventLine(now, "◆", f"{title} {headline_of(series).sentence}", Topic.RUNS, _verdict_level(series))
        case _:
            return None


def deferred_run_text(event: RunDeferred | DeferredRunDropped) -> str:
    """Say when queued scenarios will start, or why they won't."""
    one = len(event.names) == 1
    what = event.names[0] if one else f"{len(event.names)} scenarios"
    if isinstance(event, DeferredRunDropped):
        return f"{what} will not start: {event.why}"
    when = f"after {event.after}" if event.after else "after seeding"
    return f"{what} {'starts' if one else 'start'} {when}"


def _downtime_line(window: WriteWindow, end: float, *, outlasted_load: bool) -> EventLine | None:
    """Describe a downtime that has ended; None if it only continues a run of slow acknowledgements."""
    reason = window.reason
    if reason is not None and reason.continues and len(window.parts) < 2:
        return None
    at_least = "at least " if window.unobserved_s else ""
    when = "after the load, ending" if outlasted_load else "after"
    text = f"writes resumed {when} {at_least}{numbers.seconds(window.seconds or 0.0)} of downtime"
    text += f" ({window.intended:,} scheduled meanwhile)" if window.intended else ""
    if why := downtime_reason_text(window):
        text += f": {why}"
    return EventLine(end, "↻", text, Topic.CLUSTER, Level.WARNING)


def downtime_reason_text(window: WriteWindow) -> str:
    """Word the downtime's parts. If it will get a diagnosis, any advice waits for that."""
    if len(window.parts) < 2 and (window.seconds or 0.0) > DIAGNOSED_DOWNTIME_S:
        return parts_text(window.parts, window.reason)
    return parts_text_with_advice(window.parts, window.reason)


def _diagnosed_downtime_line(event: DowntimeDiagnosed, names: NodeNames, now: float) -> EventLine | None:
    diagnosis = event.diagnosis.with_downtime(event.window.seconds or 0.0)
    reason = main_reason(event.window.parts, event.window.reason)
    if event.window.reason is not None and event.window.reason.continues:
        return None
    is_news = diagnosis.tells_something and DiagnosedCause.FAULT not in diagnosis.causes
    texts = [downtime_diagnosis_text(diagnosis, names)] if is_news else []
    if reason is not None and reason.advice and diagnosis.may_be_only_slow:
        texts.append(reason.advice)
    return EventLine(now, "↻", f"write downtime: {'; '.join(texts)}", Topic.CLUSTER) if texts else None


def _revised_downtime_line(event: WindowRevised, now: float) -> EventLine:
    length = numbers.seconds(event.window.seconds or 0.0)
    text = f"with all its writes reported, the downtime was {length}"
    if event.window.unobserved_s:
        text = "this program did not observe all of that downtime, so its length is unknown"
    elif not event.is_downtime:
        text = f"the gap of {length} was not downtime: acknowledgements were reported late"
    return EventLine(event.window.end or now, "↻", text, Topic.CLUSTER)


def sweep_refusal_text(event: SweepRefused) -> str:
    """Explain why a sweep (runs at growing key counts) can't start: the tier already has too many keys."""
    return (
        f"no sweep: the tier has {numbers.count(event.held)} keys, {numbers.count(event.seeded)} of them "
        f"seeded, and {numbers.count(event.largest)} is the largest size requested"
    )


def cluster_change_line(fact: Fact, names: NodeNames) -> EventLine:
    saved_detail = names.in_quoted_text(fact.detail)
    if fact.kind.changes_membership:
        return EventLine(fact.at, "±", saved_detail, Topic.CLUSTER, Level.INFO)
    node = names(fact.node)
    term = f", term {fact.term}" if fact.term is not None else ""
    detail = f" ({saved_detail})" if saved_detail else ""
    news = Level.INFO
    bad = Level.WARNING
    glyph, text, level = {
        FactKind.LEADER_LOST: ("✕", f"{node} is no longer the leader{term}{detail}", bad),
        FactKind.LOSS_CONFIRMED: ("✕", f"{node} is no longer the leader{term}{detail}", bad),
        FactKind.TERM_ADVANCED: ("↑", f"term {fact.term}{detail}", news),
        FactKind.ELECTED: ("☆", f"{node} elected{term}, not serving yet{detail}", news),
        FactKind.LEADER_SERVING: ("★", f"{node} leads{term}{detail}", news),
        FactKind.ALL_AGREE: ("●", f"all agree on {node}{term}{detail}", news),
        FactKind.FOLLOWS_DEAD_LEADER: ("◌", f"{node} has not noticed yet{detail}", bad),
        FactKind.FORMER_LEADER: ("◒", f"{node} was leader, not yet a follower{detail}", news),
        FactKind.STALE_LEADER: ("⚠", f"{node} is a stale leader{term}{detail}", bad),
        FactKind.SPLIT_CLAIM: ("⚠", f"two nodes claim to lead{term}{detail}", bad),
        FactKind.LEADER_ELSEWHERE: ("⚠", f"leader {fact.detail} is not among --nodes, so nothing is sent to it", bad),
        FactKind.NODE_DOWN: ("✕", f"{node} down{detail}", bad),
        FactKind.NOT_ANSWERING: ("…", f"{node} unresponsive{detail}", bad),
        FactKind.NODE_WRONG: ("⚠", f"{node} is not recognised{detail}", bad),
        FactKind.SERVER_ERROR: ("⚠", f"{node} responds with an error{detail}", bad),
        FactKind.NODE_BACK: ("○", f"{node} back{term}{detail}", news),
    }[fact.kind]
    # A resumed node responds to polls sent during the pause, so it counts as back only when the response arrives.
    at = max(fact.at, fact.seen) if fact.kind is FactKind.NODE_BACK else fact.at
    return EventLine(at, glyph, text, Topic.CLUSTER, level)


def election_log_level(election: Election) -> Level:
    worse = election.new_leader is None or election.cause is ElectionCause.SPURIOUS
    return Level.WARNING if worse else Level.INFO


def _node_recovery_line(recovery: NodeRecovery, names: NodeNames) -> EventLine | None:
    """Return a line with the steps of a node's recovery or, once it is complete, with any impact on clients."""
    node = names(recovery.node)
    at = recovery.at + (recovery.total_s or 0.0)
    if recovery.over:
        cost = recovery_impact_text(recovery)
        return EventLine(at, "↘", f"recovery of {node}: {cost}", Topic.CLUSTER, Level.WARNING) if cost else None
    level = Level.INFO if recovery.follows_s is not None else Level.WARNING
    return EventLine(at, "←", f"recovery of {node}: {recovery_steps_text(recovery)}", Topic.CLUSTER, level)


def _throughput_recovery_line(election: Election) -> EventLine | None:
    if election.recover90_s is None:
        return None
    at = election.origin + election.recover90_s
    return EventLine(at, "↗", f"throughput back after {numbers.seconds(election.recover90_s)}", Topic.CLUSTER)


_ENDS = {
    "schedule": "until its fault schedule ends",
    "shape": "until its load shape ends",
    "rounds": "until its last round",
    "": "no fixed duration",
}


def _scenario_started_text(event: ScenarioStarted) -> str:
    people = numbers.counted(event.users, "user", grouped=False)
    if event.rate is not None:
        people += f", {numbers.format_target_rate(event.rate)}"
    span = _ENDS[event.ends_with] if event.duration_s is None else f"{round(event.duration_s, 1):g} s"
    parts = (
        people,
        span,
        f"{numbers.count(event.entries_before)} keys",
        read_routing_text(event.reads),
        event.step,
        f"run {event.run} of {event.runs}" if event.runs > 1 else "",
        f"after {event.warmup_s:g} s of warm-up" if event.warmup_s else "",
    )
    return f"{event.name} started: {', '.join(filter(None, parts))}"


def _verdict_level(result: ScenarioResult | DrillResult | RunSeries) -> Level:
    return {State.PASSED: Level.INFO, State.FAILED: Level.ERROR}.get(verdict_of(result).state, Level.WARNING)


def _scenario_ended_line(result: ScenarioResult, names: NodeNames) -> EventLine:
    outcome = result.outcome
    name = "the drill's load" if result.catalogue_name == DRILL_NAME else result.name
    notes = [
        (f"{outcome.not_started:,} never sent" if outcome.not_started else ""),
        names.in_quoted_text(result.note),
        slower_failures_note(result),
    ]
    notes += [comparison_line(result, short=True), pass_fail_count_text(result.thresholds)]
    text = " · ".join(
        [f"{name} {headline_of(result).sentence}", *(note for note in notes if note and note != Reason.STOPPED_EARLY)]
    )
    return EventLine(outcome.ended, "■", text, Topic.RUNS, _verdict_level(result))


def _drill_round_line(round_: DrillRound, names: NodeNames, now: float) -> EventLine:
    head = f"drill round {round_.number} of {round_.total}"
    back = ""
    if round_.return_s is not None:
        back = f", back after {numbers.short_seconds(round_.return_s)}"
    elif round_.no_return:
        back = f"; {names(round_.fault.node) if round_.fault else 'the node'} {round_.no_return}"
    if not round_.judged:
        return EventLine(now, "◆", f"{head} inconclusive: {round_.reason}{back}", Topic.RUNS, Level.WARNING)
    gap = round_downtime(round_)
    length = numbers.seconds(gap.seconds) if gap.seconds else "no"
    if gap.is_imprecise:
        length = format_number(duration(gap.seconds, gap.margin))
    text = f"{head}: {length} write downtime"
    text += f", {stall}" if (stall := worst_stall([round_])) else ""
    return EventLine(now, "◆", text + back, Topic.RUNS, Level.WARNING if round_.no_return else Level.INFO)


_PROBLEMS_LOGGED_BY_OTHER_EVENTS = (
    Problem.NO_QUORUM,
    Problem.NO_LEADER,
    Problem.LEADER_NOT_LISTED,
    Problem.MEMBER_DOWN,
    Problem.MEMBER_NOT_READY,
    Problem.DATA_DIFFERS,
    Problem.MIXED_VERSIONS,
    Problem.EVEN_VOTERS,
    Problem.NOT_OBSERVED,
    Problem.MEMBERSHIP_UNKNOWN,
)


def logged_health_changes(event: HealthChanged) -> tuple[list[HealthFinding], list[HealthFinding]]:
    """Return the findings that the event's line tells of, as (raised, cleared)."""
    unlisted = {member.name for member in event.health.members if member.endpoint is None}

    def logged(finding: HealthFinding) -> bool:
        return finding.kind not in _PROBLEMS_LOGGED_BY_OTHER_EVENTS or finding.member in unlisted

    # a warning such as a slow fsync comes and goes with the load, so a session says it once
    raised = [
        one for one in event.raised if logged(one) and not (one.severity is Severity.WARNING and one in event.recurring)
    ]
    # What a member reported ends when it goes down, but is not thereby fixed.
    down = {member.name for member in event.health.members if member.role is Role.DOWN}
    cleared = [
        finding
        for finding in event.cleared
        if logged(finding) and finding.member not in down and finding.severity is not Severity.WARNING
    ]
    return raised, cleared


def responding_again_text(health: ClusterHealth) -> str:
    """Say that the cluster is no longer unreachable, for which one node is enough."""
    polled = [member for member in health.members if member.endpoint is not None]
    responding = sum(bool(member.evidence.responds) for member in polled)
    if responding == len(polled):
        return "the nodes respond again"
    return f"{responding} of {len(polled)} nodes {'responds' if responding == 1 else 'respond'} again"


def _health_line(event: HealthChanged, words: Phrasing) -> EventLine | None:
    raised, cleared = logged_health_changes(event)
    sentences = "; ".join(finding.sentence(words) for finding in raised)
    texts = [f"{sentences}. {words.quote(raised[0].advice)}"] if raised else []
    for finding in cleared:
        if finding.kind is Problem.UNREACHABLE:
            texts.append(f"{responding_again_text(event.health).capitalize()}.")
        else:
            texts.append(f"Cleared: {finding.sentence(words)}.")
    if not raised or raised[0].severity is Severity.INFO:
        return EventLine(event.health.at, "·", " ".join(texts), Topic.CLUSTER) if texts else None
    glyph, level = ("✗", Level.ERROR) if raised[0].severity is Severity.CRITICAL else ("▲", Level.WARNING)
    return EventLine(event.health.at, glyph, " ".join(texts), Topic.PROBLEMS, level)
