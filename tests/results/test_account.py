"""What happened in a run, by its recorded events: each outage with its own cause, and all in order."""

from dataclasses import replace

import pytest

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.elections.election import ElectionCause
from confman_tui.results.disruptions import RunFault
from confman_tui.results.timeline.cluster_events import ElectionMeasured, FaultCaused, WindowClosed, WritesAcknowledged
from confman_tui.results.timeline.incident_text import IncidentKind, outage_text
from confman_tui.results.timeline.incidents import incidents_of
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.result_samples import NODES, START, election, node_return, result

KILL = Fault(FaultKind.KILL, NODES[0], START + 5, "you")
PAUSE = Fault(FaultKind.PAUSE, NODES[1], START + 9, "schedule")


def outages(*events, until=15.0):
    """(seconds from the start, words) of each outage that follows from these events."""
    account = RunTimeline()
    for event in events:
        account.add_event(event)
    return [(round(one.start - START, 2), outage_text(one)) for one in account.outages(START, START + until)]


def window(start, end):
    """No write between these seconds."""
    return WindowClosed(WriteWindow(START + start, START + end, 0.02))


def test_each_outage_has_its_own_cause():
    spurious = election(origin=START + 12, fault=None, cause=ElectionCause.SPURIOUS, evidence="it answered")
    found = outages(
        *(FaultCaused(KILL), window(5, 6.5), ElectionMeasured(election(fault=KILL))),
        *(FaultCaused(PAUSE), window(9, 11)),
        *(window(12, 13.5), ElectionMeasured(spurious)),
    )
    assert found == [
        (5.0, "write downtime 1.50 ± 0.02 s; kill 127.0.0.1:6100 (you)"),
        (9.0, "write downtime 2.00 ± 0.02 s; pause 127.0.0.1:6200 (schedule)"),
        (12.0, "write downtime 1.50 ± 0.02 s; spurious: it answered"),
    ]


@pytest.mark.parametrize("closed", [False, True], ids=["it lasts", "it ends after the run"])
def test_an_outage_open_at_the_end_counts_once(closed):
    still = WritesAcknowledged((), START + 14.9, WriteWindow(START + 10, None, 0.01))
    found = outages(window(2, 3), still, *([window(10, 16)] if closed else []), window(20, 21))
    words = "6.00 ± 0.02 s" if closed else "≥ 5.00 s, until the end of the run"
    assert found == [(2.0, "write downtime 1.00 ± 0.02 s"), (10.0, f"write downtime {words}")]


def test_the_account_is_in_order_and_names_nodes_as_asked():
    faults = (
        RunFault(FaultKind.KILL, NODES[0], 5.0, "drill"),
        RunFault(FaultKind.MUTE, "", 1.0, "schedule", not_done="no node leads"),
    )
    held = replace(result(), faults=faults, returns=(node_return(),))
    found = incidents_of(held, NodeNames({node: node[-5:] for node in NODES}))
    assert [(round(one.at - START, 2), one.kind) for one in found] == [
        (1.0, IncidentKind.FAULT),
        (5.0, IncidentKind.FAULT),
        (5.0, IncidentKind.OUTAGE),
        (5.12, IncidentKind.LEADER_LOST),
        (6.43, IncidentKind.ELECTION),
        (9.11, IncidentKind.RECOVERY),
    ]
    assert found[0].text == "mute a node (schedule) was not possible: no node leads"
    assert found[4].text == ":6200 elected in term 7 after 1.43 s"


def test_an_outage_whose_end_is_never_confirmed_is_dropped():
    feared = WritesAcknowledged((), START + 2.4, WriteWindow(START + 2, None, 0.01))
    assert outages(feared, *(WritesAcknowledged(((START + at, 5),), START + at + 0.2) for at in (2.3, 3.5))) == []


def test_an_outage_counts_until_write_attempts_ceased():
    seen = (WritesAcknowledged((), START + 3, WriteWindow(START + 2, None, 0.01)), WritesAcknowledged((), START + 8))
    assert outages(*seen) == [(2.0, "write downtime 6.00 ± 0.01 s")]
    assert outages(*seen, until=5) == [(2.0, "write downtime ≥ 3.00 s, until the end of the run")]
    assert outages(*seen, window(2, 12)) == [(2.0, "write downtime 10.00 ± 0.02 s")], "a write hung all the time"


def test_an_outage_during_our_own_stall_is_not_blamed_on_the_cluster():
    ((_, words),) = outages(WindowClosed(WriteWindow(START + 2, START + 5, 0.02, stood_still_s=2.6)))
    assert words.endswith("this program was stalled")
