"""Groups a run's failures into table rows: one per cause, or one per error text for generic causes such as OTHER."""

from __future__ import annotations

import re
from collections.abc import Mapping

from confman_tui.load.run_model import CAUSE_TEXT, NOT_THE_CLUSTERS_CAUSES, Cause

_MAX_ROWS_PER_CAUSE = 5
_STATUS_TEXT_PATTERN = re.compile(r"\d{3} from ")


def failure_rows(failed: Mapping[Cause, int], texts: Mapping[str, int]) -> list[tuple[str, int]]:
    """Return (label, count) rows, given the failure counts by cause (``failed``) and by error text (``texts``)."""
    rows = []
    for cause, count in sorted(failed.items(), key=lambda item: list(Cause).index(item[0])):
        if cause in (Cause.ERROR_STATUS, Cause.THIS_MACHINE, Cause.OTHER, *NOT_THE_CLUSTERS_CAUSES):
            own = sorted(texts_of_cause(cause, texts).items(), key=lambda item: -item[1])
            rows += own[:_MAX_ROWS_PER_CAUSE]
            count -= sum(number for _text, number in own[:_MAX_ROWS_PER_CAUSE])
        if count > 0:
            rows.append((CAUSE_TEXT[cause], count))
    return rows


def texts_of_cause(cause: Cause, texts: Mapping[str, int]) -> dict[str, int]:
    """Return the counts of those error texts that give the details of this cause."""
    return {text: count for text, count in texts.items() if _text_matches_cause(cause, text)}


def _text_matches_cause(cause: Cause, text: str) -> bool:
    return text.startswith(f"{CAUSE_TEXT[cause]}: ") or (
        cause is Cause.ERROR_STATUS and bool(_STATUS_TEXT_PATTERN.match(text))
    )
