"""Extracts health data from a node's Prometheus metrics: fsync latency, quota, counters of entries, and live peers.

The fsync histogram is cumulative since the node started. To get the p99 of recent fsyncs, we keep the histograms of
the last `FSYNC_WINDOW_S`, and subtract the oldest from the newest.
"""

import re
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from math import isfinite
from typing import Final, NamedTuple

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


class _FsyncScrape(NamedTuple):
    at: float
    histogram: Histogram


class HealthReader:
    """Extracts `HealthMetrics` from one node's successive scrapes."""

    def __init__(self, metrics: Metrics) -> None:
        self._metrics = metrics
        self._window: deque[_FsyncScrape] = deque()
        """The recent scrapes, oldest first."""

    def read(self, body: bytes, fsyncs: Histogram, at: float, scrape_s: float = 0.0) -> HealthMetrics:
        """Return a scrape's health data. ``fsyncs`` is the cumulative histogram in ``body``, scraped at ``at``."""
        self._drop_outdated_scrapes(fsyncs, at)
        window = self._window

        base = Histogram()  # as when the node started
        period_s = 0.0
        if window and fsyncs.count - window[0].histogram.count >= MIN_FSYNCS:
            base = window[0].histogram
            period_s = at - window[0].at

        if fsyncs.buckets:
            p99_ms = p99_between(base, fsyncs)
            latest_p99_ms = p99_between(window[-1].histogram, fsyncs) if window else None
        else:  # a summary has no buckets, but a p99 of its own
            p99_ms = fsyncs.p99_ms
            latest_p99_ms = fsyncs.p99_ms
        window.append(_FsyncScrape(at, fsyncs))

        series = self._metrics.health
        return HealthMetrics(
            fsync_p99_ms=p99_ms,
            fsyncs=fsyncs.count - base.count,
            fsync_period_s=period_s if fsyncs.buckets else None,
            latest_fsync_p99_ms=latest_p99_ms,
            quota_bytes=_first_sample_value(body, series.quota),
            commits=_first_sample_value(body, series.commits),
            live_peers=_live_peers(body, series),
            applies=_applied_entries(body, series),
            appends=_sum_of_samples(body, series.appends),
            pending=_sum_of_samples(body, series.pending),
            failed_proposals=_sum_of_samples(body, series.failed_proposals),
            scrape_s=scrape_s,
        )

    def _drop_outdated_scrapes(self, fsyncs: Histogram, now: float) -> None:
        """Drop the scrapes from before a restart, and those older than `FSYNC_WINDOW_S` except for the latest."""
        window = self._window
        if window and fsyncs.count < window[-1].histogram.count:
            window.clear()  # the node has restarted
        while len(window) > 1 and window[0].at < now - FSYNC_WINDOW_S:
            window.popleft()


def member_id_in_metrics(body: bytes, metrics: Metrics) -> str:
    """Return the ID of the member that served the metrics in ``body``; empty if the metrics have no ID."""
    for labels, _ in _samples(body, metrics.health.member):
        if own_id := _OWN_ID_LABEL.search(labels):
            return own_id[1].decode()
    return ""


def p99_between(before: Histogram, after: Histogram) -> float | None:
    """Return the p99 in ms of the samples added since ``before``, interpolated as in Prometheus; None if none."""
    rank = 0.99 * (after.count - before.count)
    if rank <= 0:
        return None
    lower_ms = 0.0
    up_to_lower = 0
    for upper_ms in sorted(filter(isfinite, after.buckets)):
        up_to_upper = after.buckets[upper_ms] - before.buckets.get(upper_ms, 0)
        if up_to_upper >= rank:
            return lower_ms + (upper_ms - lower_ms) * (rank - up_to_lower) / (up_to_upper - up_to_lower)
        lower_ms = upper_ms
        up_to_lower = up_to_upper
    return lower_ms  # the p99 is in the last bucket, which has no upper bound


def _live_peers(body: bytes, series: HealthSeries) -> tuple[str, ...] | None:
    """Return the member IDs of the connected peers; None if the metrics say nothing about peers."""
    samples = list(_samples(body, series.peers))
    if not samples:
        return None
    peer_ids = []
    for labels, is_connected in samples:
        peer_id = _PEER_ID_LABEL.search(labels)
        if peer_id and is_connected:
            peer_ids.append(peer_id[1].decode())
    return tuple(peer_ids)


def _applied_entries(body: bytes, series: HealthSeries) -> int | None:
    """Return the count of applied entries or, without that series, the count of commits. If the system has a counter
    of commits but the metrics lack it, that is zero: a counter appears only with its first event."""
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
    if not name:  # the system has no such series
        return
    # A line such as: etcd_server_id{server_id="9e737febb6b99eee"} 1
    pattern = b"\n" + re.escape(name.encode()) + rb"(?P<labels>\{[^\n]{0,500}\})? (?P<value>\S{1,40})"
    for sample in islice(re.finditer(pattern, body), MAX_LINES):
        with suppress(ValueError):
            value = float(sample["value"])
            if 0 <= value <= MAX_COUNT:
                yield sample["labels"] or b"", value
