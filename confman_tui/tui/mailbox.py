"""The messages that reach the app from other threads, and the mailbox that carries the session's events.

The session's thread calls `Mailbox.put` for each event, and the TUI's thread takes them all at once with
`Mailbox.drain_with_times`. Two things keep the TUI's work low:

- Only some events wake the app, by an `EventsArrived`. Routine readings wait until the app next looks.
- Of the cluster's view and of a task's progress, the latest value is enough, so a new one replaces a waiting one. A
  view with ``news`` (the leader, a term or a node's state changed) replaces nothing, so that each state is seen.
"""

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
    RequestsCounted,
    ThresholdsChanged,
    UnsavedLinesRead,
    WritesAcknowledged,
)

_READINGS = (
    ProgressMade,
    WritesAcknowledged,
    CpuUseSampled,
    NodesSampled,
    UnsavedLinesRead,
    ThresholdsChanged,
    RequestsCounted,
)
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
    """Passes events from the session's thread to the TUI's, in order. Only the latest `ClusterChanged` and
    `ProgressMade` wait outside the queue, where they can be replaced, and are delivered last."""

    def __init__(self, post: Callable[[Message], object], clock: Clock = now) -> None:
        """``post`` sends a message to the app from any thread, and raises RuntimeError once the app has ended."""
        self._post = post
        self._clock = clock
        self._lock = threading.Lock()
        self._queue: deque[tuple[float, Event]] = deque()
        self._latest_view: ClusterChanged | None = None
        self._latest_progress: ProgressMade | None = None
        self._wakeup_posted = False
        """Whether the app was sent an `EventsArrived` since it last drained the mailbox."""

    def put(self, event: Event) -> None:
        """Queue an event without blocking; safe on any thread."""
        with self._lock:
            if isinstance(event, ClusterChanged):
                self._store_view(event)
            elif isinstance(event, ProgressMade):
                self._latest_progress = event
            else:
                if self._latest_progress is not None:  # it must not arrive after an event that came later
                    self._enqueue(self._latest_progress)
                    self._latest_progress = None
                self._enqueue(event)
            if self._wakeup_posted or not _wakes_the_app(event):
                return
            self._wakeup_posted = True
        with suppress(RuntimeError):
            self._post(EventsArrived())

    def _enqueue(self, event: Event) -> None:
        self._queue.append((self._clock(), event))

    def _store_view(self, event: ClusterChanged) -> None:
        waiting = self._latest_view
        if waiting is not None:
            if event.news:
                self._enqueue(waiting)
            elif waiting.news:
                event = replace(event, news=True)  # it takes the place of the view that had the news
        self._latest_view = event

    def drain(self) -> list[Event]:
        return [event for _, event in self.drain_with_times()]

    def drain_with_times(self) -> list[tuple[float, Event]]:
        """Remove and return the events, each with the time at which it was queued: a blocked TUI takes them late."""
        with self._lock:
            for latest in (self._latest_view, self._latest_progress):
                if latest is not None:
                    self._enqueue(latest)
            events = list(self._queue)
            self._queue.clear()
            self._latest_view = None
            self._latest_progress = None
            self._wakeup_posted = False
        return events
