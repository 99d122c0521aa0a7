"""Keeps the user's commands, and their nodes' command lines, out of files, JSON and reports.

No pattern can find every secret: nothing shows that ``sshpass -p X`` or ``ipmitool -P X`` has one. So the terminal
shows a command with its known secrets hidden, and everything that is saved gets only the program's name.

A command is quoted in many sentences, which go to both. So `shown_command` remembers each line that it returns, and
those who save a text pass it through `without_commands`.
"""

import json
import re
import shlex
from collections.abc import Callable, Sequence
from functools import lru_cache
from pathlib import PurePath
from typing import NamedTuple

from confman_tui.core.text.secret_forms import redact_secrets

_ASSIGNMENT = re.compile(r"[A-Za-z_]\w*=")


class _Command(NamedTuple):
    line: str
    beginning: str
    """The first two words, by which a line is found that was shortened or changed."""
    program: str


_commands: frozenset[_Command] = frozenset()
"""Replaced and never changed, so that any thread can use it."""


def program_name(words: Sequence[str]) -> str:
    """Return ``ssh`` for ``TOKEN=abc /usr/bin/ssh host``."""
    return next((PurePath(word).name for word in words if not _ASSIGNMENT.match(word)), "")


def shown_command(words: Sequence[str]) -> str:
    """Return a command as the terminal may show it."""
    global _commands
    shown = redact_secrets(words)
    line = shlex.join(shown)
    if len(shown) > 1:
        # An address may be replaced with its node's name.
        beginning = shlex.join(shown[:1]) + " " if ":" in shown[1] else shlex.join(shown[:2])
        _commands |= {_Command(line, beginning, program_name(shown))}
    return line


def has_commands() -> bool:
    return bool(_commands)


def without_commands(text: str) -> str:
    """Replace each command in the text with its program's name. If the command is not there as a whole, it is unknown
    where it ends, and the rest of the text is dropped."""
    return _replacer(_commands, is_json=False)(text) if _commands else text


def json_without_commands(document: str) -> str:
    """Apply `without_commands` to each string of a JSON text."""
    return _replacer(_commands, is_json=True)(document) if _commands else document


@lru_cache(maxsize=2)
def _replacer(commands: frozenset[_Command], *, is_json: bool) -> Callable[[str], str]:
    def spellings(text: str) -> set[str]:
        return {json.dumps(text)[1:-1], json.dumps(text, ensure_ascii=False)[1:-1]} if is_json else {text}

    rest = r'(?:[^"\\]|\\.)*+' if is_json else r"(?s:.*)"
    patterns = []
    programs = []
    # Whole lines go first, and the longest of those, since one may begin with another.
    for command in sorted(commands, key=lambda command: -len(command.line)):
        patterns.append("|".join(map(re.escape, spellings(command.line))))
        programs.append(min(spellings(command.program)))
    for command in commands:
        patterns.append(f"(?:{'|'.join(map(re.escape, spellings(command.beginning)))}){rest}")
        programs.append(min(spellings(command.program)))
    any_command = re.compile("|".join(f"({pattern})" for pattern in patterns))
    beginnings = {spelling for command in commands for spelling in spellings(command.beginning)}

    def replace_commands(text: str) -> str:
        # Most texts have no command, and the pattern takes far longer to find that out.
        if not any(beginning in text for beginning in beginnings):
            return text
        return any_command.sub(lambda found: programs[(found.lastindex or 1) - 1], text)

    return replace_commands
