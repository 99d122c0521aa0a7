"""The reader of the nodes' memory and logs comes back."""

import asyncio
import errno
from types import SimpleNamespace

import pytest

from confman_tui.observer.client import MIN_RESTART_INTERVAL_S
from confman_tui.session.monitors.reader_client import ReaderClient

pytestmark = pytest.mark.usefixtures("simulation")


class Starter:
    """Starts readers that do nothing, but not at the attempts in ``failing``, counted from 1."""

    def __init__(self, failing):
        self.failing = failing
        self.attempts = 0

    def __call__(self, module):
        self.attempts += 1
        if self.attempts in self.failing:
            raise OSError(errno.EMFILE, "Too many open files")
        return SimpleNamespace(message_pipe=self._pipe, exit_status_text=lambda: "killed", end=lambda within_s: None)

    def _pipe(self, loop, kinds, on_message, on_end):
        self.end_reader = on_end
        return SimpleNamespace(send=lambda message: None, close=lambda: None)


def started_client(starter, events):
    client = ReaderClient(events.append, asyncio.get_running_loop().time, starter)
    client.start({}, ())
    return client


async def test_a_restart_is_tried_until_it_works_and_its_failure_is_said_once():
    starter = Starter(failing=(2, 3, 4))
    notices = []
    client = started_client(starter, notices)
    starter.end_reader()
    await asyncio.sleep(10 * MIN_RESTART_INTERVAL_S)
    await client.stop()
    assert starter.attempts == 5
    assert ["Too many open files" in notice.text for notice in notices] == [False, True]


async def test_a_first_start_is_tried_again_until_the_session_ends():
    starter = Starter(failing=range(100))
    client = started_client(starter, [])
    await asyncio.sleep(2.5 * MIN_RESTART_INTERVAL_S)
    await client.stop()
    await asyncio.sleep(10 * MIN_RESTART_INTERVAL_S)
    assert starter.attempts == 3
