"""Checks that a worker's report or a master's plan is plausible, once its fields are known to be within bounds.

The master checks each report as it arrives, and expels a worker whose report can't be true. A worker checks each plan
before it prepares the run.

Workers with the token are trusted to report honest metrics. But a report about a future second, about unknown nodes, or
about another worker's writes would spoil the other workers' metrics, the verification and the files.
"""

import re
from collections import Counter
from collections.abc import Collection
from math import inf

from locust.stats import bucket_response_time

from confman_tui.core.sizes import MAX_PAYLOAD
from confman_tui.core.tiers import is_benchmark_namespace
from confman_tui.history.operation import Kind, Operation
from confman_tui.load.metrics.second_counts import (
    MAX_REQUESTS_PER_SECOND,
    MAX_TEXT_LENGTH,
    FailureKey,
    OperationCounts,
    SecondCounts,
    request_counts,
)
from confman_tui.load.transport.reply_text import MAX_MESSAGE_CHARS
from confman_tui.load.workers.plan import WorkerShare
from confman_tui.load.workers.protocol.envelope import Stats
from confman_tui.load.workers.protocol.messages import SecondCounted, WritesReported, safe_line
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.values import MAX_COUNT, MAX_RATE, MAX_SWEEP_KEYS, MAX_USERS
from confman_tui.settings.workload import MAX_KEYS, MAX_LIST_SIZE, MAX_WARMUP_KEYS, WRITE_KINDS, OperationKind

MAX_CLOCK_ERROR_S = 5.0
"""The max error of a worker's clock after its offset is corrected."""
_MAX_SECONDS_AHEAD = 5
_MAX_EXTRA_STATS_SECONDS = 60
_MAX_RUN_S = 2 * 86_400.0
_MAX_SEEDED_KEYS = 2 * MAX_SWEEP_KEYS
_MAX_NAMESPACES = 10_000
_MAX_WORKERS = 128
_MAX_WRITES_PER_S = 20_000
"""The highest plausible write rate of one worker, which is more than a process can send."""


class Implausible(Exception):
    """A report can't be true; the text says why."""


class WorkerReportChecker:
    """Checks one worker's reports about one run, and raises `Implausible` for a report that can't be true."""

    def __init__(self, share: WorkerShare, plan: RunPlan) -> None:
        self._share = share
        self._namespaces = frozenset(plan.namespaces)
        self._key_space = plan.key_space
        self._logged_reads = {
            Kind.VALUE_READ: plan.check_values != "off",
            Kind.OTHER_KEY_READ: True,
            Kind.MISSED_READ: plan.checks_missed_keys,
        }
        self._read_namespaces = self._namespaces.union(namespace for namespace, _key in plan.keys)
        self._warmup_keys = frozenset(plan.warmup_keys)
        self._kinds = {Kind[kind.name] for kind in plan.workload.mix if kind in WRITE_KINDS}
        # With the token 00a1b, this matches key-00a1b2c3d4e5.
        self._match_own_key = re.compile(rf"key-{re.escape(share.token)}[0-9a-f]{{7}}").fullmatch
        self._last_second_number = 0
        self._writes = 0
        self.requests = 0
        self.locust_requests = 0
        """The requests in the worker's Locust statistics; ``requests`` is the sum of its per-second counts."""
        self._locust_seconds: set[int] = set()
        """The seconds that the worker's Locust statistics cover, on its own clock."""

    def check_second(
        self, message: SecondCounted, run_started_at: float, received_at: float, nodes: Collection[str]
    ) -> None:
        """Check a worker's request counts for one second of the run: their order, times, nodes and sums."""
        if not self._last_second_number < message.number <= received_at - run_started_at + _MAX_SECONDS_AHEAD:
            raise Implausible("a second out of turn")
        self._check_counts(message.counts, run_started_at, received_at, nodes)
        if (of_warmup := message.counts.of_warmup) is not None:
            if of_warmup.of_warmup is not None:
                raise Implausible("a warm-up of the warm-up")
            self._check_counts(of_warmup, run_started_at, received_at, nodes)
        self._last_second_number = message.number
        self.requests += message.counts.requests

    def _check_counts(
        self, counts: SecondCounts, run_started_at: float, received_at: float, nodes: Collection[str]
    ) -> None:
        """Check the counts of one second, or of the part of that second that belongs to the warm-up.

        Each time must lie between the run's start and the report's arrival, give or take `MAX_CLOCK_ERROR_S`. A
        "standstill" is a period in which the worker's process did not run, as after Ctrl-Z.
        """
        if not run_started_at - MAX_CLOCK_ERROR_S <= counts.start <= counts.end <= received_at + MAX_CLOCK_ERROR_S:
            raise Implausible("a second of another time")
        if counts.stopped_at is not None and not (
            run_started_at - MAX_CLOCK_ERROR_S <= counts.stopped_at <= received_at + MAX_CLOCK_ERROR_S
        ):
            raise Implausible("a stop of another time")
        for start, end in counts.standstills:
            if not run_started_at - MAX_CLOCK_ERROR_S <= start <= end <= received_at + MAX_CLOCK_ERROR_S:
                raise Implausible("a standstill of another time")
        if not counts.by_node.keys() | counts.waiting_by_node.keys() <= {"", *nodes}:
            raise Implausible("requests to a node that is not the run's")
        if not counts.worker_cpu.keys() | counts.worker_wait.keys() <= {self._share.name}:
            raise Implausible("metrics of another worker")
        # The marks are a flat list in groups of four: start, end, successful reads, failed reads.
        marks = counts.read_marks
        if len(marks) % 4 or any(marks[place] > marks[place + 1] for place in range(0, len(marks), 4)):
            raise Implausible("reads of no time")
        if any(safe_line(text) != text for _, _, text in counts.failures):
            raise Implausible("an error text that can't be shown")
        if not all(name.isprintable() for name in counts.by_member):
            raise Implausible("a member's name that can't be shown")
        _check_counts_add_up(counts)
        _check_slices(counts)
        _check_replies(counts, nodes)
        _check_failed_requests(counts, nodes)

    def check_writes(
        self, message: WritesReported, run_started_at: float, received_at: float, nodes: Collection[str]
    ) -> None:
        self._writes += max(len(message.started), len(message.ended))
        if self._writes > _MAX_WRITES_PER_S * (received_at - run_started_at + MAX_CLOCK_ERROR_S):
            raise Implausible("more writes than a process can send")
        earliest, latest, known = run_started_at - MAX_CLOCK_ERROR_S, received_at + MAX_CLOCK_ERROR_S, {"", *nodes}
        if not all(earliest <= moment <= latest for moment in message.started):
            raise Implausible("a write of another time")
        for write in message.ended:
            if not (
                earliest <= write.start <= write.end <= latest
                and (write.due is None or earliest <= write.due <= write.start + MAX_CLOCK_ERROR_S)
            ):
                raise Implausible("a write of another time")
            if not self._writes_assigned_key(write):
                raise Implausible("a write that was not its own")
            if write.node not in known:
                raise Implausible("a write to a node that is not the run's")

    def _writes_assigned_key(self, write: Operation) -> bool:
        """Return whether this run's plan lets this worker report such an operation on this key.

        The checks after the run trust these records: an invented write would look like a lost write.

        - A put creates a new key, whose name must have this worker's token.
        - The warm-up overwrites `RunPlan.warmup_keys`, even if the workload itself has no overwrites.
        - A read that needs a check is no write, but arrives in the same message. It is in the workload's key space or,
          if there is none, in one of the run's namespaces.
        - Any other write must be of a kind in the workload, and in the key space, which all workers share.
        """
        if write.kind is Kind.PUT:
            return write.namespace in self._namespaces and self._match_own_key(write.key) is not None
        if write.kind is Kind.OVERWRITE and (write.namespace, write.key) in self._warmup_keys:
            return True
        keys = self._key_space
        if self._logged_reads.get(write.kind):
            if keys is None:
                return write.namespace in self._read_namespaces
            return keys.contains(write.namespace, write.key)
        return write.kind in self._kinds and keys is not None and keys.contains(write.namespace, write.key)

    def check_locust_stats(self, report: Stats, elapsed_s: float) -> None:
        """Check a worker's report of Locust statistics, which arrived ``elapsed_s`` seconds into the run. The number of
        distinct seconds in the reports is limited, because Locust stores a count for each. Their times are not checked,
        because the worker's system clock may be wrong."""
        for entry in (*report["stats"], report["stats_total"]):
            if any(bucket_response_time(taken) != taken for taken in entry["response_times"]):
                raise Implausible("times that Locust does not count")
            self._locust_seconds.update(entry["num_reqs_per_sec"], entry["num_fail_per_sec"])
        if len(self._locust_seconds) > elapsed_s + _MAX_EXTRA_STATS_SECONDS:
            raise Implausible("requests of more seconds than have passed")
        self.locust_requests += report["stats_total"]["num_requests"]


def _parts_add_up(counts: OperationCounts) -> bool:
    return (
        sum(counts.ok_by_slice.values()) + counts.ok_after_window <= counts.ok
        and sum(counts.latencies_after_window.values()) <= counts.ok_after_window
        and sum(counts.timeouts.values()) <= counts.failed
    )


def _check_counts_add_up(counts: SecondCounts) -> None:
    """Check that the different counts of one second's requests agree.

    ``by_node`` has every request. The other fields count the same requests again, or some of them. If ``by_node`` has 3
    failed puts, ``failures`` must have exactly 3 puts as well, by cause and text. Requests without a latency
    (``untimed``) or with a name (``named``) come only from a locustfile, and these workers never run a locustfile.
    """
    requests = sum(request_counts(counts.by_node).values())
    failed = sum(counts.failures.values())
    if requests > MAX_REQUESTS_PER_SECOND:
        raise Implausible("more requests than a process can send")
    by_kind, sums = Counter[OperationKind](), Counter[OperationKind]()
    for sent in counts.by_node.values():
        by_kind.update({kind: part.failed for kind, part in sent.items()})
        if any(part.untimed for part in sent.values()):
            raise Implausible("requests without a latency")
        if not all(map(_parts_add_up, sent.values())):
            raise Implausible("requests that do not add up")
    for (kind, _cause, _text), count in counts.failures.items():
        sums[kind] += count
    ok = requests - failed
    # `uncorrected` is empty in a closed loop, and has every success in an open loop.
    if counts.named or sums != by_kind or sum(counts.uncorrected.values()) not in (0, ok):
        raise Implausible("requests that do not add up")
    if sum(counts.unsent.values()) > failed:
        raise Implausible("more unsent requests than failures")
    if sum(request_counts(counts.by_member).values()) > requests:
        raise Implausible("more responses of members than requests")
    if sum(counts.redirects.values()) > counts.redirected or counts.redirected > requests:
        raise Implausible("redirects that do not add up")


def _check_slices(counts: SecondCounts) -> None:
    if any(counts.start + part.start_ms / 1000 > counts.end + MAX_CLOCK_ERROR_S for part in counts.slices):
        raise Implausible("requests of another time")
    if any(sum(part.latencies.values()) != part.reads_ok + part.writes_ok for part in counts.slices):
        raise Implausible("requests that do not add up")


def _check_replies(counts: SecondCounts, nodes: Collection[str]) -> None:
    replies = (*counts.server_replies, *counts.client_errors)
    for reply in replies:
        if reply.node not in nodes:
            raise Implausible("a reply of a node that is not the run's")
        if not counts.start - MAX_CLOCK_ERROR_S <= reply.first_at <= reply.last_at <= counts.end + MAX_CLOCK_ERROR_S:
            raise Implausible("a reply of another time")
        if reply.count < 1 or len(reply.text or "") > MAX_MESSAGE_CHARS or not 0 <= (reply.status or 0) <= 999:
            raise Implausible("a reply that no worker reports")
    if sum(reply.count for reply in replies) > sum(counts.failures.values()):
        raise Implausible("more replies than failures")


def _check_failed_requests(counts: SecondCounts, nodes: Collection[str]) -> None:
    counted = Counter[FailureKey]()
    for failed in counts.failed_requests:
        if not {failed.node, failed.last_node} <= {"", *nodes}:
            raise Implausible("a failure on a node that is not the run's")
        has_ended_then = counts.start - MAX_CLOCK_ERROR_S <= failed.until <= counts.end + MAX_CLOCK_ERROR_S
        if not (has_ended_then and 0 <= failed.until - failed.since <= _MAX_RUN_S):
            raise Implausible("a failure of another time")
        if failed.count < 1:
            raise Implausible("requests that do not add up")
        counted[failed.kind, failed.cause, failed.text] += failed.count
    if counted != counts.failures:
        raise Implausible("requests that do not add up")


def _has_plausible_limits(plan: RunPlan) -> bool:
    return (
        1 <= plan.users <= MAX_USERS
        and 0 <= (plan.duration_s or 0.0) <= _MAX_RUN_S
        and 0 <= (plan.count or 0) <= MAX_COUNT
        and 0 <= plan.warmup_s <= _MAX_RUN_S
        and 1 <= plan.payload_bytes <= MAX_PAYLOAD
        and (plan.rate is None or 0 <= plan.rate <= MAX_RATE)
        and 0 < plan.request_timeout_s <= _MAX_RUN_S
        and 0 < plan.keepalive_s <= _MAX_RUN_S
        and plan.csv_prefix is None  # the master removes this path from the plan that it sends
        and len(plan.keys) <= _MAX_SEEDED_KEYS
        and len(plan.namespaces) <= _MAX_NAMESPACES
        and len(plan.warmup_keys) <= MAX_WARMUP_KEYS
        and all(name in plan.namespaces and re.fullmatch("key-[0-9a-f]{12}", key) for name, key in plan.warmup_keys)
    )


def _has_plausible_workload(plan: RunPlan) -> bool:
    workload, keys = plan.workload, plan.key_space
    min_wait, max_wait = plan.wait_s
    if keys is None:
        # Overwrites, deletes, lists and compare-and-swaps need a key space.
        has_its_keys = workload.mix.keys() <= {OperationKind.GET, OperationKind.PUT}
    else:
        # A worker may overwrite and delete these keys, so they must be in this program's own namespaces.
        has_its_keys = (
            1 <= keys.count <= MAX_KEYS
            and 0 <= keys.listed_count <= MAX_LIST_SIZE
            and all(map(is_benchmark_namespace, keys.namespaces))
            and re.fullmatch("[0-9a-f]{6}", keys.token) is not None
        )
    return (
        has_its_keys
        and bool(workload.mix)
        and all(0 < weight < inf for weight in workload.mix.values())
        and 0 <= min_wait <= max_wait <= _MAX_RUN_S
        and all(1 <= size <= plan.payload_bytes and 0 < weight < inf for size, weight in workload.value_sizes)
        and not workload.locustfile
    )


def _is_plausible_share(share: WorkerShare) -> bool:
    return (
        0 <= share.index < share.count <= _MAX_WORKERS
        and 0 <= share.first_user <= MAX_USERS
        and re.fullmatch("[0-9a-f]{5}", share.token) is not None
        and len(share.name) <= MAX_TEXT_LENGTH
    )


def check_plan(plan: RunPlan, share: WorkerShare) -> None:
    """Check a plan before a worker carries it out. Raises Implausible if no real master would send it."""
    if not (_has_plausible_limits(plan) and _has_plausible_workload(plan) and _is_plausible_share(share)):
        raise Implausible("a plan that no master makes")
