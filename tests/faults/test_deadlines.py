"""The guard undoes a fault at its deadline without the program, never before the fault, and only once."""

import time
from math import inf

import psutil
import pytest

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import Fault
from confman_tui.faults import external_nodes
from confman_tui.faults.deadlines import GRACE_S, guard_deadline
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.lifecycle import FaultCycle, FaultDuration
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.odd_servers import free_port
from tests.support.port_listener import listener
from tests.support.waiting import DEADLINE_S, wait_for

KILL, STOP, PAUSE, ISOLATE = FaultKind.KILL, FaultKind.STOP, FaultKind.PAUSE, FaultKind.ISOLATE
RESTART, RESUME, HEAL = FaultKind.RESTART, FaultKind.RESUME, FaultKind.HEAL
HOUR_S = 3600.0


class Nodes:
    """Fault commands that write their names to one file."""

    def __init__(self, folder, kinds, *, signals=False, **scripts):
        self._file = folder / "ran"
        self._file.touch()
        commands = {
            kind: f"sh -c '{scripts.get(kind, 'echo NAME').replace('NAME', f'{kind} >> {self._file}')}' {{port}}"
            for kind in kinds
        }
        self.control = ExternalNodes(fault_methods=FaultInjectionMethods(signals=signals, commands=commands))

    def ran(self):
        return self._file.read_text().split()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.control.close()


@pytest.fixture(autouse=True)
def no_margins(monkeypatch):
    monkeypatch.setattr(external_nodes, "_FALLBACK_MARGIN_S", {})
    monkeypatch.setattr(external_nodes, "_MIN_FALLBACK_MARGIN_S", 0.0)


@pytest.fixture
def node():
    """A node that is down."""
    return f"http://127.0.0.1:{free_port()}"


def finished(command):
    wait_for(lambda: command.returned is not None)
    return command


@pytest.mark.parametrize(
    ("fault", "undo", "inject"),
    [(PAUSE, RESUME, "pause"), (ISOLATE, HEAL, "isolate"), (KILL, RESTART, "kill"), (STOP, RESTART, "terminate")],
)
def test_an_overdue_undo_follows_its_slow_fault_and_runs_once(tmp_path, node, fault, undo, inject):
    with Nodes(tmp_path, (fault, undo), **{fault: "sleep 0.2; echo NAME"}) as nodes:
        nodes.control.limit_next_fault(node, 0.0)
        injected = getattr(nodes.control, inject)(node)
        wait_for(lambda: len(nodes.ran()) == 2)
        ((undone_node, _, at),) = nodes.control.take_overdue_undos(wait_for_reports=True)
        assert undone_node == node
        assert at >= finished(injected).returned - 0.01
        assert not finished(getattr(nodes.control, undo)(node)).problem
    assert nodes.ran() == [fault, undo]


def test_an_undo_that_failed_in_the_guard_is_reported_and_not_repeated(tmp_path, node):
    with Nodes(tmp_path, (KILL, RESTART), restart="echo NAME; exit 3") as nodes:
        nodes.control.limit_next_fault(node, 0.0)
        nodes.control.kill(node)
        wait_for(lambda: len(nodes.ran()) == 2)
        assert finished(nodes.control.restart(node)).problem == "ended with code 3"
    assert nodes.ran() == [KILL, RESTART]


@pytest.mark.parametrize(("fault", "undo"), [(PAUSE, RESUME), (KILL, RESTART)])
def test_the_guard_leaves_a_fault_alone_that_the_program_has_undone(tmp_path, node, fault, undo):
    with Nodes(tmp_path, (fault, undo)) as nodes:
        nodes.control.limit_next_fault(node, HOUR_S)
        getattr(nodes.control, fault)(node)
        finished(getattr(nodes.control, undo)(node))
        nodes.control.move_deadline(node, fault, time.time())
    assert nodes.ran() == [fault, undo]


def test_a_deadline_from_the_effect_replaces_the_fallback(tmp_path, node):
    with Nodes(tmp_path, (KILL, RESTART)) as nodes:
        nodes.control.limit_next_fault(node, HOUR_S)
        nodes.control.kill(node)
        nodes.control.move_deadline(node, KILL, time.time())
        wait_for(lambda: nodes.ran() == [KILL, RESTART])


@pytest.mark.parametrize(
    ("seconds", "is_called_off", "ran"),
    [(HOUR_S, False, [KILL, RESTART]), (HOUR_S, True, [KILL]), (None, False, [KILL])],
)
def test_at_exit_only_a_planned_restart_is_run(tmp_path, node, seconds, is_called_off, ran):
    with Nodes(tmp_path, (KILL, RESTART)) as nodes:
        nodes.control.limit_next_fault(node, seconds)
        finished(nodes.control.kill(node))
        if is_called_off:
            nodes.control.move_deadline(node, KILL, inf)
    assert nodes.ran() == ran


def test_a_node_that_a_failed_kill_left_running_is_not_restarted(tmp_path):
    with listener() as (node, _), Nodes(tmp_path, (KILL, RESTART), kill="echo NAME; exit 255") as nodes:
        nodes.control.limit_next_fault(node, 0.0)
        finished(nodes.control.kill(node))
    assert nodes.ran() == [KILL]


def test_a_restart_waits_until_the_stopped_process_has_ended(tmp_path):
    with listener() as (node, process), Nodes(tmp_path, (RESTART,), signals=True) as nodes:
        process.suspend()  # so that SIGTERM has to wait
        wait_for(lambda: process.status() == psutil.STATUS_STOPPED)
        nodes.control.limit_next_fault(node, 0.0)
        nodes.control.terminate(node)
        assert nodes.control.take_overdue_undos(wait_for_reports=True) == []
        assert nodes.ran() == []
        process.resume()
        process.wait(DEADLINE_S)
        wait_for(lambda: nodes.ran() == [RESTART])


def test_a_pause_by_signal_ends_at_its_deadline(tmp_path):
    with listener() as (node, process), Nodes(tmp_path, (), signals=True) as nodes:
        nodes.control.limit_next_fault(node, HOUR_S)
        nodes.control.pause(node)
        wait_for(lambda: process.status() == psutil.STATUS_STOPPED)
        nodes.control.move_deadline(node, PAUSE, time.time())
        wait_for(lambda: process.status() != psutil.STATUS_STOPPED)


def test_a_deadline_counts_from_the_effect_or_from_the_last_sign_of_life():
    cycle = FaultCycle(Fault(KILL, "node", 100.0, command=FaultCommand("kill")), time_limit=FaultDuration(8.0))
    assert guard_deadline(cycle, 101.0) is None
    cycle.finished_at = 101.0
    cycle.effect_at = 103.0
    assert guard_deadline(cycle, 104.0) == 111.0 + GRACE_S
    cycle.time_limit = FaultDuration(5.0, is_renewed=True)
    assert guard_deadline(cycle, 150.0) == 155.0 + GRACE_S
    cycle.returned_early_at = 151.0
    assert guard_deadline(cycle, 152.0) == inf
