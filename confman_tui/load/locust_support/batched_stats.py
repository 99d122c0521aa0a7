"""Locust's request statistics, counted in batches, which takes far fewer instructions per request.

Locust updates two `StatsEntry` objects for each request: that of its name, and the total. Here a request is only
appended to a list. When the batch ends, or someone reads the statistics, each name's requests become one entry, which
is merged into both.
"""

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
        """By name and method, a flat list with three values for each request: response time, content length, end."""
        self._batch_begins = 0.0
        self._batch_ends = 0.0
        super().__init__(use_response_times_cache)  # sets `total` and `entries`

    def log_request(self, method: str, name: str, response_time: float | None, content_length: int) -> None:
        at = time.time()
        # Locust counts requests by the second of the system's clock, so a batch ends with that second, and also when
        # the clock is set back.
        if not self._batch_begins <= at < self._batch_ends:
            self._count_batch()
            self._batch_begins = at
            self._batch_ends = min(at + _MAX_BATCH_S, int(at) + 1)
        self._batch[name, method] += (response_time, content_length, at)

    @property
    def total(self) -> Any:
        self._count_batch()
        return self._total

    @total.setter
    def total(self, total: Any) -> None:
        self._count_batch()
        self._total = total

    @property
    def entries(self) -> Any:
        self._count_batch()
        return self._entries

    @entries.setter
    def entries(self, entries: Any) -> None:
        self._count_batch()
        self._entries = entries

    def _count_batch(self) -> None:
        while self._batch:
            (name, method), values = self._batch.popitem()
            request_count = len(values) // 3
            response_times = [response_time for response_time in values[0::3] if response_time is not None]
            content_lengths = values[1::3]

            entry = StatsEntry(self, name, method)
            entry.num_requests = request_count
            entry.num_reqs_per_sec[int(self._batch_begins)] = request_count
            entry.num_none_requests = request_count - len(response_times)
            entry.total_response_time = sum(response_times)
            entry.total_content_length = sum(content_lengths)
            entry.min_response_time = min(response_times, default=None)
            entry.max_response_time = max(response_times, default=0)
            entry.response_times = Counter(map(bucket_response_time, response_times))
            entry.last_request_timestamp = values[-1]

            self._total.extend(entry)
            self._entries[name, method].extend(entry)
