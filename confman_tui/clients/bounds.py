"""Limits on the size and duration of nodes' responses, which are not trusted. The connection of an oversized response
is closed. Nothing is decompressed: a few compressed KB can expand to gigabytes."""

from typing import Final

from confman_tui.core.sizes import GB, KB, MB

MAX_ERROR_BYTES: Final = 64 * KB
"""Size limit of a response without a value, such as an error or a key's metadata (about 300 bytes each)."""
MAX_HEALTH_BYTES: Final = MB
"""Size limit of a status or member list response. A readiness response has about 150 bytes."""
MAX_METRICS_BYTES: Final = MB
"""Size limit of a metrics response. A node's metrics have 12 to 45 KB."""
MAX_STREAMED_LIST_BYTES: Final = GB
"""Size limit of a streamed list, which leaves room for 16,000 of the largest values."""
MAX_BUFFERED_BYTES: Final = 32 * MB
"""Size limit of a list that is held in memory, such as the list of namespaces."""
MAX_BUFFERED_ITEMS: Final = 100_000
"""Item limit of a list in memory, where an item such as ``{"path":""}`` takes 100 bytes, against 12 in transit."""

MIN_BYTES_PER_S: Final = 4 * MB
"""A response times out after the request timeout plus the time that its size needs at this rate."""


def value_response_limit(value_bytes: int) -> int:
    """Return the size limit of a response with one value, allowing a third more for base64 or escapes."""
    return value_bytes + value_bytes // 3 + MAX_ERROR_BYTES


def transfer_time_s(size_bytes: int) -> float:
    """Return the seconds that this many bytes take at `MIN_BYTES_PER_S`."""
    return size_bytes / MIN_BYTES_PER_S
