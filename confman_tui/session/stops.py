"""The requests to stop that a session's work waits for."""

import asyncio


class Stops:
    """Says how much of the session's work must end. Used on the session's loop.

    The user's first stop ends the `activity`, but a stopped run is still verified; a second stop ends that
    `verification`. `begin_activity` takes a stop back, unless the program is `exiting`.
    """

    def __init__(self) -> None:
        self.activity = asyncio.Event()
        self.verification = asyncio.Event()
        self.warming = asyncio.Event()
        """Ends only the warm-up of new nodes, so that the run begins."""
        self.exiting = asyncio.Event()
        self.user_quit = asyncio.Event()
        """Set with `exiting` after ``q``, a signal or an internal error, but not when the program's work is done."""

    def begin_activity(self) -> None:
        if not self.exiting.is_set():
            self.activity.clear()

    def begin_exit(self, *, by_user: bool) -> None:
        self.exiting.set()
        if by_user:
            self.user_quit.set()
        self.activity.set()
