"""Turns a run's per-second counts into samples, and adds them up to the run's outcome.

A run's first seconds, its *opening*, are summed apart from the rest, so that the two can be compared. With a warm-up,
the opening is the warm-up, and the outcome has only the rest. Without one, the opening is the first `OPENING_S`
seconds, and the outcome has both.

A second counts the requests that ended in it, but a request belongs to the warm-up if it began there. So one second can
hold both kinds: `SecondCounts.of_warmup` has the warm-up's, and all other fields the measured ones.

Example: the warm-up lasts 2 s. A request is sent at 1.9 s and ends at 2.1 s. It is in the third sample, but not in the
outcome, which only notes it as `RunOutcome.ok_from_warmup`.
"""

from collections import deque
from dataclasses import replace

from msgspec import structs

from confman_tui.cluster.polling_mode import late_write_s
from confman_tui.load.metrics.adjusted_window import counted_window, window_without_cut_off
from confman_tui.load.metrics.load_end import NOTHING_UNFINISHED, LoadEnd
from confman_tui.load.metrics.request_sums import RequestSums, percentile_fields
from confman_tui.load.metrics.second_counts import FailureKey, OperationCounts, SecondCounts, add_counts
from confman_tui.load.metrics.second_metrics import failures_by_cause_and_text, sample_of
from confman_tui.measurement.histogram import LatencyCounts, encode, percentiles_us
from confman_tui.measurement.outcome import OpeningSeconds, RunOutcome, UncorrectedLatencies
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.server_replies import ReplyCollector, safe_to_keep
from confman_tui.measurement.window import MeasuredWindow, WindowTimes
from confman_tui.settings.values import MAX_USERS
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind

OPENING_S = 2.0
"""Without a warm-up, this many first seconds of a run (its opening) also get separate metrics."""
MAX_OPENING_SHARE = 0.4
"""The opening seconds are not reported separately if they exceed this share of the run."""
_ANY_KIND = OperationKind.GET
_RECENT_SECONDS = 3
"""`RunTotals.stall_threshold_s` is derived from the highest p99 latency of this many recent seconds."""


class RunTotals:
    """Adds up a run's seconds, in order. The outcome has the requests of the measured window."""

    def __init__(self, started: float, warmup_s: float = 0.0, *, has_count: bool = False) -> None:
        self.window = MeasuredWindow(started, warmup_s)
        self._has_count = has_count
        """Whether the run ends after a number of requests. Each sample then says how many were counted so far."""
        self.requests = 0
        """All requests so far, with those of the warm-up."""
        self._stopped_at: float | None = None
        self._opening = RequestSums()
        """The requests that ended in the warm-up or, without a warm-up, in the first `OPENING_S` seconds."""
        self._after_opening = RequestSums()
        self._members = RequestSums()
        """The requests to load balancers, with the member that responded in place of a node."""
        self._named = RequestSums()
        """A locustfile's requests, with their type and name in place of a node, and all counted as `_ANY_KIND`."""
        self._uncorrected = LatencyCounts()
        """Open loop: latencies from each request's actual start rather than from its due time."""
        self._redirects = LatencyCounts()
        self._redirected = 0
        self._failures: dict[FailureKey, int] = {}
        self._replies = ReplyCollector()
        self._client_errors = ReplyCollector()
        self._schedule_lag_s = 0.0
        """Open loop: the longest time that a request was overdue."""
        self._window_after_opening = MeasuredWindow(started, warmup_s or OPENING_S)
        """A window whose "warm-up" is the opening."""
        self._opening_counted_until = started
        self._open_loop = False
        self._most_users = 1
        self._not_started = 0
        self._stall_s = 0.0
        self._stalled: set[int] = set()
        self._recent_p99_us = deque[int](maxlen=_RECENT_SECONDS)
        self.stall_threshold_s = late_write_s(None)
        """A request that has been in flight for longer counts as stalled."""

    @property
    def warmup_over(self) -> bool:
        return not self.window.is_warming_up_at(self._opening_counted_until)

    @property
    def _requests_of_window(self) -> int:
        if self.window.warmup_s:
            return self._after_opening.requests
        return self.requests

    def add(self, second: SecondCounts) -> SecondSample:
        """Add the next second and return its sample. A second that begins in the warm-up belongs to the warm-up."""
        is_warmup = self.window.is_warming_up_at(second.start)
        is_opening = self._window_after_opening.is_warming_up_at(second.start)
        if is_opening:
            self._opening_counted_until = second.end
        self._follow_state_of_load(second)
        self.requests += second.requests

        all_requests = _with_safe_replies(second.with_warmup())
        measured = all_requests if second.of_warmup is None else _with_safe_replies(second)
        sample = sample_of(all_requests, is_warmup=is_warmup)
        if second.of_warmup is not None and not is_warmup:
            sample = replace(sample, without_warmup=sample_of(measured, is_warmup=False))

        # With a warm-up, ``measured`` has none of its requests, so it belongs to the rest even in a warm-up's second.
        if is_opening and not is_warmup:
            self._add_requests(measured, self._opening)
        else:
            self._add_requests(measured, self._after_opening)
        if second.of_warmup is not None:
            self._add_requests_of_warmup(second.of_warmup, ended_in_warmup=is_warmup)
        if not is_warmup:
            self._add_waits(second)
        if second.stopped_at is None:  # a locustfile may have stopped its users, and started others
            for sums in (self._opening, self._after_opening, self._members, self._named):
                sums.reopen_window()

        self._adjust_stall_threshold(sample)
        if self._has_count:
            sample = replace(sample, counted=self._requests_of_window)
        return sample

    def _follow_state_of_load(self, second: SecondCounts) -> None:
        """Learn from the second whether the load has stopped and is an open loop, and fill in what it can't know."""
        if self.requests:  # a process without users, such as Locust's master, never sees the load begin
            second.start_up_share = 0.0
        if second.stopped_at:
            self._stopped_at = max(self._stopped_at or second.stopped_at, second.stopped_at)
        self._most_users = max(self._most_users, second.users)
        if not second.users:  # nobody has reported this second
            second.stopped_at = self._stopped_at
        if second.rate > 0 or second.uncorrected:
            self._open_loop = True

    def _add_requests_of_warmup(self, counts: SecondCounts, *, ended_in_warmup: bool) -> None:
        if ended_in_warmup:
            self._opening.add(counts.by_node)
            return
        self._after_opening.add_from_warmup(counts.by_node)
        self._members.add_from_warmup(counts.by_member)
        self._named.add_from_warmup(_by_name(counts))

    def _adjust_stall_threshold(self, sample: SecondSample) -> None:
        if sample.p99_us is not None:
            self._recent_p99_us.append(sample.p99_us)
            self.stall_threshold_s = late_write_s(max(self._recent_p99_us) / 1e6)

    def _add_requests(self, second: SecondCounts, sums: RequestSums) -> None:
        sums.add(second.by_node)
        self._members.add(second.by_member)
        self._named.add(_by_name(second))
        self._uncorrected.add(second.uncorrected)
        self._redirects.add(second.redirects)
        self._redirected += second.redirected
        add_counts(self._failures, second.failures)
        self._replies.extend(second.server_replies)
        self._client_errors.extend(second.client_errors)

    def _add_waits(self, second: SecondCounts) -> None:
        self._not_started = second.not_started
        self._schedule_lag_s = max(self._schedule_lag_s, second.schedule_lag_s)
        self._stall_s = max(self._stall_s, second.client_stall_s)
        if len(self._stalled) < MAX_USERS:
            self._stalled.update(second.stalled)

    def outcome(self, ended: float, end: LoadEnd = NOTHING_UNFINISHED, *, stopped_early: bool) -> RunOutcome:
        """Return the totals of a run whose last request ``ended``, with no result files: the caller fills those in."""
        window = self.window
        sums = self._after_opening if window.warmup_s else self._opening.merged(self._after_opening)

        # A run may have been stopped at any time, even before its window began.
        ended = max(ended, window.load_began)
        started = min(window.start, ended)
        first_user_at = window.load_began + (end.first_user_after_s or 0.0)
        stopped_at = min(self._stopped_at or ended, ended)
        window_start = max(started, first_user_at)
        times = WindowTimes(
            first_user_s=first_user_at - window.load_began,
            start_s=window_start - window.load_began,
            length_s=round(max(0.0, stopped_at - window_start), 6),
            is_open_loop=self._open_loop,
        )
        if end.last_response_s is None:
            times = window_without_cut_off(times, end, sums)
        else:
            times = counted_window(times, end, self._busy_s(sums, end), sums, self._members)
            stopped_at = min(max(stopped_at, window.load_began + times.start_s + times.length_s), ended)

        # The backlog is the successes that were still queued when the window ended. They don't count as throughput.
        for part in (sums, self._members, self._named):
            part.leave_out_backlog(times)
        outcome = self._outcome_of(sums, started, ended, stopped_early=stopped_early)
        # Unfinished requests are compared with this p99 to tell whether they hung. Their age counts from when they
        # were sent, so an open loop uses its uncorrected p99, which leaves out the wait for a free user.
        p99_us = (outcome.uncorrected or outcome).p99_us
        hung = end.hung_requests(p99_us)
        outcome = replace(
            outcome,
            window_s=times.length_s,
            final_wait_s=round(ended - stopped_at, 6),
            ok_from_warmup=sums.ok_from_warmup,
            ok_after_window=sums.ok_after_window,
            shortfall=sums.shortfall(times),
            not_started=max(self._not_started, end.never_sent),
            hung_requests=len(hung),
            hung=hung,
            stall_unfinished=end.has_unfinished_stall(p99_us),
            think_s=end.mean_think_s,
        )
        return replace(outcome, opening=self._opening_metrics(outcome, first_user_at))

    def _busy_s(self, sums: RequestSums, end: LoadEnd) -> float:
        """Return the time that all users need for the window's successes, at the mean latency of any success in it.
        Only an open loop's own requests have a latency without the wait for a free user."""
        latencies = self._uncorrected if self._open_loop else sums.latencies_with_warmup()
        return (sums.ok.total() * latencies.mean_us / 1e6 + end.think_s) / self._most_users

    def _outcome_of(self, sums: RequestSums, started: float, ended: float, *, stopped_early: bool) -> RunOutcome:
        latencies = sums.latencies_of()
        read_latencies = sums.latencies_of(READ_KINDS)
        write_latencies = sums.latencies_of(WRITE_KINDS)
        reads_ok, reads_failed = sums.counts_of(READ_KINDS)
        writes_ok, writes_failed = sums.counts_of(WRITE_KINDS)
        by_node = sums.outcomes()
        causes, texts = failures_by_cause_and_text(self._failures)

        uncorrected = None
        if self._open_loop:
            uncorrected = _uncorrected_latencies(self._uncorrected)
        client_stall_s = None
        if sums.requests or self._stall_s:
            client_stall_s = round(self._stall_s, 6)
        named = {name: self._named.operation_outcome(kind, name) for name, kind in sorted(self._named.latencies)}

        return RunOutcome(
            started=started,
            ended=ended,
            requests=sums.requests,
            failures=sums.failed.total(),
            failures_by_cause=causes,
            error_texts=texts,
            error_causes={text: cause for _, cause, text in self._failures},
            reads_ok=reads_ok,
            writes_ok=writes_ok,
            **percentile_fields(RunOutcome, latencies),
            histogram=encode(latencies.histogram()),
            read_histogram=encode(read_latencies.histogram()),
            write_histogram=encode(write_latencies.histogram()),
            per_node={node_outcome.node: node_outcome.requests for node_outcome in by_node},
            redirected=self._redirected,
            files=(),
            stopped_early=stopped_early,
            reads_failed=reads_failed,
            writes_failed=writes_failed,
            redirect_p50_us=percentiles_us(self._redirects, (50.0,))[50.0],
            redirect_max_us=self._redirects.max_us,
            uncorrected=uncorrected,
            schedule_lag_s=self._schedule_lag_s,
            by_node=by_node,
            by_member=self._members.outcomes(),
            client_stall_s=client_stall_s,
            stalled_users=len(self._stalled),
            operations=sums.by_operation(),
            named=named,
            server_replies=self._replies.replies,
            client_errors=self._client_errors.replies,
            left_out_s=round(started - self.window.load_began, 6),
        )

    def _opening_metrics(self, outcome: RunOutcome, first_user_at: float) -> OpeningSeconds | None:
        """Return the metrics of the opening and of the rest; None if too little of the run is left to compare."""
        is_warmup = self.window.warmup_s > 0
        opening_s = self._opening_counted_until - first_user_at
        rest_s = outcome.stopped_at - self._opening_counted_until
        if opening_s <= 0 or rest_s <= 0:
            return None
        opening_share = round(opening_s / (opening_s + rest_s), 2)
        if not is_warmup and opening_share > MAX_OPENING_SHARE:
            return None

        if is_warmup:
            rest_rps = outcome.rps
        else:
            served_in_rest = max(0, self._after_opening.ok.total() - outcome.backlog_of())
            rest_rps = served_in_rest / rest_s
        rest_percentiles = percentiles_us(self._after_opening.latencies_of(), (50.0, 99.0))
        return OpeningSeconds(
            seconds=opening_s,
            ok=self._opening.ok.total(),
            failures=self._opening.failed.total(),
            **percentile_fields(OpeningSeconds, self._opening.latencies_of()),
            left_out=is_warmup,
            rest_rps=rest_rps,
            rest_p50_us=rest_percentiles[50.0],
            rest_p99_us=rest_percentiles[99.0],
        )


def _by_name(second: SecondCounts) -> dict[str, dict[OperationKind, OperationCounts]]:
    return {name: {_ANY_KIND: counts} for name, counts in second.named.items()}


def _with_safe_replies(second: SecondCounts) -> SecondCounts:
    """Return the measured requests' counts, with error messages that are safe to save and show."""
    return structs.replace(
        second,
        of_warmup=None,
        server_replies=ReplyCollector(map(safe_to_keep, second.server_replies)).replies,
        client_errors=ReplyCollector(map(safe_to_keep, second.client_errors)).replies,
    )


def _uncorrected_latencies(counts: LatencyCounts) -> UncorrectedLatencies:
    return UncorrectedLatencies(encode(counts.histogram()), **percentile_fields(UncorrectedLatencies, counts))
