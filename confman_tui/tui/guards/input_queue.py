"""Delivers keys and clicks one at a time, each after the previous one has had its effect.

Textual sends a key to the widget that has the focus when the key is read, and looks up its bindings some messages
later. Of several keys in one read, as over SSH, the later ones would so go to a dialog that is about to close, or miss
a field that is about to open. Here they wait in a queue until the app is at rest, and a new screen is drawn.

Input that can't have been meant for the screen that would get it is dropped:

- all that arrived before a confirmation was drawn;
- a second key to close a dialog, if it arrived before the view beneath was drawn;
- the second half of a double click whose first half opened or closed a dialog;
- what was typed ahead for a field that did not open, or for a dialog that closed by itself.
"""

import asyncio
from collections import deque
from dataclasses import dataclass
from itertools import count
from typing import Any

from textual import events
from textual.message import Message
from textual.screen import Screen
from textual.widgets import Input
from textual.worker import Worker

from confman_tui.tui.textual_hacks import ClosableScreen, CrashRecordingApp, is_at_rest, message_time

MAX_WAIT_S = 5.0
"""Longest wait of one key for the effects of the previous one."""
_POLL_INTERVAL_S = 0.002
_LOOP_ROUNDS_PER_POLL = 50
"""Most effects take only some rounds of the event loop, so the queue sleeps after this many."""
_QUEUE_WORKERS = "input"
_BACKGROUND_WORKERS = (_QUEUE_WORKERS, "course", "marks", "last results", "replay")
"""The groups of workers that input does not wait for, since they change neither the focus nor a selection."""
_CANCELLING_KEYS = ("escape", "ctrl+c")
_CLOSING_KEYS = ("enter", "escape")


@dataclass
class InputReleased(Message):
    """This key, paste or mouse event has left the queue, and may be delivered."""

    event: events.Event


@dataclass(frozen=True, slots=True)
class _Delivery:
    event: events.Event
    screen: Screen[Any]
    at: float


class OrderedInputApp(CrashRecordingApp):
    def __init__(self) -> None:
        super().__init__()
        self._queued_input: deque[events.Event] = deque()
        self._last_press: _Delivery | None = None
        """The latest key, paste or press of a mouse button that a screen got."""
        self._drops_input_before = 0.0
        self._drops_mouse_up = False
        self._overdue_workers: set[Worker[Any]] = set()

    def on_mount(self) -> None:
        self.app_suspend_signal.subscribe(self, lambda _: self.drop_typed_ahead(), immediate=True)

    def drop_typed_ahead(self) -> None:
        """Drop the input that has arrived so far, because what it was meant for is not on the screen."""
        self._drops_input_before = message_time()

    async def on_event(self, event: events.Event) -> None:
        if not isinstance(event, events.InputEvent | events.Paste):
            await super().on_event(event)
        elif event.is_forwarded:
            if not self._has_outlived_its_screen(event):
                await super().on_event(event)
        elif _is_motion(event) and not self._queued_input:
            await super().on_event(event)
        else:
            self._queued_input.append(event)
            if len(self._queued_input) == 1:
                self.run_worker(self._release_queued_input(), group=_QUEUE_WORKERS)

    def _has_outlived_its_screen(self, event: events.Event) -> bool:
        """Return whether a dialog has opened or closed while this key was on its way up to the bindings."""
        last = self._last_press
        return last is not None and last.event is event and not last.screen.is_active

    async def _release_queued_input(self) -> None:
        while self._queued_input:
            event = self._queued_input[0]
            if not _is_motion(event):
                await self._wait_until_ready_for(event)
            self.post_message(InputReleased(self._queued_input.popleft()))

    async def _wait_until_ready_for(self, event: events.Event) -> None:
        loop = asyncio.get_running_loop()
        deadline = loop.time() + MAX_WAIT_S
        for loop_round in count(1):
            if not self.is_running or self._is_ready_for(event):
                return
            if loop.time() > deadline:
                self._overdue_workers = set(self.workers)
                return
            await asyncio.sleep(0 if loop_round % _LOOP_ROUNDS_PER_POLL else _POLL_INTERVAL_S)

    def _is_ready_for(self, event: events.Event) -> bool:
        if self.drawn_screen is not self.screen:
            return False
        is_cancelling = isinstance(event, events.Key) and event.key in _CANCELLING_KEYS
        if not is_cancelling and any(map(self._holds_up_input, self.workers)):
            return False
        is_new_screen = self._last_press is None or self._last_press.screen is not self.screen
        return is_at_rest(self, after_refresh=is_new_screen)

    def _holds_up_input(self, worker: Worker[Any]) -> bool:
        return not (worker.is_finished or worker.group in _BACKGROUND_WORKERS or worker in self._overdue_workers)

    async def on_input_released(self, message: InputReleased) -> None:
        """Deliver the event whose turn has come, unless it was meant for another screen.

        A mouse button's release shares the fate of its press, so that a screen gets a whole click or nothing. Moves of
        the mouse and its wheel are never dropped.
        """
        if self.has_failed or not self.is_running:
            return
        event = message.event
        if isinstance(event, events.MouseUp):
            is_dropped = self._drops_mouse_up
        else:
            is_dropped = not _is_motion(event) and self._is_misdirected(event)
        if isinstance(event, events.MouseDown):
            self._drops_mouse_up = is_dropped
        if is_dropped:
            return
        if not (_is_motion(event) or isinstance(event, events.MouseUp)):
            self._last_press = _Delivery(event, self.screen, message_time())
        await super().on_event(event)

    def _is_misdirected(self, event: events.Event) -> bool:
        """Return whether this key, paste or press of a mouse button can't have been meant for the present screen.

        An event is *early* if it arrived before that screen was drawn. Most early input is delivered, so that the user
        can type ahead into a form. The exceptions, each with keys that arrive in one read:

        - ``ky``: ``k`` opens the confirmation of a kill, and ``y`` would confirm it unseen.
        - ``/skip`` where ``/`` opens no search field: the letters would act as hotkeys, and ``s`` would stop the run.
        - ``qq`` in the help: the first ``q`` closes the help, and the second would close the dialog beneath.

        The second half of a double click is dropped whether it is early or not, if the first half has changed the
        screen.
        """
        screen = self.screen
        is_early = self.drawn_screen is not screen or event.time < self.drawn_at
        if event.time < self._drops_input_before:
            return True
        if is_early and isinstance(screen, ClosableScreen) and screen.IGNORES_EARLY_INPUT:
            return True
        last = self._last_press
        if last is None:
            return False
        if isinstance(event, events.MouseDown):
            return last.screen is not screen and self._is_double_click(last.event, event)
        if _key_of(last.event) == "slash" and event.time < last.at and not isinstance(self.focused, Input):
            return True
        has_closed = last.screen not in self.screen_stack
        return is_early and has_closed and _key_of(event) in (*_CLOSING_KEYS, _key_of(last.event))

    def _is_double_click(self, first: events.Event, second: events.MouseDown) -> bool:
        return (
            isinstance(first, events.MouseDown)
            and first.screen_offset == second.screen_offset
            and second.time - first.time <= self.CLICK_CHAIN_TIME_THRESHOLD
        )


def _is_motion(event: events.Event) -> bool:
    """Return whether the event is a move of the mouse or its wheel, which come by the hundred and open nothing."""
    return isinstance(event, events.MouseEvent) and not isinstance(event, events.MouseDown | events.MouseUp)


def _key_of(event: events.Event) -> str:
    return event.key if isinstance(event, events.Key) else ""
