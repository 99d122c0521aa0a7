"""Reserves a tier (a benchmark data set of a given size) on a cluster for one program: two at once would delete each
other's data. Two mechanisms are combined, because neither is enough alone. A file lock on this machine always ends with
its process. A claim on the cluster is visible from other machines: an entry in the namespace ``bench-{tier}-owner``,
one per program, so that of two that start at the same moment at least the later one sees the other. Renewals go to a
second entry, so that they never hide a removal of the claim.

A read that misses the claim may only be stale. The tier is then claimed again under a new key, and the missed key is
left as it is, so that the run's read-back can decide whether it was lost.

A lease may *rest*: it keeps the file lock, but writes no renewals. A program on another machine then takes the claim
for that of a killed one, and may remove it. Such a claim has *lapsed*, which is no fault of the cluster."""

import asyncio
import contextlib
import fcntl
import json
import os
import secrets
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, replace
from hashlib import blake2b
from pathlib import Path
from typing import Final

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import STALL_TIMEOUT_S, LeaderGetter, LeaderRequests
from confman_tui.core.clock import Clock, now
from confman_tui.core.errors import EXIT_USAGE, ClusterError
from confman_tui.core.event_loop import start_task
from confman_tui.core.text.untrusted import printable_line
from confman_tui.core.tiers import case_collisions, owner_namespace
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from confman_tui.systems.interface import Entry
from confman_tui.workloads.data import claims
from confman_tui.workloads.data.claims import TierOwner, expired_owners, list_claims
from confman_tui.workloads.data.removal_marks import is_marked, remove_marks

MAX_CLAIM_BYTES: Final = 4096
_MAX_KEPT_RENEWALS: Final = 100
_RELEASE_RETRY_FOR_S: Final = 3.0
_RELEASE_TIMEOUT_S: Final = 5.0
"""How long to wait for a leader that accepts the request and never responds."""
RELEASE_TIMEOUT_AFTER_STOP_S: Final = 0.5
"""The time limit for deleting the claim from the cluster once the user has stopped the activity."""


class LeaseHeldError(ClusterError):
    """Another program uses this tier of the cluster. A usage error, since another tier or a later time would work."""

    exit_code = EXIT_USAGE


@dataclass(frozen=True, slots=True)
class ClaimRemoval:
    """This program's claim disappeared between two times, in seconds since the epoch."""

    last_seen_at: float
    missed_at: float
    taken_by: TierOwner | None
    """The program that had claimed the tier by then, with a claim that is newer than this program's."""
    is_marked: bool = False
    """Whether ``clean --force`` said that it removed the claim."""
    has_expired: bool = False
    """Whether the store said that it deleted the claim by its own setting."""
    write: Operation | None = None
    """The acknowledged write of the claim that was missed."""
    has_lapsed: bool = False
    """Whether it went while it was not renewed."""

    @property
    def is_explained(self) -> bool:
        """Whether there is evidence of who removed the claim. Otherwise it was lost, or the read was stale."""
        return self.taken_by is not None or self.is_marked or self.has_expired or self.has_lapsed


def _new_claim_key() -> str:
    return f"owner-{secrets.token_hex(6)}"


def _tier_in_use_error(tier: str, owner: TierOwner | None) -> LeaseHeldError:
    whom = str(owner) if owner is not None else "an unidentified program"
    text = f"tier {tier} of this cluster is in use by another confman-tui ({whom}): wait for it, or use another tier"
    if owner is None or not (owner.on_this_machine or owner.may_expire):
        text += "; if it no longer runs, `confman-tui clean --force` removes what it left"
    return LeaseHeldError(text)


class _FileLock:
    """A lock on this machine, held until `release` or the end of the process."""

    def __init__(self, path: Path, fd: int) -> None:
        self._path = path
        self._handle: int | None = fd

    @classmethod
    def acquire(cls, path: Path, tier: str, owner: TierOwner) -> _FileLock:
        while True:
            handle = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
            try:
                fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
                # The previous owner may have removed the file after it was opened here and before it was locked.
                if path.exists() and os.fstat(handle).st_ino == path.stat().st_ino:
                    os.ftruncate(handle, 0)
                    os.pwrite(handle, json.dumps(asdict(owner)).encode(), 0)
                    return cls(path, handle)
            except BlockingIOError:
                holder = TierOwner.parse(os.pread(handle, 4096, 0).decode("utf-8", "replace"))
                os.close(handle)
                raise _tier_in_use_error(tier, holder) from None
            except BaseException:
                os.close(handle)
                raise
            os.close(handle)

    def release(self) -> None:
        handle, self._handle = self._handle, None
        if handle is not None:
            self._path.unlink(missing_ok=True)
            os.close(handle)


class TierLease:
    """This program's claim to one tier of one cluster, which is renewed until it is released, unless it rests."""

    def __init__(
        self, client: ClusterClient, leader_of: LeaderGetter, tier: str, owner: TierOwner, lock: _FileLock, clock: Clock
    ) -> None:
        self._clock = clock
        self.namespace = owner_namespace(tier)
        self.acquired_at = clock()
        self.removals: list[ClaimRemoval] = []
        self.on_removal: Callable[[ClaimRemoval], None] = lambda removal: None
        self.is_read_back_due: Callable[[], bool] = bool
        """Returns whether a missing claim is left as it is, because a read-back is to decide what became of it."""
        self._client, self._leader_of, self._tier, self._owner, self._lock = client, leader_of, tier, owner, lock
        self._key = _new_claim_key()
        self.claim_write: Operation | None = None
        """The acknowledged write of `_key`."""
        self._missed_keys: list[str] = []
        self._is_missed = False
        """Whether no read has found a claim of ours since one was missed."""
        self._renewal_key = f"{self._key}-renewed"
        self._renewals = 0
        self._latest_renewals: deque[Entry] = deque(maxlen=_MAX_KEPT_RENEWALS)
        self._seen_at = self._clock()
        self._taken_by: TierOwner | None = None
        self._is_resting = False
        self._has_lapsed = False
        self._busy = asyncio.Lock()
        self._renewing: asyncio.Task[None] | None = None

    @classmethod
    async def acquire(
        cls,
        client: ClusterClient,
        leader_of: LeaderGetter,
        nodes: Sequence[str],
        tier: str,
        folder: Path,
        say: Callable[[str], None] = lambda _: None,
        clock: Clock = now,
    ) -> TierLease:
        """Claim a tier. Programs with the same ``nodes`` share a lock file in ``folder``, which must exist. Raises
        LeaseHeldError if the tier is in use, and ClusterError if writes fail or the credentials are rejected."""
        me = TierOwner.this_program()
        cluster = blake2b("\n".join(sorted(nodes)).encode(), digest_size=8).hexdigest()
        lock = _FileLock.acquire(folder / f"lease-{cluster}-{tier}.lock", tier, me)
        lease = cls(client, leader_of, tier, me.fitted_to(client.system.facts.largest_value), lock, clock)
        try:
            await lease._claim(LeaderRequests(leader_of), say)
        except BaseException:
            lease.release_local_lock()
            raise
        lease._renewing = start_task(lease._renew_regularly())
        return lease

    async def _claim(self, requests: LeaderRequests, say: Callable[[str], None] | None) -> None:
        client = self._client
        if client.system.facts.ignores_case:
            paths = [one.path for one in await requests.run_on_leader(client.list_namespaces)]
            for name in case_collisions(paths, self._tier):
                raise LeaseHeldError(
                    f"the cluster has a namespace {printable_line(name)} of others, which it takes "
                    f"for {name.lower()}, since "
                    "it ignores case: rename it, or use another tier"
                )
        await self._remove_dead_claims(requests, say)
        try:
            await self._write_claim(requests)
            # If two programs came this far at the same time, the one that wrote later sees the other here. If each sees
            # the other, both give up, which is better than both staying.
            await self._remove_dead_claims(requests)
        except BaseException as error:
            stopped = isinstance(error, asyncio.CancelledError)
            with contextlib.suppress(ClusterError, TimeoutError):
                async with asyncio.timeout(RELEASE_TIMEOUT_AFTER_STOP_S if stopped else _RELEASE_TIMEOUT_S):
                    await self._delete_own_claim(requests)
            raise

    async def _write_claim(self, requests: LeaderRequests) -> None:
        client, space, owner = self._client, self.namespace, self._owner
        await requests.run_on_leader(client.put_namespace, space, f"in use by {owner}", str(owner))
        text = owner.claim_text()
        start = self._clock()
        await requests.run_on_leader(client.put_entry, space, self._key, text)
        self._seen_at = self._clock()
        self._has_lapsed = False
        leader = self._leader_of() or ""
        self.claim_write = Operation(
            Kind.PUT, space, self._key, value_digest(text), start, self._seen_at, leader, WriteOutcome.ACKNOWLEDGED
        )

    async def _other_claims(self, requests: LeaderRequests) -> dict[str, TierOwner | None]:
        found = await requests.run_on_leader(lambda leader: list_claims(self._client, leader, self._tier))
        return {entry.key: owner for entry, owner in found if entry.key not in (self._key, self._renewal_key)}

    async def _remove_dead_claims(self, requests: LeaderRequests, say: Callable[[str], None] | None = None) -> None:
        """Raise LeaseHeldError if another claim may be alive. With ``say``, wait to see whether such claims expire."""
        others, expired = await self._other_claims(requests), set[TierOwner]()
        if say is not None and any(owner and owner.may_expire for owner in others.values()):
            expired = await expired_owners(self._client, requests, [self._tier], say)
            others = await self._other_claims(requests)
        for owner in others.values():
            # A claim of this same program is from before it lost the cluster; it holds the lock on this machine by now.
            if owner is None or not (owner in expired or owner.has_exited or owner.is_this_program):
                raise _tier_in_use_error(self._tier, owner)
        for key in others:
            await requests.run_on_leader(self._client.delete_entry, self.namespace, key)

    async def _renew_regularly(self) -> None:
        while True:
            await asyncio.sleep(claims.RENEW_EVERY_S)
            with contextlib.suppress(ClusterError):  # the run reports why requests fail
                await self._renew(LeaderRequests(self._leader_of))

    async def _renew(self, requests: LeaderRequests) -> None:
        async with self._busy:
            if self._is_resting:
                if not (await self._is_claim_present(requests) or self.is_read_back_due()):
                    self._has_lapsed = True
            elif await self._look_for_claim(requests):
                await self._write_renewal(requests)

    def rest(self) -> None:
        self._is_resting = True

    async def resume(self, say: Callable[[str], None] | None = None) -> bool:
        """End a rest, and return whether the tier had to be claimed again. Raises LeaseHeldError if another program has
        claimed it meanwhile. With ``say``, wait to see whether that claim expires."""
        if not self._is_resting:
            return False
        requests = LeaderRequests(self._leader_of)
        async with self._busy:
            if await self._is_claim_present(requests):
                await self._write_renewal(requests)
            # Read again, because another program may have stopped waiting for a renewal just before this one.
            has_lapsed = not await self._is_claim_present(requests)
            if has_lapsed:
                self.removals.append(ClaimRemoval(self._seen_at, self._clock(), None, has_lapsed=True))
                await self._claim(requests, say)
            self._is_resting = False
        return has_lapsed

    async def renew_now(self, say: Callable[[str], None]) -> Sequence[Entry]:
        """Write the renewal, even if the claim is missing. Return a live view of the latest renewals from this one on.
        Raises LeaseHeldError if another program has the tier."""
        requests = LeaderRequests(self._leader_of)
        async with self._busy:
            if not await self._is_claim_present(requests):
                await self._remove_dead_claims(requests, say)
            self._latest_renewals.clear()
            await self._write_renewal(requests)
        return self._latest_renewals

    async def claim_again(self, say: Callable[[str], None]) -> None:
        """Write a claim that is known to be gone once more. Raises LeaseHeldError if another program has the tier."""
        requests = LeaderRequests(self._leader_of)
        async with self._busy:
            if not await self._is_claim_present(requests):
                await self._claim(requests, say)

    async def was_removed(self) -> bool:
        """Return whether ``clean --force`` or the store itself says that it has removed the claim, or it has lapsed."""
        if self._has_lapsed:
            return True
        requests = LeaderRequests(self._leader_of)
        was_cleaned = await is_marked(self._client, requests, self._tier, self._owner)
        return was_cleaned or await requests.run_on_leader(self._client.has_expired, self.namespace, self._key)

    async def _write_renewal(self, requests: LeaderRequests) -> None:
        self._renewals += 1
        text = self._owner.claim_text(self._renewals)
        self._latest_renewals.append(Entry(self.namespace, self._renewal_key, text))
        await requests.run_on_leader(self._client.put_entry, self.namespace, self._renewal_key, text)

    async def _is_claim_present(self, requests: LeaderRequests) -> bool:
        asked_at = self._clock()
        if not await requests.run_on_leader(self._client.get_entry, self.namespace, self._key):
            return False
        self._seen_at = asked_at
        self._is_missed = False
        self._has_lapsed = False
        self._taken_by = None
        return True

    async def _look_for_claim(self, requests: LeaderRequests) -> bool:
        """Record it if the claim is gone, with what is known of why, and claim the tier again unless another program
        has. Return whether the tier is ours."""
        if await self._is_claim_present(requests):
            return True
        if self.is_read_back_due():
            return False
        others = filter(None, (await self._other_claims(requests)).values())
        self._taken_by = next(
            (owner for owner in others if owner.is_newer_than(self._owner) and not owner.has_exited), None
        )
        if self._taken_by is None:
            # Most leaders that are still applying their log have done so by the time they acknowledge a write.
            await self._write_renewal(requests)
            if await self._is_claim_present(requests):
                return True
        if not self.removals or self.removals[-1].last_seen_at != self._seen_at:
            await self._record_removal(requests)
        if self._taken_by is None:
            await self._write_claim(requests)
        return self._taken_by is None

    async def _record_removal(self, requests: LeaderRequests) -> None:
        was_cleaned = await is_marked(self._client, requests, self._tier, self._owner)
        has_expired = await requests.run_on_leader(self._client.has_expired, self.namespace, self._key)
        removal = ClaimRemoval(self._seen_at, self._clock(), self._taken_by, was_cleaned, has_expired, self.claim_write)
        if self._is_missed and not removal.is_explained:
            return  # reads that missed the first claim say nothing new by missing its replacement
        self._is_missed = True
        if not (was_cleaned or has_expired):
            self._missed_keys.append(self._key)
            self._key = _new_claim_key()
            self.claim_write = None
        self.removals.append(removal)
        self.on_removal(removal)

    async def removals_since(self, since: float) -> list[ClaimRemoval]:
        """Return the removals that were noticed since then. A newer claim counts as evidence only if it is alive."""
        for number, removal in enumerate(tuple(self.removals)):
            is_only_evidence = removal.missed_at >= since and not (removal.is_marked or removal.has_expired)
            if removal.taken_by is not None and is_only_evidence and not await self._is_running(removal.taken_by):
                self.removals[number] = replace(removal, taken_by=None)
        return [removal for removal in self.removals if removal.missed_at >= since]

    async def _is_running(self, other: TierOwner) -> bool:
        """Return whether another claim's program runs. Only a renewal shows that of one elsewhere, within seconds."""
        if not other.may_expire:
            return True
        try:
            return other not in await expired_owners(self._client, LeaderRequests(self._leader_of), [self._tier])
        except ClusterError:
            return False

    async def check(self) -> None:
        """Bring ``removals`` up to date, if the cluster responds in time."""
        with contextlib.suppress(ClusterError, TimeoutError):
            async with asyncio.timeout(_RELEASE_TIMEOUT_S), self._busy:
                await self._look_for_claim(LeaderRequests(self._leader_of))

    async def require_not_taken(self) -> None:
        """Raise LeaseHeldError if another program has the tier now, so that its keys are no longer ours to change."""
        await self.resume()
        if self._taken_by is not None or self._clock() - self._seen_at > 2 * claims.RENEW_EVERY_S:
            await self.check()
        if self._taken_by is not None:
            raise _tier_in_use_error(self._tier, self._taken_by)

    async def _delete_own_claim(self, requests: LeaderRequests) -> None:
        for key in (self._key, *self._missed_keys):
            await requests.run_on_leader(self._client.delete_entry, self.namespace, key)
        if self._renewals:
            await requests.run_on_leader(self._client.delete_entry, self.namespace, self._renewal_key)
        if not await requests.run_on_leader(self._client.list_entries, self.namespace):
            await requests.run_on_leader(self._client.delete_namespace, self.namespace)

    async def release(self, *, timeout_s: float | None = _RELEASE_TIMEOUT_S) -> bool:
        """Release the tier; return False if the claim stays on the cluster, where it will expire. Without a timeout,
        this outlasts a rate limit or an election, as the removal of the data does."""
        retry_for_s = STALL_TIMEOUT_S if timeout_s is None else _RELEASE_RETRY_FOR_S
        try:
            async with asyncio.timeout(timeout_s), self._busy:  # a renewal in flight must not outlast the deletion
                requests = LeaderRequests(self._leader_of, stall_timeout_s=retry_for_s)
                await self._delete_own_claim(requests)
                await remove_marks(self._client, requests, self._tier, self._owner)
        except ClusterError, TimeoutError:
            return False
        finally:
            self.release_local_lock()
        return True

    def release_local_lock(self) -> None:
        """Stop renewing, and free the tier on this machine."""
        if self._renewing is not None:
            self._renewing.cancel()
        self._lock.release()
