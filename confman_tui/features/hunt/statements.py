"""What can be stated about a hunt."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.findings.advice import Advice
from confman_tui.findings.statement import Statement


class NoTrialCounted(Statement, frozen=True):
    kind = "no_trial_counted"
    usual_advice = Advice("no trial counted", "see why with `confman-tui runs show`, and a trial's ID")
    trials: int
    why: str | None
    """Why the last trial does not count."""

    def sentence(self, names: NodeNames) -> str:
        return f"no trial counts; the last one does not, since {self.why}" if self.why else "no trial was run"


class PatternsNotTried(Statement, frozen=True):
    """Its subject is the patterns' names."""

    kind = "patterns_not_tried"
    usual_advice = Advice("patterns not tried", "hunt again without that cause; --pattern tries only these")
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"not tried: {self.subject}, since {self.why}"


class OperationsNotChecked(Statement, frozen=True):
    """Its subject is the names of the operations that never succeeded in a hunt."""

    kind = "operations_not_checked"
    usual_advice = Advice("operations not checked", "a trial's run lists the errors; --skip leaves an operation out")

    def sentence(self, names: NodeNames) -> str:
        return f"not checked: {self.subject}, which never succeeded"
