"""Summarizes a run, drill or series in one line that starts with its verdict."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from confman_tui.checks.client_stall import ClientStall
from confman_tui.checks.counters import CHECK as COUNTERS
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.reads.finding import CHECK as READS
from confman_tui.cluster.elections import DowntimeKind, Election, ElectionCause
from confman_tui.core.errors import EXIT_OK, ExitReason, Reason
from confman_tui.core.plural import plural_s
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.tables.model import Tone
from confman_tui.presentation.tables.series_table import series_headline_metrics
from confman_tui.results.findings import AnyResult, findings_of, first_non_linearizable_reads
from confman_tui.results.formatting import milliseconds, rate, seconds
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import DrillEnded, Outage, RunSeries, ScenarioResult, downtime_events
from confman_tui.results.statistics.drill_rounds import drill_headline_metrics
from confman_tui.results.statistics.repeats import median_of, merge_verifications, repetitions_of
from confman_tui.results.verdict import State, Verdict, label_of, verdict_from_reasons, verdict_of
from confman_tui.settings.fault_kinds import PAST_TENSE

TONE_BY_STATE: dict[State, Tone] = {
    State.PASSED: "good",
    State.FAILED: "bad",
    State.PASSED_WITH_WARNINGS: "warn",
    State.INCONCLUSIVE: "warn",
    State.OVER_LIMIT: "warn",
}
STOPPED_GLYPH = "■"
_GLYPH_BY_STATE = {
    State.PASSED: "✓",
    State.FAILED: "✗",
    State.PASSED_WITH_WARNINGS: "▲",
    State.INCONCLUSIVE: "▲",
    State.OVER_LIMIT: "↑",
}
_TOPIC_BY_CHECK_NAME = {DOWNTIME: HeadlineTopic.DOWNTIME, COUNTERS: HeadlineTopic.LOST_WRITES}
_PROMISE_SUFFIXES = {True: " (although the system promises it)", False: " (the system does not promise it)", None: ""}
"""The text after "reads not linearizable", by whether the system promises linearizable reads."""
_COUNT_LABELS_BY_CHECK = {
    COUNTERS: {"swapped": "swaps", "conflicts": "conflicts"},
    "watches": {"events": "watch events"},
    "leases": {"renewals": "lease renewals"},
}
_FAULT_SOURCE_TEXTS = {"you": "by you", "drill": "by the drill", "schedule": "as scheduled"}


def verdict_glyph(verdict: Verdict) -> str:
    """Return the glyph: ``✓`` passed, ``✗`` failed, ``▲`` warnings or inconclusive, ``■`` stopped, ``↑`` over limit."""
    return (
        STOPPED_GLYPH
        if verdict.main_reason in (Reason.STOPPED_EARLY, Reason.STOPPED_IN_WARMUP)
        else _GLYPH_BY_STATE[verdict.state]
    )


def headline(result: AnyResult, name: str = "") -> str:
    """Return a line such as ``passed: 116.6 req/s, p99 3.4 ms, …``, prefixed with ``name`` if given."""
    parts = ", ".join(metric.text for metric in headline_metrics(result))
    return f"{f'{name} ' if name else ''}{verdict_prefix(verdict_of(result))}{': ' if parts else ''}{parts}"


def overall_headline(results: Sequence[ScenarioResult], other_reasons: Sequence[ExitReason] = ()) -> str:
    """Return one headline with the worst verdict; ``other_reasons`` are failures outside any scenario."""
    verdict, names, metrics = overall_verdict(results, other_reasons)
    if len(results) == 1 and verdict.exit_code in (*(one.code for one in verdict_of(results[0]).reasons), EXIT_OK):
        return headline(results[0])
    parts = [f"{len(results)} scenario{plural_s(len(results))}", *(one.text for one in metrics)]
    return f"{verdict_prefix(verdict, names)}: {', '.join(parts)}"


def overall_verdict(
    results: Sequence[ScenarioResult], other_reasons: Sequence[ExitReason] = ()
) -> tuple[Verdict, str, list[HeadlineMetric]]:
    """Return the combined verdict, the names of the scenarios that made it fail, and metrics over all scenarios."""
    own = {one.name: verdict_of(one) for one in results}
    reasons = [reason for one in results for reason in verdict_of(one).reasons]
    codes = {reason.code for reason in reasons}
    verdict = verdict_from_reasons([*reasons, *(reason for reason in other_reasons if reason.code not in codes)])
    names = ", ".join(name for name, one in own.items() if verdict.exit_code and one.main_reason == verdict.main_reason)
    runs, metrics = [run for one in results for run in repetitions_of(one)], []
    if failures := sum(run.failures for run in runs):
        metrics.append(_failed_requests_metric(failures, sum(run.requests for run in runs)))
    if real := sum(not election.stalled for one in results for election in one.elections):
        metrics.append(HeadlineMetric(HeadlineTopic.ELECTIONS, f"{real} election{plural_s(real)}"))
    return verdict, names, [*metrics, *_combined_metrics(list(results)), *_failed_check_metrics(verdict, *results)]


def verdict_prefix(verdict: Verdict, failed_scenario_names: str = "") -> str:
    """Return the start of a headline, such as ``failed (threshold failed in write-10u)``."""
    state = label_of(verdict.state.value)
    where = f" in {failed_scenario_names}" if failed_scenario_names else ""
    return f"{state} ({label_of(verdict.main_reason)}{where})" if verdict.main_reason else state


def headline_metrics(result: AnyResult) -> Iterator[HeadlineMetric]:
    match result:
        case ScenarioResult():
            yield HeadlineMetric(
                HeadlineTopic.THROUGHPUT, f"{rate(median_of(result, 'rps') or result.outcome.rps)} req/s"
            )
            if (p99 := median_of(result, "p99_us")) is not None:
                yield HeadlineMetric(HeadlineTopic.P99, f"p99 {milliseconds(p99)} ms")
            yield from _cas_watch_and_lease_count_metrics(result)
            if len(result.repeats) > 1:
                yield HeadlineMetric(HeadlineTopic.OTHER, f"medians of {len(result.repeats)} runs")
            if failures := sum(run.failures for run in repetitions_of(result)):
                requests = sum(run.requests for run in repetitions_of(result))
                yield _failed_requests_metric(failures, requests, (" in all runs" if len(result.repeats) > 1 else ""))
            yield from _election_and_downtime_metrics(result)
            yield from _longest_client_stall_metrics([result])
            yield from _durability_metrics(result.verification)
        case DrillEnded():
            yield from drill_headline_metrics(result.rounds)
            yield from [_client_stall_metric(result.stall)] if result.stall else []
            if result.is_rolling_restart or result.failures:
                yield _failed_requests_metric(result.failures, result.requests)
            yield from _durability_metrics(result.verification)
        case RunSeries():
            yield from series_headline_metrics(result)
            if result.capacity is None:
                yield from _combined_metrics(result.results)
    yield from _failed_check_metrics(verdict_of(result), result)


def _cas_watch_and_lease_count_metrics(result: ScenarioResult) -> Iterator[HeadlineMetric]:
    for finding in result.findings:
        counts = [
            (finding.metrics.get(name), label) for name, label in _COUNT_LABELS_BY_CHECK.get(finding.check, {}).items()
        ]
        if parts := [f"{count:,} {label}" for count, label in counts if isinstance(count, int)]:
            scope = " in one run" if len(result.repeats) > 1 else ""
            yield HeadlineMetric(HeadlineTopic.THROUGHPUT, ", ".join(parts) + scope, parts[0])


def _failed_requests_metric(failures: int, requests: int, suffix: str = "") -> HeadlineMetric:
    text = f"{failures:,} of {requests:,} requests failed{suffix}"
    return HeadlineMetric(HeadlineTopic.OTHER, text, f"{failures:,} failed{suffix}")


def _combined_metrics(results: list[ScenarioResult]) -> Iterator[HeadlineMetric]:
    if outages := [outage.seconds for result in results for outage in result.outages]:
        yield HeadlineMetric(HeadlineTopic.DOWNTIME, f"write downtime max {seconds(max(outages))}")
    yield from _longest_client_stall_metrics(results)
    yield from _durability_metrics(merge_verifications(one.verification for one in results))


def _election_and_downtime_metrics(result: ScenarioResult) -> Iterator[HeadlineMetric]:
    real = [one for one in result.elections if not one.stalled]
    if real:
        counts = Counter(map(_election_cause_text, real))
        causes = ", ".join((f"{count} " if len(counts) > 1 else "") + cause for cause, count in counts.items())
        elections = f"{len(real)} election{plural_s(len(real))}"
        yield HeadlineMetric.with_detail(HeadlineTopic.ELECTIONS, elections, f" ({causes})")
    if result.outages:
        yield _longest_downtime_metric(result.outages)


def _longest_downtime_metric(outages: Sequence[Outage]) -> HeadlineMetric:
    longest, events = max(outages, key=lambda one: one.seconds), len(downtime_events(outages))
    details = [f"longest of {events}"] if events > 1 else []
    if longest.reason is not None and longest.reason.kind is not DowntimeKind.NO_LEADER:
        details.append(longest.reason.text)
    detail = f" ({'; '.join(details)})" if details else ""
    return HeadlineMetric.with_detail(HeadlineTopic.DOWNTIME, f"{seconds(longest.seconds)} write downtime", detail)


def _election_cause_text(election: Election) -> str:
    fault, cause = election.fault, election.cause
    if fault is not None:
        return f"{PAST_TENSE[fault.kind]} {_FAULT_SOURCE_TEXTS.get(fault.by, f'by {fault.by}')}"
    return "cause unknown" if cause is None or cause is ElectionCause.UNKNOWN else cause.text


def _failed_check_metrics(verdict: Verdict, *results: AnyResult) -> Iterator[HeadlineMetric]:
    for finding in findings_of(*results):
        first = bool(finding.brief) and finding.brief == verdict.main_reason
        if finding.check == READS and (reads := first_non_linearizable_reads(*results)) is not None:
            if reads.promised is not None or not first:
                yield HeadlineMetric.with_detail(
                    HeadlineTopic.LINEARIZABILITY, "reads not linearizable", _PROMISE_SUFFIXES[reads.promised]
                )
        elif finding.exit_code and finding.brief and finding.check != DURABILITY and not first:
            yield HeadlineMetric(_TOPIC_BY_CHECK_NAME.get(finding.check, HeadlineTopic.OTHER), label_of(finding.brief))


def _durability_metrics(verification: Verification | None) -> Iterator[HeadlineMetric]:
    v = verification
    if v is None or not v.asked or not v.acknowledged:
        return
    if v.conclusive or v.failed:
        text = f"{v.lost:,} of {v.acknowledged:,} acknowledged writes lost"
        yield HeadlineMetric(HeadlineTopic.LOST_WRITES, text, f"{v.lost:,} lost")
        others = {"diverged": v.diverged, "phantom": v.phantom}
        yield from (HeadlineMetric(HeadlineTopic.OTHER, f"{count:,} {word}") for word, count in others.items() if count)
    else:
        yield HeadlineMetric(HeadlineTopic.OTHER, f"{v.acknowledged:,} acknowledged writes not verified")


def _longest_client_stall_metrics(results: list[ScenarioResult]) -> Iterator[HeadlineMetric]:
    if stalls := [result.stall for result in results if result.stall]:
        if any(result.outcome.writes_ok for result in results) and not any(result.outages for result in results):
            yield HeadlineMetric(HeadlineTopic.DOWNTIME, "no write downtime")
        yield _client_stall_metric(max(stalls))


def _client_stall_metric(stall: ClientStall) -> HeadlineMetric:
    return HeadlineMetric(HeadlineTopic.CLIENT_STALL, str(stall), str(stall._replace(users=0)))
