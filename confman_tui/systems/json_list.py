"""Parses a JSON list incrementally, so that a listing of 100 MB is never in memory as a whole."""

import codecs
import json
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Final

from confman_tui.core.nesting import NestedTooDeeplyError
from confman_tui.systems.interface import HttpRequest

ITEM_CHARACTERS: Final = 1024 * 1024
"""The max length of one item. Listed values are under 64 KB, and JSON escaping makes them at most 6 times longer."""
_WHITESPACE = " \t\r\n"
_NUMBER_CHARS = "0123456789.eE+-"
"""Characters that may continue a number: ``0.`` would be parsed as 0, but may become 0.5 with the next bytes."""


class ListParser:
    def __init__(self, *, part: bool = False) -> None:
        """Create a parser. With ``part``, the list is inside a larger document, and what follows it is ignored."""
        self._is_embedded = part
        self._utf8_decoder = codecs.getincrementaldecoder("utf-8")()
        self._decode_item = json.JSONDecoder().raw_decode
        self._unparsed_text = ""
        self._list_started = False
        self._list_ended = False
        self._expects_item = True
        self._has_items = False

    def feed(self, data: bytes) -> Iterator[Any]:
        """Yield the items that these bytes complete. Raise ValueError if they are not a JSON list.

        The bytes may end anywhere. ``[{"a": 1}, {"b`` yields the first item, and keeps ``{"b`` for the next call. This
        loop reads only the list's own brackets and commas, and leaves each item to `json`.
        """
        self._unparsed_text += self._utf8_decoder.decode(data)
        place = 0
        text = self._unparsed_text
        while True:
            while place < len(text) and text[place] in _WHITESPACE:
                place += 1
            if place == len(text):
                break
            letter = text[place]
            if self._list_ended and self._is_embedded:
                place = len(text)
            elif self._list_ended or (not self._list_started and letter != "["):
                raise ValueError("no list")
            elif not self._list_started:
                self._list_started = True
                place += 1
            elif letter == "]" and not (self._expects_item and self._has_items):
                self._list_ended = True  # after an item or in an empty list, but not after a comma as in "[1,]"
                place += 1
            elif not self._expects_item:
                if letter != ",":
                    raise ValueError("no comma between two items")
                self._expects_item = True
                place += 1
            else:
                if (complete := self._complete_item(text, place)) is None:
                    break
                item, after = complete
                place, self._expects_item, self._has_items = after, False, True
                yield item
        self._unparsed_text = text[place:]

    def _complete_item(self, text: str, place: int) -> tuple[Any, int] | None:
        """Return the item that starts at ``place`` and the place after it; None if more bytes are needed."""
        try:
            item, after = self._decode_item(text, place)
        except json.JSONDecodeError:
            if len(text) - place > ITEM_CHARACTERS:
                raise
            return None
        except RecursionError:
            raise NestedTooDeeplyError from None
        if after - place > ITEM_CHARACTERS:
            raise ValueError("an item is larger than 1 MB, the limit")
        # A number may continue in the next bytes, unlike an item that ends with a bracket or a quote.
        may_continue = not isinstance(item, (dict, list, str)) and not text[after:].strip(_NUMBER_CHARS)
        return None if may_continue else (item, after)

    def close(self) -> None:
        """Raise ValueError if the input has ended before the list did."""
        self._utf8_decoder.decode(b"", final=True)
        if not self._list_ended:
            raise ValueError("the list is cut short")


class JsonListing[T]:
    """Requests the JSON list at ``path`` and parses it in chunks. Skips items that ``convert_item`` turns into None."""

    def __init__(self, path: str, convert_item: Callable[[Any], T | None]) -> None:
        self.request: HttpRequest | None = HttpRequest("GET", path)
        self._convert_item = convert_item
        self._parser = ListParser()

    def feed(self, data: bytes) -> Iterator[T]:
        return (made for item in self._parser.feed(data) if (made := self._convert_item(item)) is not None)

    def end(self) -> Sequence[T]:
        """Finish the listing and return no further items. Raise ValueError if the list is incomplete."""
        self.request = None
        self._parser.close()
        return ()
