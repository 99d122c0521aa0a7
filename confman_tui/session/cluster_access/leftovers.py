"""Finds the benchmark's data on a cluster, and decides what of it the command may remove."""

import asyncio
from collections.abc import Callable, Collection
from dataclasses import replace

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.core.errors import UsageError
from confman_tui.core.tiers import SHARED_NAMESPACES, TIERS, is_of_tier, marks_namespace, owner_namespace
from confman_tui.session.cluster_access.dataset import Dataset
from confman_tui.session.events import LeftoversFound, Level, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings
from confman_tui.workloads.data import removal
from confman_tui.workloads.data.claims import expired_owners
from confman_tui.workloads.data.removal import DataInventory
from confman_tui.workloads.data.removal_marks import leave_marks, wait_for_marks_to_be_read


class Leftovers:
    """The namespaces that earlier runs have left on the cluster, and that no running program has claimed."""

    def __init__(
        self, dataset: Dataset, client: ClusterClient, monitor: Monitor, emit: Sink, stop: asyncio.Event
    ) -> None:
        self._dataset = dataset
        self._client = client
        self._monitor = monitor
        self._emit = emit
        self._stop = stop
        self._notice = dataset.notice
        self._leader = monitor.write_endpoint
        self._namespaces: tuple[str, ...] = ()

    @property
    def _claim_namespace(self) -> str:
        claim = self._dataset.claim
        return claim.lease.namespace if claim.is_held else ""

    async def find_benchmark_data(self) -> DataInventory:
        if self._dataset.settings.read_only:
            return DataInventory("", (), ())
        node = self._leader() or self._monitor.responding_or_all_nodes()[0]
        requests = LeaderRequests(self._leader, self._stop)
        seen = await survey_data(self._dataset.settings, self._client, node, requests, self._notice)
        self._namespaces = seen.unclaimed_namespaces
        return seen

    async def announce(self) -> None:
        """Report, once before seeding, the namespaces of other programs and the data left by earlier runs."""
        if self._dataset.settings.read_only:
            return  # nothing could be removed anyway
        mine = self._claim_namespace
        if not (facts := self._client.system.facts).lists_keys:
            self._notice(f"{facts.title} can't list keys: leftovers and benchmarks on other machines are not checked")
            return
        if self._leader() is None:
            seen = await self.find_benchmark_data()
        else:
            seen = await LeaderRequests(self._leader, self._stop).run_on_leader(lambda _: self.find_benchmark_data())
        if seen.other_data_text:
            prefix = f"bench-{self._dataset.tier.name}-…"
            self._notice(f"the cluster holds {seen.other_data_text} of others; the benchmark writes under {prefix}")
        self._namespaces = tuple(
            name for name in seen.unclaimed_namespaces if name != mine and name not in SHARED_NAMESPACES
        )
        self._dataset.has_keys_of_runs = not set(self._dataset.namespaces).isdisjoint(seen.unclaimed_namespaces)
        if self._namespaces:
            self._emit(LeftoversFound(self._namespaces))

    async def remove(self) -> None:
        """Remove the unreserved namespaces found by `find_benchmark_data`, except this program's own seeded data."""
        settings = self._dataset.settings
        if settings.read_only:
            raise UsageError("--read-only: nothing is removed from this cluster")
        if not settings.traits.removes_leftovers:
            # The dashboard may have been open for hours: this or another program may use some of them by now.
            announced = set(self._namespaces) - {self._claim_namespace}
            unclaimed = (await self.find_benchmark_data()).unclaimed_namespaces
            self._namespaces = tuple(sorted(announced.intersection(unclaimed)))
        own = set(self._dataset.namespaces) if self._dataset.seeded else set()
        removed = tuple(name for name in self._namespaces if name not in own)
        if settings.traits.removes_leftovers and settings.force:
            await mark_live_claims(self._client, LeaderRequests(self._leader, self._stop), removed, self._notice)
        await self._dataset.remove_namespaces(removed, self._stop)
        if self._stop.is_set():
            self._notice("stopped: data of earlier runs is still there", Level.WARNING)
            return
        in_use = len(self._namespaces) - len(removed)
        self._namespaces = ()
        self._emit(LeftoversFound(()))
        text = f"{len(removed)} namespaces of earlier runs {await self._dataset.removal_text(removed)}"
        self._notice(text + (f"; {in_use} are in use by this run and go at its end" if in_use else ""))

    def forget(self) -> None:
        """Note that the cluster was emptied."""
        if self._namespaces:
            self._namespaces = ()
            self._emit(LeftoversFound(()))


async def survey_data(
    settings: Settings, client: ClusterClient, node: str, requests: LeaderRequests, say: Callable[[str], None]
) -> DataInventory:
    """Find the data of the tier given to the ``clean`` command, or else of all tiers. That command waits to see which
    claims have expired."""
    if not settings.traits.removes_leftovers:
        return await removal.take_inventory(client, node)
    await removal.require_visible_data(client, node, settings.clean_tier)
    tiers = [name for name in TIERS if settings.clean_tier in (None, name)]
    await wait_for_marks_to_be_read(client, requests, tiers, say)
    expired = await expired_owners(client, requests, () if settings.force else tiers, say)
    found = await removal.take_inventory(client, node, expired=expired, force=settings.force)
    used_tiers = tuple(used for used in found.used_tiers if used.tier in tiers)
    # Even --force leaves these, since it is about to write to them.
    needed_marks = {marks_namespace(used.tier) for used in used_tiers if used.owner.process_table}
    free = tuple(
        name
        for name in found.unclaimed_namespaces
        if name not in needed_marks and (settings.clean_tier is None or is_of_tier(name, settings.clean_tier))
    )
    return replace(found, unclaimed_namespaces=free, used_tiers=used_tiers)


async def mark_live_claims(
    client: ClusterClient, requests: LeaderRequests, to_remove: Collection[str], say: Callable[[str], None]
) -> None:
    """Leave a mark for each running program whose claim is in the namespaces that ``clean --force`` will remove."""
    for tier in TIERS:
        if owner_namespace(tier) in to_remove and await leave_marks(client, requests, tier):
            say(f"a mark stays in {marks_namespace(tier)} until the run on that tier, or a later `clean`, removes it")
