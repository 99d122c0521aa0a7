"""Takes the lines of an event log to today's format, before they become events."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final, Protocol

import msgspec

from confman_tui.storage.files.event_lines import EventLines, RawEventLine
from confman_tui.storage.migrations import to_0_3, to_0_7, to_0_8, to_0_9, to_0_10, to_0_13
from confman_tui.storage.migrations.chain import Document, Release, Steps, release_of, steps_after
from confman_tui.storage.migrations.results_in_events import EVENTS_WITH_RESULTS
from confman_tui.storage.migrations.to_0_7 import AmendedRunLines

_STEPS_FOR_RESULTS: Final = {
    (0, 9): to_0_9.add_generator_data_to_results_in,
    (0, 10): to_0_10.upgrade_results_in_event,
    (0, 13): to_0_13.upgrade_results_in_event,
}
EVENT_STEPS: Final[Mapping[str, Steps[[Document]]]] = {
    **dict.fromkeys(EVENTS_WITH_RESULTS, _STEPS_FOR_RESULTS),
    "DrillEnded": {(0, 7): to_0_7.upgrade_drill, **_STEPS_FOR_RESULTS},
    "CheckEnded": {(0, 10): to_0_10.upgrade_check_event},
    "GeneratorLimitReached": {(0, 9): to_0_9.add_bottleneck_to_limit_reached},
    "GeneratorWatched": {(0, 9): to_0_9.add_usable_cpu_to_reading},
    "HealthChanged": {(0, 8): to_0_8.mark_timeouts_in_health, (0, 9): to_0_9.add_data_to_health},
    "SampleRecorded": {(0, 3): to_0_3.add_client_stall_to_second, (0, 9): to_0_9.add_generator_data_to_second},
}
"""By the name in an event's line, the steps for its fields."""


class LineStep(Protocol):
    """Makes an event that a log lacks from its other lines. It gets all of them in order, after `EVENT_STEPS`."""

    def replacing(self, line: RawEventLine) -> Iterator[RawEventLine]:
        """Yield the lines that take this one's place, in today's format."""


_LINE_STEPS: Final[Mapping[str, tuple[Release, Callable[[], LineStep]]]] = {
    "CheckEnded": ((0, 3), to_0_3.StaleReadCheckLines),
    "RunAmended": ((0, 7), AmendedRunLines),
}
"""By the name of an event, the release that first saved it, and the step that makes it for earlier ones."""

_ERRORS_OF_DAMAGED_FIELDS: Final = (ValueError, LookupError, TypeError, AttributeError, ArithmeticError, RecursionError)
"""A step takes the fields to be as their release saved them, so it raises one of these if they are not."""


class UpgradedEventLines(EventLines):
    """An event log in today's format, whichever release wrote it. Only the events that the decoder knows are upgraded,
    and a line that needs no step stays undecoded."""

    def lines(self, offset: int = 0) -> Iterator[RawEventLine]:
        saved_by = release_of(self.header.program)
        needed = {name: steps_after(saved_by, steps) for name, steps in EVENT_STEPS.items() if self.codec.knows(name)}
        line_steps = [
            new_step() for name, (since, new_step) in _LINE_STEPS.items() if saved_by < since and self.codec.knows(name)
        ]
        if not (line_steps or any(needed.values())):
            yield from super().lines(offset)
            return
        for line in super().lines(offset):
            try:
                upgraded = _upgraded_lines(line, needed.get(line.name, ()), line_steps)
            except _ERRORS_OF_DAMAGED_FIELDS:
                self.count_damage(line.identity)
            else:
                yield from upgraded


def _upgraded_lines(
    line: RawEventLine, steps: Sequence[Callable[[Document], None]], line_steps: Sequence[LineStep]
) -> list[RawEventLine]:
    if steps:
        fields = msgspec.json.decode(line.fields, type=dict)
        for step in steps:
            step(fields)
        line = RawEventLine.of_fields(line.at, line.name, fields)
    lines = [line]
    for line_step in line_steps:
        lines = [new for each in lines for new in line_step.replacing(each)]
    return lines
