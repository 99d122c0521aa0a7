"""Which of the errors that a loop reports are bugs of ours."""

import asyncio
import socket

import pytest

from confman_tui.core.event_loop import report_error_of_callback
from confman_tui.core.supervision import take_unexpected

uvloop = pytest.importorskip("uvloop")


async def error_of_a_write_after_closing():
    ours, theirs = socket.socketpair()
    with theirs:
        _, writer = await asyncio.open_connection(sock=ours)
        writer.close()
        await writer.wait_closed()
        with pytest.raises(RuntimeError) as raised:
            writer.transport.write(b"late")
    return raised.value


@pytest.mark.parametrize("is_our_write", [False, True])
def test_a_write_to_a_closed_socket_is_a_bug_only_if_our_code_made_it(is_our_write, caplog):
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        error = runner.run(error_of_a_write_after_closing())
        if not is_our_write:  # only uvloop's frames remain, as when its TLS layer flushes
            error = error.with_traceback(error.__traceback__.tb_next)
        context = {"message": "Fatal error on SSL protocol", "exception": error, "transport": None}
        report_error_of_callback(runner.get_loop(), context)
    assert list(take_unexpected()) == ([error] if is_our_write else [])
    assert not caplog.records
