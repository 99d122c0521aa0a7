"""Turns the result of reading a run's writes back into the durability check's `Finding`."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification

CHECK = "durability"


def durability_finding(verification: Verification) -> Finding:
    v = verification
    nodes = f" from {v.nodes_read} of {v.nodes} node{'s' * (v.nodes != 1)}" * bool(v.nodes)
    rejected = f", {v.refused:,} rejected" * (v.refused > 0 and v.checked > v.acknowledged)
    keys = " keys" * (v.conclusive and 1 < v.checked < v.acknowledged)  # overwrites share a key
    counts = f"{v.acknowledged:,} acknowledged{rejected}, {v.checked:,}{keys} read back{nodes}"
    more = {"stale": v.stale, "on too few nodes": v.unproven, "not caught up": v.not_caught_up, "late": v.late}
    counts += "".join(f", {count:,} {what}" for what, count in more.items() if count)
    counts += f"; {v.unknown:,} indeterminate, {v.recovered:,} applied" * bool(v.unknown)
    note = f"; {v.note}" * bool(v.note)
    if v.failed:
        kinds = ((v.lost, "write", "lost"), (v.diverged, "write", "different"), (v.phantom, "refused write", "present"))
        brief = next(f"{count:,} {what}{'s' * (count != 1)} {how}" for count, what, how in kinds if count)
        finding = Finding(CHECK, FindingStatus.FAILED, f"{violations_text(v)} ({counts}){note}", brief=brief)
    elif v.inconclusive:
        summary = f"acknowledged writes could not be checked: {v.note or 'nothing was read back'} ({counts})"
        finding = Finding(CHECK, FindingStatus.INCONCLUSIVE, summary, brief="writes not judged")
    elif v.conclusive:
        finding = Finding(
            CHECK, FindingStatus.WARNING if v.stale or v.without else FindingStatus.PASSED, f"0 lost ({counts}){note}"
        )
    else:
        return Finding(
            CHECK, FindingStatus.WARNING, v.note or ("no acknowledged write to check" if v.asked else "not verified")
        )
    names = ("acknowledged", "checked", "lost", "diverged", "phantom")
    return replace(finding, metrics={name: getattr(v, name) for name in names})


def violations_text(result: Verification) -> str:
    found = [
        (result.lost, "acknowledged write", " lost"),
        (result.diverged, "acknowledged write", " different on a node for good"),
        (result.phantom, "refused write", " present"),
    ]
    return ", ".join(f"{count:,} {what}{'s' * (count != 1)}{how}" for count, what, how in found if count)
