"""Reads how long a thread was ready to run but had no core, which its CPU share alone does not show."""

from __future__ import annotations

from pathlib import Path


def run_queue_wait_s(thread: int) -> float | None:
    """Return the seconds that a thread (by native ID) has waited for a core, or None if unavailable. Linux's schedstat
    lists the ns spent running, then the ns spent waiting."""
    try:
        fields = Path(f"/proc/self/task/{thread}/schedstat").read_text(encoding="ascii").split()
        return int(fields[1]) / 1e9
    except (OSError, ValueError, IndexError):
        return None
