"""The client side of gRPC over HTTP/2 (RFC 9113), with one call at a time. No I/O, and nothing is ever resent.

General HTTP/2 libraries cost more CPU time per call than etcd's JSON gateway saves. This one needs no stream table, and
turns HPACK's dynamic table off in both directions, so that header blocks repeat and are coded only once.

Everything on a connection is a frame: a header of 9 bytes, and a payload. Each call is a "stream", whose ID is the
next odd number. Stream 0 is for frames about the whole connection, such as SETTINGS and PING. One call is:

    client   HEADERS (the method's path), DATA (the request message; flag END_STREAM)
    server   HEADERS (HTTP status 200), DATA (response messages), HEADERS (the "trailers": gRPC status; END_STREAM)

Flow control: a sender may send only as many bytes of DATA as its two "windows" allow, that of the connection and
that of the stream. The receiver widens them with WINDOW_UPDATE frames. What does not fit waits in ``_unsent``.

`Channel.start` and `Channel.receive` run for every request, so they are not split into further calls.
"""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from struct import Struct
from typing import Final, NamedTuple
from urllib.parse import unquote

import hpack

from confman_tui.clients.grpc.errors import InterruptedCallError, MalformedError, NotProcessedError, TooLargeError

MESSAGE_PREFIX: Final = Struct(">BI")
"""The five bytes before each gRPC message: whether it is compressed, and its length."""
MAX_HEADER_BYTES: Final = 32 * 1024
MAX_CONTROL_FRAMES: Final = 10_000
"""Limit on consecutive frames that make no progress on a call."""
LAST_STREAM_ID: Final = 2**31 - 1
RECEIVE_WINDOW: Final = 2**30
"""The HTTP/2 receive window in bytes. It is so large that only TCP slows a server down."""

# frame types
_DATA: Final = 0
_HEADERS: Final = 1
_PRIORITY: Final = 2
_RST_STREAM: Final = 3
_SETTINGS: Final = 4
_PUSH_PROMISE: Final = 5
_PING: Final = 6
_GOAWAY: Final = 7
_WINDOW_UPDATE: Final = 8
_CONTINUATION: Final = 9

# flags, whose meaning depends on the frame's type
_END_STREAM: Final = 0x1
_ACK: Final = 0x1
_END_HEADERS: Final = 0x4
_PADDED: Final = 0x8
_HAS_PRIORITY: Final = 0x20

# settings
_HEADER_TABLE_SIZE: Final = 1
_ENABLE_PUSH: Final = 2
_MAX_CONCURRENT_STREAMS: Final = 3
_INITIAL_WINDOW_SIZE: Final = 4
_MAX_FRAME_SIZE: Final = 5

_REFUSED_STREAM: Final = 7
"""The error code of RST_STREAM by which a server says that it has not processed the call."""
_DEFAULT_WINDOW: Final = 65_535
_DEFAULT_FRAME_BYTES: Final = 16_384
_UINT31_MAX: Final = 2**31 - 1
"""Masks off the reserved top bit of a stream ID or a window increment."""
_FIXED_LENGTHS: Final = {_PRIORITY: 5, _RST_STREAM: 4, _PING: 8, _WINDOW_UPDATE: 4}
_FRAME: Final = Struct(">IBI")
"""The frame header: a 24-bit length and an 8-bit type in one word, then the flags and the stream ID."""
_SETTING: Final = Struct(">HI")

_BANDWIDTH_PING: Final = bytes((2, 4, 16, 16, 9, 14, 7, 7))
"""The payload of the PING frames with which grpc-go estimates the bandwidth."""
_CALLS_PER_BANDWIDTH_PING: Final = 32
"""grpc-go pings after each request to estimate the bandwidth, unless a ping is outstanding. Delaying that
acknowledgement spreads the cost over many calls. Other pings are acknowledged at once."""


class GrpcStatus(NamedTuple):
    code: int
    message: str = ""
    http_status: int = 200
    """The HTTP status. A value other than 200 comes from a proxy, or from a server without gRPC."""


_OK: Final = GrpcStatus(0)
_UNKNOWN_STATUS_CODE: Final = 2


def request_headers(secure: bool, authority: str, path: str, metadata: Iterable[tuple[str, str]] = ()) -> bytes:
    """Encode a call's header block, valid on any connection. hpack's encoder is avoided: it logs the token."""
    fields = [
        (":method", "POST"),
        (":scheme", "https" if secure else "http"),
        (":path", path),
        (":authority", authority),
        ("content-type", "application/grpc"),
        ("te", "trailers"),
    ]
    fields += metadata
    block = b"\x20"  # sets the table's size to 0 (RFC 7541, 6.3)
    for name, value in fields:
        # a literal that is never indexed (6.2.3)
        block += b"\x10" + _encode_hpack_string(name) + _encode_hpack_string(value)
    if len(block) > _DEFAULT_FRAME_BYTES:
        raise ValueError("more than 16 KB of request headers")
    return block


def _encode_hpack_string(text: str) -> bytes:
    """Return the text's length, followed by the text (RFC 7541, 5.1). A length below 127 is one byte. Any other is the
    byte 127, and then the rest in groups of 7 bits, lowest first, with the top bit set in all but the last."""
    data = text.encode("ascii")
    length = bytearray((min(len(data), 127),))
    rest = len(data) - 127
    while rest >= 128:
        length.append(rest & 127 | 128)
        rest >>= 7
    if rest >= 0:
        length.append(rest)
    return bytes(length) + data


class _Headers(NamedTuple):
    fields: Mapping[bytes, bytes]
    http_status: int | None
    is_grpc: bool
    status: GrpcStatus | None


@lru_cache(maxsize=64)
def _decode_headers(block: bytes) -> _Headers:
    decoder = hpack.Decoder(MAX_HEADER_BYTES)
    decoder.header_table_size = 0
    decoder.max_allowed_table_size = 0
    try:
        fields = {bytes(name): bytes(value) for name, value in decoder.decode(block, raw=True)}
    except hpack.HPACKError, ValueError:
        raise MalformedError("headers that can't be decoded") from None
    http_status = _parse_status_code(fields.pop(b":status", None))
    code = _parse_status_code(fields.get(b"grpc-status"))
    status = None if code is None else GrpcStatus(code, unquote(fields.get(b"grpc-message", b"")))
    is_grpc = fields.get(b"content-type", b"").startswith(b"application/grpc")
    return _Headers(fields, http_status, is_grpc, status)


def _parse_status_code(text: bytes | None) -> int | None:
    if text is None:
        return None
    if not text.isdigit() or len(text) > 3:
        raise MalformedError("a status that is not a number")
    return int(text)


def _frame(kind: int, flags: int, stream: int, payload: bytes | memoryview = b"") -> bytes:
    return _FRAME.pack(len(payload) << 8 | kind, flags, stream) + payload


def _unpadded(payload: bytes) -> bytes:
    """Strip the first byte, which is the length of the padding, and that padding from the end."""
    if not payload or payload[0] >= len(payload):
        raise MalformedError("more padding than payload")
    return payload[1 : len(payload) - payload[0]]


class Channel:
    """The state of one connection. Its methods return the bytes to send; after a `GrpcError` it must be closed.

    Send `preface`, and `receive` until it is `ready`. For each call: `start`, then `receive` until there is a `status`.
    """

    def __init__(self, max_body_bytes: int) -> None:
        self.ready = False
        """Whether the server's SETTINGS frame has arrived. No request is sent before that."""
        self.max_streams: int | None = None
        """How many calls at once the server allows on one connection; None if it names no limit."""
        self.status: GrpcStatus | None = _OK
        """The latest call's status; None while the call is in progress."""
        self.headers: Mapping[bytes, bytes] = {}
        self.body = bytearray()
        """Response messages that have not been taken, each behind its `MESSAGE_PREFIX`."""
        self._max_body_bytes = max_body_bytes
        self._partial_frame = b""
        self._stream_id = -1
        self._closing = False
        """Whether the connection must not get another call."""
        self._unsent: bytes | memoryview = b""
        self._final_data_frame_flags: int = _END_STREAM
        """The flags of the request's last DATA frame: none if the call is kept open."""
        self._initial_window = _DEFAULT_WINDOW
        self._connection_window = _DEFAULT_WINDOW
        self._stream_window = _DEFAULT_WINDOW
        """How many more bytes we may send. The stream's window begins anew with each call, at the initial one."""
        self._max_frame_bytes = _DEFAULT_FRAME_BYTES
        self._connection_bytes_received = 0
        self._stream_bytes_received = 0
        """The bytes of DATA since we last widened the server's windows."""
        self._incomplete_header_block: tuple[int, int, bytes] | None = None
        """The flags, stream and bytes so far of a header block that goes on in a CONTINUATION frame."""
        self._frames_without_progress = 0
        self._delayed_ping_ack = b""

    @staticmethod
    def preface() -> bytes:
        settings = ((_HEADER_TABLE_SIZE, 0), (_ENABLE_PUSH, 0), (_INITIAL_WINDOW_SIZE, RECEIVE_WINDOW))
        return (
            b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
            + _frame(_SETTINGS, 0, 0, b"".join(_SETTING.pack(*setting) for setting in settings))
            + _frame(_WINDOW_UPDATE, 0, 0, (RECEIVE_WINDOW - _DEFAULT_WINDOW).to_bytes(4))
        )

    @property
    def reusable(self) -> bool:
        """Whether a new call can start on this connection now."""
        return self.ready and self.status is not None and not self._closing and self._stream_id < LAST_STREAM_ID

    def start(self, headers: bytes, message: bytes, *, keep_open: bool = False) -> bytes:
        """Begin a call with its `request_headers` and its only request message.

        A streaming call needs ``keep_open``: proxies cancel one that the client has half-closed, or start its timeout.
        """
        if not self.reusable:
            raise NotProcessedError("the connection takes no more calls")
        stream = self._stream_id + 2
        self._stream_id = stream
        self.status = None
        self.headers = {}
        self.body.clear()
        self._final_data_frame_flags = 0 if keep_open else _END_STREAM
        self._stream_window = self._initial_window
        self._stream_bytes_received = 0
        self._frames_without_progress = 0

        out = _frame(_HEADERS, _END_HEADERS, stream, headers)
        if stream % (2 * _CALLS_PER_BANDWIDTH_PING) == 1:  # stream IDs go up by 2
            out = self._delayed_ping_ack + out
            self._delayed_ping_ack = b""

        data = MESSAGE_PREFIX.pack(0, len(message)) + message
        size = len(data)
        if size <= self._max_frame_bytes and size <= self._connection_window and size <= self._stream_window:
            self._connection_window -= size
            self._stream_window -= size
            return out + _frame(_DATA, self._final_data_frame_flags, stream, data)

        # The message needs several frames. Acknowledge the ping now: its estimate lets the server widen its windows.
        self._unsent = memoryview(data)
        out = self._delayed_ping_ack + out
        self._delayed_ping_ack = b""
        return out + self._next_data_frames()

    def finish(self) -> bytes:
        """Half-close a call that was kept open, and ignore the rest of its response."""
        self.status = self.status or _OK
        self._final_data_frame_flags = _END_STREAM
        return _frame(_DATA, _END_STREAM, self._stream_id)

    def _next_data_frames(self) -> bytes:
        """Return DATA frames with as much of the unsent request as the windows allow."""
        frames = []
        while True:
            size = min(len(self._unsent), self._max_frame_bytes, self._connection_window, self._stream_window)
            if size <= 0:
                break
            piece = self._unsent[:size]
            self._unsent = self._unsent[size:]
            self._connection_window -= size
            self._stream_window -= size
            self._frames_without_progress = 0
            flags = 0 if self._unsent else self._final_data_frame_flags
            frames.append(_frame(_DATA, flags, self._stream_id, piece))
        return b"".join(frames)

    def take_message(self) -> bytes | None:
        """Remove and return the next response message; None if it is incomplete."""
        body = self.body
        if len(body) >= MESSAGE_PREFIX.size:
            compressed, size = MESSAGE_PREFIX.unpack_from(body)
            if compressed:
                raise MalformedError("an unrequested compressed message")
            end = MESSAGE_PREFIX.size + size
            if len(body) >= end:
                message = bytes(body[MESSAGE_PREFIX.size : end])
                del body[:end]
                return message
        if body and self.status is not None and not self.status.code:
            raise MalformedError("a truncated message")
        return None

    def receive(self, data: bytes) -> bytes:
        """Process bytes from the server; empty ``data`` means that the server closed the connection."""
        if not data:
            raise InterruptedCallError("connection closed")
        data = self._partial_frame + data
        size = len(data)
        at = 0
        out = b""
        while size - at >= 9:  # a whole frame header
            length_and_kind, flags, stream = _FRAME.unpack_from(data, at)
            length = length_and_kind >> 8
            kind = length_and_kind & 255
            if not self.ready and (kind != _SETTINGS or flags & _ACK):
                raise MalformedError("not HTTP/2")
            if length > _DEFAULT_FRAME_BYTES:
                raise MalformedError("an oversized frame")
            end = at + 9 + length
            if end > size:
                break
            payload = data[at + 9 : end]
            at = end

            stream &= _UINT31_MAX
            self._frames_without_progress += 1
            if self._incomplete_header_block is not None:
                self._on_continuation(kind, flags, stream, payload)
            elif kind == _HEADERS:
                if flags & _PADDED:
                    payload = _unpadded(payload)
                if flags & _HAS_PRIORITY:
                    payload = payload[5:]
                self._on_headers(flags, stream, payload)
            elif kind == _DATA:
                out += self._on_data(flags, stream, payload)
            else:
                out += self._on_control(kind, flags, stream, payload)

        if self._frames_without_progress > MAX_CONTROL_FRAMES:
            raise TooLargeError("frames without end")
        self._partial_frame = data[at:]
        if self._unsent:  # the server may have widened its windows
            out += self._next_data_frames()
        return out

    def _is_current_stream(self, stream: int) -> bool:
        """Return whether the stream is that of the call in progress, and not of one that has ended."""
        if stream == self._stream_id:
            return self.status is None
        if stream > self._stream_id or not stream & 1:
            raise MalformedError("a frame of a stream that was never opened")
        return False

    def _on_continuation(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        assert self._incomplete_header_block is not None
        first_flags, first_stream, block = self._incomplete_header_block
        self._incomplete_header_block = None
        if kind != _CONTINUATION or stream != first_stream:
            raise MalformedError("an interrupted header block")
        if len(block) + len(payload) > MAX_HEADER_BYTES:
            raise TooLargeError(f"more than {MAX_HEADER_BYTES // 1024} KB of headers")
        self._on_headers(first_flags | (flags & _END_HEADERS), stream, block + payload)

    def _on_headers(self, flags: int, stream: int, block: bytes) -> None:
        """Take a call's first header block as the response's headers, and the one that ends the stream as its
        trailers. A response without messages may have one block that is both."""
        if not flags & _END_HEADERS:
            self._incomplete_header_block = flags, stream, block
            return
        if not self._is_current_stream(stream):
            return
        fields, http_status, is_grpc, status = _decode_headers(block)
        if not self.headers:
            if http_status is not None and http_status >= 300:
                self.status = GrpcStatus(_UNKNOWN_STATUS_CODE, "", http_status)
                self._closing = True
                self._unsent = b""
                return
            if http_status != 200 or not is_grpc:
                raise MalformedError("a response that is not gRPC")
            self.headers = fields
        elif not flags & _END_STREAM:
            raise MalformedError("trailers that do not end the call")
        if flags & _END_STREAM:
            if status is None:
                raise InterruptedCallError("the call ended without a status")
            if self._unsent:
                if not status.code:
                    raise MalformedError("success before the request was complete")
                self._closing = True
                self._unsent = b""
            self.status = status
            if not self._final_data_frame_flags:  # the call was kept open, so our half of its stream still is
                self._closing = True

    def _on_data(self, flags: int, stream: int, payload: bytes) -> bytes:
        self._connection_bytes_received += len(payload)
        if self._is_current_stream(stream):
            if not self.headers:
                raise MalformedError("data before the headers")
            self._stream_bytes_received += len(payload)
            if flags & _PADDED:
                payload = _unpadded(payload)
            if payload:
                self.body += payload
                self._frames_without_progress = 0
            if len(self.body) > self._max_body_bytes:
                raise TooLargeError(f"a response of more than {self._max_body_bytes:,} bytes")
            if flags & _END_STREAM:  # how etcd ends the watches on a TLS port when it shuts down
                raise InterruptedCallError("the call ended without a status")
        if self._connection_bytes_received < RECEIVE_WINDOW // 2:
            return b""

        # The server has used half of its window: give those bytes back.
        out = _frame(_WINDOW_UPDATE, 0, 0, self._connection_bytes_received.to_bytes(4))
        if self._stream_bytes_received:
            out += _frame(_WINDOW_UPDATE, 0, self._stream_id, self._stream_bytes_received.to_bytes(4))
        self._connection_bytes_received = 0
        self._stream_bytes_received = 0
        return out

    def _on_control(self, kind: int, flags: int, stream: int, payload: bytes) -> bytes:
        """Handle a frame other than HEADERS and DATA, and return the bytes to send in response.

        RST_STREAM and GOAWAY decide whether a failed write is indeterminate. `NotProcessedError` says that it was
        certainly not applied, so it needs the server's word, and no response may have begun (RFC 9113, 8.7):

        - RST_STREAM with the code REFUSED_STREAM. After any other reset, the call may have been applied.
        - GOAWAY that names an earlier stream as the last one processed. If our call is stream 5, a GOAWAY with 3 fails
          it. After a GOAWAY with 5 the call goes on, but the connection gets no further call.
        """
        _check_control_frame(kind, stream, payload)
        if kind == _WINDOW_UPDATE:
            increment = int.from_bytes(payload) & _UINT31_MAX
            if not stream:
                self._connection_window += increment
            elif self._is_current_stream(stream):
                self._stream_window += increment
        elif kind == _PING and not flags & _ACK:
            ack = _frame(_PING, _ACK, 0, payload)
            # Only a bandwidth ping's acknowledgement is delayed (`_CALLS_PER_BANDWIDTH_PING`), and only one at a time.
            # A request that waits for a wider window needs the server's estimate at once.
            if payload != _BANDWIDTH_PING or self._delayed_ping_ack or self._unsent:
                return ack
            self._delayed_ping_ack = ack
        elif kind == _SETTINGS and not flags & _ACK:
            self._on_settings(payload)
            return _frame(_SETTINGS, _ACK, 0)
        elif kind == _RST_STREAM and self._is_current_stream(stream):
            code = int.from_bytes(payload)
            if code == _REFUSED_STREAM and not self.headers:
                raise NotProcessedError("stream refused")
            raise InterruptedCallError("stream reset")
        elif kind == _GOAWAY:
            self._closing = True
            last_processed_stream = int.from_bytes(payload[:4]) & _UINT31_MAX
            if self.status is None and not self.headers and self._stream_id > last_processed_stream:
                raise NotProcessedError("the server is closing the connection")
        return b""

    def _on_settings(self, payload: bytes) -> None:
        if len(payload) % _SETTING.size:
            raise MalformedError("a frame of the wrong length")
        for name, value in _SETTING.iter_unpack(payload):
            if name == _INITIAL_WINDOW_SIZE:
                self._stream_window += value - self._initial_window
                self._initial_window = value
            elif name == _MAX_CONCURRENT_STREAMS:
                self.max_streams = value
            elif name == _MAX_FRAME_SIZE:
                if not _DEFAULT_FRAME_BYTES <= value < 2**24:
                    raise MalformedError("an impossible frame size")
                self._max_frame_bytes = value
        self.ready = True


def _check_control_frame(kind: int, stream: int, payload: bytes) -> None:
    if len(payload) != _FIXED_LENGTHS.get(kind, len(payload)) or (kind == _GOAWAY and len(payload) < 8):
        raise MalformedError("a frame of the wrong length")
    if kind in (_PUSH_PROMISE, _CONTINUATION) or (stream and kind in (_SETTINGS, _PING, _GOAWAY)):
        raise MalformedError("a frame out of place")
