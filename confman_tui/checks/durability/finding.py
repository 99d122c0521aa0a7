"""Turns the result of reading a run's writes back into the durability check's `Finding`."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification

CHECK = "durability"


def durability_finding(verification: Verification) -> Finding:
    v = verification
    counts, note = _counts_text(v), f"; {v.note}" if v.note else ""
    if v.failed:
        brief = _violation_phrases(v, "write", "different")[0]
        finding = Finding(CHECK, FindingStatus.FAILED, f"{violations_text(v)} ({counts}){note}", brief=brief)
    elif v.inconclusive:
        summary = f"acknowledged writes could not be checked: {v.note or 'nothing was read back'} ({counts})"
        finding = Finding(CHECK, FindingStatus.INCONCLUSIVE, summary, brief="writes not judged")
    elif v.conclusive:
        status = FindingStatus.WARNING if v.stale or v.without or v.read_errors else FindingStatus.PASSED
        finding = Finding(CHECK, status, f"0 lost ({counts}){note}")
    else:
        return Finding(
            CHECK, FindingStatus.WARNING, v.note or ("no acknowledged write to check" if v.asked else "not verified")
        )
    names = ("acknowledged", "checked", "lost", "diverged", "phantom")
    return replace(finding, metrics={name: getattr(v, name) for name in names})


def _counts_text(v: Verification) -> str:
    nodes = f" from {v.nodes_read} of {v.nodes} node{'' if v.nodes == 1 else 's'}" if v.nodes else ""
    rejected = f", {v.refused:,} rejected" if v.refused > 0 and v.checked > v.acknowledged else ""
    keys = " keys" if v.conclusive and 1 < v.checked < v.acknowledged else ""  # overwrites share a key
    counts = f"{v.acknowledged:,} acknowledged{rejected}, {v.checked:,}{keys} read back{nodes}"
    more = {"stale": v.stale, "on too few nodes": v.unproven, "not caught up": v.not_caught_up, "late": v.late}
    counts += "".join(f", {count:,} {what}" for what, count in more.items() if count)
    return f"{counts}; {v.unknown:,} indeterminate, {v.recovered:,} applied" if v.unknown else counts


def violations_text(result: Verification) -> str:
    return ", ".join(_violation_phrases(result, "acknowledged write", "different on a node for good"))


def _violation_phrases(result: Verification, acknowledged_write: str, diverged: str) -> list[str]:
    found = [
        (result.lost - result.unreadable, acknowledged_write, "lost"),
        (result.unreadable, acknowledged_write, "unreadable"),
        (result.diverged, acknowledged_write, diverged),
        (result.phantom, "refused write", "present"),
    ]
    return [f"{count:,} {what}{'' if count == 1 else 's'} {how}" for count, what, how in found if count]
