"""The secrets that this process knows, and how they are kept out of what it shows and saves.

A *suspect* is a value that may be a secret only because of an inherited variable's name. ``SERVICE_TOKEN`` holds a
credential, but ``SONAR_PROJECT_KEY`` holds the name of the working folder, and nothing tells them apart. So a suspect
is hidden where another program's text enters this one, and never in this program's own labels, endpoints and paths.

A secret that is a plain word or number, such as the password ``failed``, must not change a result either.

    function            for                                            hides suspects   hides plain words
    `hide`              other programs' text, and the user's commands  yes              yes
    `hide_in_message`   an error message that code still classifies    yes              no
    `hide_in_own_text`  a label, an endpoint or a path                 no               yes
    `hide_in_output`    everything, where it leaves the program        no               no

Hide a text before cutting it to length. `confman_tui.core.text.secret_forms` finds the secrets."""

import html
import json
import re
from collections.abc import Iterable
from typing import SupportsIndex
from urllib.parse import quote

HIDDEN = "(hidden)"
_MIN_CHARS_WITHIN_WORDS = 6
"""A shorter secret is hidden only where it is a word of its own."""
_MIN_DISTINCT_CHARS = 8
_MAY_BE_OUR_TEXT = re.compile(r"[A-Za-z_ ]{1,15}|[\d.:,+eE -]{1,20}|confman[-_]tui|confman_dev_\w+")
"""A word, a number, or one of the demo cluster's public keys, such as ``password``, ``12345678`` or
``confman_dev_abc123``: a result may contain these by chance."""


class Secret(str):
    """Text whose ``repr`` hides it, so that tracebacks, test reports and debuggers don't show it. ``str`` and
    formatting give the text itself. msgspec encodes it only with `encode_secret`, so it can't slip into a file."""

    __slots__ = ()

    def __repr__(self) -> str:
        return HIDDEN if self else "''"

    def __getitem__(self, index: SupportsIndex | slice) -> Secret:
        """Return a part that is hidden too: Rich prints the beginning of a long text."""
        return Secret(super().__getitem__(index))


NO_SECRET = Secret()


def encode_secret(value: object) -> str:
    """Convert a secret for a message to another process, as msgspec's ``enc_hook``."""
    if not isinstance(value, Secret):
        raise TypeError(f"a message can't contain {type(value).__name__}")
    return str(value)


def decode_secret(kind: type, value: object) -> Secret:
    """Restore a secret from such a message, as msgspec's ``dec_hook``."""
    if kind is not Secret or not isinstance(value, str):
        raise TypeError(f"expected {kind.__name__}, got {type(value).__name__}")
    return Secret(value)


class _KnownSecrets:
    """Never changed, so that any thread can use one while another replaces it."""

    def __init__(self, values: frozenset[str] = frozenset()) -> None:
        self.values = values
        spellings = {spelling for value in values for spelling in _spellings_of(value)}
        longest_first = sorted(spellings, key=len, reverse=True)
        self.long = [text for text in longest_first if len(text) >= _MIN_CHARS_WITHIN_WORDS]
        self.distinct = [
            text for text in self.long if len(text) >= _MIN_DISTINCT_CHARS and not _MAY_BE_OUR_TEXT.fullmatch(text)
        ]
        short = "|".join(re.escape(text) for text in longest_first if len(text) < _MIN_CHARS_WITHIN_WORDS)
        self.short = re.compile(rf"(?<![^\W_])(?:{short})(?![^\W_])") if short else None

    def with_values(self, values: Iterable[str | None]) -> _KnownSecrets:
        new = {str(value) for value in values if value} - self.values
        return _KnownSecrets(self.values | new) if new else self

    def replace_all(self, text: str, replacement: str) -> str:
        for secret in self.long:
            text = text.replace(secret, replacement)
        return text if self.short is None else self.short.sub(replacement, text)

    def replace_distinct(self, text: str) -> str:
        for secret in self.distinct:
            text = text.replace(secret, HIDDEN)
        return text


def _spellings_of(value: str) -> set[str]:
    """Return a secret as it is, and as JSON, Python, HTML and URLs write it."""
    quoted = (json.dumps(value), json.dumps(value, ensure_ascii=False), repr(value))
    in_url = quote(value, safe="", errors="replace")
    return {value, *(text[1:-1] for text in quoted), html.escape(value), in_url}


_known = _KnownSecrets()
_known_or_suspect = _KnownSecrets()


def remember(values: Iterable[str | None]) -> None:
    """Hide these secrets everywhere from now on, even those that were only suspects."""
    global _known
    _known = _known.with_values(values)
    remember_suspects(_known.values)


def remember_suspects(values: Iterable[str]) -> None:
    """Hide these values in other programs' text and in commands from now on."""
    global _known_or_suspect
    _known_or_suspect = _known_or_suspect.with_values(values)


def known_secrets() -> tuple[Secret, ...]:
    """Return what `hide` replaces, for a process that reads other programs' text."""
    return tuple(map(Secret, _known_or_suspect.values))


def hide(text: str, replacement: str = HIDDEN) -> str:
    """Replace every secret and suspect in a text that this program did not write."""
    return _known_or_suspect.replace_all(text, replacement)


def hide_in_message(text: str) -> str:
    """Replace the secrets and suspects in an error message, except plain words: with the password ``leader``, a
    server's "no leader" must keep its meaning."""
    return _known_or_suspect.replace_distinct(text)


def hide_in_own_text(text: str, replacement: str = HIDDEN) -> str:
    """Replace every secret, but no suspect, in a label, an endpoint or a path."""
    return _known.replace_all(text, replacement)


def hide_in_output(text: str) -> str:
    """Replace the secrets, except those that may also be a word, number or field of this program's own."""
    return _known.replace_distinct(text)
