"""Words the clues of a diagnosis."""

from __future__ import annotations

from confman_tui.clients.node_names import NodeNamer
from confman_tui.elections.diagnosis.causes import Clue, ClueKind

_TEXTS = {
    ClueKind.FAULT: "this program had injected a fault on {node}",
    ClueKind.ALL_DOWN: "all nodes were down at once, and came back as new processes",
    ClueKind.REFUSED: "{node} refused connections",
    ClueKind.LOGGED_SHUTDOWN: "{node} logged that it was shutting down or leaving",
    ClueKind.SEALED: "{node} reported that it was sealed",
    ClueKind.REMOVED: "{node} was no longer in the member list",
    ClueKind.SILENT: "{node} did not respond{for_seconds}",
    ClueKind.USED_NO_CPU: "its process used no CPU meanwhile",
    ClueKind.RAN_WHILE_SILENT: "its process ran meanwhile",
    ClueKind.STEPPED_DOWN: "{node} reported that it no longer led",
    ClueKind.KEPT_LEADING: "{node} went on leading",
    ClueKind.HANDOVER: "the successor of {node} led sooner than a usual election timeout allows",
    ClueKind.LOGGED_HANDOVER: "{node} logged a handover",
    ClueKind.UNAWARE: "{node} did not hear of its successor{for_seconds}",
    ClueKind.LEADERLESS: "the followers responded, but had no leader{for_seconds}",
    ClueKind.FAILED_ATTEMPTS: "the followers each tried {value} or more times to be elected",
    ClueKind.NO_REPLY: "{node} got no reply from another follower",
    ClueKind.AWAY: "{node} was away{for_seconds}",
    ClueKind.HIGHER_TERM: "{node} had {term}",
    ClueKind.SLOW_FSYNC: "a WAL fsync of {node} took at least {seconds}{usually}",
    ClueKind.SLOW_APPLY: "an apply on {node} took at least {seconds}{usually}",
    ClueKind.USUAL_DISK: "no write to the disk of {node} was slow",
    ClueKind.SLOW_APPLIES_EVERYWHERE: "applies took at least {seconds} on most nodes",
    ClueKind.BUSY_CPU: "{node} used {cores}{usually}",
    ClueKind.SLOW_HEARTBEAT: "a heartbeat of {node} took at least {seconds}{usually}",
    ClueKind.SLOW_POLL: "{node} needed {seconds} for a poll",
    ClueKind.LONG_SNAPSHOT: "a snapshot of {node} took {seconds}",
    ClueKind.NOT_OBSERVED: "that moment was not observed",
    ClueKind.NOT_POLLED: "the leader itself was not polled",
    ClueKind.NONE_RESPONDED: "no node responded at that moment",
    ClueKind.NOT_OF_RAFT: "the writes did not wait for the leader",
}


def clue_text(clue: Clue, name_of: NodeNamer) -> str:
    """Return a clause, which may begin with a node's name."""
    value = clue.value or 0.0
    return _TEXTS[clue.kind].format(
        node=name_of(clue.node) if clue.node else "a node",
        value=f"{value:g}",
        seconds=_seconds_text(value),
        for_seconds=f" for {_seconds_text(value)}" if value else "",
        term=f"term {value:.0f}" if value else "a higher term",
        cores=f"{value:.2f} cores",
        usually=usual_text(clue),
    )


def usual_text(clue: Clue) -> str:
    if clue.usual is None:
        return ""
    return f" (usually {f'{clue.usual:.2f}' if clue.kind is ClueKind.BUSY_CPU else _seconds_text(clue.usual)})"


def _seconds_text(seconds: float) -> str:
    if seconds < 0.001:
        return "under 1 ms"
    return f"{seconds:,.1f} s" if seconds >= 1 else f"{seconds * 1000:.0f} ms"
