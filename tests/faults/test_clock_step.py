"""When the wall clock is set, the start time of every process moves. Each is still the same process."""

import os
from dataclasses import replace

import psutil
import pytest

from confman_tui.core.machine.processes import started_at
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.workloads.data.claims import TierOwner
from tests.support.port_listener import listener
from tests.support.waiting import wait_for

pytestmark = pytest.mark.linux


@pytest.fixture(params=[3600, -5])
def set_clock(request, monkeypatch):
    def set_clock():
        before = started_at(os.getpid())
        boot_time = psutil.boot_time() + request.param
        monkeypatch.setattr(psutil._psplatform, "boot_time", lambda: boot_time)
        assert started_at(os.getpid()) != before

    return set_clock


@pytest.mark.parametrize("by_guard", [False, True])
def test_a_paused_node_is_resumed(set_clock, by_guard):
    control = ExternalNodes()
    with listener() as (node, process):
        if by_guard:
            set_clock()  # only in this process, so that the two disagree
        control.pause(node)
        wait_for(lambda: process.status() == psutil.STATUS_STOPPED)
        if by_guard:
            control.guard.close()
        else:
            set_clock()
            control.resume(node)
        assert process.status() != psutil.STATUS_STOPPED
        control.close()


def test_a_claim_stays_that_of_a_running_program(set_clock):
    text = TierOwner.this_program().claim_text()
    set_clock()
    owner = TierOwner.parse(text)
    assert owner.is_this_program
    assert replace(owner, identity="of an earlier process").has_exited
