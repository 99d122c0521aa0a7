"""Logs the load's reads that got another key's entry, or missed a key, for the checks after the run.

These are rare, and each is a violation or may be one. So unlike values (`value_check`), they are never sampled.
"""

from collections.abc import Sequence
from math import inf

from confman_tui.clients.failure_causes import SAVED_CAUSE_TEXT, Cause
from confman_tui.history.operation import NO_VALUE, Kind, Operation, OperationSink
from confman_tui.history.write_outcome import WriteOutcome, bytes_digest
from confman_tui.load.operations.key_requests import KeyRead, ListRequest
from confman_tui.load.operations.mix import PreparedRequest
from confman_tui.load.operations.reads_and_writes import SeededRead, Write
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.workload import OperationKind
from confman_tui.systems import SYSTEMS
from confman_tui.systems.cas import MALFORMED
from confman_tui.systems.interface import OtherKeyError
from confman_tui.systems.plugins.guard import PluginCallError

_Key = tuple[str, str]
"""(namespace, key)"""
_MAX_REMEMBERED_MISSES = 200_000
"""At this number, all are forgotten. A miss may then be logged a second time."""


class KeyCheck:
    """Checks the responses of one load process, and logs to ``sink``."""

    def __init__(self, plan: RunPlan, sink: OperationSink) -> None:
        self._sink = sink
        self._logs_misses = plan.checks_missed_keys
        self._lists_every_key = not SYSTEMS[plan.access.system].facts.filters_listings
        self.needs_successes = self._logs_misses and OperationKind.DELETE in plan.workload.mix
        """Whether successful requests must be passed on too: beside deletes, a read that finds no key is a success."""
        self._missed_at: dict[tuple[_Key, str], float] = {}
        """By key and node, when the latest read was sent whose miss was logged."""
        self._overwritten_at: dict[_Key, float] = {}

    def on_response(
        self,
        prepared: PreparedRequest,
        body: bytes,
        failure: RequestFailure | None,
        node: str,
        started: float,
        ended: float,
    ) -> None:
        """Check the response to ``prepared``. A timeout, an error or an unreadable body says nothing about a key."""
        if failure is None:
            missed = self._missed_by_success(prepared, ended)
        elif failure.is_missing_key:
            missed = prepared.wanted_keys() if isinstance(prepared, SeededRead | KeyRead | ListRequest) else ()
        elif failure.text != SAVED_CAUSE_TEXT[Cause.WRONG_ANSWER]:  # with a detail, the body was not parsed
            return
        elif isinstance(prepared, ListRequest):
            missed = prepared.missed_keys()
        elif isinstance(prepared, SeededRead | KeyRead):
            missed = self._missed_by_wrong_answer(prepared, body, node, started, ended)
        else:
            return
        if self._logs_misses and (self._lists_every_key or not isinstance(prepared, ListRequest)):
            for key in missed:
                self._log_miss(key, node, started, ended)

    def _missed_by_success(self, prepared: PreparedRequest, ended: float) -> Sequence[_Key]:
        if isinstance(prepared, KeyRead | ListRequest):
            return prepared.missed_keys()
        if isinstance(prepared, Write) and prepared.kind is Kind.OVERWRITE:
            self._overwritten_at[prepared.namespace, prepared.key] = ended
        return ()

    def _missed_by_wrong_answer(
        self, prepared: SeededRead | KeyRead, body: bytes, node: str, started: float, ended: float
    ) -> Sequence[_Key]:
        """Return the key if the body says that it is missing. Log the read if the body is another key's entry."""
        try:
            return prepared.wanted_keys() if prepared.read.value(body) is None else ()
        except OtherKeyError as other:
            (key,) = prepared.wanted_keys()
            digest = bytes_digest(other.value.encode("utf-8", "surrogatepass"))
            self._sink.ended(
                Operation(Kind.OTHER_KEY_READ, *key, digest, started, ended, node, WriteOutcome.ACKNOWLEDGED)
            )
        except (*MALFORMED, PluginCallError):
            pass
        return ()

    def _log_miss(self, key: _Key, node: str, started: float, ended: float) -> None:
        """Log a node's first miss of a key, and its first after each overwrite. Whatever explains that miss, as a
        delete does, also explains the following ones."""
        if self._missed_at.get((key, node), -inf) > self._overwritten_at.get(key, -inf):
            return
        if len(self._missed_at) >= _MAX_REMEMBERED_MISSES:
            self._missed_at.clear()
        self._missed_at[key, node] = started
        self._sink.ended(Operation(Kind.MISSED_READ, *key, NO_VALUE, started, ended, node, WriteOutcome.ACKNOWLEDGED))
