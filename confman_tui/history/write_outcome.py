"""What is known of a single write: whether it happened, and the digest of its value."""

from enum import IntEnum
from zlib import adler32, crc32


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
    """Return the `bytes_digest` of the value in UTF-8."""
    return bytes_digest(value.encode())


def bytes_digest(data: bytes) -> int:
    """Return a 64-bit digest: CRC-32 (ISO 3309) in the low half, Adler-32 (RFC 1950) in the high half. Checksums
    suffice because a cluster corrupts values only by accident, and they take a fifth of BLAKE2b's time."""
    return crc32(data) | adler32(data) << 32
