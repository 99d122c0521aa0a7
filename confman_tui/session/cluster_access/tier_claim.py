"""This program's claim on a tier, which keeps other benchmarks away from the same keys."""

from collections.abc import Callable

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.key_by_key import KeyByKeyClient
from confman_tui.core import paths
from confman_tui.core.clock import Clock
from confman_tui.core.errors import UsageError
from confman_tui.session.events import Level, NoticeGiven, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings
from confman_tui.settings.workload import OperationKind
from confman_tui.storage.files.output_folder import os_error_text
from confman_tui.workloads.data.lease import ClaimRemoval, TierLease
from confman_tui.workloads.data.round_trip import check_round_trip


class TierClaim:
    """Holds the lease of at most one tier, and tells the user if it disappears. Nothing is written without it."""

    def __init__(
        self,
        client: ClusterClient,
        monitor: Monitor,
        emit: Sink,
        clock: Clock,
        last_absent_at: Callable[[], float | None],
    ) -> None:
        self.is_read_back_due: Callable[[], bool] = bool
        """Returns whether a restart's read-back is still to decide what became of the claim and the keys."""
        self._client = client
        self._monitor = monitor
        self._leader = monitor.write_endpoint
        self._emit = emit
        self._clock = clock
        self._last_absent_at = last_absent_at
        self._tier = ""
        self._lease: TierLease | None = None

    @property
    def is_held(self) -> bool:
        return self._lease is not None

    @property
    def lease(self) -> TierLease:
        assert self._lease is not None, "the tier is not claimed"
        return self._lease

    def _notice(self, text: str, level: Level = Level.INFO) -> None:
        self._emit(NoticeGiven(level, text, self._clock()))

    async def acquire_first(self, tier: str, settings: Settings) -> None:
        """Reserve and hold a tier. These are the first writes, so a plug-in is checked, which may raise UsageError."""
        if isinstance(self._client, KeyByKeyClient):
            await check_round_trip(self._client, self._leader, _unused_operations(settings))
        self.hold(tier, await self.acquire_lease(tier))

    async def acquire_lease(self, tier: str) -> TierLease:
        """Reserve a tier for `hold`. Raises ClusterError, naming the owner, if it is taken."""
        folder = paths.writable_folder_or_fallback(paths.runtime_dir())
        try:
            lease = await TierLease.acquire(
                self._client, self._leader, self._monitor.nodes, tier, folder, self._notice, self._clock
            )
        except OSError as error:
            raise UsageError(f"the folder {folder} can't hold a lock: {os_error_text(error)}") from error
        lease.on_removal = self._report_removal
        lease.is_read_back_due = self.is_read_back_due
        return lease

    def hold(self, tier: str, lease: TierLease) -> None:
        self._tier = tier
        self._lease = lease

    def _report_removal(self, removal: ClaimRemoval) -> None:
        claim = f"our claim on tier {self._tier}"
        if removal.is_explained:
            self._notice(f"{claim} is gone from the cluster: its keys may be too", Level.WARNING)
        elif (self._last_absent_at() or 0.0) >= removal.last_seen_at:
            self._notice(f"{claim} is missing since all nodes were away", Level.WARNING)
        else:
            self._notice(f"a read did not find {claim}: the read was stale, or keys are gone", Level.WARNING)

    def note_found(self, removal: ClaimRemoval) -> None:
        """Forget a removal that the read-back has disproved."""
        if self._lease is not None:
            self._lease.removals.remove(removal)
            self._notice(f"our claim on tier {self._tier} is there: the read that missed it was stale")

    async def removals_since(self, since: float) -> list[ClaimRemoval]:
        """Return the removals of the tier's claim that were noticed since then; renewals notice them within seconds."""
        if self._lease is None:
            return []
        return await self._lease.removals_since(since)

    def rest(self) -> None:
        if self._lease is not None:
            self._lease.rest()

    async def resume(self, *, waits: bool) -> bool:
        """See `TierLease.resume`. ``waits``: whether to see if another program's claim expires."""
        if self._lease is None or not await self._lease.resume(self._notice if waits else None):
            return False
        self._notice(f"our claim on tier {self._tier} went while nothing ran, and its keys may have too", Level.WARNING)
        return True

    async def require_not_taken(self) -> None:
        if self._lease is not None:
            await self._lease.require_not_taken()

    async def release(self) -> None:
        lease = self._lease
        self._lease = None
        if lease is not None:
            await lease.release()

    async def release_in_cleanup(self) -> None:
        """Release the tier within the cleanup's own time limits, and say so if the claim stays."""
        lease = self._lease
        self._lease = None
        if lease is not None and not await lease.release(timeout_s=None):
            text = f"our claim stays on the cluster, under {lease.namespace}; `confman-tui clean` removes it"
            self._notice(text, Level.WARNING)

    def close(self) -> None:
        """Release the local lock that reserves the tier on this machine; the reservation on the cluster stays."""
        lease = self._lease
        self._lease = None
        if lease is not None:
            lease.release_local_lock()


def _unused_operations(settings: Settings) -> set[OperationKind]:
    """Return what a trial's workload file leaves out: it may be skipped because the store is known to fail it."""
    if not settings.as_trial or settings.workload is None or settings.demo_data is not None:
        return set()
    for scenario in settings.custom_scenarios:
        if settings.scenario_names == (scenario.name,):
            return set(OperationKind) - set(scenario.workload.mix)
    return set()
