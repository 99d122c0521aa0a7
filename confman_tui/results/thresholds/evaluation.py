"""Computes threshold values and checks them against a run's result. The module `live` checks sliding windows.

A threshold names a metric, whose `Metric` (``threshold.definition``) says where the value comes from: its ``family``
chooses the function here, its ``selection`` the requests, and its ``field`` the attribute to read. Some values are only
*lower bounds*, because part of the run was not observed. Their threshold is inconclusive if a higher value could change
its result.
"""

import math
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple, Protocol

from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.unobserved import own_stalls_among
from confman_tui.core.percentiles import PERCENTILES, histogram_percentiles
from confman_tui.core.periods import covered_s
from confman_tui.elections.election import Election, ElectionCause, cause_counts
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.histogram import decode_buckets
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.sample import merged_latencies
from confman_tui.results import lower_bounds
from confman_tui.results.metrics import values_in
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.thresholds.bounds import aggregate, as_lower_bound, check_value
from confman_tui.results.thresholds.downtime_limits import check_downtime, downtime_value
from confman_tui.results.thresholds.grammar import Threshold, ThresholdError, parse_saved
from confman_tui.results.thresholds.metrics import (
    ALWAYS_KNOWN_COUNTS,
    ELECTION_CAUSES,
    MetricFamily,
    NamedRequests,
    RequestGroup,
    Selection,
)

_SEVERITY = {
    ThresholdState.PASSED: 0,
    ThresholdState.PENDING: 1,
    ThresholdState.INCONCLUSIVE: 2,
    ThresholdState.UNKNOWN: 3,
    ThresholdState.FAILED: 4,
}
_THROUGHPUT_NOT_BACK = "throughput was not seen to come back"
_REQUEST_NOUNS: dict[Selection, str] = {
    RequestGroup.READS: "read",
    RequestGroup.WRITES: "write",
    RequestGroup.ALL: "request",
}


class RequestStatistics(Protocol):
    """Statistics of the requests that a threshold applies to."""

    ok: int
    failed: int

    @property
    def rps(self) -> float | None:
        """The throughput; None if no time was measured."""

    def mean(self) -> float | None:
        """Return the mean latency in µs; None if unknown."""

    def percentile(self, percent: float) -> float | None:
        """Return a latency percentile in µs; None if unknown."""


class _RequestTotals(NamedTuple):
    ok: int
    failed: int
    rps: float
    histogram: str


def _selected_totals(outcome: RunOutcome, selection: Selection) -> list[_RequestTotals]:
    """Return the totals of a group of requests, or those of each operation or request name that is selected."""
    if selection is RequestGroup.ALL:
        return [_RequestTotals(outcome.requests - outcome.failures, outcome.failures, outcome.rps, outcome.histogram)]
    if selection is RequestGroup.READS:
        return [_RequestTotals(outcome.reads_ok, outcome.reads_failed, outcome.read_rps, outcome.read_histogram)]
    if selection is RequestGroup.WRITES:
        return [_RequestTotals(outcome.writes_ok, outcome.writes_failed, outcome.write_rps, outcome.write_histogram)]
    if isinstance(selection, NamedRequests):
        totals_by_request_name = outcome.named  # only a locustfile names its requests
        rows = selection.matching_rows(totals_by_request_name)
    else:
        rows = [row for kind, row in outcome.operations.items() if kind is selection]
    return [_RequestTotals(row.ok, row.failures, outcome.rps_of(row), row.histogram) for row in rows]


class _FinishedRunStatistics:
    """The `RequestStatistics` of the selected requests of a whole run, with the latencies of only its successes."""

    def __init__(self, result: ScenarioResult, selection: Selection) -> None:
        outcome = result.outcome
        all_ok = outcome.requests - outcome.failures
        parts = _selected_totals(outcome, selection)
        self.ok = sum(part.ok for part in parts)
        self.failed = sum(part.failed for part in parts)
        # Rounded, since 7 requests in 0.07 s must not be below 100 a second.
        self.rps = round(sum(part.rps for part in parts), 9) if outcome.measured_s > 0 else None
        self._histograms: tuple[str, ...] = tuple(part.histogram for part in parts)
        self._max_latency_us = float(outcome.max_us or 0) or math.inf
        self._saved_percentiles: dict[float, int | None] = {}
        if not self.ok:
            self._histograms = ()
        elif self.ok == all_ok:  # no other request succeeded, so the run's own percentiles apply
            self._histograms = (outcome.histogram,)
            self._saved_percentiles = {saved.percent: getattr(outcome, saved.field) for saved in PERCENTILES}

    def mean(self) -> float | None:
        buckets = _merged_buckets(self._histograms)
        if not buckets:
            return None
        total_us = sum(latency_us * count for latency_us, count in buckets.items())
        # A bucket stands for its upper bound, which may lie above the slowest request.
        return min(total_us / sum(buckets.values()), self._max_latency_us)

    def percentile(self, percent: float) -> float | None:
        saved_us = self._saved_percentiles.get(percent)
        if saved_us is not None:
            return float(saved_us)
        buckets = _merged_buckets(self._histograms)
        if not buckets:
            return None
        return min(float(histogram_percentiles(buckets, [percent])[0]), self._max_latency_us)


@lru_cache(maxsize=8)
def _merged_buckets(histograms: tuple[str, ...]) -> Mapping[int, int]:
    """Merge encoded histograms into counts by latency in µs (the bucket's upper bound, up to 0.1 % too high)."""
    return merged_latencies(decode_buckets(histogram) for histogram in histograms if histogram)


def check_against_result(threshold: Threshold, result: ScenarioResult) -> ThresholdOutcome:
    if threshold.window_s is not None:
        return check_value(threshold, None, "windows are only checked during a run")
    outcome = result.outcome
    family = threshold.definition.family
    if family is MetricFamily.WRITE_VERIFICATION:
        value, why = _verification_value(threshold, result.verification, NodeNames(result.node_names))
        return check_value(threshold, value, why)
    if family is MetricFamily.RESULT:
        ((row, value),) = values_in(result, lambda row: row.name == threshold.definition.field)
        checked = check_value(threshold, value, f"{row.label} was not measured")
        return as_lower_bound(threshold, checked, row.why_lower_bound(result))
    if family is MetricFamily.STALE_READS:
        return check_value(threshold, *_stale_reads_value(threshold, result.reads_verdict))
    if family is MetricFamily.CLIENT_STALL:
        return _check_client_stall(threshold, result)
    if family is MetricFamily.ELECTIONS:
        return check_elections(threshold, result.elections, result.missed_elections)
    if family is MetricFamily.WRITE_DOWNTIME:
        return check_downtime(threshold, result)
    requests = _FinishedRunStatistics(result, threshold.definition.selection)
    value = threshold_value(threshold, requests, not_started=outcome.not_started, late_s=outcome.schedule_lag_s)
    return check_value(threshold, value, _missing_value_reason(threshold, requests))


def why_no_requests(threshold: Threshold, result: ScenarioResult) -> str:
    """Return the reason if the run had none of the requests whose failures or name the threshold is about."""
    selection = threshold.definition.selection
    if isinstance(selection, NamedRequests):
        return "" if selection.matching_rows(result.outcome.named) else f"there was no request named {selection}"
    if threshold.definition.family is not MetricFamily.FAILURES:
        return ""
    requests = _FinishedRunStatistics(result, selection)
    return "" if requests.ok + requests.failed else _missing_value_reason(threshold, requests)


def _check_client_stall(threshold: Threshold, result: ScenarioResult) -> ThresholdOutcome:
    """Check the longest client stall. A failure that this program's own stalls can explain is only inconclusive.

    For example, a client stall of 4 s does not fail ``stall.max<3s`` if this program itself was stalled for 2 s.
    """
    stall_s = result.outcome.client_stall_s if result.outcome.requests else None
    checked = check_value(threshold, stall_s, "client stall was not measured")
    # The times in which the load itself stood still are left out here, since ``observed.py`` allows for them later.
    standstills = own_stalls_among(result.load_standstills)
    own_stall_s = sum(
        end - start - covered_s(standstills, start, end) for start, end in own_stalls_among(result.unobserved)
    )
    if stall_s is not None and checked.failed and threshold.passes(max(0.0, stall_s - own_stall_s)):
        return replace(checked, state=ThresholdState.INCONCLUSIVE, why=lower_bounds.NOT_ALWAYS_OBSERVED)
    why_lower_bound = lower_bounds.of_client_stall(result)
    if why_lower_bound:
        return as_lower_bound(threshold, checked, why_lower_bound)
    # While the load stood still, users in their think time sent nothing, so a stall that long may have been missed.
    longest_standstill_s = max((gap.seconds for gap in result.load_standstills), default=0.0)
    return as_lower_bound(threshold, checked, lower_bounds.NOT_ALWAYS_OBSERVED, longest_standstill_s)


def check_elections(threshold: Threshold, elections: Sequence[Election], missed: int | None) -> ThresholdOutcome:
    """Check the elections that were seen. Up to ``missed`` others may have gone unseen; None means any number."""
    value = election_value(threshold, elections)
    if value is None:
        by_cause = threshold.aggregation in ELECTION_CAUSES
        why = "the causes of its elections were not checked" if by_cause else "no election showed this step"
        return check_value(threshold, None, why)
    checked = check_value(threshold, value)
    if any(_is_lower_bound(threshold, election) for election in elections):
        return as_lower_bound(threshold, checked, _THROUGHPUT_NOT_BACK)
    if missed == 0:
        return checked
    # a missed election adds one to a count, but may have taken any time
    is_on_duration = bool(threshold.definition.field)
    highest = math.inf if missed is None or is_on_duration else value + missed
    return as_lower_bound(threshold, checked, lower_bounds.ELECTIONS_MAY_BE_MISSING, highest)


def _missing_value_reason(threshold: Threshold, requests: RequestStatistics) -> str:
    what = _REQUEST_NOUNS.get(threshold.definition.selection, f"{threshold.definition.selection} request")
    if threshold.aggregation in ("rate", "rps", "count"):
        return f"there was no {what}"
    return f"the result holds no latencies of its {what}s" if requests.ok else f"no {what} succeeded"


def threshold_value(
    threshold: Threshold,
    requests: RequestStatistics | None,
    outages: Sequence[float] = (),
    elections: Sequence[Election] = (),
    not_started: int = 0,
    late_s: float = 0.0,
) -> float | None:
    """Return the measured value of the threshold's metric; None without data. ``outages`` are write downtimes in
    seconds, ``not_started`` counts scheduled requests that were never sent, and ``late_s`` is the max send delay."""
    match threshold.definition.family:
        case MetricFamily.LATENCY | MetricFamily.FAILURES if requests is not None:
            return _request_value(threshold, requests)
        case MetricFamily.WRITE_DOWNTIME:
            return downtime_value(threshold, outages)
        case MetricFamily.ELECTIONS:
            return election_value(threshold, elections)
        case MetricFamily.SCHEDULE:
            return float(not_started) if threshold.metric == "not_started" else late_s
    return None


def _request_value(threshold: Threshold, requests: RequestStatistics) -> float | None:
    ok = requests.ok
    failed = requests.failed
    # A whole run without requests has no failure count and no throughput. A window without any has both: zero.
    if threshold.request and not ok + failed and threshold.window_s is None:
        return None  # a mistyped name must not pass
    if threshold.aggregation == "count" and threshold.definition.family is MetricFamily.FAILURES:
        return float(failed) if ok + failed or threshold.window_s is not None else None
    if threshold.aggregation == "count":
        return float(ok)
    if threshold.aggregation == "rate":
        return failed / (ok + failed) if ok + failed else None
    if threshold.aggregation == "rps":
        has_throughput = ok + failed > 0 or threshold.window_s is not None
        return requests.rps if has_throughput else None
    return requests.mean() if threshold.as_percentile is None else requests.percentile(threshold.as_percentile)


def election_value(threshold: Threshold, elections: Sequence[Election]) -> float | None:
    """Return an election metric, ignoring stalls after which the same leader continued. Return None without data, or if
    the threshold counts the elections of one cause and the causes are unknown."""
    counted = [election for election in elections if not election.stalled]
    if threshold.aggregation in ELECTION_CAUSES:
        counts = cause_counts(counted)
        return None if counts is None else float(counts[ElectionCause(threshold.aggregation)])
    if not threshold.definition.field:
        return float(len(counted))
    times_s: list[float] = []
    for election in counted:
        field = "recover90_at_least_s" if _is_lower_bound(threshold, election) else threshold.definition.field
        seconds = getattr(election, field)
        if seconds is not None:
            times_s.append(seconds)
    return aggregate(times_s, threshold.aggregation, threshold.as_percentile)


def _is_lower_bound(threshold: Threshold, election: Election) -> bool:
    """Return whether the threshold limits the time until 90 % of the throughput was back, and only a lower bound of
    that time is known for this election."""
    is_on_throughput = threshold.definition.field == "recover90_s"
    return is_on_throughput and not election.stalled and election.recover90_at_least_s is not None


def _verification_value(
    threshold: Threshold, verified: Verification | None, names: NodeNames = NO_NAMES
) -> tuple[float | None, str]:
    """Return (count, "") from the write verification, or (None, reason) if the count is unknown. A count of 0 is
    unknown if the verification was inconclusive."""
    if verified is None:
        return None, "no writes were verified"
    count: int = getattr(verified, threshold.definition.field)
    if count or verified.conclusive or threshold.definition.field in ALWAYS_KNOWN_COUNTS:
        return float(count), ""
    if not verified.asked:
        return None, "the writes were not verified (--verify off)"
    return None, f"the writes could not be checked: {names.in_quoted_text(verified.note) or 'nothing was read back'}"


def _stale_reads_value(threshold: Threshold, verdict: ReadsVerdict | None) -> tuple[float | None, str]:
    """Return (count or age in seconds of stale reads, ""), or (None, reason) if too few reads were checked to tell."""
    if verdict is None:
        return None, "the reads were not checked (--check-reads)"
    if not verdict.stale and not verdict.enough:
        return None, f"the reads could not be checked: {verdict.note}"
    if threshold.aggregation == "count":
        return float(verdict.stale), ""
    return verdict.oldest_s or 0.0, ""


def merge_worst_results(
    earlier: Sequence[ThresholdOutcome], latest: Sequence[ThresholdOutcome]
) -> tuple[ThresholdOutcome, ...]:
    """Combine the threshold results of two repeats, so that a failure in either counts."""
    earlier_by_expression = {result.expression: result for result in earlier}
    latest_expressions = {result.expression for result in latest}
    merged = [result for result in earlier if result.expression not in latest_expressions]
    for result in latest:
        before = earlier_by_expression.get(result.expression)
        if before is None:
            merged.append(result)
        else:
            worse = _worse_result(before, result)
            merged.append(replace(worse, is_lower_bound=before.is_lower_bound or result.is_lower_bound))
    return tuple(merged)


def _worse_result(before: ThresholdOutcome, latest: ThresholdOutcome) -> ThresholdOutcome:
    """Return the result with the worse state or, if the states are equal, with the worse value."""
    if _SEVERITY[latest.state] != _SEVERITY[before.state]:
        return max(before, latest, key=lambda result: _SEVERITY[result.state])
    if latest.value is None or before.value is None:
        return latest
    try:
        higher_is_worse = parse_saved(latest.expression).operator in ("<", "<=", "==")
    except ThresholdError:  # from a file of another version
        return latest
    if higher_is_worse:
        return before if before.value > latest.value else latest
    return before if before.value < latest.value else latest


def recheck_verification(
    before: Sequence[ThresholdOutcome], verification: Verification
) -> tuple[ThresholdOutcome, ...]:
    """Recheck the thresholds on verified writes against a later verification, keeping each one's worse result."""
    results = []
    for result in before:
        with suppress(ThresholdError):  # from a file of another version
            threshold = parse_saved(result.expression)
            if threshold.definition.family is MetricFamily.WRITE_VERIFICATION:
                result = _worse_result(result, check_value(threshold, *_verification_value(threshold, verification)))
        results.append(result)
    return tuple(results)
