"""The session's results so far: the `CommandResult`, which grows by each run and is amended by late findings."""

from dataclasses import replace
from math import inf

from confman_tui.core.clock import Clock
from confman_tui.faults.fault_log import FaultLog
from confman_tui.findings.finding import Finding
from confman_tui.results.command import CommandResult, Part
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.between_runs import CHECK as BETWEEN_RUNS
from confman_tui.results.timeline.between_runs import between_runs_finding, long_downtime_between_runs
from confman_tui.results.timeline.frequent_elections import CHECK as FREQUENT_ELECTIONS
from confman_tui.results.timeline.frequent_elections import frequent_elections_finding
from confman_tui.results.timeline.long_outages import CHECK as LONG_OUTAGE
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.tree import AnyResult, runs_in, with_run
from confman_tui.session.events import (
    ClusterChanged,
    ClusterRestarted,
    DowntimeDiagnosed,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FaultCaused,
    HealthChanged,
    ReturnMeasured,
    TimeNotObserved,
    WindowClosed,
    WindowRevised,
    WritesAcknowledged,
)

_INCIDENTS = (
    DowntimeDiagnosed,
    ClusterRestarted,
    ElectionMeasured,
    ElectionEventsAdded,
    ReturnMeasured,
    WindowClosed,
    WindowRevised,
)


class ResultTree:
    """Changed on the session's loop. `result` is replaced as a whole, so any thread may read it."""

    def __init__(self, clock: Clock) -> None:
        self.result = CommandResult()
        self._clock = clock
        self._amended_runs: dict[float, ScenarioResult] = {}
        self._timeline = RunTimeline()
        """Of the whole session, to find what happened outside its runs."""
        self._fault_logs: list[FaultLog] = []
        self._usual_election_s = 0.0

    def add_cluster(self, faults: FaultLog, usual_election_s: float) -> None:
        """Take what may explain write downtime on a cluster that the session has connected to."""
        self._fault_logs.append(faults)
        self._usual_election_s = usual_election_s

    def add_part(self, part: Part) -> None:
        """Add a run as soon as it has ended, so that no error can lose it. A parent takes its runs' place later."""
        self.result = self.result.with_part(part)
        self.update_incidents()

    def conclude(self, saved: CommandResult) -> None:
        """Replace the result by the one that was saved, which also has the findings of the saving."""
        self.result = saved

    def add_finding(self, finding: Finding) -> None:
        self.result = self.result.with_finding(finding)

    def run_begun_at(self, started: float) -> ScenarioResult | None:
        return next((run for run in self.result.runs if run.outcome.started == started), None)

    def amend(self, run: ScenarioResult) -> AnyResult:
        """Put the run in the place of its earlier result, and return the command's part that holds it."""
        self._amended_runs[run.outcome.started] = run
        holder = next(part for part in self.result.results if any(_is_same_run(run, leaf) for leaf in runs_in(part)))
        holder = with_run(holder, run)
        self.add_part(holder)
        return holder

    def with_amendments[Result: AnyResult](self, result: Result) -> Result:
        """Return a parent that was put together from earlier copies of its runs, with the runs as they are now."""
        for run in self._amended_runs.values():
            result = with_run(result, run)
        return result

    def record_event(self, event: Event, *, is_in_run: bool) -> None:
        is_news = isinstance(event, ClusterChanged | HealthChanged) and event.news
        if is_news or isinstance(event, (*_INCIDENTS, FaultCaused, TimeNotObserved, WritesAcknowledged)):
            self._timeline.add_event(event)
        if isinstance(event, _INCIDENTS) and not is_in_run:
            self.update_incidents()

    def update_incidents(self) -> None:
        """Give the command the elections, write downtime and recoveries that none of its runs has."""
        renewed = (BETWEEN_RUNS, LONG_OUTAGE, FREQUENT_ELECTIONS)
        findings = [finding for finding in self.result.own_findings if finding.check not in renewed]
        runs = self.result.runs
        now = self._clock()
        cycles = (cycle for log in self._fault_logs for cycle in log.cycles if not cycle.no_effect_reason)
        faults = [(cycle.fault.at, cycle.recovered_at or inf) for cycle in cycles]
        findings += filter(None, [between_runs_finding(self._timeline, runs, now)])
        findings += filter(
            None, [long_downtime_between_runs(self._timeline, runs, now, faults, self._usual_election_s)]
        )
        if runs and not any(finding.check == FREQUENT_ELECTIONS for run in runs for finding in run.findings):
            # a capacity search overloads the cluster on purpose
            trials = [(run.outcome.started - run.warmup_s, run.outcome.ended) for run in runs if run.is_trial]
            findings += filter(None, [frequent_elections_finding(self._timeline.elections, [*faults, *trials])])
        names = {**self.result.node_names, **self._timeline.node_names.by_url}
        self.result = replace(self.result, own_findings=tuple(findings), node_names=names)


def _is_same_run(run: ScenarioResult, other: ScenarioResult) -> bool:
    return run.outcome.started == other.outcome.started
