"""Words a diagnosis: what happened, the evidence for it, and what to do or what would tell alternatives apart."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import name_list
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, SymptomKind
from confman_tui.elections.text.of_symptoms import symptom_text

_ALTERNATIVES = {
    Cause.FAULT: "our fault had that effect",
    Cause.LEADER_ENDED: "its process ended",
    Cause.LEADER_LEFT: "it was shut down or removed",
    Cause.LEADER_SILENT: "it was frozen or starved",
    Cause.LEADER_CUT_OFF: "its links were cut",
    Cause.SLOW_DISK: "a disk hung",
    Cause.LINKS: "all links were slow or cut",
    Cause.RETURNING_MEMBER: "a member came back with a higher term",
    Cause.TRANSFER: "it was asked to hand over",
    Cause.NO_QUORUM: "too many voters were away",
    Cause.OVERLOAD: "it was overloaded",
}
_SENTENCES = {
    Cause.FAULT: "{node} had a fault of ours",
    Cause.LEADER_ENDED: "{leader} went down",
    Cause.LEADER_SILENT: "{leader} became unresponsive",
    Cause.LEADER_CUT_OFF: "{leader} responded, but was cut off from the others",
    Cause.LINKS: "The members responded, but could not elect a leader: their links were slow or cut",
    Cause.RETURNING_MEMBER: "{node} came back and deposed {leader} with a higher term",
    Cause.TRANSFER: "{leader} handed over its leadership",
    Cause.RESTART: "All nodes were restarted",
}
_WAYS_OF_LEAVING = {
    SymptomKind.LOGGED_SHUTDOWN: "was told to stop",
    SymptomKind.SEALED: "was sealed",
    SymptomKind.REMOVED: "left the cluster",
    SymptomKind.HANDOVER: "handed over its leadership, and stopped",
    SymptomKind.LOGGED_HANDOVER: "handed over its leadership, and stopped",
}
_ADVICE = {
    Cause.LEADER_ENDED: "find out why its process ended: see the end of its log, and the kernel's",
    Cause.LEADER_SILENT: "check whether it was paused or starved of CPU, or its host was gone",
    Cause.LEADER_CUT_OFF: "check the network and the firewall between it and the other members",
    Cause.SLOW_DISK: "give it a faster disk",
    Cause.LINKS: "check the network between the members; if it is only slow, raise the election timeout",
    Cause.RETURNING_MEMBER: "turn on pre-votes, or use a version that has them",
    Cause.NO_QUORUM: "keep a majority of the voters up",
    Cause.OVERLOAD: "lower the load, or give the nodes more CPU",
}
_WITNESSES = {
    Cause.SLOW_DISK: "its fsync times",
    Cause.LEADER_SILENT: "its CPU use",
    Cause.OVERLOAD: "its CPU use",
    Cause.LEADER_CUT_OFF: "the latency between the members",
    Cause.LINKS: "the latency between the members",
    Cause.NO_QUORUM: "the state of the other voters",
}
"""What would show each cause, or rule it out."""
_MAX_WITNESSES = 2
_DISK = (SymptomKind.SLOW_FSYNC, SymptomKind.SLOW_APPLY)
_OF_OVERLOAD = (SymptomKind.LONG_SNAPSHOT, SymptomKind.SLOW_APPLIES_EVERYWHERE, SymptomKind.BUSY_CPU)


def diagnosis_text(diagnosis: ElectionDiagnosis, name_of: NodeNames, *, was_replaced: bool = True) -> str:
    """Return a sentence without its full stop. ``was_replaced`` is False for a stall, or downtime under one leader."""
    leader = name_of(diagnosis.leader) if diagnosis.leader else "The leader"
    if diagnosis.is_unknown:
        what = f"It is not known why {name_of(diagnosis.leader)} was lost" if was_replaced else "The cause is not known"
        return ": ".join((what, *(symptom_text(symptom, name_of) for symptom in diagnosis.evidence[:1])))
    match diagnosis.only_cause:
        case None:
            return f"{leader} {_observed_text(diagnosis, was_replaced)}: {_alternatives_text(diagnosis, name_of)}"
        case Cause.LEADER_LEFT:
            way = diagnosis.symptom(*_WAYS_OF_LEAVING)
            return f"{leader} {_WAYS_OF_LEAVING[way.kind] if way else 'stepped down and stopped'}"
        case Cause.SLOW_DISK if (slow := diagnosis.symptom(*_DISK)) is not None:
            what = f"{leader} was replaced while its disk hung" if was_replaced else "Writes waited for a disk"
            return f"{what}: {symptom_text(slow, name_of)}"
        case Cause.OVERLOAD if (strain := diagnosis.symptom(*_OF_OVERLOAD)) is not None:
            return f"{leader} was overloaded: {symptom_text(strain, name_of)}"
        case Cause.NO_QUORUM:
            away = [name_of(symptom.node) for symptom in diagnosis.evidence if symptom.kind is SymptomKind.AWAY]
            return f"{leader} lost its quorum: {name_list(away)} {'was' if len(away) == 1 else 'were'} away"
        case cause:
            return _SENTENCES.get(cause, "{leader} was lost").format(leader=leader, node=name_of(diagnosis.node))


def _observed_text(diagnosis: ElectionDiagnosis, was_replaced: bool) -> str:
    """Say what all the alternatives would explain."""
    if diagnosis.symptom(SymptomKind.KEPT_LEADING):
        return "kept leading, but acknowledged no write"
    if diagnosis.symptom(SymptomKind.REFUSED) and not diagnosis.symptom(SymptomKind.STEPPED_DOWN):
        return "went down"
    if diagnosis.evidence and diagnosis.evidence[0].kind is SymptomKind.SILENT:
        return "became unresponsive"
    if diagnosis.causes[0] is Cause.NO_QUORUM:
        return "lost its quorum"
    if diagnosis.symptom(SymptomKind.UNAWARE):
        return "responded to us, but not to the others"
    return "lost its leadership although it responded" if was_replaced else "was not seen to lead for a while"


def _alternatives_text(diagnosis: ElectionDiagnosis, name_of: NodeNames) -> str:
    measured = {Cause.OVERLOAD: diagnosis.symptom(*_OF_OVERLOAD), Cause.SLOW_DISK: diagnosis.symptom(*_DISK)}
    texts = []
    for cause in diagnosis.causes:
        text = _ALTERNATIVES.get(cause, str(cause))
        if cause is Cause.RETURNING_MEMBER and (away := diagnosis.symptom(SymptomKind.AWAY)) is not None:
            text = f"{name_of(away.node)} came back with a higher term"
        elif (symptom := measured.get(cause)) is not None:
            text += f" ({symptom_text(replace(symptom, usual=None), name_of)})"
        texts.append(text)
    return f"either {', '.join(texts[:-1])}, or {texts[-1]}"


def evidence_text(diagnosis: ElectionDiagnosis, name_of: NodeNames) -> str:
    return "; ".join(symptom_text(symptom, name_of) for symptom in diagnosis.evidence)


def with_advice(text: str, advice: str) -> str:
    return f"{text} → {advice}" if advice else text


def advice_text(diagnosis: ElectionDiagnosis, *, has_logs: bool, was_replaced: bool = True) -> str:
    """Return what to do about the one cause, or what would tell several apart; empty if there is nothing to say."""
    if (cause := diagnosis.only_cause) is not None:
        may_wait = was_replaced and cause in (Cause.SLOW_DISK, Cause.OVERLOAD)
        return _ADVICE.get(cause, "") + (", or a longer election timeout" if may_wait else "")
    witnesses = [_WITNESSES[cause] for cause in diagnosis.causes if cause in _WITNESSES]
    if diagnosis.symptom(*_DISK):
        witnesses = [witness for witness in witnesses if witness != _WITNESSES[Cause.SLOW_DISK]]
    if was_replaced and not has_logs:
        witnesses.insert(0, "the nodes' logs (see --log-cmd)")
    chosen = list(dict.fromkeys(witnesses))[:_MAX_WITNESSES] or ["its log"]
    return f"to tell which, look at {name_list(chosen)}"
