"""Generates the values that a run writes, of exactly the requested length. Each write needs a value, so they are cheap:
per KB, random text costs some 3 µs with its digest, JSON some 10 µs, and a constant nothing."""

from __future__ import annotations

import random
from binascii import b2a_base64
from collections.abc import Callable

from confman_tui.settings.payload_kinds import PayloadKind

_RANDOM = random.Random()
"""A generator of its own, so that seeding the global one can't make two workers write the same values."""
_ZONES = "abc"
_MIN_JSON_BYTES = 96
"""Shorter values are random text: JSON of that length would have no room for the part that makes each value unique."""
_JSON_CHECKSUM_START = '],"checksum":"'
_JSON_END = '"}'

PayloadFactory = Callable[[bytes], bytes]
"""Makes an ASCII value from hex digits that are unique to one write."""


def payload_factory(kind: PayloadKind, size_bytes: int) -> PayloadFactory:
    """Return a function that makes values of this kind and length. Each value contains as many of the write's unique
    digits as fit: at the start of a JSON value, or at the end of random text. Where JSON would not fit, the value is
    random text."""
    if kind is PayloadKind.SAME:
        value = _random_text(size_bytes)
        return lambda digits: value
    if kind is PayloadKind.JSON and size_bytes >= _MIN_JSON_BYTES:
        return lambda digits: _config_json(digits, size_bytes)

    def make(digits: bytes) -> bytes:
        ending = digits[-size_bytes:] if size_bytes else b""
        return _random_text(size_bytes - len(ending)) + ending

    return make


def _random_text(size: int) -> bytes:
    count = size * 3 // 4 + 1
    return b2a_base64(_RANDOM.getrandbits(8 * count).to_bytes(count, "little"), newline=False)[:size]


def _config_json(digits: bytes, size: int) -> bytes:
    """Return a JSON object like a service's configuration. It is valid, in case a server parses it."""
    parts = [f'{{"revision":"{digits.decode()}","backends":[']
    left = size - len(parts[0]) - len(_JSON_CHECKSUM_START) - len(_JSON_END)
    while True:
        record = _random_backend_json()
        if len(record) + 1 > left:
            break
        parts.append(record if len(parts) == 1 else f",{record}")
        left -= len(parts[-1])
    return "".join((*parts, _JSON_CHECKSUM_START, _random_text(left).decode(), _JSON_END)).encode()


def _random_backend_json() -> str:
    bits = _RANDOM.getrandbits(112)
    return (
        f'{{"host":"10.{bits & 255}.{bits >> 8 & 255}.{bits >> 16 & 255}","port":{8000 + (bits >> 24 & 1023)},'
        f'"zone":"eu-west-1{_ZONES[(bits >> 34 & 255) % 3]}","weight":{bits >> 42 & 127},'
        f'"timeout_ms":{1 + (bits >> 49 & 63)}00,"enabled":{"true" if bits >> 55 & 7 else "false"},'
        f'"token":"{bits >> 58:014x}"}}'
    )
