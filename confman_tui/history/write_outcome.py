"""What is known of a single write: whether it happened, and the digest of its value."""

from __future__ import annotations

from enum import IntEnum
from zlib import adler32, crc32

NO_BYTES_DIGEST = 1 << 32
"""`bytes_digest` of nothing: CRC-32 begins with 0 and Adler-32 with 1."""


class WriteOutcome(IntEnum):
    """The known outcome of a write."""

    ACKNOWLEDGED = 0
    """200: it happened, and must be kept."""
    REFUSED = 1
    """Certainly refused (connection refused, no permission, no leader): it did not happen."""
    UNKNOWN = 2
    """Timeout, reset, cut short, not confirmed in time, anything else: it may or may not have happened."""
    NOT_SENT = 3
    """This machine lacked something, such as a free port: it did not happen, and says nothing of the cluster."""
    CONFLICT = 4
    """A compare-and-swap found another value: the cluster served it, and it had no effect."""


def value_digest(value: str) -> int:
    """The digest that the log keeps instead of the value; see `bytes_digest`."""
    return bytes_digest(value.encode())


def bytes_digest(data: bytes, before: int = NO_BYTES_DIGEST) -> int:
    """64 bits: CRC-32 (ISO 3309) and, above it, Adler-32 (RFC 1950) of the bytes.

    A cluster may alter a value but does not forge checksums, so no cryptographic digest is needed. This one takes a
    fifth of BLAKE2b's time per write.

    Args:
        data: the bytes.
        before: the digest of the preceding bytes, so that a common beginning is processed only once.
    """
    return crc32(data, before & 0xFFFFFFFF) | adler32(data, before >> 32) << 32
