"""What is known of a single write: whether it happened, and the digest of its value."""

from __future__ import annotations

from enum import IntEnum
from zlib import adler32, crc32

NO_BYTES_DIGEST = 1 << 32
"""The `bytes_digest` of empty data: CRC-32 begins with 0 and Adler-32 with 1."""


class WriteOutcome(IntEnum):
    ACKNOWLEDGED = 0
    """The write succeeded, and must be durable."""
    REFUSED = 1
    """The write certainly did not happen: connection refused, no permission, or no leader."""
    UNKNOWN = 2
    """The write is indeterminate: a timeout, a reset, a truncated response, no confirmation in time, or other."""
    NOT_SENT = 3
    """A local limit, such as no free port, prevented the request. This says nothing about the cluster."""
    CONFLICT = 4
    """A compare-and-swap found another value: the cluster served it, and it had no effect."""


def value_digest(value: str) -> int:
    return bytes_digest(value.encode())


def bytes_digest(data: bytes, prefix_digest: int = NO_BYTES_DIGEST) -> int:
    """Return a 64-bit digest: CRC-32 (ISO 3309) in the low half, Adler-32 (RFC 1950) in the high half.

    A cluster may alter a value but does not forge checksums, and this takes a fifth of BLAKE2b's time.
    ``prefix_digest`` is the digest of the preceding bytes, so that a common prefix is processed only once.
    """
    return crc32(data, prefix_digest & 0xFFFFFFFF) | adler32(data, prefix_digest >> 32) << 32
