"""Reserves a tier (a benchmark data set of a given size) on a cluster for one program: two at once would delete each
other's data. Two mechanisms are combined, because neither is enough alone. A file lock on this machine always ends with
its process. A claim on the cluster is visible from other machines: an entry in the namespace ``bench-{tier}-owner``,
one per program, so that of two that start at the same moment at least the later one sees the other."""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import getpass
import json
import os
import secrets
import socket
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from hashlib import blake2b
from pathlib import Path
from typing import Final

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.http_failures import printable_line
from confman_tui.clients.leader_requests import LeaderGetter, LeaderRequests
from confman_tui.core.errors import EXIT_USAGE, ClusterError
from confman_tui.core.processes import started_at
from confman_tui.settings.tiers import case_collisions, owner_namespace
from confman_tui.systems.interface import Entry

_START_TIME_TOLERANCE_S: Final = 2.0
"""Process start times that differ by less are equal: their resolution is 10 ms, and the wall clock may be adjusted."""
_RELEASE_RETRY_FOR_S: Final = 3.0
_RELEASE_TIMEOUT_S: Final = 5.0
"""How long to wait for a leader that accepts the request and never responds."""
RELEASE_TIMEOUT_AFTER_STOP_S: Final = 0.5
"""The time limit for deleting the claim from the cluster once the user has stopped the activity."""


class LeaseHeldError(ClusterError):
    """Another program uses this tier of the cluster. A usage error, since another tier or a later time would work."""

    exit_code = EXIT_USAGE


@dataclass(frozen=True, slots=True)
class TierOwner:
    """A program that uses a tier."""

    user: str
    host: str
    pid: int
    started: float
    """The process's start time in epoch seconds, which guards against pid reuse; 0 if unknown."""
    since: str
    """When the program claimed the tier, in ISO 8601 with the time zone."""

    @classmethod
    def this_program(cls) -> TierOwner:
        try:
            user = getpass.getuser()
        except (OSError, KeyError, ImportError):
            user = str(os.getuid())
        since = datetime.now().astimezone().isoformat(timespec="seconds")
        return cls(user, socket.gethostname(), os.getpid(), started_at(os.getpid()) or 0.0, since)

    @classmethod
    def parse(cls, text: str) -> TierOwner | None:
        try:
            item = json.loads(text)
            owner = cls(item["user"], item["host"], item["pid"], item["started"], item["since"])
        except (ValueError, KeyError, TypeError, RecursionError):
            return None
        texts = (owner.user, owner.host, owner.since)
        numbers = type(owner.pid) is int and type(owner.started) in (int, float)
        if not numbers or not all(isinstance(one, str) for one in texts):
            return None
        return owner

    @property
    def on_this_machine(self) -> bool:
        return self.host == socket.gethostname()

    @property
    def is_this_program(self) -> bool:
        return self.on_this_machine and self.pid == os.getpid() and not self.has_exited

    @property
    def has_exited(self) -> bool:
        """Whether the program has certainly ended, which can be known only on its own machine."""
        if not self.on_this_machine:
            return False
        try:
            started = started_at(self.pid)
        except ProcessLookupError:
            return True
        if not started or not self.started:
            return False  # the system doesn't say
        return abs(started - self.started) > _START_TIME_TOLERANCE_S

    def __str__(self) -> str:
        return printable_line(f"{self.user}@{self.host}, pid {self.pid}, since {self.since}")


def _tier_in_use_error(tier: str, owner: TierOwner | None) -> LeaseHeldError:
    whom = str(owner) if owner is not None else "an unidentified program"
    text = f"tier {tier} of this cluster is in use by another confman-tui ({whom}): wait for it, or use another tier"
    if owner is None or not owner.on_this_machine:
        text += "; if it no longer runs, `confman-tui clean` removes what it left"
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
    """This program's claim to one tier of one cluster."""

    def __init__(self, tier: str, key: str, lock: _FileLock) -> None:
        self.namespace = owner_namespace(tier)
        self._key = key
        self._lock = lock

    @classmethod
    async def acquire(
        cls, client: ClusterClient, leader_of: LeaderGetter, nodes: Sequence[str], tier: str, folder: Path
    ) -> TierLease:
        """Claim a tier. Programs with the same ``nodes`` share a lock file in ``folder``, which must exist. Raises
        LeaseHeldError if the tier is in use, and ClusterError if writes fail or the credentials are rejected."""
        me = TierOwner.this_program()
        cluster = blake2b("\n".join(sorted(nodes)).encode(), digest_size=8).hexdigest()
        lock = _FileLock.acquire(folder / f"lease-{cluster}-{tier}.lock", tier, me)
        lease = cls(tier, f"owner-{secrets.token_hex(6)}", lock)
        try:
            await lease._claim(client, LeaderRequests(leader_of), tier, me)
        except BaseException:
            lease.release_local_lock()
            raise
        return lease

    async def _claim(self, client: ClusterClient, requests: LeaderRequests, tier: str, owner: TierOwner) -> None:
        space, key = self.namespace, self._key
        if client.system.facts.ignores_case:
            paths = [one.path for one in await requests.run_on_leader(client.list_namespaces)]
            for name in case_collisions(paths, tier):
                raise LeaseHeldError(
                    f"the cluster has a namespace {printable_line(name)} of others, which it takes "
                    f"for {name.lower()}, since "
                    "it ignores case: rename it, or use another tier"
                )
        await self._check_no_other_claims(client, requests, tier)
        text = json.dumps(asdict(owner))
        try:
            await requests.run_on_leader(
                lambda leader: client.put_namespace(leader, space, f"in use by {owner}", str(owner))
            )
            await requests.run_on_leader(lambda leader: client.put_entry(leader, space, key, text))
            # If two programs came this far at the same time, the one that wrote later sees the other here. If each sees
            # the other, both give up, which is better than both staying.
            await self._check_no_other_claims(client, requests, tier)
        except BaseException as error:
            stopped = isinstance(error, asyncio.CancelledError)
            with contextlib.suppress(ClusterError, TimeoutError):
                async with asyncio.timeout(RELEASE_TIMEOUT_AFTER_STOP_S if stopped else _RELEASE_TIMEOUT_S):
                    await self._delete_own_claim(client, requests)
            raise

    async def _check_no_other_claims(self, client: ClusterClient, requests: LeaderRequests, tier: str) -> None:
        for entry, owner in await requests.run_on_leader(lambda leader: _list_claims(client, leader, self.namespace)):
            if entry.key == self._key:
                continue
            # A claim of this same program is from before it lost the cluster; it holds the lock on this machine by now.
            if owner is None or not (owner.has_exited or owner.is_this_program):
                raise _tier_in_use_error(tier, owner)
            await self._delete_claim(client, requests, entry.key)

    async def _delete_claim(self, client: ClusterClient, requests: LeaderRequests, key: str) -> None:
        await requests.run_on_leader(lambda leader: client.delete_entry(leader, self.namespace, key))

    async def _delete_own_claim(self, client: ClusterClient, requests: LeaderRequests) -> None:
        await self._delete_claim(client, requests, self._key)
        if not await requests.run_on_leader(lambda leader: client.list_entries(leader, self.namespace)):
            await requests.run_on_leader(lambda leader: client.delete_namespace(leader, self.namespace))

    async def release(
        self, client: ClusterClient, leader_of: LeaderGetter, *, timeout_s: float = _RELEASE_TIMEOUT_S
    ) -> bool:
        """Release the tier; return False if the claim stays on the cluster, where it blocks only other machines."""
        try:
            async with asyncio.timeout(timeout_s):
                await self._delete_own_claim(client, LeaderRequests(leader_of, stall_timeout_s=_RELEASE_RETRY_FOR_S))
        except (ClusterError, TimeoutError):
            return False
        finally:
            self.release_local_lock()
        return True

    def release_local_lock(self) -> None:
        self._lock.release()


async def _list_claims(client: ClusterClient, node: str, namespace: str) -> list[tuple[Entry, TierOwner | None]]:
    """Return each claim in the namespace as (key-value entry, its owner); the owner is None if it can't be parsed."""
    return [(entry, TierOwner.parse(entry.value)) for entry in await client.list_entries(node, namespace)]


async def tier_owners(client: ClusterClient, node: str, tiers: Sequence[str]) -> dict[str, TierOwner]:
    """Return the current owner of each claimed tier. Programs on other machines are assumed to be running."""
    found: dict[str, TierOwner] = {}
    for tier in tiers:
        for _, owner in await _list_claims(client, node, owner_namespace(tier)):
            if owner is not None and not owner.has_exited and (tier not in found or found[tier].is_this_program):
                found[tier] = owner
    return found
