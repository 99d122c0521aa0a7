"""Converts etcd's messages between protobuf and the gateway's JSON, faster than ``json_format``. No I/O."""

from binascii import a2b_base64
from collections.abc import Callable, Sequence
from typing import Any, Final

import msgspec
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from google.protobuf.message import DecodeError

from confman_tui.clients.grpc.errors import MalformedError
from confman_tui.systems.builtin.etcd_messages import ENUMS, MESSAGES

_Convert = Callable[[Any], Any]
_Field = descriptor_pb2.FieldDescriptorProto
_SCALARS: Final[dict[str, tuple[Any, _Convert, _Convert]]] = {
    "int64": (_Field.TYPE_INT64, int, str),
    "uint64": (_Field.TYPE_UINT64, int, str),
    "bool": (_Field.TYPE_BOOL, bool, bool),
    "string": (_Field.TYPE_STRING, str, str),
    "bytes": (_Field.TYPE_BYTES, a2b_base64, bytes),  # msgspec writes bytes as base64
}
"""For each scalar type's name: its protobuf field type and its conversions from and to JSON."""
_POOL: Final = descriptor_pool.DescriptorPool()
to_json: Final = msgspec.json.encode


class Codec:
    def __init__(self, message_name: str) -> None:
        # proto2 sends every field that was set: a comparison with revision 0 must not be left out
        file = descriptor_pb2.FileDescriptorProto(name=message_name, syntax="proto2")
        message = file.message_type.add(name=message_name)
        self._from_json: dict[str, _Convert] = {}
        to_values: dict[str, _Convert] = {}
        for number, key, declared in (row.split() for row in MESSAGES[message_name].split(",") if row):
            kind = declared.removesuffix("[]")
            field = message.field.add(name=key, number=int(number), label=_Field.LABEL_OPTIONAL)
            if kind in MESSAGES:
                field.type, field.type_name = _Field.TYPE_MESSAGE, f".{kind}"
                file.dependency[:] = {*file.dependency, kind}
                read: _Convert = CODECS[kind]._convert_from_json
                write: _Convert = CODECS[kind]._convert_to_json
            else:
                field.type, read, write = _SCALARS.get(kind) or _enum_type_and_converters(ENUMS[kind])
            if kind != declared:
                field.label, read, write = _Field.LABEL_REPEATED, _list_converter(read), _list_converter(write)
            self._from_json[key], to_values[key] = read, write
        descriptor = _POOL.AddSerializedFile(file.SerializeToString()).message_types_by_name[message_name]
        self._message_class = message_factory.GetMessageClass(descriptor)
        self._to_json = {field: (field.name, to_values[field.name]) for field in descriptor.fields}

    def encode(self, body: bytes) -> bytes:
        """Convert a JSON body to protobuf. An unknown field raises KeyError instead of being dropped."""
        return self._message_class(**self._convert_from_json(msgspec.json.decode(body))).SerializeToString()

    def decode(self, message: bytes) -> dict[str, Any]:
        """Decode a protobuf message into fields for `to_json`, or raise MalformedError."""
        try:
            return self._convert_to_json(self._message_class.FromString(message))
        except DecodeError, UnicodeError:
            raise MalformedError("a message that can't be decoded") from None

    def _convert_from_json(self, values: dict[str, Any]) -> dict[str, Any]:
        convert = self._from_json
        for key, value in values.items():
            values[key] = convert[key](value)
        return values

    def _convert_to_json(self, message: Any) -> dict[str, Any]:
        values, fields = {}, self._to_json
        for field, value in message.ListFields():
            key, convert = fields[field]
            values[key] = convert(value)
        return values


def _enum_type_and_converters(names: Sequence[str]) -> tuple[Any, _Convert, _Convert]:
    return (
        _Field.TYPE_INT32,
        lambda name: name if isinstance(name, int) else names.index(name),
        lambda number: names[number] if 0 <= number < len(names) else number,
    )


def _list_converter(convert: _Convert) -> _Convert:
    return lambda items: list(map(convert, items[:]))  # a slice of protobuf's list is faster than its iterator


CODECS: Final[dict[str, Codec]] = {}
for _name in MESSAGES:
    CODECS[_name] = Codec(_name)


def complete_fields_size(data: bytearray) -> int:
    """Return the length of the message's leading complete fields, which can be decoded without the rest."""
    end = 0
    try:
        while True:
            tag, at = _read_varint(data, end)
            if tag & 7 not in (0, 2):  # etcd has only integers and fields with a length
                raise MalformedError("a message that can't be decoded")
            value, at = _read_varint(data, at)
            at += value if tag & 7 == 2 else 0
            if at > len(data):
                return end
            end = at
    except IndexError:
        return end


def _read_varint(data: bytearray, at: int) -> tuple[int, int]:
    """Return the protobuf varint at offset ``at``, and the offset after it."""
    value = 0
    for place in range(10):
        value |= (data[at + place] & 127) << 7 * place
        if data[at + place] < 128:
            return value, at + place + 1
    raise MalformedError("a message that can't be decoded")
