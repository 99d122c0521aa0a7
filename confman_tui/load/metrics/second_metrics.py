"""Computes the metrics of one second from its counts."""

from collections.abc import Mapping

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.percentiles import PercentileFields, histogram_percentiles
from confman_tui.load.metrics.second_counts import (
    NO_NODE,
    FailureKey,
    OperationCounts,
    SecondCounts,
    add_counts,
    request_counts,
)
from confman_tui.load.metrics.slices import slices_of
from confman_tui.measurement.sample import NodeSample, OperationSample, SecondSample, merged_latencies
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS


def sample_of(second: SecondCounts, *, is_warmup: bool) -> SecondSample:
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
    causes, texts = failures_by_cause_and_text(second.failures)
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
        warmup=is_warmup,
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
        stall_unfinished=second.stall_unfinished,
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
        start_up_share=second.start_up_share,
        stopped_at=second.stopped_at,
        standstills=tuple(second.standstills),
        lacks_worker=second.lacks_worker,
        stalled_count=len(set(second.stalled)),
        failed_requests=second.failed_requests,
    )


def _operation_sample(counts: OperationCounts, known: PercentileFields | None) -> OperationSample:
    """Return one operation's sample. Pass its percentiles if they are ``known``, to save sorting on the load thread."""
    percentiles = known or OperationSample.percentiles_of(counts.latencies)
    return OperationSample(
        counts.ok, counts.failed, counts.latencies, counts.ok_after_window, counts.timeouts, **percentiles
    )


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


def failures_by_cause_and_text(failures: Mapping[FailureKey, int]) -> tuple[dict[Cause, int], dict[str, int]]:
    causes: dict[Cause, int] = {}
    texts: dict[str, int] = {}
    for (_, cause, text), count in failures.items():
        add_counts(causes, {cause: count})
        add_counts(texts, {text: count})
    return causes, texts
