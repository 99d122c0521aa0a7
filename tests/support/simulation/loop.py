"""The event loop of a simulation: its time is a value, and its network is in memory.

`asyncio.start_server` and the program's own clients work on it unchanged, and never reach a real port. Time moves only
when nothing is left to do, so a test gives the same times on a busy machine as on an idle one.
"""

import asyncio
import errno
import socket
import threading

from confman_tui.core.event_loop import DAEMON_THREAD_NAME
from tests.support.simulation.network import HOST, ONE_WAY_S, Listener
from tests.support.stepped_loop import SteppedLoop

_EPOCH_S = 1_780_000_000.0
"""Added to the loop's time for the program's clock, since saved times must be dates."""
_FIRST_PORT = 6100
_PORT_STEP = 100


def simulated_now():
    """The program's clock in a simulation."""
    return _EPOCH_S + asyncio.get_running_loop().time()


class SimulatedLoop(SteppedLoop):
    """Servers get the ports 6100, 6200 and so on."""

    def __init__(self):
        super().__init__()
        self.listeners = {}
        self.unhandled = []
        """What asyncio would have logged, such as the errors of callbacks."""
        self.set_exception_handler(lambda loop, context: self.unhandled.append(context))

    def settle_s(self):
        """Wait for `in_daemon_thread`, which takes no simulated time. Nothing else is ever under way."""
        for thread in threading.enumerate():
            if thread.name == DAEMON_THREAD_NAME:
                thread.join()
        return 0.0

    def run_in_executor(self, executor, function, *arguments):
        """Call the function at once: the time would not wait for a thread."""
        future = self.create_future()
        try:
            self.call_soon(_set_unless_cancelled, future, function(*arguments))
        except Exception as error:
            future.set_exception(error)
        return future

    async def getaddrinfo(self, host, port, **hints):
        return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, "", (HOST, port))]

    async def create_server(self, make_protocol, host=None, port=0, **options):
        port = port or _FIRST_PORT + _PORT_STEP * len(self.listeners)
        listener = self.listeners[port] = Listener(port, make_protocol)
        return listener

    async def create_connection(self, make_protocol, host=None, port=None, *, ssl=None, **options):
        assert ssl is None, "a simulation has no TLS"
        await asyncio.sleep(2 * ONE_WAY_S)
        listener = self.listeners.get(port)
        if listener is None or not listener.accepts:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "Connection refused")
        protocol = make_protocol()
        return listener.connect(protocol), protocol


def _set_unless_cancelled(future, result):
    if not future.cancelled():
        future.set_result(result)
