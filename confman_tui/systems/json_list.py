"""Parses a JSON list incrementally, so that a listing of 100 MB is never in memory as a whole."""

from __future__ import annotations

import codecs
import json
from collections.abc import Iterator
from typing import Any, Final

ITEM_CHARACTERS: Final = 1024 * 1024
"""The size limit of one item. Values of 64 KB and more are not listed, and a character takes at most six."""
_BLANK = " \t\r\n"
_OF_NUMBERS = "0123456789.eE+-"
"""``0.`` would be parsed as 0 and a rest, but may become 0.5 with the next bytes."""


class ListParser:
    """Takes bytes and returns the items that are complete."""

    def __init__(self, *, part: bool = False) -> None:
        """Create a parser. With ``part``, the list is inside a larger document, and what follows it is ignored."""
        self._part = part
        self._bytes = codecs.getincrementaldecoder("utf-8")()
        self._item = json.JSONDecoder().raw_decode
        self._text = ""
        self._begun = False
        self._ended = False
        self._separated = True
        self._any = False

    def feed(self, data: bytes) -> Iterator[Any]:
        """Yield the items that these bytes complete. Raise ValueError if they are not a JSON list."""
        self._text += self._bytes.decode(data)
        place = 0
        text = self._text
        while True:
            while place < len(text) and text[place] in _BLANK:
                place += 1
            if place == len(text):
                break
            letter = text[place]
            if self._ended and self._part:
                place = len(text)
            elif self._ended or (not self._begun and letter != "["):
                raise ValueError("no list")
            elif not self._begun:
                self._begun = True
                place += 1
            elif letter == "]" and not (self._separated and self._any):
                self._ended = True
                place += 1
            elif not self._separated:
                if letter != ",":
                    raise ValueError("no comma between two items")
                self._separated = True
                place += 1
            else:
                try:
                    item, after = self._item(text, place)
                except json.JSONDecodeError:
                    if len(text) - place > ITEM_CHARACTERS:
                        raise
                    break
                if after - place > ITEM_CHARACTERS:
                    raise ValueError("an item is larger than any key with its value in a list")
                # A number may continue in the next bytes, unlike an item that ends with a bracket or a quote.
                if not isinstance(item, (dict, list, str)) and not text[after:].strip(_OF_NUMBERS):
                    break
                place, self._separated, self._any = after, False, True
                yield item
        self._text = text[place:]

    def close(self) -> None:
        self._bytes.decode(b"", final=True)
        if not self._ended:
            raise ValueError("the list is cut short")
