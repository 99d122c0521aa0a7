"""Groups a run's failures into table rows: one per cause, or one per error text for generic causes such as OTHER."""

from collections.abc import Mapping
from typing import Protocol

from confman_tui.clients.failure_causes import CAUSE_TEXT, NOT_THE_CLUSTERS_CAUSES, Cause

_MAX_ROWS_PER_CAUSE = 5


class HasErrorTexts(Protocol):
    """The failed requests of a second or a run."""

    @property
    def error_texts(self) -> Mapping[str, int]: ...

    @property
    def error_causes(self) -> Mapping[str, Cause]: ...


def failure_rows(failed: Mapping[Cause, int], errors: HasErrorTexts) -> list[tuple[str, int]]:
    """Return (label, count) rows, given the failure counts by cause (``failed``) and by error text."""
    rows = []
    for cause, count in sorted(failed.items(), key=lambda item: list(Cause).index(item[0])):
        if cause in (Cause.ERROR_STATUS, Cause.THIS_MACHINE, Cause.OTHER, *NOT_THE_CLUSTERS_CAUSES):
            own = sorted(texts_of_cause(cause, errors).items(), key=lambda item: -item[1])
            rows += own[:_MAX_ROWS_PER_CAUSE]
            count -= sum(number for _text, number in own[:_MAX_ROWS_PER_CAUSE])
        if count > 0:
            rows.append((CAUSE_TEXT[cause], count))
    return rows


def texts_of_cause(cause: Cause, errors: HasErrorTexts) -> dict[str, int]:
    """Return the counts of this cause's error texts."""
    return {text: count for text, count in errors.error_texts.items() if errors.error_causes.get(text) is cause}
