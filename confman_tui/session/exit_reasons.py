"""Collects the reasons for a non-zero exit code from the session's events, for both front ends."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_OK, EXIT_ORDER, EXIT_SAVE_FAILED, ExitReason, exit_code_of
from confman_tui.results.late_phantoms import late_phantoms_reason
from confman_tui.results.verdict import capacity_reasons, trial_reasons, verdict_of
from confman_tui.session.events import DrillEnded, Event, LateWritesFound, NoticeGiven, ScenarioEnded, SeriesEnded
from confman_tui.settings.scenarios import DRILL_NAME

_IGNORED_VERDICT_CODES = (EXIT_OK, EXIT_INTERRUPTED, EXIT_SAVE_FAILED)
"""Verdict codes that add no exit reason: warnings, and interrupts and failed saves, which the session reports."""


class ExitReasons:
    def __init__(self) -> None:
        self._reasons: dict[ExitReason, bool] = {}
        """Each reason once, and whether it was already printed."""
        self._reasons_of_latest_repeat: list[ExitReason] = []
        """When a scenario is repeated, each run's verdict covers all repeats so far and so replaces these reasons."""

    @property
    def exit_code(self) -> int:
        return exit_code_of(self._reasons)

    def __iter__(self) -> Iterator[ExitReason]:
        return iter(tuple(self._reasons))

    def merge(self, other: ExitReasons) -> None:
        """Add the reasons of ``other``, which another thread may still be changing."""
        for reason, printed in other._reasons.copy().items():
            self.add(reason.code, reason.text, printed=printed)

    def exit_code_with(self, *codes: int) -> int:
        """Return the exit code that would result if these codes were added to the reasons."""
        return exit_code_of((*self._reasons, *(ExitReason(code, "") for code in codes)))

    def add(self, code: int, text: str, *, printed: bool = False) -> None:
        """Add a reason that does not come from an event. ``printed``: the user has seen it."""
        reason = ExitReason(code, text)
        self._reasons[reason] = printed or self._reasons.get(reason, False)

    def add_from_event(self, event: Event) -> None:
        match event:
            case LateWritesFound(scenario, keys=keys):
                self._add_all([late_phantoms_reason(scenario, keys)])
            case ScenarioEnded(result) if (
                result.catalogue_name != DRILL_NAME
            ):  # the drill's own verdict includes its load
                if len(result.repeats) > 1:
                    for reason in self._reasons_of_latest_repeat:
                        self._reasons.pop(reason, None)
                self._reasons_of_latest_repeat = [
                    ExitReason(one.code, f"{result.name}: {one.text}")
                    for one in (trial_reasons(result) if event.trial else verdict_of(result).reasons)
                    if one.code not in _IGNORED_VERDICT_CODES
                ]
                self._add_all(self._reasons_of_latest_repeat)
            case SeriesEnded(series) if series.capacity is not None:
                self._add_all(one for one in capacity_reasons(series, series.capacity) if one.code)
            case DrillEnded():
                self._add_all(
                    ExitReason(one.code, one.text) for one in event.reasons if one.code not in _IGNORED_VERDICT_CODES
                )
            case NoticeGiven(calls_for=code) if code:
                self._add_all([ExitReason(code, event.text)])

    def _add_all(self, reasons: Iterable[ExitReason]) -> None:
        for reason in reasons:
            self._reasons.setdefault(reason, False)

    def lines(self) -> list[str]:
        """Return a message per reason, starting with the reason that decides the exit code; [] if all were printed."""
        if all(self._reasons.values()):
            return []
        ordered = sorted(self._reasons, key=lambda reason: EXIT_ORDER.index(reason.code))
        decides, *others = ordered
        return [
            f"exit code {decides.code}: {decides.text}",
            *(f"also (by itself exit code {reason.code}): {reason.text}" for reason in others),
        ]
