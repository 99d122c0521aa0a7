"""Takes the lines of an event log to today's format, before they become events."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final

import msgspec

from confman_tui.storage.files.event_lines import EventLines, RawEventLine
from confman_tui.storage.migrations import to_0_7, to_0_10, to_0_13
from confman_tui.storage.migrations.chain import Document, Steps, release_of, steps_after
from confman_tui.storage.migrations.results_in_events import EVENTS_WITH_RESULTS

_STEPS_FOR_RESULTS: Final = {(0, 10): to_0_10.upgrade_results_in_event, (0, 13): to_0_13.upgrade_results_in_event}
EVENT_STEPS: Final[Mapping[str, Steps[[Document]]]] = {
    **dict.fromkeys(EVENTS_WITH_RESULTS, _STEPS_FOR_RESULTS),
    "DrillEnded": {(0, 7): to_0_7.upgrade_drill, **_STEPS_FOR_RESULTS},
    "CheckEnded": {(0, 10): to_0_10.upgrade_check_event},
}
"""By the name in an event's line, the steps for its fields."""

_ERRORS_OF_DAMAGED_FIELDS: Final = (ValueError, LookupError, TypeError, AttributeError, ArithmeticError, RecursionError)
"""A step takes the fields to be as their release saved them, so it raises one of these if they are not."""


class UpgradedEventLines(EventLines):
    """An event log in today's format, whichever release wrote it. A line that needs no step stays undecoded."""

    def lines(self) -> Iterator[RawEventLine]:
        saved_by = release_of(self.program)
        needed = {name: steps_after(saved_by, steps) for name, steps in EVENT_STEPS.items() if self.codec.knows(name)}
        for line in super().lines():
            steps = needed.get(line.name)
            try:
                upgraded = _upgraded_line(line, steps) if steps else line
            except _ERRORS_OF_DAMAGED_FIELDS as error:
                self.count_error(error)
            else:
                yield upgraded


def _upgraded_line(line: RawEventLine, steps: Sequence[Callable[[Document], None]]) -> RawEventLine:
    fields = msgspec.json.decode(line.fields, type=dict)
    for step in steps:
        step(fields)
    return line._replace(fields=msgspec.Raw(msgspec.json.encode(fields)))
