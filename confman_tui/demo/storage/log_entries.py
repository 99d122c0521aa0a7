"""Encodes the entries of the Raft log, which are the store's commands, for the journal and for other nodes.

They are MessagePack with fixed types. PySyncObj would pickle them, and a pickle planted in a node's folder can run any
code. This module replaces its `pickle` (`pysyncobj_hacks.install_storage`) and accepts only these commands.
"""

from typing import Any

import msgspec


class _PutNamespace(msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True, tag="put_namespace"):
    path: str
    description: str | None
    owner: str
    timestamp: str


class _DeleteNamespace(
    msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True, tag="delete_namespace"
):
    path: str


class _PutEntry(msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True, tag="put_entry"):
    namespace: str
    key: str
    value: str
    value_type: str
    timestamp: str
    updated_by: str


class _DeleteEntry(msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True, tag="delete_entry"):
    namespace: str
    key: str


_decode = msgspec.msgpack.Decoder(_PutNamespace | _DeleteNamespace | _PutEntry | _DeleteEntry).decode
_encode = msgspec.msgpack.Encoder().encode
_astuple = msgspec.structs.astuple

_APPLY_METHOD_ID = 0
"""PySyncObj's number for the only replicated method, `Store.apply`."""
REGULAR, NO_OP = 0, 1
"""An entry's first byte, as PySyncObj numbers it: a call of `Store.apply`, or a new leader's empty entry."""
_NO_OP_ENTRY = bytes([NO_OP])
_REGULAR_PREFIX = bytes([REGULAR])


def encode_msgpack(data: Any) -> bytes:
    """Encode plain data as MessagePack. A lone surrogate, valid in JSON but not in UTF-8, becomes ``?``."""
    try:
        return _encode(data)
    except UnicodeEncodeError:
        return _encode(_replace_lone_surrogates(data))


def _replace_lone_surrogates(data: Any) -> Any:
    if isinstance(data, str):
        return data.encode("utf-8", "replace").decode()
    if isinstance(data, (tuple, list)):
        return [_replace_lone_surrogates(item) for item in data]
    return data


def dumps(call: tuple[int, tuple[Any, ...]]) -> bytes:
    """Encode a call of `Store.apply`, given in PySyncObj's form: method number and arguments."""
    number, arguments = call
    if number != _APPLY_METHOD_ID:
        raise ValueError(f"method {number} is not a command of the store")
    return encode_msgpack(arguments)


def loads(data: bytes) -> tuple[int, tuple[Any, ...]]:
    """Decode the output of `dumps` to (method number, arguments). Raises msgspec.DecodeError for anything else."""
    command = _decode(data)
    return _APPLY_METHOD_ID, (command.__struct_config__.tag, *_astuple(command))


def check(command: bytes) -> None:
    """Raise ValueError unless this is a valid log entry: a command of the store, or the empty entry of a new leader."""
    if command == _NO_OP_ENTRY:
        return
    if command[:1] != _REGULAR_PREFIX:
        raise ValueError("it is of a kind that this program does not write")
    try:
        _decode(memoryview(command)[1:])
    except (msgspec.DecodeError, RecursionError, UnicodeDecodeError) as error:
        raise ValueError(f"it is not a command of the store ({error})") from None
