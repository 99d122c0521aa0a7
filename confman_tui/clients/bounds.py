"""Limits on the size and duration of nodes' responses, which are not trusted.

The connection of an oversized response is closed. Nothing is decompressed: a few compressed KB can expand to gigabytes.
"""

from __future__ import annotations

from typing import Final

KB: Final = 1024
MB: Final = 1024 * KB

PROBLEM_BYTES: Final = 64 * KB
"""For a response without a value. An error has some 300 bytes, as have a key's other fields."""
HEALTH_BYTES: Final = MB
"""A readiness response has some 150 bytes."""
METRICS_BYTES: Final = MB
"""A node's metrics have 12 to 45 KB."""
LIST_BYTES: Final = 1024 * MB
"""Room for 16,000 of the largest values in a list."""
KEPT_LIST_BYTES: Final = 32 * MB
"""For a list that is held in memory, such as namespaces or claims."""
KEPT_ITEMS: Final = 100_000
"""Items need their own limit: ``{"path":""}`` has twelve bytes in transit and a hundred in memory."""

LEAST_BYTES_PER_S: Final = 4 * MB
"""A response times out after the request timeout plus the time that its size needs at this rate."""


def entry_bytes(value_bytes: int) -> int:
    """Return the size limit of a response with one value, allowing a third more for base64 or escapes."""
    return value_bytes + value_bytes // 3 + PROBLEM_BYTES


def time_for(size_bytes: int) -> float:
    return size_bytes / LEAST_BYTES_PER_S
