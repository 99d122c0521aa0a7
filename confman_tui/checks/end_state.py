"""The finding on a run that ends with a node down, or during write downtime."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.history.finding import Finding, Status

CHECK = "end state"
UNRECOVERED_S = 2.0
"""A shorter outage at the end of a run may be an ordinary election or a slow write."""


def end_state_finding(down: Sequence[str], open_outage_s: float) -> Finding | None:
    """A warning that shows in the verdict; None if there is nothing to say.

    Args:
        down: the nodes that are down and that the finding on faults does not name.
        open_outage_s: for how long no write had been accepted when the load ended.
    """
    problems = [("node down", f"{node} is down") for node in down]
    if open_outage_s >= UNRECOVERED_S:
        problems.insert(0, ("writes did not resume", f"no write was accepted in the last {open_outage_s:.1f} s"))
    if not problems:
        return None
    return Finding(CHECK, Status.WARNING, "; ".join(text for _, text in problems), brief=problems[0][0])
