"""Finds the time in which one of our child processes was dead or stood still, from the gaps between its reports."""

from collections import deque

from confman_tui.core.periods import Period

_MAX_GAPS = 1_000


class ReportGaps:
    def __init__(self, longest_silence_s: float) -> None:
        self._longest_silence_s = longest_silence_s
        self._gaps: deque[Period] = deque(maxlen=_MAX_GAPS)
        self._reported_at: float | None = None
        self._has_ended = False

    def record_report(self, at: float) -> None:
        """``at`` is when the child made the report, so that a late reading of it is no gap."""
        self._gaps += self._open_gap(at)
        self._reported_at = at
        self._has_ended = False

    def record_end(self) -> None:
        """Count the time until the next report, however short it is."""
        self._has_ended = True

    def between(self, start: float, end: float) -> list[Period]:
        gaps = (*self._gaps, *self._open_gap(end))
        return [(max(since, start), min(until, end)) for since, until in gaps if since < end and until > start]

    def _open_gap(self, now: float) -> list[Period]:
        since = self._reported_at
        if since is None or now - since <= (0.0 if self._has_ended else self._longest_silence_s):
            return []
        return [(since, now)]
