"""Parsed style sheets, kept from one app of a test to the next.

Textual keeps them for as long as an app lives, and takes a third of the time in which an app comes up to parse them;
here hundreds come up in one process. What is parsed depends on the text and on the theme's variables alone.
"""

from typing import Any

from textual.css.stylesheet import Stylesheet


class _Kept(dict[tuple[Any, ...], Any]):
    """Rules by their source. A style sheet that gets other variables takes other ones, and these stay."""

    def clear(self) -> None:
        """Nothing: other apps use it."""


_kept: dict[frozenset[tuple[str, str]], _Kept] = {}
_init: Any = Stylesheet.__init__
_set_variables: Any = Stylesheet.set_variables


def _share(sheet: Any) -> None:
    sheet._parse_cache = _kept.setdefault(frozenset(sheet._variables.items()), _Kept())


def _shared_init(self: Any, *, variables: dict[str, str] | None = None) -> None:
    """In the place of `Stylesheet.__init__`."""
    _init(self, variables=variables)
    _share(self)


def _shared_set_variables(self: Any, variables: dict[str, str]) -> None:
    """In the place of `Stylesheet.set_variables`."""
    _set_variables(self, variables)
    _share(self)


Stylesheet.__init__ = _shared_init  # type: ignore[method-assign]
Stylesheet.set_variables = _shared_set_variables  # type: ignore[method-assign]
