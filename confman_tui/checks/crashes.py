"""Checks that no node of a demo or launched cluster has ended by itself."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE
from confman_tui.history.finding import Evidence, Finding, FindingStatus

CHECK = "crashes"
_MAX_LISTED = 10


def crashes_finding(reasons: Sequence[str], *, launched: bool) -> Finding | None:
    """Return the finding on the crashes that ``reasons`` describe; None without any. A launched build is what is being
    tested, so its crash fails the run. On the demo cluster, where users kill nodes to see what happens, it warns."""
    if not reasons:
        return None
    status, code = (FindingStatus.FAILED, EXIT_UNAVAILABLE) if launched else (FindingStatus.WARNING, EXIT_OK)
    summary = reasons[0] + (f"; and {len(reasons) - 1} more" if len(reasons) > 1 else "")
    evidence = Evidence(tuple(reasons[1 : _MAX_LISTED + 1]))
    return Finding(CHECK, status, summary, code, "node crashed", evidence=evidence)
