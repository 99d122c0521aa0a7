"""Looks at the values that the load's reads return, and logs those for `confman_tui.checks.values` that only the run's
history can explain. A key's seeded value and an intact counter explain themselves."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.history.operation import Kind, Operation, OperationSink
from confman_tui.history.write_outcome import WriteOutcome, bytes_digest
from confman_tui.load.operations.cas_requests import is_intact_counter
from confman_tui.load.operations.mix import PreparedRequest
from confman_tui.load.operations.reads_and_writes import compared_seeded_bytes
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.failure_causes import SAVED_CAUSE_TEXT, Cause
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.cas import MALFORMED
from confman_tui.systems.interface import Entry, Read
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.workloads.data.seeded_values import seeded_sizes, seeded_value

PAUSE_S = 0.004
PAUSE_S_PER_BYTE = 3e-6
"""A sample skips the reads of this long after each checked response, about 200 times as long as the check took."""
_MAX_REMEMBERED_VALUES = 200_000


class ValueCheck:
    """Checks the responses of one process. A request with values in its response has ``values_in(body)``."""

    def __init__(self, plan: RunPlan, tier_reads: Sequence[Read], sink: OperationSink) -> None:
        self._sink = sink
        self._checks_all = plan.check_values == "all"
        self._next_sample_at = 0.0
        self._seen: set[int] = set()
        """The hashes of the keys with their values that need no second look."""
        self._key_space = keys = plan.key_space
        self._size_weights = plan.workload.size_weights(plan.payload_bytes)
        self._workload_sizes = seeded_sizes(keys.count, self._size_weights) if keys is not None else []
        self._tier_value_bytes = plan.seeded_bytes
        self._tier_reads: dict[int, tuple[Read, tuple[str, str]]] = {}
        if keys is None and plan.seeded_bytes and OperationKind.GET in plan.workload.mix:
            self._tier_reads = {id(read): (read, key) for read, key in zip(tier_reads, plan.keys, strict=True)}
        self.samples_successes = not (self._tier_reads and compared_seeded_bytes(plan) >= plan.seeded_bytes)
        """False if each read compares its whole value by itself, so that only failures need a look."""

    def on_response(
        self,
        prepared: PreparedRequest,
        body: bytes | None,
        failure: RequestFailure | None,
        node: str,
        started: float,
        ended: float,
    ) -> None:
        """Check the values in a response, if it is in the sample. One that its request found wrong always is."""
        if failure is None:
            if ended < self._next_sample_at or not self.samples_successes:
                return
        elif failure.text != SAVED_CAUSE_TEXT[Cause.WRONG_ANSWER]:  # with a detail, the body was not looked at
            return
        try:
            entries = self._values_in(prepared, body or b"")
        except (*MALFORMED, PluginCallError):
            return  # no value, which the request has counted as a failure if it is one
        for entry in entries:
            self._check(entry, node, started, ended)
        if entries and not self._checks_all:
            self._next_sample_at = ended + PAUSE_S + PAUSE_S_PER_BYTE * len(body or b"")

    def _values_in(self, prepared: PreparedRequest, body: bytes) -> Sequence[Entry]:
        if (tier_read := self._tier_reads.get(id(prepared))) is not None:
            read, key = tier_read
            value = read.value(body)
            return [] if value is None else [Entry(*key, value)]
        values_in = getattr(prepared, "values_in", None)
        return [] if values_in is None else values_in(body)

    def _check(self, entry: Entry, node: str, started: float, ended: float) -> None:
        data = entry.value.encode("utf-8", "surrogatepass")
        digest = bytes_digest(data)
        if (seen := hash((entry.namespace, entry.key, digest))) in self._seen or self._is_intact_counter(entry):
            return
        if len(self._seen) >= _MAX_REMEMBERED_VALUES:
            self._seen.clear()
        self._seen.add(seen)
        if not self._is_seeded_value(entry):
            place = (entry.namespace, entry.key)
            outcome = WriteOutcome.ACKNOWLEDGED
            self._sink.ended(
                Operation(Kind.VALUE_READ, *place, digest, started, ended, node, outcome, revision=len(data))
            )

    def _is_intact_counter(self, entry: Entry) -> bool:
        is_counter = self._key_space is not None and entry.namespace == self._key_space.namespaces.counters
        return is_counter and is_intact_counter(entry.key, entry.value, self._size_weights)

    def _is_seeded_value(self, entry: Entry) -> bool:
        size = self._tier_value_bytes
        if self._key_space is not None:
            size = self._workload_sizes[self._key_space.number_of(entry.key)]
        return len(entry.value) == size and entry.value == seeded_value(entry.namespace, entry.key, size)
