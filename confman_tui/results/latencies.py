"""All latencies of a run, as tables and graphs read them from its histogram."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache

from confman_tui.load.histogram import slots_of

_LONGEST_TEXT = 400_000
"""Most characters of an encoded histogram: one of 1 µs to 60 s has at most 17,000 slots of a few bytes."""


@dataclass(frozen=True, slots=True)
class Latencies:
    """The latencies of a run, or of a part of its requests."""

    slots: Mapping[int, int]
    """How many requests took each number of µs, in order."""
    role: str = ""
    name: str = ""
    """As in `graphs.model.Line`."""

    @classmethod
    @lru_cache(maxsize=8)
    def read(cls, histogram: str, role: str = "", name: str = "") -> Latencies:
        """The content of an encoded HdrHistogram; empty for an empty or invalid one."""
        try:
            slots = slots_of(histogram) if 0 < len(histogram) <= _LONGEST_TEXT else {}
            return cls({us: count for us, count in slots.items() if us > 0 and count > 0}, role, name)
        except Exception:
            # for damaged files the decoder raises errors of struct, zlib, base64 and its own
            return cls({}, role, name)

    @property
    def total(self) -> int:
        """The number of requests."""
        return sum(self.slots.values())
