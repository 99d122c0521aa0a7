"""Sends single requests of a run's workload from an event loop, without Locust's users.

A `PreparedRequest` checks its own response: ``accept_body(body)`` says whether a successful response has the expected
result, and ``expects(outcome, body)``, which only some requests have, whether an error response is a valid result, such
as a conflict. A write's ``outcome`` starts as ACKNOWLEDGED, and these two checks change it if the write had no effect.
"""

import random

from msgspec import structs

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.responses import NodeResponse
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.history.operation import Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.operations.cas_requests import CasRequests
from confman_tui.load.operations.mix import PreparedRequest, request_factories
from confman_tui.load.operations.reads_and_writes import Mutation, WriteMaker, seeded_key_reads
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.interface import Meaning


class SingleRequests:
    """Sends requests that no statistics count. They change the run's keys, so `writes` must be added to the history."""

    def __init__(self, plan: RunPlan, client: ClusterClient, clock: Clock) -> None:
        self.writes: list[Operation] = []
        self._plan = plan
        self._client = client
        self._clock = clock
        self._write_maker = WriteMaker(plan, digests=True)
        self._factories = request_factories(plan, seeded_key_reads(plan), self._write_maker)

    async def send(self, kind: OperationKind, node: str) -> bool:
        """Send one request, and return whether a write was acknowledged. Raises ClusterError if the request fails; a
        conflict and a missing key are not failures."""
        if kind is OperationKind.CAS:
            return await self._swap(node)
        _, prepared = self._factories[kind]()
        return await self._send_and_record(prepared, node)

    async def _swap(self, node: str) -> bool:
        """Increment a random counter by compare-and-swap, in at most two attempts; return whether that succeeded.

        The first attempt assumes that the counter does not exist yet. After a conflict, the second uses the counter's
        real state. If the conflict's response did not include that state, the counter is read in between.
        """
        keys = self._plan.key_space
        assert keys is not None
        swaps = CasRequests(self._plan, keys, self._write_maker)
        number = random.randrange(keys.count)
        _, guess = swaps.next_for(number)
        if await self._send_and_record(guess, node):
            return True
        kind, prepared = swaps.next_for(number)
        if kind is OperationKind.GET:  # `swaps` does not know the state yet
            try:
                await self._send(prepared, node)
            except ClusterError:  # a failed read must not be reported as a failed swap
                return False
            _, prepared = swaps.next_for(number)
        return await self._send_and_record(prepared, node)

    async def _send_and_record(self, prepared: PreparedRequest, node: str) -> bool:
        if not isinstance(prepared, Mutation):
            await self._send(prepared, node)
            return False
        prepared.started = self._clock()
        outcome = WriteOutcome.UNKNOWN
        try:
            response = await self._send(prepared, node)
            node = response.node
            # `_is_success` has updated `prepared.outcome` by now. After a redirect, any outcome but an acknowledgement
            # stays unknown, because the first node may have applied the write before it redirected it.
            if prepared.outcome is WriteOutcome.ACKNOWLEDGED or not response.redirected:
                outcome = prepared.outcome
        finally:
            # The history needs a user's number. The run starts with users 0 to `users - 1`, so we take the next.
            write = prepared.as_operation(self._clock(), node, None, None, self._plan.users)
            self.writes.append(structs.replace(write, outcome=outcome))
        return outcome is WriteOutcome.ACKNOWLEDGED

    async def _send(self, prepared: PreparedRequest, node: str) -> NodeResponse:
        return await self._client.send_once(node, prepared.request, lambda response: _is_success(prepared, response))


def _is_success(prepared: PreparedRequest, response: NodeResponse) -> bool:
    if response.outcome.meaning is Meaning.DONE and prepared.accept_body(response.body):
        return True
    if hasattr(prepared, "expects") and prepared.expects(response.outcome, response.body):
        return True
    return response.outcome.meaning is Meaning.MISSING and not isinstance(prepared, Mutation)
