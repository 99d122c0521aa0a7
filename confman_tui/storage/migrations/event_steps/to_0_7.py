"""What 0.7.0 changed in the events."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

import msgspec

from confman_tui.history.write_verdict import BrokenKey
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.late_phantoms import amended_by_late_writes
from confman_tui.storage.files.event_lines import EventLineError, LineDecoder, RawEventLine


class _LateWritesFound(msgspec.Struct):
    scenario: str
    keys: tuple[BrokenKey, ...]


class _EndedRun(msgspec.Struct):
    result: ScenarioResult


class AmendedRunLines:
    """Adds the ``RunAmended`` that follows a ``LateWritesFound`` of the run that has just ended."""

    def __init__(self) -> None:
        self._ended: RawEventLine | None = None
        self._decoder = LineDecoder((), LateWritesFound=_LateWritesFound, ScenarioEnded=_EndedRun)

    def replacing(self, line: RawEventLine) -> Iterator[RawEventLine]:
        yield line
        match line.name:
            case "ScenarioStarted":
                self._ended = None
            case "ScenarioEnded":
                self._ended = line
            case "LateWritesFound" if self._ended is not None:
                with suppress(EventLineError):  # whoever decodes the damaged line counts it
                    yield from self._amendments(self._ended, line)

    def _amendments(self, ended: RawEventLine, late_writes: RawEventLine) -> Iterator[RawEventLine]:
        run = self._decoder.decode(ended.name, ended.fields).result
        found = self._decoder.decode(late_writes.name, late_writes.fields)
        if found.scenario != run.name:
            return
        run = amended_by_late_writes(run, found.keys)
        result = msgspec.json.decode(ended.fields)["result"]
        result |= {"verification": run.verification, "thresholds": run.thresholds}
        self._ended = RawEventLine.of_fields(late_writes.at, ended.name, {"result": result})
        yield self._ended._replace(name="RunAmended")
