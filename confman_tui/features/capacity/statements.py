"""What can be stated about a capacity search."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.statement import Statement
from confman_tui.results.client_findings import RequestsThrottled


class NoRateSustained(Statement, frozen=True):
    kind = "no_rate_sustained"
    usual_advice = Advice(Reason.NO_RATE_SUSTAINED, "start lower with --rate, or relax --threshold")
    if_at_lowest_rate = usual_advice.for_cause("relax --threshold")
    if_not_measured = usual_advice.for_cause("remove what ended the search, and search again")
    if_on_busy_machine = usual_advice.for_cause("search again on an idle machine")

    text: str
    is_measured: bool
    """Whether the cluster failed at the lowest rate. If not, something else ended the search."""
    is_unreliable: bool = False
    is_at_lowest_rate: bool = False

    def sentence(self, names: NodeNames) -> str:
        return self.text

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.is_unreliable:
            return self.if_on_busy_machine
        if not self.is_measured:
            return self.if_not_measured
        return self.if_at_lowest_rate if self.is_at_lowest_rate else self.usual_advice


class SearchThrottled(Statement, frozen=True):
    kind = "search_throttled"
    word = Reason.THROTTLED
    usual_advice = RequestsThrottled.usual_advice

    def sentence(self, names: NodeNames) -> str:
        return "requests were throttled, so the search measured the rate limit"
