"""Splits a launch file's command into words as a shell would, and names the habits that need a real shell. The time
that this takes is linear in the text's length."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from confman_tui.core.secret import hide
from confman_tui.settings.values import quote_input
from confman_tui.systems.launch import SHELLS

_TOKEN = re.compile(
    r"""(?:\s|\\[ \t]*\n)++|\#[^\n]*|(?P<word>(?:'[^']*'|"(?:[^"\\]|\\.)*+"|\\(?![ \t]*\n).|[^\s'"\\])++)""", re.DOTALL
)
_QUOTED = re.compile(r"""'(?P<single>[^']*)'|"(?P<double>(?:[^"\\]|\\.)*+)"|\\(?P<escaped>\W)""", re.DOTALL)
_OPERATOR = re.compile(r"^(?:\d?[<>]+(?:&\d)?|[|&]+)|&&|\|\||[;&|]$")
_EXPANSION = re.compile(r"\$[A-Za-z_]\w*|\$\(|`")
"""Leaves out ``${NAME}``, which many servers replace themselves."""
_ESCAPE_IN_SCRIPT = re.compile(r'\\(["\\])')
_ESCAPE_IN_ARGUMENT = re.compile(r'\\(["\\`]|\$(?=[\w({]))')
_TAKE_A_SCRIPT = SHELLS | {"su", "runuser", "sg", "flock", "script"}
_SCRIPT_FLAG = re.compile(r"-(?=[a-zA-Z]*c)[a-zA-Z]+|--command")
_WINDOWS_PATH = re.compile(r"\\\w")
_ESCAPED_BY_TOML = re.compile(r"[\b\f]|\r(?!\n)|^\s*\.\.?[\t\n]")
"""What TOML makes of a Windows path in double quotes, such as .\\target\\release."""
_MULTILINE_COMMAND = re.compile(r'(?ms)^[ \t]*+(?:command|setup|after[_-]start)[ \t]*+=[ \t]*+"""(.*?)(?:"""|\Z)')
_COMMENT = re.compile(r"(?<=\s)#.*")


def split_command(text: str) -> tuple[str, ...]:
    """Return the words of a command of one or more lines, without comments and a leading ``exec``. Raises
    ValueError."""
    if _ESCAPED_BY_TOML.search(text):
        raise ValueError("seems to have a Windows path; write it with /")
    words = [_checked_word(word, is_script=is_script) for word, is_script in _with_scripts_marked(_raw_words(text))]
    return tuple(words[words[:1] == ["exec"] :])


def check_comments(toml_text: str) -> None:
    """Raise ValueError for a command's comment that ends in a backslash: TOML would add the next line to it."""
    for command in _MULTILINE_COMMAND.findall(toml_text):
        if any(comment.rstrip(" \t\r").endswith("\\") for comment in _COMMENT.findall(command)):
            raise ValueError("a comment (#) in a command ends with \\, which hides the next line too; remove that \\")


def _raw_words(text: str) -> Iterator[str]:
    at = 0
    while at < len(text):
        if (found := _TOKEN.match(text, at)) is None:
            raise ValueError("ends with a \\" if text[at] == "\\" else "has a quote that is never closed")
        if found["word"]:
            yield found["word"]
        at = found.end()


def _with_scripts_marked(words: Iterable[str]) -> Iterator[tuple[str, bool]]:
    """Yield each word, and whether a shell runs it: the last word of ``nice bash -ec "…"``, or any after ``ssh``."""
    has_shell = False
    awaits_script = False
    is_remote = False
    for word in words:
        text = word.strip("'\"")
        is_script = awaits_script and not text.startswith("-")
        yield word, is_script or is_remote
        if is_script:
            has_shell = False
            awaits_script = False
        elif has_shell and _SCRIPT_FLAG.fullmatch(text):
            awaits_script = True
        elif "=" not in text:
            program = text.rpartition("/")[2]
            has_shell = has_shell or program in _TAKE_A_SCRIPT
            is_remote = is_remote or program == "ssh"


def _expansion_in(word: str) -> str:
    """Return the first expansion outside single quotes that no backslash escapes; empty if there is none."""
    expanded = _QUOTED.sub(lambda quoted: "'" + re.sub(r"(?s)\\.", "'", quoted["double"] or "") + "'", word)
    found = _EXPANSION.search(expanded)
    return found[0] if found else ""


def _checked_word(word: str, *, is_script: bool) -> str:
    bare = _QUOTED.sub("'", word)
    if operator := _OPERATOR.search(bare):
        raise ValueError(f"no shell runs it, so {operator[0]} means nothing; put it in a script, or use sh -c '…'")
    if (not is_script or _EXPANSION.search(bare)) and (expansion := _expansion_in(word)):
        raise ValueError(
            f"no shell runs it, so {expansion} is not replaced; use {{env:NAME}} or sh -c '…', "
            "or single quotes for the text itself"
        )
    if _WINDOWS_PATH.search(bare):
        raise ValueError(f"{quote_input(hide(word))} seems to be a Windows path; write it with /")
    text = _unquoted(word.replace("\\\n", " "), _ESCAPE_IN_SCRIPT if is_script else _ESCAPE_IN_ARGUMENT)
    return str(Path.home()) + text[1:] if bare.startswith("~/") else text


def _unquoted(word: str, escape: re.Pattern[str]) -> str:
    """Remove a word's quotes and backslashes. ``escape`` matches the escapes within double quotes."""
    return _QUOTED.sub(lambda part: part["single"] or part["escaped"] or escape.sub(r"\1", part["double"] or ""), word)
