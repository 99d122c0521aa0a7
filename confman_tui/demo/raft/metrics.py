"""A demo node's Raft metrics, served at ``/metrics`` under Confman's names."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import accumulate
from typing import Final

from confman_tui.systems.builtin import confman_metrics as names

_SERVER_SCOPE: Final = "DotNext.Net.Cluster.Consensus.Raft.Server"
_CLIENT_SCOPE: Final = "DotNext.Net.Cluster.Consensus.Raft.Client"
_WAL_SCOPE: Final = "DotNext.IO.WriteAheadLog"
_HELP_TEXT_BY_METRIC: Final = {
    names.TO_CANDIDATE: "Number of Transitions to Candidate State",
    names.TO_LEADER: "Number of Transitions of Leader State",
    names.TO_FOLLOWER: "Number of Transitions to Follower State",
    names.HEARTBEATS: "Heartbeat Broadcasting Time",
    names.FLUSHES: "Amount of Time Required to Write Committed Log Entries to Disk",
    names.APPLIES: "Amount of Time Required to Apply Committed Log Entries to State Machine",
    names.DELETED: "Number of Bytes Removed from Disk",
    names.APPENDED: "Number of Log Entries Added",
    names.COMMITS: "Number of Log Entries Committed",
    names.RESPONSES: "Response Time",
}


class _Histogram:
    __slots__ = ("counts", "total")

    def __init__(self) -> None:
        self.counts = [0] * (len(names.BUCKETS_MS) + 1)
        self.total = 0.0

    def add(self, number: float) -> None:
        self.counts[bisect_left(names.BUCKETS_MS, number)] += 1
        self.total += number

    def prometheus_lines(self, name: str, labels: str) -> Iterator[str]:
        for bound, count in zip((*names.BUCKETS_MS, "+Inf"), accumulate(self.counts), strict=True):
            yield f'{name}_bucket{{{labels},le="{bound}"}} {count}'
        yield f"{name}_sum{{{labels}}} {self.total!r}"
        yield f"{name}_count{{{labels}}} {sum(self.counts)}"


class RaftMetrics:
    """A node's Prometheus metrics since its start. As in Confman, a series appears with its first event."""

    def __init__(self) -> None:
        self._transitions: defaultdict[str, int] = defaultdict(int)
        self._histograms: defaultdict[str, _Histogram] = defaultdict(_Histogram)
        self._responses: defaultdict[tuple[str, str], _Histogram] = defaultdict(_Histogram)

    def record_transition(self, role: str) -> None:
        """Count a change of role; ``role`` is the transition's metric name."""
        self._transitions[role] += 1

    def record_heartbeat_round(self, seconds: float) -> None:
        self._histograms[names.HEARTBEATS].add(seconds * 1000)

    def record_response_time(self, message: str, node: str, seconds: float) -> None:
        """Record the time that the peer with the Raft name ``node`` took to respond to an RPC of type ``message``."""
        self._responses[message, node].add(seconds * 1000)

    def record_fsync(self, seconds: float) -> None:
        self._histograms[names.FLUSHES].add(seconds * 1000)

    def record_apply(self, seconds: float) -> None:
        self._histograms[names.APPLIES].add(seconds * 1000)

    def record_compaction(self, size_bytes: int) -> None:
        self._histograms[names.DELETED].add(size_bytes)

    def prometheus_text(self, name: str, addresses: Mapping[str, str], commits: int = 0, appends: int = 0) -> str:
        """Render all metrics. ``name`` is this node's Raft name; ``addresses`` maps Raft names to base URLs."""
        server = f'dotnext_raft_server_address="{addresses[name]}/"'
        raft, log = f'otel_scope_name="{_SERVER_SCOPE}",{server}', f'otel_scope_name="{_WAL_SCOPE}"'
        lines = [
            "# TYPE target_info gauge",
            "# HELP target_info Target metadata",
            f"{names.DEMO_TARGET_INFO} 1",
        ]
        for family, histogram in sorted(self._histograms.items()):
            lines += _metric_family_lines(
                family, "histogram", histogram.prometheus_lines(family, raft if family == names.HEARTBEATS else log)
            )
        for family, count in ((names.APPENDED, appends), (names.COMMITS, commits)):
            if count:
                lines += _metric_family_lines(family, "counter", [f"{family}{{{log}}} {count}"])
        if self._responses:
            lines += _metric_family_lines(names.RESPONSES, "histogram", self._response_lines(addresses))
        for family, count in sorted(self._transitions.items()):
            lines += _metric_family_lines(family, "counter", [f"{family}{{{raft}}} {count}"])
        return "\n".join([*lines, ""])

    def _response_lines(self, addresses: Mapping[str, str]) -> Iterator[str]:
        for (message, node), histogram in self._responses.items():
            labels = f'otel_scope_name="{_CLIENT_SCOPE}",{names.PEER}="{addresses[node]}/",{names.MESSAGE}="{message}"'
            yield from histogram.prometheus_lines(names.RESPONSES, labels)


def _metric_family_lines(name: str, kind: str, lines: Iterable[str]) -> list[str]:
    return [f"# TYPE {name} {kind}", f"# HELP {name} {_HELP_TEXT_BY_METRIC[name]}", *lines]
