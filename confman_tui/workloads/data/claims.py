"""Who has claimed a tier, and whether that program still runs. A claim is alive while it is renewed. Only a program
that shares the owner's process table can tell sooner: containers may share a host name, but have their own pids."""

import asyncio
import getpass
import json
import os
import re
import socket
from collections.abc import Callable, Collection, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from functools import cache
from hashlib import blake2b
from pathlib import Path
from typing import Final

import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.core.machine.processes import identity_of, started_at
from confman_tui.core.nesting import parse_json
from confman_tui.core.text.untrusted import printable_line
from confman_tui.core.tiers import owner_namespace
from confman_tui.systems.interface import Entry

RENEW_EVERY_S = 5.0
EXPIRY_S = 20.0
"""A claim has expired once it was watched for this long without a change. No clocks of two machines are compared."""
_WATCH_EVERY_S = 0.5
_START_TIME_TOLERANCE_S: Final = 2.0
"""Process start times that differ by less are equal: their resolution is 10 ms, and the wall clock may be adjusted."""
_SHORT_CLAIM: Final = re.compile(r"(@[0-9a-f]{5})[0-9a-f]{2}")
"""A claim in a store with small values: a hash of its owner, and the last digits of the count of renewals."""
_MANY_RENEWALS: Final = 10**9


@cache
def _init_started_at() -> float | None:
    """Read only once, since it moves when the wall clock is set."""
    return started_at(1)


@cache
def _first_host_name() -> str:
    """Read only once, since a Mac's name changes with its network, and our own claims must stay ours."""
    return socket.gethostname()


def _process_table() -> str:
    """Return a name that only programs share which see the same processes under the same pids."""
    try:
        boot = Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
        return f"{boot} {Path('/proc/self/ns/pid').readlink()} {os.getuid()}"
    except OSError:
        return f"started {_init_started_at()} {os.getuid()}"  # without /proc there are no pid namespaces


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
    process_table: str = ""
    """Says who sees the owner under its pid. A claim without it is not renewed, and so never expires."""
    identity: str = ""
    """Shows that it is the same process although the wall clock was set. Empty if not recorded."""

    @classmethod
    def this_program(cls) -> TierOwner:
        try:
            user = getpass.getuser()
        except OSError, KeyError, ImportError:
            user = str(os.getuid())
        since = datetime.now().astimezone().isoformat(timespec="seconds")
        pid = os.getpid()
        return cls(user, _first_host_name(), pid, started_at(pid) or 0.0, since, _process_table(), identity_of(pid))

    @classmethod
    def parse(cls, text: str) -> TierOwner | None:
        if short := _SHORT_CLAIM.fullmatch(text):
            return cls("", "", 0, 0.0, "", short[1])
        try:
            return msgspec.convert(parse_json(text), cls)  # msgspec's parser refuses a name that is not UTF-8
        except msgspec.ValidationError, ValueError:
            return None

    def fitted_to(self, max_value_bytes: int) -> TierOwner:
        """Return the owner as a store with this limit can hold it: whole, or anonymous."""
        return self if len(self.claim_text(_MANY_RENEWALS)) <= max_value_bytes else self._anonymous()

    def _anonymous(self) -> TierOwner:
        digest = blake2b(repr((self.host, self.process_table, self.pid)).encode()).hexdigest()
        return TierOwner("", "", 0, 0.0, "", f"@{digest[:5]}")

    @property
    def is_anonymous(self) -> bool:
        """Whether only a hash of the program is known, in ``process_table``. It counts as on another machine."""
        return self.process_table.startswith("@")

    def claim_text(self, renewals: int = 0) -> str:
        if self.is_anonymous:
            return f"{self.process_table}{renewals % 256:02x}"
        return json.dumps({**asdict(self), "renewals": renewals} if renewals else asdict(self))

    @property
    def on_this_machine(self) -> bool:
        """Whether the owner's pid means the same process here."""
        has_our_name = self.host in (_first_host_name(), socket.gethostname())
        return has_our_name and self.process_table in ("", _process_table())

    @property
    def may_expire(self) -> bool:
        """Whether only its renewals tell that the program runs."""
        return bool(self.process_table) and not (self.on_this_machine or self.is_this_program)

    @property
    def is_this_program(self) -> bool:
        if self.is_anonymous:
            return self == TierOwner.this_program()._anonymous()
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
        if self.identity and self.identity == identity_of(self.pid):
            return False
        return abs(started - self.started) > _START_TIME_TOLERANCE_S

    def is_newer_than(self, other: TierOwner) -> bool:
        """Return whether this is another claim, made no earlier. An older one can come back with a restore."""
        if self.is_anonymous or other.is_anonymous:
            return self != other  # its renewals decide
        try:
            return self != other and datetime.fromisoformat(self.since) >= datetime.fromisoformat(other.since)
        except ValueError, TypeError:
            return False

    def __str__(self) -> str:
        if self.is_anonymous:
            return "an unidentified program"
        return printable_line(f"{self.user}@{self.host}, pid {self.pid}, since {self.since}")


Claim = tuple[Entry, TierOwner | None]


async def list_claims(client: ClusterClient, node: str, tier: str) -> list[Claim]:
    """Return the entries of the tier's claims and renewals, each with its owner; None if it can't be parsed."""
    return [(entry, TierOwner.parse(entry.value)) for entry in await client.list_entries(node, owner_namespace(tier))]


async def tier_owners(
    client: ClusterClient, node: str, tiers: Sequence[str], expired: Collection[TierOwner] = ()
) -> dict[str, TierOwner]:
    """Return the owner of each claimed tier. One that can't be seen counts as running unless ``expired``."""
    found: dict[str, TierOwner] = {}
    for tier in tiers:
        for _, owner in await list_claims(client, node, tier):
            if owner is None or owner.has_exited or owner in expired:
                continue
            if tier not in found or found[tier].is_this_program:
                found[tier] = owner
    return found


async def expired_owners(
    client: ClusterClient, requests: LeaderRequests, tiers: Sequence[str], say: Callable[[str], None] = lambda _: None
) -> set[TierOwner]:
    """Watch the claims that may expire until each is renewed or `EXPIRY_S` have passed; return the owners of the rest.
    Time in which the cluster does not respond is not counted, because nobody can renew then."""

    async def entries() -> set[tuple[TierOwner, str]]:
        async def read(leader: str) -> list[Claim]:
            return [claim for tier in tiers for claim in await list_claims(client, leader, tier)]

        return {(owner, one.value) for one, owner in await requests.run_on_leader(read) if owner and owner.may_expire}

    first = await entries()
    silent = {owner for owner, _ in first}
    for owner in silent:
        say(f"waiting up to {EXPIRY_S:g} s to see whether {owner} still renews its claim")
    for _ in range(round(EXPIRY_S / _WATCH_EVERY_S)):
        if not silent:
            break
        await asyncio.sleep(_WATCH_EVERY_S)
        silent -= {owner for owner, _ in await entries() ^ first}
    return silent
