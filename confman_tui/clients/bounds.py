"""Limits on the size and duration of nodes' responses, which are not trusted.

The connection of an oversized response is closed. Nothing is decompressed: a few compressed KB can expand to gigabytes.
"""

from __future__ import annotations

from typing import Final

KB: Final = 1024
MB: Final = 1024 * KB

MAX_ERROR_BYTES: Final = 64 * KB
"""For a response without a value. An error has some 300 bytes, as have a key's other fields."""
MAX_HEALTH_BYTES: Final = MB
"""A readiness response has some 150 bytes."""
MAX_METRICS_BYTES: Final = MB
"""A node's metrics have 12 to 45 KB."""
MAX_STREAMED_LIST_BYTES: Final = 1024 * MB
"""Room for 16,000 of the largest values in a list."""
MAX_BUFFERED_BYTES: Final = 32 * MB
"""For a list that is held in memory, such as namespaces or claims."""
MAX_BUFFERED_ITEMS: Final = 100_000
"""Items need their own limit: ``{"path":""}`` has twelve bytes in transit and a hundred in memory."""

MIN_BYTES_PER_S: Final = 4 * MB
"""A response times out after the request timeout plus the time that its size needs at this rate."""


def entry_bytes(value_bytes: int) -> int:
    """Return the size limit of a response with one value, allowing a third more for base64 or escapes."""
    return value_bytes + value_bytes // 3 + MAX_ERROR_BYTES


def transfer_time_s(size_bytes: int) -> float:
    return size_bytes / MIN_BYTES_PER_S
