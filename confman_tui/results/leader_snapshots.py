"""Joins the leader's snapshots with a run's write downtime and client stall.

That two things happened at once is all that the times show, so the texts say "during", and never "because".
"""

from collections.abc import Iterable, Sequence
from math import inf
from typing import NamedTuple

from confman_tui.checks.client_stall import ClientStall
from confman_tui.elections.periods import election_periods
from confman_tui.results.disruptions import OWN_STALL_CAUSE, Outage
from confman_tui.results.model import ScenarioResult


class LeaderSnapshot(NamedTuple):
    start: float
    """In epoch seconds."""
    seconds: float | None
    """None if the node logs only its end, which is then ``start``."""

    @property
    def end(self) -> float:
        return self.start + (self.seconds or 0.0)

    @property
    def during_text(self) -> str:
        return f"during the leader's snapshot of {self.end - self.start:.2f} s"

    def meets(self, outage: Outage) -> bool:
        return self.start < outage.end and outage.start < self.end


def leader_snapshots(results: Iterable[ScenarioResult]) -> list[LeaderSnapshot]:
    """Return those of the results and all their repeats."""
    found = []
    for result in results:
        for run in result.parts or [result]:
            times = () if run.snapshots is None else run.snapshots.times
            for snapshot in times:
                if snapshot.by_leader:
                    found.append(LeaderSnapshot(run.outcome.started + snapshot.after_s, snapshot.seconds))
    return found


def snapshot_during_outage(outage: Outage, snapshots: Sequence[LeaderSnapshot]) -> LeaderSnapshot | None:
    """Return the snapshot that covers most of a write downtime of which nothing else tells."""
    is_explained = outage.fault is not None or outage.had_election or outage.own_diagnosis is not None
    if is_explained or outage.cause == OWN_STALL_CAUSE:
        return None
    return _covering(outage.start, outage.end, snapshots)


def snapshot_during_stall(run: ScenarioResult) -> LeaderSnapshot | None:
    """Return the `snapshot_around_stall`, unless a write downtime names it already."""
    snapshot = snapshot_around_stall(run)
    if snapshot is None or any(snapshot_during_outage(outage, [snapshot]) for outage in _outages_in_stall(run)):
        return None
    return snapshot


def snapshot_around_stall(run: ScenarioResult) -> LeaderSnapshot | None:
    """Return the snapshot that covers most of the run's longest stall, unless a fault, an election or a diagnosis tells
    of that time, or this program stood still."""
    if (period := _stall_period(run)) is None or _had_fault_or_election(run, *period):
        return None
    if any(outage.own_diagnosis is not None or outage.cause == OWN_STALL_CAUSE for outage in _outages_in_stall(run)):
        return None
    return _covering(*period, leader_snapshots([run]))


def is_stall_in_snapshot(stall: ClientStall, runs: Iterable[ScenarioResult]) -> bool:
    """Return whether the stall is the longest of one of these runs, and has a `snapshot_around_stall`."""
    return any(run.outcome.client_stall_s == stall.seconds and snapshot_around_stall(run) for run in runs)


def _stall_period(run: ScenarioResult) -> tuple[float, float] | None:
    if run.stall_period_s is None:
        return None
    start_s, end_s = run.stall_period_s
    return run.outcome.started + start_s, run.outcome.started + end_s


def _outages_in_stall(run: ScenarioResult) -> list[Outage]:
    if (period := _stall_period(run)) is None:
        return []
    start, end = period
    return [outage for outage in run.outages if outage.start < end and start < outage.end]


def _had_fault_or_election(run: ScenarioResult, start: float, end: float) -> bool:
    zero = run.outcome.first_request_at(run.warmup_s)
    periods = election_periods(run.elections)
    for fault in run.faults:
        if fault.effect_s is not None:
            periods.append((zero + fault.offset_s, inf if fault.recovered_s is None else zero + fault.recovered_s))
    return any(since < end and start < until for since, until in periods)


def _covering(start: float, end: float, snapshots: Sequence[LeaderSnapshot]) -> LeaderSnapshot | None:
    """Return the snapshot that lasted for more than half of this period, if any."""
    for snapshot in snapshots:
        if 2 * (min(end, snapshot.end) - max(start, snapshot.start)) > end - start:
            return snapshot
    return None
