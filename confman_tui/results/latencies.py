"""Decodes a run's latency histogram for tables and graphs."""

from collections.abc import Mapping
from functools import lru_cache

import msgspec

from confman_tui.measurement.histogram import decode_buckets

_MAX_ENCODED_HISTOGRAM_CHARS = 400_000


class Latencies(msgspec.Struct, frozen=True):
    """The latency histogram of a run, or of some of its requests. ``name`` is its label in a graph's legend."""

    buckets: Mapping[int, int]
    """Request counts by latency in µs, ascending."""
    role: str = ""
    """The name of the style in which a graph draws these latencies, such as ``bar`` or ``uncorrected``."""
    name: str = ""
    short_name: str = ""
    """The label at the end of the plotted curve in the TUI, if ``name`` is too long to fit there."""

    @classmethod
    @lru_cache(maxsize=8)
    def decode(cls, histogram: str, role: str = "", name: str = "") -> Latencies:
        """Decode an HdrHistogram; the result is empty if the text is empty or invalid."""
        try:
            slots = decode_buckets(histogram) if 0 < len(histogram) <= _MAX_ENCODED_HISTOGRAM_CHARS else {}
            return cls({us: count for us, count in slots.items() if us > 0 and count > 0}, role, name)
        except Exception:
            # for damaged files the decoder raises errors of struct, zlib, base64 and its own
            return cls({}, role, name)

    @property
    def request_count(self) -> int:
        return sum(self.buckets.values())
