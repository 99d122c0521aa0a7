"""Encodes, checks and decodes base64 values in JSON."""

from base64 import b64decode, b64encode
from typing import Final

from confman_tui.systems.interface import KnownValue

_PADDING: Final = ord("=")


class EncodedValue:
    """Finds a known value in a response by comparing base64 bytes, at a tenth of the cost of decoding."""

    __slots__ = ("_encoded_prefix", "_padding_and_quote", "_unpadded_length")

    def __init__(self, known: KnownValue, compared: int) -> None:
        """Prepare to check the value's length and at most its first ``compared`` characters."""
        size = min(known.size, compared)
        # the base64 of a beginning is the beginning of the base64, if three divides its length
        first = known.first(size if size == known.size else size - size % 3)
        self._encoded_prefix = b64encode(first.encode())
        self._padding_and_quote = b"=" * (-known.size % 3) + b'"'
        self._unpadded_length = (known.size * 4 + 2) // 3

    def is_behind(self, body: bytes, name: bytes, start: int) -> bool:
        """Return whether the expected value comes right after the first JSON field ``name`` in ``body[start:]``."""
        at = body.find(name, start) + len(name)
        end = at + self._unpadded_length
        return (
            body.startswith(self._encoded_prefix, at)
            and body.startswith(self._padding_and_quote, end)
            and body[end - 1] != _PADDING
        )


def text_of(encoded: object) -> str:
    """Decode a base64 string to text. Raises ValueError for anything else."""
    if not isinstance(encoded, str):
        raise ValueError("no base64")
    return b64decode(encoded, validate=True).decode("utf-8", "replace")


def base64_of(text: str) -> str:
    return b64encode(text.encode("utf-8", "surrogatepass")).decode()
