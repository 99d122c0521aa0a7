"""Logs what the nodes returned for each key, and repeats the durability check from such a log."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from itertools import groupby

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.rules import ERROR_RESPONSE, KeyExpectation, VerificationCounts, expectation_of
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND as BEHIND
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification

HEALED = 2
"""A flag like `BEHIND`: the key was wrong on a node at first, but correct when read again."""


def read_back_operations(
    namespace: str, key: str, values: Mapping[str, int], behind: Collection[str], healed: bool, at: float
) -> Iterator[Operation]:
    """Yield the `Kind.VERIFY` operations of a key, given a hash of its value on each node (``values``). Nodes that
    agree share one operation, with their URLs joined by spaces. ``behind`` and ``healed`` set `BEHIND` and `HEALED`.
    An `ERROR_RESPONSE` becomes a failed operation."""
    nodes: dict[tuple[int, int], list[str]] = {}
    for node, value in values.items():
        flags = (BEHIND if node in behind else 0) | (HEALED if healed else 0)
        nodes.setdefault((value, flags), []).append(node)
    for (value, flags), alike in nodes.items():
        has_failed = value == ERROR_RESPONSE
        read = NO_VALUE if has_failed else value
        outcome = WriteOutcome.REFUSED if has_failed else WriteOutcome.ACKNOWLEDGED
        yield Operation(Kind.VERIFY, namespace, key, read, at, at, " ".join(alike), outcome, revision=flags)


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
    counts = VerificationCounts([""] * recorded.nodes, violations=violations)
    for wanted, reads in read_back_keys(log):
        digests = {node: read.value if read.ok else ERROR_RESPONSE for read in reads for node in read.node.split()}
        states = {node: wanted.classify(digest) for node, digest in digests.items()}
        behind = [node for read in reads if read.revision & BEHIND for node in read.node.split()]
        healed = bool(reads[0].revision & HEALED)
        counts.count_key(reads[0].namespace, reads[0].key, wanted, states, behind, healed=healed, digests=digests)
    counts.phantom += recorded.late
    unread = recorded.unread + max(0, recorded.checked - counts.checked + counts.untouched)
    return replace(counts.apply_to(recorded, log.outcome_counts()), unread=unread, broken=recorded.broken)
