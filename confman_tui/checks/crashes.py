"""Checks that no node of a demo or launched cluster has ended by itself."""

from __future__ import annotations

import re
from collections.abc import Sequence

from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE, Reason
from confman_tui.faults.control import EndedNode
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement

CHECK = "crashes"
_MAX_CAUSES = 10


class NodeCrashed(Statement, frozen=True):
    kind = "crash"
    word = Reason.NODE_CRASHED
    cause: str
    times: int
    node_count: int
    """The size of the cluster."""


def crashes_finding(crashes: Sequence[EndedNode], node_count: int, *, launched: bool) -> Finding | None:
    """Return the finding on these crashes, with each cause once; None without any. A launched build is what is being
    tested, so its crash fails the run, and so does any under ``--no-quorum-guard``. Otherwise it warns on the demo
    cluster, where users kill nodes to see what happens."""
    if not crashes:
        return None
    by_cause: dict[str, list[EndedNode]] = {}
    for crash in crashes:
        # the nodes log one error with their own times, ports and indexes
        by_cause.setdefault(re.sub(r"\d+", "", crash.cause), []).append(crash)
    statements = tuple(
        NodeCrashed(
            nodes=tuple(sorted({crash.node for crash in alike})),
            cause=alike[0].cause,
            times=len(alike),
            node_count=node_count,
        )
        for alike in list(by_cause.values())[:_MAX_CAUSES]
    )
    status, code = (FindingStatus.FAILED, EXIT_UNAVAILABLE) if launched else (FindingStatus.WARNING, EXIT_OK)
    return Finding.of_check(CHECK, status, *statements, exit_code=code)
