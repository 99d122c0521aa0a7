"""Reads the counters back from every node after a run, and logs the results for `confman_tui.checks.counters`.

A counter is a key that the load increments by compare-and-swap. Reading it back reuses the durability check of ordinary
keys. That check reduces each node's value to a number, its *digest*, and compares this with the digests that the writes
allow. A counter's digest is simply its count. A negative digest stands for a read that returned no count.

The results go into the run's log as operations, in the counters' namespace:

- `Kind.VERIFY`: each node's last response, as for any key;
- `Kind.GET`: the cluster's final count, where the responses show one;
- `Kind.LIST`: a marker that every counter has a final count. Its ``revision`` is the number of nodes that did not
  return all counters.
"""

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
    """Read the counters that ``log`` has swaps of, and add the results to it. ``node_count`` is the cluster's size,
    which includes the nodes that ``reader`` does not read."""
    expectations = await asyncio.to_thread(expected_counts, log)
    counters = KeySlice(namespace, len(expectations), expectations, digest_of=parse_count)
    start = clock()
    lagging_nodes = await reader.read_until_expected(counters)
    if lagging_nodes is None:  # the reading was aborted
        return
    end = clock()

    def log_result(kind: Kind, key: str, value: int, revision: int = 0) -> None:
        outcome = WriteOutcome.ACKNOWLEDGED
        # ``value`` is a count, not a payload's digest, and ``revision`` is a number of nodes, not the store's revision.
        log.extend([Operation(kind, namespace, key, value, start, end, reader.nodes[0], outcome, revision=revision)])

    decided_counters = 0
    async for key, expected in iterate_cooperatively(expectations.items()):
        responses = counters.digests_of(key, reader.nodes)
        count_by_node = {node: count for node, count in responses.items() if count != NO_USABLE_RESPONSE}
        log.extend(read_back_operations(namespace, key, count_by_node, lagging_nodes, healed=False, at=end))
        final_count = _final_count(expected, count_by_node, lagging_nodes, node_count)
        if final_count is not None:
            log_result(Kind.GET, key, final_count)
            decided_counters += 1

    if decided_counters == len(expectations):
        fully_read = [node for node in reader.nodes if _has_returned_only_counts(counters, node)]
        log_result(Kind.LIST, key="", value=decided_counters, revision=node_count - len(fully_read))


def _has_returned_only_counts(counters: KeySlice, node: str) -> bool:
    lowest_digest = min(counters.digests_by_node[node].values(), default=0)
    return lowest_digest >= 0


def _final_count(
    expected: KeyExpectation, count_by_node: Mapping[str, int], lagging_nodes: Collection[str], node_count: int
) -> int | None:
    """Return the count that the cluster as a whole ended with; None if the responses prove too little.

    If a majority of the nodes is wrong, that is their most common wrong count. Otherwise it is the highest right one.
    """
    fate = expected.fate(count_by_node, lagging_nodes, node_count)
    if fate is WriteFate.LOST:
        caught_up_counts = [count for node, count in count_by_node.items() if node not in lagging_nodes and count >= 0]
        wrong_counts = [count for count in caught_up_counts if count not in expected.allowed]
        return mode(wrong_counts)
    if fate in (WriteFate.DURABLE, WriteFate.DIVERGED):
        right_counts = [count for count in count_by_node.values() if count in expected.allowed]
        return max(right_counts, default=None)
    return None
