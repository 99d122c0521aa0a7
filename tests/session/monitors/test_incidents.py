"""An election is reported from its first step on, not only when it is over."""

from types import SimpleNamespace
from typing import Any, cast

from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.metrics.history import MetricsHistory
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.faults.fault_log import FaultLog
from confman_tui.session.events import ElectionAdvanced, Event
from confman_tui.session.monitors.incidents import IncidentTracker
from confman_tui.systems import CONFMAN
from tests.support.recording_nodes import view_of

NODES = ("http://127.0.0.1:6100", "http://127.0.0.1:6200", "http://127.0.0.1:6300")


def test_each_step_of_an_election_in_progress_is_reported():
    events: list[Event] = []
    book = SimpleNamespace(stream=WriteStream(), slow_writes=())
    monitor = SimpleNamespace(
        nodes=NODES,
        recorder=book,
        metrics=MetricsHistory(),
        facts=CONFMAN.facts,
        register_listeners=[],
        health=SimpleNamespace(),
    )
    injector = cast(Any, SimpleNamespace(log=FaultLog(view_of(NODES, NODES)), external_nodes=None))
    tracker = IncidentTracker(cast(Any, monitor), injector, events.append, lambda: 100.0)
    tracker.on_fact(Fact(FactKind.LEADER_SERVING, 90.0, NODES[0], 6))
    assert events == [], "nothing goes on"
    for fact in (
        Fact(FactKind.LEADER_LOST, 100.0, NODES[0], 6),
        Fact(FactKind.TERM_ADVANCED, 101.0, NODES[1], 7),
        Fact(FactKind.ELECTED, 101.2, NODES[1], 7),
        Fact(FactKind.LEADER_SERVING, 101.5, NODES[1], 7),
    ):
        tracker.on_fact(fact)
    elections = [event.election for event in events if isinstance(event, ElectionAdvanced)]
    assert len(elections) == 4
    assert [election.claim_s is not None for election in elections] == [False, False, True, True]
    assert elections[-1].serving_s == 1.5
    assert elections[-1].new_leader == NODES[1]
    assert len({election.origin for election in elections}) == 1
