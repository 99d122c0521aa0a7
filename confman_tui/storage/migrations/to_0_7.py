"""What 0.7.0 changed: what was only in a sentence got a field."""

from __future__ import annotations

import re

from confman_tui.core.errors import Reason
from confman_tui.measurement.failure_causes import SAVED_CAUSE_TEXT, Cause
from confman_tui.results.model import Trend
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.storage.files.formats import from_json
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.saved_reasons import fix_reason_word

_CAUSE_BY_BEGINNING = {beginning: cause for cause, beginning in SAVED_CAUSE_TEXT.items()}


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
