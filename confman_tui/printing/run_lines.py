"""The event log's lines on runs and series, and on their checks."""

from dataclasses import replace

from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.reads.finding import format_stale_read
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import in_brackets
from confman_tui.feature import feature_named
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.checks import durability_text
from confman_tui.presentation.building.headline import stall_lead
from confman_tui.presentation.building.result_kinds import headline_of
from confman_tui.presentation.tables.finding_line import STATUS_GLYPHS, finding_line
from confman_tui.presentation.tables.result_notes import comparison_line, read_routing_text, slower_failures_note
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.thresholds.text import pass_fail_count_text, threshold_failure_text
from confman_tui.results.timeline.incident_text import generator_bound_text
from confman_tui.results.tree import AnyResult
from confman_tui.results.verdict import State, label_of, verdict_of
from confman_tui.session.events import (
    CheckEnded,
    ConfirmationNeeded,
    DeferredRunDropped,
    Event,
    FeatureEvent,
    GeneratorLimitReached,
    LateWritesFound,
    Level,
    RateChanged,
    RegistersRead,
    RunDeferred,
    ScenarioEnded,
    ScenarioStarted,
    SeriesEnded,
    ThresholdsChanged,
    UsersChanged,
    VerificationEnded,
)
from confman_tui.wording.verdicts import late_phantoms_text

_ENDS = {
    "schedule": "until its fault schedule ends",
    "shape": "until its load shape ends",
    "rounds": "until its last round",
    "": "no fixed duration",
}


def run_event_line(event: Event, names: NodeNames, now: float) -> EventLine | None:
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
            tip = f"; try {bound.advice}" if bound.advice else ""
            return EventLine(bound.since or at, "▲", text + tip, Topic.PROBLEMS, Level.WARNING)
        case ThresholdsChanged(scenario, at, broken=broken) if broken:
            text = f"{scenario}: {'; '.join(map(threshold_failure_text, broken))}"
            return EventLine(at, "✖", text, Topic.PROBLEMS, Level.WARNING)
        case FeatureEvent():
            return feature_named(event.feature_name).event_line(event, names, now)
        case ConfirmationNeeded(volume):
            return EventLine(event.at, "▲", f"not written unless confirmed: {volume}", Topic.PROBLEMS, Level.WARNING)
        case SeriesEnded(series):
            title = "series" if series.answer is None else series.title
            return EventLine(now, "◆", f"{title} {headline_of(series).sentence}", Topic.RUNS, verdict_level(series))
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


def _planned_length_text(event: ScenarioStarted) -> str:
    duration = "" if event.duration_s is None else f"{round(event.duration_s, 1):g} s"
    if event.count is None:
        return duration or _ENDS[event.ends_with]
    requests = numbers.counted(event.count, "request")
    return f"{requests} or {duration}" if duration else requests


def _scenario_started_text(event: ScenarioStarted) -> str:
    people = numbers.counted(event.users, "user", grouped=False)
    if event.rate is not None:
        people += f", {numbers.format_target_rate(event.rate)}"
    parts = (
        people,
        _planned_length_text(event),
        f"{numbers.count(event.entries_before)} keys",
        read_routing_text(event.reads),
        event.step,
        f"run {event.run} of {event.runs}" if event.runs > 1 else "",
        f"after {event.warmup_s:g} s of warm-up" if event.warmup_s else "",
    )
    return f"{event.name} started: {', '.join(filter(None, parts))}"


def verdict_level(result: AnyResult) -> Level:
    return {State.PASSED: Level.INFO, State.FAILED: Level.ERROR}.get(verdict_of(result).state, Level.WARNING)


def _scenario_ended_line(result: ScenarioResult, names: NodeNames) -> EventLine:
    outcome = result.outcome
    name = f"the {result.catalogue_name}'s load" if result.is_load_of_rounds else result.name
    notes = [
        (f"{outcome.not_started:,} never sent" if outcome.not_started else ""),
        names.in_quoted_text(result.note),
        slower_failures_note(result),
    ]
    notes.append(comparison_line(result, short=True))
    if not result.is_trial:  # a capacity trial's state already says whether it kept the limit
        notes.append(pass_fail_count_text(result.thresholds))
    text = " · ".join(
        [f"{name} {headline_of(result).sentence}", *(note for note in notes if note and note != Reason.STOPPED_EARLY)]
    )
    return EventLine(outcome.ended, "■", text, Topic.RUNS, verdict_level(result))


def short_ending_line(result: ScenarioResult, reason: str) -> EventLine | None:
    """Return a run's state, with ``reason`` in brackets, then a long stall and its speed. The load of rounds has none:
    they have lines."""
    if result.is_load_of_rounds:
        return None
    outcome = result.outcome
    metrics = [*(stall.text for stall in stall_lead([result])), f"{numbers.rate(outcome.rps)} req/s"]
    if outcome.p50_us is not None:
        metrics += [f"p50 {numbers.milliseconds(outcome.p50_us)} ms", f"p99 {numbers.milliseconds(outcome.p99_us)} ms"]
    if outcome.failures:
        metrics.append(f"{outcome.failures:,} failed")
    text = f"{result.name} {label_of(verdict_of(result).state)}{in_brackets(reason)}: {', '.join(metrics)}"
    return EventLine(outcome.ended, "■", text, Topic.RUNS, verdict_level(result))


def check_line(event: Event, names: NodeNames, now: float) -> EventLine | None:
    match event:
        case VerificationEnded(scenario, result):
            return _finding_event_line(scenario, _with_all_counts(result, names), names, now)
        case LateWritesFound(scenario, at, keys):
            return EventLine(at, "✗", late_phantoms_text(scenario, keys), Topic.PROBLEMS, Level.ERROR)
        case RegistersRead(first=first) if first is not None:
            return EventLine(first.at, "◐", format_stale_read(first, names(first.node)), Topic.PROBLEMS, Level.WARNING)
        case CheckEnded(scenario, finding):
            return _finding_event_line(scenario, finding, names, now)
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
