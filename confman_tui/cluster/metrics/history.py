"""Stores each node's recent activity, as spans between two scrapes of its metrics. No I/O."""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Iterable
from functools import partial
from itertools import takewhile
from math import inf
from typing import Final

from confman_tui.clients.metrics.activity import NodeActivity, NodeScrape, sum_of

MAX_SPANS_PER_NODE: Final = 1200
"""Enough for 20 minutes of history at one scrape a second, or an hour and a half at the slower scrape rate."""
SLOW_MS: Final = 250.0
"""A heartbeat round or WAL fsync is slow from this duration on: a quarter of Confman's shortest election timeout."""


class MetricsHistory:
    def __init__(self) -> None:
        self._spans: defaultdict[str, deque[NodeActivity]] = defaultdict(partial(deque, maxlen=MAX_SPANS_PER_NODE))

        self._latest: dict[str, NodeScrape] = {}
        self.slow_applies = Counter[str]()
        """How many entries each node has applied slowly, in the whole session."""

    def copy(self) -> MetricsHistory:
        clone = MetricsHistory()
        clone._latest, clone.slow_applies = self._latest.copy(), self.slow_applies.copy()
        clone._spans.update({node: spans.copy() for node, spans in self._spans.items()})
        return clone

    @property
    def has_metrics(self) -> bool:
        """Whether a node has metrics, which is known one scrape before their first interval."""
        return bool(self._spans) or any(scrape.health is not None for scrape in self._latest.values())

    def latest(self, node: str) -> NodeScrape | None:
        return self._latest.get(node)

    def add(self, scrape: NodeScrape) -> None:
        self._latest[scrape.node] = scrape
        if scrape.activity is not None:
            self._spans[scrape.node].append(scrape.activity)
            self.slow_applies[scrape.node] += scrape.activity.slow_applies

    def last_span_end(self, node: str) -> float | None:
        spans = self._spans.get(node)
        return spans[-1].until if spans else None

    def spans(self, node: str, since: float, until: float) -> list[NodeActivity]:
        return [span for span in self._spans_ending_after(node, since) if span.since < until]

    def activity(self, node: str, since: float, until: float) -> NodeActivity | None:
        """Sum the whole spans (1 to 5 s each) that overlap the period; None if there are none."""
        return sum_of(self.spans(node, since, until))

    def activity_in_run(self, node: str, began: float, ended: float = inf) -> NodeActivity | None:
        """Sum the spans whose midpoint lies in the run, since scrapes don't align with its ends; None without any."""
        return sum_of(
            span for span in self._spans_ending_after(node, began) if began <= (span.since + span.until) / 2 < ended
        )

    def _spans_ending_after(self, node: str, since: float) -> Iterable[NodeActivity]:
        return takewhile(lambda span: span.until > since, reversed(self._spans.get(node, ())))
