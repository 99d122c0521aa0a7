"""Splits a launch file's command into words as a shell would, and names the habits that need a real shell."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from pathlib import Path

from confman_tui.settings.values import quote_input

_TOKEN = re.compile(
    r"""(?:\s|\\[ \t]*\n)+|\#[^\n]*|(?P<word>(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\(?![ \t]*\n).|[^\s'"\\])+)""", re.DOTALL
)
_QUOTED = re.compile(r"""'[^']*'|"(?:[^"\\]|\\.)*"|\\\W""", re.DOTALL)
_OPERATOR = re.compile(r"^(?:\d?[<>]+(?:&\d)?|[|&]+)|&&|\|\||[;&|]$")
_EXPANSION = re.compile(r"\$[A-Za-z_]\w*|\$\(|`")
_WINDOWS_PATH = re.compile(r"\\\w")
_ESCAPED_BY_TOML = re.compile(r"[\b\f]|\r(?!\n)|^\s*\.\.?[\t\n]")
"""What TOML makes of a Windows path in double quotes, such as .\\target\\release."""
_CONTINUED_COMMENT = re.compile(
    r'(?m)^\s*(?:command|setup|after[_-]start)\s*=\s*"""(?:(?!""")[\s\S])*?\s#.*\\[ \t\r]*$'
)


def split_command(text: str) -> tuple[str, ...]:
    """Return the words of a command of one or more lines, without comments and a leading ``exec``. Raises
    ValueError."""
    if _ESCAPED_BY_TOML.search(text):
        raise ValueError("seems to have a Windows path; write it with /")
    words = [_unquoted(word) for word in _raw_words(text)]
    return tuple(words[words[:1] == ["exec"] :])


def check_comments(toml_text: str) -> None:
    """Raise ValueError for a command's comment that ends in a backslash: TOML would add the next line to it."""
    if _CONTINUED_COMMENT.search(toml_text):
        raise ValueError("a comment (#) in a command ends with \\, which hides the next line too; remove that \\")


def _raw_words(text: str) -> Iterator[str]:
    at = 0
    while at < len(text):
        if (found := _TOKEN.match(text, at)) is None:
            raise ValueError("ends with a \\" if text[at] == "\\" else "has a quote that is never closed")
        if found["word"]:
            yield found["word"]
        at = found.end()


def _unquoted(word: str) -> str:
    bare = _QUOTED.sub("'", word)
    if operator := _OPERATOR.search(bare):
        raise ValueError(f"no shell runs it, so {operator[0]} means nothing; put it in a script, or use sh -c '…'")
    if expansion := _EXPANSION.search(bare):
        raise ValueError(f"no shell runs it, so {expansion[0]} is not replaced; use {{env:NAME}}, or sh -c '…'")
    if _WINDOWS_PATH.search(bare):
        raise ValueError(f"{quote_input(word)} seems to be a Windows path; write it with /")
    text = "".join(shlex.split(word.replace("\\\n", " ")))
    return str(Path.home()) + text[1:] if bare.startswith("~/") else text
