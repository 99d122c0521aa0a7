"""Messages between the program and a child: one JSON document per line, checked against its type.

A message is a `msgspec.Struct` with its own tag, or a dataclass; the reader names the expected type or union of types.
Both sides use the same functions: `receive` and `receive_all` without an event loop, a `MessagePipe` with one.
"""

from __future__ import annotations

import logging
import os
import select
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

import msgspec

from confman_tui.core.secret import decode_secret, encode_secret

if TYPE_CHECKING:
    # for type checking only, so that a child without an event loop starts faster
    from asyncio import AbstractEventLoop


READ_CHUNK_BYTES = 1 << 18

log = logging.getLogger(__name__)
_encoder = msgspec.json.Encoder(enc_hook=encode_secret)


def encode_message(message: object) -> bytes:
    return _encoder.encode(message) + b"\n"


def send(sink: int, message: object) -> None:
    """Write a message to a descriptor; waits while its pipe is full. Raises OSError."""
    line = encode_message(message)
    while line:
        line = line[os.write(sink, line) :]


def receive[T](source: int, message_type: type[T], within_s: float | None = None) -> T:
    """Return the next message of type ``message_type`` without reading beyond it. Raises EOFError, OSError,
    TimeoutError after ``within_s`` seconds, or ValueError for a message of another type."""
    deadline = time.monotonic() + within_s if within_s is not None else None
    poll = select.poll()
    poll.register(source, select.POLLIN)
    line = bytearray()
    while not line.endswith(b"\n"):
        if deadline is not None and not poll.poll(max(0.0, deadline - time.monotonic()) * 1000):
            raise TimeoutError
        byte = os.read(source, 1)
        if not byte:
            raise EOFError
        line += byte
    return msgspec.json.decode(line, type=message_type, dec_hook=decode_secret)


def receive_all(source: int, message_type: Any) -> Iterator[Any]:
    """Yield the messages from a descriptor until its end. Raises OSError."""
    decoder = MessageDecoder(message_type)
    while data := os.read(source, READ_CHUNK_BYTES):
        yield from decoder.feed(data)


class MessageDecoder:
    """Splits the bytes from a pipe into messages of the type or union ``message_type``."""

    def __init__(self, message_type: Any) -> None:
        self._decode = msgspec.json.Decoder(message_type, dec_hook=decode_secret).decode
        self._incomplete_line = b""

    def feed(self, data: bytes) -> Iterator[Any]:
        """Yield the messages that ``data`` completes. Invalid lines are logged and skipped."""
        *lines, self._incomplete_line = (self._incomplete_line + data).split(b"\n")
        for line in lines:
            try:
                message = self._decode(line)
            except ValueError as error:
                log.error("a line that is not a message was left out: %s", error)
                continue
            yield message


class MessagePipe:
    """Reads and writes messages on an event loop without blocking. Used on the loop's thread only."""

    def __init__(
        self,
        loop: AbstractEventLoop,
        source: int,
        sink: int | None,
        message_type: Any,
        on_message: Callable[[Any], None],
        on_end: Callable[[], None],
    ) -> None:
        """Read messages of the type or union ``message_type`` from the descriptor ``source``; write to ``sink`` unless
        None. Errors of ``on_message`` go to the loop's exception handler, and reading continues. ``on_end`` is called
        at the end of the source. Neither callback is called after `close`."""
        self._loop = loop
        self._source = source
        self._sink = sink
        self._decoder = MessageDecoder(message_type)
        self._on_message = on_message
        self._on_end = on_end
        self._unsent = bytearray()
        self._closed = False
        for descriptor in (source, sink):
            if descriptor is not None:
                os.set_blocking(descriptor, False)
        loop.add_reader(source, self._read)

    def send(self, *messages: object) -> None:
        """Queue messages and write as much as the pipe accepts. Messages are dropped if the reader is gone."""
        if self._sink is None:
            return
        for message in messages:
            self._unsent += encode_message(message)
        try:
            while self._unsent:
                del self._unsent[: os.write(self._sink, self._unsent)]
        except BlockingIOError:
            self._loop.add_writer(self._sink, self.send)
            return
        except OSError:
            # the other side is gone, and reading will notice that
            self._unsent.clear()
        self._loop.remove_writer(self._sink)

    def stop_sending(self) -> None:
        """Drop unwritten and all further messages; the sink may be closed after this."""
        sink, self._sink = self._sink, None
        if sink is not None and not self._loop.is_closed():
            self._loop.remove_writer(sink)

    def close(self) -> None:
        """Stop reading and writing; the descriptors may be closed after this."""
        self.stop_sending()
        if not self._closed:
            self._closed = True
            if not self._loop.is_closed():
                self._loop.remove_reader(self._source)

    def _read(self) -> None:
        try:
            data = os.read(self._source, READ_CHUNK_BYTES)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            self.close()
            self._on_end()
            return
        for message in self._decoder.feed(data):
            if self._closed:
                return
            try:
                self._on_message(message)
            except Exception as error:
                self._loop.call_exception_handler(
                    {"message": f"what takes {type(message).__name__} messages failed", "exception": error}
                )
