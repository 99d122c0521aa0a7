"""Reduces the body of an error response to the server's message, without secrets or stored values.

It is the same for every system, because a proxy may have written the body. Values are kept out in three ways:

1. Of a JSON body, only the fields that hold a message are read.
2. Whatever repeats a value of the request is replaced, also if it is shortened, escaped, or in base64.
3. A server may also quote an earlier value, which is not known here. So whatever is called a value or looks like one
   of this program's is replaced too: random text, or the JSON of ``--payload-kind json``.

Example: ``{"error": "can't store q3Zr8/kX0aPw at key-00a1b2c3d4e5", "id": 7}`` gives ``can't store (value) at (key)``.
"""

import contextlib
import json
import re
from base64 import b64decode, b64encode
from collections.abc import Iterator
from itertools import groupby
from urllib.parse import parse_qsl

from confman_tui.core.nesting import parse_json
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import printable

MAX_MESSAGE_CHARS = 600
"""Longer than a kept reply, so that the main process can hide the secrets that a worker does not know, and then cut."""
_MAX_REPLY_BYTES = 16_384
_MAX_REQUEST_BYTES = 4096
_MAX_SENT_VALUES = 16
_MIN_ECHO_CHARS = 12
"""A message and a value may share a shorter text by chance."""
_VALUE = "(value)"

_MESSAGE_FIELD = re.compile(r"(?i)title|details?|err(ors?)?|.*(message|msg|description)s?|reason|cause|what")
"""The names of JSON fields that hold a message, such as ``errors``, ``detail`` or ``errorMessage``."""
_DATA_FIELD = re.compile(r"(?i)v$|.*(val|data|body|payload|content|current|actual|stored|prev|old|request)")
"""The names of fields and parameters that may hold a stored value, such as ``v``, ``value`` or ``prev_kv``."""
_FIELDS_WITHOUT_VALUE = ("key", "type", "op", "verb", "method", "target", "result")
_JSON_STRING = re.compile(r'(?:"([^"\\]*+)"\s*:\s*)?"((?:[^"\\]++|\\.)*+)"?(\s*:)?')
"""A string that may be cut off, with its field's name before it, or with a colon after it if it is a name itself.
Examples: ``"value": "blue"``, and ``"value": "bl`` at the end of the text."""
_OWN_KEY = re.compile(r"(?:bench-[\w/-]{1,80}/)?key-[0-9a-f]{12}")
"""Such as ``bench-small-001/key-00a1b2c3d4e5``."""
_LONG_ENCODED_TEXT = re.compile(r"[A-Za-z0-9+/%\\]{80,}=*")
_ENCODED_TEXT = re.compile(r"(?:[A-Za-z0-9+/%]|\\+[u/]){8,}(?:=+(?![\w(]))?")
"""What may be base64, also with the escapes of a URL or of JSON, such as ``q3Zr8/kX0aPw``."""
_WORD_OR_NUMBER = re.compile(r"[A-Z]?[a-z]+|[A-Z]+|\d+")
_ID_OR_PATH = re.compile(r"[0-9a-f]{,16}|[0-9A-Z]{,16}|[a-z0-9]*/[a-z0-9/]*")
"""Texts that look random but are no values, such as the member ID ``8e9e05c52164694d`` or ``/v1/node/leader``."""
_OWN_JSON_OR_BYTE_LIST = re.compile(r'\{\\*"revision\\*": ?\\*"(?:.*\}(?![,\]])|.*)|\[(?:\d{1,3},? ?){8,}+\]?')
"""A value of --payload-kind json, such as ``{"revision":"00a1b2c3d4e5","backends":[]}``, or a value printed as bytes,
such as ``[113 51 90 114 56 47 107 88]``."""
_NAMED_VALUE = re.compile(
    r"""(?i)(value\\?["']?(?: is| was)? ?[:=]? ?)(?:"(?:[^"\\]|\\.)*"?|(?<!\w)'[^']*'?|(?<==)\S+)"""
)
"""A text that the message calls a value, as in ``has the value "blue"`` or ``value=blue``."""


def reply_text(body: bytes, sent_path: str = "", sent_body: bytes | None = None) -> str:
    """Return the message of an error response as one line; the other arguments describe its request."""
    text = hide(_message_in(body[:_MAX_REPLY_BYTES].decode("utf-8", "replace")))
    if not text:
        return ""
    text = _LONG_ENCODED_TEXT.sub(_VALUE, _OWN_KEY.sub("(key)", text))
    is_cut = len(text) > MAX_MESSAGE_CHARS
    text = _OWN_JSON_OR_BYTE_LIST.sub(_VALUE, text[:MAX_MESSAGE_CHARS])
    text = _without_echoes(text, _spellings_of_sent_values(sent_path, sent_body or b""))
    text = _NAMED_VALUE.sub(rf"\1{_VALUE}", text)
    text = _ENCODED_TEXT.sub(lambda found: _VALUE if _looks_random(found[0]) else found[0], text)
    if is_cut and not text.endswith(_VALUE):
        text = text[:-_MIN_ECHO_CHARS] + "…"  # the cut may have left too little of a value to recognize it
    line = printable(" ".join(text.split()))[:MAX_MESSAGE_CHARS]
    return line.encode("utf-8", "replace").decode()  # JSON may hold lone surrogates


def _message_in(body: str) -> str:
    """Return the messages of a JSON body or, if it has none, its plain fields. Return any other body unchanged."""
    try:
        document = parse_json(body)
        messages = dict.fromkeys(filter(None, _messages_of(document)))
    except ValueError:
        return body
    if messages or not isinstance(document, dict):
        return ": ".join(messages)
    return ", ".join(
        f"{name}: {field}"
        for name, field in document.items()
        if isinstance(field, str | int) and not _DATA_FIELD.match(name)
    )


def _messages_of(document: object) -> Iterator[str]:
    if isinstance(document, str):
        yield document
    elif isinstance(document, list):
        for item in document:
            yield from _messages_of(item)
    elif isinstance(document, dict):
        for name, field in document.items():
            if _MESSAGE_FIELD.fullmatch(name):
                yield from _messages_of(field)


def _sent_values(path: str, body: bytes) -> list[str]:
    """Return the texts of a request that may be values: its body, the strings in it, and its parameters."""
    text = body[:_MAX_REQUEST_BYTES].decode("utf-8", "replace")
    values = [text]
    if text.lstrip().startswith(("{", "[", '"')):
        for name, string, colon in _JSON_STRING.findall(text):
            if not colon and name.lower() not in _FIELDS_WITHOUT_VALUE:
                with contextlib.suppress(ValueError):
                    values.append(parse_json(f'"{string}"'))
    for parameters in (path.partition("?")[2], text):
        if "=" in parameters[:80]:
            values += [value for name, value in parse_qsl(parameters) if _DATA_FIELD.match(name)]
    return values[:_MAX_SENT_VALUES]


def _spellings_of_sent_values(path: str, body: bytes) -> list[str]:
    """Return each value as it is, escaped, and into and out of base64."""
    spellings = []
    for value in _sent_values(path, body):
        spellings += [value, json.dumps(value)[1:-1], b64encode(value.encode("utf-8", "replace")).decode()]
        with contextlib.suppress(ValueError):
            decoded = b64decode(value[: len(value) // 4 * 4], validate=True).decode()
            spellings += [decoded, json.dumps(decoded)[1:-1]]
    return list(dict.fromkeys(filter(str.strip, spellings)))


def _without_echoes(text: str, values: list[str]) -> str:
    """Replace each long part of a value, and the whole of a short value where it is a word of its own."""
    echoed: set[int] = set()
    all_values = "\0".join(values)
    for start in range(len(text) - _MIN_ECHO_CHARS + 1):
        if text[start : start + _MIN_ECHO_CHARS] in all_values:
            echoed.update(range(start, start + _MIN_ECHO_CHARS))
    for value in values:
        if value in text and len(value) < _MIN_ECHO_CHARS:
            for found in re.finditer(rf"(?<!\w){re.escape(value)}(?!\w)", text):
                echoed.update(range(*found.span()))
    if not echoed:
        return text
    return "".join(
        _VALUE if is_echo else "".join(text[index] for index in indexes)
        for is_echo, indexes in groupby(range(len(text)), echoed.__contains__)
    )


def _looks_random(text: str) -> bool:
    """Return whether capitals, small letters and digits alternate as in base64, about every second character. In a
    name such as ``NotLeaderException`` they do so far less often."""
    if _ID_OR_PATH.fullmatch(text):
        return False
    return len(text) < 3.5 * len(_WORD_OR_NUMBER.findall(text))
