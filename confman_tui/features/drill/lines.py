"""The event log's lines on a drill."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text import numbers
from confman_tui.features.drill.events import DrillRoundEnded
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.page.headline import drill_headline
from confman_tui.features.drill.page.tables import with_named_reasons
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import round_downtime
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.printing.run_lines import verdict_level
from confman_tui.results.number import duration, format_number
from confman_tui.session.events import FeatureEvent, Level


def drill_line(event: FeatureEvent, names: NodeNames, now: float) -> EventLine | None:
    match event:
        case DrillRoundEnded(ended):
            return _drill_round_line(with_named_reasons(ended, names), names, now)
        case DrillResult():
            return EventLine(now, "◆", f"drill {drill_headline(event).sentence}", Topic.RUNS, verdict_level(event))
        case _:
            return None


def _drill_round_line(round_: DrillRound, names: NodeNames, now: float) -> EventLine:
    """Return the line on a drill round that has ended: what it cost the clients, and whether the node came back.

    An inconclusive round gives its reason and no downtime. The downtime has its margin of error only if it is
    imprecise. A client stall that is much longer than the downtime comes first, since the downtime then understates
    what users felt.
    """
    head = f"drill round {round_.number} of {round_.total}"
    back = ""
    if round_.return_s is not None:
        back = f", back after {numbers.short_seconds(round_.return_s)}"
        if round_.back is not None and not round_.has_caught_up:
            back += " but not seen to catch up"
    elif round_.no_return:
        back = f"; {names(round_.fault.node) if round_.fault else 'the node'} {round_.no_return}"
    if not round_.judged:
        return EventLine(now, "◆", f"{head} inconclusive: {round_.reason}{back}", Topic.RUNS, Level.WARNING)
    gap = round_downtime(round_)
    length = numbers.seconds(gap.seconds) if gap.seconds else "no"
    if gap.is_imprecise:
        length = format_number(duration(gap.seconds, gap.margin))
    costs = [f"{length} write downtime"]
    if (stall := round_.stall) is not None and not stall.is_negligible:
        costs.insert(0 if stall.outlasts(gap.seconds) else 1, str(stall))
    text = f"{head}: {', '.join(costs)}"
    return EventLine(now, "◆", text + back, Topic.RUNS, Level.WARNING if round_.no_return else Level.INFO)
