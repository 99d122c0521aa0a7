"""Adds up the requests of many seconds, by node and operation."""

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping

from confman_tui.core.percentiles import MedianAndTail, PercentileFields
from confman_tui.load.metrics.backlog import Arrivals, BacklogMeter
from confman_tui.load.metrics.second_counts import NO_NODE, OperationCounts
from confman_tui.measurement.histogram import LatencyCounts, encode
from confman_tui.measurement.outcome import NodeOutcome, OperationOutcome
from confman_tui.measurement.window import WindowTimes
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind

_Key = tuple[str, OperationKind]
_CountsByNode = Mapping[str, Mapping[OperationKind, OperationCounts]]
_ALL_KINDS = tuple(OperationKind)
_GROUPS_OF_KINDS = (*((kind,) for kind in OperationKind), READ_KINDS, WRITE_KINDS, _ALL_KINDS)
"""The groups that have a throughput of their own, the small ones first."""


class RequestSums:
    """The sums by node (or member) and operation. Latencies are merged on demand."""

    def __init__(self) -> None:
        self.latencies = defaultdict[_Key, LatencyCounts](LatencyCounts)
        self.ok = Counter[_Key]()
        self.failed = Counter[_Key]()
        self._arrivals = defaultdict[_Key, Arrivals](Arrivals)
        self._backlog = Counter[_Key]()
        self._backlog_of_nodes = Counter[_Key]()
        """The same, unless a node with a queue had too few of the requests to change the throughput of the run."""

    @property
    def ok_after_window(self) -> int:
        return sum(arrivals.after_window for arrivals in self._arrivals.values())

    @property
    def ok_from_warmup(self) -> int:
        """The warm-up's requests that succeeded in the measured window; they are not in `ok`."""
        return sum(arrivals.from_warmup for arrivals in self._arrivals.values())

    def add(self, by_node: _CountsByNode) -> None:
        for node, sent in by_node.items():
            for kind, counts in sent.items():
                self.latencies[node, kind].add(counts.latencies)
                self.ok[node, kind] += counts.ok
                self.failed[node, kind] += counts.failed
                self._arrivals[node, kind].add(counts)

    def add_from_warmup(self, by_node: _CountsByNode) -> None:
        for node, sent in by_node.items():
            for kind, counts in sent.items():
                self._arrivals[node, kind].add_from_warmup(counts)

    def reopen_window(self) -> None:
        for arrivals in self._arrivals.values():
            arrivals.reopen_window()

    def _meter(self, window: WindowTimes) -> BacklogMeter[_Key]:
        latencies = {key: self.latencies.get(key) or LatencyCounts() for key in self._arrivals}
        return BacklogMeter(window, self.ok, latencies, self._arrivals)

    def shortfall(self, window: WindowTimes) -> int:
        """Return the value of `RunOutcome.shortfall`."""
        return self._meter(window).shortfall()

    def leave_out_backlog(self, window: WindowTimes) -> None:
        """Find the backlog of each operation, of the whole run, and of each node."""
        meter = self._meter(window)
        keys = sorted(self._arrivals)
        for kinds in _GROUPS_OF_KINDS:
            meter.raise_backlog(self._backlog, [(node, kind) for node, kind in keys if kind in kinds])
        self._backlog_of_nodes = self._backlog.copy()
        if self._backlog.total():
            return
        for sent_to in {node for node, _ in keys}:
            meter.raise_backlog(self._backlog_of_nodes, [(node, kind) for node, kind in keys if node == sent_to])

    def merged(self, other: RequestSums) -> RequestSums:
        whole = RequestSums()
        for key in self.latencies | other.latencies:
            whole.latencies[key] = LatencyCounts.merged(
                *(part.latencies[key] for part in (self, other) if key in part.latencies)
            )
        whole.ok = self.ok + other.ok
        whole.failed = self.failed + other.failed
        for key in self._arrivals | other._arrivals:
            whole._arrivals[key] = Arrivals.merged(part._arrivals[key] for part in (self, other))
        return whole

    def _keys_of(self, kinds: Collection[OperationKind], node: str | None) -> list[_Key]:
        return [(sent_to, kind) for sent_to, kind in self.latencies if kind in kinds and node in (None, sent_to)]

    def counts_of(self, kinds: Collection[OperationKind], node: str | None = None) -> tuple[int, int]:
        """Return the numbers of successful and of failed requests of these kinds, to one node or to all."""
        keys = self._keys_of(kinds, node)
        return sum(self.ok[key] for key in keys), sum(self.failed[key] for key in keys)

    def latencies_of(self, kinds: Collection[OperationKind] = _ALL_KINDS, node: str | None = None) -> LatencyCounts:
        return LatencyCounts.merged(*(self.latencies[key] for key in self._keys_of(kinds, node)))

    def latencies_with_warmup(self) -> LatencyCounts:
        """Return the latencies of all successes, and of those that `ok_from_warmup` counts."""
        return LatencyCounts.merged(self.latencies_of(), Arrivals.merged(self._arrivals.values()).latencies_from_warmup)

    def _backlog_of(self, kinds: Collection[OperationKind], node: str | None) -> int:
        backlog = self._backlog if node is None else self._backlog_of_nodes
        return sum(backlog[key] for key in self._keys_of(kinds, node))

    def by_operation(self) -> dict[OperationKind, OperationOutcome]:
        sent = {kind for _, kind in self.latencies}
        return {kind: self.operation_outcome(kind) for kind in OperationKind if kind in sent}

    def operation_outcome(self, kind: OperationKind, node: str | None = None) -> OperationOutcome:
        counts = self.latencies_of((kind,), node)
        ok, failed = self.counts_of((kind,), node)
        percentiles = percentile_fields(OperationOutcome, counts)
        return OperationOutcome(ok, failed, encode(counts.histogram()), self._backlog_of((kind,), node), **percentiles)

    @property
    def requests(self) -> int:
        return self.ok.total() + self.failed.total()

    def outcomes(self) -> tuple[NodeOutcome, ...]:
        return tuple(self._outcome_of_node(node) for node in sorted({node for node, _ in self.latencies} - {NO_NODE}))

    def _outcome_of_node(self, node: str) -> NodeOutcome:
        reads_ok, reads_failed = self.counts_of(READ_KINDS, node)
        writes_ok, writes_failed = self.counts_of(WRITE_KINDS, node)
        backlog = self._backlog_of(_ALL_KINDS, node)
        percentiles = percentile_fields(NodeOutcome, self.latencies_of(node=node))
        return NodeOutcome(node, reads_ok, writes_ok, reads_failed, writes_failed, backlog, **percentiles)


def percentile_fields(kind: type[MedianAndTail], counts: LatencyCounts) -> PercentileFields:
    return kind.percentiles_from(counts.nearest_ranks) if counts.total else kind.no_percentiles()
