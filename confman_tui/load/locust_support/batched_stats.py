"""Locust's request statistics, counted in batches, which takes far fewer instructions per request."""

from __future__ import annotations

import time
from collections import Counter, defaultdict
from typing import Any

from locust.stats import RequestStats, StatsEntry, bucket_response_time

_MAX_BATCH_S = 0.05
"""Counting a longer batch would noticeably hold up the requests in flight."""


class BatchedStats(RequestStats):
    """Statistics to which a request is only appended. Using `total` or `entries` first counts the waiting requests."""

    def __init__(self, use_response_times_cache: bool = True) -> None:
        self._batch = defaultdict[tuple[str, str], list[Any]](list)
        """The response time, content length and end time of one request after another, by name and method."""
        self._batch_begins = self._batch_ends = 0.0
        self._counted: dict[str, Any] = {}
        super().__init__(use_response_times_cache)

    def log_request(self, method: str, name: str, response_time: float | None, content_length: int) -> None:
        at = time.time()
        if not self._batch_begins <= at < self._batch_ends:
            self._count_batch()
            # Locust counts requests by the second of the system's clock, which can also be set back
            self._batch_begins, self._batch_ends = at, min(at + _MAX_BATCH_S, int(at) + 1)
        self._batch[name, method] += response_time, content_length, at

    def _count_batch(self) -> dict[str, Any]:
        while self._batch:
            key, values = self._batch.popitem()
            part, times = StatsEntry(self, *key), [one for one in values[::3] if one is not None]
            part.num_requests = part.num_reqs_per_sec[int(self._batch_begins)] = len(values) // 3
            part.num_none_requests = part.num_requests - len(times)
            part.total_response_time, part.total_content_length = sum(times), sum(values[1::3])
            part.min_response_time, part.max_response_time = min(times, default=None), max(times, default=0)
            part.response_times = Counter(map(bucket_response_time, times))
            part.last_request_timestamp = values[-1]
            self._counted["total"].extend(part)
            self._counted["entries"][key].extend(part)
        return self._counted

    @staticmethod
    def _after_counting(name: str) -> Any:
        return property(lambda self: self._count_batch()[name], lambda self, to: self._count_batch().update({name: to}))

    total, entries = _after_counting("total"), _after_counting("entries")
