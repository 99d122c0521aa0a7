"""The asyncio client for a cluster's namespaces, keys, status and members. `systems` builds its requests."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Sequence
from contextlib import aclosing, suppress
from dataclasses import astuple, replace
from http import HTTPStatus
from typing import Final

import httpx

from confman_tui.clients import bounds
from confman_tui.clients.base_client import BaseClient, translate_parse_errors
from confman_tui.clients.errors import (
    DeniedError,
    GenericRejectionError,
    KeyReadOnlyError,
    NoLeaderError,
    NotReplicatedError,
    RejectedError,
    StatusFailedError,
    ThrottledError,
    UnknownSystemError,
    UnreachableError,
    WriteAttempt,
)
from confman_tui.clients.http_failures import PROXY_ERROR_STATUSES, classify
from confman_tui.clients.metrics.exposition import ExpositionError, gauge
from confman_tui.clients.policy import RequestPolicy
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.responses import NodeResponse, unknown_system_error
from confman_tui.core.errors import ClusterError
from confman_tui.core.machine.local_limits import LocalLimit, local_limit_of
from confman_tui.core.sizes import MAX_PAYLOAD
from confman_tui.core.supervision import report_if_bug
from confman_tui.core.text.untrusted import printable_line
from confman_tui.core.tiers import (
    SHARED_NAMESPACES,
    TIERS,
    marks_namespace,
    namespaces_of,
    owner_namespace,
    workload_namespaces,
)
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.cas import LimitsValues
from confman_tui.systems.interface import (
    BATCH_BYTES,
    BATCH_ENTRIES,
    Entry,
    ForwardsReads,
    HttpRequest,
    Meaning,
    Namespace,
    Refusal,
    Status,
    StatusError,
)
from confman_tui.systems.members import MAX_MEMBERS, ListsMembers, MemberList
from confman_tui.systems.plugins.adapter import PluginSystem, member_list
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.systems.refusals import StatusRefusedError, read_status
from confman_tui.systems.signs import signs_of
from confman_tui.systems.vitals import Vitals

OWNER_LOCK_NAMESPACES: Final = tuple(map(owner_namespace, TIERS))
"""The namespaces in which a running benchmark records that it owns a data set."""
BENCHMARK_NAMESPACES: Final = (
    *(name for tier in TIERS.values() for name in (*namespaces_of(tier), *workload_namespaces(tier.name))),
    *OWNER_LOCK_NAMESPACES,
    *map(marks_namespace, TIERS),
    *SHARED_NAMESPACES,
)
_OUTCOME_WITHOUT_RESPONSE: Final = {
    PollKind.REFUSED: WriteOutcome.REFUSED,
    PollKind.UNTRUSTED: WriteOutcome.REFUSED,  # TLS fails before any request is sent
    PollKind.NOT_SENT: WriteOutcome.NOT_SENT,
}


def _is_server_failure(status: int) -> bool:
    """Return whether the status is a 5xx other than 501, which only says that there is no such request, like a 404."""
    return status >= 500 and status != HTTPStatus.NOT_IMPLEMENTED


class ClusterClient(BaseClient):
    """An asyncio client for any supported system, bound to the event loop that first uses it. Methods take the base URL
    of the node to send to, and raise subclasses of `ClusterError`."""

    key_by_key = False
    """Whether the keys of a namespace must be read and deleted one by one."""
    _max_batch = BATCH_ENTRIES
    _member_list_forbidden = False

    def __repr__(self) -> str:
        return f"<ClusterClient for {', '.join(self.nodes) or 'any node'}>"

    # Namespaces

    async def list_namespaces(self, node: str) -> list[Namespace]:
        """List all namespaces; on a system without namespaces, this program's non-empty key prefixes."""
        return await self._list_existing_namespaces(node, BENCHMARK_NAMESPACES)

    async def _list_existing_namespaces(self, node: str, candidates: Sequence[str]) -> list[Namespace]:
        try:
            return await self._collect_list(node, self.system.namespaces(candidates))
        except RejectedError:  # as etcd does with a lowered --max-txn-ops
            if not (half := len(candidates) // 2) or not isinstance(self.system, LimitsValues):
                raise
        return [
            *await self._list_existing_namespaces(node, candidates[:half]),
            *await self._list_existing_namespaces(node, candidates[half:]),
        ]

    async def put_namespace(
        self, node: str, namespace: str, description: str | None = None, owner: str | None = None
    ) -> None:
        """Create or change a namespace; does nothing where the system has none."""
        request = self.system.create(namespace, description, owner)
        if request is not None:
            await self._send_namespace_change(node, request)

    async def delete_namespace(self, node: str, namespace: str) -> bool:
        """Delete a namespace with its keys; return False if the system reports that the namespace did not exist."""
        response = await self._send_namespace_change(node, self.system.delete(namespace))
        return response.outcome.meaning is not Meaning.MISSING

    async def _send_namespace_change(self, node: str, request: HttpRequest) -> NodeResponse:
        response = await self.invoke(node, request)
        if response.outcome.meaning in (Meaning.DONE, Meaning.MISSING):
            return response
        if response.outcome.meaning is Meaning.FORBIDDEN and self.system.facts.has_namespaces:
            raise KeyReadOnlyError(
                f"{response.status} from {self._short_name(response.node)}: this key may not create or delete "
                "namespaces, which requires an admin key"
            )
        raise self._error_from_response(response)

    # Entries

    async def has_expired(self, node: str, namespace: str, key: str) -> bool:
        """Return whether the store says that it has deleted this key by its own setting. Only a plug-in can tell."""
        return False

    async def list_entries(self, node: str, namespace: str, *, first: int | None = None) -> list[Entry]:
        """Return a small namespace's key-value pairs, at most ``first`` of them; empty if the namespace is missing."""
        return await self._collect_list(node, self.system.entries(namespace), first)

    async def each_entry(
        self, node: str, namespace: str, *, values: bool = True, local: bool = False
    ) -> AsyncGenerator[Entry]:
        """Stream a namespace's key-value pairs, or only its keys if ``values`` is false. Counts as one request towards
        ``concurrency`` until it ends. With ``local``, a follower must serve its own data, however stale."""
        listing = self.system.entries(namespace, values=values)
        if local and isinstance(self.system, ForwardsReads):
            listing = self.system.local_entries(namespace)
        async with aclosing(self._stream_list(node, listing, bounds.MAX_STREAMED_LIST_BYTES)) as all_:
            is_empty = True
            async for entry in all_:
                is_empty = False
                yield entry
        if is_empty:
            await self.require_visible(node, namespace, local=local)

    async def require_visible(self, node: str, namespace: str, *, local: bool = False) -> None:
        """Raise DeniedError if an empty listing of this namespace proves nothing, because ACLs may have filtered it.
        The read of a single key is denied instead of filtered."""
        if self.system.facts.filters_listings:
            await self.get_entry(node, namespace, "key-none", local=local)

    async def get_entry(
        self, node: str, namespace: str, key: str, value_bytes: int = MAX_PAYLOAD, *, local: bool = False
    ) -> Entry | None:
        """Read a key, or return None if it is missing. ``value_bytes`` is the largest expected value size. With
        ``local``, a follower must serve its own data, however stale."""
        entry, _ = await self.get_entry_and_source(node, namespace, key, value_bytes, local=local)
        return entry

    async def get_entry_and_source(
        self, node: str, namespace: str, key: str, value_bytes: int, *, local: bool
    ) -> tuple[Entry | None, str]:
        """Read a key like `get_entry`, and also return the node that responded, which a redirect may have changed."""
        read = self.system.read(namespace, key, consistency=self._consistency)
        if local and isinstance(self.system, ForwardsReads | PluginSystem):
            read = self.system.local_read(namespace, key)
        response = await self._request(
            node, read.request, missing_ok=True, limit=bounds.value_response_limit(value_bytes)
        )
        if response.outcome.meaning is Meaning.MISSING:
            return None, response.node
        try:
            value = read.value(response.body)
        except ValueError:
            raise unknown_system_error(response, self.system) from None
        return None if value is None else Entry(namespace, key, value), response.node

    async def put_entry(self, node: str, namespace: str, key: str, value: str) -> None:
        """Write a key. After a `RETRYABLE` error, the write may still have happened."""
        await self._request(node, self._prepare_put(namespace, key, value)[0])

    async def put_entries(self, node: str, entries: Sequence[Entry]) -> None:
        """Write up to `batch_size` key-value pairs, outside the ``concurrency`` limit; a rejected batch is split."""
        while entries:
            some = entries[: self._max_batch]
            together = self.system.batch(some) if len(some) > 1 else None
            try:
                await self._request(node, together or self._prepare_put(*astuple(some[0]))[0], bulk=True)
                entries = entries[len(some) :]
            except RejectedError:
                if together is None:
                    raise
                self._max_batch = min(self._max_batch, len(some) // 2)

    def batch_size(self, value_bytes: int) -> int:
        """Return how many keys with values of this size fit into one write request."""
        return max(1, min(BATCH_ENTRIES, BATCH_BYTES // value_bytes)) if self.system.batch(()) else 1

    def _prepare_put(self, namespace: str, key: str, value: str) -> tuple[HttpRequest, Callable[[bytes], bool]]:
        """Return a write request, and a function that checks whether a response body confirms the write."""
        writer = self.system.writer(namespace, key)
        path, body, proof = writer("", self.system.encoded(value.encode()))
        return HttpRequest(writer.method, path, body, writer.headers), lambda response: writer.is_done(response, proof)

    async def delete_entry(self, node: str, namespace: str, key: str) -> bool:
        """Delete a key; return False if the system reports that the key did not exist."""
        response = await self._request(node, self.system.delete(namespace, key), missing_ok=True)
        return response.outcome.meaning is not Meaning.MISSING

    async def count_entries(self, node: str, namespaces: Sequence[str]) -> int:
        """Count the keys of these namespaces, one after another, because a node builds each listing in memory."""
        count = 0
        for namespace in namespaces:
            listing = self.system.count(f"{namespace}/", ())
            async with aclosing(self._stream_list(node, listing, bounds.MAX_STREAMED_LIST_BYTES)) as numbers:
                async for number in numbers:
                    count += number
        return count

    async def status(self, node: str) -> Status:
        """Request a node's status, which may take several requests.

        If there is no valid status, the error says what is known about the server. A `StatusError` is ``foreign`` if
        the response does not show that it comes from the expected system.

        - NoLeaderError: the status needs a login, and the login needs a leader, as on etcd 3.6. The credentials may
          well be right.
        - ThrottledError or DeniedError: a foreign 429, 401 or 403, as from a proxy. It says nothing about the node.
        - UnreachableError: no response, or a foreign 502, 503 or 504, by which a proxy says that it got none.
        - StatusFailedError: another foreign 5xx except 501, which any server may send.
        - UnknownSystemError: any other foreign response, such as a web server's 404.
        - RejectedError: the expected system requires a login, or reports impossible values.
        - PluginCallError: the plug-in raised an exception.
        """
        try:
            reader = self.system.status_reader() if self.system.facts.is_plugin else self.system
            while True:
                response = await self._sender.send(node, reader.status_request, bounds.MAX_HEALTH_BYTES)
                if (status := read_status(self.system, reader, response.status, response.body)) is not None:
                    return status
        except StatusError as error:
            if response.outcome.meaning is Meaning.PLUGIN_ERROR:
                raise self._error_from_response(response) from None
            if response.outcome.meaning is Meaning.NO_LEADER and self.account and not self.system.facts.is_plugin:
                raise NoLeaderError(f"{self._short_name(node)} has no leader, and a login needs one") from None
            if isinstance(error, StatusRefusedError) and error.foreign:
                refused = ThrottledError if error.refusal is Refusal.THROTTLED else DeniedError
                raise refused(f"{self._short_name(node)} {error}") from None
            if error.foreign and response.status in PROXY_ERROR_STATUSES:
                raise UnreachableError(f"{self._short_name(node)} {error}", PollKind.RESET) from None
            if error.foreign and _is_server_failure(response.status):
                raise StatusFailedError(str(error)) from None
            rejected = GenericRejectionError if error.generic else RejectedError
            raise (UnknownSystemError if error.foreign else rejected)(str(error)) from None
        except (httpx.HTTPError, TimeoutError) as error:
            kind, detail = classify(error)
            if kind is PollKind.UNKNOWN_SYSTEM:
                raise UnknownSystemError(detail) from None
            raise UnreachableError(f"{self._short_name(node)} can't be reached: {detail}", kind) from None

    async def _explained_error(self, response: NodeResponse) -> ClusterError:
        """Check the advice for an unavailable node against its status. A Vault server that was never initialized fails
        each request with "Vault is sealed", and can't be unsealed."""
        advice_on = self.system.facts.advice_on
        if response.outcome.meaning is Meaning.NOT_REPLICATED and (advice := advice_on(response.outcome.text)):
            with suppress(ClusterError):
                reason = (await self.status(response.node)).detail
                if advice_on(reason) not in ("", advice):
                    node = self._short_name(response.node)
                    return NotReplicatedError(f"{node} is not ready ({reason}); {advice_on(reason)}")
        return self._error_from_response(response)

    async def members(self, node: str) -> MemberList | None:
        """Return the cluster's members according to one node; None if the system does not list them."""
        if not isinstance(self.system, ListsMembers):
            return None
        if isinstance(self.system, PluginSystem):
            return await self.run_plugin_method(node, "members", member_list)
        in_status = signs.members_in_status if (signs := signs_of(self.system)) else None
        parse_list: Callable[[bytes], MemberList]
        request, parse_list = self.system.members_request, self.system.members
        if in_status is not None and self._member_list_forbidden:
            request, parse_list = self.system.status_request, in_status
        response = await self.invoke(node, request, bounds.MAX_HEALTH_BYTES)
        if response.outcome.meaning is Meaning.FORBIDDEN:
            if in_status is not None and parse_list is not in_status:
                self._member_list_forbidden = True  # never tried again: a server may log each denied request
                return await self.members(node)
            raise KeyReadOnlyError(f"{response.outcome.text}: it needs {self.system.members_permission}")
        if response.outcome.meaning is not Meaning.DONE:
            raise self._error_from_response(response)
        with translate_parse_errors(node, self.system):
            listed = parse_list(response.body)
        if len(listed.members) > MAX_MEMBERS or not any(member.voter for member in listed.members):
            raise RejectedError(f"{node} lists no voter, or more than {MAX_MEMBERS} members")
        return listed

    async def database_usage(self, node: str) -> Vitals:
        """Return a node's database size and quota, from its status and metrics; unreported fields are None."""
        metrics, found = self.system.metrics, Vitals()
        if metrics.space is not None:
            with suppress(ClusterError):
                found = (await self.status(node)).vitals or found
            with suppress(ClusterError, ExpositionError):
                response = await self._request(node, HttpRequest("GET", metrics.path), limit=bounds.MAX_METRICS_BYTES)
                quota, used = (gauge(response.body, series) for series in metrics.space)
                found = replace(found, quota_bytes=quota or found.quota_bytes, db_in_use_bytes=used)
        return found

    async def require_leader(self, node: str) -> None:
        """Raise NoLeaderError unless the node leads and is ready: before that, its log may be partly applied."""
        status = await self.status(node)
        if not (status.leads and status.ready):
            raise NoLeaderError(f"{self._short_name(node)} is not the leader")

    # Single writes that return their outcome instead of raising

    async def attempt_put(
        self, node: str, namespace: str, key: str, value: str, timeout_s: float = 2.0
    ) -> WriteAttempt:
        """Write once and return the outcome instead of raising. ``timeout_s`` includes any redirect."""
        try:
            prepared = self._prepare_put(namespace, key, value)
        except PluginCallError as error:
            return WriteAttempt(WriteOutcome.NOT_SENT, str(error), node, plugin_failed=True)
        policy = self._sender.new_policy(node)
        last = await self._attempt_put(policy, *prepared, timeout_s)
        return replace(last, outcome=policy.outcome_of_all_attempts(last.outcome))

    async def _attempt_put(
        self, policy: RequestPolicy, request: HttpRequest, is_done: Callable[[bytes], bool], timeout_s: float
    ) -> WriteAttempt:
        node = policy.node
        try:
            async with asyncio.timeout(timeout_s):
                limit = bounds.value_response_limit(len(request.body or b""))
                response = await self._sender.send(node, request, limit, once=policy)
        except (httpx.HTTPError, TimeoutError) as error:
            kind, detail = classify(error)
            # memory can also run out while the response is read
            certain = None if local_limit_of(error) is LocalLimit.MEMORY else _OUTCOME_WITHOUT_RESPONSE.get(kind)
            return WriteAttempt(WriteOutcome.UNKNOWN if certain is None else certain, detail, node)
        except Exception as error:
            report_if_bug(error)
            return WriteAttempt(WriteOutcome.UNKNOWN, printable_line(str(error)) or type(error).__name__, node)
        if response.outcome.meaning is Meaning.DONE:
            done = is_done(response.body)
            outcome, detail = (WriteOutcome.ACKNOWLEDGED, "") if done else (WriteOutcome.UNKNOWN, "another answer")
            return WriteAttempt(outcome, detail, response.node)
        outcome = WriteOutcome.REFUSED if response.outcome.not_done else WriteOutcome.UNKNOWN
        detail = f"{response.status} {response.outcome.text}".strip()
        outcome = outcome if response.sent else WriteOutcome.NOT_SENT
        attempt = WriteAttempt(outcome, detail, response.node, response.refusal)
        return replace(attempt, plugin_failed=response.outcome.meaning is Meaning.PLUGIN_ERROR)
