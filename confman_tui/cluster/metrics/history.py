"""What each node did recently according to its metrics, for any period. Pure."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Iterable
from dataclasses import dataclass
from functools import partial
from itertools import takewhile
from math import inf
from typing import Final

from confman_tui.clients.metrics.activity import Durations, NodeActivity, NodeScrape, sum_of

KEPT: Final = 1200
"""Spans kept per node: 20 minutes while the watch is alert, an hour and a half while it is calm."""
SLOW_MS: Final = 250.0
"""A heartbeat round or a flush that took this long is slow: a quarter of Confman's shortest default election
timeout."""


@dataclass(frozen=True, slots=True)
class Strain:
    """What may have kept a node from sending or answering heartbeats in time."""

    slow_heartbeats: Durations | None = None
    """Its heartbeat rounds, if the slowest was slow. (Only a leader has any.)"""
    slow_flushes: Durations | None = None
    """Its flushes to the disk, if the slowest was slow."""
    snapshot_bytes: int = 0
    """Entries removed from its log, as a snapshot does; 0: there was no snapshot."""

    def __bool__(self) -> bool:
        """Whether there was any."""
        return bool(self.slow_heartbeats or self.slow_flushes or self.snapshot_bytes)


class MetricsHistory:
    """The latest spans of each node."""

    def __init__(self) -> None:
        self._spans: defaultdict[str, deque[NodeActivity]] = defaultdict(partial(deque, maxlen=KEPT))

        self._latest: dict[str, NodeScrape] = {}

    def copy(self) -> MetricsHistory:
        """An independent copy."""
        kept = MetricsHistory()
        kept._latest = self._latest.copy()
        kept._spans.update({node: spans.copy() for node, spans in self._spans.items()})
        return kept

    @property
    def any(self) -> bool:
        """Whether any node has reported anything."""
        return bool(self._spans)

    def latest(self, node: str) -> NodeScrape | None:
        """The node's latest scrape, whatever it gave; None: it was not asked yet."""
        return self._latest.get(node)

    def add(self, scrape: NodeScrape) -> None:
        """Keep a scrape."""
        self._latest[scrape.node] = scrape
        if scrape.activity is not None:
            self._spans[scrape.node].append(scrape.activity)

    def known_until(self, node: str) -> float | None:
        """The end of the node's latest span, in seconds; None: it has none."""
        spans = self._spans.get(node)
        return spans[-1].until if spans else None

    def spans(self, node: str, since: float, until: float) -> list[NodeActivity]:
        """What the node did between each two scrapes, of all spans that touch this time, the latest first."""
        return [span for span in self._after(node, since) if span.since < until]

    def activity(self, node: str, since: float, until: float) -> NodeActivity | None:
        """What the node did from ``since`` to ``until``; None: it reported nothing about that time.

        A scrape gives sums since the previous one (5 s earlier, or 1 s while the watch is alert). The result covers all
        spans that overlap the requested time; its own ``since`` and ``until`` say which time that is.
        """
        return sum_of(self.spans(node, since, until))

    def activity_in_run(self, node: str, began: float, ended: float = inf) -> NodeActivity | None:
        """What the node did in a run, at whose beginning and end it was scraped; None: it reported nothing.

        These scrapes come a moment late, so a span belongs to the run in which its middle lies.
        """
        return sum_of(span for span in self._after(node, began) if began <= (span.since + span.until) / 2 < ended)

    def _after(self, node: str, since: float) -> Iterable[NodeActivity]:
        """The node's spans that ended later than this, the latest first."""
        return takewhile(lambda span: span.until > since, reversed(self._spans.get(node, ())))

    def strain(self, node: str, since: float, until: float, slow_ms: float = SLOW_MS) -> Strain | None:
        """The node's slow heartbeat rounds, slow flushes and snapshots in that time. None: it reported nothing about
        that time; a false `Strain`: there was no strain. See `activity` for the time that is covered."""
        found = self.activity(node, since, until)
        if found is None:
            return None
        return Strain(
            slow_heartbeats=found.heartbeats if found.heartbeats.slowest_over_ms >= slow_ms else None,
            slow_flushes=found.flushes if found.flushes.slowest_over_ms >= slow_ms else None,
            snapshot_bytes=found.deleted_bytes,
        )
