"""The observer: polls the nodes, reads their metrics, and sends probe writes to detect downtime.

Each poll goes through `ObserverService._on_poll` to the program. Both sides feed the polls to a `ViewMachine` of their
own: this one only to decide how fast to poll and where to probe.
"""

from __future__ import annotations

import asyncio
import os
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.exchange import transport_for
from confman_tui.clients.throttle import WhenThrottled
from confman_tui.clients.tls import context_for
from confman_tui.cluster.polling import Poller
from confman_tui.cluster.polling_mode import PollingMode
from confman_tui.cluster.states import ClusterView, FactKind, Poll, PollKind
from confman_tui.cluster.view import ViewMachine
from confman_tui.core.child_process.inside import STDIN
from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ConfmanTuiError
from confman_tui.core.event_loop import start_task
from confman_tui.core.machine.local_limits import exit_reason_of_limit
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.core.supervision import report_unexpected
from confman_tui.observer.connection_checks import ConnectionChecker
from confman_tui.observer.follower_checks import FollowerChecker
from confman_tui.observer.member_checks import MemberChecker
from confman_tui.observer.member_tracker import BalancerDetector, MemberTracker, VoterListReader
from confman_tui.observer.messages import (
    EndRecoveryTracking,
    MembersRead,
    ModeChanged,
    NodePolled,
    NodeScraped,
    ObserverCrashed,
    ObserverOptions,
    PollFaster,
    PollingStarted,
    ProbeStopped,
    RegistersStopped,
    ScrapeAll,
    SetRegistersPaused,
    SetWriteLogging,
    StartProbe,
    StartRegisters,
    StopProbe,
    StopRegisters,
    ToObserver,
    TrackRecovery,
)
from confman_tui.observer.registers import RegisterWorkloads
from confman_tui.observer.reports import QUIET_REPORT_WITHIN_S, REPORT_WITHIN_S, Outbox, ProbeWriteReporter
from confman_tui.observer.role_only import RoleOnlyPolls
from confman_tui.observer.scraper import Scraper
from confman_tui.systems import SYSTEMS
from confman_tui.systems.signs import Signs, local_read_sign, signs_of
from confman_tui.workloads.probe import HANGING_WRITE_GAP_S, WriteProbe


class ObserverService:
    """Runs the poller, probe, scraper and member checks, and reports their results to the program."""

    def __init__(
        self,
        options: ObserverOptions,
        send: Callable[..., None],
        clock: Clock,
        set_batch_scheduling: Callable[[bool], None],
    ) -> None:
        self._clock = clock
        self._set_batch_scheduling = set_batch_scheduling
        self._outbox = Outbox(send)
        self._intervals = options.pace
        self._view_machine = ViewMachine(options.membership or options.nodes)
        self._run_in_progress = False
        self._run_probe_s = 0.0
        self._may_write = False
        """Whether writes besides the load's are allowed: the probe was started and is not off."""
        self._recovering_nodes: set[str] = set()
        self._polling_mode = PollingMode(self._clock())
        self._probe_write_reporter = ProbeWriteReporter(
            self._outbox, SharedWriteTimes(options.write_times), self._clock, self._poll_faster
        )
        tls = context_for(options.nodes, options.tls)
        system = SYSTEMS[options.access.system]
        timeout_s = options.probe_timeout_s
        self._client = ClusterClient(
            options.api_key,
            concurrency=64,
            nodes=options.nodes,
            timeout_s=2 * timeout_s,
            tls=tls,
            light=True,
            when_throttled=WhenThrottled.SKIP,
            access=options.access,
        )
        role_only = RoleOnlyPolls()
        self._poller = Poller(
            options.nodes,
            lambda poll: self._on_poll(role_only.complete(poll)),
            poll_s=self._intervals.poll_interval_s(fast=True),
            deadline_s=self._intervals.poll_timeout_s,
            on_late=self._on_late_poll,
            clock=self._clock,
            tls=tls,
            system=system,
            logins=self._client.logins,
            protocol=options.access.protocol,
        )
        self._balancers = BalancerDetector(self._view_machine.membership)
        self._poller.balancers = self._balancers.balancer_endpoints
        self._scraper = (
            Scraper(
                options.nodes,
                # in a batch, the scrape at a run's end could come after the run's result
                lambda scrape: self._outbox.put(NodeScraped(scrape), at_once=True),
                clock=self._clock,
                tls=tls,
                metrics=system.metrics,
                auth_headers=system.headers(options.api_key),
            )
            if options.metrics
            else None
        )
        if self._scraper is not None:
            self._scraper.balancers = self._balancers.balancer_endpoints
        self._members = MemberTracker(
            self._view_machine.membership, self._client, self._on_members_read, self._clock, discover=options.discover
        )
        self._voter_lists = VoterListReader(self._client)
        signs = signs_of(system)
        self._has_own_health_checks = signs is not None
        self._checker = MemberChecker(
            signs or Signs(local_read_sign(system)),
            partial(transport_for, options.access.protocol, tls),
            self._clock,
            self._intervals.poll_timeout_s,
            self._client,
        )
        self._connection_checker = ConnectionChecker(
            self._poller, options.access.protocol, tls, self._intervals.poll_timeout_s
        )
        self._follower_checker = FollowerChecker(self._client, self._view_machine.names, self._intervals.poll_timeout_s)
        aliases = self._view_machine.names.aliases
        self._client.set_aliases(aliases)
        self._registers = RegisterWorkloads(options, self._write_target_nodes, self._outbox, self._clock, tls, aliases)
        self._probe = WriteProbe(
            self._client,
            self._probe_write_reporter,
            self._last_write_time,
            self._write_target_nodes if system.facts.followers_may_refuse_writes else self._serving_endpoints,
            probe_s=self._intervals.probe_interval_s(fast=True, running=False),
            timeout_s=timeout_s,
            hanging_gap_s=HANGING_WRITE_GAP_S if system.facts.connection_limit else 0.0,
            recording=False,
            clock=self._clock,
            run_id=options.run_id,
            max_value_bytes=system.facts.largest_value,
        )

    async def serve(self, inbox: asyncio.Queue[ToObserver | None]) -> None:
        """Poll, and handle the program's messages up to a None."""
        self._outbox.put(PollingStarted(), at_once=True)
        self._report_polling_mode()
        self._poller.start()
        while (message := await inbox.get()) is not None:
            start_task(self.handle_message(message))
        await self.close()

    async def handle_message(self, message: ToObserver) -> None:
        match message:
            case StartProbe():
                self._may_write = self._intervals.probe_s != 0
                self._probe.start()
            case StopProbe():
                self._may_write = False
                await self._registers.stop_recovery_tracking()
                await self._probe.stop()
                self._outbox.put(ProbeStopped(), at_once=True)
            case SetWriteLogging(enabled, run_probe_s):
                self._run_probe_s = run_probe_s
                self._run_in_progress = enabled
                self._probe.recording = enabled
                self._update_intervals()
            case PollFaster(reason):
                self._poll_faster(reason)
            case StartRegisters(run_id):
                await self._registers.start(run_id, self._view_machine.membership.serving, fast=self._polling_mode.fast)
            case SetRegistersPaused(is_paused):
                self._registers.set_paused(is_paused)
            case StopRegisters():
                await self._registers.stop()
                self._outbox.put(RegistersStopped(), at_once=True)
            case ScrapeAll():
                if self._scraper is not None:
                    self._scraper.scrape_all(self._view_machine.view(self._clock()).responding)
            case TrackRecovery(node, run_id):
                self._recovering_nodes.add(node)
                self._poll_faster(f"{node} returns")
                if self._may_write:
                    await self._registers.track_recovery(node, run_id)
            case EndRecoveryTracking(node):
                self._recovering_nodes.discard(node)
                await self._registers.stop(node)

    async def close(self) -> None:
        await self._members.stop()
        await self._poller.stop()
        await self._voter_lists.stop()
        await self._checker.stop()
        await self._follower_checker.stop()
        await self._connection_checker.stop()
        if self._scraper is not None:
            await self._scraper.stop()
        await self._registers.stop()
        await self._registers.stop_recovery_tracking()
        await self._client.aclose()

    def _write_target_nodes(self) -> Sequence[str]:
        view = self._view_machine.view(self._clock())
        return (view.write_endpoint,) if view.write_endpoint else self._serving_endpoints()

    def _serving_endpoints(self) -> Sequence[str]:
        """Return the endpoints that serve clients, preferring those that respond to polls."""
        membership = self._view_machine.membership
        responding = self._view_machine.view(self._clock()).responding
        serving = membership.serving or membership.removed or membership.endpoints
        return [url for url in serving if url in responding] or serving

    def _on_members_read(self, read: MembersRead) -> None:
        self._outbox.put(read, at_once=read.membership is not None)
        if read.membership is not None:
            self._view_machine.membership = read.membership
            self._client.nodes = read.membership.endpoints
            self._poller.add(read.membership.endpoints)
            if self._scraper is not None:
                self._scraper.add(read.membership.endpoints)

    def _read_member_list_if_due(self, poll: Poll, view: ClusterView) -> None:
        if self._members.read_if_due(poll, view, self._poller.poll_s) and not self._polling_mode.fast:
            # The request replaces one poll, of a follower if there is one, so that a healthy cluster gets no more.
            followers = [url for url in view.ready if url != view.leader] or [poll.node]
            self._poller.skip_next_poll(followers[int(view.at) % len(followers)])

    # -- slow and fast polling

    def _last_write_time(self) -> float | None:
        if self._polling_mode.fast and self._intervals.probe_s is None:
            return self._probe_write_reporter.last_effective_start()
        return self._probe_write_reporter.last_started()

    def _poll_faster(self, reason: str) -> None:
        if self._polling_mode.report_trouble(self._clock(), reason):
            self._on_polling_mode_changed()

    def _on_late_poll(self, node: str) -> None:
        """Switch to fast polling because the node's response is overdue, unless its previous poll had failed too."""
        if self._polling_mode.on_late_poll(node, self._clock()):
            self._on_polling_mode_changed()

    def _on_polling_mode_changed(self) -> None:
        self._report_polling_mode()
        self._registers.set_fast_polling(self._polling_mode.fast)
        self._update_intervals()

    def _report_polling_mode(self) -> None:
        self._outbox.put(ModeChanged(self._polling_mode.fast, self._clock(), self._polling_mode.reason), at_once=True)

    def _update_intervals(self) -> None:
        fast = self._polling_mode.fast
        probe_s = self._intervals.probe_interval_s(fast, self._run_in_progress)
        if self._intervals.probe_s is None:
            probe_s = probe_s or self._run_probe_s
        # acknowledgements of probe writes are checked soon after they come
        is_quiet_run = self._run_in_progress and not fast and not probe_s
        self._outbox.max_delay_s = QUIET_REPORT_WITHIN_S if is_quiet_run else REPORT_WITHIN_S
        self._set_batch_scheduling(is_quiet_run)
        self._poller.poll_simultaneously = is_quiet_run
        self._poller.set_interval(self._intervals.poll_interval_s(fast))
        self._probe.set_interval(probe_s)

    def _with_member_evidence(self, poll: Poll) -> Poll:
        membership = self._view_machine.membership
        poll = self._checker.attach(self._members.filter_poll(self._balancers.filter_poll(poll, membership)))
        poll = self._follower_checker.attach(self._connection_checker.attach(poll))
        return self._voter_lists.attach(poll, membership) if self._has_own_health_checks else poll

    def _update_polling_mode(self, poll: Poll, view: ClusterView, *, changed: bool) -> None:
        last_start = self._probe_write_reporter.last_started() or 0.0
        last_acked_start = self._probe_write_reporter.last_acknowledged_start()
        switched = self._polling_mode.record_poll(poll, changed)
        # Without health checks of its own, a cluster opens after each node's first read, which a later poll reports.
        awaits_first_read = not self._has_own_health_checks and self._checker.expects_first_result(view.at)
        if not (switched or self._recovering_nodes or awaits_first_read):
            switched = self._polling_mode.tick(view.at, view, last_start, last_acked_start)
        if switched:
            self._on_polling_mode_changed()

    def _on_poll(self, poll: Poll) -> None:
        """Update the view, start the probe writes, checks and scrapes that it calls for, and pass the poll on."""
        if poll.kind is PollKind.NOT_SENT:
            self._outbox.put(NodePolled(poll))
            return
        poll = poll if poll.kind.is_refusal else self._with_member_evidence(poll)
        was_refusing = self._view_machine.is_refusing(poll.node)
        facts = self._view_machine.apply(poll)
        view = self._view_machine.view(self._clock())
        # the end of a refusal changes the node's state, but is no sign of trouble by itself
        self._update_polling_mode(poll, view, changed=bool(facts) if was_refusing else self._view_machine.changed)
        for fact in facts:
            if fact.kind is FactKind.LEADER_SERVING and view.write_endpoint is not None:
                self._probe.write_now(view.write_endpoint)
            elif fact.kind is FactKind.SPLIT_CLAIM and fact.node is not None:
                self._probe.write_now(fact.node)  # only an acknowledged write proves a second leader
        self._read_member_list_if_due(poll, view)
        self._checker.start_if_due(poll, view, fast=self._polling_mode.fast)
        self._follower_checker.start_if_due(view)
        if self._scraper is not None and poll.kind is PollKind.ANSWER:
            self._scraper.on_poll(poll.node, self._poller.poll_s, self._polling_mode.fast)
        elif self._scraper is not None and poll.kind is PollKind.TIMEOUT:
            self._scraper.on_timeout(poll.node, self._polling_mode.fast)
        self._outbox.put(NodePolled(poll), at_once=bool(facts) or self._view_machine.changed)


def _set_batch_scheduling(enabled: bool) -> None:
    """Switch Linux's SCHED_BATCH on or off. With it, polls wait for a free core instead of pre-empting the load."""
    if sys.platform != "linux":
        return
    with suppress(AttributeError, OSError):  # not every sandbox allows it
        os.sched_setscheduler(0, os.SCHED_BATCH if enabled else os.SCHED_OTHER, os.sched_param(0))


async def serve(options: ObserverOptions, output_fd: int) -> None:
    """Poll and probe until the standard input ends; messages to the program are written to ``output_fd``."""
    inbox: asyncio.Queue[ToObserver | None] = asyncio.Queue()
    loop = asyncio.get_running_loop()
    pipe = MessagePipe(loop, STDIN, output_fd, ToObserver, inbox.put_nowait, lambda: inbox.put_nowait(None))
    service = ObserverService(
        options, pipe.send, lambda: options.clock_offset + time.monotonic(), _set_batch_scheduling
    )
    await service.serve(inbox)


def report_crash(error: Exception) -> ObserverCrashed:
    """Report a bug as such, and return the message that tells the program why the observer ends."""
    if (limit := exit_reason_of_limit(error)) is not None:
        return ObserverCrashed(limit.text)
    if isinstance(error, ConfmanTuiError):
        return ObserverCrashed(str(error))
    report_unexpected(error)
    return ObserverCrashed(type(error).__name__)
