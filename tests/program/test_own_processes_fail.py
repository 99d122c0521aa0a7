"""Each kind of child process is killed, stopped or given a bug during a run."""

import json
import time
from contextlib import contextmanager, suppress

import psutil
import pytest

from confman_tui.core.supervision import take_unexpected
from confman_tui.faults.guard import Guard, Task, Undo
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.program import StartedProgram
from tests.support.terminal import LEFT_ALTERNATE_SCREEN, TerminalProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

STOPPED_S = 4.0
WRITES = "--scenario write-1u"
OBSERVER = "observer.process"
READER = "observer.node_reader"
STREAMS = "observer.stream_process"
RELAY = "launch.links.relay"
WORKER = "load.workers.local_worker"
LOCUSTFILE_WORKER = "load.locustfiles.entry"
ON_POLL = "cluster.view:ViewMachine.apply"
ON_WRITES = "session.monitors.incidents:IncidentTracker.on_writes"
LINES = {
    OBSERVER: f"{WRITES} --check-reads strict",
    READER: WRITES,
    STREAMS: "--system etcd --scenario watch-10u",
    RELAY: f"--system etcd {WRITES} --demo-rtt 2ms",
    WORKER: f"{WRITES} --workers 1",
    LOCUSTFILE_WORKER: "-f reader.py",
}
LOCUSTFILE = """
from locust import FastHttpUser, constant, task

class Reader(FastHttpUser):
    wait_time = constant(0.05)

    @task
    def read(self):
        self.client.get("/health")
"""
PLANTER = """
import _thread, os, sys
from time import sleep  # before gevent patches it

def plant():
    while not os.path.exists({trigger!r}):
        sleep(0.05)
    owner = sys.modules[{module!r}]
    *path, name = {name!r}.split(".")
    for part in path:
        owner = getattr(owner, part)
    real = getattr(owner, name)

    def once(*arguments, **keywords):
        setattr(owner, name, real)
        raise ZeroDivisionError

    setattr(owner, name, once)

if {word!r} in sys.orig_argv:
    _thread.start_new_thread(plant, ())
"""


def on_etcd(*values):
    return pytest.param(*values, marks=[pytest.mark.etcd, pytest.mark.slow])


@contextmanager
def running(line, home, duration, **variables):
    (home / "reader.py").write_text(LOCUSTFILE)
    flags = ["--headless", "--json", "--demo", "--demo-ports", "auto", "--duration", duration]
    program = StartedProgram([*flags, *line.split()], home, **variables)
    try:
        program.wait_said("req/s")
        yield program
        wait_for(lambda: not program.family(), lambda: f"processes left: {program.family()}")
    finally:
        program.process.kill()


def child_of(program, module):
    for child in program.family():
        with suppress(psutil.Error):
            if f"confman_tui.{module}" in child.cmdline():
                return child
    return None


def reasons_of(program):
    return "\n".join(reason["text"] for reason in json.loads(program.output.read_text())["reasons"])


def with_bug(home, word, place):
    """Return the variables with which the process that has ``word`` in its arguments fails once after `trigger`."""
    module, name = place.split(":")
    module = f"confman_tui.{module}" if module else "__main__"
    (home / "planted").mkdir()
    planter = PLANTER.format(trigger=str(home / "trigger"), module=module, name=name, word=word)
    (home / "planted" / "sitecustomize.py").write_text(planter)
    return {"PYTHONPATH": str(home / "planted")}


def assert_ends_with_traceback(program):
    (program.home / "trigger").touch()
    assert program.wait_end() == 70, program.said()
    (traceback,) = program.home.glob("results/traceback-*.txt")
    assert "ZeroDivisionError" in traceback.read_text()


@pytest.mark.parametrize(
    ("module", "exit_code", "reason"),
    [
        (OBSERVER, 11, "were not observed: the polling process had ended"),
        (READER, 0, "memory and logs were not observed"),
        on_etcd(STREAMS, 11, "the watches were not observed"),
        on_etcd(RELAY, 11, "our relay between them has ended"),
        (WORKER, 7, "invalid"),
        pytest.param(LOCUSTFILE_WORKER, 7, "invalid", marks=pytest.mark.slow),
    ],
)
def test_a_killed_child_is_in_the_verdict(tmp_path, module, exit_code, reason):
    with running(LINES[module], tmp_path, "10") as program:
        child = child_of(program, module)
        child.kill()
        if module in (OBSERVER, READER):
            wait_for(lambda: child_of(program, module) not in (None, child), program.said)
        assert program.wait_end() == exit_code, program.said()
    assert reason in reasons_of(program)


@pytest.mark.parametrize(
    ("module", "exit_code", "reason"),
    [
        (OBSERVER, 11, "were not observed: this program"),
        (READER, 0, "memory and logs were not observed"),
        on_etcd(STREAMS, 0, "the watches were not observed"),
        on_etcd(RELAY, 0, "our relay between the nodes was suspended"),
        (WORKER, 7, "invalid"),
        pytest.param(LOCUSTFILE_WORKER, 0, "the load's requests were not observed", marks=pytest.mark.slow),
    ],
)
def test_a_stopped_child_is_in_the_verdict_and_is_no_downtime(tmp_path, module, exit_code, reason):
    with running(LINES[module], tmp_path, "12") as program:
        child = child_of(program, module)
        child.suspend()
        time.sleep(STOPPED_S)  # the sleep is the fault
        with suppress(psutil.NoSuchProcess):
            child.resume()
        assert program.wait_end() == exit_code, program.said()
    assert reason in reasons_of(program)
    (run,) = json.loads(program.output.read_text())["scenarios"]
    assert not [outage for outage in run["outages"] if outage["seconds"] >= STOPPED_S and not outage["unobserved_s"]]


@pytest.mark.parametrize(
    ("module", "place"),
    [
        (OBSERVER, "observer.reports:Outbox.flush"),
        (READER, "observer.node_meter:NodeMeter.read"),
        on_etcd(STREAMS, ":_StreamRunner._report"),
        on_etcd(RELAY, "launch.links.relayed_connection:_Side.forward"),
        (WORKER, "load.workers.worker_run:WorkerRun._flush_writes"),
        pytest.param(LOCUSTFILE_WORKER, "load.locustfiles.reporter:Reporter.tick", marks=pytest.mark.slow),
    ],
)
def test_a_bug_in_a_child_ends_the_run(tmp_path, module, place):
    with running(LINES[module], tmp_path, "120", **with_bug(tmp_path, f"confman_tui.{module}", place)) as program:
        assert_ends_with_traceback(program)


@pytest.mark.parametrize(
    ("line", "place"),
    [
        pytest.param(WRITES, "session.event_log.event_file:EventsWriter._flush", id="thread"),
        pytest.param(WRITES, ON_POLL, id="callback"),
        pytest.param(WRITES, "load.request_sender:UserRequestSender._attempt_until_final", id="request"),
        pytest.param(LINES[WORKER], "load.workers.master_side.master:Master._check_worker", id="greenlet"),
    ],
)
def test_a_bug_in_the_main_process_ends_the_run(tmp_path, line, place):
    with running(line, tmp_path, "120", **with_bug(tmp_path, "--headless", place)) as program:
        assert_ends_with_traceback(program)


def test_a_guard_with_a_bug_reports_it_and_still_undoes_its_fault(tmp_path, monkeypatch):
    bug = with_bug(tmp_path, "confman_tui.faults.guard_process", ":_NodeGuard._set_timer")
    monkeypatch.setenv("PYTHONPATH", bug["PYTHONPATH"])
    fault = Task("node", lasting_fault=FaultKind.ISOLATE, undo=Undo(("touch", str(tmp_path / "undone"))))
    guard = Guard()
    try:
        guard.submit(fault).result()
        (tmp_path / "trigger").touch()
        error = wait_for(lambda: guard.submit(fault).result() and next(take_unexpected(), None))
    finally:
        guard.close()
    assert "ZeroDivisionError" in error.traceback
    assert (tmp_path / "undone").exists()


@pytest.mark.parametrize(
    ("command", "prepare", "place"),
    [
        pytest.param(["--duration", "120"], TerminalProgram.start_writing, ON_WRITES, id="run"),
        pytest.param([], TerminalProgram.wait_idle, ON_POLL, id="idle"),
        pytest.param(["watch"], lambda program: program.wait_shows("★"), ON_POLL, id="watch"),
    ],
)
def test_the_dashboard_closes_and_says_why(tmp_path, command, prepare, place):
    bug = with_bug(tmp_path, "--demo", place)
    program = TerminalProgram([*command, "--demo", "--demo-ports", "auto"], tmp_path, **bug)
    try:
        prepare(program)
        assert_ends_with_traceback(program)
        wait_for(lambda: b"internal error" in program.written.partition(LEFT_ALTERNATE_SCREEN)[2], program.said)
    finally:
        program.end()
