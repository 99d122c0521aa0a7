"""Builds the `Headline` of scenarios or a series: its verdict, what ran, and its tiles.

A headline offers the same result in several lengths, and each renderer takes what it has room for:

- the *badge*: the verdict, with its glyph and main reason;
- the *lead*, and then the *subject* or the *answers*: what follows the badge in a page's first line;
- the *tiles*: the main numbers. In a summary without tiles, a tile is stated as a *fact* unless the table has it;
- the *phrases*: all of that in words, each with a topic that says how soon a narrow line drops it;
- the *circumstances*: what else belongs beside the numbers, such as the elections.

The tiles of *speed* are throughput and latency. Those of *impact* are downtime, stall, failed requests and lost writes.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from confman_tui.checks.counters import CHECK as COUNTERS
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.reads.finding import CHECK as READS
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted, format_target_rate, name_list
from confman_tui.elections.election import Election
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.count_time import time_texts, time_tile
from confman_tui.presentation.building.tiles import DURING_SNAPSHOT, impact_tiles, p50_text, speed_tiles
from confman_tui.presentation.first_line import SEPARATOR
from confman_tui.presentation.page import MAX_FIRST_LINE_WIDTH, Badge, Headline, Tile, Tone
from confman_tui.results.command import CommandResult
from confman_tui.results.comparison.disturbances import load_changes
from confman_tui.results.findings import findings_of, first_non_linearizable_reads
from confman_tui.results.headline_metric import HeadlineMetric as Phrase
from confman_tui.results.headline_metric import HeadlineTopic as Topic
from confman_tui.results.leader_snapshots import is_stall_in_snapshot
from confman_tui.results.model import ScenarioResult, ThresholdState
from confman_tui.results.series import RunSeries
from confman_tui.results.series_text import series_headline_metrics
from confman_tui.results.shown_stall import leading_stall, shown_stall
from confman_tui.results.thresholds.text import current_value_text, metric_text
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.results.verdict import State, Verdict, label_of, reason_label, verdict_of
from confman_tui.settings.faults.kinds import PAST_TENSE

TONE_BY_STATE: dict[State, Tone] = {**dict.fromkeys(State, "warn"), State.PASSED: "good", State.FAILED: "bad"}
STOPPED_GLYPH = "■"
_GLYPH_BY_STATE = dict.fromkeys(State, "▲") | {State.PASSED: "✓", State.FAILED: "✗", State.OVER_LIMIT: "↑"}
_PROMISE_SUFFIXES = {True: " (although the system promises it)", False: " (the system does not promise it)", None: ""}
"""The text after "reads not linearizable", by whether the system promises linearizable reads."""
_COUNT_LABELS_BY_CHECK = {
    COUNTERS: {"swapped": "swaps", "conflicts": "conflicts"},
    "watches": {"events": "watch events"},
    "leases": {"renewals": "lease renewals"},
}
_CLIENT_IMPACT = (Topic.DOWNTIME, Topic.CLIENT_STALL)
_FAULT_SOURCE_TEXTS = {"you": "by you", "drill": "by the drill", "schedule": "as scheduled"}


def badge_of(verdict: Verdict, tiles: Sequence[Tile] = (), where: str = "", lead: Sequence[Phrase] = ()) -> Badge:
    """Return the verdict as it is shown. ``where`` names the runs that its main reason comes from, if that leaves room
    for the ``lead``."""
    is_stopped = verdict.main_reason in (Reason.STOPPED_EARLY, Reason.STOPPED_IN_WARMUP)
    glyph = STOPPED_GLYPH if is_stopped else _GLYPH_BY_STATE[verdict.state]
    badge = Badge(glyph, label_of(verdict.state.value), TONE_BY_STATE[verdict.state], verdict.main_label)
    if verdict.state is State.OVER_LIMIT and verdict.main_reason == Reason.THRESHOLD_FAILED:
        return replace(badge, reason="")  # the state says it, and nothing has failed
    # a warning's reason gives way to write downtime and client stall; a failure's reason never does
    if verdict.state is State.PASSED_WITH_WARNINGS and _affected_clients(tiles):
        badge = replace(badge, short_text="passed (warnings)")
    with_runs = replace(badge, reason=" in ".join(filter(None, (verdict.main_label, where))))
    # the failures below the first line name their runs too
    line = SEPARATOR.join([f"{glyph} {with_runs.text}", *(number.text for number in lead)])
    return with_runs if len(line) < MAX_FIRST_LINE_WIDTH else badge


def stall_lead(results: Sequence[AnyResult]) -> tuple[Phrase, ...]:
    """Return the client stall as a headline's lead, if it is the worst number of these results."""
    stall = leading_stall(results)
    if stall is None:
        return ()
    short = f"stall {stall.seconds_text} s"
    if stall != shown_stall(results) and any(run.warmup_s for result in results for run in runs_in(result)):
        short += " in the warm-up"
    if is_stall_in_snapshot(stall, (run for result in results for run in runs_in(result))):
        return (Phrase(Topic.LONG_STALL, f"client {short} {DURING_SNAPSHOT}", f"{short} (snapshot)"),)
    return (Phrase(Topic.LONG_STALL, f"client {short}", short),)


def stall_first(phrases: Sequence[Phrase], tiles: Sequence[Tile], lead: Sequence[Phrase]) -> tuple[Phrase, ...]:
    """Return the phrases with the client stall in front, if the stall is the ``lead``.

    The stall tile's phrase is used if it is about the same stall. The tile covers only the measured time, so for a
    stall in the warm-up, the lead itself is used.
    """
    if not lead:
        return tuple(phrases)
    (stall,) = lead
    for tile in tiles:
        if tile.phrase is not None and tile.phrase.short == stall.text:
            others = [phrase for phrase in phrases if phrase.text != tile.phrase.text]
            return (tile.phrase._replace(topic=Topic.LONG_STALL), *others)
    return (stall, *phrases)


def scenarios_headline(
    results: Sequence[ScenarioResult], outside: Sequence[Finding] = (), labels: Sequence[str] = ()
) -> Headline:
    """Summarize one scenario or several. ``outside`` are findings that none has; ``labels`` replace the names."""
    if len(results) == 1 and not outside:
        verdict = verdict_of(results[0])
    else:
        verdict = CommandResult(tuple(results), tuple(outside)).verdict
    speed = speed_tiles(results)
    impact = impact_tiles(results)
    lead = stall_lead(results)
    elections = list(_election_phrases(results))
    circumstances = [*_repeat_phrases(results), *_changed_load_phrases(results), *elections]

    subject = "; ".join(filter(None, (_failed_threshold_text(verdict, results), _other_failures_text(verdict))))
    count_time = ""
    time_tiles: list[Tile] = []
    times: list[str] = []
    if len(results) == 1:
        time = time_tile(results[0])
        if time is not None:
            time_tiles.append(not_a_fact(time))
            count_time = time.fact or ""
        badge = badge_of(verdict, impact)
        counts = list(_operation_counts(results[0]))
        measured = [*phrases_of(time_tiles), *phrases_of(speed), *counts]
        answers = _impact_answers(impact, lead)
        if not (lead or subject or count_time or answers):
            answers = [_load_text(results[0])]  # scripts tell a plain pass by "passed:", so something must follow
    else:
        labels = labels or [result.name for result in results]
        badge = badge_of(verdict, impact, _blamed_text(verdict, results, labels), lead)
        counts = []
        times = time_texts(labels, results)
        measured = [Phrase(Topic.RUN_COUNT, _count_text(results)), *phrases_of(speed)]
        answers = _impact_answers(impact, lead) or suite_answers(speed)
        answers.insert(len(answers) if lead else 0, _count_text(results))

    phrases = [*measured, *circumstances, *phrases_of(impact), *failed_checks(verdict, results)]
    return Headline(
        badge,
        subject,
        tiles=(*time_tiles, *map(not_a_fact, speed), *_with_failures_in_table(impact)),
        phrases=stall_first(phrases, impact, lead),
        answers=tuple(answers),
        count_time=count_time,
        circumstances=(*times, *_texts_of([*elections, *counts])),
        lead=lead,
    )


def subject_of(verdict: Verdict, answer: str) -> str:
    return "; ".join(filter(None, (_other_failures_text(verdict), answer)))


def _failed_threshold_text(verdict: Verdict, results: Sequence[ScenarioResult]) -> str:
    """Give the metric and value of the first threshold that failed, if that is the badge's reason."""
    if verdict.main_reason != Reason.THRESHOLD_FAILED:
        return ""
    for result in results:
        for threshold in result.thresholds:
            if threshold.state is ThresholdState.FAILED and threshold.value is not None:
                return f"{metric_text(threshold)} was {current_value_text(threshold)}"
    return ""


def _other_failures_text(verdict: Verdict) -> str:
    """Name the failures that are neither the badge's reason nor follow from another."""
    words = dict.fromkeys(reason.word for reason in verdict.failures if reason.cause is None)
    others = [
        label_of(word, verdict.bottleneck, verdict.violation_counts) for word in words if word != verdict.main_reason
    ]
    return f"also {name_list(others)}" if others else ""


def not_a_fact(tile: Tile) -> Tile:
    return replace(tile, fact="")


def _with_failures_in_table(impact: Sequence[Tile]) -> list[Tile]:
    downtime, stall, failed, lost = impact
    return [downtime, stall, not_a_fact(failed), lost]


def _load_text(result: ScenarioResult) -> str:
    if result.rate is None or result.rate_changes:
        return result.shown_name
    return f"{result.shown_name} with --rate {format_target_rate(result.rate)}"


def _count_text(results: Sequence[ScenarioResult]) -> str:
    has_namesakes = len({result.name for result in results}) < len(results)
    return counted(len(results), "run" if has_namesakes else "scenario")


def _blamed_text(verdict: Verdict, results: Sequence[ScenarioResult], labels: Sequence[str]) -> str:
    """Name the results that have the main reason of a verdict that did not pass."""
    if not verdict.exit_code:
        return ""
    pairs = zip(labels, results, strict=True)
    return ", ".join(label for label, result in pairs if verdict_of(result).main_reason == verdict.main_reason)


def _repeat_phrases(results: Sequence[ScenarioResult]) -> Iterator[Phrase]:
    runs = max(len(result.repeats) for result in results)
    if runs > 1:
        yield Phrase(Topic.OTHER, f"medians of {runs} runs")


def _changed_load_phrases(results: Sequence[ScenarioResult]) -> Iterator[Phrase]:
    if len(results) == 1 and load_changes(results[0]):
        what = "users" if results[0].rate is None else "rate"
        yield Phrase(Topic.OTHER, f"{what} changed: not comparable", short=f"{what} changed")


def speed_texts(speed: Sequence[Tile], result: ScenarioResult) -> list[str]:
    throughput, latency = speed
    return [*_texts_of(phrases_of([throughput])), p50_text(result), *_texts_of(phrases_of([latency]))]


def suite_answers(speed: Sequence[Tile]) -> list[str]:
    """Return one answer for writes and reads together, since neither stands for the suite by itself."""
    texts = [f"{tile.details[0]} {tile.value}" for tile in speed if tile.phrase]
    return [f"p50 of {', '.join(texts)}"] if texts else []


def _impact_answers(impact: Sequence[Tile], lead: Sequence[Phrase]) -> list[str]:
    """Return how clients were affected, apart from the ``lead``, and whether writes were lost; nothing if clients were
    not affected."""
    if not _affected_clients(impact):
        return []
    downtime, stall, _, lost = impact
    shown = [lost]
    if downtime.phrase and downtime.tone != "good":
        shown.insert(0, downtime)
    elif not lead:
        shown.insert(0, stall)
    return [tile.phrase.short or tile.phrase.text for tile in shown if tile.phrase]


def _texts_of(phrases: Iterable[Phrase]) -> list[str]:
    return [phrase.text for phrase in phrases]


def series_headline(series: RunSeries) -> Headline:
    verdict = verdict_of(series)
    shape = series_headline_metrics(series)
    tiles = impact_tiles(series.results) if series.results else []
    # a sweep has a slope for each scenario, which are too long for the first line
    slopes = [metric for metric in shape if metric.topic is Topic.P99]
    findings = [metric for metric in shape if metric not in slopes]
    lead = stall_lead([series])
    head = Headline(
        badge_of(verdict),
        subject_of(verdict, "; ".join(_texts_of(findings))),
        tuple(tiles),
        stall_first([*shape, *phrases_of(tiles), *failed_checks(verdict, [series])], tiles, lead),
        answers=() if findings else (series.title,),
        circumstances=tuple(_texts_of(slopes)),
        lead=lead,
    )
    if series.was_stopped:
        return led_by_stop(head, f"stopped after {len(series.points)} of {counted(len(series.wanted), 'step')}")
    return head


def led_by_stop(head: Headline, text: str) -> Headline:
    """Say first that the result was stopped. The badge names only the worst reason, which may be another."""
    stop = Phrase(Topic.STOPPED, text, "stopped")
    head = replace(head, phrases=(stop, *head.phrases))
    if head.lead:
        return replace(head, lead=(stop, *head.lead))
    return replace(head, subject="; ".join(filter(None, (text, head.subject))))


def phrases_of(tiles: Sequence[Tile]) -> list[Phrase]:
    """Return the tiles' phrases. Once clients were affected, downtime and stall matter more than speed."""
    phrases = [tile.phrase for tile in tiles if tile.phrase is not None]
    if _affected_clients(tiles):
        return with_topic(Topic.LOST_WRITES, phrases, in_place_of=_CLIENT_IMPACT)
    return phrases


def with_topic(topic: Topic, phrases: Sequence[Phrase], in_place_of: Sequence[Topic]) -> list[Phrase]:
    """Move the phrases of the topics ``in_place_of`` to ``topic``, and so change how soon they are dropped."""
    return [phrase._replace(topic=topic) if phrase.topic in in_place_of else phrase for phrase in phrases]


def _affected_clients(tiles: Sequence[Tile]) -> bool:
    return any(tile.phrase and tile.phrase.topic in _CLIENT_IMPACT and tile.tone != "good" for tile in tiles)


def _operation_counts(result: ScenarioResult) -> Iterator[Phrase]:
    scope = " in one run" if len(result.repeats) > 1 else ""
    for finding in runs_in(result)[-1].findings:
        texts = []
        for metric, label in _COUNT_LABELS_BY_CHECK.get(finding.check, {}).items():
            if isinstance(count := finding.metrics.get(metric), int):
                texts.append(f"{count:,} {label}")
        if texts:
            yield Phrase(Topic.THROUGHPUT, ", ".join(texts) + scope, texts[0])


def _election_phrases(results: Sequence[ScenarioResult]) -> Iterator[Phrase]:
    counts = Counter[str]()
    for result in results:
        counts.update(_election_cause_text(election) for election in result.elections if not election.stalled)
    if not counts:
        return
    causes = list(counts) if len(counts) == 1 else [f"{count} {cause}" for cause, count in counts.items()]
    yield Phrase.with_detail(Topic.ELECTIONS, counted(counts.total(), "election"), f" ({', '.join(causes)})")


def _election_cause_text(election: Election) -> str:
    fault = election.fault
    if fault is not None:
        by_whom = _FAULT_SOURCE_TEXTS.get(fault.by, f"by {fault.by}")
        return f"{PAST_TENSE[fault.kind]} {by_whom}"
    return election.cause_label


def failed_checks(verdict: Verdict, results: Sequence[AnyResult]) -> Iterator[Phrase]:
    """Yield a phrase for each failed check that the headline does not name elsewhere.

    The badge already has the verdict's main reason, and a tile has the lost writes. A check that failed only as a
    consequence of another, as after a crash, is left out too.

    Reads that are not linearizable are an exception. They get a phrase even without an exit code, and even as the main
    reason, because the phrase adds whether the system promises linearizable reads. It is dropped only if that is
    unknown and the badge says the rest.
    """
    consequences = [reason.finding.check for reason in verdict.reasons if reason.cause is not None]
    for finding in findings_of(*results):
        is_main_reason = bool(finding.brief) and finding.brief == verdict.main_reason
        if finding.check == READS and (reads := first_non_linearizable_reads(*results)) is not None:
            if reads.promised is not None or not is_main_reason:
                suffix = _PROMISE_SUFFIXES[reads.promised]
                yield Phrase.with_detail(Topic.LINEARIZABILITY, "reads not linearizable", suffix)
            continue
        is_said_elsewhere = is_main_reason or finding.check in (DURABILITY, *consequences)
        if finding.exit_code and finding.brief and not is_said_elsewhere:
            topic = Topic.LOST_WRITES if finding.check == COUNTERS else Topic.OTHER
            yield Phrase(topic, reason_label(finding))
