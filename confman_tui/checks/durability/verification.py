"""Reads a run's writes back from all responding nodes, and counts the results. The package's docstring has the model.

`verify` is called at the end of a run, and after a restart of the cluster. It makes two passes. The first reads every
key, and counts the keys that are right on all nodes. The others are *mismatched*: the second pass reads them again
while their nodes may still catch up, and then counts them.

An indeterminate write that any node has counts as recovered. A refused write that any node has is called a phantom.
"""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from contextlib import aclosing
from dataclasses import replace
from typing import Literal

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.node_reader import EntryReader, NodeReader
from confman_tui.checks.durability.patience import CatchUpStatus, Patience
from confman_tui.checks.durability.read_back import read_back_operations
from confman_tui.checks.durability.rules import ERROR_RESPONSE, NO_USABLE_RESPONSE, VerificationCounts
from confman_tui.checks.durability.slices import MAX_SLICE_KEYS, iterate_cooperatively, sample_writes, slices_of
from confman_tui.clients.leader_requests import ProgressCallback
from confman_tui.clients.node_names import short_names
from confman_tui.cluster.caught_up import REREAD_S
from confman_tui.core.clock import Clock, now
from confman_tui.core.text.numbers import counted
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.history.log import MAX_SAVED_OPERATIONS, OperationLog
from confman_tui.history.operation import Operation
from confman_tui.history.write_verdict import UnreadNode, Verification


async def verify(
    client: EntryReader,
    log: OperationLog,
    nodes: Sequence[str],
    *,
    mode: Literal["all", "sample", "off"] = "all",
    sample: int = 0,
    payload_bytes: int = 1024,
    entries_before: int = 0,
    progress: ProgressCallback = lambda done, total: None,
    stop: asyncio.Event | None = None,
    reread_s: float = REREAD_S,
    clock: Clock = now,
    skipped_nodes: Sequence[UnreadNode] = (),
    patience: Patience | None = None,
    phantoms: set[str] | None = None,
    violations: Violations | None = None,
    has_other_members: bool = False,
) -> Verification:
    """Read the logged writes and seeded keys back from ``nodes``, compare them, and add the reads to ``log``.

    Call this after waiting for lagging nodes, and before removing any key. Mode ``sample`` picks ``sample``
    acknowledged writes at random, and at most as many others. ``stop`` ends early with partial results.

    A namespace is read with one listing, but key by key if few keys are needed, the listing would exceed 256 MB, or
    values have 64 KB or more. ``payload_bytes`` and ``entries_before`` (keys not in ``log``) inform that choice.

    Without the run's ``patience``, all nodes count as caught up and get ``reread_s``. ``skipped_nodes`` are the
    configured nodes that are not in ``nodes``; a majority is counted with them. ``phantoms`` receives each phantom's
    ``namespace/key``, and ``violations`` each violated write.
    With ``has_other_members``, some members have no endpoint, so a key that no node returns may still be readable.
    """
    begun = clock()
    seeds = log.seeds()
    counts = log.outcome_counts()
    by_probe = log.outcome_counts(PROBE_NAMESPACE)[0]
    unchecked = Verification(*counts, by_probe=by_probe, nodes=len(nodes) + len(skipped_nodes))
    if mode == "off":
        return replace(unchecked, note="not verified (--verify off)", asked=False)
    if not (log.read_back_write_count() or seeds):
        return replace(unchecked, note="nothing to check: no write was recorded")
    stop = stop or asyncio.Event()
    patience = patience or Patience(CatchUpStatus(), stop, reread_s=reread_s)
    run = _ReadBack(
        NodeReader(client, nodes, payload_bytes, stop, patience), tuple(skipped_nodes), progress, log, clock
    )
    run.counts.violations = violations or Violations()
    run.has_other_members = has_other_members
    chosen = sample_writes(log, sample) if mode == "sample" else None
    write_count = log.read_back_write_count() if chosen is None else sum(map(len, chosen.values()))
    run.total_writes = write_count + sum(map(len, seeds.values()))
    await run.check_all(chosen, entries_before, seeds)
    await run.recheck_mismatches()
    if phantoms is not None:
        phantoms |= run.counts.phantoms
    return replace(run.result(counts, clock() - begun), by_probe=by_probe)


class _ReadBack:
    """A verification in progress: reads the writes from all nodes and counts the results."""

    def __init__(
        self,
        reader: NodeReader,
        skipped_nodes: tuple[UnreadNode, ...],
        progress: ProgressCallback,
        log: OperationLog,
        clock: Clock,
    ) -> None:
        self._log = log
        self._clock = clock
        self._log_capacity = MAX_SAVED_OPERATIONS - len(log)
        """How many more read-back results fit in the saved history. One extra is logged to mark the truncation."""
        self.counts = VerificationCounts((*reader.nodes, *(skipped.node for skipped in skipped_nodes)))
        self.total_writes = 0
        self.has_other_members = False
        self._example_error = (0, "")
        """For the key that the most nodes fail to return: (the number of those nodes, the key and one node's error)."""
        self._keys_with_errors = 0
        self._reader = reader
        self._skipped_nodes = skipped_nodes
        self._progress = progress
        self._mismatched: dict[str, KeySlice] = {}
        """By namespace, the keys that were missing or wrong on a node and will be read again."""
        self._first_wrong_nodes: dict[tuple[str, str], list[str]] = {}
        """For each mismatched key, the nodes on which it was wrong at first."""
        self._lagging: dict[str, str] = {}
        """The nodes that lacked writes while they lagged, with the reason for the lag."""
        self._reported_progress = 0
        reader.on_keys_read = lambda found: self._report_progress(self._keys_read + found)

    @property
    def _keys_read(self) -> int:
        return self.counts.checked + len(self._first_wrong_nodes)

    async def check_all(
        self,
        sampled_positions: Mapping[str, Collection[int]] | None,
        entries_before: int,
        seeds: Mapping[str, Mapping[str, Operation]],
    ) -> None:
        namespaces = dict.fromkeys((*self._log.namespaces, *seeds))
        unlogged_keys = entries_before // len(namespaces)
        for namespace in namespaces:
            if self._reader.aborted:
                return
            positions = None if sampled_positions is None else sampled_positions.get(namespace, ())
            async with aclosing(
                slices_of(self._log, namespace, positions, unlogged_keys, seeds.get(namespace))
            ) as slices:
                async for key_slice in slices:
                    await self.check(key_slice)
                    del key_slice  # or two slices would be in memory while the next one is built
                    if self._reader.aborted:
                        return

    async def check(self, key_slice: KeySlice) -> None:
        """Read one slice from all nodes and count the correct keys; the rest wait for `recheck_mismatches`."""
        reader = self._reader
        await reader.gather(reader.read(key_slice, node, key_slice.expectations) for node in reader.nodes)
        async for key, expected in iterate_cooperatively(key_slice.expectations.items()):
            observed = key_slice.digests_of(key, reader.nodes)
            # After a stop within a slice, keys that were not read from all nodes are not checked.
            if not observed or len(observed) != len(reader.nodes):
                continue
            if wrong := [node for node, digest in observed.items() if expected.violated_by(digest)]:
                again = self._mismatched.setdefault(
                    key_slice.namespace, KeySlice(key_slice.namespace, key_slice.namespace_key_count)
                )
                again.expectations[key] = expected
                self._first_wrong_nodes[key_slice.namespace, key] = wrong
                for node, digest in observed.items():
                    again.digests_by_node.setdefault(node, {})[key] = digest
                if key in key_slice.errors:
                    again.errors[key] = key_slice.errors[key]
            else:
                self._count_key(key_slice, key, observed)
        self._report_progress(self._keys_read)
        if len(self._first_wrong_nodes) >= MAX_SLICE_KEYS:
            await self.recheck_mismatches()

    async def recheck_mismatches(self) -> None:
        """Reread and count all mismatched keys together, so that a slow node is waited for only once."""
        mismatched = self._mismatched
        first_wrong_nodes = self._first_wrong_nodes
        self._mismatched = {}
        self._first_wrong_nodes = {}
        lagging = await self._reader.reread(mismatched.values())
        was_stopped = lagging is None
        behind = lagging or {}
        async for (namespace, key), wrong_at_first in iterate_cooperatively(first_wrong_nodes.items()):
            key_slice = mismatched[namespace]
            expected = key_slice.expectations[key]
            observed = key_slice.digests_of(key, self._reader.nodes)
            wrong = [node for node, digest in observed.items() if expected.violated_by(digest)]
            # A key stays unchecked if every node was dropped, or if a stop cut short the time to get it right.
            if not observed or (wrong and was_stopped):
                continue
            self._lagging.update({node: behind[node] for node in wrong if node in behind})
            # A key has not healed if it only looks right because the wrong node was dropped.
            healed = not wrong and any(node in observed for node in wrong_at_first)
            self._count_key(key_slice, key, observed, behind, healed=healed)
        self._report_progress(self._keys_read)

    def _count_key(
        self,
        key_slice: KeySlice,
        key: str,
        digests: Mapping[str, int],
        behind: Collection[str] = (),
        *,
        healed: bool = False,
    ) -> None:
        """Log and count a key. ``behind`` are the lagging nodes; ``healed``: the key was correct only when reread."""
        expected = key_slice.expectations[key]
        if key in key_slice.errors:
            digests = self._note_errors(key_slice, key, digests)
        if self.counts.checked <= self._log_capacity:
            self._log.extend(read_back_operations(key_slice.namespace, key, digests, behind, healed, self._clock()))
        observed = {node: expected.classify(digest) for node, digest in digests.items()}
        errors = key_slice.errors.get(key)
        self.counts.count_key(
            key_slice.namespace, key, expected, observed, behind, healed=healed, digests=digests, errors=errors
        )

    def _note_errors(self, key_slice: KeySlice, key: str, digests: Mapping[str, int]) -> dict[str, int]:
        """Remember a key that a node still fails to return, and return the digests without the failures that prove
        nothing.

        A timeout or a denied read never proves anything. A node's own error can show that a write is unreadable, but
        not if the cluster has members without an endpoint: one of those may still return the key.
        """
        if failing := [node for node, digest in digests.items() if digest < 0]:
            self._keys_with_errors += 1
            if len(failing) > self._example_error[0]:
                self._example_error = len(failing), f"{key_slice.namespace}/{key}: {key_slice.errors[key][failing[0]]}"
        unproven = (NO_USABLE_RESPONSE, ERROR_RESPONSE) if self.has_other_members else (NO_USABLE_RESPONSE,)
        return {node: digest for node, digest in digests.items() if digest not in unproven}

    def _report_progress(self, done: int) -> None:
        """Report progress that never decreases, although a key read from one node may still wait for the others."""
        self._reported_progress = max(self._reported_progress, min(done, self.total_writes))
        self._progress(self._reported_progress, self.total_writes)

    # -- results

    @property
    def excluded_nodes(self) -> tuple[UnreadNode, ...]:
        """The nodes that don't count: left out, not caught up, or unreadable."""
        given_up = self._reader.unreadable.items()
        return (
            *self._skipped_nodes,
            *(UnreadNode(node, why) for node, why in self._lagging.items() if node not in self._reader.unreadable),
            *(UnreadNode(node, f"could not be read: {why}") for node, why in given_up),
        )

    def result(self, outcomes: tuple[int, int, int], seconds: float) -> Verification:
        """``outcomes`` counts the (acknowledged, refused, indeterminate) writes."""
        counts = self.counts
        nodes = len(self.counts.configured_nodes)
        read = nodes - len(self.excluded_nodes) if counts.checked else 0
        found = Verification(
            seconds=seconds, without=self.excluded_nodes, unread=self._unread_writes, nodes_read=read, nodes=nodes
        )
        found = replace(counts.apply_to(found, outcomes), read_errors=self._keys_with_errors)
        return replace(found, note="; ".join(self._result_notes(found)))

    @property
    def _unread_writes(self) -> int:
        return max(0, self.total_writes - self.counts.checked) if self._reader.aborted else 0

    def _result_notes(self, result: Verification) -> list[str]:
        """Return the phrases of `Verification.note`: each says what the read-back could not check, and why.

        A node that was skipped or lagged is named under "checked without", and a node that was dropped while being read
        gets its error. Writes stay unread after a stop or when all nodes were dropped, and only one of the two is said.
        """
        notes = list[str]()
        reader = self._reader
        checked = self.counts.checked
        names = short_names(self.counts.configured_nodes)
        if result.has_writes and not result.acknowledged:
            notes.append("nothing to check: no write was acknowledged")
        if reader.nodes and self._unread_writes:
            notes.append(f"stopped after {checked:,} of {self.total_writes:,} writes")
        left_out = [
            f"{names[unread.node]} ({unread.why})" for unread in result.without if unread.node not in reader.unreadable
        ]
        if left_out:
            notes.append(f"{'checked without' if checked else 'not read:'} {' and '.join(left_out)}")
        if result.not_caught_up:
            notes.append(f"{result.not_caught_up:,} acknowledged writes differ there and had not caught up")
        if result.read_errors:
            keys = counted(result.read_errors, "key")
            notes.append(f"reads of {keys} keep failing on nodes that serve other keys ({self._example_error[1]})")
        notes += [f"{node} could not be read: {why}" for node, why in reader.unreadable.items()]
        if not reader.nodes:
            notes.append(f"no node was left to read from after {checked:,} of {self.total_writes:,} writes")
        elif checked and not result.majority_read:
            notes.append(f"{result.nodes_read} of {result.nodes} nodes were read, which is not a majority")
        return notes
