"""Checks a plug-in on one key before anything is seeded, so that its mistakes don't look like lost writes later."""

import asyncio
import json
import secrets
from collections.abc import Awaitable, Collection
from contextlib import suppress

from confman_tui.clients.errors import RejectedError, UnknownSystemError
from confman_tui.clients.key_by_key import KeyByKeyClient
from confman_tui.clients.leader_requests import LeaderGetter, LeaderRequests
from confman_tui.clients.responses import NodeResponse, error_of
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.interface import Entry, Meaning, message_line
from confman_tui.workloads.data.lagging_reads import read_attempts

_RETRY_DELAYS_S = (0.3, 1.0)
"""A mismatch must occur three times: a stale read or an election can cause one."""
_NEVER_APPLIED_TEXT = "; either the plug-in is wrong, or the store acknowledges what it does not apply in time"
_DELETE_TIMEOUT_S = 5.0


class _MismatchError(Exception):
    def __init__(self, step: str, expected: str, got: str) -> None:
        super().__init__(f"{step}: expected {expected}, got {got}")


class _NeverAppliedError(_MismatchError):
    """Reads showed an earlier state for the whole time that a store gets, so the round trip is not repeated."""


async def check_round_trip(
    client: KeyByKeyClient, leader_of: LeaderGetter, unused: Collection[OperationKind] = ()
) -> None:
    """Write, read, list, swap and delete one key on the leader. Raises UsageError with what was expected and what came
    back, and ClusterError if the plug-in raises an exception or the cluster is unavailable. The swap and the
    delete are left out if they are ``unused``."""
    key, requests = f"key-{secrets.token_hex(6)}", LeaderRequests(leader_of)
    round_trip = _RoundTrip(client, requests, key, unused)
    for delay_s in (*_RETRY_DELAYS_S, None):
        try:
            await requests.run_on_leader(round_trip.run)
            return
        except _MismatchError as mismatch:
            if delay_s is not None and not isinstance(mismatch, _NeverAppliedError):
                await asyncio.sleep(delay_s)
                continue
            left = "" if await _remove(client, leader_of, key) else f"; {PROBE_NAMESPACE}/{key} may stay on the cluster"
            raise UsageError(
                f"the plug-in {client.system.facts.name} failed its round trip on a test key, so nothing was seeded; "
                f"{mismatch}{left}"
            ) from None
        except ClusterError, asyncio.CancelledError:
            await _remove(client, leader_of, key)
            raise


async def _remove(client: KeyByKeyClient, leader_of: LeaderGetter, key: str) -> bool:
    """Try once to delete the test key; return whether it is known to be gone."""
    if (leader := leader_of()) is not None:
        with suppress(ClusterError, TimeoutError):
            async with asyncio.timeout(_DELETE_TIMEOUT_S):
                await client.delete_entry(leader, PROBE_NAMESPACE, key)
                return await client.get_entry(leader, PROBE_NAMESPACE, key) is None
    return False


def _shown(value: str | None) -> str:
    return "no value" if value is None else f"'{message_line(value, 100)}'"


class _RoundTrip:
    """Each `run` goes through one node, and may be repeated after an error at any step."""

    def __init__(
        self, client: KeyByKeyClient, requests: LeaderRequests, key: str, unused: Collection[OperationKind]
    ) -> None:
        self._client = client
        self._system = client.system
        self._requests = requests
        self._key = key
        self._unused = unused
        self._node = ""
        self._values: list[str | None] = [None]
        """The values that the key has had."""

    async def run(self, node: str) -> None:
        self._node = node
        client, key, supports = self._client, self._key, self._system.guard.supports
        for step in ("put", "put of an existing key"):
            value = self._new_value()
            await self._succeed(step, client.put_entry(self._node, PROBE_NAMESPACE, key, value))
            await self._expect_value(f"get after {step}", value)
        if supports("get_own_copy"):
            await self._expect_value("get_own_copy after put", value, local=True)
        await self._expect_listed("keys after put", listed=True)
        if supports("swap") and OperationKind.CAS not in self._unused:
            await self._check_swap()
        if supports("put_many"):
            request = self._system.batch([Entry(PROBE_NAMESPACE, key, value := self._new_value())])
            assert request is not None
            self._expect_outcome("put_many", await client.invoke(self._node, request), Meaning.DONE)
            await self._expect_value("get after put_many", value)
        if OperationKind.DELETE in self._unused:
            return
        await self._succeed("delete", client.delete_entry(self._node, PROBE_NAMESPACE, key))
        await self._expect_value("get after delete", None)
        if supports("get_own_copy"):
            await self._expect_value("get_own_copy after delete", None, local=True)
        await self._expect_listed("keys after delete", listed=False)

    def _new_value(self) -> str:
        """Return a unique value with the characters that a wrong encoding would change."""
        value = json.dumps({"test": f"{secrets.token_hex(3)} +/="})
        if len(value) > (max_bytes := self._system.facts.largest_value):
            value = f'{secrets.token_hex(3)}"+ /='[:max_bytes]
        self._values.append(value)
        return value

    async def _succeed[T](self, step: str, request: Awaitable[T]) -> T:
        try:
            return await request
        except (RejectedError, UnknownSystemError) as error:
            raise _MismatchError(step, "success", str(error)) from None

    async def _expect_value(self, step: str, expected: str | None, *, local: bool = False) -> None:
        async for _ in read_attempts(self._client, self._requests):
            entry = await self._succeed(
                step, self._client.get_entry(self._node, PROBE_NAMESPACE, self._key, local=local)
            )
            if (found := entry.value if entry else None) == expected:
                return
            if found not in self._values:
                raise _MismatchError(step, _shown(expected), _shown(found))
        raise _NeverAppliedError(step, _shown(expected), _shown(found) + _NEVER_APPLIED_TEXT)

    async def _expect_listed(self, step: str, *, listed: bool) -> None:
        if not self._system.facts.lists_keys:
            return
        async for _ in read_attempts(self._client, self._requests):
            keys = await self._succeed(step, self._client.listed_keys(self._node, PROBE_NAMESPACE))
            if (self._key in keys) == listed:
                return
        expected = f"a list {'with' if listed else 'without'} {PROBE_NAMESPACE}/{self._key}"
        raise _NeverAppliedError(step, expected, message_line(str(sorted(keys)), 100) + _NEVER_APPLIED_TEXT)

    async def _check_swap(self) -> None:
        revision, value = await self._revision(), self._new_value()
        response = await self._swap(revision, value)
        self._expect_outcome("swap with the current revision", response, Meaning.DONE)
        await self._expect_value("get after swap", value)
        reported, current = self._system.swap_result(response.body).current, await self._revision()
        if reported is not None and reported.revision != current:
            raise _MismatchError("revision of a swap", f"{current}, as after get", str(reported.revision))
        for step, stale in (("swap with an old revision", revision), ("swap of an existing key with revision 0", 0)):
            self._expect_outcome(step, await self._swap(stale, self._new_value()), Meaning.CONFLICT)
            await self._expect_value(f"get after {step}", value)

    async def _revision(self) -> int:
        read = self._system.read(PROBE_NAMESPACE, self._key)
        response = await self._client.invoke(self._node, read.request)
        self._expect_outcome("get", response, Meaning.DONE)
        if not (revision := read.versioned(response.body).revision):
            raise _MismatchError("revision after get", "a number other than 0", "0 or None")
        return revision

    async def _swap(self, revision: int, value: str) -> NodeResponse:
        return await self._client.invoke(self._node, self._system.swap(PROBE_NAMESPACE, self._key, revision, value))

    def _expect_outcome(self, step: str, response: NodeResponse, expected: Meaning) -> None:
        meaning = response.outcome.meaning
        if meaning is expected:
            return
        in_outage = meaning is Meaning.NOT_REPLICATED and expected is Meaning.DONE
        if in_outage or meaning is Meaning.PLUGIN_ERROR or response.refusal is not None:
            raise error_of(response, self._node, self._system)
        got = f"status {response.status} with {_shown(response.body[:1024].decode('utf-8', 'replace'))}"
        raise _MismatchError(step, "Outcome.OK" if expected is Meaning.DONE else "Outcome.CONFLICT", got)
