"""``confman-tui watch``: monitors a cluster by polling. It writes nothing, runs no load and checks no API key."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from confman_tui.checks.observed import unobserved_finding
from confman_tui.cluster.health.model import CONTRADICTIONS, Problem, Severity
from confman_tui.cluster.metrics.endpoint import MetricsEndpoint
from confman_tui.cluster.watch_summary import WatchSummary
from confman_tui.core.errors import (
    EXIT_NO_CLUSTER,
    EXIT_OK,
    EXIT_THRESHOLD,
    EXIT_UNHEALTHY,
    ExitReason,
    Reason,
    UsageError,
)
from confman_tui.presentation.building.saved import watch_page
from confman_tui.presentation.page import ResultPage
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.evaluation import check_value, election_value
from confman_tui.results.thresholds.selection import thresholds_for_watch
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.results.verdict import Verdict, verdict_from_reasons
from confman_tui.session.cluster_access.connect_errors import ignored_variables_hint
from confman_tui.session.cluster_access.connection import MakeDemo
from confman_tui.session.commands import READ_ONLY_TEXT
from confman_tui.session.events import (
    ClusterChanged,
    ElectionMeasured,
    Event,
    FactObserved,
    HealthChanged,
    Sink,
    TimeNotObserved,
)
from confman_tui.session.session import CLEANUP_TIMEOUT_S, Session
from confman_tui.session.watch.unlisted_members import UnlistedMembers
from confman_tui.settings import Settings
from confman_tui.settings.setting import MONITORING_COMMANDS
from confman_tui.storage.files.output_folder import check_writable

LONGEST_ELECTION_S = 30.0
"""An upper bound for one election: Consul takes over 20 s with its default settings."""


def session_for(settings: Settings, emit: Sink, make_demo: MakeDemo, **options: Any) -> Session:
    """Create a `WatchSession` for the commands that only monitor, and a full `Session` for all others. ``options``
    are the keywords of `Session`."""
    kind = WatchSession if settings.command in MONITORING_COMMANDS else Session
    return kind(settings, emit, make_demo, **options)


def health_reasons(watched: WatchSummary, now: float) -> Iterator[ExitReason]:
    """Yield failures for critical alarms and for members that contradict each other, and warnings for other problems
    and for time that was not observed. Brief past leaderless periods, as in a normal election, are ignored."""
    gaps = unobserved_finding(watched.unobserved.of_cluster(end=now), now - (watched.started_at or now))
    for seen in watched.health.seen:
        finding, word = seen.finding, Reason(seen.finding.kind.replace("_", " "))
        brief = not seen.active and seen.seconds < seen.times * LONGEST_ELECTION_S
        passing = brief and finding.kind in (Problem.NO_LEADER, Problem.MEMBER_NOT_READY)
        said = gaps is not None and finding.kind is Problem.UNREACHABLE
        text = finding.text + (", since cleared" if seen.cleared else "")
        if finding.kind is Problem.ALARM and finding.severity is Severity.CRITICAL:
            yield ExitReason(EXIT_UNHEALTHY, text, Reason(f"{finding.subject} alarm"))
        elif finding.kind in CONTRADICTIONS:
            yield ExitReason(EXIT_UNHEALTHY, text, word)
        elif finding.severity in (Severity.CRITICAL, Severity.DEGRADED) and not (passing or said):
            yield ExitReason(EXIT_OK, text, word)
    yield from filter(None, [gaps and gaps.exit_reason])


class WatchSession(Session):
    """A read-only session: `open` only finds the nodes, whether or not any of them leads."""

    def __init__(self, settings: Settings, emit: Sink, make_demo: MakeDemo, **options: Any) -> None:
        super().__init__(settings, emit, make_demo, **options)
        self.watched = WatchSummary()
        """A summary of the elections, leaderless time and health observed so far."""
        self._unlisted_members = UnlistedMembers()
        self._unlisted_task: asyncio.Task[None] | None = None
        self._prometheus_endpoint: MetricsEndpoint | None = None

    def emit_without_exit_code(self, event: Event) -> None:
        """Add the event to `watched`, and emit it without letting it affect the program's exit code."""
        match event:
            case ClusterChanged(news) | FactObserved(news) | ElectionMeasured(news) | TimeNotObserved(news):
                self.watched.add(news)
            case HealthChanged(health):
                self.watched.health.add(health)
        super().emit_without_exit_code(event)

    async def open(self, *, demo: bool = False) -> None:
        """Find the nodes and start polling. Raises UsageError for an unusable address, output folder or ``--listen``,
        and ClusterError for a wrong system or an untrusted certificate."""
        if self.is_open:
            return
        self.begin_activity()
        check_writable(self.settings.output_dir)
        await self.saver.collect_environment()
        cluster = await self.connect(demo=demo or self.settings.demo)
        self.announce_configuration()
        if self.settings.listen is not None and self._prometheus_endpoint is None:
            self._prometheus_endpoint = MetricsEndpoint(
                self.settings.listen, self.watched, self.requests_sent, self.clock
            )
            self.notice(f"metrics for Prometheus at {self._prometheus_endpoint.url}")
        self.saver.begin_watch(self.settings)
        self._unlisted_task = asyncio.create_task(self._unlisted_members.check_forever(cluster))
        self.is_open = True
        self.report_idle()

    def require_writable(self) -> None:
        raise UsageError(READ_ONLY_TEXT)

    def _start_engine(self) -> None:
        """Do nothing: read-only monitoring generates no load."""

    @property
    def verdict(self) -> Verdict:
        """The verdict on the cluster's health and on the election thresholds. Thresholds about load are ignored."""
        return verdict_from_reasons((*self._threshold_exit_reasons(), *health_reasons(self.watched, self.clock())))

    def _threshold_exit_reasons(self) -> Iterator[ExitReason]:
        # a cluster that is gone holds no elections, and must not pass for that
        view = self.cluster.monitor.view
        if view.leader_is_hidden or (view.majority_refuses and thresholds_for_watch(self.settings)):
            text = f"the nodes refuse the polls: {self.cluster.monitor.describe_cluster_state()}"
            yield ExitReason(EXIT_NO_CLUSTER, text, Reason("polls refused"))
        elif view.leader is None and (thresholds_for_watch(self.settings) or not self.watched.leader_ever_seen):
            hint = "" if self.watched.leader_ever_seen else ignored_variables_hint(self.settings)
            what, word = ("no leader", Reason.NO_LEADER)
            if view.blindness is not None:
                what, word = view.why_no_leader, Reason(Problem.UNREACHABLE)
            yield ExitReason(EXIT_NO_CLUSTER, f"{what}: {self.cluster.monitor.describe_cluster_state()}{hint}", word)
        elections = self.cluster.incidents.elections
        for threshold in thresholds_for_watch(self.settings):
            value = election_value(threshold, elections)
            if value is None and not elections:
                continue  # none of them took too long
            result = check_value(threshold, value, "no election showed this step")
            if result.state is not ThresholdState.PASSED:
                yield ExitReason(EXIT_THRESHOLD, threshold_failure_text(result), Reason.THRESHOLD_FAILED)

    def requests_sent(self) -> int:
        """Return the number of requests sent to all nodes so far: polls, scrapes and liveness checks."""
        use = self.cluster.monitor.monitoring_overhead()
        return use.polls + use.scrapes + self._unlisted_members.requests_sent

    def conclude(self) -> None:
        """Bring `watched` up to date for a final verdict."""
        self.cluster.monitor.conclude_observation()

    def page(self) -> ResultPage:
        self.conclude()
        return replace(
            watch_page(self.watched, self.verdict, self.clock()), footer=(f"{self.requests_sent():,} requests sent",)
        )

    async def close(self, *, within_s: float = CLEANUP_TIMEOUT_S) -> None:
        if self._unlisted_task is not None:
            self._unlisted_task.cancel()
        if self._prometheus_endpoint is not None:
            self._prometheus_endpoint.close()
            self._prometheus_endpoint = None
        if self.is_open and self.connection is not None:
            self.conclude()
            verdict = self.verdict
            for reason in verdict.reasons:
                if reason.code != EXIT_OK:
                    self.exit_reasons.add(reason.code, reason.text)
            self.saver.end_watch(self.watched, verdict)
        await super().close(within_s=within_s)
