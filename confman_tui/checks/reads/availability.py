"""Measures how long each node did not serve reads while another node did, from polls and reads of registers (test
keys). A node serves nothing if it refuses connections, or is silent for a reader's timeout. Only reads show whether a
node that responds to polls serves reads too. No I/O.

Example: A serves nothing from 0 to 10 s, and B and C serve nothing from 0 to 2 s. Those 2 s are an outage of the whole
cluster, and count for no node. So A was unavailable for 8 s, and B and C not at all.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum

import msgspec

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import Poll
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.core.silence import DEFAULT_POLL_S
from confman_tui.history.operation import Operation

Period = tuple[float, float]
"""A start time and an end time."""
MAX_PAUSE_S = 1.5
"""A failure is taken to last until the same client's next request, if that is sent within this time."""


class Basis(StrEnum):
    """Which observations a `NodeAvailability` is based on."""

    READS = "reads and polls"
    POLLS = "polls"


@dataclass(frozen=True, slots=True)
class NodeAvailability:
    """How one node served reads in a run. ``times`` counts the separate outages that add up to ``unserved_s``."""

    node: str
    unserved_s: float
    """How long the node refused or ignored reads while another node served them."""
    times: int
    basis: Basis
    reads_failed: int = 0
    """The load's own reads that failed on this node, whatever the other nodes did."""
    returned_errors: bool = False
    """Whether most of its failed polls got an error response."""


class _FailureTracker(msgspec.Struct):
    """Tracks the periods in which one client's consecutive requests to a node failed. A client is a reader, or the
    node's poller. A period lasts only as long as there is evidence of it: it ends with its last failure if the client
    sends nothing for ``max_pause_s``."""

    timeout_s: float
    """How long the node must be silent, without any error, for that to count."""
    max_pause_s: float
    failing_since: float | None = None
    last_failed_at: float = 0.0
    refused: bool = False
    """Whether any failure of the current period was an error rather than a timeout."""
    periods: list[Period] = msgspec.field(default_factory=list)

    def record_failure(self, sent_at: float, ended_at: float, *, refused: bool) -> None:
        if self._has_paused(sent_at):
            self.record_success(sent_at, sent_at)  # only to end the earlier period
        if self.failing_since is None:
            self.failing_since = sent_at
            self.refused = False
        self.refused = self.refused or refused
        self.last_failed_at = ended_at

    def record_success(self, sent_at: float, responded_at: float) -> None:
        self.periods.extend(self._current_period(sent_at, responded_at))
        self.failing_since = None

    def _has_paused(self, next_sent_at: float) -> bool:
        return next_sent_at - self.last_failed_at > self.max_pause_s

    def periods_until(self, end: float) -> list[Period]:
        return [*self.periods, *self._current_period(end, end)]

    def _current_period(self, next_sent_at: float, end: float) -> list[Period]:
        """Return the ongoing failure period, if any: it needs a refusal, or silence for ``timeout_s``."""
        if self.failing_since is None:
            return []
        if self._has_paused(next_sent_at):
            end = self.last_failed_at
        if self.refused or end - self.failing_since >= self.timeout_s:
            return [(self.failing_since, end)]
        return []


class ReadAvailability:
    """Collects the results of a run's reads and polls. All methods belong to one thread."""

    def __init__(self, nodes: Sequence[str], read_timeout_s: float, poll_s: float = DEFAULT_POLL_S) -> None:
        self._nodes = tuple(nodes)
        self._polls = defaultdict[str, _FailureTracker](lambda: _FailureTracker(read_timeout_s, poll_s + MAX_PAUSE_S))
        self._readers = defaultdict[tuple[str, int], _FailureTracker](lambda: _FailureTracker(0.0, MAX_PAUSE_S))
        self._failed_polls = defaultdict[str, Counter[PollKind]](Counter)

    def record_poll(self, poll: Poll) -> None:
        if poll.kind is PollKind.ANSWER:
            self._polls[poll.node].record_success(poll.sent, poll.answered)
        else:
            self._polls[poll.node].record_failure(poll.sent, poll.answered, refused=poll.kind is not PollKind.TIMEOUT)
            self._failed_polls[poll.node][poll.kind] += 1

    def record_read(self, read: Operation) -> None:
        reader = self._readers[read.node, read.client]
        if read.ok:
            reader.record_success(read.start, read.end)
        else:
            reader.record_failure(read.start, read.end, refused=True)

    def between(
        self, start: float, end: float, basis: Basis, unobserved: Iterable[Unobserved] = ()
    ) -> tuple[NodeAvailability, ...]:
        """Return each node's availability in the observed part of a period. Pass `Basis.READS` only if all nodes were
        read throughout."""
        unserved_by_node = {
            node: _merge_and_clip(self._unserved_periods(node, end, basis), start, end) for node in self._nodes
        }

        # Time counts against no node if none of them served, or if the whole cluster was not observed.
        none_served = [(start, end)]
        for periods in unserved_by_node.values():
            none_served = _intersection(none_served, periods)
        not_observed = [(interval.start, interval.end or end) for interval in unobserved if not interval.node]
        excused = _merge_and_clip(none_served + not_observed, start, end)

        availabilities = []
        for node, periods in unserved_by_node.items():
            unserved_s = max(0.0, _seconds_outside(periods, excused))
            times = sum(_seconds_outside([period], excused) > 0 for period in periods)
            failed_polls = self._failed_polls[node]
            returned_errors = failed_polls[PollKind.SERVER_ERROR] > failed_polls.total() / 2
            availabilities.append(NodeAvailability(node, unserved_s, times, basis, returned_errors=returned_errors))
        return tuple(availabilities)

    def _unserved_periods(self, node: str, end: float, basis: Basis) -> list[Period]:
        clients = [self._polls[node]]
        # A result that is said to be based on polls must leave out the few reads that were sent to time a recovery.
        if basis is Basis.READS:
            clients += [reader for (read_node, _), reader in self._readers.items() if read_node == node]
        periods = []
        for client in clients:
            periods += client.periods_until(end)
        return periods


def _merge_and_clip(periods: Iterable[Period], start: float, end: float) -> list[Period]:
    """Return the periods' parts between ``start`` and ``end``, sorted, with those that overlap merged into one."""
    clipped = [(max(since, start), min(until, end)) for since, until in periods]
    merged: list[Period] = []
    for since, until in sorted(clipped):
        if until <= since:
            continue
        if merged and since <= merged[-1][1]:
            previous_since, previous_until = merged.pop()
            merged.append((previous_since, max(until, previous_until)))
        else:
            merged.append((since, until))
    return merged


def _intersection(periods: Iterable[Period], others: Sequence[Period]) -> list[Period]:
    overlaps = []
    for start, end in periods:
        for other_start, other_end in others:
            since = max(start, other_start)
            until = min(end, other_end)
            if since < until:
                overlaps.append((since, until))
    return overlaps


def _seconds_outside(periods: Sequence[Period], others: Sequence[Period]) -> float:
    return _total_seconds(periods) - _total_seconds(_intersection(periods, others))


def _total_seconds(periods: Iterable[Period]) -> float:
    return sum(until - since for since, until in periods)
