"""Keeps the garbage collector out of the program's large imports, and out of the reading of saved runs."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


def are_objects_frozen() -> bool:
    """Return whether `gc.freeze` is in effect."""
    return gc.get_freeze_count() > 0


@contextmanager
def collector_paused() -> Iterator[None]:
    """Collect no garbage meanwhile. This is for making many objects that all stay, and would be searched repeatedly."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        # Freezing and unfreezing moves all objects to the oldest generation without searching them. It would also
        # undo an earlier `gc.freeze`, so it is left out then.
        if not are_objects_frozen():
            gc.freeze()
            gc.unfreeze()
        if was_enabled:
            gc.enable()
