"""Extracts health data from a node's metrics."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from math import isfinite
from typing import Final

from confman_tui.clients.metrics.activity import HealthMetrics
from confman_tui.clients.metrics.exposition import MAX_COUNT, MAX_LINES
from confman_tui.clients.metrics.totals import Histogram
from confman_tui.systems.interface import Metrics
from confman_tui.systems.vitals import HealthSeries

FSYNC_WINDOW_S: Final = 60.0
MIN_FSYNCS: Final = 20
"""With fewer fsyncs in `FSYNC_WINDOW_S`, the fsync p99 covers the whole time since the node started."""
_PEER_ID_LABEL: Final = re.compile(rb'Remote="([0-9a-f]{1,16})"')
_OWN_ID_LABEL: Final = re.compile(rb'server_id="([0-9a-f]{1,16})"')


class HealthReader:
    """Extracts `HealthMetrics` from one node's successive scrapes."""

    def __init__(self, metrics: Metrics) -> None:
        self._metrics = metrics
        self._recent_fsync_histograms: deque[tuple[float, Histogram]] = deque()

    def read(self, body: bytes, fsyncs: Histogram, at: float, scrape_s: float = 0.0) -> HealthMetrics:
        """Return a scrape's health data. ``fsyncs`` is the cumulative histogram in ``body``, scraped at ``at``."""
        window, series = self._recent_fsync_histograms, self._metrics.health
        if window and fsyncs.count < window[-1][1].count:
            window.clear()  # the node has restarted
        while len(window) > 1 and window[0][0] < at - FSYNC_WINDOW_S:
            window.popleft()
        base = Histogram()
        period_s = 0.0
        if window and fsyncs.count - window[0][1].count >= MIN_FSYNCS:
            base_at, base = window[0]
            period_s = at - base_at
        if fsyncs.buckets:
            p99, latest = p99_between(base, fsyncs), p99_between(window[-1][1], fsyncs) if window else None
        else:
            p99 = latest = fsyncs.p99_ms
        window.append((at, fsyncs))
        peers = [(_PEER_ID_LABEL.search(labels), active) for labels, active in _samples(body, series.peers)]
        return HealthMetrics(
            fsync_p99_ms=p99,
            fsyncs=fsyncs.count - base.count,
            fsync_period_s=period_s if fsyncs.buckets else None,
            latest_fsync_p99_ms=latest,
            quota_bytes=_first_sample_value(body, series.quota),
            commits=_first_sample_value(body, series.commits),
            live_peers=tuple(peer[1].decode() for peer, active in peers if peer and active) if peers else None,
            applies=_applied_entries(body, series),
            appends=_sum_of_samples(body, series.appends),
            pending=_sum_of_samples(body, series.pending),
            failed_proposals=_sum_of_samples(body, series.failed_proposals),
            scrape_s=scrape_s,
        )


def member_id_in_metrics(body: bytes, metrics: Metrics) -> str:
    """Return the ID of the member that served the metrics in ``body``; empty if the metrics have no ID."""
    labels = (_OWN_ID_LABEL.search(labels) for labels, _ in _samples(body, metrics.health.member))
    return next((found[1].decode() for found in labels if found), "")


def p99_between(before: Histogram, after: Histogram) -> float | None:
    """Return the p99 in ms of the samples added since ``before``, interpolated as in Prometheus; None if none."""
    rank = 0.99 * (after.count - before.count)
    if rank <= 0:
        return None
    lower, below = 0.0, 0
    for upper in sorted(filter(isfinite, after.buckets)):
        count = after.buckets[upper] - before.buckets.get(upper, 0)
        if count >= rank:
            return lower + (upper - lower) * (rank - below) / (count - below)
        lower, below = upper, count
    return lower


def _applied_entries(body: bytes, series: HealthSeries) -> int | None:
    """Return the count of applied entries. Without that series, a system's counter of commits stands for it, and is
    zero if it is missing too: a counter appears with its first event."""
    applies = _sum_of_samples(body, series.applies)
    if applies is None and series.commits:
        return _first_sample_value(body, series.commits) or 0
    return applies


def _sum_of_samples(body: bytes, name: str) -> int | None:
    values = [int(value) for _, value in _samples(body, name)]
    return sum(values) if values else None


def _first_sample_value(body: bytes, name: str) -> int | None:
    return next((int(value) for _, value in _samples(body, name)), None)


def _samples(body: bytes, name: str) -> Iterator[tuple[bytes, float]]:
    """Yield the labels and value of a metric's valid samples. Searching is far cheaper than parsing it all."""
    pattern = b"\n" + re.escape(name.encode()) + rb"(\{[^\n]{0,500}\})? (\S{1,40})"
    for found in islice(re.finditer(pattern, body), MAX_LINES) if name else ():
        with suppress(ValueError):
            if 0 <= (value := float(found[2])) <= MAX_COUNT:
                yield found[1] or b"", value
