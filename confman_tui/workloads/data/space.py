"""Tracks the free space in a cluster's storage quota, and checks the server's limit on the size of a value. A full
cluster refuses everybody's writes until an operator frees space. So nothing is started that would not fit, and a run is
stopped before the quota is reached.

Removing our keys frees none of that space. So without the user's confirmation we leave the database below 80 % of the
quota, where its health begins to warn. Only what adds less than 1 % may go beyond, so that a fuller cluster can still
be tested."""

import asyncio
import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import UnreachableError
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.sizes import format_size
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.systems.cas import LimitsValues
from confman_tui.systems.interface import Meaning, ResponseOutcome
from confman_tui.systems.vitals import Vitals

USABLE_SHARE = 0.95
"""The share of the quota that the benchmark may fill. The rest is for other clients, and for deleting our keys."""
UNCONFIRMED_SHARE = 0.8
"""The share that it may fill without the user's confirmation."""
SMALL_SHARE = 0.01
"""What adds less than this share needs no confirmation."""
DEFAULT_QUOTA_BYTES = 2 * 1024**3
"""etcd's default, assumed for nodes that report their size but not their quota."""
QUERY_TIMEOUT_S = 5.0
_KEY_OVERHEAD_BYTES, _MAX_PAGE_SLACK_BYTES = 200, 4096
"""Each write also stores its key and revisions, and may leave up to one database page unused."""
_ALWAYS_ACCEPTED_VALUE_BYTES = 2048
_TRIAL_KEY = "size-trial".ljust(40, "-")
"""The key in the request that tests a value's size. It is padded to be at least as long as any key of a run."""


@dataclass(frozen=True, slots=True)
class QuotaSpace:
    """The free quota on the fullest node."""

    free_bytes: int | None = None
    """None if there is no quota, or the quota is unknown."""
    limit_bytes: int | None = None
    """The database size that our writes stay below."""
    reclaimable_bytes: int = 0
    """Unused bytes of the database file, which count against the quota until the file is defragmented."""
    quota_assumed: bool = False
    """Whether no node reported its quota, so that `DEFAULT_QUOTA_BYTES` or no limit is assumed."""
    reporting_endpoints: frozenset[str] = field(default=frozenset(), compare=False)
    """The endpoints whose quota was read."""

    @classmethod
    async def query(cls, client: ClusterClient, nodes: Iterable[str]) -> QuotaSpace:
        """Query the nodes' free space concurrently, if their system has a quota. Nodes that time out are ignored."""
        found: dict[str, Vitals] = {}

        async def ask(node: str) -> None:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(QUERY_TIMEOUT_S):
                    found[node] = await client.database_usage(node)

        await asyncio.gather(*map(ask, nodes))
        read_on = frozenset(node for node, vitals in found.items() if vitals.quota_bytes is not None)
        return replace(cls.from_vitals(list(found.values())), reporting_endpoints=read_on)

    @classmethod
    def from_vitals(cls, nodes: Sequence[Vitals]) -> QuotaSpace:
        """Return the free space of the fullest node, from the quota and database size that each node reported."""
        nodes = [node for node in nodes if (node.quota_bytes or 0) >= 0]  # a negative quota is none
        reported_quota = min(filter(None, (node.quota_bytes for node in nodes)), default=None)
        spaces = []
        for node in nodes:
            used = max(node.db_bytes or 0, node.db_in_use_bytes or 0)
            if reported_quota is None and used > DEFAULT_QUOTA_BYTES:
                return cls(quota_assumed=True)
            if used or node.quota_bytes:
                limit = int(USABLE_SHARE * (node.quota_bytes or reported_quota or DEFAULT_QUOTA_BYTES))
                spaces.append(
                    cls(max(0, limit - used), limit, used - (node.db_in_use_bytes or used), reported_quota is None)
                )
        return min(spaces, key=lambda space: space.free_bytes or 0, default=cls())

    def with_db_size(self, db_bytes: int) -> QuotaSpace:
        """Return a copy with the free space that is left at this database size; unchanged without a limit."""
        return self if self.limit_bytes is None else replace(self, free_bytes=max(0, self.limit_bytes - db_bytes))

    @property
    def quota_bytes(self) -> float:
        return inf if self.limit_bytes is None else self.limit_bytes / USABLE_SHARE

    @property
    def unconfirmed_bytes(self) -> float:
        """How much may be added without the user's confirmation; infinite without a limit."""
        if self.free_bytes is None:
            return inf
        below_warning = self.free_bytes - (USABLE_SHARE - UNCONFIRMED_SHARE) * self.quota_bytes
        return min(self.free_bytes, max(below_warning, SMALL_SHARE * self.quota_bytes))

    def share_after(self, size: float) -> float:
        """Return the share of the quota that is used once ``size`` more bytes are stored."""
        return USABLE_SHARE - max(0.0, (self.free_bytes or 0) - size) / self.quota_bytes

    def fits(self, writes: float, value_bytes: int) -> bool:
        return self.free_bytes is None or stored_bytes(writes, value_bytes) <= self.free_bytes

    def check_bytes(self, writer_name: str, size: int) -> None:
        """Raise UsageError unless ``size`` more bytes fit into the quota; ``writer_name`` is the message's subject."""
        if self.free_bytes is not None and size > self.free_bytes:
            fix = "compact its history and defragment it"
            if self.reclaimable_bytes >= size - self.free_bytes:
                fix = f"defragment it, which frees {format_size(self.reclaimable_bytes)}"
            raise UsageError(
                f"{writer_name} would take up to {format_size(size)} on each node, and "
                f"{format_size(self.free_bytes or 0)} of the cluster's quota is left: write less, or {fix}"
            )


def stored_bytes(writes: float, value_bytes: int) -> int:
    """Return an upper estimate of what this many writes add to a node's database."""
    return round(writes * (value_bytes + _KEY_OVERHEAD_BYTES + min(value_bytes, _MAX_PAGE_SLACK_BYTES)))


async def check_value_size(client: ClusterClient, node: str | None, size: int, *, cas: bool = False) -> None:
    """Raise UsageError if the node rejects values of this size, in a put or a compare-and-swap. The server decides,
    because its operator can change the limit. No key is written."""
    system = client.system
    if node is None or size <= _ALWAYS_ACCEPTED_VALUE_BYTES or not isinstance(system, LimitsValues):
        return
    try:
        outcome = (
            await client.invoke(node, system.size_trial(PROBE_NAMESPACE, _TRIAL_KEY, "x" * size, cas=cas))
        ).outcome
    except ClusterError as error:
        default = system.facts.largest_value
        if size <= default or not (isinstance(error, UnreachableError) and error.kind is PollKind.RESET):
            return  # the run will show that failure
        # Consul does not read a body that is far too large.
        outcome = ResponseOutcome(
            Meaning.REJECTED, True, f"connection reset; by default, over {format_size(default)} is too large"
        )
    if outcome.meaning is Meaning.REJECTED:
        what = f"a {'compare-and-swap' if cas else 'value'} of {format_size(size)}"
        raise UsageError(f"{node} refuses {what}: {system.facts.explain(outcome) or outcome.text}")
