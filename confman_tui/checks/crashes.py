"""Checks that no node of a demo or launched cluster has ended by itself, or has crashed in its shutdown."""

import re
from collections.abc import Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE, Reason
from confman_tui.faults.control import CrashPhase, EndedNode
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement

CHECK = "crashes"
_MAX_CAUSES = 10
_CRASH_BY_PHASE = {
    CrashPhase.START: "crashed while the cluster started",
    CrashPhase.SERVICE: "exited unexpectedly",
    CrashPhase.SHUTDOWN: "crashed during shutdown",
}


class NodeCrashed(Statement, frozen=True):
    kind = "crash"
    word = Reason.NODE_CRASHED
    usual_advice = Advice(Reason.NODE_CRASHED, "read the node's log in the run's folder")
    cause: str
    times: int
    node_count: int
    """The size of the cluster."""
    phase: CrashPhase = CrashPhase.SERVICE

    def sentence(self, names: NodeNames) -> str:
        times = f" ({self.times:,} times)" if self.times > len(self.nodes) else ""
        return f"{self.nodes_text(names)} {_CRASH_BY_PHASE[self.phase]}{times}: {self.cause}"


def crashes_finding(
    crashes: Sequence[EndedNode], node_count: int, *, launched: bool, as_trial: bool = False
) -> Finding | None:
    """Return the finding on these crashes, with each cause once; None without any.

    - In a trial, every crash fails the run, even one during a shutdown.
    - With ``launched``, a crash outside a shutdown fails it: a launched build is what is being tested. The caller also
      sets this under ``--no-quorum-guard``.
    - Otherwise a crash is a warning: on the demo cluster, users kill nodes to see what happens.
    """
    if not crashes:
        return None
    by_cause: dict[tuple[CrashPhase, str], list[EndedNode]] = {}
    for crash in sorted(crashes, key=lambda crash: crash.phase is CrashPhase.SHUTDOWN):
        # the nodes log one error with their own times, ports and indexes
        by_cause.setdefault((crash.phase, re.sub(r"\d+", "", crash.cause)), []).append(crash)
    statements = tuple(
        NodeCrashed(
            nodes=tuple(sorted({crash.node for crash in alike})),
            cause=alike[0].cause,
            times=len(alike),
            node_count=node_count,
            phase=alike[0].phase,
        )
        for alike in list(by_cause.values())[:_MAX_CAUSES]
    )
    fails = as_trial or (launched and statements[0].phase is not CrashPhase.SHUTDOWN)
    status, code = (FindingStatus.FAILED, EXIT_UNAVAILABLE) if fails else (FindingStatus.WARNING, EXIT_OK)
    return Finding.of_check(CHECK, status, *statements, exit_code=code)
