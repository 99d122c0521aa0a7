"""Writes increasing numbers to a few keys (registers) during a run, and reads them back to detect stale reads."""

import asyncio
import contextlib
import re
from collections.abc import Callable, Sequence
from itertools import cycle

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import RefusalError, UnreachableError
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.tiers import REGISTER_NAMESPACE
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.register import INVALID_VALUE, OWN_COPY_READER, READER, WRITER, RegisterPace
from confman_tui.history.write_outcome import WriteOutcome

REQUEST_TIMEOUT_S = 2.0
MAX_VALUE_BYTES = 256


def register_key(run_id: str, number: int) -> str:
    return f"register-{run_id}-{number}"


def register_value(run_id: str, value: int, max_bytes: int = MAX_VALUE_BYTES) -> str:
    """Return the text that a register stores for the number ``value``, cut to its last ``max_bytes`` characters."""
    return f"register {run_id} {value}"[-max_bytes:]


def parse_register_value(run_id: str, text: str, max_bytes: int = MAX_VALUE_BYTES) -> int | None:
    """Return the number in a `register_value` text; None if this run can't have written the text."""
    found = re.fullmatch(r"(?a)[1-9]\d{0,8}", text.rpartition(" ")[2])
    if found is None or text != register_value(run_id, int(found[0]), max_bytes):
        return None
    return int(found[0])


class RegisterWorkload:
    """One writer for all registers, and one reader per node. Each sends one request at a time, and skips requests that
    fall due meanwhile. Used on the event loop that starts it. It needs its own client, because requests to unresponsive
    nodes hold their connections until the deadline."""

    def __init__(
        self,
        client: ClusterClient,
        nodes: Sequence[str],
        write_targets: Callable[[], Sequence[str]],
        report: Callable[[Operation], None],
        *,
        run_id: str,
        pace: RegisterPace,
        clock: Clock,
        reads_back_own_copy: bool,
    ) -> None:
        """``write_targets`` returns at least one node, the preferred first; ``report`` receives finished operations.
        With ``reads_back_own_copy``, the read after each write is of the node's own data, however stale."""
        self._read_back_client = OWN_COPY_READER if reads_back_own_copy else WRITER
        self._client = client
        self._nodes = tuple(nodes)
        self._write_targets = write_targets
        self._report = report
        self._run_id = run_id
        self._max_value_bytes = client.system.facts.largest_value
        self._pace = pace
        self._clock = clock
        self._fast = False
        self._pace_changed = asyncio.Event()
        self._may_send = asyncio.Event()
        self._may_send.set()
        self._tasks: list[asyncio.Task[None]] = []

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple(register_key(self._run_id, number) for number in range(self._pace.registers))

    def set_fast(self, fast: bool) -> None:
        """Switch to the higher read and write rates, or back to the normal ones."""
        if fast != self._fast:
            self._fast = fast
            self._pace_changed.set()
            self._pace_changed = asyncio.Event()

    def set_paused(self, is_paused: bool) -> None:
        if is_paused:
            self._may_send.clear()
        else:
            self._may_send.set()

    def start(self) -> None:
        self._tasks = [start_task(self._write_and_read_back_loop(), name="register-writer")]
        self._tasks += [start_task(self._read_loop(node), name=f"register-reader {node}") for node in self._nodes]

    async def stop(self) -> None:
        """Cancel the operations in flight. A cancelled write is reported as indeterminate."""
        tasks, self._tasks = self._tasks, []
        await cancel_and_wait(tasks)

    async def _sleep_until_due(self, rate_per_s: float, due_at: float) -> float:
        """Sleep until the time ``due_at`` or until the rate changes, and return the time of the next operation."""
        loop = asyncio.get_running_loop()
        pace_changed = self._pace_changed
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout_at(due_at):
                await pace_changed.wait()
        await self._may_send.wait()
        interval = 1 / (rate_per_s * (self._pace.fast_rate_factor if self._fast else 1.0))
        return max(due_at, loop.time()) + interval if not pace_changed.is_set() else loop.time() + interval

    async def _write_and_read_back_loop(self) -> None:
        due = asyncio.get_running_loop().time()
        turn, keys, value = cycle(self._nodes), cycle(self.keys), 0
        while True:
            due = await self._sleep_until_due(self._pace.writes_per_s, due)
            key = next(keys)
            value += 1
            if await self._write(key, value) is WriteOutcome.ACKNOWLEDGED:
                await self._read(key, self._read_back_client, next(turn))

    async def _write(self, key: str, value: int) -> WriteOutcome:
        node, outcome = self._write_targets()[0], WriteOutcome.UNKNOWN
        start = self._clock()
        try:
            text = register_value(self._run_id, value, self._max_value_bytes)
            attempt = await self._client.attempt_put(node, REGISTER_NAMESPACE, key, text, REQUEST_TIMEOUT_S)
            node, outcome = attempt.node, attempt.outcome
        finally:
            # A write that `stop` has cancelled is reported too, as indeterminate: it may have been applied.
            if outcome is not WriteOutcome.NOT_SENT:
                self._report(
                    Operation(Kind.REGISTER_WRITE, REGISTER_NAMESPACE, key, value, start, self._clock(), node, outcome)
                )
        return outcome

    async def _read_loop(self, node: str) -> None:
        due = asyncio.get_running_loop().time()
        keys = cycle(self.keys)
        while True:
            due = await self._sleep_until_due(self._pace.reads_per_s, due)
            await self._read(next(keys), READER, node)

    async def _read(self, key: str, client_id: int, node: str) -> None:
        start = self._clock()
        value, outcome = NO_VALUE, WriteOutcome.ACKNOWLEDGED
        try:
            async with asyncio.timeout(REQUEST_TIMEOUT_S):
                entry, source = await self._client.get_entry_and_source(
                    node, REGISTER_NAMESPACE, key, MAX_VALUE_BYTES, local=client_id == OWN_COPY_READER
                )
        except (TimeoutError, ClusterError) as error:
            if isinstance(error, RefusalError) or (
                isinstance(error, UnreachableError) and error.kind is PollKind.NOT_SENT
            ):
                return  # a refusal, or a problem of this machine, says nothing about the node
            outcome = WriteOutcome.REFUSED
        else:
            if client_id == OWN_COPY_READER and source != node:
                client_id = WRITER
            if entry is not None:
                value = parse_register_value(self._run_id, entry.value, self._max_value_bytes) or INVALID_VALUE
        kind, end = Kind.REGISTER_READ, self._clock()
        self._report(Operation(kind, REGISTER_NAMESPACE, key, value, start, end, node, outcome, client=client_id))
