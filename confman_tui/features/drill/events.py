"""The events of a drill. Its last one is its `DrillResult`."""

from dataclasses import dataclass, replace
from typing import Self, override

import msgspec

from confman_tui.features.drill.model import DrillRound
from confman_tui.results.parent import SavedEvidence
from confman_tui.session.events import FeatureEvent
from confman_tui.settings.command_table import DRILL


class DrillRoundWaits(FeatureEvent, msgspec.Struct, frozen=True):
    """The drill's next round can't begin yet. Each event replaces the previous one."""

    feature_name = DRILL

    why: str
    """Such as ``node-1 is catching up``; empty once the wait is over."""


@dataclass(frozen=True, slots=True)
class DrillRoundEnded(FeatureEvent):
    feature_name = DRILL

    round: DrillRound

    @property
    @override
    def rounds_done(self) -> tuple[int, int]:
        return self.round.number, self.round.total

    @override
    def completed(self, evidence: SavedEvidence) -> Self:
        return replace(self, round=self.round.completed(evidence))
