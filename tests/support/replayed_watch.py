"""Recorded polls, played through the monitor of a real session, with the time as a value."""

import asyncio
from dataclasses import dataclass, field, replace

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.cluster.states import Fact, Poll
from confman_tui.core.secret import NO_SECRET
from confman_tui.core.silence import DEFAULT_POLL_TIMEOUT_S
from confman_tui.elections.election import Election
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.observer.messages import ObserverOptions
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.results.verdict import Verdict, reasons_of, verdict_of_reasons
from confman_tui.session.events import FactObserved
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.monitors.incidents import IncidentTracker
from confman_tui.session.watch.watch_findings import watch_findings
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.systems import CONFMAN

EPOCH = 1000.0
"""Added to the times of the polls, because the program's clock is never 0."""


@dataclass
class ReplayedWatch:
    now: float = EPOCH
    timeline: RunTimeline = field(default_factory=RunTimeline)
    facts: list[Fact] = field(default_factory=list)

    @property
    def summary(self) -> WatchSummary:
        return self.timeline.watched

    @property
    def elections(self) -> list[Election]:
        return self.timeline.elections

    @property
    def verdict(self) -> Verdict:
        return verdict_of_reasons(reasons_of(watch_findings(self.timeline, self.now, CONFMAN.facts.usual_election_s)))

    @property
    def leaderless_s(self) -> float:
        return self.summary.total_leaderless_s(self.now)

    @property
    def findings(self) -> set[str]:
        return {str(seen.finding.problem) for seen in self.summary.health.seen}

    def _on_event(self, event: object) -> None:
        self.timeline.add_event(event)
        if isinstance(event, FactObserved):
            self.facts.append(event.fact)


def _on_the_clock(poll: Poll) -> Poll:
    response = poll.response and _on_the_clock(poll.response)
    return replace(poll, sent=EPOCH + poll.sent, answered=EPOCH + poll.answered, response=response)


def watch_of(polls: list[Poll], until: float | None = None, membership=None, power_cut_at=None) -> ReplayedWatch:
    async def play() -> ReplayedWatch:
        watch, nodes = ReplayedWatch(), tuple(sorted({poll.node for poll in polls}))
        options = ObserverOptions(nodes, NO_SECRET, MonitoringIntervals(), membership=membership)
        monitor = Monitor(options, watch._on_event, lambda view: None, lambda: watch.now)
        if power_cut_at is not None:
            monitor.view_machine.is_powered_off = lambda: watch.now >= EPOCH + power_cut_at
        injector = FaultInjector(FaultLog(monitor.view), None, FaultInjectionMethods(is_local_cluster=True))
        IncidentTracker(monitor, injector, watch._on_event, lambda: watch.now)
        for number, poll in enumerate(sorted(polls, key=lambda poll: poll.answered)):
            watch.now = EPOCH + poll.answered
            monitor._on_poll(_on_the_clock(poll))
            if number % 10 == 0:
                monitor.drain_writes()
        watch.now = watch.now if until is None else EPOCH + until
        monitor.conclude_observation()
        return watch

    return asyncio.run(play())


def asleep(polls: list[Poll], start: float, end: float) -> list[Poll]:
    """The polls of a program that was suspended for this time."""
    return [poll for poll in polls if not (start <= poll.answered and poll.sent < end)]


def cut_off(polls: list[Poll], start: float, end: float, kind: PollKind = PollKind.REFUSED, nodes=None) -> list[Poll]:
    """The polls of a program whose paths to the nodes were down for this time."""
    cut = {poll.node for poll in polls} if nodes is None else nodes
    kept = [poll for poll in polls if poll.node not in cut or not (start <= poll.answered and poll.sent < end)]
    took_s = DEFAULT_POLL_TIMEOUT_S if kind is PollKind.TIMEOUT else 0.001
    every_s = max(0.05, took_s + 0.01)
    for place, node in enumerate(sorted(cut)):
        times = (start + place * 0.004 + step * every_s for step in range(int((end - start) / every_s)))
        kept += [Poll(node, at, at + took_s, kind, detail="no path") for at in times]
    return kept
