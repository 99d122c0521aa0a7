"""What the verdict line says of a drill."""

from dataclasses import replace
from functools import partial

from confman_tui.core.text import numbers
from confman_tui.features.drill.dashboard import DrillDashboard
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import drill_headline_metrics, measured_downtimes
from confman_tui.presentation.page import HeadlineTopic
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, PartRank, clean, fit
from confman_tui.tui.widgets.verdict_line import parts_above_row

_WAIT_WIDTHS = (96, 58, 38)


def ended_drill_parts(result: DrillResult, theme: ThemeStyles) -> list[Part]:
    progress = drill_headline_metrics(result.rounds)[0].text
    parts = parts_above_row(result, DRILL_NAME, theme)
    return [replace(part, rank=HeadlineTopic.CAPACITY) if part.text == progress else part for part in parts]


def drill_progress_parts(drill: DrillDashboard, state: UiState, theme: ThemeStyles) -> list[Part]:
    """Return a running drill's verdict so far, and its rounds. Nothing has passed before the writes are checked."""
    drill_part = partial(Part, short_rank=PartRank.EXTRA)
    if failure := _failure_so_far(drill, state):
        verdict = drill_part(f"✗ drill so far: {failure}", f"bold {theme.alarm}", short=f"✗ {failure}")
    elif warning := _warning_so_far(drill):
        verdict = drill_part(f"▲ drill so far: {warning}", f"bold {theme.warn}", short=f"▲ {warning}")
    elif state.is_replay:  # a recording does not have the limit of the write downtime
        verdict = drill_part("▸ drill: no verdict yet", theme.text, short="▸ no verdict yet")
    else:
        verdict = drill_part("▸ drill: no check has failed", theme.text, short="▸ no check failed")
    rounds = drill.rounds
    if drill.why_waiting:
        return [verdict, _waiting_round_part(len(rounds) + 1, drill.why_waiting, theme)]
    if not rounds:
        return [verdict, Part("round 1", theme.text)]
    progress = drill_headline_metrics(rounds)[0].text
    return [verdict, drill_part(progress, theme.text, short=f"{len(rounds)}/{rounds[-1].total} rounds")]


def _waiting_round_part(number: int, why: str, theme: ThemeStyles) -> Part:
    text = clean(f"round {number} waits: {why}")
    shorter = tuple(fit(text, width) for width in _WAIT_WIDTHS)
    return Part(text, f"bold {theme.warn}", terse=shorter)


def _failure_so_far(drill: DrillDashboard, state: UiState) -> str:
    rounds = drill.rounds
    if unrecovered := [round_ for round_ in rounds if round_.no_return]:
        return f"no recovery in round {unrecovered[0].number}"
    if any(threshold.failed for threshold in state.thresholds):
        return "threshold failed"
    limit_s = drill.downtime_limit_s(state)
    if limit_s is None:
        return ""
    gaps = measured_downtimes(rounds)
    if any(gap.exceeds(limit_s) for gap in gaps):
        return "downtime over the limit"
    rounds_within_limit = sum(gap.is_within(limit_s) for gap in gaps)
    return "" if rounds_within_limit == len(rounds) else "downtime not checked"


def _warning_so_far(drill: DrillDashboard) -> str:
    rounds = drill.rounds
    if drill.row.has_stale_reads:
        return "stale reads"
    if inconclusive := sum(not round_.judged for round_ in rounds):
        return f"{numbers.counted(inconclusive, 'round', grouped=False)} inconclusive"
    return ""
