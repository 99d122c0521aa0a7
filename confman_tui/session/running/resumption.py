"""Tells writes that resumed after a run's load from those that were not seen to resume."""

from collections.abc import Iterable

from confman_tui.checks.end_state import with_late_resumption
from confman_tui.core.silence import MIN_FINAL_OUTAGE_S
from confman_tui.findings.finding import Finding
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session

_RESUMPTION_WAIT_S = 3.0
"""Counted from the end of the load."""


async def wait_for_writes_to_resume(session: Session, run: ScenarioRun, ended: float) -> None:
    """If the run will fail for its downtime, give the probe a moment to see whether that ends."""
    monitor = session.cluster.monitor
    downtime = monitor.ongoing_downtime
    if downtime is None or ended - downtime.start < MIN_FINAL_OUTAGE_S:
        return
    if run.faults.cycles or run.is_trial or session.settings.probe_s == 0:
        return
    with session.final_checks.bounded_step():
        await monitor.wait_for(
            lambda view: monitor.ongoing_downtime is None or session.stops.verification.is_set(),
            ended + _RESUMPTION_WAIT_S - session.clock(),
        )


def with_end_of_last_outage(findings: Iterable[Finding], run: ScenarioRun, ended: float) -> list[Finding]:
    last = next((outage for outage in run.outages if outage.outlasts(ended)), None)
    if last is None or last.lasting:
        return list(findings)
    return [with_late_resumption(finding, max(0.0, last.end - ended)) for finding in findings]
