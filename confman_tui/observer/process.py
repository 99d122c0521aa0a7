"""The process that polls the nodes, reads their metrics, and probes writes.

It is a separate process because each poll and each probe keeps the interpreter busy for half a millisecond. In the
load's process, ten users' requests would wait for that forty times a second, which would determine their p99. All times
are taken here, so that pauses of the program can't falsify them.

Started by `confman_tui.observer.client` only; it ends when its standard input is closed.
"""

from __future__ import annotations

import asyncio
import os
import time
from collections.abc import Callable, Sequence
from contextlib import suppress

from confman_tui.clients.client import ConfmanClient
from confman_tui.clients.tls import context_for
from confman_tui.clients.transports import transport_for
from confman_tui.cluster.polling import Poller
from confman_tui.cluster.states import ClusterView, FactKind, Poll, PollKind
from confman_tui.cluster.view import ViewMachine
from confman_tui.cluster.watch_mode import WatchMode
from confman_tui.core import event_loop as loops
from confman_tui.core.child_process.inside import STDIN, end_with_program, keep_output_for_messages
from confman_tui.core.child_process.pipes import MessagePipe, receive, send
from confman_tui.core.clock import Clock
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.observer.balancers import BalancerWatch
from confman_tui.observer.member_checks import MemberChecker
from confman_tui.observer.member_lists import MemberLists
from confman_tui.observer.member_tracker import MemberWatch
from confman_tui.observer.messages import (
    BeAlert,
    BookWrites,
    MembersRead,
    ModeChanged,
    NodePolled,
    NodeScraped,
    ObserverCrashed,
    ObserverOptions,
    Polling,
    ProbeStopped,
    RegistersStopped,
    ReturnEnded,
    ScrapeAll,
    StartProbe,
    StartRegisters,
    StopProbe,
    StopRegisters,
    ToObserver,
    WatchReturn,
)
from confman_tui.observer.registers import ReportedRegisters
from confman_tui.observer.reports import CALM_REPORT_WITHIN_S, REPORT_WITHIN_S, Outbox, ReportedWrites
from confman_tui.observer.scraper import Scraper
from confman_tui.systems import SYSTEMS
from confman_tui.systems.signs import signs_of
from confman_tui.workloads.probe import SPARING_GAP_S, WriteProbe

EXIT_CRASHED = 1


class Watch:
    """Runs the poller, probe, scraper and member checks, and reports their results to the program."""

    def __init__(self, options: ObserverOptions, send: Callable[..., None]) -> None:
        offset, monotonic = options.clock_offset, time.monotonic
        self._clock: Clock = lambda: offset + monotonic()
        self._outbox = Outbox(send)
        self._pace = options.pace
        self._machine = ViewMachine(options.membership or options.nodes)
        self._running = False
        self._run_probe_s = 0.0
        self._may_write = False
        """Whether writes besides the load's are allowed: the probe was started and is not off."""
        self._returning: set[str] = set()
        self._mode = WatchMode(self._clock())
        self._writes = ReportedWrites(self._outbox, SharedWriteTimes(options.write_times), self._clock, self._on_sign)
        tls, system = context_for(options.nodes, options.tls), SYSTEMS[options.access.system]
        timeout_s = options.probe_timeout_s
        self._client = ConfmanClient(
            options.api_key,
            concurrency=64,
            nodes=options.nodes,
            timeout_s=2 * timeout_s,
            tls=tls,
            light=True,
            access=options.access,
        )
        self._poller = Poller(
            options.nodes,
            self._on_poll,
            poll_s=self._pace.polls_every(alert=True),
            deadline_s=self._pace.poll_timeout_s,
            on_late=self._on_late,
            clock=self._clock,
            tls=tls,
            system=system,
            identify=self._client.headers_instead_of,
            protocol=options.access.protocol,
        )
        self._balancers = BalancerWatch(self._machine.membership)
        self._poller.balancers = self._balancers.endpoints
        self._scraper = (
            Scraper(
                options.nodes,
                lambda scrape: self._outbox.put(NodeScraped(scrape)),
                clock=self._clock,
                tls=tls,
                metrics=system.metrics,
                identity=system.headers(options.api_key),
            )
            if options.metrics
            else None
        )
        self._members = MemberWatch(
            self._machine.membership, self._client, self._on_members, self._clock, discover=options.discover
        )
        self._lists = MemberLists(self._client)
        signs, transport = signs_of(system), transport_for(options.access.protocol, tls)
        self._checker = (
            MemberChecker(signs, transport, self._clock, self._pace.poll_timeout_s, self._client) if signs else None
        )
        others = self._machine.names.others
        self._client.know_others(others)
        self._registers = ReportedRegisters(options, self._worth_writing_to, self._outbox, self._clock, tls, others)
        self._probe = WriteProbe(
            self._client,
            self._writes,
            self._last_write,
            self._serving,
            probe_s=self._pace.probes_every(alert=True, running=False),
            timeout_s=timeout_s,
            hanging_gap_s=SPARING_GAP_S if SYSTEMS[options.access.system].facts.connection_limit else 0.0,
            booking=False,
            clock=self._clock,
            run_id=options.run_id,
        )

    def start(self) -> None:
        self._outbox.put(Polling(), at_once=True)
        self._report_mode()
        self._poller.start()

    async def obey(self, message: ToObserver) -> None:
        match message:
            case StartProbe():
                self._may_write = self._pace.probe_s != 0
                self._probe.start()
            case StopProbe():
                self._may_write = False
                await self._registers.end_returns()
                await self._probe.stop()
                self._outbox.put(ProbeStopped(), at_once=True)
            case BookWrites(booking, run_probe_s):
                self._run_probe_s = run_probe_s
                self._running = self._probe.booking = booking
                self._set_pace()
            case BeAlert(reason):
                self._on_sign(reason)
            case StartRegisters(run_id):
                await self._registers.start(run_id, self._machine.membership.serving, alert=self._mode.alert)
            case StopRegisters():
                await self._registers.stop()
                self._outbox.put(RegistersStopped(), at_once=True)
            case ScrapeAll():
                if self._scraper is not None:
                    self._scraper.scrape_all(self._machine.view(self._clock()).answering)
            case WatchReturn(node, run_id):
                self._returning.add(node)
                self._on_sign(f"{node} returns")
                if self._may_write:
                    await self._registers.watch_return(node, run_id)
            case ReturnEnded(node):
                self._returning.discard(node)
                await self._registers.stop(node)

    async def close(self) -> None:
        await self._members.stop()
        await self._poller.stop()
        await self._lists.stop()
        if self._checker is not None:
            await self._checker.stop()
        if self._scraper is not None:
            await self._scraper.stop()
        await self._registers.stop()
        await self._registers.end_returns()
        await self._client.aclose()

    def _worth_writing_to(self) -> Sequence[str]:
        """Return the leader if it is known, else the nodes that respond, else all nodes."""
        view = self._machine.view(self._clock())
        return (view.write_endpoint,) if view.write_endpoint else self._serving()

    def _serving(self) -> Sequence[str]:
        """Return the endpoints that may get writes: those that respond or, if none does, all."""
        membership, answering = self._machine.membership, self._machine.view(self._clock()).answering
        serving = membership.serving or membership.removed or membership.endpoints
        return [url for url in serving if url in answering] or serving

    def _on_members(self, read: MembersRead) -> None:
        self._outbox.put(read, at_once=read.membership is not None)
        if read.membership is not None:
            self._machine.membership = read.membership
            self._client.nodes = read.membership.endpoints
            self._poller.add(read.membership.endpoints)
            if self._scraper is not None:
                self._scraper.add(read.membership.endpoints)

    def _read_members(self, poll: Poll, view: ClusterView) -> None:
        if self._members.read_if_due(poll, view, self._poller.poll_s) and not self._mode.alert:
            # The request replaces one poll, of a follower if there is one, so that a healthy cluster gets no more.
            followers = [url for url in view.ready if url != view.leader] or [poll.node]
            self._poller.skip(followers[int(view.at) % len(followers)])

    # -- slow and fast polling

    def _last_write(self) -> float | None:
        as_needed = self._mode.alert and self._pace.probe_s is None
        return self._writes.last_useful() if as_needed else self._writes.last_started()

    def _on_sign(self, reason: str) -> None:
        if self._mode.sign(self._clock(), reason):
            self._mode_changed()

    def _on_late(self, node: str) -> None:
        if self._mode.waits_for(node, self._clock()):
            self._mode_changed()

    def _mode_changed(self) -> None:
        self._report_mode()
        self._registers.set_alert(self._mode.alert)
        self._set_pace()

    def _report_mode(self) -> None:
        self._outbox.put(ModeChanged(self._mode.alert, self._clock(), self._mode.reason), at_once=True)

    def _set_pace(self) -> None:
        alert = self._mode.alert
        probe_s = self._pace.probes_every(alert, self._running)
        if self._pace.probe_s is None:
            probe_s = probe_s or self._run_probe_s
        # acknowledgements of probe writes are checked soon after they come
        peace = self._running and not alert and not probe_s
        self._outbox.within_s = CALM_REPORT_WITHIN_S if peace else REPORT_WITHIN_S
        _give_way(peace)
        self._poller.together = peace
        self._poller.set_interval(self._pace.polls_every(alert))
        self._probe.set_interval(probe_s)

    def _on_poll(self, poll: Poll) -> None:
        if poll.kind is PollKind.NOT_SENT:
            self._outbox.put(NodePolled(poll))
            return
        poll = self._members.screen(self._balancers.screen(poll, self._machine.membership))
        if self._checker is not None:
            poll = self._lists.attach(self._checker.attach(poll), self._machine.membership)
        facts = self._machine.apply(poll)
        now = self._clock()
        view = self._machine.view(now)
        started, acknowledged = self._writes.last_started() or 0.0, self._writes.last_acknowledged_start()
        changed = self._mode.polled(poll, self._machine.changed)
        if changed or (not self._returning and self._mode.tick(now, view, started, acknowledged)):
            self._mode_changed()
        for fact in facts:
            if fact.kind is FactKind.LEADER_SERVING and view.write_endpoint is not None:
                self._probe.nudge(view.write_endpoint)
        self._read_members(poll, view)
        if self._checker is not None:
            self._checker.start_if_due(poll, view, alert=self._mode.alert)
        if self._scraper is not None and poll.kind is PollKind.ANSWER:
            self._scraper.polled(poll.node, self._poller.poll_s, self._mode.alert)
        self._outbox.put(NodePolled(poll), at_once=bool(facts) or self._machine.changed)


def _give_way(calm: bool) -> None:
    """Let polls wait for a free core instead of taking one from the load or a node, or undo that.

    Linux's batch class never pre-empts on wake-up; see sched(7).
    """
    with suppress(AttributeError, OSError):  # not available outside Linux, or not allowed
        os.sched_setscheduler(0, os.SCHED_BATCH if calm else os.SCHED_OTHER, os.sched_param(0))


async def live(options: ObserverOptions, sink: int) -> None:
    """Poll and probe until the standard input ends; messages go to the file descriptor ``sink``."""
    inbox: asyncio.Queue[ToObserver | None] = asyncio.Queue()
    loop = asyncio.get_running_loop()
    pipe = MessagePipe(loop, STDIN, sink, ToObserver, inbox.put_nowait, lambda: inbox.put_nowait(None))
    watch = Watch(options, pipe.send)
    watch.start()
    obeying: set[asyncio.Task[None]] = set()
    while (message := await inbox.get()) is not None:
        task = asyncio.create_task(watch.obey(message))
        obeying.add(task)
        task.add_done_callback(obeying.discard)
    await watch.close()


def main() -> None:
    end_with_program()
    sink = keep_output_for_messages()
    last_words = os.dup(sink)
    try:
        loops.run(live(receive(STDIN, ObserverOptions), sink))
    except EOFError:
        pass  # the program has ended before it sent its first message
    except Exception as error:
        send(last_words, ObserverCrashed(f"{type(error).__name__}: {error}"))
        os._exit(EXIT_CRASHED)
    # Abandon whatever still runs, such as a write to a silent node: its result is no longer needed.
    os._exit(0)


if __name__ == "__main__":
    main()
