"""Words the symptoms of a diagnosis."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import rough_seconds
from confman_tui.elections.diagnosis.causes import Symptom, SymptomKind

_TEXTS = {
    SymptomKind.FAULT: "this program had injected a fault on {node}",
    SymptomKind.ALL_DOWN: "all nodes were down at once, and came back as new processes",
    SymptomKind.REFUSED: "{node} refused connections",
    SymptomKind.LOGGED_SHUTDOWN: "{node} logged that it was shutting down or leaving",
    SymptomKind.SEALED: "{node} reported that it was sealed",
    SymptomKind.REMOVED: "{node} was no longer in the member list",
    SymptomKind.SILENT: "{node} did not respond to polls{for_seconds}",
    SymptomKind.USED_NO_CPU: "its process used no CPU meanwhile",
    SymptomKind.RAN_WHILE_SILENT: "its process ran meanwhile",
    SymptomKind.SERVED_METRICS: "it served its metrics meanwhile",
    SymptomKind.FAILED_WRITE: "{node} logged a failed write to disk",
    SymptomKind.DISK_FULL: "{node} logged a failed write to a full disk",
    SymptomKind.DEFRAGMENTED: "{node} was defragmenting its database{for_seconds}",
    SymptomKind.LOGGED_TIMEOUT: "{node} logged an election timeout",
    SymptomKind.STEPPED_DOWN: "{node} reported that it no longer led",
    SymptomKind.KEPT_LEADING: "{node} went on leading, but acknowledged no write{for_seconds}",
    SymptomKind.HANDOVER: "the successor of {node} led sooner than a usual election timeout allows",
    SymptomKind.LOGGED_HANDOVER: "{node} logged a handover",
    SymptomKind.UNAWARE: "{node} did not hear of its successor{for_seconds}",
    SymptomKind.LEADERLESS: "the followers responded, but had no leader{for_seconds}",
    SymptomKind.FAILED_ATTEMPTS: "the followers each tried {value} or more times to be elected",
    SymptomKind.NO_REPLY: "{node} got no reply from another follower",
    SymptomKind.AWAY: "{node} was away{for_seconds}",
    SymptomKind.HIGHER_TERM: "{node} had {term}",
    SymptomKind.SLOW_FSYNC: "a WAL fsync of {node} took at least {seconds}{usually}",
    SymptomKind.SLOW_APPLY: "an apply on {node} took at least {seconds}{usually}",
    SymptomKind.USUAL_DISK: "no write to the disk of {node} was slow",
    SymptomKind.SLOW_APPLIES_EVERYWHERE: "applies took at least {seconds} on most nodes",
    SymptomKind.BUSY_CPU: "{node} used {cores}{usually}",
    SymptomKind.SLOW_HEARTBEAT: "a heartbeat of {node} took at least {seconds}{usually}",
    SymptomKind.SLOW_POLL: "{node} needed {seconds} for a poll",
    SymptomKind.LONG_SNAPSHOT: "a snapshot of {node} took {seconds}",
    SymptomKind.NOT_OBSERVED: "that moment was not observed",
    SymptomKind.NOT_POLLED: "the leader itself was not polled",
    SymptomKind.NOT_SAVED: "the polls were not saved",
    SymptomKind.NONE_RESPONDED: "no node responded at that moment",
    SymptomKind.NOT_OF_RAFT: "the writes did not wait for the leader",
}


def symptom_text(symptom: Symptom, name_of: NodeNames) -> str:
    """Return a clause, which may begin with a node's name."""
    value = symptom.value or 0.0
    return _TEXTS[symptom.kind].format(
        node=name_of(symptom.node) if symptom.node else "a node",
        value=f"{value:g}",
        seconds=rough_seconds(value),
        for_seconds=f" for {rough_seconds(value)}" if value else "",
        term=f"term {value:.0f}" if value else "a higher term",
        cores=f"{value:.2f} cores",
        usually=usual_text(symptom),
    )


def usual_text(symptom: Symptom) -> str:
    if symptom.usual is None:
        return ""
    usual = f"{symptom.usual:.2f}" if symptom.kind is SymptomKind.BUSY_CPU else rough_seconds(symptom.usual)
    return f" (usually {usual})"
