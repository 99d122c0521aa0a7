"""A bar of its election's three phases for each round of faults, as plain values."""

from collections.abc import Mapping

import msgspec

from confman_tui.elections.record.phases import ElectionPhase as ElectionPhase
from confman_tui.elections.record.phases import ElectionPhaseKind as ElectionPhaseKind

THREE_PHASES = (ElectionPhaseKind.DETECTION, ElectionPhaseKind.VOTING, ElectionPhaseKind.FIRST_WRITE)
UNKNOWN_PHASE = "?"


class RoundBar(msgspec.Struct, frozen=True):
    phases: tuple[ElectionPhase, ...]
    """Only those that were observed."""
    remark: str = ""
    """Follows the bar, or takes its place, if a phase is missing: such as ``takeover unknown``."""

    @property
    def seconds_text(self) -> str:
        """Such as ``1.74 + 0.01 + 0.07``, or ``? + ? + 0.07`` if nothing showed where the detection ended."""
        if not self.phases:
            return ""
        text_by_kind = {phase.kind: f"{phase.seconds:.2f}" for phase in self.phases}
        return " + ".join(text_by_kind.get(kind, UNKNOWN_PHASE) for kind in THREE_PHASES)


class RoundBars(msgspec.Struct, frozen=True):
    by_label: Mapping[str, RoundBar]
    """By the first cell of the round's row, so that a table may leave rows out."""

    @property
    def longest_s(self) -> float:
        """The length of a full bar."""
        return max((bar.phases[-1].end_s for bar in self.by_label.values() if bar.phases), default=0.0)

    @property
    def kinds(self) -> list[ElectionPhaseKind]:
        drawn: set[ElectionPhaseKind] = set()
        for bar in self.by_label.values():
            drawn.update(phase.kind for phase in bar.phases)
        return [kind for kind in ElectionPhaseKind if kind in drawn]
