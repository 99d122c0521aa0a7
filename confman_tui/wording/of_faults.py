"""The wordings of injected faults, and of their nodes' recovery."""

from __future__ import annotations

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import DowntimeKind
from confman_tui.core.errors import Reason
from confman_tui.faults.statements import (
    DownAgain,
    FaultAfterLoad,
    FaultCommandStarted,
    FaultCounts,
    FaultCutShort,
    FaultNotUndone,
    FaultOverlong,
    FaultUnconfirmed,
    FaultUndoneByGuard,
    FaultWithoutEffect,
    GracefulKill,
    NodeStartedAgain,
    NotRecovered,
    OutageBeforeFault,
    RecoveredAfterLoad,
    RecoveredTooLate,
    RecoveryNotObserved,
    ReturnedEarly,
)
from confman_tui.results.reasons.statements import NodeLost
from confman_tui.results.tree import ran_own_cluster
from confman_tui.results.verdict import label_of
from confman_tui.settings.faults.kinds import PAST_TENSE
from confman_tui.wording.base import (
    Advice,
    AdviceContext,
    NoteWording,
    Wording,
    in_brackets,
    is_text,
    nodes_text,
)

_NOT_INJECTED = Advice(Reason.FAULT_NOT_INJECTED, "check the fault's target, and that every node is up before it")
_LEFT_DOWN = Advice(label_of(Reason.NODE_LEFT_DOWN), "bring the node back before the run ends")
_NOT_RECOVERED = Advice(Reason.NOT_RECOVERED, "read the node's log; raise --wait for a slow start")


class FaultCountsWording(NoteWording[FaultCounts]):
    label = "fault"

    def sentence(self, found: FaultCounts, names: NodeNames) -> str:
        parts = [f"{found.confirmed} of {found.requested} took effect"]
        if found.recovered > found.not_caught_up:
            parts.append(f"{found.recovered - found.not_caught_up} recovered")
        if found.not_caught_up:
            parts.append(f"{found.not_caught_up} back but not seen to catch up")
        return ", ".join(parts)


class FaultCommandStartedWording(NoteWording[FaultCommandStarted]):
    label = "fault"

    def sentence(self, found: FaultCommandStarted, names: NodeNames) -> str:
        return f"{found.action} {nodes_text(found, names)}: running {found.line}"


class NodeStartedAgainWording(NoteWording[NodeStartedAgain]):
    label = "node recovery"

    def sentence(self, found: NodeStartedAgain, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} has the new pid {found.pid}: a stop script with pid files may miss it"


class FaultCutShortWording(Wording[FaultCutShort]):
    advice = Advice("fault cut short", "read the other nodes' logs for why they did not take over")
    with_leader = advice.for_cause("there was a leader", "read the leader's log for why it acknowledged no write")
    unreachable = advice.for_cause(
        "the nodes were unreachable", "check that the fault leaves this machine's route to the other nodes open"
    )

    def sentence(self, found: FaultCutShort, names: NodeNames) -> str:
        during = f"for {found.seconds:.0f} s while {nodes_text(found, names)} was {PAST_TENSE[found.fault]}"
        advice = "" if found.downtime == DowntimeKind.REFUSED else "; a longer --wait allows a longer election"
        if found.earlier_s:
            during += f" (the outage began {found.earlier_s:.0f} s before that)"
        if found.downtime == DowntimeKind.NO_LEADER and not found.has_several_causes:
            return f"the cluster had no working leader {during}, so the fault was cut short{advice}"
        why = f": {found.why}" if found.why else ""
        return f"no write was acknowledged {during}, so the fault was cut short{why}{advice}"

    def advice_on(self, found: FaultCutShort, context: AdviceContext) -> Advice:
        if found.downtime in (DowntimeKind.REFUSED, DowntimeKind.SLOW):
            return self.with_leader
        return self.unreachable if found.downtime is DowntimeKind.UNREACHABLE else self.advice


class OutageBeforeFaultWording(Wording[OutageBeforeFault]):
    advice = Advice("outage before the fault", "let writes resume before the next fault, or raise --wait")

    def sentence(self, found: OutageBeforeFault, names: NodeNames) -> str:
        fault = f"{nodes_text(found, names)} was {PAST_TENSE[found.fault]}"
        began = f"the outage began {found.earlier_s:.0f} s before {fault}"
        return f"{began}, so that fault was cut short after {found.seconds:.1f} s"


class FaultWithoutEffectWording(Wording[FaultWithoutEffect]):
    advice = _NOT_INJECTED
    by_command = advice.for_cause("its command had no effect", "run the fault's command by hand")
    continued = advice.for_cause(
        "its process did not stay stopped", "start the node from a shell; tmux continues a pane's own command at once"
    )

    def sentence(self, found: FaultWithoutEffect, names: NodeNames) -> str:
        why = found.why or "the run ended before any effect was seen"
        return f"{nodes_text(found, names)} was not {PAST_TENSE[found.fault]}: {why}{in_brackets(found.advice)}"

    def advice_on(self, found: FaultWithoutEffect, context: AdviceContext) -> Advice:
        if found.is_signalled_pause and found.why:
            return self.continued
        has_command = any(fault.command is not None for run in context.runs for fault in run.faults)
        return self.by_command if has_command and found.why else self.advice


class FaultAfterLoadWording(Wording[FaultAfterLoad]):
    advice = _NOT_INJECTED.for_cause("it took effect after the load", "inject it earlier, or run for longer")

    def sentence(self, found: FaultAfterLoad, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} was {PAST_TENSE[found.fault]} only after the load had ended"


class FaultUnconfirmedWording(Wording[FaultUnconfirmed]):
    advice = _LEFT_DOWN.for_cause("the fault was not confirmed", "check the node, and undo the fault if it took effect")

    def sentence(self, found: FaultUnconfirmed, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} may have been {PAST_TENSE[found.fault]}{in_brackets(found.advice)}"


class FaultNotUndoneWording(Wording[FaultNotUndone]):
    advice = _LEFT_DOWN
    of_links = Advice(Reason.FAULT_NOT_UNDONE, "undo the fault, with the printed command if there is one")

    def sentence(self, found: FaultNotUndone, names: NodeNames) -> str:
        state = "left down" if found.fault.ends_process else f"still {PAST_TENSE[found.fault]}"
        advice = "" if found.at_run_end else found.advice  # the command repeats it if the node is not back by its end
        return f"{nodes_text(found, names)} {is_text(found, state)}{in_brackets(advice)}"

    def advice_on(self, found: FaultNotUndone, context: AdviceContext) -> Advice:
        return self.of_links if found.fault.takes_amount else self.advice


class FaultOverlongWording(Wording[FaultOverlong]):
    advice = Advice("fault lasted too long", "keep this program running, and the undo command quick")

    def sentence(self, found: FaultOverlong, names: NodeNames) -> str:
        how_long = f"for {found.seconds:.1f} s instead of {found.asked_s:g} s"
        return f"{nodes_text(found, names)} was {PAST_TENSE[found.fault]} {how_long}"


class FaultUndoneByGuardWording(NoteWording[FaultUndoneByGuard]):
    label = "fault"

    def sentence(self, found: FaultUndoneByGuard, names: NodeNames) -> str:
        during = f"while {nodes_text(found, names)} was {PAST_TENSE[found.fault]}"
        return f"this program was held up {during}, so its guard process ended the fault"


class GracefulKillWording(Wording[GracefulKill]):
    advice = Advice("kill was graceful", "make --kill-cmd send SIGKILL")

    def short_sentence(self, found: GracefulKill, names: NodeNames) -> str:
        return f"the kill of {nodes_text(found, names)} behaved like a graceful stop"

    def sentence(self, found: GracefulKill, names: NodeNames) -> str:
        return (
            f"the kill of {nodes_text(found, names)} behaved like a graceful stop, with a successor at once: if the "
            "command sends SIGTERM, a crash would cost more"
        )


class ReturnedEarlyWording(Wording[ReturnedEarly]):
    advice = Advice(label_of(ReturnedEarly.word), "if a supervisor restarted it, turn that off for the run")
    resumed = advice.for_cause("its process had not ended", "find out what else undid the fault")

    def sentence(self, found: ReturnedEarly, names: NodeNames) -> str:
        when = f"{found.seconds:.1f} s after it was {PAST_TENSE[found.fault]}"
        undone = "restarted" if found.fault.ends_process else "resumed"
        return f"{nodes_text(found, names)} was {undone} {when}, not by this program"

    def advice_on(self, found: ReturnedEarly, context: AdviceContext) -> Advice:
        return self.advice if found.fault.ends_process else self.resumed


class NotRecoveredWording(Wording[NotRecovered]):
    advice = _NOT_RECOVERED
    not_undone = advice.for_cause("its fault could not be undone", "read the node's log, and bring it back by hand")

    def sentence(self, found: NotRecovered, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} did not come back: {found.why}{in_brackets(found.advice)}"

    def advice_on(self, found: NotRecovered, context: AdviceContext) -> Advice:
        is_users_cluster = not any(map(ran_own_cluster, context.runs))
        return self.not_undone if found.advice and is_users_cluster else self.advice


class RecoveredTooLateWording(Wording[RecoveredTooLate]):
    advice = _NOT_RECOVERED

    def sentence(self, found: RecoveredTooLate, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} did not come back in time: {found.why}"


class DownAgainWording(Wording[DownAgain]):
    advice = _NOT_RECOVERED.for_cause("it went down by itself", "read the node's log for why it went down")

    def sentence(self, found: DownAgain, names: NodeNames) -> str:
        silent = "unresponsive" if found.at_run_end else "unresponsive now"
        state = silent if found.timed_out else "down again"
        if found.returns_errors:
            state = "responding with an error"
        return f"{nodes_text(found, names)} came back, but {is_text(found, state)}{in_brackets(found.advice)}"


class NodeLostWording(Wording[NodeLost]):
    advice = DownAgainWording.advice

    def sentence(self, found: NodeLost, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} did not come back: {found.state} for {found.seconds:.0f} s"


class RecoveredAfterLoadWording(NoteWording[RecoveredAfterLoad]):
    label = "node recovery"

    def sentence(self, found: RecoveredAfterLoad, names: NodeNames) -> str:
        when = f"{found.after_load_s:.1f} s after the load had ended"
        what = "recovered" if found.has_caught_up else "followed the leader again"
        return f"{nodes_text(found, names)} {what} after {found.seconds:.1f} s, {when}"


class RecoveryNotObservedWording(Wording[RecoveryNotObserved]):
    advice = Advice("recovery not observed", "let the program run until the node has caught up")

    def sentence(self, found: RecoveryNotObserved, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} was not yet seen to recover{in_brackets(found.advice)}"
