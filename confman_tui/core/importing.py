"""Keeps the garbage collector out of the program's large imports."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def collector_paused() -> Iterator[None]:
    """Collect no garbage meanwhile. Imports make many objects, which all stay and would be searched again and again."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if gc.get_freeze_count() == 0:
            # moves them to the oldest generation without a search
            gc.freeze()
            gc.unfreeze()
        if was_enabled:
            gc.enable()
