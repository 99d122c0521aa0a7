"""Keeps refused writes and reads them once more: one that appears after its run was verified is also a phantom.

A certainly refused write can't have happened, which verification checks at the end of its run. It may still arrive
later, so it is read again before its data is removed, at the latest at the program's end.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field

from msgspec.structs import replace

from confman_tui.checks.durability.node_reader import NodeReader, Reader
from confman_tui.checks.durability.rules import KeyState, broken_key
from confman_tui.checks.durability.slices import Slice, paced, slices_of
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach, BrokenKey


@dataclass(slots=True)
class LateReading:
    """The result of reading the refused writes once more."""

    total: int = 0
    """Number of writes to read."""
    read: int = 0
    """Number of writes that were read."""
    found: dict[str, list[BrokenKey]] = field(default_factory=dict)
    """The late phantoms of each run."""


class LateWrites:
    """The refused writes of all runs so far."""

    def __init__(self) -> None:
        self._log = OperationLog()
        self._known: set[str] = set()
        """``namespace/key`` of phantoms that were already counted."""
        self._payload_bytes = self._entries = 1
        self.unread = 0
        """Number of writes that were not read once more yet."""
        self.last_ended = 0.0
        """When the last of them ended, on the program's clock."""

    def __len__(self) -> int:
        return self._log.count()

    async def take_in(
        self, run: str, log: OperationLog, payload_bytes: int, entries_before: int, phantoms: Collection[str]
    ) -> None:
        """Keep the refused writes of a run. Their values must all be different.

        Args:
            run: its name, unique among those whose results differ.
            log: its writes.
            payload_bytes: size of its values.
            entries_before: entries of the cluster before it.
            phantoms: ``namespace/key`` of those already known to exist.
        """
        self._known |= set(phantoms)
        self._payload_bytes = max(self._payload_bytes, payload_bytes)
        self._entries = max(self._entries, entries_before + log.count())
        for namespace in log.namespaces:
            async for write in paced(log.writes(namespace, WriteOutcome.REFUSED, WriteOutcome.NOT_SENT)):
                if write.kind is Kind.DELETE:  # it has no value that could appear
                    continue
                # the field of the node holds the run, so that a phantom can be attributed to it
                self._log.extend([replace(write, node=run)])
                self.unread += 1
                self.last_ended = max(self.last_ended, write.end)

    async def read(
        self,
        client: Reader,
        nodes: Sequence[str],
        configured: Sequence[str],
        stop: asyncio.Event,
        reading: LateReading,
    ) -> None:
        """Read all of them once more from every node that answers.

        Args:
            client: sends the reads.
            nodes: base URLs of the nodes that answer.
            configured: base URLs of all nodes.
            stop: set to end early.
            reading: gets the results as they are found.
        """
        reading.total = self._log.count()
        reader = NodeReader(client, nodes, self._payload_bytes, stop)
        others = self._entries // max(1, len(self._log.namespaces))
        for namespace in self._log.namespaces:
            async with aclosing(slices_of(self._log, namespace, None, others)) as works:
                async for work in works:
                    await self._read_slice(reader, work, configured, reading)
        if reading.read == reading.total:
            self.unread = 0

    async def _read_slice(
        self, reader: NodeReader, work: Slice, configured: Sequence[str], reading: LateReading
    ) -> None:
        await asyncio.gather(*(reader.read(work, node, work.demands) for node in reader.nodes))
        async for key, demand in paced(work.demands.items()):
            shown = {node: demand.see(digest) for node, digest in work.shown(key, work.seen).items()}
            name = f"{work.namespace}/{key}"
            if KeyState.PHANTOM in shown.values() and name not in self._known:
                self._known.add(name)
                broken = broken_key(work.namespace, key, Breach.LATE_PHANTOM, configured, shown)
                reading.found.setdefault(demand.write.node, []).append(broken)
            reading.read += bool(shown) and all(node in shown for node in reader.nodes)
