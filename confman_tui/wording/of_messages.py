"""The wordings of what was recorded only as text: an error's message, a health finding, or a comparison's doubt."""

from __future__ import annotations

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, Reason
from confman_tui.history.statement import Quote
from confman_tui.results.reasons.statements import NotCheckedAgain, RunDidNotPass
from confman_tui.wording.base import Advice, NoteWording, Wording

ON_ANY_REASON = Advice("verdict", "")
ON_FAILED_RUN = Advice("failed", "see why with `confman-tui runs show`, and a failed run's ID")
ON_UNLIKE_RUNS = Advice("not comparable", "run both sides with the same settings")
ON_MESSAGES = (
    Advice(Reason.ABORTED, ""),
    Advice(Reason.OWN_BUG, "report it, with the file of its traceback"),
    Advice(Reason.FILES_NOT_WRITTEN, "free some space, or choose another --output-dir"),
    Advice(Reason.LIMIT_NOT_FOUND, "raise --max-rate if that ended the search, and search again"),
    Advice(Reason.NO_LEADER, "if none leads now, start a majority of the voters; else read the nodes' logs"),
    Advice(Reason.LEADER_NOT_LISTED, "list every member in --nodes"),
    Advice(Reason.POLLS_REFUSED, "check the credentials, and the rate limit for this client"),
    Advice("alarms", "free space in the cluster, and disarm the alarm"),
    Advice.to_look_at_nodes("end state"),
    Advice(Reason.UNPLANNED_INCIDENT, "run it again on an idle machine"),
    Advice("no results", "wait for the run, or run it again"),
    Advice("history", "run it again, and keep all files of its folder"),
    ON_FAILED_RUN,
    ON_UNLIKE_RUNS,
)
"""For the reasons and checks that no kind of statement has."""


class QuoteWording(Wording[Quote]):
    advice = Advice.to_look_at_nodes("verdict", when="a health finding")

    def sentence(self, found: Quote, names: NodeNames) -> str:
        return names.in_quoted_text(found.text)


class NotCheckedAgainWording(Wording[NotCheckedAgain]):
    advice = ON_ANY_REASON.for_cause("it was not checked again", ON_FAILED_RUN.text)

    def sentence(self, found: NotCheckedAgain, names: NodeNames) -> str:
        return f"as recorded, not checked again: {names.in_quoted_text(found.text)}"


class RunDidNotPassWording(NoteWording[RunDidNotPass]):
    label = "not checked again"

    def sentence(self, found: RunDidNotPass, names: NodeNames) -> str:
        return f"{run_itself_text(found.exit_code)} (exit code {found.exit_code}): {names.in_quoted_text(found.why)}"


def run_itself_text(exit_code: int) -> str:
    is_inconclusive = exit_code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED)
    return "the run itself was inconclusive" if is_inconclusive else "the run itself failed"
