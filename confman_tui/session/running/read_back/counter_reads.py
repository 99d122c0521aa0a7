"""Reads the counters back from every node, for `confman_tui.checks.counters`. A counter is a key whose "digest" is its
count, so the rules for keys decide what the responses prove. The log gets, in the counters' namespace:

- `Kind.VERIFY`: each node's last response, as for any key;
- `Kind.GET`: the cluster's final count, where the responses show one;
- `Kind.LIST`: a marker that every counter was decided. Its ``revision`` is the number of nodes that did not return all.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping
from statistics import mode

from confman_tui.checks.counters import expected_counts, parse_count
from confman_tui.checks.durability.key_slice import KeySlice
from confman_tui.checks.durability.node_reader import NodeReader
from confman_tui.checks.durability.read_back import read_back_operations
from confman_tui.checks.durability.rules import NO_USABLE_RESPONSE, KeyExpectation, WriteFate
from confman_tui.checks.durability.slices import iterate_cooperatively
from confman_tui.core.clock import Clock
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome


async def read_counters(reader: NodeReader, log: OperationLog, namespace: str, node_count: int, clock: Clock) -> None:
    """Read the counters that ``log`` has swaps of, and add the results to it. ``node_count`` includes unread nodes."""
    expectations = await asyncio.to_thread(expected_counts, log)
    counters = KeySlice(namespace, len(expectations), expectations, digest_of=parse_count)
    start = clock()
    behind = await reader.read_until_expected(counters)
    if behind is None:
        return
    end = clock()

    def log_result(kind: Kind, key: str, value: int, revision: int = 0) -> None:
        outcome = WriteOutcome.ACKNOWLEDGED
        log.extend([Operation(kind, namespace, key, value, start, end, reader.nodes[0], outcome, revision=revision)])

    decided = 0
    async for key, expected in iterate_cooperatively(expectations.items()):
        responses = counters.digests_of(key, reader.nodes)
        counts = {node: count for node, count in responses.items() if count != NO_USABLE_RESPONSE}
        log.extend(read_back_operations(namespace, key, counts, behind, False, end))
        if (final := _final_count(expected, counts, behind, node_count)) is not None:
            log_result(Kind.GET, key, final)
            decided += 1
    if decided == len(expectations):
        fully_read = [node for node in reader.nodes if min(counters.digests_by_node[node].values(), default=0) >= 0]
        log_result(Kind.LIST, "", decided, node_count - len(fully_read))


def _final_count(
    expected: KeyExpectation, counts: Mapping[str, int], behind: Collection[str], node_count: int
) -> int | None:
    """Return a wrong count if a majority has one, else the highest right one; None if too little is proven."""
    fate = expected.fate(counts, behind, node_count)
    if fate is WriteFate.LOST:
        proven = (count for node, count in counts.items() if node not in behind and count >= 0)
        return mode(count for count in proven if count not in expected.allowed)
    if fate in (WriteFate.DURABLE, WriteFate.DIVERGED):
        return max((count for count in counts.values() if count in expected.allowed), default=None)
    return None
