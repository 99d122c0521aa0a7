"""The benchmark's data on the cluster: reserves a tier (a named data set size), seeds, resets and removes it."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from pathlib import Path

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.key_by_key import KeyByKeyClient
from confman_tui.clients.leader_requests import LeaderRequests, StoppedError, unless_stopped
from confman_tui.core import paths
from confman_tui.core.clock import Clock
from confman_tui.core.errors import EXIT_SAVE_FAILED, ClusterError, UsageError
from confman_tui.history.operation import Operation
from confman_tui.session.cluster_access.permanent_space import PermanentSpace
from confman_tui.session.cluster_access.survey import mark_live_claims, survey_data
from confman_tui.session.events import LeftoversFound, Level, NoticeGiven, Phase, ProgressMade, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings
from confman_tui.settings.tiers import (
    PROBE_NAMESPACE,
    SHARED_NAMESPACES,
    TIERS,
    namespaces_of,
    workload_namespaces,
)
from confman_tui.settings.workload import MIN_UNIQUE_VALUE_BYTES, OperationKind, Workload
from confman_tui.storage.files.output_folder import os_error_text
from confman_tui.workloads.data import key_registry, removal, seeding
from confman_tui.workloads.data.known_keys import MAX_KEYS, LatestWrites, as_seed, tier_seeds
from confman_tui.workloads.data.lease import RELEASE_TIMEOUT_AFTER_STOP_S, ClaimRemoval, LeaseHeldError, TierLease
from confman_tui.workloads.data.removal import DataInventory
from confman_tui.workloads.data.round_trip import check_round_trip
from confman_tui.workloads.data.space import QuotaSpace, check_value_size
from confman_tui.workloads.keyspace import KeySpace
from confman_tui.workloads.probe import key_prefix

PROGRESS_EVERY_S = 0.1
MIN_ELAPSED_FOR_ESTIMATE_S = 0.5
"""The remaining time is estimated only after this long, because the first write is slower than the others."""


class ProgressReporter:
    """Turns counts into `ProgressMade` events with a rate and the time left."""

    def __init__(self, activity: Phase, emit: Sink, clock: Clock) -> None:
        self._clock = clock
        self._activity = activity
        self._emit = emit
        self._began = self._emitted_at = clock()
        self._initial_done_count: int | None = None
        self._emitted_counts: tuple[int, int] | None = None

    def __call__(self, done: int, total: int) -> None:
        at = self._clock()
        if self._initial_done_count is None:
            self._initial_done_count = done
        has_just_finished = done >= total and self._emitted_counts != (done, total)
        if not has_just_finished and at - self._emitted_at < PROGRESS_EVERY_S:
            return
        self._emitted_counts = (done, total)
        self._emitted_at = at
        elapsed = at - self._began
        rate = (done - self._initial_done_count) / elapsed if elapsed > 0 else 0.0
        left = (total - done) / rate if rate > 0 and elapsed >= MIN_ELAPSED_FOR_ESTIMATE_S else None
        self._emit(ProgressMade(self._activity, done, total, rate, left))


class Dataset:
    """The data of one tier on one cluster. "After a stop" below means that the ``stop`` event has been set."""

    def __init__(
        self,
        settings: Settings,
        client: ClusterClient,
        monitor: Monitor,
        emit: Sink,
        stop: asyncio.Event,
        clock: Clock,
        exiting: asyncio.Event | None = None,
    ) -> None:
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
        self.has_keys_of_runs = False
        """Whether the tier may have more than its seeded keys, from runs of this session or of an earlier one."""
        self.seeds_checked_until = 0.0
        """Damage to the seeded keys after this time has not been looked for."""
        self.run_writes = LatestWrites(key_by_key=client.key_by_key)
        self.is_read_back_due: Callable[[], bool] = bool
        """Returns whether a restart's read-back is still to decide what became of the claim and the keys."""
        self.last_absent_at: Callable[[], float | None] = lambda: None
        """Returns when all nodes were last away without a fault of ours."""
        self.written_until = 0.0
        """When the seeded keys were last written, by seeding or by a reset."""
        self.dirty = False
        """Whether the cluster may have any of this program's data."""
        self._client = client
        self._monitor = monitor
        self._emit = emit
        self._stop = stop
        self._program_exiting = exiting or asyncio.Event()
        """Set when the program ends: work that may continue after a stop is then stopped, too."""
        self._clock = clock
        self._lease: TierLease | None = None
        self._key_space: KeySpace | None = None
        self._leftover_namespaces: tuple[str, ...] = ()
        self._last_known_quota = QuotaSpace()
        self._members_with_unknown_quota: list[str] = []
        self.permanent_space = PermanentSpace(client.system.facts, self._notice)
        self.registry_files: tuple[str, ...] = ()
        """The path of the JSON file that lists the seeded keys; empty until it is written."""
        self.before_removing: Callable[[], Awaitable[None]] | None = None
        """A hook that is called before the keys written by runs are removed."""
        self._has_announced_lag = False
        if isinstance(client, KeyByKeyClient):
            client.max_read_lag_s = settings.wait_s
            client.on_lagging_read = self._announce_lag

    @property
    def seeded(self) -> bool:
        """Whether all of the tier's keys exist. They may not if the claim has been missed since they were written."""
        since = self._seeding_ended_at
        removals = self._lease.removals if self._lease is not None else []
        return since is not None and all(removal.missed_at <= since for removal in removals)

    @seeded.setter
    def seeded(self, is_seeded: bool) -> None:
        self._seeding_ended_at = self._clock() if is_seeded else None

    @property
    def namespaces(self) -> tuple[str, ...]:
        return namespaces_of(self.tier)

    def _notice(self, text: str, level: Level = Level.INFO) -> None:
        self._emit(NoticeGiven(level, text, self._clock()))

    def _announce_lag(self) -> None:
        if not self._has_announced_lag:
            self._has_announced_lag = True
            self._notice(
                f"waiting up to {self.settings.wait_s:g} s until the leader's reads show an acknowledged write"
            )

    def _leader(self) -> str | None:
        return self._monitor.view.write_endpoint

    @property
    def default_value_bytes(self) -> int:
        """The size of the tier's seeded values in bytes, unless a series of runs asks for another size."""
        return self.tier.value_bytes or self.settings.payload_bytes

    async def fetch_free_quota(self) -> QuotaSpace:
        found = await QuotaSpace.query(self._client, self._monitor.view.responding)
        if found.quota_assumed and not self._last_known_quota.quota_assumed:
            outcome = "it is not checked" if found.free_bytes is None else "etcd's default of 2 GB is assumed"
            self._notice(f"the nodes don't tell their quota: {outcome}", Level.WARNING)
        elif not found.quota_assumed and self._client.system.metrics.space is not None:
            self._warn_of_unknown_quota(found)
        if found == QuotaSpace():
            return self.estimated_free_quota
        self._last_known_quota = found
        return found

    def _warn_of_unknown_quota(self, quota: QuotaSpace) -> None:
        """Warn of members with an unknown quota, because a single full member stops the whole cluster's writes."""
        unread = [
            one.name for one in self._monitor.view.membership.members if one.endpoint not in quota.reporting_endpoints
        ]
        if unread and unread != self._members_with_unknown_quota:
            text = f"the quota is not checked on {', '.join(unread)}: a smaller one there can stop all writes"
            hint = "; add every member to --nodes, or use --discover" if self._monitor.view.membership.unlisted else ""
            self._notice(text + hint, Level.WARNING)
        self._members_with_unknown_quota = unread

    @property
    def estimated_free_quota(self) -> QuotaSpace:
        """The free storage quota, estimated without a request from the last known quota and the polled DB sizes."""
        health = self._monitor.health.current if self._last_known_quota.limit_bytes is not None else None
        sizes = [member.db_bytes for member in health.members if member.db_bytes] if health is not None else []
        return self._last_known_quota.with_db_size(max(sizes)) if sizes else self._last_known_quota

    async def count_keys(self, node: str, workload: Workload | None = None) -> int:
        """Count, through ``node``, the keys in the namespaces that a workload uses; by default in the tier's."""
        own = self._key_space.namespaces if workload is not None and self._key_space is not None else ()
        uses_tier = not own or (workload is not None and OperationKind.PUT in workload.mix)
        return await self._client.count_entries(node, (*own, *(self.namespaces if uses_tier else ())))

    @property
    def claimed(self) -> bool:
        """Whether the tier is reserved for this program. Nothing is written until it is."""
        return self._lease is not None

    @property
    def lease(self) -> TierLease:
        assert self._lease is not None, "the tier is not claimed"
        return self._lease

    async def claim(self) -> None:
        """Reserve the tier on this cluster; raises ClusterError, naming the owner, if it is taken. These are the
        first writes, so a plug-in is checked first, which may raise UsageError."""
        if isinstance(self._client, KeyByKeyClient):
            await check_round_trip(self._client, self._leader, self._unused_operations())
        self._lease = await self._acquire_tier_lease(self.tier.name)
        self.dirty = True

    def _unused_operations(self) -> set[OperationKind]:
        """Return what a trial's workload file leaves out: it may be skipped because the store is known to fail it."""
        settings = self.settings
        if not settings.as_trial or settings.workload is None or settings.demo_data is not None:
            return set()
        for scenario in settings.custom_scenarios:
            if settings.scenario_names == (scenario.name,):
                return set(OperationKind) - set(scenario.workload.mix)
        return set()

    async def _acquire_tier_lease(self, tier: str) -> TierLease:
        folder = paths.writable_folder_or_fallback(paths.runtime_dir())
        try:
            lease = await TierLease.acquire(
                self._client, self._leader, self._monitor.nodes, tier, folder, self._notice, self._clock
            )
        except OSError as error:
            raise UsageError(f"the folder {folder} can't hold a lock: {os_error_text(error)}") from error
        lease.on_removal = self._note_removed_claim
        lease.is_read_back_due = self.is_read_back_due
        return lease

    def _note_removed_claim(self, removal: ClaimRemoval) -> None:
        claim = f"our claim on tier {self.tier.name}"
        if removal.is_explained:
            self._notice(f"{claim} is gone from the cluster: its keys may be too", Level.WARNING)
        elif (self.last_absent_at() or 0.0) >= removal.last_seen_at:
            self._notice(f"{claim} is missing since all nodes were away", Level.WARNING)
        else:
            self._notice(f"a read did not find {claim}: the read was stale, or keys are gone", Level.WARNING)

    def note_claim_found(self, removal: ClaimRemoval) -> None:
        """Forget a removal that the read-back has disproved."""
        if self._lease is not None:
            self._lease.removals.remove(removal)
            self._notice(f"our claim on tier {self.tier.name} is there: the read that missed it was stale")

    async def claim_removals(self, since: float, *, look_now: bool) -> list[ClaimRemoval]:
        """Return the removals of the tier's claim that were noticed since then; renewals notice them within seconds."""
        if self._lease is None:
            return []
        if look_now:
            await self._lease.check()
        return await self._lease.removals_since(since)

    def known_keys(self) -> list[Operation]:
        """Return the claim, a sample of the seeded keys and the latest keys of runs, each as a `Kind.SEED`."""
        known = [as_seed(write) for write in (self.lease.claim_write,) if write is not None]
        if self.seeded:
            known += tier_seeds(self.keys, self.seeded_value_bytes, MAX_KEYS, self.seeded_at)
            known += self.run_writes.as_seeds()
        return known

    def note_missing_keys(self, *, was_emptied: bool) -> None:
        """Record that some keys or all are gone, so that the next run seeds again."""
        self.seeded = False
        self.run_writes.clear()
        self.has_keys_of_runs = not was_emptied
        if not was_emptied:
            return
        self.maybe_overwritten = False
        self._key_space = None
        self._monitor.health.tracker.agreement.hashes = {}
        if isinstance(self._client, KeyByKeyClient):
            self._client.forget_written_keys((*self.namespaces, *workload_namespaces(self.tier.name)))
        if self._leftover_namespaces:
            self._leftover_namespaces = ()
            self._emit(LeftoversFound(()))

    def give_up_tier(self) -> None:
        """Leave the tier to the program that has claimed it meanwhile: none of its keys are ours to change."""
        self.close()
        self.seeded = False
        self.dirty = False
        self.run_writes.clear()

    async def _require_own_tier(self) -> None:
        if self._lease is not None:
            await self._lease.require_not_taken()

    async def find_benchmark_data(self) -> DataInventory:
        node = self._leader() or self._monitor.responding_or_all_nodes()[0]
        requests = LeaderRequests(self._leader, self._stop)
        seen = await survey_data(self.settings, self._client, node, requests, self._notice)
        self._leftover_namespaces = seen.unclaimed_namespaces
        return seen

    async def announce_leftovers(self) -> None:
        """Report, once before seeding, the namespaces of other programs and the data left by earlier runs."""
        mine = self._lease.namespace if self._lease is not None else ""
        if not (facts := self._client.system.facts).lists_keys:
            self._notice(f"{facts.title} can't list keys: leftovers and benchmarks on other machines are not checked")
            return
        if self._leader() is None:
            seen = await self.find_benchmark_data()
        else:
            seen = await LeaderRequests(self._leader, self._stop).run_on_leader(lambda _: self.find_benchmark_data())
        if seen.other_data_text:
            prefix = f"bench-{self.tier.name}-…"
            self._notice(f"the cluster holds {seen.other_data_text} of others; the benchmark writes under {prefix}")
        self._leftover_namespaces = tuple(
            name for name in seen.unclaimed_namespaces if name != mine and name not in SHARED_NAMESPACES
        )
        self.has_keys_of_runs = not set(self.namespaces).isdisjoint(seen.unclaimed_namespaces)
        if self._leftover_namespaces:
            self._emit(LeftoversFound(self._leftover_namespaces))

    async def remove_leftovers(self) -> None:
        """Remove the unreserved namespaces found by `find_benchmark_data`, except this program's own seeded data."""
        if not self.settings.traits.removes_leftovers:
            # The dashboard may have been open for hours: this or another program may use some of them by now.
            announced = set(self._leftover_namespaces) - {self._lease.namespace if self._lease is not None else ""}
            unclaimed = (await self.find_benchmark_data()).unclaimed_namespaces
            self._leftover_namespaces = tuple(sorted(announced.intersection(unclaimed)))
        own = set(self.namespaces) if self.seeded else set()
        removed = tuple(name for name in self._leftover_namespaces if name not in own)
        if self.settings.traits.removes_leftovers and self.settings.force:
            await mark_live_claims(self._client, LeaderRequests(self._leader, self._stop), removed, self._notice)
        await self._remove_namespaces(removed, self._stop)
        if self._stop.is_set():
            self._notice("stopped: data of earlier runs is still there", Level.WARNING)
            return
        in_use = len(self._leftover_namespaces) - len(removed)
        self._leftover_namespaces = ()
        self._emit(LeftoversFound(()))
        text = f"{len(removed)} namespaces of earlier runs {await self.removal_text(removed)}"
        self._notice(text + (f"; {in_use} are in use by this run and go at its end" if in_use else ""))

    async def removal_text(self, namespaces: Sequence[str]) -> str:
        """Say from which members these namespaces were removed, apart from those in which other benchmarks write."""
        return await removal.removal_text(self._client, self._monitor.view, set(namespaces) - set(SHARED_NAMESPACES))

    async def seed(self, payload_bytes: int | None = None) -> None:
        """Write and list the tier's keys; a stop leaves the tier unseeded. Raises UsageError if they would not fit."""
        await self._require_own_tier()
        size = payload_bytes or self.default_value_bytes
        (await self.fetch_free_quota()).check("seeding", self.tier.key_count, size)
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
        self.seeded = not self._stop.is_set()
        if self.seeded:
            self._write_seeded_key_list()

    def _write_seeded_key_list(self) -> None:
        path = Path(self.settings.output_dir) / f"{self.tier.name}-key-registry.json"
        try:
            key_registry.write_registry(path, self.keys)
            self.registry_files = (str(path),)
        except OSError as error:
            text = f"{path} can't be written: {os_error_text(error)}"
            self._emit(NoticeGiven(Level.ERROR, text, self._clock(), EXIT_SAVE_FAILED))

    async def reset(self, stop: asyncio.Event | None = None) -> None:
        """Restore the state after `seed`, or after `seed_extra_keys`, by removing what scenarios have written."""
        stop = stop or self._stop
        (await self.fetch_free_quota()).check("restoring the seeded keys", len(self.keys), self.seeded_value_bytes)
        await self._prepare_removal()
        self.run_writes.clear()
        try:
            await self.remove_workload_keys(stop)
            progress = ProgressReporter(Phase.CLEANING, self._emit, self._clock)
            await seeding.reset_to_seeded(
                self._client, self._leader, self.namespaces, self.keys, self.seeded_value_bytes, progress, stop
            )
            self.written_until = self._clock()
            await self.remove_spent_probe_keys()
            self.has_keys_of_runs = stop.is_set()
        except ClusterError:
            self.seeded = False  # some seeded entries may be missing: the next run seeds again
            if not stop.is_set():
                raise

    async def remove_keys_of_runs(self) -> None:
        """Delete what runs have written, key by key. Slower than `reset`, but no seeded key is written again."""
        await self._prepare_removal()
        self.run_writes.clear()
        seeded = {key for _, key in self.keys}
        for namespace in self.namespaces:
            await removal.remove_keys(self._client, self._leader, namespace, lambda key: key not in seeded, self._stop)
        self.has_keys_of_runs = self._stop.is_set()

    async def reseed(self, payload_bytes: int) -> None:
        """Remove all data and seed values of this size. Cheaper than `reset` for large values, as nothing is read."""
        await self._remove_seeded_and_workload_data(self.namespaces, self._stop)
        await self.remove_spent_probe_keys()
        if not self._stop.is_set():
            await self.seed(payload_bytes)

    async def seed_extra_keys(self, count: int) -> None:
        """Write ``count`` additional keys, which are then read like the seeded ones; fewer after a stop."""
        (await self.fetch_free_quota()).check("seeding", count, self.seeded_value_bytes)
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
            self.keys, self._keys_before_fill = self._keys_before_fill, ()
            await self.reset(self._program_exiting)

    async def seed_workload_keys(self, workload: Workload, payload_bytes: int) -> KeySpace:
        """Create a workload's own keys for one run; fewer after a stop. Raises UsageError if they would not fit."""
        (await self.fetch_free_quota()).check(
            "seeding", workload.seeded_key_count, workload.mean_value_bytes(payload_bytes)
        )
        listed = min(workload.list_size, workload.keys) if OperationKind.LIST in workload.mix else 0
        keys = KeySpace(workload_namespaces(self.tier.name), secrets.token_hex(3), workload.keys, listed)
        self._key_space, self.dirty = keys, True
        if listed:  # what a killed run left there would be listed, too
            await removal.remove_namespaces(
                self._client, self._leader, keys.namespaces, lambda done, total: None, self._stop
            )
        if workload.seeded_key_count:
            sizes = workload.size_weights(payload_bytes)
            progress = ProgressReporter(Phase.SEEDING, self._emit, self._clock)
            self.permanent_space.add_seeded(workload.seeded_key_count, sizes)
            await seeding.seed_key_space(self._client, self._leader, keys, sizes, progress, self._stop)
        return keys

    async def remove_workload_keys(self, stop: asyncio.Event | None = None) -> None:
        keys, stop = self._key_space, stop or self._stop
        if keys is None:
            return
        await self._prepare_removal()
        await self._remove_namespaces(keys.namespaces, stop)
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
        if not self.claimed:
            self.settings, self.tier = replace(self.settings, tier=name), TIERS[name]
        elif name != self.tier.name:
            # Before anything is removed, so that a refused claim changes nothing.
            try:
                other = await unless_stopped(self._acquire_tier_lease(name), self._stop)
            except StoppedError:
                return
            try:
                await self._remove_seeded_and_workload_data(self.namespaces, self._stop)
                await self.remove_spent_probe_keys()
                if self._stop.is_set():
                    await other.release(timeout_s=RELEASE_TIMEOUT_AFTER_STOP_S)
                    return
                await self.release_tier()
            except BaseException:
                await asyncio.shield(other.release())
                raise
            self._lease = other
            self.settings = replace(self.settings, tier=name)
            self.tier = TIERS[name]
            self.keys, self.registry_files = (), ()

    async def _remove_seeded_and_workload_data(self, namespaces: tuple[str, ...], stop: asyncio.Event) -> None:
        await self._prepare_removal()
        self.run_writes.clear()
        self.seeded = self.maybe_overwritten = False
        await self._remove_namespaces(namespaces, stop)
        await self.remove_workload_keys(stop)

    async def _remove_namespaces(self, namespaces: Sequence[str], stop: asyncio.Event) -> None:
        progress = ProgressReporter(Phase.CLEANING, self._emit, self._clock)
        await removal.remove_namespaces(self._client, self._leader, namespaces, progress, stop)

    async def _prepare_removal(self) -> None:
        await self._require_own_tier()
        if self.before_removing is not None:
            await self.before_removing()

    async def clean(self) -> None:
        """Remove all of this program's data: the tier's keys, the write probe's keys, and the tier's reservation."""
        try:
            await self._remove_seeded_and_workload_data((*self.namespaces, *SHARED_NAMESPACES), asyncio.Event())
        except LeaseHeldError:
            self._notice(f"nothing is removed, because another program uses tier {self.tier.name} now", Level.WARNING)
            await self.release_tier()
            self.dirty = False
            return
        await self.release_tier()
        self.dirty = False
        if note := self._client.system.facts.after_cleaning:
            removed = await self.removal_text((*self.namespaces, *workload_namespaces(self.tier.name)))
            self._notice(f"the benchmark's keys are {removed}; {note}")
        self.permanent_space.report_what_stays()

    async def release_tier(self) -> None:
        lease, self._lease = self._lease, None
        if lease is not None:
            await lease.release()

    def close(self) -> None:
        """Release the local lock that reserves the tier on this machine; the reservation on the cluster stays."""
        lease, self._lease = self._lease, None
        if lease is not None:
            lease.release_local_lock()
