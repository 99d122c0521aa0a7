"""A workload that holds leases (etcd leases, Consul sessions), renews them through faults, and replaces lost leases."""

import asyncio
import secrets
from itertools import count

from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.features.streams import lease_registry
from confman_tui.features.streams.calls import RETRY_DELAY_S, StreamCaller
from confman_tui.history.operation import Kind
from confman_tui.history.stream_records import FINAL
from confman_tui.systems.streams.interface import GrantedLease, LeaseState

MAX_RENEWALS_PER_S = 300
"""The limit on renewals per second. All come from one process, which needs headroom to catch up after an election."""
MIN_RENEWALS_PER_TTL = 3
"""Each lease is renewed at least this often per TTL, as by etcd's own client."""
_TARGET_RENEWALS_PER_S = 100
_RENEW_TIMEOUT_S = 1.0
"""Short, because a follower whose leader is unresponsive would keep a renewal waiting for 7 s."""
_WRITE_TIMEOUT_S = 3.0


class LeaseHolders:
    """Runs one renewal task for each lease; each task sends one request at a time."""

    def __init__(self, caller: StreamCaller, namespace: str, leases: int, ttl_s: int) -> None:
        self._caller, self._namespace, self._count, self._ttl_s = caller, namespace, leases, ttl_s
        # Frequent renewals show a revocation while the last acknowledged one still covers it.
        self._interval_s = min(max(ttl_s / 10, leases / _TARGET_RENEWALS_PER_S), ttl_s / MIN_RENEWALS_PER_TTL)
        self._run_id = secrets.randbits(61) | 1 << 61
        self._serials = count()
        self._registered_serial_limit = 0
        self._registry_lock = asyncio.Lock()
        self._renewal_tasks: list[asyncio.Task[None]] = []
        self._finishing = asyncio.Event()

    async def start(self, tasks: asyncio.TaskGroup) -> None:
        """Grant all leases, and start a renewal task for each."""
        holders = iter(range(self._count))

        async def grant_some() -> None:
            for holder in holders:
                self._renewal_tasks.append(
                    tasks.create_task(self._keep_alive(holder, await self._grant(holder, skip_queue=True)))
                )

        await asyncio.gather(*(grant_some() for _ in range(8)))

    async def finish(self) -> None:
        """Stop renewing, and wait until the final state of every lease is known."""
        self._finishing.set()
        await asyncio.gather(*self._renewal_tasks)

    async def _keep_alive(self, holder_id: int, lease: GrantedLease) -> None:
        await sleep_or_until_set(self._interval_s * holder_id / self._count, self._finishing)
        for turn in count(holder_id):
            final_flag = FINAL if self._finishing.is_set() else 0
            caller = self._caller
            renewal = await caller.attempt(turn, caller.system.renew(lease), _RENEW_TIMEOUT_S)
            ttl_s = renewal.result
            caller.record(
                renewal.to_operation(Kind.LEASE_RENEW, holder_id, key=lease.id, value=final_flag, revision=ttl_s or 0)
            )
            if ttl_s:
                if final_flag:
                    return
                await sleep_or_until_set(renewal.start + self._interval_s - caller.clock(), self._finishing)
            elif ttl_s == 0 and await self._confirm_lost(holder_id, lease, turn, final_flag):
                if final_flag:
                    return
                await sleep_or_until_set(self._interval_s, self._finishing)
                lease = await self._grant(holder_id)
            else:
                await self._back_off()

    async def _back_off(self) -> None:
        await asyncio.sleep(max(RETRY_DELAY_S, self._count / MAX_RENEWALS_PER_S))

    async def _confirm_lost(self, holder_id: int, lease: GrantedLease, member_index: int, final_flag: int) -> bool:
        """Confirm with a quorum that the lease is gone: a new leader may deny a lease that it has not loaded yet.
        ``final_flag`` is recorded with the operation: `FINAL` after the run, else 0."""
        caller = self._caller
        call = caller.system.check(lease, f"{self._namespace}/lease-{lease.id}")
        check = await caller.attempt(member_index, call, _WRITE_TIMEOUT_S)
        caller.record(
            check.to_operation(
                Kind.LEASE_CHECK, holder_id, key=lease.id, value=final_flag, revision=int(check.result or 0)
            )
        )
        return check.result not in (None, LeaseState.ALIVE)

    async def _grant(self, holder_id: int, *, skip_queue: bool = False) -> GrantedLease:
        """Retry until a new lease is granted. With ``skip_queue`` the first attempt does not wait behind renewals."""
        caller, serial, turns = self._caller, await self._reserve_lease_serial(), count(holder_id)
        while True:
            call = caller.system.grant(self._run_id, serial, self._ttl_s)
            if skip_queue:  # queueing behind the renewals of all earlier leases would make the start quadratic
                grant, skip_queue = await caller.attempt_now(caller.member(next(turns)), call, _WRITE_TIMEOUT_S), False
            else:
                grant = await caller.attempt(next(turns), call, _WRITE_TIMEOUT_S)
            if (lease := grant.result) is not None:
                caller.record(grant.to_operation(Kind.LEASE_GRANT, holder_id, key=lease.id, revision=lease.ttl_s))
                return lease
            await self._back_off()

    async def _reserve_lease_serial(self) -> int:
        """Return the next lease's serial number, once a range that includes it is stored on the cluster for cleanup."""
        caller, serial, turns = self._caller, next(self._serials), count()
        async with self._registry_lock:
            while serial >= self._registered_serial_limit:
                serials = self._registered_serial_limit + self._count
                if serials > lease_registry.MAX_LEASES_PER_RUN:
                    raise ClusterError(f"{serial:,} leases were lost")
                try:
                    node = caller.member(next(turns))
                    await lease_registry.register(caller.client, node, self._namespace, self._run_id, serials)
                    self._registered_serial_limit = serials
                except ClusterError as error:
                    caller.last_error = str(error)
                    await asyncio.sleep(RETRY_DELAY_S)
        return serial
