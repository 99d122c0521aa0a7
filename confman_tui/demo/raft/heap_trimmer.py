"""Returns a node's free memory to the system. glibc keeps freed memory below the end of its heap, so a node that once
held large values would never shrink. Mapping large blocks one by one (``M_MMAP_THRESHOLD``) would return them at once,
but doubles the CPU time of writes of 1 MB. Trimming the heap now and then costs next to nothing."""

import ctypes
from collections.abc import Callable
from contextlib import suppress

TRIM_AFTER_BYTES = 32 * 1024 * 1024
"""The heap is trimmed once the node's data has grown and shrunk by this much in total."""
MIN_TRIM_INTERVAL_S = 3.0


def _glibc_trim() -> None:
    """Return the heap's free pages to the system; does nothing with a C library other than glibc."""
    with suppress(OSError, AttributeError):
        ctypes.CDLL(None).malloc_trim(0)


class HeapTrimmer:
    def __init__(self, trim: Callable[[], None] = _glibc_trim) -> None:
        self._trim = trim
        self._data_bytes = 0
        self._changed_bytes = 0
        self._next_trim_at = float("-inf")

    def tick(self, data_bytes: int, now: float) -> None:
        """Trim the heap if needed. ``data_bytes`` is the size of values and journal; ``now`` is monotonic seconds."""
        self._changed_bytes += abs(data_bytes - self._data_bytes)
        self._data_bytes = data_bytes
        if self._changed_bytes >= TRIM_AFTER_BYTES and now >= self._next_trim_at:
            self._changed_bytes, self._next_trim_at = 0, now + MIN_TRIM_INTERVAL_S
            self._trim()
