"""Collects what the nodes use and log during one run."""

from collections import Counter, defaultdict
from collections.abc import Collection
from pathlib import Path

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.logged_errors import ErrorTally
from confman_tui.cluster.node_logs import BoundedLog, NodeLogLine
from confman_tui.cluster.node_usage import NodeResources, NodeUsage, UsageTotals
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.events import NodesSampled
from confman_tui.settings.workload import OperationKind
from confman_tui.storage.files.node_log_file import MAX_NODE_LOG_CHARS, save_node_log

_MAX_UNCERTAIN_SHARE_OF_WRITES = 0.1


class RunNodes:
    """Used on the session's loop, except for `save_log`."""

    def __init__(self, began: float, chosen_names: NodeNames) -> None:
        self._chosen_names = chosen_names
        self.began = began
        """When the run was prepared, shortly before its load; earlier lines are not saved."""
        self.totals = UsageTotals()
        self.latest: tuple[NodeUsage, ...] = ()
        self.errors_by_node = defaultdict[str, ErrorTally](ErrorTally)
        self._log = BoundedLog(MAX_NODE_LOG_CHARS)
        self._skipped_lines = 0
        self._closed = False

    def record(self, event: NodesSampled) -> None:
        if not self._closed:
            self.latest = event.usage
            self.totals.add(event.at, event.usage)
            self._log.extend(line for line in event.lines if line.at >= self.began and not line.may_be_old)
            self._skipped_lines += event.skipped_lines

    def close(self) -> None:
        """Ignore further readings, so that another thread may save the log."""
        self._closed = True

    def resources(self, outcome: RunOutcome, nodes: Collection[str]) -> tuple[NodeResources, ...]:
        """Return nothing unless all ``nodes`` were measured: the peak of some could pass a threshold that all fail."""
        found = self.totals.between(outcome.started, outcome.ended)
        return found if {resources.node for resources in found}.issuperset(nodes) else ()

    def errors_and_marks(self) -> list[NodeLogLine]:
        return [line for line in self._log.lines() if line.is_error_or_marked]

    def save_log(self, folder: Path, origin: float) -> None:
        """Write the log, with times since ``origin``, unless no log was read that may be saved. Raises ResultsError."""
        if self._log.added or any(usage.disk_bytes is not None for usage in self.latest):
            save_node_log(
                folder, self._log.lines(), origin, self._log.dropped + self._skipped_lines, self._chosen_names
            )


def written_bytes_of(
    plan: RunPlan, outcome: RunOutcome, log: OperationLog, verification: Verification | None
) -> int | None:
    """Return the bytes of the values that the load wrote, also by indeterminate writes that were applied. Return None
    if too many of those remain uncertain, or if the workload's values are not known."""
    if not plan.workload.has_known_requests:
        return None
    kinds = (OperationKind.PUT, OperationKind.OVERWRITE)
    written = sum(part.ok for kind, part in outcome.operations.items() if kind in kinds)
    namespaces = {*plan.namespaces, *(plan.key_space.namespaces if plan.key_space else ())}
    indeterminate = Counter(
        write.kind
        for namespace in namespaces
        for write in log.writes(namespace, WriteOutcome.UNKNOWN)
        if write.start >= outcome.started
    )
    lowest, highest = _applied_puts(indeterminate[Kind.PUT], verification)
    written += lowest
    uncertain = highest - lowest + indeterminate[Kind.OVERWRITE]  # the read-back sees only a key's last value
    return plan.value_bytes * written if uncertain <= _MAX_UNCERTAIN_SHARE_OF_WRITES * written else None


def _applied_puts(indeterminate: int, verification: Verification | None) -> tuple[int, int]:
    """Return the (lowest, highest) number of the load's indeterminate puts that were applied. The read-back counts them
    together with others, such as the probe's."""
    if verification is None or not verification.conclusive:
        return 0, indeterminate
    not_found = verification.unknown - verification.recovered
    unchecked = max(0, verification.acknowledged + verification.unknown - verification.checked)
    return max(0, indeterminate - not_found), min(indeterminate, verification.recovered + unchecked)
