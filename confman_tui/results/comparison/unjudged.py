"""Words why rows can get no verdict, for the answer: ``can't judge, this machine was busy``."""

from collections.abc import Sequence
from typing import Final

from confman_tui.results.comparison.conditions import Flaw
from confman_tui.results.comparison.disturbances import ClusterIncident
from confman_tui.results.comparison.model import ComparisonVerdict, SidesFlaw
from confman_tui.results.comparison.row_change import WhyLeftOut

CLAUSES: Final[dict[WhyLeftOut, str]] = {
    Flaw.INVALID: "a run's results are invalid",
    Flaw.FAULT: "a run had a fault",
    Flaw.SILENT_NODE: "a node was silent",
    Flaw.GENERATOR_BOUND: "the load generator was at its limit",
    Flaw.BUSY_MACHINE: "this machine was busy",
    Flaw.NODES_FILL_MACHINE: "the nodes filled this machine",
    Flaw.CPU_QUOTA: "the CPU quota was used up",
    Flaw.MACHINE_LIMIT: "this machine was at its limit",
    Flaw.CLIENT_FAILURES: "the client had errors",
    Flaw.STOPPED: "a run was stopped early",
    Flaw.FEW_SUCCESSES: "the sample is small",
    Flaw.MIXED_MEDIAN: "p50 is that of a mix",
    **{incident: f"a run had {incident}" for incident in ClusterIncident},
    SidesFlaw.NOT_COMPARABLE: "the load differs",
    SidesFlaw.SLOWER_NODE: "the nodes differ in speed",
    SidesFlaw.FASTER_NODE: "the nodes differ in speed",
    SidesFlaw.EXCUSED_FAILURES: "the failures may be noise",
    SidesFlaw.OVERLAP: "the runs overlap",
    SidesFlaw.TOO_SHORT: "the runs are too short",
    SidesFlaw.TOO_FEW: "the runs are too few",
    ComparisonVerdict.FAILURES_DIFFER: "the faster side failed more often",
    ComparisonVerdict.LOWER_BOUND: "a value is only a lower bound",
    ComparisonVerdict.RULES_DIFFER: "the sides were measured differently",
    ComparisonVerdict.TRAILS_DIFFER: "the audit trails differ",
}
_MAX_NAMED = 2


def reasons_text(reasons: Sequence[WhyLeftOut]) -> str:
    """Name the first two; the rows have all."""
    clauses = list(dict.fromkeys(CLAUSES[reason] for reason in reasons))
    return " and ".join(clauses[:_MAX_NAMED])
