"""The rounds of a drill in the dashboard's table."""

from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import two_decimals
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.features.drill.events import DrillRoundEnded
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.page.tables import faulted_node_name, winner_name, with_named_reasons
from confman_tui.features.drill.statistics import round_downtime
from confman_tui.presentation.page import Tone
from confman_tui.presentation.tables.election_text import stall_cell
from confman_tui.session.events import Event, ScenarioStarted
from confman_tui.settings.command_table import DRILL
from confman_tui.tui.state.step_cells import RESULT_COLUMN
from confman_tui.tui.state.steps import ListedStep, StepColumn, Steps

_COLUMNS = (
    StepColumn("fault", 4, left_aligned=True),
    StepColumn("node", 2, left_aligned=True),
    StepColumn("winner", 3, left_aligned=True),
    StepColumn("downtime"),
    StepColumn("stall", 1),
    RESULT_COLUMN,
)
_SHOWN_BEFORE_FAULT_S = 2.0
_ROUND = "round"


def first_steps(started: ScenarioStarted) -> Steps:
    first = ListedStep(f"{_ROUND} 1", {}, started.at)
    began = started.at + started.warmup_s
    return Steps(
        DRILL, _ROUND, _COLUMNS, began, (first,), started.planned_steps, are_of_session=True, feature_name=DRILL
    )


def steps_after(event: Event, steps: Steps, names: NodeNames, limit_s: float | None, now: float) -> Steps:
    if not isinstance(event, DrillRoundEnded):
        return steps
    ended = event.round
    end = ended.ended or now
    step = ListedStep(f"{_ROUND} {ended.number}", {}, steps.entries[-1].start, end)
    steps = steps.with_step(with_round(step, ended, names, limit_s))
    if not ended.is_last:
        steps = steps.with_step(ListedStep(f"{_ROUND} {ended.number + 1}", {}, end))
    return replace(steps, planned=ended.total)


def with_round(step: ListedStep, round_: DrillRound, name_of: NodeNames, limit_s: float | None) -> ListedStep:
    outcome, tone = _round_outcome(round_, limit_s)
    stall = round_.stall
    cells = {
        "fault": numbers.UNKNOWN_TEXT if round_.fault is None else round_.fault.name,
        "node": faulted_node_name(round_, name_of),
        "winner": winner_name(round_, name_of),
        "downtime": _downtime_text(round_),
        "stall": stall_cell(stall, " s"),
        RESULT_COLUMN.title: outcome,
    }
    reason = with_named_reasons(round_, name_of).reason
    facts = [outcome, f"write downtime {cells['downtime']}" if round_.judged else reason]
    if stall is not None and not stall.is_negligible:
        facts.append(f"client stall {cells['stall']}")
    start = max(step.start, (round_.began or step.start) - _SHOWN_BEFORE_FAULT_S)
    return replace(step, cells=cells, start=start, tone=tone, summary=" · ".join(facts), result=round_)


def _downtime_text(round_: DrillRound) -> str:
    downtime = round_downtime(round_)
    if not round_.judged or (not downtime.seconds and unproven_downtime(round_.election).seconds):
        return "unknown"
    margin = f" ± {two_decimals(downtime.margin)}" if downtime.is_imprecise else ""
    return f"{two_decimals(downtime.seconds)}{margin} s"


def _round_outcome(round_: DrillRound, limit_s: float | None) -> tuple[str, Tone]:
    """Say how a round ended. None has passed: the writes are only read back after the last."""
    if round_.no_return:
        return "✗ no recovery", "bad"
    if not round_.judged:
        return "▲ inconclusive", "warn"
    downtime = max(round_downtime(round_), unproven_downtime(round_.election))
    if limit_s is not None and downtime.exceeds(limit_s):
        return "✗ over the limit", "bad"
    if limit_s is not None and not downtime.is_within(limit_s):
        return "▲ limit not checked", "warn"
    if round_.return_s is None:
        return "ended", "plain"
    return ("recovered" if round_.has_caught_up else "follows again"), "plain"
