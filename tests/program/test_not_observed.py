"""The whole program while it can't see the cluster, or sees one node of it that is cut off."""

import json
import time

import psutil
import pytest

from tests.support.balancer import tunnels
from tests.support.health import events_of
from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import StartedProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy


@pytest.mark.alone
def test_a_run_whose_tunnels_drop_has_downtime_but_no_loss_of_the_leader(tmp_path):
    with odd_store() as store, tunnels(store.urls) as (urls, dropped):
        store.urls[:] = urls  # where followers redirect to
        arguments = ["--headless", "--json", "--scenario", "write-1u", "--duration", "8"]
        started = StartedProgram([*arguments, "--verify", "off", *plugin_flags(tmp_path, MINIMAL, urls)], tmp_path)
        try:
            started.wait_said("req/s")
            dropped.set()
            started.wait_said("not observed from now on")
            dropped.clear()
            assert started.wait_end() == 0, started.said()
        finally:
            started.process.kill()
    (result,) = json.loads(started.output.read_text())["scenarios"]
    assert (result["elections"], result["state"]) == ([], "marked")
    assert "unreachable" in [one["cause"] for one in result["unobserved"]]
    assert max(result["outages"], key=lambda one: one["seconds"])["reason"]["kind"] == "unreachable"
    assert "observation" in [one["check"] for one in result["findings"]]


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
