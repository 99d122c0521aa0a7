"""Parses a node's metrics from Prometheus' text format.

Prometheus' parser takes 20 µs per line, so it gets only the lines that are used, limited in number and length.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from math import isfinite, isnan
from typing import Final

from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from confman_tui.clients.metrics.node_metrics import SCRAPED_METRICS, MetricSource
from confman_tui.clients.metrics.totals import Histogram, NodeTotals
from confman_tui.systems.interface import MetricSelector

MAX_LINES: Final = 1000
"""Limit on the lines that are parsed. A cluster of three nodes needs 100 lines, and 20 more for each further node."""
MAX_LINE_CHARS: Final = 500
"""Real nodes' lines have up to 250 characters."""
MAX_COUNT: Final = 2**53
"""The largest accepted metric value. Floats are not exact above this."""

_HISTOGRAM_SUFFIXES: Final = tuple(f"_{part}{end}" for part in ("bucket", "sum", "count") for end in "{ ")
_P99: Final = 'quantile="0.99"'
_PROCESS_START: Final = re.compile(r"\nprocess_start_time_seconds (\d{1,12}(?:\.\d{1,20})?(?:e\+\d\d)?)\s")
"""A line such as ``process_start_time_seconds 1.79870000025e+09``."""


class ExpositionError(ValueError):
    """A response is not in Prometheus' text format, or has impossible values."""


def parse(body: bytes, series_by_field: Mapping[str, Sequence[MetricSelector]]) -> NodeTotals:
    """Return a scrape's totals, or raise ExpositionError. ``series_by_field`` lists the series to sum for each scraped
    metric. A missing counter or timing is zero, because nodes publish a series only after its first event."""
    text = body.decode("utf-8", "replace")
    if "# TYPE " not in text:
        raise ExpositionError("not Prometheus' text format")
    names = tuple(series.name for several in series_by_field.values() for series in several)
    lines = [line for line in text.split("\n") if line.startswith(names)]
    counts: dict[str, int] = {}
    timings: dict[str, Histogram] = {}
    each: dict[tuple[str, str], Histogram] = {}
    left = MAX_LINES
    for field, several in series_by_field.items():
        source = SCRAPED_METRICS[field].source
        is_histogram = source is MetricSource.TIMING
        sums = _SeriesSums()
        for series in several:
            used = [line for line in lines if _belongs_to_series(line, series, is_histogram)]
            used = _without_legacy_copies(used)
            left -= len(used)
            if left < 0 or any(len(line) > MAX_LINE_CHARS for line in used):
                raise ExpositionError("far more lines than a node's metrics have")
            sums.add(_parse_samples(used), series)
        if is_histogram:
            timings[field] = Histogram(sums.count, sum(sums.totals_ms.values(), 0.0), sums.buckets, sums.p99_ms)
        elif sums.count or sums.counts or source is MetricSource.COUNTER:
            counts[field] = sums.count
        each |= {(field, name): Histogram(count, sums.totals_ms[name]) for name, count in sums.counts.items()}
    started = _PROCESS_START.search(text)
    return NodeTotals(counts, timings, float(started[1]) if started else None, each)


def gauge(body: bytes, series: MetricSelector) -> int:
    """Return one gauge's value: 0 if it is missing, -1 if it is negative. Raise ExpositionError if malformed."""
    if f"\n{series.name} -".encode() in body:
        return -1
    return parse(body, {"pending": (series,)}).counts.get("pending", 0)


def _belongs_to_series(line: str, series: MetricSelector, is_histogram: bool) -> bool:
    if not line.startswith(series.name) or series.label not in line:
        return False
    return (
        any(part in line for part in (*_HISTOGRAM_SUFFIXES, _P99))
        if is_histogram
        else line[len(series.name) :][:1] in "{ "
    )


def _without_legacy_copies(lines: list[str]) -> list[str]:
    """Drop the copies of per-peer series that HashiCorp's Raft publishes with the peer in the name."""
    return [line for line in lines if 'peer_id="' in line] or lines


def _parse_samples(lines: Sequence[str]) -> list[Sample]:
    try:
        return [one for family in text_string_to_metric_families("\n".join(lines)) for one in family.samples]
    except (ValueError, KeyError, IndexError) as error:
        raise ExpositionError("not Prometheus' text format") from error


class _SeriesSums:
    """The sums of several series' samples. ``counts`` and ``totals_ms`` are keyed by series name with labels."""

    def __init__(self) -> None:
        self.count = 0
        self.counts: Counter[str] = Counter()
        self.totals_ms: defaultdict[str, float] = defaultdict(float)
        self.p99_ms: float | None = None
        self.buckets: Counter[float] = Counter()

    def add(self, samples: Sequence[Sample], series: MetricSelector) -> None:
        try:
            for sample in samples:
                name = f"{sample.name.removesuffix('_sum').removesuffix('_count')}{sample.labels}"
                if "quantile" in sample.labels:
                    if not isnan(sample.value):  # as it is while nothing happens
                        self.p99_ms = max(self.p99_ms or 0.0, _checked_float(sample.value) * series.ms)
                elif sample.name.endswith("_bucket"):
                    self.buckets[float(sample.labels["le"]) * series.ms] += _checked_int(sample.value)
                elif sample.name.endswith("_sum") and not series.name.endswith("_sum"):
                    self.totals_ms[name] += _checked_float(sample.value) * series.ms
                elif series.largest:
                    self.count = max(self.count, _checked_int(sample.value))
                else:
                    self.count += _checked_int(sample.value)
                    self.counts[name] += _checked_int(sample.value)
        except (ValueError, KeyError, OverflowError) as error:
            raise ExpositionError("metrics with impossible values") from error


def _checked_float(value: float) -> float:
    if not (isfinite(value) and 0 <= value <= MAX_COUNT):
        raise ValueError(value)
    return float(value)


def _checked_int(value: float) -> int:
    return int(_checked_float(value))
