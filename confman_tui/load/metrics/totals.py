"""Turns a run's per-second counts into samples, and adds them up to the run's outcome."""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Collection, Mapping

from confman_tui.cluster.polling_mode import late_write_s
from confman_tui.core.percentiles import MedianAndTail, PercentileFields, histogram_percentiles
from confman_tui.load.metrics.histogram import LatencyCounts, encode, percentiles_us
from confman_tui.load.metrics.second_counts import (
    NO_NODE,
    FailureKey,
    OperationCounts,
    SecondCounts,
    add_counts,
    request_counts,
)
from confman_tui.load.metrics.server_replies import ReplyCollector, safe_to_keep
from confman_tui.load.metrics.slices import slices_of
from confman_tui.load.run_model.failure_causes import Cause
from confman_tui.load.run_model.outcome import (
    NodeOutcome,
    OpeningSeconds,
    OperationOutcome,
    RunOutcome,
    UncorrectedLatencies,
)
from confman_tui.load.run_model.sample import NodeSample, OperationSample, SecondSample, merged_latencies
from confman_tui.settings.values import MAX_USERS
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind

OPENING_S = 2.0
"""Without a warm-up, this many first seconds of a run (its opening) also get separate metrics."""
MAX_OPENING_SHARE = 0.4
"""The opening seconds are not reported separately if they exceed this share of the run."""
_ANY_KIND = OperationKind.GET
_RECENT_SECONDS = 3
"""`RunTotals.stall_threshold_s` is derived from the highest p99 latency of this many recent seconds."""


class _SumsByNode:
    """The sums of several seconds' requests by node (or member) and operation. Latencies are merged on demand."""

    def __init__(self) -> None:
        self.latencies = defaultdict[tuple[str, OperationKind], LatencyCounts](LatencyCounts)
        self.ok = Counter[tuple[str, OperationKind]]()
        self.failed = Counter[tuple[str, OperationKind]]()

    def add(self, by_node: Mapping[str, Mapping[OperationKind, OperationCounts]]) -> None:
        for node, sent in by_node.items():
            for kind, counts in sent.items():
                self.latencies[node, kind].add(counts.latencies)
                self.ok[node, kind] += counts.ok
                self.failed[node, kind] += counts.failed

    def merged(self, other: _SumsByNode) -> _SumsByNode:
        whole = _SumsByNode()
        for key in self.latencies | other.latencies:
            whole.latencies[key] = LatencyCounts.merged(
                *(part.latencies[key] for part in (self, other) if key in part.latencies)
            )
        whole.ok = self.ok + other.ok
        whole.failed = self.failed + other.failed
        return whole

    def counts_of(self, kinds: Collection[OperationKind], node: str | None = None) -> tuple[int, int]:
        """Return the numbers of successful and of failed requests of these kinds, to one node or to all."""
        keys = [(sent_to, kind) for sent_to, kind in self.latencies if kind in kinds and node in (None, sent_to)]
        return sum(self.ok[key] for key in keys), sum(self.failed[key] for key in keys)

    def latencies_of(
        self, kinds: Collection[OperationKind] = tuple(OperationKind), node: str | None = None
    ) -> LatencyCounts:
        return LatencyCounts.merged(
            *(counts for (sent_to, kind), counts in self.latencies.items() if kind in kinds and node in (None, sent_to))
        )

    def by_operation(self) -> dict[OperationKind, OperationOutcome]:
        sent = {kind for _, kind in self.latencies}
        return {kind: self.operation_outcome(kind) for kind in OperationKind if kind in sent}

    def operation_outcome(self, kind: OperationKind, node: str | None = None) -> OperationOutcome:
        counts = self.latencies_of((kind,), node)
        ok, failed = self.counts_of((kind,), node)
        return OperationOutcome(ok, failed, encode(counts.histogram()), **_percentiles(OperationOutcome, counts))

    @property
    def requests(self) -> int:
        return self.ok.total() + self.failed.total()

    def outcomes(self) -> tuple[NodeOutcome, ...]:
        return tuple(self._outcome_of_node(node) for node in sorted({node for node, _ in self.latencies} - {NO_NODE}))

    def _outcome_of_node(self, node: str) -> NodeOutcome:
        reads_ok, reads_failed = self.counts_of(READ_KINDS, node)
        writes_ok, writes_failed = self.counts_of(WRITE_KINDS, node)
        percentiles = _percentiles(NodeOutcome, self.latencies_of(node=node))
        return NodeOutcome(node, reads_ok, writes_ok, reads_failed, writes_failed, **percentiles)


class RunTotals:
    """Adds up a run's seconds, in order. The outcome is the sum of all samples except those of the warm-up."""

    def __init__(self, started: float, warmup_s: float = 0.0) -> None:
        self._started = started
        self._warmup_s = warmup_s
        self._opening = _SumsByNode()
        """The requests of the warm-up or, without a warm-up, of the first `OPENING_S` seconds."""
        self._after_opening = _SumsByNode()
        self._members = _SumsByNode()
        self._named = _SumsByNode()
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
        self._opening_ends = started + (warmup_s or OPENING_S)
        self._opening_counted_until = started
        self._open_loop = False
        self._not_started = 0
        self._stall_s = 0.0
        self._stalled: set[int] = set()
        self._recent_p99_us = deque[int](maxlen=_RECENT_SECONDS)
        self.stall_threshold_s = late_write_s(None)
        """A request that has been in flight for longer counts as stalled."""

    @property
    def requests(self) -> int:
        return self._opening.requests + self._after_opening.requests

    @property
    def warmup_over(self) -> bool:
        return not self._warmup_s or not self._is_in_opening(self._opening_counted_until)

    def _is_in_opening(self, at: float) -> bool:
        # seconds on the grid end a moment late; half a millisecond past the warm-up still belongs to it
        return at < self._opening_ends - 0.0005

    def _add_to_totals(self, second: SecondCounts, *, opening: bool) -> None:
        (self._opening if opening else self._after_opening).add(second.by_node)
        if opening:
            self._opening_counted_until = second.end
        self._open_loop = self._open_loop or second.rate > 0 or bool(second.uncorrected)
        self._not_started = second.not_started
        if opening and self._warmup_s:
            return
        self._members.add(second.by_member)
        self._named.add({name: {_ANY_KIND: counts} for name, counts in second.named.items()})
        self._uncorrected.add(second.uncorrected)
        self._redirects.add(second.redirects)
        self._redirected += second.redirected
        add_counts(self._failures, second.failures)
        self._replies.extend(second.server_replies)
        self._client_errors.extend(second.client_errors)
        self._schedule_lag_s = max(self._schedule_lag_s, second.schedule_lag_s)
        self._stall_s = max(self._stall_s, second.client_stall_s)
        if len(self._stalled) < MAX_USERS:
            self._stalled.update(second.stalled)

    def add(self, second: SecondCounts) -> SecondSample:
        """Add the next second and return its sample. A second that begins in the warm-up belongs to the warm-up."""
        opening = self._is_in_opening(second.start)
        second.server_replies = ReplyCollector(map(safe_to_keep, second.server_replies)).replies
        second.client_errors = ReplyCollector(map(safe_to_keep, second.client_errors)).replies
        self._add_to_totals(second, opening=opening)
        sent = second.by_operation()
        latencies = merged_latencies(counts.latencies for counts in sent.values())
        percentiles = SecondSample.percentiles_of(latencies)
        # with one kind of operation, its percentiles are those of the second
        known = OperationSample.percentiles_named(percentiles.get) if len(sent) == 1 else None
        operations = {kind: _operation_sample(counts, known) for kind, counts in sent.items()}
        reads = [part for kind, part in operations.items() if kind in READ_KINDS]
        writes = [part for kind, part in operations.items() if kind in WRITE_KINDS]
        uncorrected = histogram_percentiles(second.uncorrected, (50, 99, 100)) if second.uncorrected else [None] * 3
        uncorrected_p50_us, uncorrected_p99_us, uncorrected_max_us = uncorrected
        if (p99 := percentiles["p99_us"]) is not None:
            self._recent_p99_us.append(p99)
            self.stall_threshold_s = late_write_s(max(self._recent_p99_us) / 1e6)
        causes, texts = _failures_by_cause_and_text(second.failures)
        return SecondSample(
            start=second.start,
            end=second.end,
            users=second.users,
            reads_ok=sum(part.ok for part in reads),
            writes_ok=sum(part.ok for part in writes),
            failed=causes,
            **percentiles,
            in_flight=second.in_flight,
            oldest_in_flight_s=second.oldest_in_flight_s,
            per_node={node: count for node, count in request_counts(second.by_node).items() if node != NO_NODE},
            engine_cpu=second.engine_cpu,
            engine_wait=second.engine_wait,
            hub_lag_s=second.hub_lag_s,
            reads_failed=sum(part.failed for part in reads),
            writes_failed=sum(part.failed for part in writes),
            warmup=opening and self._warmup_s > 0,
            uncorrected_p50_us=uncorrected_p50_us,
            uncorrected_p99_us=uncorrected_p99_us,
            uncorrected_max_us=uncorrected_max_us,
            not_started=second.not_started,
            schedule_lag_s=second.schedule_lag_s,
            rate=second.rate or None,
            worker_cpu=second.worker_cpu,
            reads_within=second.reads_within(),
            latencies=latencies,
            operations=operations,
            worker_wait=second.worker_wait,
            client_stall_s=second.client_stall_s,
            stalled=tuple(second.stalled),
            still_stalled=second.still_stalled,
            error_texts=texts,
            error_causes={text: cause for _, cause, text in second.failures},
            named={name: _operation_sample(counts, None) for name, counts in second.named.items()},
            per_member=request_counts(second.by_member),
            unsent=second.unsent,
            longest_failure_s=second.longest_failure_s,
            slices=slices_of(second),
            server_replies=second.server_replies,
            client_errors=second.client_errors,
            by_node=_node_samples(second, percentiles),
            stalled_count=len(set(second.stalled)),
        )

    def outcome(self, ended: float, *, stopped_early: bool) -> RunOutcome:
        """Return the run's totals so far, with an empty list of result files for the caller to fill in."""
        left_out = self._warmup_s > 0
        sums = self._after_opening if left_out else self._opening.merged(self._after_opening)
        started = self._opening_counted_until if left_out else self._started
        reads, writes, whole = map(sums.latencies_of, (READ_KINDS, WRITE_KINDS, tuple(OperationKind)))
        by_node = sums.outcomes()
        (reads_ok, reads_failed), (writes_ok, writes_failed) = map(sums.counts_of, (READ_KINDS, WRITE_KINDS))
        causes, texts = _failures_by_cause_and_text(self._failures)
        return RunOutcome(
            started=started,
            ended=max(ended, started),
            requests=sums.requests,
            failures=sums.failed.total(),
            failures_by_cause=causes,
            error_texts=texts,
            error_causes={text: cause for _, cause, text in self._failures},
            reads_ok=reads_ok,
            writes_ok=writes_ok,
            **_percentiles(RunOutcome, whole),
            histogram=encode(whole.histogram()),
            read_histogram=encode(reads.histogram()),
            write_histogram=encode(writes.histogram()),
            per_node={node_outcome.node: node_outcome.requests for node_outcome in by_node},
            redirected=self._redirected,
            files=(),
            stopped_early=stopped_early,
            reads_failed=reads_failed,
            writes_failed=writes_failed,
            redirect_p50_us=percentiles_us(self._redirects, (50.0,))[50.0],
            redirect_max_us=self._redirects.max_us,
            opening=self._opening_metrics(ended, is_warmup=left_out),
            uncorrected=_uncorrected_latencies(self._uncorrected) if self._open_loop else None,
            not_started=self._not_started,
            schedule_lag_s=self._schedule_lag_s,
            by_node=by_node,
            by_member=self._members.outcomes(),
            client_stall_s=round(self._stall_s, 6) if sums.requests or self._stall_s else None,
            stalled_users=len(self._stalled),
            operations=sums.by_operation(),
            named={name: self._named.operation_outcome(kind, name) for name, kind in sorted(self._named.latencies)},
            server_replies=self._replies.replies,
            client_errors=self._client_errors.replies,
            left_out_s=round(started - self._started, 6),
        )

    def _opening_metrics(self, ended: float, *, is_warmup: bool) -> OpeningSeconds | None:
        seconds, rest_s = self._opening_counted_until - self._started, ended - self._opening_counted_until
        if seconds <= 0 or rest_s <= 0 or (not is_warmup and seconds > MAX_OPENING_SHARE * (seconds + rest_s)):
            return None
        first, rest = self._opening.latencies_of(), self._after_opening.latencies_of()
        rest_percents = percentiles_us(rest, (50.0, 99.0))
        return OpeningSeconds(
            seconds=seconds,
            ok=self._opening.ok.total(),
            failures=self._opening.failed.total(),
            **_percentiles(OpeningSeconds, first),
            left_out=is_warmup,
            rest_rps=self._after_opening.ok.total() / rest_s,
            rest_p50_us=rest_percents[50.0],
            rest_p99_us=rest_percents[99.0],
        )


def _percentiles(kind: type[MedianAndTail], counts: LatencyCounts) -> PercentileFields:
    return kind.percentiles_from(counts.nearest_ranks) if counts.total else kind.no_percentiles()


def _operation_sample(counts: OperationCounts, known: PercentileFields | None) -> OperationSample:
    """Return one operation's sample. Pass its percentiles if they are ``known``, to save sorting on the load thread."""
    percentiles = known or OperationSample.percentiles_of(counts.latencies)
    return OperationSample(counts.ok, counts.failed, counts.latencies, **percentiles)


def _node_samples(second: SecondCounts, of_all_nodes: PercentileFields) -> dict[str, NodeSample]:
    samples = {}
    for node in sorted({*second.by_node, *second.waiting_by_node} - {NO_NODE}):
        sent = second.by_node.get(node, {}).values()
        if second.by_node.keys() == {node}:  # saves sorting on the load thread
            percentiles = NodeSample.percentiles_named(of_all_nodes.get)
        else:
            percentiles = NodeSample.percentiles_of(merged_latencies(counts.latencies for counts in sent))
        ok = sum(counts.ok for counts in sent)
        failed = sum(counts.failed for counts in sent)
        samples[node] = NodeSample(ok, failed, round(second.waiting_by_node.get(node, 0.0), 3), **percentiles)
    return samples


def _failures_by_cause_and_text(failures: Mapping[FailureKey, int]) -> tuple[dict[Cause, int], dict[str, int]]:
    causes: dict[Cause, int] = {}
    texts: dict[str, int] = {}
    for (_, cause, text), count in failures.items():
        add_counts(causes, {cause: count})
        add_counts(texts, {text: count})
    return causes, texts


def _uncorrected_latencies(counts: LatencyCounts) -> UncorrectedLatencies:
    return UncorrectedLatencies(encode(counts.histogram()), **_percentiles(UncorrectedLatencies, counts))
