"""Our framing against the h2 library as the server, and against arbitrary frames."""

import json
from base64 import b64encode
from contextlib import suppress

import h2.config
import h2.connection
import h2.events
import hpack
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.clients.grpc import framing
from confman_tui.clients.grpc.codec import CODECS, to_json
from confman_tui.clients.grpc.errors import (
    GrpcError,
    InterruptedCallError,
    MalformedError,
    NotProcessedError,
    TooLargeError,
)
from confman_tui.clients.grpc.framing import MESSAGE_PREFIX, Channel
from confman_tui.clients.grpc.gateway import RangeStreamTranslator, Route

HEADERS = [(":status", "200"), ("content-type", "application/grpc")]
OK = [("grpc-status", "0")]
TOKEN = "t" * 900
RANGE = Route(False, "node:2379", "/v3/kv/range", [("Authorization", TOKEN)])


def prefixed(message):
    return MESSAGE_PREFIX.pack(0, len(message)) + message


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3) + bytes((kind, flags)) + stream.to_bytes(4) + payload


def block(fields):
    return hpack.Encoder().encode([(*field, True) for field in fields])


class Pair:
    """A channel and an h2 server, which raises on any violation. Bytes reach the channel ``piece`` at a time."""

    def __init__(self, piece=2**20):
        self.channel, self.piece, self.events = Channel(2**20), piece, []
        self.server = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False))
        self.server.initiate_connection()
        self.pump(self.channel.preface())

    def pump(self, data=b""):
        while True:
            for event in self.server.receive_data(data):
                self.events.append(event)
                if isinstance(event, h2.events.DataReceived):
                    self.server.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            if not (sent := self.server.data_to_send()):
                return
            data = b"".join(self.channel.receive(sent[at : at + self.piece]) for at in range(0, len(sent), self.piece))

    def seen(self, kind):
        return [event for event in self.events if isinstance(event, kind)]

    def call(self, message=b""):
        self.events.clear()
        self.pump(self.channel.start(RANGE.headers, message))
        assert b"".join(event.data for event in self.seen(h2.events.DataReceived)) == prefixed(message)
        (ended,) = self.seen(h2.events.StreamEnded)
        return ended.stream_id

    def respond(self, stream, message=b"", padding=None):
        self.server.send_headers(stream, HEADERS)
        data = prefixed(message)
        for at in range(0, len(data), 16_000):
            self.server.send_data(stream, data[at : at + 16_000], pad_length=padding)
            self.pump()
        self.server.send_headers(stream, OK, end_stream=True)
        self.pump()


@settings(max_examples=25, deadline=None)
@given(
    st.lists(st.sampled_from([0, 1, 16_379, 16_380, 65_530, 65_531, 200_000]), min_size=1, max_size=4),
    st.integers(50, 40_000),
    st.none() | st.integers(0, 255),
)
def test_messages_of_any_size_arrive_in_both_directions(sizes, piece, padding):
    pair = Pair(piece)
    for size in sizes:
        message = (bytes(range(251)) * 800)[:size]
        pair.respond(pair.call(message), message, padding)
        assert (pair.channel.status.code, pair.channel.take_message()) == (0, message)
        headers = dict(pair.seen(h2.events.RequestReceived)[0].headers)
        assert (headers[b":path"], headers[b"token"]) == (b"/etcdserverpb.KV/Range", TOKEN.encode())


def test_receive_windows_are_replenished(monkeypatch):
    monkeypatch.setattr(framing, "RECEIVE_WINDOW", 70_000)
    pair = Pair()
    for size in (30_000, 500_000, 30_000):
        pair.respond(pair.call(), bytes(size))
        assert len(pair.channel.take_message()) == size


def test_an_error_in_continued_headers_becomes_the_gateways_error():
    pair = Pair(piece=7)
    fields = [*HEADERS, ("filler", "~" * 12_000), ("grpc-status", "14"), ("grpc-message", "no%20leader")]
    pair.server.send_headers(pair.call(), fields, end_stream=True)
    pair.pump()
    assert RANGE.response(pair.channel) == (503, b'{"code":14,"message":"no leader"}')
    assert pair.channel.reusable


def test_a_keepalive_ping_is_acknowledged_at_once_and_a_bandwidth_ping_later():
    pair, acknowledged = Pair(), 0
    pair.server.ping(bytes((2, 4, 16, 16, 9, 14, 7, 7)))
    pair.server.ping(bytes(8))
    pair.pump()
    assert [event.ping_data for event in pair.seen(h2.events.PingAckReceived)] == [bytes(8)]
    for _ in range(40):
        pair.respond(pair.call())
        acknowledged += len(pair.seen(h2.events.PingAckReceived))
    assert acknowledged == 1


def test_exhausted_stream_ids_end_the_connection(monkeypatch):
    monkeypatch.setattr(framing, "LAST_STREAM_ID", 3)
    pair = Pair()
    pair.respond(pair.call())
    pair.respond(pair.call())
    with pytest.raises(NotProcessedError):
        pair.call()


BEGIN, EMPTY, END = frame(1, 4, 1, block(HEADERS)), frame(0, 0, 1, prefixed(b"")), frame(1, 5, 1, block(OK))


def in_call(limit=1000):
    channel = Channel(limit)
    channel.receive(frame(4, 0, 0))
    channel.start(RANGE.headers, b"")
    return channel


def response_to(data):
    channel = in_call()
    channel.receive(data)
    return channel.status and RANGE.response(channel)


BROKEN = {
    "refused": (frame(3, 0, 1, (7).to_bytes(4)), NotProcessedError),
    "beyond GOAWAY": (frame(7, 0, 0, bytes(8)), NotProcessedError),
    "refused too late": (BEGIN + frame(3, 0, 1, (7).to_bytes(4)), InterruptedCallError),
    "reset": (frame(3, 0, 1, bytes(4)), InterruptedCallError),
    "closed": (b"", InterruptedCallError),
    "no trailers": (BEGIN + frame(0, 1, 1, prefixed(b"")), InterruptedCallError),
    "no status": (BEGIN + EMPTY + frame(1, 5, 1), InterruptedCallError),
    "no message": (BEGIN + END, MalformedError),
    "two messages": (BEGIN + EMPTY + EMPTY + END, MalformedError),
    "truncated": (BEGIN + frame(0, 0, 1, prefixed(b"ab")[:-1]) + END, MalformedError),
    "compressed": (BEGIN + frame(0, 0, 1, b"\1\0\0\0\0") + END, MalformedError),
    "other stream": (frame(1, 4, 3, block(HEADERS)), MalformedError),
    "large body": (BEGIN + frame(0, 0, 1, bytes(1001)), TooLargeError),
    "large headers": (frame(1, 0, 1) + frame(9, 0, 1, bytes(16_000)) * 3, TooLargeError),
    "endless frames": (frame(1, 0, 1) + frame(9, 0, 1) * 10_001, TooLargeError),
}


@pytest.mark.parametrize(("data", "error"), BROKEN.values(), ids=BROKEN)
def test_a_broken_call_is_no_success_and_unprocessed_only_if_the_server_says_so(data, error):
    with pytest.raises(GrpcError) as raised:
        response_to(data)
    assert raised.type is error


def test_a_call_within_goaway_finishes_and_is_the_last():
    channel = in_call()
    channel.receive(frame(7, 0, 0, (1).to_bytes(4) + bytes(4)) + BEGIN + EMPTY + END)
    assert RANGE.response(channel) == (200, b"{}")
    assert not channel.reusable


PAYLOADS = st.binary(max_size=12) | st.binary(max_size=20).map(prefixed) | st.just(block(HEADERS))
FRAMES = st.builds(frame, st.integers(0, 10), st.sampled_from([0, 1, 4, 5, 8, 44]), st.integers(0, 2), PAYLOADS)


@pytest.mark.heavy
@settings(max_examples=300, deadline=None)
@given(st.booleans(), st.lists(FRAMES | st.sampled_from([BEGIN, EMPTY, END]) | st.binary(max_size=9), max_size=6))
def test_arbitrary_frames_raise_only_grpc_errors_and_never_succeed_without_a_status(begun, frames):
    with suppress(GrpcError):
        response = response_to(BEGIN * begun + b"".join(frames))
        assert response is None or response[0] != 200 or END in frames


@given(st.sampled_from(list(CODECS)), st.binary(max_size=20))
def test_arbitrary_messages_are_json_or_malformed(name, message):
    with suppress(MalformedError):
        assert isinstance(json.loads(to_json(CODECS[name].decode(message))), dict)


@given(st.lists(st.binary(max_size=200), min_size=1, max_size=5), st.integers(1, 400))
def test_a_long_range_is_translated_piece_by_piece(values, piece):
    body = {"header": {"revision": "7"}, "kvs": [{"value": b64encode(one).decode()} for one in values], "more": True}
    data = prefixed(CODECS["RangeResponse"].encode(json.dumps(body).encode()))
    channel = in_call(limit=piece + 220)
    channel.receive(BEGIN + frame(0, 0, 1, data[:5]))
    translator, text = RangeStreamTranslator(RANGE, channel), b""
    for part in (*(frame(0, 0, 1, data[at : at + piece]) for at in range(5, len(data), piece)), END):
        channel.receive(part)
        text += translator.next_part(channel)
    assert json.loads(text) == body
