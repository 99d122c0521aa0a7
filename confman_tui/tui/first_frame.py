"""Shows the dashboard before the slow half of the program is imported.

The program starts in three steps, all on the main thread:

1. It checks the command line, imports what the dashboard draws, and shows the first frame.
2. It imports the session with its clients, checks and storage, and Locust. Keys and signals wait in the app's queue.
3. It starts the session. So none of these imports falls into a measurement.

A key or a request to quit that arrives during step 1 brings the other steps forward, and so always finds a session.
"""

from __future__ import annotations

import shutil
import signal
from collections.abc import Callable
from typing import TYPE_CHECKING

from textual import events

from confman_tui.core.importing import faster_imports
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.session.commands import RefusingSession
from confman_tui.settings import Settings
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.start_options import UiOptions

if TYPE_CHECKING:
    from confman_tui.session.cluster_access.demo_start import MakeDemo
    from confman_tui.session.session_thread import SessionThread


def create_session(settings: Settings, make_demo: MakeDemo) -> SessionThread:
    """Import all that a session needs, and create one. Main thread only; raises UsageError for an unusable Locust."""
    with faster_imports():
        from confman_tui.session.session_thread import SessionThread

        size = shutil.get_terminal_size()
        prepare_locust()
    if shutil.get_terminal_size() != size:  # Locust's own handler may have taken the signal
        signal.raise_signal(signal.SIGWINCH)
    return SessionThread(settings, make_demo)


class LazySession:
    """Holds a session that is created when it is first needed."""

    def __init__(self, create: Callable[[], SessionThread]) -> None:
        self.created: SessionThread | None = None
        """For signal handlers and other threads, which must not import."""
        self._create = create
        self._error: Exception | None = None

    def get(self) -> SessionThread:
        """Return the session. If it can't be created, every call raises the same error."""
        if self._error is not None:
            raise self._error
        if self.created is None:
            try:
                self.created = self._create()
            except Exception as error:
                self._error = error
                raise
        return self.created


class FirstApp(ConfmanApp):
    """The program's first dashboard, which starts its session after its first frame."""

    STARTS_SESSION_ON_MOUNT = False

    def __init__(self, session: LazySession, options: UiOptions) -> None:
        super().__init__(RefusingSession(), options)
        self._pending_session: LazySession | None = session

    def on_dashboard_layout_changed(self) -> None:
        if self._pending_session is not None:
            self.call_after_refresh(self._start_pending_session)

    async def on_event(self, event: events.Event) -> None:
        if isinstance(event, events.Key | events.MouseDown):
            self._start_pending_session()
        await super().on_event(event)

    def begin_quit(self) -> None:
        self._start_pending_session()
        super().begin_quit()

    def _start_pending_session(self) -> None:
        pending = self._pending_session
        if pending is None:
            return
        self._pending_session = None
        try:
            self.session = pending.get()
        except Exception:  # the caller gets it from `LazySession.get`, once the terminal is restored
            self.exit()
        else:
            self.start_session()
            if self.options.first_scenarios:
                self.action_run(*self.options.first_scenarios)
