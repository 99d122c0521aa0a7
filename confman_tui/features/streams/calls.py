"""Sends the requests of watchers and lease holders to the cluster's members that are up."""

import asyncio
from collections.abc import Callable, Sequence

import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import KeyReadOnlyError, KeyRefusedError, RejectedError
from confman_tui.clients.responses import error_of
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.sizes import MB
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.cas import MALFORMED
from confman_tui.systems.streams import STREAMS
from confman_tui.systems.streams.interface import Call, CallResponse

MAX_REQUESTS_IN_FLIGHT = 16
"""Open watches don't count toward this limit."""
RETRY_DELAY_S = 0.1


async def send_call[T](client: ClusterClient, node: str, call: Call[T], max_response_bytes: int = MB) -> T:
    """Run ``call``, which yields requests and gets responses, on a node; return its result. Raises ClusterError."""
    try:
        request = next(call)
        while True:
            response = await client.invoke(node, request, max_response_bytes, bulk=True)
            try:
                request = call.send(CallResponse(response.status, response.body))
            except MALFORMED:
                # A call raises one of these for any response that it can't use, including a well-formed error such as
                # a 403. So the response itself has to tell what went wrong.
                error = error_of(response, node, client.system)
                if isinstance(error, KeyReadOnlyError) and request.path.startswith("/v1/session/"):
                    # Consul's leases are sessions, which need a permission of their own.
                    error = KeyReadOnlyError(f"{response.status} from {node}: the token needs session:write")
                raise error from None
    except StopIteration as done:
        result: T = done.value
        return result


class CallAttempt[T](msgspec.Struct, frozen=True):
    node: str
    start: float
    end: float
    result: T | None
    """None if the call failed, which the checks treat as indeterminate."""

    def to_operation(self, kind: Kind, client_id: int, *, key: str = "", value: int = 0, revision: int) -> Operation:
        """Return the history's record of this call. For a lease, ``revision`` is no revision, but a TTL in seconds or a
        `LeaseState`: see the table in `confman_tui.history.stream_records`."""
        outcome = WriteOutcome.UNKNOWN if self.result is None else WriteOutcome.ACKNOWLEDGED
        return Operation(kind, "", key, value, self.start, self.end, self.node, outcome, None, client_id, revision)


class StreamCaller:
    """Sends the calls of watchers and lease holders to the members that are up, and records their operations."""

    def __init__(
        self, client: ClusterClient, members: Sequence[str], record: Callable[[Operation], None], clock: Clock
    ) -> None:
        self.client, self.record, self.clock = client, record, clock
        self.system = STREAMS[client.system.facts.name]
        """The system's own requests for watches and leases."""
        self.members = members
        """The endpoints of the members that were ready at the latest polls; never empty."""
        self.last_error = ""
        self.permanently_refused = False
        """Whether a request was refused in a way that a retry can't fix."""
        self._request_slots = asyncio.Semaphore(MAX_REQUESTS_IN_FLIGHT)
        self._stalled: dict[str, float] = {}
        """Members whose last request timed out, and when each may get the next. Consul counts an abandoned request
        against its connection limit for as long as it hangs, so they get one at a time."""

    def member(self, turn: int) -> str:
        """Return the member at position ``turn`` of a round robin over `members`."""
        return self.members[turn % len(self.members)]

    async def attempt[T](self, turn: int, call: Call[T], timeout_s: float) -> CallAttempt[T]:
        """Try a call once on ``member(turn)`` or the next usable member. Waiting for a connection is not timed."""
        async with self._request_slots:
            return await self.attempt_now(await self._wait_for_usable_member(turn, timeout_s), call, timeout_s)

    async def attempt_now[T](self, node: str, call: Call[T], timeout_s: float) -> CallAttempt[T]:
        """Try a call once on ``node``, without waiting for a free connection."""
        start, result = self.clock(), None
        try:
            async with asyncio.timeout(timeout_s):
                result = await send_call(self.client, node, call)
            self._stalled.pop(node, None)
        except TimeoutError:
            self._stalled.setdefault(node, 0.0)
            self.last_error = f"{node} did not respond within {timeout_s:g} s"
        except ClusterError as error:
            self._stalled.pop(node, None)
            self.last_error = str(error)
            self.permanently_refused |= isinstance(error, KeyRefusedError | KeyReadOnlyError | RejectedError)
        return CallAttempt(node, start, self.clock(), result)

    async def _wait_for_usable_member(self, turn: int, timeout_s: float) -> str:
        while True:
            for node in map(self.member, range(turn, turn + len(self.members))):
                if node not in self._stalled:
                    return node
                if self._stalled[node] <= self.clock():
                    self._stalled[node] = self.clock() + timeout_s
                    return node
            await asyncio.sleep(RETRY_DELAY_S / 2)
