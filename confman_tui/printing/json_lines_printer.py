"""Prints the events of ``watch --json`` on standard output, one JSON object per line."""

import asyncio
import json
import sys
from typing import Any

from confman_tui.core.clock import now
from confman_tui.core.errors import UsageError
from confman_tui.core.output_queue import OutputQueue
from confman_tui.core.text.command_lines import json_without_commands
from confman_tui.printing.event_printer import Printer
from confman_tui.printing.watch_lines import json_lines_of
from confman_tui.session.events import Event, NoticeGiven

_CHECK_OUTPUT_EVERY_S = 0.1


class JsonLinesPrinter(Printer):
    """A reader who pauses does not hold up the watch. Events that it leaves unread for long are dropped."""

    def __init__(self) -> None:
        super().__init__(sys.stderr)
        self._lines = OutputQueue(sys.stdout)
        self._has_ended = False

    def __call__(self, event: Event) -> None:
        if not self._has_ended:
            for line in json_lines_of(event, now()):
                self._lines.offer(json_without_commands(json.dumps(line)) + "\n")
        elif isinstance(event, NoticeGiven):
            self.print_line(f"confman-tui: {event.text}")

    async def wait_until_closed(self) -> None:
        """Wait until the output can't be written any more."""
        while self._lines.error is None:  # noqa: ASYNC110 (another thread sets it)
            await asyncio.sleep(_CHECK_OUTPUT_EVERY_S)

    def print_summary(self, line: dict[str, Any]) -> None:
        """Print the last line, which is never dropped. The polls go on until the session is closed, so later events
        are left out, and notices go to standard error."""
        self._has_ended = True
        self._lines.put(json_without_commands(json.dumps(line)) + "\n")

    def wait_until_printed(self) -> None:
        """Wait for the reader, however long. Raises UsageError for a write error other than a closed pipe."""
        self._lines.wait_until_written()
        if self._lines.dropped:
            self.print_line(f"confman-tui: {self._lines.dropped:,} events were dropped, since the output was not read")
        error = self._lines.error
        if error is not None and not isinstance(error, BrokenPipeError):
            raise UsageError(f"standard output can't be written: {error.strerror}")
