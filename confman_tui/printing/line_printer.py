"""Prints a headless command's messages on stderr and its result on stdout."""

from __future__ import annotations

import contextlib
import json
import sys
from typing import TYPE_CHECKING, TextIO

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.streams import is_same_as_stdout, print_last_line, write_result
from confman_tui.core.text.command_lines import json_without_commands
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.presentation.tables.terminal import PLAIN, Tone, terminal_of
from confman_tui.session.monitor_events import Level, NoticeGiven

if TYPE_CHECKING:
    from confman_tui.results.verdict import Verdict
    from confman_tui.session.events import Event

_LEVEL_TONES: dict[Level, Tone] = {Level.INFO: "plain", Level.WARNING: "warn", Level.ERROR: "bad"}


class WarningsOnlyPrinter:
    """Prints on a stream that may be closed at any time. Of the events, it shows only warnings and errors."""

    def __init__(self, stream: TextIO, *, verbose: bool = True) -> None:
        """``verbose`` repeats what the result or an earlier line says."""
        self._stream = stream
        self._verbose = verbose
        self._has_printed_summary = False

    def __call__(self, event: Event) -> None:
        if isinstance(event, NoticeGiven) and event.level is not Level.INFO:
            self._print_in_colour(f"{event.level}: {event.text}", event.level)

    def print_line(self, text: str) -> None:
        """Print one line. A closed stream (terminal closed, pipe without a reader) is ignored."""
        self._write(text + "\n")

    def print_last_line(self, text: str) -> None:
        """Print the line before a forced exit, without waiting for a stream that nobody reads."""
        print_last_line(text)

    def print_result(self, output: CommandOutput, *, as_json: bool) -> None:
        if as_json:
            text = json_without_commands(json.dumps(output.document(), indent=2))
        elif output.on_terminal is not None and (terminal := terminal_of(sys.stdout)) is not None:
            text = output.on_terminal(terminal)
        else:
            text = output.summary()
        if text:
            write_result(text)
            self._has_printed_summary = not as_json

    def print_exit_reasons(self, verdict: Verdict, names: NodeNames = NO_NAMES) -> None:
        """Print the exit code with its reasons, in full unless whoever reads this stream has the summary above."""
        from confman_tui.wording.verdicts import exit_code_lines  # slow to import, and a healthy status has none

        is_below_summary = self._has_printed_summary and is_same_as_stdout(self._stream)
        for line in exit_code_lines(verdict, names, below_summary=is_below_summary and not self._verbose):
            self.print_line(f"confman-tui: {line}")

    def _print_in_colour(self, text: str, level: Level) -> None:
        self.print_line((terminal_of(self._stream) or PLAIN).paint(text, _LEVEL_TONES[level]))

    def _write(self, text: str) -> None:
        with contextlib.suppress(OSError, ValueError):
            self._stream.write(text)
            self._stream.flush()
