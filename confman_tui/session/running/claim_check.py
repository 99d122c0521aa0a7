"""Finds out whether a run's claim on its tier lasted, which decides whether missing keys are the cluster's fault."""

from __future__ import annotations

from confman_tui.checks.claim import CHECK, claim_finding, were_keys_removed
from confman_tui.checks.run_history import RunHistory
from confman_tui.history.finding import worst_of_each
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.workloads.data.lease import ClaimRemoval

_TOLERANCE_S = 2.0
"""A deposed leader may still have shown the claim this long after an outage began."""


async def check_claim(session: Session, run: ScenarioRun, history: RunHistory, *, look_now: bool) -> bool:
    """Add a finding to the run if its claim disappeared, and return whether somebody removed its keys. Before the
    cluster is accused of anything, ``look_now``."""
    removals = await session.cluster.dataset.claim_removals(history.started, look_now=look_now)
    if session.cluster.demo is not None:  # this program started the cluster, so only a new claim shows another user
        removals = [one for one in removals if one.taken_by]
    found = (
        claim_finding(str(one.taken_by or ""), during_outage=_overlaps_outage(one, run, history)) for one in removals
    )
    run.findings[:] = [*worst_of_each(found), *(one for one in run.findings if one.check != CHECK)]
    return were_keys_removed(run.findings)


def _overlaps_outage(removal: ClaimRemoval, run: ScenarioRun, history: RunHistory) -> bool:
    start, end = removal.last_seen_at - _TOLERANCE_S, removal.missed_at
    times = (*(one.at for one in history.faults), *(at for at, _ in history.leaders_lost))
    return any(start <= at <= end for at in times) or bool(run.timeline.outages(start, end))
