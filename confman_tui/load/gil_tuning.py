"""Tunes the GIL and the garbage collector, so that the rest of the process does not delay a run's requests."""

import contextlib
import gc
import sys
from collections.abc import Iterator

from confman_tui.core.importing import are_objects_frozen

_SWITCH_INTERVAL_S = 0.00002


@contextlib.contextmanager
def tuned_gil_and_gc() -> Iterator[None]:
    """Shorten the GIL's switch interval and freeze existing objects for the duration of a run.

    A computing thread holds the GIL for 5 ms, and each system call of the engine releases it: while the TUI is drawn, a
    request with 4 system calls could wait 20 ms. So the interval becomes 0.02 ms (`tests/benchmarks/drawing_cost.py`).

    A full garbage collection walks every object of the process, the TUI's too, and holds up every request. So existing
    objects are frozen (`gc.freeze`); those that were frozen before stay frozen.
    """
    interval = sys.getswitchinterval()
    sys.setswitchinterval(_SWITCH_INTERVAL_S)
    ours = not are_objects_frozen()
    gc.collect()
    if ours:
        gc.freeze()
    try:
        yield
    finally:
        sys.setswitchinterval(interval)
        if ours:
            gc.unfreeze()
        # a runner and its users refer to each other: without this, repeated runs grow
        gc.collect()
