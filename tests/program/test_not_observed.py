"""The whole program while it is suspended, and so can't see the cluster."""

import time

import psutil
import pytest

from tests.support.health import events_of
from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import StartedProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy


def test_a_watch_that_was_suspended_is_no_plain_pass(tmp_path):
    with odd_store() as store:
        watch = StartedProgram(["watch", "--json", *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
        try:
            wait_for(lambda: events_of(watch, "health"), watch.said)
            family = watch.family()
            for step in (psutil.Process.suspend, psutil.Process.resume):
                for process in family:
                    step(process)
                time.sleep(2.0 * (step is psutil.Process.suspend))  # the sleep is the fault
            wait_for(lambda: events_of(watch, "not_observed"), watch.said)
            watch.process.terminate()
            watch.wait_end()
        finally:
            watch.process.kill()
    (ended,) = events_of(watch, "ended")
    assert (ended["verdict"], ended["unobserved_s"] > 0) == ("marked", True)
    assert any("were not observed: this program was suspended" in reason for reason in ended["reasons"])
