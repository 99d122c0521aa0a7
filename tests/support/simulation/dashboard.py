"""The dashboard over a simulated session, with both on the simulation's loop."""

import asyncio
import threading

import textual._time

from confman_tui.core import event_loop
from confman_tui.session import session_thread
from confman_tui.session.session_thread import SessionThread
from tests.support.simulation.session import simulated_session


def simulate_the_tui(monkeypatch, cluster):
    """Give Textual's timers the simulated time, and do at once what the TUI does on threads."""

    def session_for(settings, emit, make_local_cluster, **options):
        return simulated_session(settings, emit, cluster, **options)

    monkeypatch.setattr(textual._time, "get_time", asyncio.get_running_loop().time)
    monkeypatch.setattr(event_loop, "start_thread", lambda work, name: work())
    monkeypatch.setattr(session_thread, "session_for", session_for)


class SessionTask(SessionThread):
    """A `SessionThread` that runs as a task of the app's loop."""

    def start(self, sink):
        self._sink = sink
        self.task = asyncio.create_task(self._main(threading.Event()))
