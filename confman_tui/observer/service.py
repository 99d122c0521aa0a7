"""The observer: polls the nodes, reads their metrics, and sends probe writes to detect downtime.

It runs in a process of its own, so that its work does not hold up the load's requests. "The program" is the main
process, which controls it through `observer.client` with the messages of `observer.messages`.

`ObserverService` only connects its parts:

- the `Poller`, whose polls drive nearly everything else (`ObserverService._on_poll`);
- checkers that send further requests, and attach their latest results to the next poll;
- the `Scraper` of the nodes' metrics;
- the probe, which sends a small write whenever the load leaves a gap, so that write downtime can be timed;
- the registers, a few keys that are written and read to check consistency.

When a fault is undone, the program asks for "recovery tracking" of the node: until its recovery has been measured,
polling stays fast, and a register is read from that node to see when its reads catch up.

Polling is normally slow, and becomes fast after any sign of trouble (`cluster.polling_mode`). Both processes feed the
polls to a `ViewMachine` of their own: this one only to decide how fast to poll and where to send its requests.
"""

import asyncio
import os
import ssl
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.exchange import transport_for
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.throttle import WhenThrottled
from confman_tui.clients.tls import context_for
from confman_tui.cluster.polling import Poller
from confman_tui.cluster.polling_mode import PollingMode
from confman_tui.cluster.states import ClusterView, Fact, FactKind, Poll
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
    EndFalseAlarm,
    EndRecoveryTracking,
    IdleCheck,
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
    SetIdleCheck,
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
from confman_tui.systems.interface import System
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
        """``send`` takes messages for the program. ``set_batch_scheduling(True)`` makes this process yield the CPU."""
        self._clock = clock
        self._set_batch_scheduling = set_batch_scheduling
        self._outbox = Outbox(send)
        self._intervals = options.pace
        self._user_probe_interval_s = options.pace.probe_s
        """The value of ``--probe``: 0 turns the probe off, and None leaves the interval to `_update_intervals`."""
        self._view_machine = ViewMachine(options.membership or options.nodes)
        self._run_in_progress = False
        self._run_probe_interval_s = 0.0
        """Seconds between probe writes beside a load whose writes are not recorded, so that only the probe can show its
        write downtime; 0 at other times."""
        self._idle_check = IdleCheck.REGULAR
        self._may_write = False
        """Whether writes besides the load's are allowed: the probe was started and is not off."""
        self._recovering_nodes: set[str] = set()
        self._polling_mode = PollingMode(self._clock())
        self._probe_write_reporter = ProbeWriteReporter(
            self._outbox, SharedWriteTimes(options.write_times), self._clock, self._on_probe_trouble
        )
        tls = context_for(options.nodes, options.tls)
        system = SYSTEMS[options.access.system]
        self._client = ClusterClient(
            options.api_key,
            concurrency=64,
            nodes=options.nodes,
            timeout_s=2 * options.probe_timeout_s,
            tls=tls,
            light=True,
            when_throttled=WhenThrottled.SKIP,
            access=options.access,
        )

        # Polls and metrics
        self._poller = self._make_poller(options, system, tls)
        self._balancers = BalancerDetector(self._view_machine.membership)
        self._poller.balancers = self._balancers.balancer_endpoints
        self._scraper = self._make_scraper(options, system, tls) if options.metrics else None

        # The further requests about the members
        poll_timeout_s = self._intervals.poll_timeout_s
        self._members = MemberTracker(
            self._view_machine.membership, self._client, self._on_members_read, self._clock, discover=options.discover
        )
        self._voter_lists = VoterListReader(self._client)
        """Asks each member who the voters are, to find out whether the members disagree about that."""
        health_checks = signs_of(system)
        self._has_own_health_checks = health_checks is not None
        """Whether the system offers requests that show a member's health. If not, an ordinary read is the check, and
        the members are not asked for their lists of voters."""
        self._member_checker = MemberChecker(
            health_checks or Signs(local_read_sign(system)),
            partial(transport_for, options.access.protocol, tls),
            self._clock,
            poll_timeout_s,
            self._client,
        )
        self._connection_checker = ConnectionChecker(self._poller, options.access.protocol, tls, poll_timeout_s)
        self._follower_checker = FollowerChecker(self._client, self._view_machine.names, poll_timeout_s)

        # Our own writes
        aliases = self._view_machine.names.aliases
        self._client.set_aliases(aliases)
        self._registers = RegisterWorkloads(options, self._write_target_nodes, self._outbox, self._clock, tls, aliases)
        self._probe = self._make_probe(options, system)

    def _make_poller(self, options: ObserverOptions, system: System, tls: ssl.SSLContext) -> Poller:
        role_only = RoleOnlyPolls()  # fills in the leader for systems whose nodes report only their own role
        return Poller(
            options.nodes,
            on_poll=lambda poll: self._on_poll(role_only.complete(poll)),
            poll_s=self._intervals.poll_interval_s(fast=True),
            deadline_s=self._intervals.poll_timeout_s,
            on_late=self._on_late_poll,
            clock=self._clock,
            tls=tls,
            system=system,
            logins=self._client.logins,
            protocol=options.access.protocol,
        )

    def _make_scraper(self, options: ObserverOptions, system: System, tls: ssl.SSLContext) -> Scraper:
        scraper = Scraper(
            options.nodes,
            # in a batch, the scrape at a run's end could come after the run's result
            lambda scrape: self._outbox.put(NodeScraped(scrape), at_once=True),
            clock=self._clock,
            tls=tls,
            metrics=system.metrics,
            auth_headers=system.headers(options.api_key),
        )
        scraper.balancers = self._balancers.balancer_endpoints
        return scraper

    def _make_probe(self, options: ObserverOptions, system: System) -> WriteProbe:
        targets = self._write_target_nodes if system.facts.followers_may_refuse_writes else self._serving_endpoints
        return WriteProbe(
            self._client,
            self._probe_write_reporter,
            self._last_write_time,
            targets,
            probe_s=self._intervals.probe_interval_s(fast=True, running=False),
            timeout_s=options.probe_timeout_s,
            hanging_gap_s=HANGING_WRITE_GAP_S if system.facts.connection_limit else 0.0,
            recording=False,
            clock=self._clock,
            run_id=options.run_id,
            max_value_bytes=system.facts.largest_value,
        )

    async def serve(self, inbox: asyncio.Queue[ToObserver | None]) -> None:
        """Poll, and handle each of the program's messages in a task of its own, until the inbox yields None."""
        self._outbox.put(PollingStarted(), at_once=True)
        self._report_polling_mode()
        self._poller.start()
        while (message := await inbox.get()) is not None:
            start_task(self.handle_message(message))
        await self.close()

    async def handle_message(self, message: ToObserver) -> None:
        match message:
            case StartProbe():
                self._may_write = self._user_probe_interval_s != 0
                self._probe.start()
            case StopProbe():
                self._may_write = False
                await self._registers.stop_recovery_tracking()
                self._double_check_probe()
                await self._probe.stop()
                self._outbox.put(ProbeStopped(), at_once=True)
            case SetWriteLogging(enabled, run_probe_interval_s):
                self._run_probe_interval_s = run_probe_interval_s
                self._run_in_progress = enabled  # the program has the probe's writes logged during runs
                self._probe.recording = enabled
                self._update_intervals()
            case SetIdleCheck(idle_check):
                self._idle_check = idle_check
                self._update_intervals()
            case PollFaster(reason, is_incident):
                self._poll_faster(reason, is_incident=is_incident)
            case EndFalseAlarm():
                self._polling_mode.end_false_alarm()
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
                self._poll_faster(f"{node} returns", is_incident=True)
                if self._may_write:
                    await self._registers.track_recovery(node, run_id)
            case EndRecoveryTracking(node):
                self._recovering_nodes.discard(node)
                await self._registers.stop(node)

    async def close(self) -> None:
        await self._members.stop()
        await self._poller.stop()
        await self._voter_lists.stop()
        await self._member_checker.stop()
        await self._follower_checker.stop()
        await self._connection_checker.stop()
        if self._scraper is not None:
            await self._scraper.stop()
        await self._registers.stop()
        await self._registers.stop_recovery_tracking()
        await self._client.aclose()

    def _write_target_nodes(self) -> Sequence[str]:
        """Return the endpoint that leads to the leader or, if there is none, all that serve clients."""
        write_endpoint = self._view_machine.view(self._clock()).write_endpoint
        if write_endpoint:
            return (write_endpoint,)
        return self._serving_endpoints()

    def _serving_endpoints(self) -> Sequence[str]:
        """Return the endpoints that serve clients, preferring those that respond to polls. While there is a leader,
        they must also be ready: a sealed or cut-off node refuses writes however well the cluster works."""
        membership = self._view_machine.membership
        view = self._view_machine.view(self._clock())
        serving = membership.serving or membership.removed or membership.endpoints
        responding = [url for url in serving if url in view.responding]
        ready = [url for url in responding if url in view.ready] if view.leader is not None else []
        return ready or responding or serving

    def _on_probe_trouble(self, reason: str) -> None:
        self._poll_faster(reason)
        if self._user_probe_interval_s is not None:  # otherwise the next write follows at once
            self._double_check_probe()

    def _double_check_probe(self) -> None:
        """Try the leader if the latest write has not been acknowledged."""
        writes = self._probe_write_reporter
        write_endpoint = self._view_machine.view(self._clock()).write_endpoint
        if write_endpoint and writes.last_acknowledged_start() < (writes.last_started() or 0.0):
            self._probe.double_check(write_endpoint)

    def _on_members_read(self, read: MembersRead) -> None:
        changed_membership = read.membership
        self._outbox.put(read, at_once=changed_membership is not None)
        if changed_membership is None:
            return
        self._view_machine.membership = changed_membership
        self._client.nodes = changed_membership.endpoints
        self._poller.add(changed_membership.endpoints)
        if self._scraper is not None:
            self._scraper.add(changed_membership.endpoints)

    def _read_member_list_if_due(self, poll: Poll, view: ClusterView) -> None:
        has_sent_request = self._members.read_if_due(poll, view, self._poller.poll_s)
        if has_sent_request and not self._polling_mode.fast:
            # The request replaces one poll, of a follower if there is one, so that a healthy cluster gets no more.
            followers = [url for url in view.ready if url != view.leader]
            candidates = followers or [poll.node]
            turn = int(view.at) % len(candidates)  # varies with the time, so that it is not always the same node
            self._poller.skip_next_poll(candidates[turn])

    # -- slow and fast polling

    def _last_write_time(self) -> float | None:
        """Return the start of the latest write that makes a probe write unnecessary. While polling is fast, the load's
        writes count only if they succeed, unless the user has fixed the probe's interval."""
        if self._polling_mode.fast and self._user_probe_interval_s is None:
            return self._probe_write_reporter.last_effective_start()
        return self._probe_write_reporter.last_started()

    def _poll_faster(self, reason: str, *, is_incident: bool = False) -> None:
        if self._polling_mode.report_trouble(self._clock(), reason, is_incident=is_incident):
            self._on_polling_mode_changed()
        self._probe.set_interval(self._probe_interval_s())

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
        """Set how often to poll, probe and report, after the polling mode has changed or a run has begun or ended."""
        fast = self._polling_mode.fast
        probe_interval_s = self._probe_interval_s()
        # A run is "quiet" while there is no trouble and no probe, and is then disturbed as little as possible. With a
        # probe, reports can't wait as long, because its writes' acknowledgements are checked soon after they come.
        is_quiet_run = self._run_in_progress and not fast and not probe_interval_s
        self._outbox.max_delay_s = QUIET_REPORT_WITHIN_S if is_quiet_run else REPORT_WITHIN_S
        self._set_batch_scheduling(is_quiet_run)
        self._poller.poll_simultaneously = is_quiet_run
        self._poller.set_interval(self._intervals.poll_interval_s(fast))
        self._probe.set_interval(probe_interval_s)

    def _probe_interval_s(self) -> float:
        """Return the seconds without a write after which the probe writes now; 0 for never."""
        usual_s = self._intervals.probe_interval_s(self._polling_mode.fast, self._run_in_progress)
        if self._user_probe_interval_s is not None:
            return usual_s
        if self._run_in_progress:
            # The probe normally rests during a run without trouble, unless the load's writes are not recorded.
            return usual_s or self._run_probe_interval_s
        if self._idle_check is IdleCheck.REGULAR:
            return usual_s
        last_acked_write_start = self._probe_write_reporter.last_acknowledged_start()
        return usual_s if self._polling_mode.needs_write(self._clock(), last_acked_write_start) else 0.0

    def _update_polling_mode(self, poll: Poll, view: ClusterView, *, changed: bool) -> None:
        """Start fast polling if the poll shows trouble, or end it if the trouble is over."""
        last_write_start = self._probe_write_reporter.last_started() or 0.0
        last_acked_write_start = self._probe_write_reporter.last_acknowledged_start()
        has_switched = self._polling_mode.record_poll(poll, changed)
        # Without health checks of the system's own, the session waits for each node's first read before it starts. Only
        # a later poll reports that read, so polling stays fast.
        awaits_first_read = not self._has_own_health_checks and self._member_checker.expects_first_result(view.at)
        may_slow_down = not (has_switched or self._recovering_nodes or awaits_first_read)
        if may_slow_down:
            has_switched = self._polling_mode.tick(view.at, view, last_write_start, last_acked_write_start)
        if has_switched:
            self._on_polling_mode_changed()
        self._probe.set_interval(self._probe_interval_s())

    # -- each poll

    def _on_poll(self, poll: Poll) -> None:
        """Update the view, start the probe writes, checks and scrapes that it calls for, and pass the poll on."""
        if poll.kind is PollKind.NOT_SENT:
            self._outbox.put(NodePolled(poll))
            return
        if not poll.kind.is_refusal:  # a refusal is a throttled or denied poll, which says nothing about the node
            poll = self._with_member_evidence(poll)
        was_refusing = self._view_machine.is_refusing(poll.node)
        # Facts are events, such as a lost leader. `ViewMachine.changed` is set by any change of the leader, a term or a
        # node's state, whether or not there is a fact for it.
        facts = self._view_machine.apply(poll)
        view = self._view_machine.view(self._clock())
        # The end of a refusal changes the node's state, but is no sign of trouble by itself, so only facts count then.
        has_cluster_changed = bool(facts) if was_refusing else self._view_machine.changed
        self._update_polling_mode(poll, view, changed=has_cluster_changed)

        for fact in facts:
            self._probe_if_new_leader(fact, view)
        self._read_member_list_if_due(poll, view)
        self._member_checker.start_if_due(poll, view, fast=self._polling_mode.fast)
        self._follower_checker.start_if_due(view)
        if self._scraper is not None:
            if poll.kind is PollKind.ANSWER:
                version = "" if poll.vitals is None else poll.vitals.version
                self._scraper.on_poll(poll.node, self._poller.poll_s, self._polling_mode.fast, version)
            elif poll.kind is PollKind.TIMEOUT:
                self._scraper.on_timeout(poll.node, self._polling_mode.fast)

        is_news = bool(facts) or self._view_machine.changed
        self._outbox.put(NodePolled(poll), at_once=is_news)

    def _with_member_evidence(self, poll: Poll) -> Poll:
        """Correct a poll that reached a load balancer or another cluster, and attach the checkers' latest results."""
        membership = self._view_machine.membership
        poll = self._balancers.filter_poll(poll, membership)
        poll = self._members.filter_poll(poll)
        poll = self._member_checker.attach(poll)
        poll = self._connection_checker.attach(poll)
        poll = self._follower_checker.attach(poll)
        if self._has_own_health_checks:
            poll = self._voter_lists.attach(poll, membership)
        return poll

    def _probe_if_new_leader(self, fact: Fact, view: ClusterView) -> None:
        if fact.kind is FactKind.LEADER_SERVING and view.write_endpoint is not None:
            self._probe.write_now(view.write_endpoint)
        elif fact.kind is FactKind.SPLIT_CLAIM and fact.node is not None:
            self._probe.write_now(fact.node)  # only an acknowledged write proves a second leader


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

    def end_inbox() -> None:
        inbox.put_nowait(None)

    def program_clock() -> float:
        return options.clock_offset + time.monotonic()

    pipe = MessagePipe(loop, STDIN, output_fd, ToObserver, inbox.put_nowait, end_inbox)
    service = ObserverService(options, pipe.send, program_clock, _set_batch_scheduling)
    await service.serve(inbox)


def report_crash(error: Exception) -> ObserverCrashed:
    """Report a bug as such, and return the message that tells the program why the observer ends."""
    local_limit = exit_reason_of_limit(error)
    if local_limit is not None:
        return ObserverCrashed(local_limit.text)
    if isinstance(error, ConfmanTuiError):
        return ObserverCrashed(str(error))
    report_unexpected(error)
    return ObserverCrashed(type(error).__name__)
