"""The finding on write downtime. It only warns; a run fails on downtime only if the user has set a threshold."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.history.finding import Finding, FindingStatus

CHECK = "write downtime"


def downtime_finding(outages_s: Sequence[float]) -> Finding:
    count, longest = len(outages_s), max(outages_s, default=0.0)
    summary = f"{longest:.2f} s" + f" max, {sum(outages_s):.2f} s total in {count:,} outages" * (count > 1)
    status = FindingStatus.WARNING if count else FindingStatus.PASSED
    return Finding(CHECK, status, summary if count else "none", metrics={"outages": count, "max_s": longest})
