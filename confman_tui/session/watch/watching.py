"""``confman-tui watch``: a session that shows a cluster and sends it nothing but polls.

Nothing is written, read or listed, so there is no data, no load and no probe, and no key is checked.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

from confman_tui.cluster.health.model import CONTRADICTIONS, Problem, Severity
from confman_tui.cluster.metrics.endpoint import MetricsEndpoint
from confman_tui.cluster.watched import Watched
from confman_tui.core.errors import EXIT_NO_CLUSTER, EXIT_OK, EXIT_THRESHOLD, EXIT_UNHEALTHY, ExitReason
from confman_tui.results.files.output_folder import check_writable
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.asked import for_watch
from confman_tui.results.thresholds.evaluation import election_figure, judged
from confman_tui.results.thresholds.words import failure_words
from confman_tui.results.verdict import THRESHOLD_FAILED, Verdict, in_order
from confman_tui.results.watch_words import watch_headline
from confman_tui.session.events import ClusterChanged, ElectionMeasured, Event, FactObserved, HealthChanged, Sink
from confman_tui.session.session import CLEAN_WITHIN_S, Session
from confman_tui.session.target.connect_errors import ignored_variables
from confman_tui.session.target.connection import MakeDemo
from confman_tui.session.watch.unlisted import UnlistedMembers
from confman_tui.settings import Settings
from confman_tui.settings.setting import MONITORING

LONGEST_ELECTION_S = 30.0
"""Consul takes over 20 s with its default settings."""


def session_for(settings: Settings, emit: Sink, make_demo: MakeDemo, *, interactive: bool = False) -> Session:
    """The session for the command."""
    kind = WatchSession if settings.command in MONITORING else Session
    return kind(settings, emit, make_demo, interactive=interactive)


class WatchSession(Session):
    """Like every session, but `open` only finds the nodes, whether or not any of them leads."""

    def __init__(self, settings: Settings, emit: Sink, make_demo: MakeDemo, *, interactive: bool = False) -> None:
        """See `Session`."""
        super().__init__(settings, emit, make_demo, interactive=interactive)
        self.watched = Watched()
        self._unlisted = UnlistedMembers()
        self._following: asyncio.Task[None] | None = None
        self._endpoint: MetricsEndpoint | None = None

    def show(self, event: Event) -> None:
        """Send an event to the front end, count and record it."""
        match event:
            case ClusterChanged(news) | FactObserved(news) | ElectionMeasured(news):
                self.watched.take(news)
            case HealthChanged(health):
                self.watched.health.take(health)
        super().show(event)

    async def open(self, *, demo: bool = False) -> None:
        """Find the nodes and begin to poll them.

        Raises:
            UsageError: an address, the output folder or ``--listen`` can't be used.
            ClusterError: a node is something else, or its certificate is not accepted.
        """
        if self.is_open:
            return
        self.begin_activity()
        check_writable(self.settings.output_dir)
        await self.keeping.look_around()
        cluster = await self.connect(demo=demo or self.settings.demo)
        self.announce_configuration()
        if self.settings.listen is not None and self._endpoint is None:
            self._endpoint = MetricsEndpoint(self.settings.listen, self.watched, self.asked, self.clock)
            self.notice(f"metrics for Prometheus at {self._endpoint.url}")
        self.keeping.begin_watch(self.settings)
        self._following = asyncio.create_task(self._unlisted.follow(cluster))
        self.is_open = True
        self.rest()

    def _start_engine(self) -> None:
        """There is no load."""

    @property
    def verdict(self) -> Verdict:
        """The verdict on the cluster's health and on the thresholds about elections; those for runs don't count."""
        return in_order((*self._broken(), *self._health_reasons()))

    def _health_reasons(self) -> Iterator[ExitReason]:
        """An alarm that blocked writes fails the watch, as do members that contradict each other. Whatever else made
        the cluster unhealthy is a warning, except for the steps of an election that has ended."""
        for seen in self.watched.health.seen:
            finding, word = seen.finding, seen.finding.kind.replace("_", " ")
            brief = not seen.active and seen.seconds < seen.times * LONGEST_ELECTION_S
            passing = brief and finding.kind in (Problem.NO_LEADER, Problem.MEMBER_NOT_READY)
            text = finding.text + ", since cleared" * seen.cleared
            if finding.kind is Problem.ALARM and finding.severity is Severity.CRITICAL:
                yield ExitReason(EXIT_UNHEALTHY, text, f"{finding.subject} alarm")
            elif finding.kind in CONTRADICTIONS:
                yield ExitReason(EXIT_UNHEALTHY, text, word)
            elif finding.severity in (Severity.CRITICAL, Severity.DEGRADED) and not passing:
                yield ExitReason(EXIT_OK, text, word)

    def _broken(self) -> Iterator[ExitReason]:
        # a cluster that is gone holds no elections, and must not pass for that
        if self.cluster.monitor.view.leader is None and (for_watch(self.settings) or not self.watched.ever_led):
            hint = "" if self.watched.ever_led else ignored_variables(self.settings)
            yield ExitReason(EXIT_NO_CLUSTER, f"no leader: {self.cluster.monitor.describe()}{hint}", "no leader")
        elections = self.cluster.incidents.elections
        for threshold in for_watch(self.settings):
            value = election_figure(threshold, elections)
            if value is None and not elections:
                continue  # none of them took too long
            result = judged(threshold, value, "no election showed this step")
            if result.state is not ThresholdState.HELD:
                yield ExitReason(EXIT_THRESHOLD, failure_words(result), THRESHOLD_FAILED)

    def asked(self) -> int:
        """Requests sent so far, to all nodes together: polls of their health, and readings of their metrics."""
        use = self.cluster.monitor.watch_use()
        return use.polls + use.scrapes + self._unlisted.requests

    def headline(self) -> str:
        """What was seen, and what it cost the cluster, in one line."""
        return f"{watch_headline(self.watched, self.clock())}; {self.asked():,} requests sent; {self.verdict}"

    async def close(self, *, within_s: float = CLEAN_WITHIN_S) -> None:
        """End the polls, the endpoint and the recording."""
        if self._following is not None:
            self._following.cancel()
        if self._endpoint is not None:
            self._endpoint.close()
            self._endpoint = None
        if self.is_open and self.connection is not None:
            verdict = self.verdict
            for reason in verdict.reasons:
                if reason.code != EXIT_OK:
                    self.exit_reasons.add(reason.code, reason.text)
            self.keeping.end_watch(self.watched, verdict)
        await super().close(within_s=within_s)
