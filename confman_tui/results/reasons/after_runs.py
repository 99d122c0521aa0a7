"""What can be stated after the runs: about the last checks, the clean-up, the nodes' data, and a saved run."""

from msgspec import field

from confman_tui.checks.durability.finding import advice_on_stop
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, Reason
from confman_tui.core.sizes import format_size
from confman_tui.findings.advice import ON_FAILED_RUN, Advice, AdviceContext
from confman_tui.findings.statement import Quote, Statement
from confman_tui.history.write_verdict import StopCause


class RejectedWritesUnread(Statement, frozen=True):
    kind = "rejected_writes_unread"
    word = Reason.LATE_CHECK_CUT_SHORT
    usual_advice = Advice(Reason.LATE_CHECK_CUT_SHORT, "keep every node up until the program has ended")
    unread: int
    of: int
    stop_cause: StopCause | None = None

    def sentence(self, names: NodeNames) -> str:
        why = "" if self.stop_cause is None else f": {self.stop_cause.text}"
        return f"{self.unread:,} of {self.of:,} rejected writes could not be checked again{why}"

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.usual_advice if self.stop_cause is None else advice_on_stop(self.word, self.stop_cause)


class LateWaitSkipped(Statement, frozen=True):
    """The user skipped the last ``seconds`` of ``--late``."""

    kind = "late_wait_skipped"
    word = Reason.LATE_CHECK_CUT_SHORT
    usual_advice = advice_on_stop(word, StopCause.SKIPPED)
    seconds: float

    def short_sentence(self, names: NodeNames) -> str:
        return f"the last {self.seconds:.1f} s of --late were skipped"

    def sentence(self, names: NodeNames) -> str:
        return f"the last {self.seconds:.1f} s of the wait for late effects of rejected writes (--late) were skipped"


class KeysLeftBehind(Statement, frozen=True):
    kind = "keys_left_behind"
    usual_advice = Advice(
        Reason.KEYS_LEFT_BEHIND, "run `confman-tui clean` when the cluster serves, with credentials that may delete"
    )

    why: str
    left: str

    def sentence(self, names: NodeNames) -> str:
        return f"cleaning failed ({self.why}): {self.left}"


class HistoryTruncated(Statement, frozen=True):
    kind = "history_truncated"
    word = Reason.NONE
    usual_advice = Advice("history", "run for less time to keep the whole history", is_general=False)
    operations: int = field(name="saved")

    def sentence(self, names: NodeNames) -> str:
        return f"truncated at {self.operations:,} operations, so the run can't be checked again in full"


class NothingToCheck(Statement, frozen=True):
    kind = "nothing_to_check"
    word = Reason.NONE
    usual_advice = Advice("history", "run a scenario that writes, or add --check-reads", is_general=False)

    def sentence(self, names: NodeNames) -> str:
        return "nothing to check: the run wrote nothing, and --check-reads was off"


class NotCheckedAgain(Quote, frozen=True):
    kind = "not_checked_again"
    usual_advice = Advice("verdict", ON_FAILED_RUN.text, is_general=False)

    def sentence(self, names: NodeNames) -> str:
        return f"as recorded, not checked again: {super().sentence(names)}"


class RunDidNotPass(Statement, frozen=True):
    """Says beside the repeated checks that the run has failed for a reason that is none of them."""

    kind = "run_did_not_pass"
    usual_advice = Advice("not checked again")
    exit_code: int
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"{run_itself_text(self.exit_code)} (exit code {self.exit_code}): {names.in_quoted_text(self.why)}"


def run_itself_text(exit_code: int) -> str:
    is_inconclusive = exit_code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED)
    return "the run itself was inconclusive" if is_inconclusive else "the run itself failed"


class NodeDataKept(Statement, frozen=True):
    kind = "node_data_kept"
    usual_advice = Advice("node data")
    path: str
    bytes: int
    limit_bytes: int

    def sentence(self, names: NodeNames) -> str:
        return f"{format_size(self.bytes)} kept in {self.path} (limit: {format_size(self.limit_bytes)})"


class NodeDataChanging(Statement, frozen=True):
    kind = "node_data_changing"
    usual_advice = Advice("node data")

    def sentence(self, names: NodeNames) -> str:
        return f"the files of {self.nodes_text(names)} changed while they were copied"


class NodeDataTooLarge(Statement, frozen=True):
    kind = "node_data_too_large"
    usual_advice = Advice("node data")
    bytes: int
    limit_bytes: int
    used_bytes: int
    """How much of the limit earlier runs took."""

    def sentence(self, names: NodeNames) -> str:
        earlier = f", of which earlier runs took {format_size(self.used_bytes)}" if self.used_bytes else ""
        limit = format_size(self.limit_bytes)
        return f"not kept: it has {format_size(self.bytes)}, and the limit is {limit}{earlier}"


class NodeDataNotKept(Statement, frozen=True):
    kind = "node_data_not_kept"
    usual_advice = Advice("node data")
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"not kept: {self.why}"
