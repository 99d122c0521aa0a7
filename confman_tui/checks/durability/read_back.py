"""Logs what the nodes returned for each key, and repeats the durability check from such a log.

After a run, the durability check reads each written key back from every node. Those responses go into the run's
history as `Kind.VERIFY` operations, with flags in their ``revision`` field. So a saved history has all that is needed
to check it again without the cluster.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from itertools import groupby

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.rules import ERROR_RESPONSE, KeyExpectation, VerificationCounts, expectation_of
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND, NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification

HEALED = 2
"""A flag beside `BEHIND` (a node had not caught up): the key was wrong on a node at first, but correct later."""


def read_back_operations(
    namespace: str, key: str, values: Mapping[str, int], behind: Collection[str], healed: bool, at: float
) -> Iterator[Operation]:
    """Yield the `Kind.VERIFY` operations of a key, given what each node returned.

    ``values`` has a hash of the value by node or, for a compare-and-swap counter, the count. Nodes that agree share one
    operation, with their URLs joined by spaces. ``behind`` and ``healed`` set `BEHIND` and `HEALED`. An
    `ERROR_RESPONSE` becomes a failed operation.
    """
    nodes_by_response: dict[tuple[int, int], list[str]] = {}
    for node, value in values.items():
        flags = HEALED if healed else 0
        if node in behind:
            flags |= BEHIND
        nodes_by_response.setdefault((value, flags), []).append(node)
    for (value, flags), nodes in nodes_by_response.items():
        has_failed = value == ERROR_RESPONSE
        read = NO_VALUE if has_failed else value
        outcome = WriteOutcome.REFUSED if has_failed else WriteOutcome.ACKNOWLEDGED
        yield Operation(Kind.VERIFY, namespace, key, read, at, at, " ".join(nodes), outcome, revision=flags)


def read_back_keys(log: OperationLog) -> Iterator[tuple[KeyExpectation, list[Operation]]]:
    """Yield (allowed values, `Kind.VERIFY` reads) for each key that the log shows as read back."""
    seeds = log.seeds()
    for namespace in dict.fromkeys((*log.namespaces, *seeds)):
        writes = {key: [seed] for key, seed in seeds.get(namespace, {}).items()}
        for write in log.writes(namespace):
            writes.setdefault(write.key, []).append(write)
        for key, reads in groupby(log.of_kinds(Kind.VERIFY, namespace=namespace), lambda read: read.key):
            if key in writes:
                yield expectation_of(writes[key]), list(reads)


def verify_again(log: OperationLog, recorded: Verification, violations: Violations) -> Verification:
    """Repeat the verification from a complete log. ``recorded`` supplies only what the log lacks: the nodes and keys
    that could not be read, and phantoms that appeared after the run was saved."""
    # A majority depends only on the number of configured nodes; the log lacks the names of the unread nodes.
    counts = VerificationCounts([""] * recorded.nodes, violations=violations)
    for expectation, reads in read_back_keys(log):
        digests = {}
        behind = []
        for read in reads:
            for node in read.node.split():
                digests[node] = read.value if read.ok else ERROR_RESPONSE
                if read.revision & BEHIND:
                    behind.append(node)
        states = {node: expectation.classify(digest) for node, digest in digests.items()}
        first = reads[0]
        healed = bool(first.revision & HEALED)
        counts.count_key(first.namespace, first.key, expectation, states, behind, healed=healed, digests=digests)
    counts.phantom += recorded.late
    # Writes that the run has checked, but whose reads the log lacks, now count as unread too. Unlike
    # `recorded.checked`, `counts.checked` includes the keys that were only seeded (`untouched`).
    unread = recorded.unread + max(0, recorded.checked - counts.checked + counts.untouched)
    return replace(counts.apply_to(recorded, log.outcome_counts()), unread=unread, broken=recorded.broken)
