"""Signals from the program's first line to its last: one ends it in order, two at once, whatever it waits for."""

import contextlib
import os
import re
import signal
import subprocess

import pytest

from confman_tui.core.errors import EXIT_INTERRUPTED
from confman_tui.core.signals import EXIT_SIGNALS
from confman_tui.settings.worker_token import TOKEN_VARIABLE
from tests.support.confman_server import Server
from tests.support.hosted_program import hosted
from tests.support.odd_servers import free_port
from tests.support.program import PROGRAM, StartedProgram, environment, full_pipe, signal_until_ended
from tests.support.stalling_cluster import StallingCluster, all_but_health, everything
from tests.support.terminal import TerminalProgram
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.heavy

HOUR = ["--wait", "1h", "--request-timeout", "120s"]

STUCK = """
import pathlib, time
def stay():
    pathlib.Path({mark!r}).touch()
    time.sleep(3600)
"""
"""The program is kept at one place for an hour, and says that it is there."""
BEFORE = "stay()\n"
AFTER = "import atexit\natexit.register(stay)\n"


@pytest.fixture
def cluster():
    with StallingCluster() as cluster:
        yield cluster


@pytest.mark.parametrize("where", ["before", "after"])
def test_before_a_front_end_stands_and_after_it_has_ended(where, tmp_path):
    """While it imports its packages, and while it does what is to be done at its exit."""
    mark = tmp_path / "there"
    module, then = ("platformdirs.py", BEFORE) if where == "before" else ("sitecustomize.py", AFTER)
    folder = tmp_path / "first"
    folder.mkdir()
    (folder / module).write_text(STUCK.format(mark=str(mark)) + then)
    variables = environment(tmp_path, PYTHONPATH=os.pathsep.join([str(folder), os.environ.get("PYTHONPATH", "")]))
    for number in EXIT_SIGNALS if where == "before" else [signal.SIGTERM]:
        mark.unlink(missing_ok=True)
        program = subprocess.Popen(
            [*PROGRAM, "--help"], env=variables, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        )
        try:
            wait_for(mark.exists, f"it is there, {where}")
            program.send_signal(number)
            _, errors = program.communicate(timeout=DEADLINE_S)
        finally:
            program.kill()
        assert (program.returncode, errors) == (EXIT_INTERRUPTED, ""), number.name


def test_the_first_ends_a_wait_and_the_second_the_program(cluster, tmp_path):
    """A node that says it is well and answers nothing else: neither its data nor the cleaning gets on."""
    started = StartedProgram(["--headless", "--nodes", cluster.nodes, *HOUR], tmp_path)
    try:
        started.wait_said("seeding:")
        # not the namespace that reserves the tier: with only that one, there is nothing to clean
        wait_for(lambda: "bench-small-000" in cluster.trio.namespaces, "the first seeded namespace")
        cluster.stall(all_but_health, drips=True)
        wait_for(lambda: cluster.stalled, "a request unanswered")
        started.process.send_signal(signal.SIGTERM)
        started.wait_said("cleaning: tier small")
        assert signal_until_ended(started.process, signal.SIGINT) == EXIT_INTERRUPTED, started.said()
    finally:
        started.process.kill()
    assert "SIGINT again: quitting immediately; 5 namespaces bench-small-… stay on the cluster" in started.said()
    assert "cleaning failed" not in started.said(), "it gave up by itself"
    assert "Traceback" not in started.said()
    started.assert_nothing_left()


@pytest.mark.slow
def test_one_is_enough_where_no_node_answers_anything(cluster, tmp_path):
    cluster.stall(everything)
    arguments = {"finding": ["--headless"], "worker": ["--headless", "--workers", "1"], "clean": ["clean", "--yes"]}
    programs = []
    try:
        for name, given in arguments.items():
            home = tmp_path / name
            home.mkdir()
            programs.append(StartedProgram([*given, "--nodes", cluster.nodes, "--wait", "1h"], home))
        for started in programs:
            started.wait_said("finding:")
            wait_for(lambda: cluster.stalled, "a request unanswered")
            started.process.send_signal(signal.SIGTERM)
        for started in programs:
            assert started.wait_end() == EXIT_INTERRUPTED, started.said()
            assert "Traceback" not in started.said()
            started.assert_nothing_left()
    finally:
        for started in programs:
            started.process.kill()


def test_the_second_signal_ends_it_even_if_its_output_is_not_read(cluster, tmp_path):
    """Its standard error is a pipe that is full."""
    cluster.stall(everything)
    source, sink = full_pipe()
    program = subprocess.Popen(
        [*PROGRAM, "--headless", "--nodes", cluster.nodes, "--wait", "1h"], stderr=sink, env=environment(tmp_path)
    )
    try:
        wait_for(lambda: cluster.stalled, "a request unanswered")
        assert signal_until_ended(program, signal.SIGTERM) == EXIT_INTERRUPTED
    finally:
        program.kill()
        program.wait()
        os.close(source)
        os.close(sink)


def test_the_second_ends_a_worker(tmp_path):
    """It waits for its requests in flight, and their node answers nothing any more."""
    given = {TOKEN_VARIABLE: "00112233445566778899aabbccddeeff"}
    address = f"127.0.0.1:{free_port()}"
    (elsewhere := tmp_path / "worker").mkdir()
    with Server() as server:
        node = ["--nodes", server.url, "--host", server.url, "--scenario", "write-10u"]
        # only the worker's users write, and neither their requests nor the run end by themselves
        lasting = ["--probe", "off", "--request-timeout", "60s", "--duration", "10m"]
        expecting = ["--headless", *node, *lasting, "--expect-workers", "1", "--master-bind", address]
        with hosted(expecting, tmp_path, **given) as master:
            worker = StartedProgram(["worker", "--master", address], elsewhere, **given)
            try:
                master.wait_said("write-10u started")
                served = server.control(delay_s=3600.0)["put"]
                wait_for(lambda: server.control()["put"] >= served + 10, "a request in flight of each user")
                worker.process.send_signal(signal.SIGTERM)
                worker.wait_said("repeat to quit immediately")
                assert signal_until_ended(worker.process, signal.SIGINT) == EXIT_INTERRUPTED, worker.said()
                assert "Traceback" not in worker.said()
                worker.assert_nothing_left()
            finally:
                worker.process.kill()
                server.control(delay_s=0.0)


DEAF = """
import signal, sys
if "confman_tui.demo.node" in sys.orig_argv:
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
    signal.pthread_sigmask = lambda *_: set()
"""
"""A node ignores the request to end: the program waits for it, and then kills it."""


def test_the_second_ends_the_demo_cluster(tmp_path):
    first = tmp_path / "kept"
    first.mkdir()
    (first / "sitecustomize.py").write_text(DEAF)
    path = os.pathsep.join([str(first), os.environ.get("PYTHONPATH", "")])
    started = StartedProgram(["demo", "--demo-ports", "auto", "--demo-nodes", "1"], tmp_path, PYTHONPATH=path)
    try:
        wait_for(lambda: "ends it." in started.output.read_text(), started.said)
        started.note_ports()
        started.process.send_signal(signal.SIGTERM)
        wait_for(lambda: "Stopping the demo cluster." in started.output.read_text(), started.said)
        assert signal_until_ended(started.process, signal.SIGINT) == EXIT_INTERRUPTED, started.said()
    finally:
        started.process.kill()
    assert "Traceback" not in started.said()
    started.assert_nothing_left()


@pytest.mark.parametrize("output", ["taken", "stopped"])
def test_the_second_ends_the_screen(output, cluster, tmp_path):
    """Also where the terminal takes no more output."""
    screen = TerminalProgram(["--nodes", cluster.nodes, *HOUR], tmp_path)
    try:
        screen.wait_idle()
        cluster.stall(all_but_health, drips=True)
        screen.press("2")
        wait_for(lambda: cluster.stalled, "a request unanswered")
        if output == "stopped":
            screen.stop_output()
        screen.process.send_signal(signal.SIGTERM)
        if output == "taken":
            screen.wait_shows("quitting")
        assert signal_until_ended(screen.process, signal.SIGHUP) == EXIT_INTERRUPTED
        if output == "taken":
            screen.wait_restored()
            assert b"cleaning failed" not in screen.written, "it gave up by itself"
        assert b"Traceback" not in screen.written
        wait_for(lambda: not screen.family(), lambda: f"processes left: {screen.family()}")
    finally:
        with contextlib.suppress(OSError):
            screen.end()


@pytest.mark.heavy
def test_the_demo_command_advises_no_key_of_the_dashboard(tmp_path):
    program = StartedProgram(["demo", "--demo-ports", "auto", "--demo-nodes", "1"], tmp_path)
    try:
        node = wait_for(lambda: re.search(r"\(process (\d+)\)", program.output.read_text()))
        os.kill(int(node[1]), signal.SIGKILL)
        wait_for(lambda: "bring it back (end this command, and run it again)" in program.output.read_text())
    finally:
        program.process.terminate()
        program.wait_end()
