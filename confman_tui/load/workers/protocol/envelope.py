"""Decodes Locust's messages between master and workers, and checks each field's bounds before it is used. A Locust
message is MessagePack: its kind, its data, and the sender's name. Any kind or data that this module does not define
raises `InvalidMessage`. This program's own `messages` travel inside, and are checked too."""

import re
from typing import Annotated, Any, Literal, NotRequired, TypedDict

import msgspec
from locust.rpc import Message
from msgspec import Meta

from confman_tui.load.metrics.second_counts import Text
from confman_tui.load.workers.protocol import messages
from confman_tui.load.workers.protocol.messages import MessageKind
from confman_tui.measurement.plan import LOCUST_ROWS
from confman_tui.settings.values import MAX_USERS

MAX_WORKER_MESSAGE_BYTES = 1 << 20
"""libzmq drops a connection that sends a longer message."""
MAX_MASTER_MESSAGE_BYTES = 32 << 20
"""The size limit of a message from the master; a plan with 100,000 keys takes 5 MB."""
_MAX_NAME_LENGTH = 255
_MAX_REQUESTS_PER_REPORT = 2_000_000

_Name = Annotated[str, Meta(max_length=300)]
_NumberOfUsers = Annotated[int, Meta(ge=0, le=MAX_USERS)]
_UsersByClass = Annotated[dict[Annotated[str, Meta(max_length=40)], _NumberOfUsers], Meta(max_length=8)]
_RequestCount = Annotated[int, Meta(ge=0, le=_MAX_REQUESTS_PER_REPORT)]
_Milliseconds = Annotated[float, Meta(ge=0, le=1e8)]
_TotalMilliseconds = Annotated[float, Meta(ge=0, le=1e14)]
_Timestamp = Annotated[float, Meta(ge=0, le=1e11)]
_Latencies = Annotated[dict[Annotated[int, Meta(ge=0, le=10**8)], _RequestCount], Meta(max_length=4_000)]
_RequestsBySecond = Annotated[dict[Annotated[int, Meta(ge=0, le=10**11)], _RequestCount], Meta(max_length=4_000)]
_TYPE_PATTERN, _NAME_PATTERN = ("|".join(map(re.escape, column)) for column in zip(*LOCUST_ROWS.values(), strict=True))
_RowType = Annotated[str, Meta(pattern=rf"\A({_TYPE_PATTERN}|)\Z")]
_RowName = Annotated[str, Meta(pattern=rf"\A({_NAME_PATTERN}|Aggregated)\Z")]


class InvalidMessage(Exception):
    """Not a valid message. The text says why, and is safe to show."""


class Hello(TypedDict):
    """A worker's first message, with which it asks to join."""

    version: Annotated[str, Meta(max_length=40)]
    protocol: Annotated[int, Meta(ge=0, le=10**6)]
    name: NotRequired[_Name]
    ticket: NotRequired[Annotated[str, Meta(max_length=64)]]


class _Heartbeat(TypedDict):
    state: Literal["ready", "spawning", "running"]
    current_cpu_usage: Annotated[float, Meta(ge=0, le=1e6)]
    current_memory_usage: Annotated[int, Meta(ge=0, le=2**60)]


class StatsEntry(TypedDict):
    """One row of Locust's statistics, as its workers report it (`locust.stats.StatsEntryDict`)."""

    name: _RowName
    method: _RowType
    last_request_timestamp: _Timestamp | None
    start_time: _Timestamp
    num_requests: _RequestCount
    num_none_requests: _RequestCount
    num_failures: _RequestCount
    total_response_time: _TotalMilliseconds
    max_response_time: _Milliseconds
    min_response_time: _Milliseconds | None
    total_content_length: Annotated[int, Meta(ge=0, le=2**60)]
    response_times: _Latencies
    num_reqs_per_sec: _RequestsBySecond
    num_fail_per_sec: _RequestsBySecond


class _StatsError(TypedDict):
    name: _RowName
    method: _RowType
    error: Text
    occurrences: _RequestCount
    first_seen: NotRequired[_Timestamp | None]
    last_seen: NotRequired[_Timestamp | None]


class Stats(TypedDict):
    """Locust's statistics since the last report."""

    stats: Annotated[list[StatsEntry], Meta(max_length=len(LOCUST_ROWS))]
    stats_total: StatsEntry
    errors: Annotated[dict[Annotated[str, Meta(max_length=64)], _StatsError], Meta(max_length=128 * len(LOCUST_ROWS))]
    user_classes_count: _UsersByClass
    user_count: _NumberOfUsers


class _Spawned(TypedDict):
    user_classes_count: _UsersByClass
    user_count: _NumberOfUsers


class _Exception(TypedDict):
    msg: Annotated[str, Meta(max_length=100_000)]
    traceback: Annotated[str, Meta(max_length=200_000)]


class _JoinAck(TypedDict):
    index: Annotated[int, Meta(ge=0)]


class _Spawn(TypedDict):
    timestamp: _Timestamp
    user_classes_count: _UsersByClass
    host: Annotated[str, Meta(max_length=100)] | None
    stop_timeout: Annotated[float, Meta(ge=0, le=1e5)] | None
    parsed_options: Annotated[dict[str, str], Meta(max_length=0)]


class _UserCount(TypedDict):
    user_count: _NumberOfUsers


_WORKER_MESSAGE_TYPES: dict[str, Any] = {
    MessageKind.HELLO: Hello,
    MessageKind.MESSAGE: bytes,
    "client_ready": Annotated[str, Meta(max_length=40)],
    "client_stopped": None,
    "heartbeat": _Heartbeat,
    "stats": Stats,
    "spawning": None,
    "spawning_complete": _Spawned,
    "exception": _Exception,
    "quit": None,
}
"""The kinds that our workers send. Locust's ``logs`` and ``locustfile`` (a request for a file) are not allowed."""
_MASTER_MESSAGE_TYPES: dict[str, Any] = {
    MessageKind.REFUSED: Annotated[str, Meta(max_length=300)],
    MessageKind.WAIT: Annotated[str, Meta(max_length=300)] | None,
    MessageKind.MESSAGE: bytes,
    "ack": _JoinAck | None,
    "spawn": _Spawn,
    "spawning_complete": _UserCount,
    "stop": None,
    "heartbeat": None,
    "quit": None,
}

_decode_envelope = msgspec.msgpack.Decoder(
    tuple[Annotated[str, Meta(max_length=40)], msgspec.Raw, Annotated[str, Meta(max_length=_MAX_NAME_LENGTH)]]
).decode
_worker_decoders = {kind: msgspec.msgpack.Decoder(data).decode for kind, data in _WORKER_MESSAGE_TYPES.items()}
_master_decoders = {kind: msgspec.msgpack.Decoder(data).decode for kind, data in _MASTER_MESSAGE_TYPES.items()}


def connection_id(address: bytes) -> str | None:
    """Return the name of a worker's connection, or None if it does not have the form that Locust uses."""
    try:
        name = address.decode()
    except UnicodeDecodeError:
        return None
    return name if name and name.isprintable() and len(name) <= _MAX_NAME_LENGTH else None


def decode_from_worker(client_id: str, data: bytes) -> Message:
    """Decode a worker's message, with ``client_id`` in place of the sender it claims. Raises InvalidMessage."""
    return _decode_message(data, _worker_decoders, messages.decode_from_worker, client_id)


def decode_from_master(data: bytes) -> Message:
    return _decode_message(data, _master_decoders, messages.decode_from_master, None)


def _decode_message(
    data: bytes, decoders_by_kind: dict[str, Any], decode_custom_message: Any, sender: str | None
) -> Message:
    what = "it is not a message"
    try:
        kind, raw, receiver = _decode_envelope(data)
        decode = decoders_by_kind.get(kind)
        if decode is None:
            raise InvalidMessage("it is of no known kind")
        what = f"'{kind}' is malformed"
        content = decode(raw)
        if kind == MessageKind.MESSAGE:
            content = decode_custom_message(content)
    except (ValueError, TypeError, RecursionError, OverflowError) as error:
        raise InvalidMessage(f"{what}: {messages.sanitize_text(str(error), 120)}") from None
    return Message(kind, content, receiver if sender is None else sender)  # type: ignore[no-untyped-call]
