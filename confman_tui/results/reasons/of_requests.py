"""What can be stated about a run's requests."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.statement import Statement


class NeverSent(Statement, frozen=True):
    kind = "never_sent"
    usual_advice = Advice(Reason.NEVER_SENT, "lower --rate, or raise --users")
    if_in_outage = usual_advice.for_cause("run for longer, to catch up")
    if_generator_bound = usual_advice.for_cause("try a faster or idle machine")

    count: int
    due: int

    def short_sentence(self, names: NodeNames) -> str:
        return f"{self.count:,} of {self.due:,} requests were scheduled but never sent"

    def sentence(self, names: NodeNames) -> str:
        return f"{self.count:,} of {self.due:,} requests were scheduled but never sent: they are not in the results"

    def advice_on(self, context: AdviceContext) -> Advice:
        if context.was_generator_bound:
            return self.if_generator_bound
        if context.had_incident:
            return self.if_in_outage  # more users would not help: in an outage, all of them wait
        return self.usual_advice


class CountNotReached(Statement, frozen=True):
    kind = "count_not_reached"
    usual_advice = Advice("count not reached", "raise --duration, or leave it out")
    sent: int
    count: int

    def sentence(self, names: NodeNames) -> str:
        return f"the duration was over after {self.sent:,} of {counted(self.count, 'request')}"


class FewerRequestsThanUsers(Statement, frozen=True):
    kind = "fewer_requests_than_users"
    usual_advice = Advice("fewer requests than users", "raise --count, or lower --users")
    count: int
    users: int

    def sentence(self, names: NodeNames) -> str:
        idle = self.users - self.count
        return f"{self.users:,} users shared {counted(self.count, 'request')}, so at least {idle:,} sent none"


class RequestsHung(Statement, frozen=True):
    kind = "requests_hung"
    usual_advice = Advice(Reason.REQUESTS_HUNG, "set a request or stop timeout")
    count: int

    def short_sentence(self, names: NodeNames) -> str:
        return f"left out: {counted(self.count, 'request')} that still hung"

    def sentence(self, names: NodeNames) -> str:
        return f"the results leave out {counted(self.count, 'request')} that still hung when the users were stopped"


class NoSuccess(Statement, frozen=True):
    kind = "no_success"
    usual_advice = Advice.to_look_at_nodes(Reason.NO_SUCCESS, follows_from_fault=True)
    runs: int
    of: int

    @property
    def word(self) -> Reason:
        if self.runs < self.of:
            return Reason(f"{Reason.NO_SUCCESS} in {self.runs} of {self.of} runs")
        return Reason.NO_SUCCESS

    def sentence(self, names: NodeNames) -> str:
        return str(self.word)  # the finding's short label says it all, including in how many of the runs
