"""The few words by which the dashboard's event log lists a drill's events."""

from confman_tui.features.drill.events import DrillRoundEnded
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.result import DrillResult
from confman_tui.session.events import FeatureEvent
from confman_tui.tui.state.event_titles import Titles, verdict_titles


def drill_titles(event: FeatureEvent) -> Titles:
    match event:
        case DrillResult():
            return verdict_titles("drill", event)
        case DrillRoundEnded(ended):
            return (f"round {ended.number} of {ended.total} {_round_text(ended)}",)
        case _:
            return ()


def _round_text(ended: DrillRound) -> str:
    if ended.no_return:
        return "not recovered"
    return "checked" if ended.judged else "inconclusive"
