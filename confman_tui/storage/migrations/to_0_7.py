"""What 0.7.0 changed."""

import re
from collections.abc import Iterator
from contextlib import suppress

import msgspec

from confman_tui.clients.failure_causes import SAVED_CAUSE_TEXT, Cause
from confman_tui.core.errors import Reason
from confman_tui.history.write_verdict import BrokenKey
from confman_tui.results.model import ScenarioResult, Trend
from confman_tui.results.reasons.late_phantoms import amended_by_late_writes
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.storage.files.event_lines import EventLineError, LineDecoder, RawEventLine
from confman_tui.storage.files.formats import from_json
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.saved_reasons import fix_reason_word

_CAUSE_BY_BEGINNING = {beginning: cause for cause, beginning in SAVED_CAUSE_TEXT.items()}


def upgrade_experiment(experiment: Document) -> None:
    for sample in experiment.get("samples", ()):
        for reason in sample.get("reasons", ()):
            fix_reason_word(reason)


def upgrade_result(result: Document) -> None:
    result.setdefault("error_causes", _causes_of(result["error_texts"]))
    result.setdefault("caveat", _caveat_of(result))


def _causes_of(error_texts: Document) -> dict[str, Cause]:
    """An error's cause was saved only as the beginning of its text."""
    causes = {}
    for text in error_texts:
        beginning, _, _ = text.partition(": ")
        if re.match(r"\d{3} from ", text):
            causes[text] = Cause.ERROR_STATUS
        elif beginning in _CAUSE_BY_BEGINNING:
            causes[text] = _CAUSE_BY_BEGINNING[beginning]
    return causes


def _caveat_of(result: Document) -> str:
    """Return the note if it says more than the result's findings do; else an empty text."""
    if any(threshold.get("aborted") for threshold in result.get("thresholds", ())):
        return ""
    in_findings = (
        result["stopped_early"] and Reason.STOPPED_EARLY,
        result.get("invalid") and f"INVALID: {result['invalid']}",
        result.get("trend") and not_steady_text(from_json(result["trend"], Trend)),
    )
    note: str = result.get("note", "")
    without_guess = re.sub(r" as the run's own [\d,]+ keys piled up; [^;]*", "", note)
    return "" if without_guess == "; ".join(filter(None, in_findings)) else note


def upgrade_drill(drill: Document) -> None:
    """Only the text of a reason is reliable. This is for the drill's file, and for its event."""
    for reason in drill.get("reasons", ()):
        fix_reason_word(reason)
        reason["text"] = reason["text"].removeprefix(f"{DRILL_NAME}: ")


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
