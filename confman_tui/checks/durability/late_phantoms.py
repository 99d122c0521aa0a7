"""Finds late phantoms: refused writes that appear on the cluster after their run was verified. Verification checks at
the end of a run that no refused write was applied. Such a write may still arrive later, so it is read again before its
data is removed, at the latest when the program ends.

The session hands each verified run to `RefusedWrites.add_run`, which keeps only the refused writes, and calls
`RefusedWrites.reread` at those moments. No node is waited for: a refused value on any one node is proof.
"""

import asyncio
from collections.abc import Collection, Sequence
from contextlib import aclosing

import msgspec
from msgspec.structs import replace

from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.node_reader import EntryReader, NodeReader
from confman_tui.checks.durability.rules import KeyState, broken_key, wrong_nodes
from confman_tui.checks.durability.slices import iterate_cooperatively, slices_of
from confman_tui.checks.examples.of_keys import ViolatingKey, writes_to_key_of
from confman_tui.clients.leader_requests import ProgressCallback
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach, BrokenKey


class LatePhantomResult(msgspec.Struct):
    """The result of rereading ``write_count`` refused writes, of which ``read_count`` could be read. Once a namespace
    has been read, several writes to one of its keys count as one."""

    write_count: int = 0
    read_count: int = 0
    phantoms_by_run: dict[str, list[BrokenKey]] = msgspec.field(default_factory=dict)
    first_key_by_run: dict[str, ViolatingKey] = msgspec.field(default_factory=dict)
    wrong_nodes_by_run: dict[str, set[str]] = msgspec.field(default_factory=dict)


class RefusedWrites:
    """Collects the refused writes of all runs, to read them once more."""

    def __init__(self) -> None:
        self._log = OperationLog()
        self._known_phantoms: set[str] = set()
        """The phantoms that were already reported, as ``namespace/key``."""
        self._payload_bytes = self._max_cluster_keys = 1
        self.unread_count = 0
        """The number of refused writes added since the last complete `reread`."""
        self.last_write_ended_at = 0.0
        """When the last refused write ended, on the program's clock."""

    def __len__(self) -> int:
        return self._log.read_back_write_count()

    async def add_run(
        self,
        run: str,
        log: OperationLog,
        payload_bytes: int,
        entries_before: int,
        phantoms: Collection[str],
        warmup_keys: Collection[tuple[str, str]] = (),
    ) -> None:
        """Add a run's refused writes, whose values must all differ. ``run`` is the name under which its phantoms are
        reported. ``entries_before`` is the cluster's key count before the run. ``phantoms`` has the ``namespace/key``
        of the phantoms that are already known. ``warmup_keys`` are left out: their values may repeat, so a refused
        value could also come from a write that succeeded."""
        self._known_phantoms |= set(phantoms)
        self._payload_bytes = max(self._payload_bytes, payload_bytes)
        self._max_cluster_keys = max(self._max_cluster_keys, entries_before + log.read_back_write_count())
        for namespace in log.namespaces:
            async for write in iterate_cooperatively(
                log.writes(namespace, WriteOutcome.REFUSED, WriteOutcome.NOT_SENT)
            ):
                # a delete has no value that could appear
                if write.kind is Kind.DELETE or (namespace, write.key) in warmup_keys:
                    continue
                # the field of the node also holds the run, so that a phantom can be attributed to it
                self._log.extend([replace(write, node=f"{write.node} {run}")])
                self.unread_count += 1
                self.last_write_ended_at = max(self.last_write_ended_at, write.end)

    async def reread(
        self,
        client: EntryReader,
        nodes: Sequence[str],
        all_nodes: Sequence[str],
        stop: asyncio.Event,
        result: LatePhantomResult,
        progress: ProgressCallback = lambda done, total: None,
    ) -> None:
        """Read all refused writes again from the responding ``nodes``, and fill in ``result`` as results arrive."""
        result.write_count = self._log.read_back_write_count()
        reader = NodeReader(client, nodes, self._payload_bytes, stop)
        done = 0

        def report_progress(keys_of_slice: int) -> None:
            nonlocal done
            done = max(done, result.read_count + keys_of_slice)
            progress(done, result.write_count)

        reader.on_keys_read = report_progress
        # An estimate of each namespace's other keys, which decides between a listing and single reads.
        others = self._max_cluster_keys // max(1, len(self._log.namespaces))
        for namespace in self._log.namespaces:
            keys = 0
            async with aclosing(slices_of(self._log, namespace, None, others)) as key_slices:
                async for key_slice in key_slices:
                    await self._find_phantoms_in(reader, key_slice, all_nodes, result)
                    keys += len(key_slice.expectations)
                    report_progress(0)
            # one read checks all writes of a key
            result.write_count -= self._log.read_back_write_count(namespace) - keys
        if result.read_count == result.write_count:
            self.unread_count = 0

    async def _find_phantoms_in(
        self, reader: NodeReader, key_slice: KeySlice, all_nodes: Sequence[str], result: LatePhantomResult
    ) -> None:
        await asyncio.gather(*(reader.read(key_slice, node, key_slice.expectations) for node in reader.nodes))
        async for key, expected in iterate_cooperatively(key_slice.expectations.items()):
            states = {
                node: expected.classify(digest)
                for node, digest in key_slice.digests_of(key, key_slice.digests_by_node).items()
                if digest >= 0  # a failed read shows nothing
            }
            name = f"{key_slice.namespace}/{key}"
            if KeyState.PHANTOM in states.values() and name not in self._known_phantoms:
                self._known_phantoms.add(name)
                broken = broken_key(key_slice.namespace, key, Breach.LATE_PHANTOM, all_nodes, states)
                _, _, run = expected.write.node.partition(" ")
                wrong = wrong_nodes(Breach.LATE_PHANTOM, states)
                result.phantoms_by_run.setdefault(run, []).append(broken)
                result.wrong_nodes_by_run.setdefault(run, set()).update(wrong)
                if run not in result.first_key_by_run:
                    result.first_key_by_run[run] = self._violating_key(key_slice, key, all_nodes, wrong)
            # A key counts as read if every node that is still being read has responded, and there is such a node.
            result.read_count += bool(states) and all(node in states for node in reader.nodes)

    def _violating_key(
        self, key_slice: KeySlice, key: str, nodes: Sequence[str], wrong: tuple[str, ...]
    ) -> ViolatingKey:
        """Return the data for a late phantom's example, with the refused write whose value the first wrong node has."""
        digests = key_slice.digests_of(key, key_slice.digests_by_node)
        writes = writes_to_key_of(key_slice.expectations[key].write, self._log)
        applied = next(write for write in writes if write.value == digests[wrong[0]])
        applied = replace(applied, node=applied.node.partition(" ")[0])
        return ViolatingKey(Breach.LATE_PHANTOM, applied, (), nodes, wrong, (), digests, key_slice.errors.get(key, {}))
