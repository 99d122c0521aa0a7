"""Carries Locust's own messages between a locustfile's master and its workers over socket pairs, so that no port is
opened. The classes have the methods that Locust's runners call on their ZeroMQ sockets."""

import contextlib
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import Any

import gevent
import gevent.socket
from gevent.event import Event
from gevent.lock import Semaphore
from gevent.queue import Queue
from locust import rpc

from confman_tui.features.locustfiles.load import protocol
from confman_tui.features.locustfiles.load.greenlets import spawn_beside_locustfile

Message: Any = rpc.Message


class _Link:
    def __init__(self, fd: int) -> None:
        self._socket = gevent.socket.socket(fileno=fd)
        self._socket.set_inheritable(False)
        self._send_lock = Semaphore()
        self.messages = map(Message.unserialize, protocol.frames(self._socket))

    def send(self, message: Any) -> None:
        """Send from another greenlet: Locust kills its own, which would leave half a message."""
        spawn_beside_locustfile(self.send_frame, message.serialize()).join()

    def send_frame(self, data: bytes) -> None:
        with self._send_lock, contextlib.suppress(OSError):  # the main process reports a process that has ended
            protocol.send_frame(self._socket, data)


class _QueuedLink(_Link):
    """A link whose `send` lets no other greenlet run, like that of Locust's own socket. The master relies on this: it
    sends in loops over its workers, which fail if a worker is removed meanwhile."""

    def __init__(self, fd: int) -> None:
        super().__init__(fd)
        self._outbox: Any = Queue()
        spawn_beside_locustfile(self._send_queued)

    def send(self, message: Any) -> None:
        self._outbox.put(message.serialize())

    def _send_queued(self) -> None:
        for data in self._outbox:
            self.send_frame(data)


class MasterLinks:
    """The master's ends of the links."""

    def __init__(self, fds: Sequence[int]) -> None:
        self._links = [_QueuedLink(fd) for fd in fds]
        self._link_by_worker: dict[str, _Link] = {}
        self._inbox: Any = Queue()
        self._readers = [spawn_beside_locustfile(self._read, link) for link in self._links]

    def admit_workers(self) -> None:
        """Let the workers connect. Call this once the master's ``init`` listeners have registered their handlers."""
        for link in self._links:
            link.send(Message("ready", None, ""))

    def _read(self, link: _Link) -> None:
        """Pass on a worker's messages, and then that it has quit, even if it died."""
        worker = ""
        for message in takewhile(lambda one: one.type != "quit", link.messages):
            self._link_by_worker[worker := message.node_id] = link
            self._inbox.put(message)
        self._inbox.put(Message("quit", None, worker))

    def recv_from_client(self) -> tuple[str, Any]:
        message = self._inbox.get()
        return message.node_id, message

    def send_to_client(self, message: Any) -> None:
        if (link := self._link_by_worker.get(message.node_id)) is not None:
            link.send(message)

    def last_messages(self) -> Iterator[Any]:
        """Wait until all workers have ended, and yield what they sent after the master had stopped listening."""
        gevent.joinall(self._readers)
        while not self._inbox.empty():
            if (message := self._inbox.get()).type != "quit":
                yield message


class WorkerLink:
    """A worker's end of its link. It holds back the master's orders while the worker can't follow them."""

    def __init__(self, fd: int) -> None:
        self.init_began = Event()
        """Set just before the file's ``init`` listeners, which register the handlers of its own messages."""
        self.initialized = Event()
        self.run_began = Event()
        self.stopping: Any = None
        """The greenlet that stops the worker's users at the run's end; None before that."""
        self._link = _Link(fd)
        self._is_connected = False
        self.send = self._link.send

    def wait_for_master(self) -> None:
        next(self._link.messages, None)

    def recv(self) -> Any:
        while True:
            message = next(self._link.messages, None) or Message("quit", None, "")
            if message.type == "heartbeat" and not self.initialized.is_set():
                continue  # waiting would hold back the messages that an ``init`` listener may wait for
            if message.type == "ack":
                self._is_connected = True
            elif self._is_connected:
                self.init_began.wait()
            if message.type in ("spawn", "stop", "quit"):
                self.run_began.wait()
                if self.stopping is not None:
                    self.stopping.join()  # a second stop would interrupt the users' on_stop
                    if message.type == "spawn":
                        continue
            return message
