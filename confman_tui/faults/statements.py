"""What can be stated about an injected fault, and about its node's recovery."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import DowntimeKind
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import in_brackets
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.statement import NodeCondition, Statement
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind

_NO_LEADER = Reason("no leader after the fault")
_CUT_SHORT_WORDS = {
    DowntimeKind.NO_LEADER: _NO_LEADER,
    DowntimeKind.REFUSED: Reason("writes refused after the fault"),
    DowntimeKind.SLOW: Reason("writes too slow after the fault"),
    DowntimeKind.UNREACHABLE: Reason("unreachable after the fault"),
    DowntimeKind.LEADER_UNREACHABLE: _NO_LEADER,
    None: Reason("no writes after the fault"),
}
_NOT_INJECTED = Advice(Reason.FAULT_NOT_INJECTED, "check the fault's target, and that every node is up before it")
_LEFT_DOWN = Advice(Reason.NODE_LEFT_DOWN.label, "bring the node back before the run ends")
_NOT_RECOVERED = Advice(Reason.NOT_RECOVERED, "read the node's log; raise --wait for a slow start")


class FaultCounts(Statement, frozen=True):
    kind = "fault_counts"
    usual_advice = Advice("fault")
    requested: int
    confirmed: int
    recovered: int
    not_caught_up: int = 0
    """How many of the ``recovered`` nodes followed the leader again, but were not seen to catch up."""

    def sentence(self, names: NodeNames) -> str:
        parts = [f"{self.confirmed} of {self.requested} took effect"]
        if self.recovered > self.not_caught_up:
            parts.append(f"{self.recovered - self.not_caught_up} recovered")
        if self.not_caught_up:
            parts.append(f"{self.not_caught_up} back but not seen to catch up")
        return ", ".join(parts)


class FaultCommandStarted(Statement, frozen=True):
    kind = "fault_command"
    usual_advice = Advice("fault")
    action: str
    line: str

    def sentence(self, names: NodeNames) -> str:
        return f"{self.action} {self.nodes_text(names)}: running {self.line}"


class NodeStartedAgain(Statement, frozen=True):
    """This program has started a node of the user's as it ran, and leaves it running."""

    kind = "node_started_again"
    usual_advice = Advice("node recovery")
    pid: int

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} has the new pid {self.pid}: a stop script with pid files may miss it"


class FaultCutShort(Statement, frozen=True):
    """The fault was undone after ``seconds`` without a leader or an acknowledged write."""

    kind = "fault_cut_short"
    usual_advice = Advice("fault cut short", "read the other nodes' logs for why they did not take over")
    if_with_leader = usual_advice.for_cause("read the leader's log for why it acknowledged no write")
    if_unreachable = usual_advice.for_cause("check that the fault leaves this machine's route to the other nodes open")

    fault: FaultKind
    seconds: float
    downtime: DowntimeKind | None
    why: str | None
    earlier_s: float = 0.0
    """How long the outage had lasted before the fault."""
    has_several_causes: bool = False

    @property
    def word(self) -> Reason:
        return _CUT_SHORT_WORDS[self.downtime]

    def sentence(self, names: NodeNames) -> str:
        during = f"for {self.seconds:.0f} s while {self.nodes_text(names)} was {PAST_TENSE[self.fault]}"
        advice = "" if self.downtime == DowntimeKind.REFUSED else "; a longer --wait allows a longer election"
        if self.earlier_s:
            during += f" (the outage began {self.earlier_s:.0f} s before that)"
        if self.downtime == DowntimeKind.NO_LEADER and not self.has_several_causes:
            return f"the cluster had no working leader {during}, so the fault was cut short{advice}"
        why = f": {self.why}" if self.why else ""
        return f"no write was acknowledged {during}, so the fault was cut short{why}{advice}"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.downtime in (DowntimeKind.REFUSED, DowntimeKind.SLOW):
            return self.if_with_leader
        return self.if_unreachable if self.downtime is DowntimeKind.UNREACHABLE else self.usual_advice


class OutageBeforeFault(Statement, frozen=True):
    """The fault was undone after only ``seconds``, because of an outage that began ``earlier_s`` before it."""

    kind = "outage_before_fault"
    word = Reason("outage before the fault")
    usual_advice = Advice("outage before the fault", "let writes resume before the next fault, or raise --wait")
    fault: FaultKind
    seconds: float
    earlier_s: float

    def sentence(self, names: NodeNames) -> str:
        fault = f"{self.nodes_text(names)} was {PAST_TENSE[self.fault]}"
        began = f"the outage began {self.earlier_s:.0f} s before {fault}"
        return f"{began}, so that fault was cut short after {self.seconds:.1f} s"


class FaultWithoutEffect(Statement, frozen=True):
    kind = "fault_without_effect"
    word = Reason.FAULT_NOT_INJECTED
    usual_advice = _NOT_INJECTED
    if_by_command = usual_advice.for_cause("run the fault's command by hand")
    if_continued = usual_advice.for_cause("start the node from a shell; tmux continues a pane's own command at once")

    fault: FaultKind
    why: str
    advice: str
    is_signalled_pause: bool = False

    def sentence(self, names: NodeNames) -> str:
        why = self.why or "the run ended before any effect was seen"
        return f"{self.nodes_text(names)} was not {PAST_TENSE[self.fault]}: {why}{in_brackets(self.advice)}"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.is_signalled_pause and self.why:
            return self.if_continued
        return self.if_by_command if context.had_fault_command and self.why else self.usual_advice


class FaultAfterLoad(Statement, frozen=True):
    kind = "fault_after_load"
    word = Reason.FAULT_NOT_INJECTED
    usual_advice = _NOT_INJECTED.for_cause("inject it earlier, or run for longer")
    fault: FaultKind

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} was {PAST_TENSE[self.fault]} only after the load had ended"


class FaultNotUndone(NodeCondition, frozen=True):
    kind = "fault_not_undone"
    usual_advice = _LEFT_DOWN
    if_of_links = Advice(Reason.FAULT_NOT_UNDONE, "undo the fault, with the printed command if there is one")

    fault: FaultKind
    advice: str
    """How to bring the node back."""

    @property
    def word(self) -> Reason:
        return Reason.FAULT_NOT_UNDONE if self.fault.takes_amount else Reason.NODE_LEFT_DOWN

    def sentence(self, names: NodeNames) -> str:
        state = "left down" if self.fault.ends_process else f"still {PAST_TENSE[self.fault]}"
        advice = "" if self.at_run_end else self.advice  # the command repeats it if the node is not back by its end
        return f"{self.nodes_text(names)} {self.is_text(state)}{in_brackets(advice)}"

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_of_links if self.fault.takes_amount else self.usual_advice


class FaultUnconfirmed(FaultNotUndone, frozen=True):
    kind = "fault_unconfirmed"
    usual_advice = _LEFT_DOWN.for_cause("check the node, and undo the fault if it took effect")

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} may have been {PAST_TENSE[self.fault]}{in_brackets(self.advice)}"


class FaultOverlong(Statement, frozen=True):
    kind = "fault_overlong"
    word = Reason("fault lasted too long")
    usual_advice = Advice("fault lasted too long", "keep this program running, and the undo command quick")
    fault: FaultKind
    seconds: float
    asked_s: float

    def sentence(self, names: NodeNames) -> str:
        how_long = f"for {self.seconds:.1f} s instead of {self.asked_s:g} s"
        return f"{self.nodes_text(names)} was {PAST_TENSE[self.fault]} {how_long}"


class FaultUndoneByGuard(Statement, frozen=True):
    kind = "fault_undone_by_guard"
    usual_advice = Advice("fault")
    fault: FaultKind

    def sentence(self, names: NodeNames) -> str:
        during = f"while {self.nodes_text(names)} was {PAST_TENSE[self.fault]}"
        return f"this program was held up {during}, so its guard process ended the fault"


class GracefulKill(Statement, frozen=True):
    kind = "graceful_kill"
    word = Reason("kill was graceful")
    usual_advice = Advice("kill was graceful", "make --kill-cmd send SIGKILL")

    def short_sentence(self, names: NodeNames) -> str:
        return f"the kill of {self.nodes_text(names)} behaved like a graceful stop"

    def sentence(self, names: NodeNames) -> str:
        return (
            f"the kill of {self.nodes_text(names)} behaved like a graceful stop, with a successor at once: if the "
            "command sends SIGTERM, a crash would cost more"
        )


class ReturnedEarly(Statement, frozen=True):
    kind = "returned_early"
    word = Reason.RETURNED_EARLY
    usual_advice = Advice(word.label, "if a supervisor restarted it, turn that off for the run")
    if_resumed = usual_advice.for_cause("find out what else undid the fault")

    fault: FaultKind
    seconds: float

    def sentence(self, names: NodeNames) -> str:
        when = f"{self.seconds:.1f} s after it was {PAST_TENSE[self.fault]}"
        undone = "restarted" if self.fault.ends_process else "resumed"
        return f"{self.nodes_text(names)} was {undone} {when}, not by this program"

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.usual_advice if self.fault.ends_process else self.if_resumed


class NotRecovered(NodeCondition, frozen=True):
    kind = "not_recovered"
    word = Reason.NOT_RECOVERED
    usual_advice = _NOT_RECOVERED
    if_not_undone = usual_advice.for_cause("read the node's log, and bring it back by hand")

    fault: FaultKind
    why: str
    advice: str
    """How to bring the node back; empty if its fault was undone."""

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} did not come back: {self.why}{in_brackets(self.advice)}"

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_not_undone if self.advice and not context.is_own_cluster else self.usual_advice


class RecoveredTooLate(Statement, frozen=True):
    kind = "recovered_too_late"
    word = Reason.NOT_RECOVERED
    usual_advice = _NOT_RECOVERED
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} did not come back in time: {self.why}"


class RecoveredAfterLoad(Statement, frozen=True):
    kind = "recovered_after_load"
    usual_advice = Advice("node recovery")
    seconds: float
    after_load_s: float
    has_caught_up: bool = True
    """Whether the node was seen to catch up, and not only to follow the leader."""

    def sentence(self, names: NodeNames) -> str:
        when = f"{self.after_load_s:.1f} s after the load had ended"
        what = "recovered" if self.has_caught_up else "followed the leader again"
        return f"{self.nodes_text(names)} {what} after {self.seconds:.1f} s, {when}"


class RecoveryNotObserved(NodeCondition, frozen=True):
    kind = "recovery_not_observed"
    usual_advice = Advice("recovery not observed", "let the program run until the node has caught up")
    fault: FaultKind
    advice: str

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} was not yet seen to recover{in_brackets(self.advice)}"


class DownAgain(NodeCondition, frozen=True):
    kind = "down_again"
    word = Reason.NOT_RECOVERED
    usual_advice = _NOT_RECOVERED.for_cause("read the node's log for why it went down")
    advice: str
    timed_out: bool = False
    returns_errors: bool = False

    def sentence(self, names: NodeNames) -> str:
        silent = "unresponsive" if self.at_run_end else "unresponsive now"
        state = silent if self.timed_out else "down again"
        if self.returns_errors:
            state = "responding with an error"
        return f"{self.nodes_text(names)} came back, but {self.is_text(state)}{in_brackets(self.advice)}"


class WritesDidNotResume(Statement, frozen=True):
    kind = "writes_did_not_resume"
    usual_advice = Advice.to_look_at_nodes(Reason.WRITES_DID_NOT_RESUME, follows_from_fault=True)
    if_resumed_late = Advice.to_look_at_nodes(Reason.WRITES_RESUMED_LATE, follows_from_fault=True)

    seconds: float
    why: str | None
    resumed_after_s: float | None = None
    """How long after the load's end writes resumed, if that was seen."""

    @property
    def word(self) -> Reason:
        return Reason.WRITES_DID_NOT_RESUME if self.resumed_after_s is None else Reason.WRITES_RESUMED_LATE

    def sentence(self, names: NodeNames) -> str:
        text = f"no write was accepted in the last {self.seconds:.1f} s"
        if self.resumed_after_s is not None:
            text += f" of the load, nor until {self.resumed_after_s:.1f} s after the load"
        return text + in_brackets(self.why)

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.usual_advice if self.resumed_after_s is None else self.if_resumed_late
