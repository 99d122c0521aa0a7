"""``confman-tui watch``: monitors a cluster by polling. It writes nothing, runs no load and checks no API key."""

import asyncio
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

from confman_tui.checks.observed import unobserved_finding
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.states import NodeState
from confman_tui.core.errors import EXIT_NO_CLUSTER, ClusterError, Reason, UsageError
from confman_tui.core.event_loop import start_task
from confman_tui.elections.election import Election
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import Quote
from confman_tui.results.command import WatchResult
from confman_tui.results.lower_bounds import NOT_ALWAYS_OBSERVED
from confman_tui.results.model import ThresholdState
from confman_tui.results.reasons.own_findings import threshold_finding
from confman_tui.results.thresholds.bounds import threshold_result
from confman_tui.results.thresholds.evaluation import check_elections
from confman_tui.results.thresholds.selection import thresholds_for_watch
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.verdict import Verdict, verdict_of_watch
from confman_tui.results.watch_outcome import WatchOutcome
from confman_tui.session.cluster_access.connect_errors import ignored_variables_hint
from confman_tui.session.cluster_access.identify import find_cluster
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.commands import READ_ONLY_TEXT
from confman_tui.session.events import Event, Sink
from confman_tui.session.session import CLEANUP_TIMEOUT_S, Session
from confman_tui.session.watch.unlisted_members import UnlistedMembers
from confman_tui.session.watch.watch_findings import is_left_without_leader, watch_findings
from confman_tui.settings import Settings

_IDENTIFY_EVERY_S = 2.0


def session_for(settings: Settings, emit: Sink, make_local_cluster: MakeLocalCluster, **options: Any) -> Session:
    """Create a `WatchSession` for the commands that only monitor, and a full `Session` for all others. ``options``
    are the keywords of `Session`."""
    kind = WatchSession if settings.traits.only_monitors else Session
    return kind(settings, emit, make_local_cluster, **options)


class WatchSession(Session):
    """A read-only session, which has no load and draws its verdict from the polls."""

    def __init__(self, settings: Settings, emit: Sink, make_local_cluster: MakeLocalCluster, **options: Any) -> None:
        super().__init__(settings, emit, make_local_cluster, **options)
        self._timeline = RunTimeline()
        self.watched = self._timeline.watched
        """A summary of the elections, leaderless time and health observed so far."""
        self.outcome: WatchOutcome | None = None
        """What the watch has seen, once the session is closed; None if it never began."""
        self._unlisted_members = UnlistedMembers()
        self._unlisted_task: asyncio.Task[None] | None = None

    def _record_for_result(self, event: Event) -> None:
        if self.outcome is None:  # closing the session is no part of what was watched
            self._timeline.add_event(event)

    def begin_watch(self) -> None:
        """Save what the polls show from now on."""
        self.saver.begin_watch(self.settings)
        self._unlisted_task = start_task(self._unlisted_members.check_forever(self.cluster))

    async def wait_for_other_system(self) -> None:
        """Return only if the system was assumed while no node responded, and the nodes come up as another one."""
        monitor = self.cluster.monitor
        is_assumed = self.cluster.found.assumed
        while is_assumed and not monitor.view_machine.has_status:
            await asyncio.sleep(_IDENTIFY_EVERY_S)
            if any(node.state in (NodeState.UNKNOWN_SYSTEM, NodeState.SERVER_ERROR) for node in monitor.view.nodes):
                with suppress(ClusterError, UsageError):
                    if not (await find_cluster(self.settings)).assumed:
                        return
        await asyncio.Event().wait()

    def prepare_to_reopen(self) -> None:
        """Let the same watch go on with the next connection."""
        self.conclude()
        if self._unlisted_task is not None:
            self._unlisted_task.cancel()
        self.is_open = False

    def require_writable(self) -> None:
        raise UsageError(READ_ONLY_TEXT)

    @property
    def verdict(self) -> Verdict:
        """The verdict on the cluster's health and on the election thresholds. Thresholds about load are ignored."""
        failures = [*self._end_state_findings(), *self._threshold_findings()]
        said = {failure.word for failure in failures} & {Reason.LEADER_NOT_LISTED}
        now = self.clock()
        of_health = watch_findings(self._timeline, now, self.cluster.monitor.facts.usual_election_s)
        began = self.watched.started_at or now
        if of_reader := unobserved_finding((), now - began, [self.cluster.node_reader.gaps_between(began, now)]):
            of_health.append(replace(of_reader, check=""))
        others = (finding for finding in of_health if finding.word not in said)
        return verdict_of_watch((*failures, *others))

    @property
    def verdict_of_command(self) -> Verdict:
        """The verdict if the command ended now, which also counts a file that could not be saved."""
        return self.result.with_part(WatchResult("", self.verdict)).verdict

    def _end_state_findings(self) -> Iterator[Finding]:
        """Yield the failure of a watch that ends without a leader. An election that may still be going on is none,
        unless there are thresholds: a cluster that is gone holds no elections, and must not pass for that."""
        monitor = self.cluster.monitor
        view = monitor.view
        has_thresholds = bool(thresholds_for_watch(self.settings))
        is_without_leader = view.leader is None and (has_thresholds or not self.watched.leader_ever_seen)
        if view.leader_is_hidden or (view.majority_refuses and has_thresholds):
            text = f"the nodes refuse the polls: {monitor.describe_cluster_state()}"
            yield Finding.of_reason(EXIT_NO_CLUSTER, Reason.POLLS_REFUSED, text)
        elif is_without_leader or is_left_without_leader(self.watched, self.clock(), monitor.facts.usual_election_s):
            yield self._missing_leader_finding()

    def _threshold_findings(self) -> Iterator[Finding]:
        elections = self.cluster.incidents.elections
        seen_at = [election.origin for election in elections if not election.stalled]
        gaps = self.watched.unobserved.of_cluster()
        missed = self.cluster.monitor.observation.missed_terms.missed_elections(gaps, seen_at)
        unfinished = self.cluster.incidents.current_election()
        if missed is not None and unfinished is not None and not unfinished.stalled:
            missed += 1
        for threshold in thresholds_for_watch(self.settings):
            result = check_elections(threshold, elections, missed)
            if result.value is None and not elections:  # none that was seen took too long
                if missed == 0:
                    continue
                result = threshold_result(threshold, ThresholdState.INCONCLUSIVE, why=NOT_ALWAYS_OBSERVED)
            if result.failed:  # a watch saves this word without data too
                yield replace(threshold_finding(result), brief=Reason.THRESHOLD_FAILED)
            elif result.is_in_doubt:
                yield threshold_finding(result)

    def _missing_leader_finding(self) -> Finding:
        monitor = self.cluster.monitor
        if unknown := monitor.describe_unlisted_leader():
            return Finding.of_reason(EXIT_NO_CLUSTER, Reason.LEADER_NOT_LISTED, unknown)
        hint = "" if self.watched.leader_ever_seen else ignored_variables_hint(self.settings)
        what = "no leader"
        word = Reason.NO_LEADER
        if monitor.view.blindness is not None:
            what = monitor.why_no_leader
            word = Reason(Problem.UNREACHABLE)
        elif monitor.view.leader is not None:
            what = "no quorum"
        elif monitor.view.silent_leader is not None:
            what = "no status from the leader"
        since = self.clock() - self.watched.seconds_without_sight_of_leader(self.clock())
        text = f"{what}: {monitor.describe_cluster_state()}{hint}"
        return Finding.of_statement(EXIT_NO_CLUSTER, Quote(text, word, began_at=since))

    @property
    def open_election(self) -> Election | None:
        return self._timeline.open_election

    def requests_sent(self) -> int:
        """Return the number of requests sent to all nodes so far: polls, scrapes and liveness checks."""
        use = self.cluster.monitor.monitoring_overhead()
        return use.polls + use.scrapes + self._unlisted_members.requests_sent

    def conclude(self) -> None:
        """Bring `watched` up to date for a final verdict."""
        self.cluster.monitor.conclude_observation()
        self.cluster.incidents.update_election_events()

    def _outcome_with(self, verdict: Verdict) -> WatchOutcome:
        elections = list(self.cluster.incidents.elections)
        if self.open_election is not None:
            elections.append(self.open_election)
        return WatchOutcome(
            watched=self.watched,
            verdict=verdict,
            ended=self.clock(),
            elections=tuple(elections),
            requests_sent=self.requests_sent(),
        )

    async def close(self, *, within_s: float = CLEANUP_TIMEOUT_S) -> None:
        if self._unlisted_task is not None:
            self._unlisted_task.cancel()
        if self.is_open and self.connection is not None:
            self.conclude()
            verdict = self.verdict
            self.outcome = self._outcome_with(verdict)
            self.tree.add_part(WatchResult(self.saver.end_watch(self.watched, verdict), verdict))
        await super().close(within_s=within_s)
