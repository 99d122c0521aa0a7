"""Errors in the log of the simulated cluster's third node."""

import asyncio

from confman_tui.cluster.node_logs import LoggedError
from confman_tui.core.node_log import LogLevel
from confman_tui.observer.reader_messages import NodeReading, ReaderCommand
from tests.support.simulation import connection
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.model import NODES


def error_at(at, pattern=7, level=LogLevel.ERROR, text="page 20 is missing"):
    return LoggedError(NODES[2], pattern, level, text, f"ERR {text}", at, at)


def log_each_second(monkeypatch, errors_at):
    """Make the reader of the nodes find ``errors_at(now)`` once a second, and whenever it is asked."""

    async def read(inbox, send_back):
        while True:
            try:
                message = await asyncio.wait_for(inbox.get(), 1.0)
            except TimeoutError:
                message = ReaderCommand({})
            if message is None:
                return
            now = simulated_now()
            send_back(NodeReading(now, (), (), 0, getattr(message, "request", 0), errors_at(now)))

    monkeypatch.setattr(connection, "_read_nodes", read)
