"""Stores each node's recent activity, as spans between two scrapes of its metrics. No I/O."""

from collections import defaultdict, deque
from collections.abc import Iterable
from functools import partial
from itertools import takewhile
from math import inf
from typing import Final

from confman_tui.clients.metrics.activity import NodeActivity, NodeScrape, aggregate, sum_of
from confman_tui.clients.metrics.node_metrics import SCRAPED_METRICS, MetricSource

MAX_SPANS_PER_NODE: Final = 1200
"""Enough for 20 minutes of history at one scrape a second, or an hour and a half at the slower scrape rate."""
SLOW_MS: Final = 250.0
"""A heartbeat round or WAL fsync is slow from this duration on: a quarter of Confman's shortest election timeout."""
DURATIONS_WINDOW_S: Final = 4.0
"""Current timings and gauges are those of this many seconds up to the latest scrape."""
EVENT_COUNTS_WINDOW_S: Final = 60.0
"""Current counters, such as campaigns, count over this many recent seconds."""
MAX_SCRAPE_AGE_S: Final = 15.0
"""Nothing is current after this long without a successful scrape."""


class MetricsHistory:
    def __init__(self) -> None:
        self._spans: defaultdict[str, deque[NodeActivity]] = defaultdict(partial(deque, maxlen=MAX_SPANS_PER_NODE))

        self._latest: dict[str, NodeScrape] = {}
        self.totals: dict[str, NodeActivity] = {}
        """Each node's activity in the whole session."""

    def copy(self) -> MetricsHistory:
        clone = MetricsHistory()
        clone._latest = self._latest.copy()
        clone.totals = self.totals.copy()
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
            earlier = self.totals.get(scrape.node)
            self.totals[scrape.node] = scrape.activity if earlier is None else earlier.merged(scrape.activity)

    def take_spans_before(self, at: float) -> list[tuple[str, NodeActivity]]:
        """Remove and return the spans that ended before this time, with their nodes. A node's latest span stays."""
        taken = []
        for node, spans in self._spans.items():
            while len(spans) > 1 and spans[0].until < at:
                taken.append((node, spans.popleft()))
        return taken

    def last_span_end(self, node: str) -> float | None:
        spans = self._spans.get(node)
        return spans[-1].until if spans else None

    def is_fresh(self, node: str, now: float) -> bool:
        until = self.last_span_end(node)
        return until is not None and now - until <= MAX_SCRAPE_AGE_S

    def current(self, node: str, now: float, *, is_silent: bool = False) -> NodeActivity:
        """Return each metric over the period that the dashboard shows for it. Of a node that is silent or has no fresh
        scrape, only the session's trouble is left. The result's own period is that of its timings."""
        session = [self.totals[node]] if node in self.totals else []
        recent: list[NodeActivity] = []
        minute: list[NodeActivity] = []
        if self.is_fresh(node, now) and not is_silent:
            until = self._spans[node][-1].until
            recent = self.spans(node, until - DURATIONS_WINDOW_S, until)
            minute = self.spans(node, now - EVENT_COUNTS_WINDOW_S, now)
        values = {}
        for name, metric in SCRAPED_METRICS.items():
            counted = session if metric.is_trouble else minute
            if spans := counted if metric.source is MetricSource.COUNTER else recent:
                values[name] = aggregate(metric, spans)
        if not recent:
            return NodeActivity(now, now, **values)
        return NodeActivity(recent[-1].since, recent[0].until, **values)

    def spans(self, node: str, since: float, until: float) -> list[NodeActivity]:
        """Return the whole spans (1 to 5 s each) that overlap the period, the latest first."""
        return [span for span in self._spans_ending_after(node, since) if span.since < until]

    def activity_in_run(self, node: str, began: float, ended: float = inf) -> NodeActivity | None:
        """Sum the spans whose midpoint lies in the run, since scrapes don't align with its ends; None without any."""
        spans = self._spans_ending_after(node, began)
        return sum_of(span for span in spans if began <= span.midpoint < ended)

    def _spans_ending_after(self, node: str, since: float) -> Iterable[NodeActivity]:
        return takewhile(lambda span: span.until > since, reversed(self._spans.get(node, ())))
