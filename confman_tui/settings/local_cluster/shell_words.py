"""Splits a launch file's command into words as a shell would, and refuses what needs a real shell.

No shell runs the command, so the server in ``server --data $HOME/a >log`` would get ``$HOME/a`` and ``>log`` as they
are. Within the script of ``sh -c "..."``, such things are allowed. The time that the splitting takes is linear in the
text's length.
"""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from confman_tui.core.secret import hide
from confman_tui.settings.values import quote_input
from confman_tui.systems.launch import SHELLS

_TOKEN = re.compile(
    r"""(?:\s|\\[ \t]*\n)++|\#[^\n]*|(?P<word>(?:'[^']*'|"(?:[^"\\]|\\.)*+"|\\(?![ \t]*\n).|[^\s'"\\])++)""", re.DOTALL
)
"""Matches blanks and line continuations, a comment, or one word with its quotes, such as ``--data="a b"/c``."""
_QUOTED = re.compile(r"""'(?P<single>[^']*)'|"(?P<double>(?:[^"\\]|\\.)*+)"|\\(?P<escaped>\W)""", re.DOTALL)
"""Matches one quoted part of a word: ``'a b'``, ``"it's"``, or a backslash with the sign that it escapes."""
_OPERATOR = re.compile(r"^(?:\d?[<>]+(?:&\d)?|[|&]+)|&&|\|\||[;&|]$")
"""Matches the shell's operator in words such as ``>log``, ``2>&1``, ``a&&b`` and ``a;``."""
_EXPANSION = re.compile(r"\$[A-Za-z_]\w*|\$\(|`")
"""Matches ``$HOME``, ``$(`` and a backtick, but not ``${NAME}``, which many servers replace themselves."""
_ESCAPE_IN_SCRIPT = re.compile(r'\\(["\\])')
_ESCAPE_IN_ARGUMENT = re.compile(r'\\(["\\`]|\$(?=[\w({]))')
_TAKE_A_SCRIPT = SHELLS | {"su", "runuser", "sg", "flock", "script"}
_SCRIPT_FLAG = re.compile(r"-(?=[a-zA-Z]*c)[a-zA-Z]+|--command")
"""Matches ``-c``, also among other flags, as in ``-ec``."""
_WINDOWS_PATH = re.compile(r"\\\w")
_ESCAPED_BY_TOML = re.compile(r"[\b\f]|\r(?!\n)|^\s*\.\.?[\t\n]")
"""What TOML makes of a Windows path in double quotes, such as .\\target\\release."""
_MULTILINE_COMMAND = re.compile(r'(?ms)^[ \t]*+(?:command|setup|after[_-]start)[ \t]*+=[ \t]*+"""(.*?)(?:"""|\Z)')
"""Matches a TOML line such as ``command =`` with a string in triple double quotes. The group is the string's text."""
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
    """Yield each word, and whether it is a script: text that a shell will run, and in which ``$A`` is allowed.

    - In ``nice bash -o pipefail -ec "s $A"``, the script is the first word after a shell's ``-c`` that is no flag.
    - In ``sh -c "s $1" sh "$A"``, the words after the script are only its arguments, and nothing would replace ``$A``.
    - In ``server -c "$A"``, no shell comes before the ``-c``, so there is no script.
    - After ``ssh``, every word is a script, because a shell on the other machine runs them all.
    """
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
        # SHELL=/bin/sh sets a variable, and names no program.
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
