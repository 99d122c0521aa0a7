"""The session on its thread, without a screen: commands from another thread, events, what is kept, and the ends."""

import json
import queue
import threading
import time
from dataclasses import replace

import psutil
import pytest

from confman_tui.cli import make_demo
from confman_tui.core.errors import EXIT_INCONCLUSIVE
from confman_tui.faults.control import FaultRefusedError
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.presentation.commands.results_only import results_only
from confman_tui.session.commands import READ_ONLY_TEXT
from confman_tui.session.events import (
    ConfigurationChanged,
    ConfirmationNeeded,
    DeferredRunDropped,
    Event,
    NoticeGiven,
    Phase,
    PhaseChanged,
    RunDeferred,
    ScenarioEnded,
    ScenarioStarted,
    SweepRefused,
    WatchModeChanged,
)
from confman_tui.session.running import runs
from confman_tui.session.session_thread import SessionThread
from confman_tui.settings import resolve, volume
from confman_tui.settings.command_line import parse
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.confman_server import Server
from tests.support.lying_servers import LyingCluster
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
    return SessionThread(resolve(parsed.command, parsed.flags, {}).settings, make_demo), queue.SimpleQueue()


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


@pytest.mark.heavy
def test_scenarios_wait_for_the_data_and_for_one_another(home, server):
    server.control(delay_s=0.1)
    session, events = session_of(home, *of(server))
    session.start(events.put)
    try:
        session.run_scenarios(["write-1u"])
        session.run_scenarios(["read-1u", "write-1u"])
        server.control(delay_s=0.0)
        seen = until(events, lambda event: isinstance(event, ScenarioStarted) and event.name == "read-1u")
        session.run_scenarios(["read-10u"])
        seen += until(events, lambda event: isinstance(event, ScenarioEnded) and event.result.name == "read-10u")
    finally:
        ended(session)
    waiting = [(event.names, event.after) for event in seen if isinstance(event, RunDeferred)]
    assert waiting == [(("write-1u",), ""), (("read-1u", "write-1u"), ""), (("read-10u",), "the series")]
    assert [event.name for event in seen if isinstance(event, ScenarioStarted)] == ["read-1u", "write-1u", "read-10u"]
    assert not [event for event in seen if isinstance(event, DeferredRunDropped)]


@pytest.mark.heavy
def test_a_stop_first_drops_the_deferred_run_and_then_stops_the_seeding(home, server):
    session, events = session_of(home, *of(server), "--tier", "xlarge")
    session.start(events.put)
    try:
        until(events, phase(Phase.SEEDING))
        server.control(delay_s=0.2)
        session.run_scenarios(["write-10u"])
        session.stop()
        (*_, last) = until(events, lambda event: isinstance(event, DeferredRunDropped))
        assert last == DeferredRunDropped(("write-10u",), last.at, "stopped")  # type: ignore[union-attr]
        session.stop()
        seen = until(events, phase(Phase.IDLE))
        assert not [event for event in seen if isinstance(event, ScenarioStarted)]
        server.control(delay_s=0.0)
    finally:
        ended(session)


@pytest.mark.heavy
def test_a_run_whose_verification_is_stopped_is_inconclusive(home):
    def late(trio, number, namespace, key, value):
        trio.delay(namespace, key, 600.0, 1, 2)

    with LyingCluster(late) as cluster:
        session, events = session_of(home, "--nodes", cluster.nodes, "--host", cluster.trio.urls[0])
        session.start(events.put)
        try:
            until(events, phase(Phase.IDLE))
            session.run_scenarios(["write-1u"])
            until(events, phase(Phase.VERIFYING))
            session.stop()
            (*_, last) = until(events, lambda event: isinstance(event, ScenarioEnded))
        finally:
            ended(session)
    assert isinstance(last, ScenarioEnded)
    verification = last.result.verification
    assert verification is not None
    assert (verification.conclusive, verification.passed, verification.failed, verification.inconclusive) == (
        *(False, False, False),
        True,
    )
    assert session.result.verdict.exit_code == EXIT_INCONCLUSIVE
    summary = json.loads((home / "results" / "small-write-1u_summary.json").read_text())
    assert (summary["verification"]["judged"], summary["verification"]["passed"]) == (False, False)
    assert "acknowledged writes could not be checked" in results_only(home / "results")


@pytest.mark.heavy
def test_the_demo_cluster_takes_the_place_of_a_search_that_goes_on(home):
    nobody = ("--nodes", "http://127.0.0.1:1", "--host", "http://127.0.0.1:1", "--wait", "10m")
    session, events = session_of(home, *nobody, "--demo-ports", "auto", "--demo-election-timeout", "300-600")
    session.start(events.put)
    try:
        until(events, phase(Phase.FINDING))
        session.run_scenarios(["write-1u"])
        session.start_demo()
        seen = until(events, lambda event: isinstance(event, ScenarioEnded))
        assert not [event for event in seen if isinstance(event, PhaseChanged) and event.phase is Phase.OFFLINE]
        assert not [event for event in seen if isinstance(event, DeferredRunDropped)], "what was asked for is kept"
    finally:
        ended(session)


@pytest.mark.heavy
def test_the_next_session_has_the_demo_cluster_and_the_settings_that_the_user_chose(home, server):
    server.control(delay_s=5.0)
    session, events = session_of(home, *of(server), "--demo-ports", "auto", "--demo-nodes", "1")
    session.start(events.put)
    try:
        session.start_demo()
        chosen = until(events, lambda event: isinstance(event, ConfigurationChanged) and event.demo)[-1]
        session.configure(replace(chosen, users=7))
        until(events, lambda event: isinstance(event, ConfigurationChanged) and event.users == 7)
    finally:
        ended(session)
    successor = session.successor()
    events = queue.SimpleQueue()
    successor.start(events.put)
    try:
        config = until(events, lambda event: isinstance(event, ConfigurationChanged))[-1]
        assert (config.demo, config.users) == (True, 7)
    finally:
        ended(successor)


@pytest.mark.heavy
def test_a_sweep_that_cannot_start_is_reported_once_and_the_data_can_be_restored(home, server):
    session, events = session_of(home, *of(server))
    session.start(events.put)
    try:
        until(events, phase(Phase.IDLE))
        session.run_scenarios(["write-1u"])
        until(events, phase(Phase.IDLE))
        session.sweep((5, 10, 20))
        seen = until(events, phase(Phase.IDLE))
        (refused,) = [event for event in seen if isinstance(event, SweepRefused)]
        assert (refused.seeded, refused.largest) == (100, 20)
        assert refused.held >= 100, "what the run wrote was removed first"
        assert not [event for event in seen if isinstance(event, NoticeGiven)], "one thing is said"
        session.reset_data()
        until(events, phase(Phase.IDLE))
        session.sweep((20,))
        (again,) = [event for event in until(events, phase(Phase.IDLE)) if isinstance(event, SweepRefused)]
        assert again.held <= 101, "the seeded ones, and perhaps the probe's"
    finally:
        ended(session)


@pytest.mark.heavy
def test_much_data_is_seeded_only_after_a_yes(home, server, monkeypatch):
    monkeypatch.setattr(volume, "MAX_UNCONFIRMED_BYTES", 99 * 1024)
    session, events = session_of(home, *of(server))
    session.start(events.put)
    try:
        seen = until(events, phase(Phase.IDLE))
        session.run_scenarios(["write-1u"])
        seen += until(events, phase(Phase.IDLE))
        asked, again = [one for one in seen if isinstance(one, ConfirmationNeeded)]
        assert str(asked.volume) == str(again.volume) == "100 keys of 1 KB, 100 KB on each node"
        assert not any(map(phase(Phase.SEEDING), seen))
        session.confirm_seeding(asked.volume)
        until(events, lambda event: isinstance(event, ScenarioEnded))
        until(events, phase(Phase.IDLE))
        session.choose_tier("large")
        (more,) = [one for one in until(events, phase(Phase.IDLE)) if isinstance(one, ConfirmationNeeded)]
        assert more.volume.entries == 1000, "a greater volume is asked for anew"
        session.run_scenarios(["read-1u"])
        until(events, lambda event: isinstance(event, ScenarioEnded))
    finally:
        ended(session)


@pytest.mark.heavy
def test_a_drill_runs_as_it_was_asked_for(home):
    demo = ("--demo", "--demo-ports", "auto", "--demo-election-timeout", "300-600", "--rounds", "5")
    session, events = session_of(home, *demo)
    session.start(events.put)
    try:
        until(events, phase(Phase.IDLE))
        session.drill(FaultKind.PAUSE, 2)
        (*_, last) = until(events, phase(Phase.DRILL))
        assert isinstance(last, PhaseChanged)
        assert last.detail == "2 rounds of pause"
    finally:
        ended(session)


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
    monkeypatch.setattr("confman_tui.faults.injector.FaultInjector._nodes_without_command", lambda *_: None)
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


@pytest.mark.heavy
def test_a_run_waits_for_fast_polling_to_end(home, server, monkeypatch):
    monkeypatch.setattr(runs, "NORMAL_POLLING_TIMEOUT_S", DEADLINE_S)
    session, events = session_of(home, *of(server))
    session.start(events.put)
    try:
        until(events, phase(Phase.IDLE))
        server.control(stall_s=0.5)
        until(events, lambda event: isinstance(event, WatchModeChanged) and event.alert)
        session.run_scenarios(["read-1u"])
        before = until(events, lambda event: isinstance(event, ScenarioStarted))
        modes = [event.alert for event in before if isinstance(event, WatchModeChanged)]
        assert modes[-1:] == [False]
        assert any(isinstance(event, NoticeGiven) and "starts in a few seconds" in event.text for event in before)
    finally:
        ended(session)


@pytest.mark.heavy
def test_a_watch_refuses_every_command_that_would_change_the_cluster(home):
    writes = []
    with LyingCluster(lambda *write: writes.append(write)) as cluster:
        settings = resolve("watch", {"nodes": cluster.nodes, "output-dir": str(home / "results")}, {}).settings
        session, events = SessionThread(settings, make_demo), queue.SimpleQueue()
        session.start(events.put)
        try:
            until(events, phase(Phase.IDLE))
            for command, *arguments in (
                (session.run_scenarios, ["write-1u"]),
                (session.drill, "kill", 1),
                (session.sweep, (10,)),
                (session.find_capacity, "write-10u", (), 1.0),
                (session.choose_tier, "large"),
                (session.reset_data,),
                (session.remove_leftovers,),
                (session.cause_fault, FaultKind.KILL, cluster.nodes.split(",")[0]),
            ):
                command(*arguments)
                until(events, lambda event: isinstance(event, NoticeGiven) and event.text == READ_ONLY_TEXT)
        finally:
            ended(session)
    assert writes == []
