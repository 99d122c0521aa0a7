"""The session's side of the process that reads the nodes' memory, disk space and logs."""

import asyncio
import os
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.checks.observed import ProcessGaps
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_logs import LoggedError, PolledLeader
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.core.child_process.pipes import MessagePipe
from confman_tui.core.child_process.start import ChildProcess, StartChild
from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.core.secret import known_secrets
from confman_tui.observer.client import MIN_RESTART_INTERVAL_S
from confman_tui.observer.reader_messages import (
    EventsRead,
    NodeBuild,
    NodeReading,
    ReaderCommand,
    ReaderOptions,
    SourcesRead,
)
from confman_tui.session.events import Level, NodesSampled, NoticeGiven, RaftEventsLogged, Sink, UnsavedLinesRead
from confman_tui.session.monitors.report_gaps import ReportGaps

READING_TIMEOUT_S = 5.0
_END_COMMANDS_WITHIN_S = 2.0
_LONGEST_SILENCE_S = 3.0


class ReaderClient:
    """Emits `NodesSampled` every second, and `RaftEventsLogged` at once. Used on the session's loop."""

    def __init__(self, emit: Sink, clock: Clock, start_child: StartChild, *, saves_lines: bool = True) -> None:
        """Without ``saves_lines``, those two events have no line's text: only `UnsavedLinesRead` has."""
        self.on_sources: Callable[[SourcesRead], None] = lambda read: None
        self.on_failure: Callable[[], None] = lambda: None
        self.on_errors: Callable[[Sequence[LoggedError], bool], None] = lambda errors, may_quote: None
        """Also gets whether their text may be printed and saved."""
        self.was_started = False
        self.builds: dict[str, NodeBuild] = {}
        """The build of each node's latest process that was examined."""
        self._emit = emit
        self._clock = clock
        self._start_child = start_child
        self._saves_lines = saves_lines
        self._reader: tuple[ChildProcess, MessagePipe] | None = None
        self._known = ReaderCommand({})
        self._names_from: tuple[Membership | None, dict[str, str]] = (None, {})
        self._request = 0
        self._gaps = ReportGaps(_LONGEST_SILENCE_S)
        self._spawned_at = 0.0
        self._has_start_failed = False
        self._restart_timer: asyncio.TimerHandle | None = None
        self._request_done = asyncio.Event()

    def start(self, folders: Mapping[str, Path], marks: Sequence[str], *, follows_output: bool = False) -> None:
        self.was_started = True
        encoded = {node: os.fsencode(folder) for node, folder in folders.items()}
        clock_offset_s = self._clock() - time.monotonic()
        self._options = ReaderOptions(encoded, tuple(marks), known_secrets(), clock_offset_s, follows_output)
        self._spawn()

    def gaps_between(self, start: float, end: float) -> ProcessGaps:
        return ProcessGaps("the nodes' memory and logs", self._gaps.between(start, end))

    def _restart(self) -> None:
        self._options = msgspec.structs.replace(self._options, secrets=known_secrets(), is_restart=True)
        self._spawn()
        self.request_reading()

    def _spawn(self) -> None:
        self._spawned_at = self._clock()
        try:
            process = self._start_child("confman_tui.observer.node_reader")
        except OSError as error:
            if not self._has_start_failed:
                self._report_failure(f"can't be started ({error.strerror}), and is tried again")
            self._has_start_failed = True
            self._restart_later()
            return
        self._has_start_failed = False
        loop = asyncio.get_running_loop()
        pipe = process.message_pipe(loop, NodeReading | EventsRead | SourcesRead, self._on_message, self._on_end)
        self._reader = (process, pipe)
        pipe.send(self._options)

    async def stop(self) -> None:
        """End the reader. If it runs log commands, it gets the time to end those first."""
        if self._restart_timer is not None:
            self._restart_timer.cancel()
        process = self._disconnect()
        if process is not None and self._known.log_commands:
            await asyncio.to_thread(_end, process, _END_COMMANDS_WITHIN_S)
        elif process is not None:
            _end(process, 0.0)

    def update(self, **changes: Any) -> None:
        """Tell the reader of these fields of `ReaderCommand`, if they have changed."""
        known = msgspec.structs.replace(self._known, **changes)
        if known != self._known:
            self._known = known
            if self._reader is not None:
                self._reader[1].send(known)

    def record_view(self, view: ClusterView, aliases: dict[str, str]) -> None:
        """Pass on what the logs are read against. ``aliases`` are the names that the nodes use for each other."""
        names = self._known.names
        if view.known_membership is not self._names_from[0] or aliases != self._names_from[1]:
            self._names_from = (view.known_membership, dict(aliases))
            names = _names_in_logs(view.membership, aliases)
        running = (*view.responding, *(node.node for node in view.nodes if node.state is NodeState.SERVER_ERROR))
        self.update(names=names, leader=PolledLeader(view.leader, view.term), responding=running)

    def request_reading(self) -> None:
        """Take a reading now, and the next ones at whole seconds from now."""
        if self._reader is not None:
            self._request += 1
            self._request_done.clear()
            self._reader[1].send(msgspec.structs.replace(self._known, request=self._request))

    async def read_now(self) -> None:
        """Take a reading, and wait until it was emitted."""
        if self._reader is not None:
            self.request_reading()
            await sleep_or_until_set(READING_TIMEOUT_S, self._request_done)

    def _on_message(self, message: NodeReading | EventsRead | SourcesRead) -> None:
        match message:
            case SourcesRead():
                self.on_sources(message)
            case EventsRead(events, messages) if self._saves_lines:
                self._emit(RaftEventsLogged(events, messages))
            case EventsRead(events, messages):
                self._emit(UnsavedLinesRead(events=events, new_lines=tuple(new.line for new in messages)))
                without_text = tuple(replace(new, line=replace(new.line, text="")) for new in messages)
                self._emit(RaftEventsLogged(tuple(replace(event, line="") for event in events), without_text))
            case NodeReading():
                self._on_reading(message)

    def _on_reading(self, reading: NodeReading) -> None:
        self._gaps.record_report(reading.at)
        self.builds |= reading.builds
        if self._saves_lines:
            self._emit(NodesSampled(reading.at, reading.usage, reading.lines, reading.skipped_lines, reading.snapshots))
        else:
            self._emit(NodesSampled(reading.at, reading.usage, snapshots=reading.snapshots))
            if reading.lines or reading.skipped_lines:
                self._emit(UnsavedLinesRead(reading.lines, reading.skipped_lines, errors=reading.errors))
        if reading.errors:
            self.on_errors(reading.errors, self._saves_lines)
        if reading.request == self._request:
            self._request_done.set()

    def _on_end(self) -> None:
        if (process := self._disconnect()) is not None:
            self._report_failure(f"ended ({process.exit_status_text()}) and is being restarted")
            _end(process, 0.0)
            self._restart_later()

    def _restart_later(self) -> None:
        wait_s = max(0.0, self._spawned_at + MIN_RESTART_INTERVAL_S - self._clock())
        self._restart_timer = asyncio.get_running_loop().call_later(wait_s, self._restart)

    def _report_failure(self, what: str) -> None:
        self._gaps.record_end()
        text = f"the reader of the nodes' memory, disk space and logs {what}"
        self._emit(NoticeGiven(Level.WARNING, text, self._clock()))
        self.on_failure()

    def _disconnect(self) -> ChildProcess | None:
        self._request_done.set()
        if self._reader is None:
            return None
        process, pipe = self._reader
        self._reader = None
        pipe.close()
        return process


def _end(process: ChildProcess, within_s: float) -> None:
    with suppress(OSError):
        process.end(within_s)


def _names_in_logs(membership: Membership, aliases: Mapping[str, str]) -> dict[str, tuple[str, ...]]:
    names: dict[str, list[str]] = {node: [] for node in membership.endpoints_without_proxies}
    for member in membership.members if membership.reported else ():
        if member.endpoint in names:
            names[member.endpoint] += [member.id, member.raft_id]
    for alias, node in aliases.items():
        if node in names:
            names[node].append(alias)
    return {node: tuple(filter(None, found)) for node, found in names.items()}
