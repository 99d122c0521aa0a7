"""How many cores this process may use."""

from __future__ import annotations

import os


def usable_cores() -> int:
    try:
        return len(os.sched_getaffinity(0))
    except (AttributeError, OSError):  # Linux only, and some sandboxes refuse it
        return os.cpu_count() or 1
