"""Existing data (``--namespace`` with ``--read-only``), which is only read: never seeded, reserved or removed."""

import asyncio
import contextlib
from collections.abc import Sequence

from confman_tui.clients.leader_requests import LeaderRequests, StoppedError, unless_stopped
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.session.cluster_access.dataset import Dataset
from confman_tui.session.events import Phase
from confman_tui.session.progress_reporter import ProgressReporter
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.settings.workload import Workload
from confman_tui.systems import ETCD

MAX_KEYS = 100_000
"""The limit on listed keys, shared equally among the namespaces. Listing more would strain the cluster."""


class ExistingData(Dataset):
    """The keys of the user's namespaces. Methods that would change them raise UsageError or do nothing."""

    @property
    def namespaces(self) -> tuple[str, ...]:
        """The ``--namespace`` values. A leading slash is stripped, as Consul's own client does, except for etcd."""
        names = self.settings.namespaces
        return names if self._client.system is ETCD else tuple(name.lstrip("/") or "/" for name in names)

    async def count_keys(self, node: str, workload: Workload | None = None) -> int:
        """Return the number of keys that were listed for reading, without a request."""
        return len(self.keys)

    async def seed(self, payload_bytes: int | None = None) -> None:
        """List the existing keys, but keep none if the user stops this. Raises ClusterError for an empty namespace."""
        keys: list[tuple[str, str]] = []
        progress = ProgressReporter(Phase.SEEDING, self._emit, self._clock)
        with contextlib.suppress(StoppedError):
            for number, name in enumerate(self.namespaces):
                progress(number, len(self.namespaces))
                if self._leader() is None:
                    listing = self._list_keys(self._monitor.responding_or_all_nodes()[0], name)
                else:
                    listing = LeaderRequests(self._leader, self._stop).run_on_leader(self._list_keys, name)
                found = await unless_stopped(listing, self._stop)
                if not found:
                    raise ClusterError(f"--namespace {name}: the cluster has no keys in it")
                keys += found
        self.seeded = not self._stop.is_set()
        self.keys = tuple(keys) if self.seeded else ()

    async def _list_keys(self, node: str, namespace: str) -> list[tuple[str, str]]:
        """Return (namespace, key) pairs, up to this namespace's share of `MAX_KEYS`."""
        max_keys = MAX_KEYS // len(self.namespaces)
        found: list[tuple[str, str]] = []
        async with contextlib.aclosing(self._client.each_entry(node, namespace, values=False)) as entries:
            async for entry in entries:
                if len(found) >= max_keys:
                    self.notice(f"--namespace {namespace}: only its first {max_keys:,} keys are read")
                    break
                found.append((namespace, entry.key))
        return found

    async def reset(self, stop: asyncio.Event | None = None) -> None:
        raise UsageError("--read-only: the data stays as it is")

    async def reseed(self, payload_bytes: int) -> None:
        raise UsageError("--read-only: the data stays as it is, so that payloads can't be varied")

    async def seed_extra_keys(self, count: int) -> None:
        raise UsageError("--read-only: no keys are added")

    async def change_tier(self, name: str) -> None:
        raise UsageError("--read-only: no tier is seeded; the keys of --namespace are read")

    async def clean(self) -> None:
        """Do nothing: this program has written no data to the cluster."""


def refuse_writes(read_only: bool, scenario_names: Sequence[str]) -> None:
    """Raise UsageError if nothing may be written but one of these scenarios writes."""
    reading = {scenario.name for scenario in CATALOGUE if scenario.workload.read_only}
    writing = [name for name in scenario_names if read_only and name not in reading]
    if writing:
        raise UsageError(
            f"--read-only: {', '.join(writing)} {'writes' if len(writing) == 1 else 'write'}; "
            "only read-1u and read-10u can be run"
        )
