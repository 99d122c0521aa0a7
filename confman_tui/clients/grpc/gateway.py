"""Emulates etcd's JSON gateway in the client: turns JSON requests into gRPC calls, and results into JSON. No I/O."""

from collections.abc import Iterable
from typing import Final

from confman_tui.clients.grpc.codec import CODECS, complete_fields_size, to_json
from confman_tui.clients.grpc.errors import MalformedError
from confman_tui.clients.grpc.framing import MESSAGE_PREFIX, Channel, GrpcStatus, request_headers
from confman_tui.systems.builtin.etcd_messages import METADATA, METHODS, PACKAGE

_HTTP_STATUS: Final = {
    1: 499,
    3: 400,
    4: 504,
    5: 404,
    6: 409,
    7: 403,
    8: 429,
    9: 400,
    10: 409,
    11: 400,
    12: 501,
    14: 503,
    16: 401,
}
"""The HTTP status for each gRPC status code, as the gateway maps them. All other codes become 500."""


class Route:
    """The gRPC headers and message codecs for one combination of node, JSON gateway path and HTTP headers."""

    def __init__(self, secure: bool, authority: str, path: str, headers: Iterable[tuple[str, str]]) -> None:
        method = METHODS[path]
        metadata = [(METADATA[name.lower()], value) for name, value in headers if name.lower() in METADATA]
        self.headers = request_headers(secure, authority, f"/{PACKAGE}.{method.name}", metadata)
        self.streaming = method.streaming
        self.one_reply = method.streaming and method.messages == "Lease"
        """Whether the call is a streaming call that ends after its first response message."""
        self.is_range = method.messages == "Range"
        self.encode = CODECS[f"{method.messages}Request"].encode
        self.decode = CODECS[f"{method.messages}Response"].decode

    def response(self, channel: Channel) -> tuple[int, bytes]:
        """Return the HTTP status and body for a call that has ended, or raise MalformedError."""
        status = channel.status
        assert status is not None
        if status.http_status != 200:
            return status.http_status, b""
        if status.code and not (self.streaming and channel.body):
            return _HTTP_STATUS.get(status.code, 500), _error_json(status)
        if self.streaming:
            return 200, self.take_json_lines(channel)
        message = channel.take_message()
        if message is None or channel.body:
            raise MalformedError("not exactly one response message")
        return 200, to_json(self.decode(message))

    def take_json_lines(self, channel: Channel) -> bytes:
        """Return a streaming call's new messages and final error as JSON lines, or raise MalformedError."""
        lines = [b'{"result":%b}\n' % to_json(self.decode(message)) for message in iter(channel.take_message, None)]
        if channel.status is not None and channel.status.code:
            lines.append(b'{"error":%b}\n' % _error_json(channel.status))
        return b"".join(lines)


def _error_json(status: GrpcStatus) -> bytes:
    return to_json({"code": status.code, "message": status.message})


class RangeStreamTranslator:
    """Translates a range response as it arrives: one page of large values can have hundreds of megabytes."""

    def __init__(self, route: Route, channel: Channel) -> None:
        self._decode = route.decode
        self._compressed, self._remaining_bytes = MESSAGE_PREFIX.unpack_from(channel.body)
        del channel.body[: MESSAGE_PREFIX.size]
        self._unwritten_fields: dict[str, object] = {}
        self._kvs_list_started = False

    def next_part(self, channel: Channel) -> bytes:
        """Return the next part of the JSON body, or raise MalformedError.

        Each call translates the protobuf fields that have arrived completely. The parts add up to one JSON object:

            {"header":{...},"kvs":[{...},{...}    the first keys; the list is left open
            ,{...},{...}                          further keys
            ],"more":true,"count":"900"}          once the call has its status: the remaining fields

        The caller has already got the HTTP status 200. So if the call fails or the message is incomplete, only an
        exception can keep a partial list from passing for the whole list.
        """
        size = complete_fields_size(channel.body)
        self._remaining_bytes -= size
        fields = self._decode(bytes(channel.body[:size]))
        del channel.body[:size]
        items, part = fields.pop("kvs", None), b""
        self._unwritten_fields |= fields
        if items:
            if self._kvs_list_started:
                part = b"," + to_json(items)[1:-1]
            else:
                part = to_json({"header": self._unwritten_fields.pop("header", None), "kvs": items})[:-2]
            self._kvs_list_started = True
        if channel.status is None:
            return part
        if (
            channel.status.code
            or self._compressed
            or self._remaining_bytes
            or channel.body
            or not self._kvs_list_started
        ):
            raise MalformedError("a truncated message")
        return part + (b"]," if self._unwritten_fields else b"]") + to_json(self._unwritten_fields)[1:]
