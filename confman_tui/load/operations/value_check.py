"""Picks the values that the load has read and that need a check after the run.

A store must never return a value that nobody wrote. `confman_tui.checks.values` checks that after the run, by comparing
the values that were read with the writes in the history. Logging every read for this would be far too costly. So each
Locust user passes its responses to `ValueCheck`, which accepts two kinds of values at once:

- The value that the key was seeded with before the run. It is computed from the key's name.
- A counter with a correct checksum (`confman_tui.load.operations.cas_requests`).

Any other value is logged as a `Kind.VALUE_READ`. That is no verdict yet: the value is usually that of an overwrite.

Example: a key is seeded with 100 bytes. A read at 1.0 s returns them, and nothing is logged. A read at 2.0 s returns
only the first 99 bytes, and is logged. A read at 3.0 s returns the same 99 bytes, and is not logged again.

A run reads one of two sets of seeded keys. The *tier* is the data set that runs share, whose values all have one size.
A workload with overwrites, deletes, lists or counters has a *key space* of its own instead (`RunPlan.key_space`).
"""

from collections.abc import Sequence

from confman_tui.clients.failure_causes import SAVED_CAUSE_TEXT, Cause
from confman_tui.history.operation import Kind, Operation, OperationSink
from confman_tui.history.write_outcome import WriteOutcome, bytes_digest
from confman_tui.load.operations.cas_requests import is_intact_counter
from confman_tui.load.operations.mix import PreparedRequest
from confman_tui.load.operations.reads_and_writes import SeededRead, compared_seeded_bytes
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.cas import MALFORMED
from confman_tui.systems.interface import Entry
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.workloads.data.seeded_values import seeded_sizes, seeded_value

PAUSE_S = 0.004
PAUSE_S_PER_BYTE = 3e-6
"""With ``--check-values sample``, each checked response is followed by a pause in which successful reads are not
checked. It lasts `PAUSE_S`, plus this for each byte of the body: about 200 times as long as the check took."""
_MAX_REMEMBERED_VALUES = 200_000
"""At this number, all remembered values are forgotten. A value may then be logged a second time."""


class ValueCheck:
    """Checks the values in the responses of one load process, and logs those that it can't accept to ``sink``."""

    def __init__(self, plan: RunPlan, sink: OperationSink) -> None:
        self._sink = sink
        self._checks_all = plan.check_values == "all"
        self._next_sample_at = 0.0
        self._seen: set[int] = set()
        """A hash of the key and the value for each value that was already logged, or accepted as the seeded value."""
        self._key_space = keys = plan.key_space
        self._size_weights = plan.workload.size_weights(plan.payload_bytes)
        self._workload_sizes = seeded_sizes(keys.count, self._size_weights) if keys is not None else []
        """The size of each seeded value in the key space, by the key's number."""
        self._tier_value_bytes = plan.seeded_bytes
        self._reads_tier = keys is None and plan.seeded_bytes > 0 and OperationKind.GET in plan.workload.mix
        self.samples_successes = not (self._reads_tier and compared_seeded_bytes(plan) >= plan.seeded_bytes)
        """Whether successful responses need a check. They don't if each read of the tier already compares its whole
        value with the seeded value, and fails if they differ. With much data, a read compares only a prefix."""

    def on_response(
        self,
        prepared: PreparedRequest,
        body: bytes | None,
        failure: RequestFailure | None,
        node: str,
        started: float,
        ended: float,
    ) -> None:
        """Check the values in the response to ``prepared``, unless the response is skipped.

        - The request succeeded: the response is checked, except during the pause between two samples.
        - The request failed because its body was not the expected one: the response is always checked, since it is the
          most likely to hold a value that nobody wrote.
        - The request failed in another way, as by a timeout: there is no value to check.
        """
        if failure is None:
            if ended < self._next_sample_at or not self.samples_successes:
                return
        elif failure.text != SAVED_CAUSE_TEXT[Cause.WRONG_ANSWER]:
            # The text is compared, not the cause: a WRONG_ANSWER with a detail, such as "compressed", means that the
            # request has not parsed the body.
            return
        try:
            entries = self._values_in(prepared, body or b"")
        except (*MALFORMED, PluginCallError):
            return  # the body has no value; whether that is a failure is for the request to decide
        for entry in entries:
            self._check(entry, node, started, ended)
        if entries and not self._checks_all:
            self._next_sample_at = ended + PAUSE_S + PAUSE_S_PER_BYTE * len(body or b"")

    def _values_in(self, prepared: PreparedRequest, body: bytes) -> Sequence[Entry]:
        """Return the keys and values in a response. A request in the key space extracts them with its own ``values_in``
        method. A request without that method, such as a put, returns no values."""
        if isinstance(prepared, SeededRead):
            value = prepared.read.value(body) if self._reads_tier else None
            return [] if value is None else [Entry(*prepared.key, value)]
        values_in = getattr(prepared, "values_in", None)
        return [] if values_in is None else values_in(body)

    def _check(self, entry: Entry, node: str, started: float, ended: float) -> None:
        """Log the value, unless it is an intact counter, is the seeded value, or was seen at this key before."""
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
            # For a VALUE_READ, `revision` holds the value's length in bytes, not a revision of the store.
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
