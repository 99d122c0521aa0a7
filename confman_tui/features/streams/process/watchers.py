"""Writes increasing numbers to one key, and watches that key on every member."""

import asyncio
from array import array
from collections.abc import AsyncGenerator
from contextlib import aclosing
from itertools import count

import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.core.sizes import MB
from confman_tui.features.streams.calls import RETRY_DELAY_S, StreamCaller
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import FINAL
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.cas import MALFORMED
from confman_tui.systems.streams.interface import Call, CallResponse, Changes

WRITERS = 24
"""The number of concurrent writers. It is enough to keep the write rate while some hang at a failed leader, which would
otherwise lengthen the measured time without events."""
_PUT_TIMEOUT_S = 1.0
_FIRST_AND_LAST_PUT_TIMEOUT_S = 5.0
_CATCH_UP_TIMEOUT_S = 3.0
"""How long a watcher may take to deliver the last write before it is moved to another member."""
_RETRY_HOME_AFTER_S = 1.0
"""How long a watcher stays on another member before it retries its assigned member (`_Watcher.home`)."""
_WATCHES_OPENED_PER_S = 200


def writes_per_s(watchers: int) -> float:
    """Return the write rate of the watched key: lower with more watchers, so that events don't dominate the load."""
    return min(20.0, max(1.0, 200 / watchers))


class _Watcher(msgspec.Struct):
    number: int
    home: str
    """The member that this watcher is assigned to; `node` is the member that it currently watches."""
    last_revision: int
    node: str = ""
    deadline: asyncio.Timeout | None = None
    """The timeout of the open watch; set only to move the watcher to another member."""


class Watchers:
    """Runs the watchers and the writers of the watched key. Like a real client, a watcher stays on an unresponsive
    member, and resumes its watch on another member only after an error."""

    def __init__(self, caller: StreamCaller, client: ClusterClient, key: str, watchers: int, consistency: str) -> None:
        """``client`` is used only for the watches. With blocking queries (Consul), it needs one connection per watcher
        and a timeout of a minute."""
        self._caller, self._client, self._key = caller, client, key
        self._count, self._consistency = watchers, consistency
        self._writer_count = 4 if caller.system.limits_connections else WRITERS
        self._sent_at = array("d", [0.0])
        """When each number was written to the key, indexed by that number."""
        self._first_number_with_latency = 0
        """The first number whose event latency is measured; lower ones were written before the watches were open."""
        self._watchers: list[_Watcher] = []
        self._writers: list[asyncio.Task[None]] = []
        self._finishing = asyncio.Event()

    async def start(self, tasks: asyncio.TaskGroup) -> None:
        """Open all watches, wait until each delivers an event, and start the writers."""
        first = await self._put_until_acknowledged(0)
        self._first_number_with_latency = len(self._sent_at)
        for number in range(self._count):
            self._watchers.append(_Watcher(number, self._caller.member(number), first - 1))
            tasks.create_task(self._watch(self._watchers[-1]))
            await asyncio.sleep(1 / _WATCHES_OPENED_PER_S)
        while await self._wait_for_revision(first):
            pass
        self._writers = [tasks.create_task(self._write_loop(number)) for number in range(self._writer_count)]

    async def finish(self) -> None:
        """Write once more, and wait until every watcher has seen that write, so that no earlier event is in transit."""
        self._finishing.set()
        await asyncio.gather(*self._writers)
        last = await self._put_until_acknowledged(FINAL)
        while behind := await self._wait_for_revision(last):
            for watcher in behind:
                if watcher.deadline is not None and not watcher.deadline.expired():
                    self._record_watch_open(watcher, WriteOutcome.UNKNOWN, watcher.last_revision)
                    watcher.deadline.reschedule(0)

    async def _wait_for_revision(self, revision: int) -> list[_Watcher]:
        """Wait up to `_CATCH_UP_TIMEOUT_S` for all watchers to see ``revision``; return the watchers still behind."""
        behind = self._watchers
        for _ in range(round(_CATCH_UP_TIMEOUT_S / RETRY_DELAY_S)):
            await asyncio.sleep(RETRY_DELAY_S)
            if not (behind := [watcher for watcher in behind if watcher.last_revision < revision]):
                break
        return behind

    async def _write_loop(self, writer_index: int) -> None:
        clock, step = self._caller.clock, 1 / writes_per_s(self._count)
        due, period = clock() + writer_index * step, self._writer_count * step
        for turn in count(writer_index):
            await sleep_or_until_set(due - clock(), self._finishing)
            if self._finishing.is_set():
                return
            await self._put(turn, 0, _PUT_TIMEOUT_S)
            due += period * (1 + max(0.0, clock() - due) // period)

    async def _put(self, member_index: int, final_flag: int, timeout_s: float) -> int:
        """Write the next number; return its revision, or 0 on failure. Pass `FINAL` for the last write, else 0."""
        caller, number = self._caller, len(self._sent_at)
        self._sent_at.append(0.0)

        def call() -> Call[int]:
            self._sent_at[number] = caller.clock()
            return (yield from caller.system.put(self._key, number))

        if caller.system.limits_connections:
            put = await caller.attempt(member_index, call(), timeout_s)
        else:
            put = await caller.attempt_now(caller.member(member_index), call(), timeout_s)
        caller.record(put.to_operation(Kind.WATCH_PUT, final_flag, value=number, revision=put.result or 0))
        return put.result or 0

    async def _put_until_acknowledged(self, final_flag: int) -> int:
        turns = count()
        while True:
            if revision := await self._put(next(turns), final_flag, _FIRST_AND_LAST_PUT_TIMEOUT_S):
                return revision
            await asyncio.sleep(RETRY_DELAY_S)

    async def _watch(self, watcher: _Watcher) -> None:
        watcher.node = watcher.home
        for turn in count(watcher.number):
            self._record_watch_open(watcher, WriteOutcome.ACKNOWLEDGED, watcher.last_revision)
            try:
                async with asyncio.timeout(None) as watcher.deadline:
                    await self._record_events(watcher)
            except (ClusterError, TimeoutError, *MALFORMED) as error:
                watcher.deadline = None
                self._caller.last_error = (
                    str(error) if isinstance(error, ClusterError) else f"no events from {watcher.node}"
                )
                await asyncio.sleep(max(RETRY_DELAY_S, watcher.number / _WATCHES_OPENED_PER_S))
                others = [node for node in self._caller.members if node != watcher.node] or [watcher.node]
                watcher.node = others[turn % len(others)]
            else:
                watcher.node = watcher.home

    async def _record_events(self, watcher: _Watcher) -> None:
        """Record events until the watcher can return to its `home` member. Raises ClusterError when the watch ends."""
        caller, opened = self._caller, self._caller.clock()
        async with aclosing(self._stream_changes(watcher)) as messages:
            async for changes in messages:
                now = caller.clock()
                for revision, number in changes.events:
                    timed = self._first_number_with_latency <= number < len(self._sent_at)
                    times = (self._sent_at[number] if timed else now, now)
                    event = (number, *times, watcher.node, WriteOutcome.ACKNOWLEDGED, None, watcher.number, revision)
                    caller.record(Operation(Kind.WATCH_EVENT, "", "", *event))
                    watcher.last_revision = max(watcher.last_revision, revision)
                if changes.compacted > watcher.last_revision + 1:
                    self._record_watch_open(watcher, WriteOutcome.CONFLICT, changes.compacted - 1)
                    watcher.last_revision = changes.compacted - 1
                if changes.error:
                    raise ClusterError(f"{watcher.node}: {changes.error}")
                away = watcher.node != watcher.home and now - opened > _RETRY_HOME_AFTER_S
                if away and watcher.home in caller.members and not self._finishing.is_set():
                    return
        raise ClusterError(f"{watcher.node} closed the watch")

    async def _stream_changes(self, watcher: _Watcher) -> AsyncGenerator[Changes]:
        system = self._caller.system
        while not system.every_event:
            request = system.watch(self._key, watcher.last_revision, self._consistency)
            response = await self._client.invoke(watcher.node, request, MB)
            changes = system.changes(CallResponse(response.status, response.body))
            if any(revision > watcher.last_revision for revision, _ in changes.events):
                yield changes
            else:  # a blocking query may return without news
                await asyncio.sleep(RETRY_DELAY_S)
        async with aclosing(
            self._client.stream_lines(watcher.node, system.watch(self._key, watcher.last_revision, ""))
        ) as lines:
            async for line in lines:
                yield system.changes(CallResponse(200, line))

    def _record_watch_open(self, watcher: _Watcher, outcome: WriteOutcome, revision: int) -> None:
        now = self._caller.clock()
        fields = (watcher.last_revision, now, now, watcher.node, outcome, None, watcher.number, revision)
        self._caller.record(Operation(Kind.WATCH_OPEN, "", "", *fields))
