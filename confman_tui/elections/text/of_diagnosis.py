"""Words a diagnosis: what happened, the evidence for it, and what to do."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import name_list, time_of_day
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, SymptomKind
from confman_tui.elections.events import UnusualLine
from confman_tui.elections.text.of_symptoms import symptom_text

_USUAL_CAUSES = {
    Cause.FAULT: "our fault",
    Cause.LEADER_ENDED: "a crash or kill",
    Cause.LEADER_LEFT: "an orderly stop",
    Cause.LEADER_SILENT: "a pause or too little CPU",
    Cause.LEADER_CUT_OFF: "bad links",
    Cause.LINKS: "bad links",
    Cause.SLOW_DISK: "a slow disk",
    Cause.DISK_ERROR: "the failing disk",
    Cause.DEFRAGMENTATION: "a defragmentation",
    Cause.RETURNING_MEMBER: "a member that returns with a higher term",
    Cause.TRANSFER: "a handover",
    Cause.NO_QUORUM: "too few voters",
    Cause.OVERLOAD: "overload",
}
_SENTENCES = {
    Cause.FAULT: "{node} had a fault of ours",
    Cause.LEADER_ENDED: "{leader} went down",
    Cause.LEADER_SILENT: "{leader} became unresponsive",
    Cause.LEADER_CUT_OFF: "{leader} responded, but was cut off from the others",
    Cause.LINKS: "The members responded to us, but not to each other",
    Cause.RETURNING_MEMBER: "{node} came back and deposed {leader} with a higher term",
    Cause.TRANSFER: "{leader} handed over its leadership",
    Cause.RESTART: "All nodes were restarted",
}
_WAYS_OF_LEAVING = {
    SymptomKind.LOGGED_SHUTDOWN: "logged its shutdown",
    SymptomKind.SEALED: "was sealed",
    SymptomKind.REMOVED: "left the cluster",
    SymptomKind.HANDOVER: "handed over its leadership, and stopped",
    SymptomKind.LOGGED_HANDOVER: "handed over its leadership, and stopped",
}
_ADVICE = {
    Cause.LEADER_ENDED: "see whether its process has ended, and why: read the end of its log, and the kernel's",
    Cause.LEADER_SILENT: "read its log; usual causes are a pause, too little CPU or a lost host, but there are others",
    Cause.LEADER_CUT_OFF: "read its log; usual causes are the network or a firewall, but there are others",
    Cause.SLOW_DISK: "give it a faster disk",
    Cause.DISK_ERROR: "check that disk's free space and health",
    Cause.DEFRAGMENTATION: "move the leadership away before you defragment a member",
    Cause.LINKS: "check the network between the members; if it is only slow, raise the election timeout",
    Cause.RETURNING_MEMBER: "turn on pre-votes, or use a version that has them",
    Cause.NO_QUORUM: "keep a majority of the voters up",
    Cause.OVERLOAD: "lower the load, or give the nodes more CPU",
}
_MEASURED = (
    SymptomKind.FAILED_WRITE,
    SymptomKind.DISK_FULL,
    SymptomKind.DEFRAGMENTED,
    SymptomKind.SLOW_FSYNC,
    SymptomKind.SLOW_APPLY,
    SymptomKind.LONG_SNAPSHOT,
    SymptomKind.SLOW_APPLIES_EVERYWHERE,
    SymptomKind.BUSY_CPU,
)
_SIGNS_OF_LIFE = (SymptomKind.SERVED_METRICS, SymptomKind.RAN_WHILE_SILENT)
_MAX_FURTHER_SYMPTOMS = 2
_LINES_BY_LEVEL = {"fatal": "a fatal error", "error": "an error", "warning": "a warning"}


def diagnosis_text(diagnosis: ElectionDiagnosis, name_of: NodeNames, *, was_replaced: bool = True) -> str:
    """Return what was seen, and then its cause or its usual causes, without the last full stop. ``was_replaced`` is
    False for a stall, or downtime under one leader."""
    leader = name_of(diagnosis.leader) if diagnosis.leader else "The leader"
    seen = _seen_text(diagnosis, leader, name_of, was_replaced=was_replaced)
    if diagnosis.is_unknown:
        if diagnosis.symptom(SymptomKind.SILENT, SymptomKind.KEPT_LEADING):
            return f"{seen}. The cause is not known"
        what = f"It is not known why {name_of(diagnosis.leader)} was lost" if was_replaced else "The cause is not known"
        return ": ".join((what, *(symptom_text(symptom, name_of) for symptom in diagnosis.evidence[:1])))
    match diagnosis.only_cause:
        case None:
            further = _symptom_texts(diagnosis, name_of, *_SIGNS_OF_LIFE, SymptomKind.AWAY, *_MEASURED)
            return f"{'; '.join((seen, *further))}. Usual causes: {_usual_causes_text(diagnosis)}"
        case Cause.LEADER_LEFT:
            way = diagnosis.symptom(*_WAYS_OF_LEAVING)
            return f"{leader} {_WAYS_OF_LEAVING[way.kind] if way else 'stepped down and stopped'}"
        case Cause.NO_QUORUM:
            away = [name_of(symptom.node) for symptom in diagnosis.evidence if symptom.kind is SymptomKind.AWAY]
            return f"{leader} lost its quorum: {name_list(away)} {'was' if len(away) == 1 else 'were'} away"
        case cause if cause in _SENTENCES:
            return _SENTENCES[cause].format(leader=leader, node=name_of(diagnosis.node))
        case _:
            return ": ".join(filter(None, (seen, "; ".join(_symptom_texts(diagnosis, name_of, *_MEASURED)))))


def _seen_text(diagnosis: ElectionDiagnosis, leader: str, name_of: NodeNames, *, was_replaced: bool) -> str:
    """Say what happened, in words that are true whatever the cause."""
    if (kept_leading := diagnosis.symptom(SymptomKind.KEPT_LEADING)) is not None:
        return symptom_text(kept_leading, name_of)
    if (refused := diagnosis.symptom(SymptomKind.REFUSED)) is not None:
        if diagnosis.symptom(SymptomKind.RAN_WHILE_SILENT):
            return symptom_text(refused, name_of)
        return (
            f"{leader} stopped leading, and went down"
            if diagnosis.symptom(SymptomKind.STEPPED_DOWN)
            else f"{leader} went down"
        )
    if (silent := diagnosis.symptom(SymptomKind.SILENT)) is not None:
        return symptom_text(silent, name_of)
    if diagnosis.symptom(SymptomKind.UNAWARE):
        return f"{leader} responded, but did not hear of its successor"
    if diagnosis.symptom(SymptomKind.LEADERLESS, SymptomKind.FAILED_ATTEMPTS, SymptomKind.NO_REPLY):
        return "The members responded, but were slow to elect a leader"
    if diagnosis.symptom(SymptomKind.STEPPED_DOWN):
        return f"{leader} responded, but stopped leading"
    return f"{leader} lost its leadership" if was_replaced else f"{leader} was not seen to work for a while"


def _symptom_texts(diagnosis: ElectionDiagnosis, name_of: NodeNames, *kinds: SymptomKind) -> list[str]:
    symptoms = [symptom for symptom in diagnosis.evidence if symptom.kind in kinds]
    return [symptom_text(symptom, name_of) for symptom in symptoms[:_MAX_FURTHER_SYMPTOMS]]


def _usual_causes_text(diagnosis: ElectionDiagnosis) -> str:
    texts = _USUAL_CAUSES
    if diagnosis.symptom(*_SIGNS_OF_LIFE):
        texts = texts | {Cause.LEADER_SILENT: "too little CPU"}
    return ", ".join(
        [*dict.fromkeys(texts[cause] for cause in diagnosis.causes if cause in texts), "or something else"]
    )


def unusual_line_text(line: UnusualLine, name_of: NodeNames) -> str:
    """Return a text such as ``n1 logged an error at 14:05:09.31``, and then the line, if it may be shown."""
    what = f"{name_of(line.node)} logged {_LINES_BY_LEVEL.get(line.level, 'a line')} at {time_of_day(line.at)}"
    return f"{what}: {line.text}" if line.text else what


def unusual_lines_text(diagnosis: ElectionDiagnosis | None, name_of: NodeNames) -> str:
    """Return a sentence; empty without such lines."""
    if diagnosis is None or not diagnosis.unusual_lines:
        return ""
    texts = dict.fromkeys(one_line(unusual_line_text(line, name_of)) for line in diagnosis.unusual_lines)
    return f"Unusual: {'; '.join(texts).removesuffix('.')}."


def evidence_text(diagnosis: ElectionDiagnosis, name_of: NodeNames) -> str:
    return "; ".join(symptom_text(symptom, name_of) for symptom in diagnosis.evidence)


def with_advice(text: str, advice: str) -> str:
    return f"{text} → {advice}" if advice else text


def advice_text(diagnosis: ElectionDiagnosis, *, has_logs: bool, was_replaced: bool = True) -> str:
    """Return what to do about the one cause, or where to look for it; empty if there is nothing to say."""
    if (cause := diagnosis.only_cause) is not None:
        may_wait = was_replaced and cause in (Cause.SLOW_DISK, Cause.OVERLOAD)
        return _ADVICE.get(cause, "") + (", or a longer election timeout" if may_wait else "")
    if diagnosis.unusual_lines:
        return "read the nodes' logs around their unusual lines"
    return "read the nodes' logs for those seconds" + (" (see --log-cmd)" if was_replaced and not has_logs else "")
