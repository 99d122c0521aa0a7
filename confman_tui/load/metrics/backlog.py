"""Finds a run's backlog: the successes that are no throughput, because they were still queued when the window ended.

Counting a request where it was sent is exact as long as the server keeps pace. But a server can only work off a queue
after the end because the load has stopped. So we also compute the rate at which successes arrived in the window,
without the time that the first requests needed to return. If that is clearly lower, it is the throughput. In 4 s:

                                            successes   ended in the window      throughput     backlog
    50/s, and each request takes 1.5 s      200         125, all after 1.5 s     200 / 4 = 50   0
    80 users, on a server that serves 50/s  280         200, evenly              200 / 4 = 50   80
    50/s, and the server hangs after 2 s    200         100, in the first half   100 / 4 = 25   100

The first requests have returned after the shortest latency at the earliest, and as a rule after the p95. We try both,
and take the higher rate. The first alone is too low if latencies vary. The second alone is too low if responses come
in waves, as they do when all users start together.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from math import sqrt
from typing import NamedTuple

from confman_tui.load.metrics.second_counts import SLICE_MS, TIMED_ARRIVALS_MS, OperationCounts
from confman_tui.measurement.histogram import LatencyCounts
from confman_tui.measurement.window import WindowTimes


class _Tolerance(NamedTuple):
    """How many missing successes are ignored: a share of all, and standard deviations of the number in flight."""

    share: float
    deviations: float
    requests: int = 3


_OF_RUN = _Tolerance(share=0.03, deviations=3.0)
"""With this, an ordinary run's throughput is exactly its successes over its length."""
_OF_PART = _Tolerance(share=0.03, deviations=4.0)
"""For an operation or a node. A run has many of them, and so many chances of a false backlog."""
_OF_KEEPING_UP = _Tolerance(share=0.01, deviations=2.0)
"""What is too little to correct the throughput may still show that a server did not keep up with a rate."""


class Arrivals:
    """When the successes of some requests ended."""

    def __init__(self) -> None:
        self.after_window = 0
        self.latencies_after_window = Counter[int]()
        self.from_warmup = 0
        """The warm-up's requests that succeeded in the window."""
        self._from_warmup_after_window = 0
        self.latencies_from_warmup = LatencyCounts()
        self.by_slice = Counter[int]()
        """As `OperationCounts.ok_by_slice`, for the window's own requests and those from the warm-up."""

    def add(self, counts: OperationCounts) -> None:
        self.after_window += counts.ok_after_window
        self.latencies_after_window.update(counts.latencies_after_window)
        self.by_slice.update(counts.ok_by_slice)

    def add_from_warmup(self, counts: OperationCounts) -> None:
        self.from_warmup += counts.ok - counts.ok_after_window
        self._from_warmup_after_window += counts.ok_after_window
        self.latencies_from_warmup.add(Counter(counts.latencies) - Counter(counts.latencies_after_window))
        self.by_slice.update(counts.ok_by_slice)

    def reopen_window(self) -> None:
        """Note that the load goes on, so all successes so far have ended in the window."""
        self.after_window = 0
        self.latencies_after_window.clear()
        self.from_warmup += self._from_warmup_after_window
        self._from_warmup_after_window = 0

    @classmethod
    def merged(cls, parts: Iterable[Arrivals]) -> Arrivals:
        whole = cls()
        for part in parts:
            whole.after_window += part.after_window
            whole.latencies_after_window += part.latencies_after_window
            whole.from_warmup += part.from_warmup
            whole.latencies_from_warmup = LatencyCounts.merged(whole.latencies_from_warmup, part.latencies_from_warmup)
            whole.by_slice += part.by_slice
        return whole

    @property
    def outstanding(self) -> int:
        """How many more successes were still to come at the window's end than at its start: the largest backlog."""
        return max(0, self.after_window - self.from_warmup)

    def count_until(self, after_s: float) -> float:
        """Estimate how many successes had ended so long after the run's start."""
        shares = {end_ms: 1 - (end_ms - after_s * 1000) / SLICE_MS for end_ms in self.by_slice}
        return sum(count * min(max(shares[end_ms], 0.0), 1.0) for end_ms, count in self.by_slice.items())


class BacklogMeter[Key]:
    """Measures the backlog of any group of a finished run's requests, which are counted by key."""

    def __init__(
        self,
        window: WindowTimes,
        ok: Mapping[Key, int],
        latencies: Mapping[Key, LatencyCounts],
        arrivals: Mapping[Key, Arrivals],
    ) -> None:
        self._window = window
        self._window_s = window.length_s
        self._ok = ok
        self._latencies = latencies
        self._arrivals = arrivals

    def shortfall(self) -> int:
        """Return the backlog of all requests, even if it is too small to correct the throughput."""
        return self._backlog(list(self._arrivals), _OF_KEEPING_UP)

    def _backlog(self, keys: list[Key], tolerance: _Tolerance) -> int:
        ok = sum(self._ok[key] for key in keys)
        negligible = max(tolerance.requests, tolerance.share * ok)
        if sum(self._arrivals[key].outstanding for key in keys) <= negligible or not self._window_s:
            return 0
        missing = self._missing_successes(keys)
        by_chance = tolerance.deviations * self._deviation_in_flight(keys, (ok - missing) / self._window_s)
        return missing if missing > max(negligible, by_chance) else 0

    def raise_backlog(self, backlog: Counter[Key], keys: list[Key]) -> None:
        """Raise the ``backlog`` of these keys until it adds up to that of their group. It goes first to the keys whose
        own successes fell short, and then to any that had requests in flight."""
        wanted = self._backlog(keys, _OF_PART if self._is_part(keys) else _OF_RUN)
        if not wanted:
            return
        fell_short = {key: self._missing_successes([key]) for key in keys}
        outstanding = {key: self._arrivals[key].outstanding for key in keys}
        for limits in (fell_short, outstanding):
            room = {key: max(0, limit - backlog[key]) for key, limit in limits.items()}
            backlog.update(_shared_out(wanted - sum(backlog[key] for key in keys), room))

    def _missing_successes(self, keys: list[Key]) -> int:
        """Return how many of the successes are missing at the rate at which they arrived."""
        arrivals = Arrivals.merged(self._arrivals[key] for key in keys)
        if not arrivals.outstanding or self._is_too_short_for(keys):
            return 0
        ok = sum(self._ok[key] for key in keys)
        ended = ok - arrivals.outstanding
        fastest_s, p95_s = _fastest_and_p95_s(self._latencies_in_window(keys))

        rest_s = self._window_s - self._in_window_s(fastest_s)
        rate = ended / rest_s if rest_s > 0 else 0.0
        if left_out_s := min(self._in_window_s(min(p95_s, TIMED_ARRIVALS_MS / 1000)), self._window_s / 2):
            ended_early = arrivals.count_until(self._window.start_s + left_out_s)
            rate = max(rate, (ended - ended_early) / (self._window_s - left_out_s))
        return max(0, round(ok - rate * self._window_s))

    def _is_part(self, keys: list[Key]) -> bool:
        return len(keys) < len(self._arrivals)

    def _deviation_in_flight(self, keys: list[Key], rate: float) -> float:
        """Estimate the standard deviation of the number of requests in flight, whose mean is the rate times the mean
        latency. In an open loop it scatters as far as latencies vary. A part's share of it scatters in any loop."""
        latencies = self._latencies_in_window(keys)
        mean_s = latencies.mean_us / 1e6
        if self._is_part(keys):
            return sqrt(rate * mean_s)
        if not self._window.is_open_loop:
            return 0.0
        fastest_s, _ = _fastest_and_p95_s(latencies)
        return sqrt(rate * max(0.0, mean_s - fastest_s))

    def _latencies_in_window(self, keys: list[Key]) -> LatencyCounts:
        """Return the latencies of the successes that ended in the window."""
        arrivals = Arrivals.merged(self._arrivals[key] for key in keys)
        latencies = LatencyCounts.merged(arrivals.latencies_from_warmup, *(self._latencies[key] for key in keys))
        latencies.remove(arrivals.latencies_after_window)
        return latencies

    def _in_window_s(self, latency_s: float) -> float:
        """Return how much of the window had passed when a first request with this latency returned."""
        return max(0.0, self._window.first_user_s + latency_s - self._window.start_s)

    def _is_too_short_for(self, keys: list[Key]) -> bool:
        """Return whether the server is so slow that no response could come in the window's first half, which leaves too
        little to compute a rate from. After a hang or in a queue, latencies differ by more than that half."""
        fastest_s, p95_s = _fastest_and_p95_s(LatencyCounts.merged(*(self._latencies[key] for key in keys)))
        return self._in_window_s(fastest_s) > self._window_s / 2 > p95_s - fastest_s


def _fastest_and_p95_s(latencies: LatencyCounts) -> tuple[float, float]:
    fastest_us, p95_us = latencies.nearest_ranks((0.0, 95.0)) if latencies.total else (0, 0)
    return fastest_us / 1e6, p95_us / 1e6


def _shared_out[Key](count: int, room: Mapping[Key, int]) -> dict[Key, int]:
    """Divide the count among the keys in proportion to their room, as far as there is any."""
    room_left = sum(room.values())
    count = min(count, room_left)
    shares = {}
    for key, own_room in room.items():
        if count > 0 and own_room:
            shares[key] = round(count * own_room / room_left)
            count -= shares[key]
            room_left -= own_room
    return shares
