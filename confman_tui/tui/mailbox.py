"""The messages that reach the app from other threads, and the mailbox that carries the session's events."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace

from textual.message import Message

from confman_tui.core.clock import Clock, now
from confman_tui.session.events import (
    ClusterChanged,
    CpuUseSampled,
    Event,
    HealthChanged,
    NodesSampled,
    ProgressMade,
    ThresholdsChanged,
    UnsavedLinesRead,
    WritesAcknowledged,
)

_READINGS = (ProgressMade, WritesAcknowledged, CpuUseSampled, NodesSampled, UnsavedLinesRead, ThresholdsChanged)
"""The events that can wait for the next redraw."""


def _wakes_the_app(event: Event) -> bool:
    if isinstance(event, ClusterChanged | HealthChanged):
        return event.news
    return not isinstance(event, _READINGS)


class EventsArrived(Message):
    """There are events in the mailbox. One such message is enough for any number of them."""

    def __init__(self, *, draw_gauges: bool = False) -> None:
        """With ``draw_gauges``, cluster state and progress are redrawn even if no event calls for a redraw."""
        super().__init__()
        self.draw_gauges = draw_gauges

    def can_replace(self, message: Message) -> bool:
        return isinstance(message, EventsArrived)


@dataclass
class QuitRequested(Message):
    """A request from a signal or another thread to end the program."""

    exit_code: int | None
    immediately: bool = False
    """Whether the TUI closes without waiting for the session to end."""


class Mailbox:
    """Passes events from the session's thread to the TUI's, in order. `ClusterChanged` and `ProgressMade` events
    replace their predecessor and wait for the next redraw, unless the leader, a term or a node's state changed."""

    def __init__(self, post: Callable[[Message], object], clock: Clock = now) -> None:
        """``post`` sends a message to the app from any thread, and raises RuntimeError once the app has ended."""
        self._post = post
        self._clock = clock
        self._lock = threading.Lock()
        self._queue: deque[tuple[float, Event]] = deque()
        self._cluster: ClusterChanged | None = None
        self._progress: ProgressMade | None = None
        self._wakeup_posted = False

    def put(self, event: Event) -> None:
        """Queue an event without blocking; safe on any thread."""
        with self._lock:
            if isinstance(event, ClusterChanged):
                self._store_view(event)
            elif isinstance(event, ProgressMade):
                self._progress = event
            else:
                if self._progress is not None:
                    self._enqueue(self._progress)
                    self._progress = None
                self._enqueue(event)
            if self._wakeup_posted or not _wakes_the_app(event):
                return
            self._wakeup_posted = True
        with suppress(RuntimeError):
            self._post(EventsArrived())

    def _enqueue(self, event: Event) -> None:
        self._queue.append((self._clock(), event))

    def _store_view(self, event: ClusterChanged) -> None:
        """Store the cluster view. If leader, term or a state changed, queue the previous view so that it is seen."""
        previous = self._cluster
        if previous is not None and event.news:
            self._enqueue(previous)
        elif previous is not None and previous.news:
            event = replace(event, news=True)
        self._cluster = event

    def drain(self) -> list[Event]:
        return [event for _, event in self.drain_with_times()]

    def drain_with_times(self) -> list[tuple[float, Event]]:
        """Remove and return the events, each with the time at which it was queued: a blocked TUI takes them late."""
        with self._lock:
            for latest in (self._cluster, self._progress):
                if latest is not None:
                    self._enqueue(latest)
            events = list(self._queue)
            self._queue.clear()
            self._cluster = None
            self._progress = None
            self._wakeup_posted = False
        return events
