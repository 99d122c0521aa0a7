"""A node that the program has started again is no child of the test, and outlives the program."""

import signal
from contextlib import contextmanager, suppress

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_process import find_listener


@contextmanager
def ending_restarted_nodes(urls):
    """At the end, kill whatever listens on these ports, which the test has reserved."""
    try:
        yield
    finally:
        for url in urls:
            with suppress(FaultRefusedError):
                find_listener(url).send_signal(signal.SIGKILL)
