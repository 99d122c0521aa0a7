"""Counts a run's latencies in histogram buckets, for percentiles and for the HdrHistogram in the result files."""

import warnings
from collections import Counter
from collections.abc import Iterable, Mapping
from itertools import compress

from confman_tui.core.percentiles import histogram_percentiles

with warnings.catch_warnings():
    # Python warns of the layout of hdrhistogram's structures, which is the one that it wants.
    warnings.filterwarnings("ignore", "Due to '_pack_'", DeprecationWarning)
    from hdrh.histogram import HdrHistogram
    from hdrh.log import HistogramLogWriter as HistogramLogWriter

LOWEST_US = 1
HIGHEST_US = 60_000_000
SIGNIFICANT_DIGITS = 3
_EXACT_BELOW_US = 2_048
"""Below this latency, every microsecond has its own bucket."""


class LatencyCounts:
    """A run's latencies, counted per HdrHistogram bucket (at most 17,000, up to 60 s); `total` is their number. The
    histogram is built on demand: recording in it (pure Python) takes forty times as long as counting, and would block
    the users for tens of milliseconds at each second's end."""

    __slots__ = ("_counts", "_max_us", "total")

    def __init__(self) -> None:
        self._counts: Counter[int] = Counter()
        """Counts by the lowest value of each bucket."""
        self.total = 0
        self._max_us = 0

    def add(self, counts_by_us: Mapping[int, int]) -> None:
        if not counts_by_us:
            return
        self.total += sum(counts_by_us.values())
        self._max_us = max(self._max_us, max(counts_by_us))
        counts, count_of = self._counts, self._counts.get
        for value, count in counts_by_us.items():  # without calls of our own: this holds up the users every second
            bucket = value & _BUCKET_MASKS[value.bit_length()]
            counts[bucket] = count_of(bucket, 0) + count

    def remove(self, counts_by_us: Mapping[int, int]) -> None:
        """Take out latencies that were added. `max_us` stays as it is."""
        removed = LatencyCounts()
        removed.add(counts_by_us)
        self._counts -= removed._counts
        self.total = self._counts.total()

    @property
    def max_us(self) -> int | None:
        """The exact maximum latency in µs; None if nothing was counted."""
        return self._max_us if self.total else None

    @property
    def mean_us(self) -> float:
        """The mean latency in µs, at most 0.1 % too low; 0 if nothing was counted."""
        return sum(bucket * count for bucket, count in self._counts.items()) / (self.total or 1)

    @classmethod
    def merged(cls, *parts: LatencyCounts) -> LatencyCounts:
        whole = cls()
        for part in parts:
            whole.total += part.total
            whole._max_us = max(whole._max_us, part._max_us)
            whole._counts.update(part._counts)
        return whole

    def nearest_ranks(self, percents: Iterable[float]) -> list[int]:
        """Return nearest-rank percentiles in µs (bucket upper bounds, at most the max). Raises ValueError if empty."""
        found = histogram_percentiles(self._counts, percents)
        return [min(bucket + (1 << _bucket_width_log2(bucket)) - 1, self._max_us) for bucket in found]

    def histogram(self) -> HdrHistogram:
        return histogram_of(self._counts)


def _bucket_width_log2(value: int) -> int:
    """Return log2 of the width of the value's bucket, which begins at a multiple of that width. With 3 digits,
    HdrHistogram has a bucket for each value below 2,048, and 1,024 buckets for each doubling from there on."""
    return max(0, value.bit_length() - _EXACT_BELOW_US.bit_length() + 1)


_BUCKET_MASKS = tuple(-1 << _bucket_width_log2((1 << bits) - 1) for bits in range(64))
"""By a value's length in bits, the mask that leaves the lowest value of its bucket."""


def histogram_of(latencies: Mapping[int, int]) -> HdrHistogram:
    """Build an HdrHistogram (1 µs to 60 s, 3 digits) from counts by latency in µs; greater values count as 60 s.
    Buckets are filled directly, since recording takes several Python calls per value."""
    whole = HdrHistogram(LOWEST_US, HIGHEST_US, SIGNIFICANT_DIGITS)
    if not latencies:
        return whole
    counts, bits, half = whole.counts, _EXACT_BELOW_US.bit_length() - 1, _EXACT_BELOW_US // 2
    for value, count in latencies.items():
        if value < _EXACT_BELOW_US:
            counts[value or LOWEST_US] += count
        else:
            if value > HIGHEST_US:
                value = HIGHEST_US
            shift = value.bit_length() - bits
            # each doubling has half as many buckets as there are values below the first
            counts[shift * half + (value >> shift)] += count
    whole.total_count = sum(latencies.values())
    whole.min_value = min(max(min(latencies), LOWEST_US), HIGHEST_US)
    whole.max_value = min(max(max(latencies), LOWEST_US), HIGHEST_US)
    return whole


def percentiles_us(counts: LatencyCounts, percents: Iterable[float]) -> Mapping[float, int | None]:
    """Return nearest-rank percentiles, at most 0.1 % too high and never above the maximum; all None if empty.
    HdrHistogram's own method rounds the rank, which may then be one too low."""
    wanted = list(percents)
    if not counts.total:
        return dict.fromkeys(wanted)
    return dict(zip(wanted, counts.nearest_ranks(wanted), strict=True))


def encode(histogram: HdrHistogram) -> str:
    """Return the V2 encoding in base64, which every HdrHistogram tool reads."""
    encoded: bytes | str = histogram.encode()
    return encoded.decode("ascii") if isinstance(encoded, bytes) else encoded


def decode(text: str) -> HdrHistogram:
    """Parse a histogram from the base64 text that `encode` returns."""
    return HdrHistogram.decode(text)


def decode_buckets(text: str) -> dict[int, int]:
    """Return an encoded histogram's counts by each bucket's upper bound in µs, in ascending order."""
    histogram = decode(text)
    counts = histogram.counts[:]
    filled = compress(range(len(counts)), counts)  # the library's iterator takes a step for each empty bucket too
    return {
        histogram.get_highest_equivalent_value(histogram.get_value_from_index(index)): counts[index] for index in filled
    }
