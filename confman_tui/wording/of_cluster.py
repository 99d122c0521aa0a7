"""The wordings of what happened to the cluster and its nodes, with and without injected faults."""

from __future__ import annotations

from confman_tui.cluster.elections import DowntimeKind
from confman_tui.history.statement import Statement, StatementKind
from confman_tui.results.formatting import counted, name_list
from confman_tui.results.number import duration, format_number
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.timeline.node_times import Condition
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind
from confman_tui.wording.base import Wording, in_brackets, nodes_text, template, values_of


def _fault_kind(statement: Statement) -> FaultKind:
    return FaultKind(values_of(statement).fault)


def _of_fault(text: str) -> Wording:
    """Return a `template` in which ``{faulted}`` is, say, "killed". It ends with the statement's advice, if any."""

    def wording(statement: Statement, names: NodeNames) -> str:
        fields = {"nodes": nodes_text(statement, names), "faulted": PAST_TENSE[_fault_kind(statement)]}
        return text.format_map({**statement.values, **fields}) + in_brackets(statement.values.get("advice"))

    return wording


def _cut_short(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    during = f"for {v.seconds:.0f} s while {nodes_text(statement, names)} was {PAST_TENSE[_fault_kind(statement)]}"
    advice = "" if v.downtime == DowntimeKind.REFUSED else "; a longer --wait allows a longer election"
    if v.downtime == DowntimeKind.NO_LEADER:
        return f"the cluster had no working leader {during}, so the fault was cut short{advice}"
    why = f": {v.why}" if v.why else ""
    return f"no write was acknowledged {during}, so the fault was cut short{why}{advice}"


def _without_effect(statement: Statement, names: NodeNames) -> str:
    why = values_of(statement).why or "the run ended before any effect was seen"
    advice = in_brackets(statement.values.get("advice"))
    return f"{nodes_text(statement, names)} was not {PAST_TENSE[_fault_kind(statement)]}: {why}{advice}"


def _not_undone(statement: Statement, names: NodeNames) -> str:
    text = "{nodes} is left down" if _fault_kind(statement).ends_process else "{nodes} is still {faulted}"
    return _of_fault(text)(statement, names)


def _returned_early(statement: Statement, names: NodeNames) -> str:
    who = "a supervisor may have restarted it" if _fault_kind(statement).ends_process else "someone else resumed it"
    return _of_fault("{nodes} returned early, {seconds:.1f} s after it was {faulted}: ")(statement, names) + who


def _down_again(statement: Statement, names: NodeNames) -> str:
    return f"{nodes_text(statement, names)} came back, but is down again{in_brackets(values_of(statement).advice)}"


def _crash(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    times = f" ({v.times:,} times)" if v.times > len(statement.nodes) else ""
    return f"{nodes_text(statement, names)} exited unexpectedly{times}: {v.cause}"


def _out_of_service(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    seconds = {condition.replace("_", " "): statement.values[f"{condition}_s"] for condition in Condition}
    spells = name_list(f"{what} for {time_s:.1f} s" for what, time_s in seconds.items() if round(float(time_s or 0), 1))
    details = [f"{v.times:,} times" if v.times > 1 else "", "and still is" if v.is_lasting else ""]
    how_often = in_brackets(", ".join(filter(None, details)))
    return f"{nodes_text(statement, names)} was {spells} outside any fault or election{how_often}"


def _writes_did_not_resume(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    return f"no write was accepted in the last {v.seconds:.1f} s{in_brackets(v.why)}"


def _downtime_text(statement: Statement) -> str:
    v = values_of(statement)
    if v.downtime_s is None:
        return ""
    return f"write downtime {format_number(duration(v.downtime_s, v.uncertainty_s, unfinished=bool(v.is_lasting)))}"


def _cause_text(statement: Statement, names: NodeNames) -> str:
    """Name the fault, whose node is the statement's last one, or else the recorded cause."""
    v = values_of(statement)
    return f"{v.fault} {names(statement.nodes[-1])} ({v.by})" if v.fault else str(v.cause or "")


def _election(statement: Statement, names: NodeNames) -> str:
    v = values_of(statement)
    term = "" if v.term is None else f" in term {v.term}"
    parts = (_downtime_text(statement), _cause_text(statement, names))
    return f"{names(statement.nodes[0])} was elected{term}{in_brackets(', '.join(filter(None, parts)))}"


def _outage(statement: Statement, names: NodeNames) -> str:
    return _downtime_text(statement) + in_brackets(_cause_text(statement, names))


WORDINGS: dict[str, Wording] = {
    StatementKind.FAULT_COUNTS: template("{confirmed} of {requested} took effect, {recovered} recovered"),
    StatementKind.FAULT_COMMAND: template("{action} {nodes}: running {line}"),
    StatementKind.FAULT_CUT_SHORT: _cut_short,
    StatementKind.FAULT_WITHOUT_EFFECT: _without_effect,
    StatementKind.FAULT_AFTER_LOAD: _of_fault("{nodes} was {faulted} only after the load had ended"),
    StatementKind.FAULT_UNCONFIRMED: _of_fault("{nodes} may have been {faulted}"),
    StatementKind.FAULT_NOT_UNDONE: _not_undone,
    StatementKind.FAULT_OVERLONG: _of_fault("{nodes} was {faulted} for {seconds:.1f} s instead of {asked_s:g} s"),
    StatementKind.FAULT_UNDONE_BY_GUARD: _of_fault(
        "this program was held up while {nodes} was {faulted}, so its guard process ended the fault"
    ),
    StatementKind.GRACEFUL_KILL: template(
        "the kill of {nodes} behaved like a graceful stop, with a leadership transfer: the command probably sends "
        "SIGTERM, and a crash would cost more"
    ),
    StatementKind.RETURNED_EARLY: _returned_early,
    StatementKind.NOT_RECOVERED: _of_fault("{nodes} did not come back: {why}"),
    StatementKind.RECOVERED_TOO_LATE: template("{nodes} did not come back in time: {why}"),
    StatementKind.RECOVERED_AFTER_LOAD: template(
        "{nodes} recovered after {seconds:.1f} s, {after_load_s:.1f} s after the load had ended"
    ),
    StatementKind.RECOVERY_NOT_OBSERVED: _of_fault("{nodes} was not yet seen to recover"),
    StatementKind.DOWN_AGAIN: _down_again,
    StatementKind.CRASH: _crash,
    StatementKind.NODE_DOWN: template("{nodes} is down"),
    StatementKind.NODE_LOST: template("{nodes} did not come back: {state} for {seconds:.0f} s"),
    StatementKind.NODE_NOT_SERVING: template("{nodes} responds, but serves nothing ({why})"),
    StatementKind.NODE_OUT_OF_SERVICE: _out_of_service,
    StatementKind.WRITES_DID_NOT_RESUME: _writes_did_not_resume,
    StatementKind.NOT_OBSERVED: template("{seconds:.1f} s of {total_s:.1f} s were not observed: {why}"),
    StatementKind.DATA_IN_MEMORY: template(
        "fsync costs nothing in RAM ({file_system}); put TMPDIR, or --demo-data, on a disk"
    ),
    StatementKind.ELECTION: _election,
    StatementKind.OUTAGE: _outage,
    StatementKind.RECOVERY: template("{nodes} recovered after {seconds:.2f} s"),
    StatementKind.MORE_INCIDENTS: lambda statement, names: (
        f"and {counted(values_of(statement).count, 'earlier event')}"
    ),
}
