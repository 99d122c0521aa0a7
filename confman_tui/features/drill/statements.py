"""What can be stated about the rounds of a drill."""

from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.findings.advice import MEASURE_PRECISELY, RUN_AGAIN, Advice, AdviceContext
from confman_tui.findings.statement import Statement
from confman_tui.results.number import duration, format_number

_REPEAT_DRILL = "run the drill again"
_MORE_USERS = f"{_REPEAT_DRILL}; too few writes need more users"
_OVER_LIMIT = Advice(Reason.DOWNTIME_OVER_LIMIT.label, "lower the election timeout, or raise --max-unavailable")


class DowntimeWithinLimit(Statement, frozen=True):
    kind = "downtime_within_limit"
    usual_advice = Advice("write downtime")
    limit_s: float

    def sentence(self, names: NodeNames) -> str:
        return f"within the limit of {self.limit_s:g} s in every round"


class DowntimeOverLimit(Statement, frozen=True):
    kind = "downtime_over_limit"
    word = Reason.DOWNTIME_OVER_LIMIT
    usual_advice = _OVER_LIMIT
    limit_s: float
    of: int
    rounds: int

    def sentence(self, names: NodeNames) -> str:
        return f"the limit of {self.limit_s:g} s was exceeded in {self.rounds} of {self.of} rounds"


class DowntimeOverLimitBetweenRounds(Statement, frozen=True):
    kind = "downtime_over_limit_between_rounds"
    word = Reason.DOWNTIME_OVER_LIMIT
    usual_advice = _OVER_LIMIT.for_cause("read the nodes' logs for why writes stopped without a fault")
    limit_s: float
    of: int
    seconds: float

    def sentence(self, names: NodeNames) -> str:
        return f"the limit of {self.limit_s:g} s was exceeded between two rounds ({self.seconds:.2f} s)"


class DowntimeNotChecked(Statement, frozen=True):
    kind = "downtime_not_checked"
    word = Reason.DOWNTIME_NOT_CHECKED
    usual_advice = Advice(Reason.DOWNTIME_NOT_CHECKED, _MORE_USERS)
    limit_s: float
    of: int
    rounds: int

    def sentence(self, names: NodeNames) -> str:
        return f"the limit of {self.limit_s:g} s could not be checked in {self.rounds} of {self.of} rounds"

    def advice_on(self, context: AdviceContext) -> Advice:
        return _fitted_to_load(self.usual_advice, context)


class DowntimeNearLimit(Statement, frozen=True):
    """The limit lies inside the interval of this downtime."""

    kind = "downtime_near_limit"
    word = Reason.DOWNTIME_NOT_CHECKED
    usual_advice = DowntimeNotChecked.usual_advice.for_cause(MEASURE_PRECISELY)
    limit_s: float
    seconds: float
    uncertainty_s: float

    def sentence(self, names: NodeNames) -> str:
        downtime = format_number(duration(self.seconds, self.uncertainty_s))
        return f"the limit of {self.limit_s:g} s could not be checked: {downtime} may be above or below it"


class RoundsWithoutWrites(Statement, frozen=True):
    kind = "rounds_without_writes"
    word = Reason.DOWNTIME_OVER_LIMIT
    usual_advice = _OVER_LIMIT.for_cause("read the nodes' logs; raise --wait for a long election")
    limit_s: float
    of: int
    rounds: int

    def sentence(self, names: NodeNames) -> str:
        return f"writes did not come back within {self.limit_s:g} s in {self.rounds} of {self.of} rounds"


class RoundsNotChecked(Statement, frozen=True):
    kind = "rounds_not_checked"
    usual_advice = Advice(Reason.ROUNDS_NOT_CHECKED, _MORE_USERS)
    if_of_all = Advice(Reason.NO_ROUND_CHECKED, _MORE_USERS)
    if_stopped = if_of_all.for_cause(RUN_AGAIN)

    rounds: int
    of: int
    was_stopped: bool = False

    @property
    def word(self) -> Reason:
        return Reason.NO_ROUND_CHECKED if self.rounds == self.of else Reason.ROUNDS_NOT_CHECKED

    def sentence(self, names: NodeNames) -> str:
        if self.rounds == self.of:
            return "no round could be checked"
        return f"{self.rounds} of {self.of} rounds could not be checked"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.was_stopped:
            return self.if_stopped
        return _fitted_to_load(self.if_of_all if self.rounds == self.of else self.usual_advice, context)


class Halted(Statement, frozen=True):
    kind = "halted"
    usual_advice = Advice.to_look_at_nodes(Reason.HALTED)
    rounds: int
    of: int

    def sentence(self, names: NodeNames) -> str:
        return f"halted after {self.rounds} of {self.of} rounds"


def _fitted_to_load(advice: Advice, context: AdviceContext) -> Advice:
    """Advise more load only where nothing else asks for less. In an open loop, more users would send no more."""
    if context.had_too_much_load:
        return replace(advice, text=_REPEAT_DRILL)
    if context.had_rate:
        return replace(advice, text=f"{_REPEAT_DRILL}; too few writes need a higher --rate")
    return advice
