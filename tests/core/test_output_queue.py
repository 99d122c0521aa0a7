"""Texts wait for a reader who has stopped, without holding up whoever wrote them."""

import io
import threading

from confman_tui.core import output_queue
from confman_tui.core.output_queue import OutputQueue


class Frozen(io.StringIO):
    def __init__(self):
        super().__init__()
        self.is_read = threading.Event()

    def write(self, text):
        self.is_read.wait()
        return super().write(text)


def test_progress_is_dropped_and_the_result_is_not(monkeypatch):
    monkeypatch.setattr(output_queue, "MAX_WAITING_TEXTS", 3)
    stream = Frozen()
    queue = OutputQueue(stream)
    for number in range(5):
        queue.offer(f"{number} ")
    queue.put("result")
    queue.wait_until_written(stall_timeout_s=0.01)
    assert (stream.getvalue(), queue.dropped) == ("", 2)
    stream.is_read.set()
    queue.wait_until_written()
    assert stream.getvalue() == "0 1 2 result"


def test_a_closed_stream_ends_the_wait():
    stream = io.StringIO()
    stream.close()
    queue = OutputQueue(stream)
    queue.put("result")
    queue.wait_until_written()
    assert isinstance(queue.error, BrokenPipeError)
