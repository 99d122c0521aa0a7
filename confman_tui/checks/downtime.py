"""The finding on write downtime. It only warns; a run fails on downtime only if the user has set a threshold."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.cluster.elections import DowntimeReason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Verification

CHECK = "write downtime"


def downtime_finding(
    outages_s: Sequence[float], reasons: Sequence[DowntimeReason | None] = (), verification: Verification | None = None
) -> Finding:
    """Build the finding from the outages' lengths and, if known, the reason for each."""
    if not outages_s:
        return Finding(CHECK, FindingStatus.PASSED, "none", metrics={"outages": 0, "max_s": 0.0})
    known = [reason for reason in reasons if reason is not None]
    events = max(1, len(outages_s) - sum(reason.continues for reason in known))
    summary = f"{max(outages_s):.2f} s"
    if len(outages_s) > 1:
        where = "one run of slow acknowledgements" if events == 1 else f"{events:,} outages"
        summary += f" max, {sum(outages_s):.2f} s total in {where}"
    if known:
        summary += f": {reasons_text(known, verification)}"
    return Finding(CHECK, FindingStatus.WARNING, summary, metrics={"outages": events, "max_s": max(outages_s)})


def reasons_text(reasons: Sequence[DowntimeReason], verification: Verification | None) -> str:
    parts = list(dict.fromkeys(reason.text for reason in reasons))
    if (slow := next((reason for reason in reasons if reason.timeout_s), None)) is None:
        return "; ".join(parts)
    if verification is not None and verification.conclusive and verification.unknown:
        parts.append(f"{verification.recovered:,} of {verification.unknown:,} indeterminate writes were applied")
    return "; ".join([*parts, slow.advice])
