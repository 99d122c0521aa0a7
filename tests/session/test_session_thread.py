"""The session on its thread, without a screen: commands from another thread, events, and the ends."""

import queue
import threading
import time

import psutil
import pytest

from confman_tui.cli import make_local_cluster
from confman_tui.faults.control import FaultRefusedError
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.session.events import (
    DeferredRunDropped,
    Event,
    NoticeGiven,
    Phase,
    PhaseChanged,
    RunDeferred,
    ScenarioEnded,
)
from confman_tui.session.session_thread import SessionThread
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.confman_server import Server
from tests.support.waiting import DEADLINE_S


@pytest.fixture
def home(tmp_path, monkeypatch):
    prepare_locust()
    for name in ("CONFIG_HOME", "STATE_HOME", "CACHE_HOME", "RUNTIME_DIR"):
        monkeypatch.setenv(f"XDG_{name}", str(tmp_path / name))
    return tmp_path


@pytest.fixture
def server():
    with Server() as server:
        yield server


def session_of(home, *flags):
    parsed = parse([*flags, "--output-dir", str(home / "results"), "--duration", "1s"])
    return SessionThread(resolve(parsed.command, parsed.flags, {}).settings, make_local_cluster), queue.SimpleQueue()


def of(server):
    return ("--nodes", server.url, "--host", server.url)


def until(events, wanted, deadline_s=DEADLINE_S):
    """All events up to the first that is wanted."""
    deadline, seen = time.monotonic() + deadline_s, list[Event]()
    while True:
        seen.append(events.get(timeout=max(0.01, deadline - time.monotonic())))
        if wanted(seen[-1]):
            return seen


def phase(wanted):
    return lambda event: isinstance(event, PhaseChanged) and event.phase is wanted


def ended(session):
    session.quit()
    assert session.join(DEADLINE_S)
    assert session.crash is None


@pytest.mark.heavy
def test_commands_go_there_and_events_come_back(home):
    demo = ("--demo", "--demo-ports", "auto", "--demo-election-timeout", "300-600")
    before = psutil.Process().children(recursive=True)
    session, events = session_of(home, *demo)
    with pytest.raises(FaultRefusedError, match="no cluster is open yet"):
        session.preview_fault(FaultKind.KILL, "http://127.0.0.1:1")
    session.start(events.put)
    try:
        until(events, phase(Phase.IDLE))
        session.run_scenarios(["write-1u"])
        (*_, last) = until(events, lambda event: isinstance(event, ScenarioEnded))
        assert isinstance(last, ScenarioEnded)
        assert last.result.verification is not None
        assert last.result.verification.passed
        with pytest.raises(FaultRefusedError, match="is not one of this cluster"):
            session.preview_fault(FaultKind.KILL, "http://127.0.0.1:1")
        assert session.leftover_data_text() == "", "the demo's data goes with it"
        family = [child for child in psutil.Process().children(recursive=True) if child not in before]
        assert len(family) >= 4
    finally:
        ended(session)
    assert not psutil.wait_procs(family, timeout=DEADLINE_S)[1]


def test_a_deferred_run_is_dropped_if_no_cluster_is_found(home):
    session, events = session_of(home, "--nodes", "http://127.0.0.1:1", "--host", "http://127.0.0.1:1")
    session.start(events.put)
    try:
        session.run_scenarios(["read-1u"])
        session.run_scenarios(["read-10u"])
        until(events, lambda event: isinstance(event, RunDeferred) and event.names == ("read-1u", "read-10u"))
        session.stop()
        until(events, lambda event: isinstance(event, DeferredRunDropped))
        session.run_scenarios(["read-1u"])
        session.retry()  # refused: it is being looked for already
        until(events, lambda event: isinstance(event, NoticeGiven) and "still in progress" in event.text)
    finally:
        ended(session)


@pytest.mark.heavy
def test_leaving_at_once_does_not_wait_for_a_search_of_processes(home, server, monkeypatch):
    """A preview looks for the process behind a port and holds the lock of the fault injector meanwhile."""
    session, events = session_of(home, *of(server), "--allow-faults")
    searching, go_on = threading.Event(), threading.Event()

    def search(self, node, kind, peer):
        searching.set()
        go_on.wait(DEADLINE_S)
        return "pid 1"

    monkeypatch.setattr("confman_tui.faults.external_nodes.ExternalNodes.describe", search)
    monkeypatch.setattr("confman_tui.faults.injector.FaultInjector.nodes_without_command", lambda *_: None)
    monkeypatch.setattr("confman_tui.faults.injector.FaultInjector._check", lambda *_, **__: None)
    session.start(events.put)
    try:
        until(events, phase(Phase.IDLE))
        thread = threading.Thread(target=session.preview_fault, args=(FaultKind.KILL, server.url))
        thread.start()
        assert searching.wait(DEADLINE_S)
        assert "namespaces" in session.leftover_data_text()
        session.abandon(0.05)
        assert thread.is_alive(), "it did not wait"
        go_on.set()
        thread.join(DEADLINE_S)
    finally:
        go_on.set()
        ended(session)


@pytest.mark.heavy
def test_a_defect_of_a_command_ends_the_session(home, server, monkeypatch):
    def broken(*_, **__):
        raise ZeroDivisionError("a defect")

    monkeypatch.setattr("confman_tui.session.monitors.fault_tracker.FaultTracker.undo_all", broken)
    session, events = session_of(home, *of(server))
    session.start(events.put)
    until(events, phase(Phase.IDLE))
    session.revive()
    until(events, lambda event: isinstance(event, NoticeGiven) and "a defect): this is a bug" in event.text)
    assert session.join(DEADLINE_S)
    assert session.result.verdict.exit_code == 70


def test_a_defect_before_the_first_command_leaves_no_caller_waiting(home, monkeypatch):
    def broken(*_, **__):
        raise ZeroDivisionError("a defect")

    monkeypatch.setattr("confman_tui.session.session_thread.session_for", broken)
    session, events = session_of(home)
    session.start(events.put)
    until(events, phase(Phase.CLOSED))
    assert session.join(DEADLINE_S)
    assert isinstance(session.crash, ZeroDivisionError)
