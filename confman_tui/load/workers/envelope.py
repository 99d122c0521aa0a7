"""Decodes Locust's messages between master and workers, and checks each field's bounds before it is used.

A Locust message is MessagePack: its kind, its data, and the sender's name. This module defines the allowed kinds and
data; anything else raises `InvalidMessage`. This program's own `messages` travel inside, and are checked too.
"""

from __future__ import annotations

import re
from typing import Annotated, Any, Literal, NotRequired, TypedDict

import msgspec
from locust.rpc import Message
from msgspec import Meta

from confman_tui.load.run_model import LOCUST_ROWS
from confman_tui.load.second import Text
from confman_tui.load.workers import messages
from confman_tui.load.workers.messages import Kind
from confman_tui.settings.values import MAX_USERS

MOST_FROM_WORKER = 1 << 20
"""libzmq drops a connection that sends a longer message."""
MOST_FROM_MASTER = 32 << 20
"""A plan of a hundred thousand keys takes 5 MB."""
_LONGEST_NAME = 255
_MOST_ANSWERS = 2_000_000

_Name = Annotated[str, Meta(max_length=300)]
_Users = Annotated[int, Meta(ge=0, le=MAX_USERS)]
_UsersOfClass = Annotated[dict[Annotated[str, Meta(max_length=40)], _Users], Meta(max_length=8)]
_Counted = Annotated[int, Meta(ge=0, le=_MOST_ANSWERS)]
_Milliseconds = Annotated[float, Meta(ge=0, le=1e8)]
_Sum = Annotated[float, Meta(ge=0, le=1e14)]
_Moment = Annotated[float, Meta(ge=0, le=1e11)]
_Latencies = Annotated[dict[Annotated[int, Meta(ge=0, le=10**8)], _Counted], Meta(max_length=4_000)]
_PerSecond = Annotated[dict[Annotated[int, Meta(ge=0, le=10**11)], _Counted], Meta(max_length=4_000)]
_TYPES, _NAMES = ("|".join(map(re.escape, column)) for column in zip(*LOCUST_ROWS.values(), strict=True))
_RowType = Annotated[str, Meta(pattern=rf"\A({_TYPES}|)\Z")]
_RowName = Annotated[str, Meta(pattern=rf"\A({_NAMES}|Aggregated)\Z")]


class NoMessage(Exception):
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
    last_request_timestamp: _Moment | None
    start_time: _Moment
    num_requests: _Counted
    num_none_requests: _Counted
    num_failures: _Counted
    total_response_time: _Sum
    max_response_time: _Milliseconds
    min_response_time: _Milliseconds | None
    total_content_length: Annotated[int, Meta(ge=0, le=2**60)]
    response_times: _Latencies
    num_reqs_per_sec: _PerSecond
    num_fail_per_sec: _PerSecond


class _StatsError(TypedDict):
    name: _RowName
    method: _RowType
    error: Text
    occurrences: _Counted
    first_seen: NotRequired[_Moment | None]
    last_seen: NotRequired[_Moment | None]


class Stats(TypedDict):
    """Locust's statistics since the last report."""

    stats: Annotated[list[StatsEntry], Meta(max_length=len(LOCUST_ROWS))]
    stats_total: StatsEntry
    errors: Annotated[dict[Annotated[str, Meta(max_length=64)], _StatsError], Meta(max_length=128 * len(LOCUST_ROWS))]
    user_classes_count: _UsersOfClass
    user_count: _Users


class _Spawned(TypedDict):
    user_classes_count: _UsersOfClass
    user_count: _Users


class _Exception(TypedDict):
    msg: Annotated[str, Meta(max_length=100_000)]
    traceback: Annotated[str, Meta(max_length=200_000)]


class _Acknowledged(TypedDict):
    index: Annotated[int, Meta(ge=0)]


class _Spawn(TypedDict):
    timestamp: _Moment
    user_classes_count: _UsersOfClass
    host: Annotated[str, Meta(max_length=100)] | None
    stop_timeout: Annotated[float, Meta(ge=0, le=1e5)] | None
    parsed_options: Annotated[dict[str, str], Meta(max_length=0)]


class _UserCount(TypedDict):
    user_count: _Users


_FROM_WORKER: dict[str, Any] = {
    Kind.HELLO: Hello,
    Kind.MESSAGE: bytes,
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
_FROM_MASTER: dict[str, Any] = {
    Kind.REFUSED: Annotated[str, Meta(max_length=300)],
    Kind.WAIT: Annotated[str, Meta(max_length=300)] | None,
    Kind.MESSAGE: bytes,
    "ack": _Acknowledged | None,
    "spawn": _Spawn,
    "spawning_complete": _UserCount,
    "stop": None,
    "heartbeat": None,
    "quit": None,
}

_whole = msgspec.msgpack.Decoder(
    tuple[Annotated[str, Meta(max_length=40)], msgspec.Raw, Annotated[str, Meta(max_length=_LONGEST_NAME)]]
).decode
_from_worker = {kind: msgspec.msgpack.Decoder(data).decode for kind, data in _FROM_WORKER.items()}
_from_master = {kind: msgspec.msgpack.Decoder(data).decode for kind, data in _FROM_MASTER.items()}


def connection_id(address: bytes) -> str | None:
    """Return the name of a worker's connection, or None if it does not have the form that Locust uses."""
    try:
        name = address.decode()
    except UnicodeDecodeError:
        return None
    return name if name and name.isprintable() and len(name) <= _LONGEST_NAME else None


def from_worker(client_id: str, data: bytes) -> Message:
    """Decode a worker's message, with ``client_id`` in place of the sender it claims. Raises InvalidMessage."""
    return _message(data, _from_worker, messages.from_worker, client_id)


def from_master(data: bytes) -> Message:
    return _message(data, _from_master, messages.from_master, None)


def _message(data: bytes, kinds: dict[str, Any], ours: Any, sender: str | None) -> Message:
    what = "it is no message"
    try:
        kind, raw, receiver = _whole(data)
        decode = kinds.get(kind)
        if decode is None:
            raise NoMessage("it is of no known kind")
        what = f"'{kind}' is malformed"
        content = decode(raw)
        if kind == Kind.MESSAGE:
            content = ours(content)
            what = f"'{type(content).__name__}' is malformed"
    except (ValueError, TypeError, RecursionError, OverflowError) as error:
        raise NoMessage(f"{what}: {messages.plain(str(error), 120)}") from None
    return Message(kind, content, receiver if sender is None else sender)  # type: ignore[no-untyped-call]
