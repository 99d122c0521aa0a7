"""Builds the latency lines of key watch events and lease renewals over time, for the dashboard and reports."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from itertools import cycle

from confman_tui.history.stream_records import StreamSample
from confman_tui.results.graphs.model import Line
from confman_tui.results.graphs.over_time import sample_points


@dataclass(frozen=True, slots=True)
class StreamGraphDefinition:
    """Defines the graph of watch events or of lease renewals."""

    title: str
    caption: str
    latencies: Callable[[StreamSample], Mapping[str, float]]
    """Returns a sample's maximum latency in ms for each node."""
    status: Callable[[StreamSample], str]
    """Returns a short status text; empty if the sample has nothing for this graph."""

    def lines(
        self, samples: Sequence[StreamSample], origin: float, name_of: Callable[[str], str], roles: Sequence[str]
    ) -> list[Line]:
        """Return a latency line (ms) per node, with gaps where the node has no samples. x is in seconds from the epoch
        time ``origin``; ``name_of`` gives a node's display name, and ``roles`` are the lines' colour keys."""

        def line(node: str, role: str) -> Line:
            return Line(role, name_of(node), sample_points(samples, origin, lambda one: self.latencies(one).get(node)))

        return list(map(line, sorted({node for one in samples for node in self.latencies(one)}), cycle(roles)))


def _lease_status(sample: StreamSample) -> str:
    lost = ((sample.revoked, "revoked early"), (sample.expired, "expired"))
    parts = [f"{count:,} {word}" for count, word in lost if count]
    return "" if sample.alive is None else ", ".join([*parts, f"{sample.alive:,} alive"])


WATCH_GRAPH = StreamGraphDefinition(
    "write-to-event",
    "From sending a write to its watch event: the max per second on each member, in ms (logarithmic).",
    lambda sample: sample.event_ms,
    lambda sample: "" if sample.silence_s is None else f"longest silence {sample.silence_s:.2f} s",
)
LEASE_GRAPH = StreamGraphDefinition(
    "lease renewal",
    "Acknowledged renewals: the max per second through each member, in ms (logarithmic).",
    lambda sample: sample.renewal_ms,
    _lease_status,
)
