"""The benchmark's data on the cluster: reserves a tier (a named data set size), seeds, resets and removes it."""

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.key_by_key import KeyByKeyClient
from confman_tui.clients.leader_requests import ProgressCallback, StoppedError, unless_stopped
from confman_tui.core.clock import Clock
from confman_tui.core.errors import EXIT_SAVE_FAILED, ClusterError, ResultsError
from confman_tui.core.tiers import PROBE_NAMESPACE, SHARED_NAMESPACES, TIERS, namespaces_of, workload_namespaces
from confman_tui.history.operation import Operation
from confman_tui.session.cluster_access.audit_trail import AuditTrail
from confman_tui.session.cluster_access.permanent_space import PermanentSpace
from confman_tui.session.cluster_access.quota import StorageQuota
from confman_tui.session.cluster_access.tier_claim import TierClaim
from confman_tui.session.events import Level, NoticeGiven, Phase, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.progress_reporter import ProgressReporter
from confman_tui.session.stops import Stops
from confman_tui.settings import Settings
from confman_tui.settings.workload import MIN_UNIQUE_VALUE_BYTES, OperationKind, Workload
from confman_tui.storage.files.output_folder import os_error_text
from confman_tui.storage.files.published import publishing
from confman_tui.workloads.data import key_registry, removal, seeding
from confman_tui.workloads.data.known_keys import MAX_KEYS, LatestWrites, as_seed, tier_seeds
from confman_tui.workloads.data.lease import RELEASE_TIMEOUT_AFTER_STOP_S, LeaseHeldError
from confman_tui.workloads.data.space import check_value_size
from confman_tui.workloads.keyspace import KeySpace
from confman_tui.workloads.probe import key_prefix


class Dataset:
    """The data of one tier on one cluster. "After a stop" below means that the current activity must end."""

    def __init__(
        self,
        settings: Settings,
        client: ClusterClient,
        monitor: Monitor,
        emit: Sink,
        stops: Stops,
        clock: Clock,
        *,
        last_absent_at: Callable[[], float | None],
        audit_trail: AuditTrail,
        is_users_cluster: bool,
    ) -> None:
        """``last_absent_at`` returns when all nodes were last away without a fault of ours."""
        self.settings = settings
        self.tier = TIERS[settings.tier]
        self.keys: tuple[tuple[str, str], ...] = ()
        """The seeded (namespace, key) pairs, and those added by `seed_extra_keys`."""
        self.seeded_value_bytes = 0
        self.seeded_at = 0.0
        self._keys_before_fill: tuple[tuple[str, str], ...] = ()
        self._seeding_ended_at: float | None = None
        self.maybe_overwritten = False
        """Whether a locustfile has written since seeding, and so may have changed seeded values."""
        self.has_lost_seeds = False
        """Whether a run has reported seeded keys as lost, which have not been written again since."""
        self.has_keys_of_runs = False
        """Whether the tier may have more than its seeded keys, from runs of this session or of an earlier one."""
        self.seeds_checked_until = 0.0
        """Damage to the seeded keys after this time has not been looked for."""
        self.run_writes = LatestWrites(key_by_key=client.key_by_key)
        self.written_until = 0.0
        """When the seeded keys were last written, by seeding or by a reset."""
        self.dirty = False
        """Whether the cluster may have any of this program's data."""
        self._client = client
        self._monitor = monitor
        self._leader = monitor.write_endpoint
        self._emit = emit
        self._stop = stops.activity
        self._program_exiting = stops.exiting
        self._clock = clock
        self._key_space: KeySpace | None = None
        self.claim = TierClaim(client, monitor, emit, clock, last_absent_at)
        self.quota = StorageQuota(client, monitor, self.notice, settings)
        self._audit_trail = audit_trail
        self.permanent_space = PermanentSpace(
            client.system.facts, self.notice, lambda: bool(audit_trail.is_on), matters=is_users_cluster
        )
        self.registry_files: tuple[str, ...] = ()
        """The path of the JSON file that lists the seeded keys; empty until it is written."""
        self._before_removing: Callable[[], Awaitable[None]] | None = None
        self._has_announced_lag = False
        if isinstance(client, KeyByKeyClient):
            client.max_read_lag_s = settings.wait_s
            client.on_lagging_read = self._announce_lag

    def defer_to_checks(
        self, before_removing: Callable[[], Awaitable[None]], is_read_back_due: Callable[[], bool]
    ) -> None:
        """Await ``before_removing`` before the keys of runs are removed, and leave a missing claim to the read-back."""
        self._before_removing = before_removing
        self.claim.is_read_back_due = is_read_back_due

    @property
    def seeded(self) -> bool:
        """Whether all of the tier's keys exist. They may not if the claim has been missed since they were written."""
        since = self._seeding_ended_at
        removals = self.claim.lease.removals if self.claim.is_held else []
        return since is not None and all(removal.missed_at <= since for removal in removals)

    @seeded.setter
    def seeded(self, is_seeded: bool) -> None:
        self._seeding_ended_at = self._clock() if is_seeded else None

    @property
    def namespaces(self) -> tuple[str, ...]:
        return namespaces_of(self.tier)

    def notice(self, text: str, level: Level = Level.INFO) -> None:
        self._emit(NoticeGiven(level, text, self._clock()))

    def _announce_lag(self) -> None:
        if not self._has_announced_lag:
            self._has_announced_lag = True
            self.notice(f"waiting up to {self.settings.wait_s:g} s until the leader's reads show an acknowledged write")

    @property
    def default_value_bytes(self) -> int:
        """The size of the tier's seeded values in bytes, unless a series of runs asks for another size."""
        return self.tier.value_bytes or self.settings.payload_bytes

    async def count_keys(self, node: str, workload: Workload | None = None) -> int:
        """Count, through ``node``, the keys in the namespaces that a workload uses; by default in the tier's."""
        own = self._key_space.namespaces if workload is not None and self._key_space is not None else ()
        uses_tier = not own or (workload is not None and OperationKind.PUT in workload.mix)
        return await self._client.count_entries(node, (*own, *(self.namespaces if uses_tier else ())))

    async def claim_tier(self) -> None:
        await self.claim.acquire_first(self.tier.name, self.settings)
        self.dirty = True

    async def resume_claim(self, *, waits: bool) -> None:
        """Renew a claim that has rested, or claim the tier again. Raises LeaseHeldError, and gives the tier up, if
        another program has it now. ``waits``: whether to see if that program's claim expires."""
        try:
            if await self.claim.resume(waits=waits):
                self.note_missing_keys(was_emptied=False)
        except LeaseHeldError:
            await self.claim.release()
            self.give_up_tier()
            self.has_keys_of_runs = True
            await self._monitor.observer.stop_probe()
            raise

    def known_keys(self) -> list[Operation]:
        """Return the claim, a sample of the seeded keys and the latest keys of runs, each as a `Kind.SEED`."""
        known = [as_seed(write) for write in (self.claim.lease.claim_write,) if write is not None]
        if self.seeded:
            known += tier_seeds(self.keys, self.seeded_value_bytes, MAX_KEYS, self.seeded_at)
            known += self.run_writes.as_seeds()
        return known

    def note_seeds_checked(self, until: float, *, has_lost_some: bool = False) -> None:
        self.seeds_checked_until = until
        self.has_lost_seeds = has_lost_some

    async def emptied_namespaces(self, node: str) -> list[str]:
        """Return the namespaces of seeded keys in which ``node`` has no key at all. Raises ClusterError."""
        emptied = []
        for namespace, key in dict(self.keys).items():
            is_missing = await self._client.get_entry(node, namespace, key) is None
            if is_missing and not await self._client.count_entries(node, (namespace,)):
                emptied.append(namespace)
        return emptied

    def note_writing_run(self) -> None:
        self.has_keys_of_runs = True

    def note_missing_keys(self, *, was_emptied: bool) -> None:
        """Record that some keys or all are gone, so that the next run seeds again."""
        self.seeded = False
        self.run_writes.clear()
        self.has_keys_of_runs = not was_emptied
        if not was_emptied:
            return
        self.maybe_overwritten = False
        self._key_space = None
        self._monitor.health.tracker.record_hashes({})
        if isinstance(self._client, KeyByKeyClient):
            self._client.forget_written_keys((*self.namespaces, *workload_namespaces(self.tier.name)))

    def give_up_tier(self) -> None:
        """Leave the tier to the program that has claimed it meanwhile: none of its keys are ours to change."""
        self.claim.close()
        self.seeded = False
        self.dirty = False
        self.run_writes.clear()

    async def removal_text(self, namespaces: Sequence[str]) -> str:
        """Say from which members these namespaces were removed, apart from those in which other benchmarks write."""
        return await removal.removal_text(self._client, self._monitor.view, set(namespaces) - set(SHARED_NAMESPACES))

    async def seed(self, payload_bytes: int | None = None) -> None:
        """Write and list the tier's keys; a stop leaves the tier unseeded. Raises UsageError if they would not fit."""
        await self.claim.require_not_taken()
        size = payload_bytes or self.default_value_bytes
        await self.quota.check_seeding("seeding", self.tier.key_count, size)
        await check_value_size(self._client, self._leader(), size)
        self.dirty = True
        self.permanent_space.add_seeded(self.tier.key_count, {size: 1.0})
        self._keys_before_fill = ()
        self.run_writes.clear()
        self.seeded_value_bytes = size
        self.seeded_at = self._clock()
        progress = ProgressReporter(Phase.SEEDING, self._emit, self._clock)
        self.keys = await seeding.seed(self._client, self._leader, self.tier, size, progress, self._stop)
        self.written_until = self._clock()
        self.has_lost_seeds = False
        self.seeded = not self._stop.is_set()
        if self.seeded:
            self._write_seeded_key_list()

    def _write_seeded_key_list(self) -> None:
        path = self.settings.output_dir / f"{self.tier.name}-key-registry.json"
        try:
            with publishing(path.parent, [path], partial(self.notice, level=Level.WARNING)):
                key_registry.write_registry(path, self._keys_before_fill or self.keys)
            self.registry_files = (str(path),)
        except (OSError, ResultsError) as error:
            text = f"{path} can't be written: {os_error_text(error)}" if isinstance(error, OSError) else str(error)
            self._emit(NoticeGiven(Level.ERROR, text, self._clock(), EXIT_SAVE_FAILED))

    def restore_seeded_key_list(self) -> None:
        """Write the file of the seeded keys again if somebody has removed it, as with the whole output folder."""
        if any(not Path(file).exists() for file in self.registry_files):
            self._write_seeded_key_list()

    async def reset(self, stop: asyncio.Event | None = None) -> None:
        """Restore the state after `seed`, or after `seed_extra_keys`, by removing what scenarios have written."""
        stop = stop or self._stop
        await self.quota.check_seeding("restoring the seeded keys", len(self.keys), self.seeded_value_bytes)
        await self._prepare_removal()
        count_changes = partial(self._count_changes, self.run_writes.value_bytes)
        self.run_writes.clear()
        try:
            await self.remove_workload_keys(stop)
            progress = ProgressReporter(Phase.CLEANING, self._emit, self._clock)
            size = self.seeded_value_bytes
            await seeding.reset_to_seeded(
                self._client, self._leader, self.namespaces, self.keys, size, progress, stop, count_changes
            )
            self.written_until = self._clock()
            self.has_lost_seeds = False
            await self.remove_spent_probe_keys()
            self.has_keys_of_runs = stop.is_set()
        except ClusterError:
            self.seeded = False  # some seeded entries may be missing: the next run seeds again
            if not stop.is_set():
                raise

    async def remove_keys_of_runs(self) -> None:
        """Delete what runs have written, key by key. Slower than `reset`, but no seeded key is written again."""
        await self._prepare_removal()
        count_deleted = partial(self._count_changes, self.run_writes.value_bytes, written=0, deleted=1)
        self.run_writes.clear()
        seeded = {key for _, key in self.keys}
        for namespace in self.namespaces:
            await removal.remove_keys(
                self._client, self._leader, namespace, lambda key: key not in seeded, self._stop, count_deleted
            )
        self.has_keys_of_runs = self._stop.is_set()

    def _count_changes(self, run_value_bytes: int, written: int, deleted: int) -> None:
        """Count the space for seeded keys that were ``written`` again, and for keys of runs that were ``deleted``."""
        self.permanent_space.add_repeated(written, self.seeded_value_bytes)
        self.permanent_space.add_repeated(deleted, run_value_bytes)

    async def reseed(self, payload_bytes: int) -> None:
        """Remove all data and seed values of this size. Cheaper than `reset` for large values, as nothing is read."""
        await self._remove_seeded_and_workload_data(self.namespaces, self._stop)
        await self.remove_spent_probe_keys()
        if not self._stop.is_set():
            await self.seed(payload_bytes)

    async def seed_extra_keys(self, count: int) -> None:
        """Write ``count`` additional keys, which are then read like the seeded ones; fewer after a stop."""
        await self.quota.check_seeding("seeding", count, self.seeded_value_bytes)
        self._keys_before_fill = self._keys_before_fill or self.keys
        self.permanent_space.add_seeded(count, {self.seeded_value_bytes: 1.0})
        progress = ProgressReporter(Phase.SEEDING, self._emit, self._clock)
        more = await seeding.seed_more_keys(
            self._client, self._leader, self.namespaces, count, self.seeded_value_bytes, progress, self._stop
        )
        self.keys = (*self.keys, *more)
        self.written_until = self._clock()

    async def seed_warmup_keys(self, count: int) -> tuple[tuple[str, str], ...]:
        """Create keys for one run's warm-up to overwrite; fewer after a stop. They go with the run's other writes."""
        return await seeding.seed_more_keys(
            self._client, self._leader, self.namespaces, count, MIN_UNIQUE_VALUE_BYTES, lambda *_: None, self._stop
        )

    async def remove_extra_keys(self) -> None:
        """Remove the keys written by `seed_extra_keys`, even after a stop."""
        if self._keys_before_fill:
            self.keys = self._keys_before_fill
            self._keys_before_fill = ()
            await self.reset(self._program_exiting)

    async def seed_workload_keys(self, workload: Workload, payload_bytes: int, *, is_quiet: bool = False) -> KeySpace:
        """Create a workload's own keys for one run; fewer after a stop. Raises UsageError if they would not fit."""
        await self.quota.check_seeding("seeding", workload.seeded_key_count, workload.mean_value_bytes(payload_bytes))
        listed = min(workload.list_size, workload.keys) if OperationKind.LIST in workload.mix else 0
        keys = KeySpace(workload_namespaces(self.tier.name), secrets.token_hex(3), workload.keys, listed)
        self._key_space = keys
        self.dirty = True
        if listed:  # what a killed run left there would be listed, too
            await removal.remove_namespaces(
                self._client, self._leader, keys.namespaces, lambda done, total: None, self._stop
            )
        if workload.seeded_key_count:
            sizes = workload.size_weights(payload_bytes)
            progress = self._progress(Phase.SEEDING, is_quiet)
            self.permanent_space.add_seeded(workload.seeded_key_count, sizes)
            await seeding.seed_key_space(self._client, self._leader, keys, sizes, progress, self._stop)
        return keys

    async def remove_workload_keys(self, stop: asyncio.Event | None = None, *, is_quiet: bool = False) -> None:
        keys = self._key_space
        stop = stop or self._stop
        if keys is None:
            return
        await self._prepare_removal()
        await self.remove_namespaces(keys.namespaces, stop, is_quiet=is_quiet)
        canary = key_prefix(keys.token)
        await removal.remove_keys(self._client, self._leader, PROBE_NAMESPACE, lambda key: key.startswith(canary), stop)
        if not stop.is_set():
            self._key_space = None

    async def remove_spent_probe_keys(self) -> None:
        """Remove the keys that this program wrote to probe the cluster's write availability, and no longer uses."""
        # Only these, because programs on other tiers share the namespace, and the probe still writes there.
        await removal.remove_keys(
            self._client, self._leader, PROBE_NAMESPACE, self._monitor.observer.is_retired_probe_key, self._stop
        )

    async def change_tier(self, name: str) -> None:
        """Reserve the named tier and remove the current tier's data. After a stop, the current tier stays reserved but
        unseeded. Raises ClusterError, changing nothing, if the new tier is in use or writes fail."""
        if not self.claim.is_held:
            self.settings = replace(self.settings, tier=name)
            self.tier = TIERS[name]
        elif name != self.tier.name:
            # Before anything is removed, so that a refused claim changes nothing.
            try:
                other = await unless_stopped(self.claim.acquire_lease(name), self._stop)
            except StoppedError:
                return
            try:
                await self._remove_seeded_and_workload_data(self.namespaces, self._stop)
                await self.remove_spent_probe_keys()
                if self._stop.is_set():
                    await other.release(timeout_s=RELEASE_TIMEOUT_AFTER_STOP_S)
                    return
                await self.claim.release()
            except BaseException:
                await asyncio.shield(other.release())
                raise
            self.claim.hold(name, other)
            self.settings = replace(self.settings, tier=name)
            self.tier = TIERS[name]
            self.keys = ()
            self.registry_files = ()

    async def _remove_seeded_and_workload_data(self, namespaces: tuple[str, ...], stop: asyncio.Event) -> None:
        await self._prepare_removal()
        self.run_writes.clear()
        self.seeded = self.maybe_overwritten = False
        await self.remove_namespaces(namespaces, stop)
        await self.remove_workload_keys(stop)

    async def remove_namespaces(
        self, namespaces: Sequence[str], stop: asyncio.Event, *, is_quiet: bool = False
    ) -> None:
        progress = self._progress(Phase.CLEANING, is_quiet)
        await removal.remove_namespaces(self._client, self._leader, namespaces, progress, stop)

    def _progress(self, phase: Phase, is_quiet: bool) -> ProgressCallback:
        return (lambda done, total: None) if is_quiet else ProgressReporter(phase, self._emit, self._clock)

    async def _prepare_removal(self) -> None:
        await self.claim.require_not_taken()
        if self._before_removing is not None:
            await self._before_removing()

    async def clean(self) -> None:
        """Remove all of this program's data: the tier's keys, the write probe's keys, and the tier's reservation."""
        namespaces = (*self.namespaces, *SHARED_NAMESPACES, *self._audit_trail.undeleted_namespaces)
        try:
            await self._remove_seeded_and_workload_data(namespaces, asyncio.Event())
        except LeaseHeldError:
            self.notice(f"nothing is removed, because another program uses tier {self.tier.name} now", Level.WARNING)
            await self.claim.release()
            self.dirty = False
            return
        await self.claim.release_in_cleanup()
        self.dirty = False
        if note := self._client.system.facts.after_cleaning:
            removed = await self.removal_text((*self.namespaces, *workload_namespaces(self.tier.name)))
            self.notice(f"the benchmark's keys are {removed}; {note}")
        self.permanent_space.report_what_stays()
