"""Parsers of text settings: switches, choices, names, labels, secrets and key bindings."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal

from confman_tui.core.secret import Secret
from confman_tui.settings.values.input_text import describe_character, normalise_input, quote_input, with_suggestion
from confman_tui.settings.values.numbers import integer_parser

TRUE = ("1", "true", "yes", "on")
FALSE = ("0", "false", "no", "off")
OFF = "off"
"""The choice that disables an option. A settings file may give a boolean for an option with this choice."""
_MAX_THRESHOLD_CHARS = 200
_MAX_LABEL_CHARS = 100


def boolean(text: str) -> bool:
    word = normalise_input(text).lower()
    if word in TRUE:
        return True
    if word in FALSE:
        return False
    raise ValueError(f"{quote_input(text)} must be one of {', '.join(TRUE + FALSE)}")


@dataclass(frozen=True, slots=True)
class ChoiceParser:
    """A parser whose words shell completion can read."""

    choices: tuple[str, ...]
    by_spelling: dict[str, str] = field(compare=False)

    def __call__(self, text: str) -> str:
        word = re.sub("[ _]", "-", normalise_input(text).casefold())
        if word not in self.by_spelling:
            hint = with_suggestion(word, self.choices, f"choose from {', '.join(self.choices)}")
            raise ValueError(f"{quote_input(text)} is not known; {hint}")
        return self.by_spelling[word]


def choice(known: Sequence[str]) -> ChoiceParser:
    """Return a case-insensitive parser for the ``known`` words; ``on`` and ``off`` accept any boolean spelling."""
    words = {word.casefold(): word for word in known}
    words |= {one: "on" for one in TRUE if "on" in known} | {one: "off" for one in FALSE if "off" in known}
    return ChoiceParser(tuple(known), words)


def text(value: str) -> str:
    """Parse non-empty printable text, turning Unicode blanks into spaces."""
    plain = "".join(" " if character.isspace() and character > " " else character for character in value).strip()
    if not plain:
        raise ValueError("is empty")
    if unprintable := next((character for character in plain if not character.isprintable()), ""):
        raise ValueError(
            f"{quote_input(value)} holds a character that can't be printed: {describe_character(unprintable)}"
        )
    return plain


def parse_label(value: str) -> str:
    found = text(value)
    if len(found) > _MAX_LABEL_CHARS:
        raise ValueError(f"{quote_input(value)} is longer than {_MAX_LABEL_CHARS} characters")
    return found


def namespace(text: str) -> str:
    """Parse a namespace or a key prefix such as ``/registry``, dropping a trailing slash."""
    name = normalise_input(text)
    if not re.fullmatch(r"(?a)/|/?\w[\w./:@=+-]{0,252}", name):
        raise ValueError(
            f"{quote_input(text)} is not a valid namespace name: up to 253 letters, digits and the "
            "signs . / - _ : @ = +"
        )
    return name.removesuffix("/")


def threshold(text: str) -> str:
    """Normalise a threshold's text, which `confman_tui.results.thresholds.grammar` parses."""
    found = normalise_input(text)
    if not found:
        raise ValueError("a threshold is empty; one looks like write.p(99)<50ms")
    if len(found) > _MAX_THRESHOLD_CHARS or not found.isprintable() or "\n" in text.strip():
        raise ValueError(f"{quote_input(text)} is not a threshold; one looks like write.p(99)<50ms")
    return found


def api_key(value: str) -> Secret:
    """Parse an API key, which must fit an HTTP header. Errors never repeat it."""
    key = value.strip()  # a file of variables with Windows' line ends leaves one of their two characters here
    if not key:
        raise ValueError("is empty")
    if not all("!" <= c <= "~" for c in key):
        raise ValueError("must be ASCII letters, digits and signs, without spaces (it is not shown here)")
    return Secret(key)


def password(value: str) -> Secret:
    """Parse a password of one line. Errors never repeat it."""
    found = value.rstrip("\r\n")
    if not found:
        raise ValueError("is empty")
    if not found.isprintable():
        raise ValueError("must be one line without control characters (it is not shown here)")
    return Secret(found)


@dataclass(frozen=True, slots=True)
class VerifyMode:
    """How many acknowledged writes are read back after a run."""

    mode: Literal["all", "sample", "off"]
    sample: int = 0
    """How many writes are read back if the mode is ``sample``."""

    def __str__(self) -> str:
        return f"sample:{self.sample}" if self.mode == "sample" else self.mode


def parse_verify(value: str) -> VerifyMode:
    word = normalise_input(value).lower()
    if word == "all" or word in TRUE:
        return VerifyMode("all")
    if word in FALSE:
        return VerifyMode("off")
    kind, _, count = word.partition(":")
    try:
        if kind.strip() == "sample":
            return VerifyMode("sample", integer_parser(1, 999_999_999)(count))
    except ValueError:
        pass
    raise ValueError(f"{quote_input(value)} must be all, off or sample:N with N from 1, such as sample:1000")


_KEY_NAMES = (
    *("space", "enter", "escape", "tab", "backspace", "delete", "insert", "home", "end", "pageup", "pagedown"),
    *("up", "down", "left", "right", "plus", "minus"),
)


def key_list(value: str) -> str:
    """Parse one action's comma-separated keys: characters, f1 to f24, or names such as ``space``."""
    allowed = f"a letter, digit or sign, f1 to f24, or one of {', '.join(_KEY_NAMES)}; several: a,f5"
    keys = [key if len(key) == 1 else key.lower() for key in (part.strip() for part in value.split(","))]
    for key in keys:
        single = len(key) == 1 and key.isascii() and key.isprintable()
        if not (single or key in _KEY_NAMES or re.fullmatch(r"f([1-9]|1[0-9]|2[0-4])", key)):
            raise ValueError(f"{quote_input(value)} must be {allowed}")
    return ",".join(keys)
