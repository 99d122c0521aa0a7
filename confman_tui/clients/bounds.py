"""Bounds on the size and duration of nodes' answers, which are not trusted. Pure.

A larger answer is not read any further, and its connection is closed. None is decompressed: this program asks for no
compression, and a few compressed KB can expand to gigabytes.
"""

from __future__ import annotations

from typing import Final

KB: Final = 1024
MB: Final = 1024 * KB

PROBLEM_BYTES: Final = 64 * KB
"""Bound of an answer without a value: a problem has some 300 bytes, and so have an entry's other fields."""
HEALTH_BYTES: Final = MB
"""Bound of a readiness answer, which has some 150 bytes."""
METRICS_BYTES: Final = MB
"""Bound of a node's metrics, which have 12 to 45 KB."""
LIST_BYTES: Final = 1024 * MB
"""Bound of a list that is processed as it comes and not kept: 16,000 of the largest values in a list."""
KEPT_LIST_BYTES: Final = 32 * MB
"""Bound of a list that is kept (namespaces, claims) …"""
KEPT_ITEMS: Final = 100_000
"""… and of its items: ``{"path":""}`` has twelve bytes in transit and a hundred in memory."""

LEAST_BYTES_PER_S: Final = 4 * MB
"""Least bytes per second. An answer may take the time limit, plus the time for its size at this rate; after that it is
given up, however regularly its bytes come."""


def entry_bytes(value_bytes: int) -> int:
    """Bound of an answer with one entry, by the size of its value in bytes.

    etcd and Consul return it as base64, which is a third more. Confman's escapes add less.
    """
    return value_bytes + value_bytes // 3 + PROBLEM_BYTES


def time_for(size_bytes: int) -> float:
    """Additional seconds for a request or an answer of this size."""
    return size_bytes / LEAST_BYTES_PER_S
