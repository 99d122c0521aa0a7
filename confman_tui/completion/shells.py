"""Connects bash, zsh and fish to `candidates`, through click's completion classes.

The instruction ``SHELL_source`` prints a script. At each TAB, that script runs the program with ``SHELL_complete``,
and with the line up to the cursor in ``COMP_WORDS``. Each line of the response is ``plain,WORD``, or else ``file,``
or ``dir,`` if the shell is to complete a path. We have our own scripts, because click's split words at ``,`` and
``=``, and insert them into bash's line without quoting."""

import contextlib
import os
import re
import shlex
import sys
from pathlib import Path

import click
from click.shell_completion import CompletionItem, ShellComplete, split_arg_string

from confman_tui.completion.candidates import candidates
from confman_tui.core.environment import COMPLETION_VARIABLE
from confman_tui.core.errors import EXIT_OK, EXIT_USAGE
from confman_tui.core.paths import ensure_home
from confman_tui.settings.command_line import COMMAND_LINE
from confman_tui.settings.setting import PROGRAM


def _split_at_cursor(line: str) -> list[str]:
    """Split a line that ends at the cursor into unquoted words. After a space, the last word is empty."""
    *finished, current = split_arg_string(line + "_")
    return [*finished, current.removesuffix("_")]


def _ends_inside_quotes(line: str) -> bool:
    try:
        shlex.split(line)
    except ValueError:
        return True
    return False


class ShellCompletion(ShellComplete):
    def source(self) -> str:
        script = Path(__file__).with_name(f"script.{self.name}")
        return script.read_text(encoding="utf-8") % self.source_vars()

    def get_completion_args(self) -> tuple[list[str], str]:
        words = _split_at_cursor(os.environ["COMP_WORDS"])
        return words[1:-1], words[-1]

    def get_completions(self, args: list[str], incomplete: str) -> list[CompletionItem]:
        return candidates(args, incomplete)


class BashCompletion(ShellCompletion):
    name = "bash"

    def format_completion(self, item: CompletionItem) -> str:
        """Return the text to insert. Bash quotes nothing, and replaces only what follows the word's last ``=``, ``:``
        or open quote, which the script passes as ``COMP_REPLACED``."""
        line = os.environ["COMP_WORDS"]
        replaced = os.environ.get("COMP_REPLACED", line.rpartition(" ")[2])
        kept = line.removesuffix(replaced)
        text = item.value.removeprefix(_split_at_cursor(kept)[-1])
        if not _ends_inside_quotes(kept):
            text = re.sub(r"[^\w@%+=:,./-]", r"\\\g<0>", text)
        elif re.search(r"""['"\\$`!]""", text):
            return ""  # it could end the quotes, or be expanded in them
        return f"{item.type},{text}"


class ZshCompletion(ShellCompletion):
    name = "zsh"

    def format_completion(self, item: CompletionItem) -> str:
        text = re.sub(r"[\\:]", r"\\\g<0>", item.value)
        if item.help:
            text += f":{item.help}"
        return f"{item.type},{text}"


class FishCompletion(ShellCompletion):
    name = "fish"

    def format_completion(self, item: CompletionItem) -> str:
        return f"{item.type},{item.value}\t{item.help or ''}"


SHELLS = {shell.name: shell for shell in (BashCompletion, ZshCompletion, FishCompletion)}


def run_completion(instruction: str) -> int:
    """Print what an instruction such as ``bash_source`` asks for, and return the exit code."""
    name, _, action = instruction.partition("_")
    if name not in SHELLS or action not in ("source", "complete"):
        sys.stderr.write(f"{PROGRAM}: {COMPLETION_VARIABLE} must be bash_source, zsh_source or fish_source\n")
        return EXIT_USAGE
    shell = SHELLS[name](COMMAND_LINE, {}, PROGRAM, COMPLETION_VARIABLE)
    if action == "complete":
        ensure_home()
        # An error would garble the line that is being typed. The command reports a bad setting when it runs.
        with contextlib.suppress(Exception):
            click.echo(os.fsencode(shell.complete()))
        return EXIT_OK
    try:
        click.echo(shell.source(), nl=False)
    except OSError as error:
        sys.stderr.write(f"{PROGRAM}: the completion script can't be written: {error.strerror}\n")
        return EXIT_USAGE
    return EXIT_OK
