"""The program on a thread of the test's own process, for tests of what it makes of a real server's responses.

Everything from the command line to the exit code is real, also Locust and the sockets. The imports are paid only once,
and the observer runs on the session's loop, as it does for ``status``. Use `tests.support.program` for what needs a
process: signals, what is left after the exit, the hiding of secrets on standard error, and precise times.
"""

import io
import json
import os
import subprocess
import threading
from concurrent.futures import Future
from contextlib import contextmanager, redirect_stderr, redirect_stdout

import pytest

from confman_tui import cli
from confman_tui.core import signals
from confman_tui.core.child_process.start import start
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.observer.client import OBSERVER_MODULE
from confman_tui.observer.on_loop import observe_on_loop
from confman_tui.session.cluster_access.connection import ClusterConnection
from tests.support.program import environment
from tests.support.waiting import DEADLINE_S, wait_for


class HostedProgram:
    def __init__(self):
        self.stdout = io.StringIO()
        self.stderr = io.StringIO()
        self._exit_code = Future()
        self._on_signal = None

    def run(self, arguments):
        try:
            self._exit_code.set_result(cli.main(arguments))
        except BaseException as error:
            self._exit_code.set_exception(error)

    @contextmanager
    def handle_exit_signals(self, on_first, *further_handlers):
        """Keep the handler for `interrupt`, since only the main thread can install it."""
        self._on_signal = on_first
        try:
            yield
        finally:
            self._on_signal = None

    def said(self):
        return self.stderr.getvalue()

    def printed(self):
        return self.stdout.getvalue()

    def events(self, name):
        """Return the events of this name that ``watch --json`` has printed so far."""
        events = map(json.loads, self.printed().split("\n")[:-1])
        return [event for event in events if event["event"] == name]

    def wait_event(self, name):
        """Return the first event of this name."""
        return wait_for(lambda: self.events(name), lambda: f"{name} in {self.printed()}{self.said()}")[0]

    def wait_said(self, text):
        wait_for(lambda: text in self.said() or self._exit_code.done(), lambda: f"{text!r} in {self.said()}")
        assert text in self.said(), self.said()

    def wait_end(self, deadline_s=2 * DEADLINE_S):
        wait_for(self._exit_code.done, lambda: f"the end of {self.said()}", deadline_s)
        return self._exit_code.result()

    def scenario(self, exit_code=0):
        """Wait for this exit code, and return the JSON of the only scenario."""
        assert self.wait_end() == exit_code, self.said()
        (row,) = json.loads(self.printed())["scenarios"]
        return row

    def interrupt(self):
        """Do what ^C does, unless the program has ended, and return the exit code."""
        wait_for(lambda: self._on_signal or self._exit_code.done(), self.said)
        if on_signal := self._on_signal:
            on_signal("SIGINT")
        return self.wait_end()


def _start_child(module, **options):
    return observe_on_loop(module, **options) if module == OBSERVER_MODULE else start(module, **options)


@contextmanager
def hosted(arguments, home, **variables):
    """Run the program beside the test, and interrupt it at the end of the block. Until then, the process has the
    program's environment, folder and standard streams."""
    prepare_locust()
    program = HostedProgram()
    given = environment(home, **variables)
    with pytest.MonkeyPatch.context() as patch, redirect_stdout(program.stdout), redirect_stderr(program.stderr):
        for name in os.environ.keys() - given.keys():
            patch.delenv(name)
        for name, value in given.items():
            patch.setenv(name, value)
        patch.chdir(home)
        patch.setattr(signals, "handle_exit_signals", program.handle_exit_signals)
        patch.setattr(ClusterConnection, "start_child", staticmethod(_start_child))
        threading.Thread(target=program.run, args=(arguments,), daemon=True).start()
        try:
            yield program
        finally:
            program.interrupt()


def run_hosted(arguments, home, **variables):
    """Run the program to its end."""
    with hosted(arguments, home, **variables) as program:
        exit_code = program.wait_end()
    return subprocess.CompletedProcess(arguments, exit_code, program.printed(), program.said())


def hosted_document(arguments, home, exit_code=0, **variables):
    """Return the JSON of a command that ends with this exit code."""
    done = run_hosted([*arguments, "--json"], home, **variables)
    assert done.returncode == exit_code, done.stderr
    return json.loads(done.stdout)


def hosted_status(urls, home, *flags, **variables):
    """Return the exit code and the JSON of `status`."""
    done = run_hosted(["status", "--json", "--nodes", ",".join(urls), *flags], home, **variables)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


@contextmanager
def hosted_watch(urls, home, *flags, **variables):
    """Yield a ``watch --json`` that has reported the cluster's health."""
    with hosted(["watch", "--json", "--nodes", ",".join(urls), *flags], home, **variables) as watch:
        watch.wait_event("health")
        yield watch
