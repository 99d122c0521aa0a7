"""Disk space that no cleanup frees, because the system never deletes large values."""

from collections.abc import Callable, Mapping

from confman_tui.core.sizes import format_size
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.events import Level
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.interface import Facts


class PermanentSpace:
    """Estimates the bytes per node that writes leave behind permanently, and tells the user before and after."""

    def __init__(self, facts: Facts, notice: Callable[[str, Level], None], *, matters: bool = True) -> None:
        self.matters = matters
        """False for a cluster that this program has started."""
        self._facts = facts
        self._notice = notice
        self._used_bytes = 0
        self._has_warned = False

    def bytes_of_values(self, count: float, size_weights: Mapping[int, float]) -> int:
        """Return what stays of ``count`` distinct values whose sizes have these weights."""
        if not (self.matters and (smallest := self._facts.keeps_values_from)):
            return 0
        kept = sum(size * weight for size, weight in size_weights.items() if size >= smallest)
        return round(count * kept / sum(size_weights.values()))

    def bytes_of_writes(self, plan: RunPlan, writes: float) -> int:
        """Return what stays of this many of a run's writes. Values that are not known don't count."""
        if not (plan.workload.has_known_requests and plan.write_share):
            return 0
        sizes = plan.workload.size_weights(plan.payload_bytes)
        values = writes * (1 - plan.workload.request_share(OperationKind.DELETE) / plan.write_share)
        if plan.payload_kind is PayloadKind.SAME and self._facts.stores_equal_values_once:
            values = min(values, len(sizes) * max(1, plan.workers))
        return self.bytes_of_values(values, sizes)

    def warn(self, size_bytes: int, condition: str = "", *, avoidable: bool = False) -> None:
        """Say that this much may stay, if anything does. ``avoidable``: ``--payload-kind same`` would save space."""
        if size_bytes:
            self._has_warned = True
            text = (
                f"up to {format_size(size_bytes)} on each node's disk may stay used permanently{condition}: {self._why}"
            )
            saves = avoidable and self._facts.stores_equal_values_once
            self._notice(f"{text}; --payload-kind same avoids most of it" if saves else text, Level.WARNING)

    def add_seeded(self, count: int, size_weights: Mapping[int, float]) -> None:
        """Count values that are about to be seeded, with a warning unless one was given."""
        size_bytes = self.bytes_of_values(count, size_weights)
        self._used_bytes += size_bytes
        if not self._has_warned:
            self.warn(size_bytes)

    def add_run(self, plan: RunPlan, writes: int) -> None:
        self._used_bytes += self.bytes_of_writes(plan, writes)

    @property
    def what_stays_text(self) -> str:
        """A sentence on the space that this session has taken permanently; empty if there is none."""
        if not self._used_bytes:
            return ""
        return f"about {format_size(self._used_bytes)} stay on each node's disk: {self._why}"

    def report_what_stays(self) -> None:
        if text := self.what_stays_text:
            self._notice(f"the keys are removed, but {text}", Level.WARNING)

    def report_what_clean_leaves(self) -> None:
        """Say what the ``clean`` command can't remove, and can't see either."""
        if self.matters and self._facts.keeps_values_from:
            self._notice(f"disk space that earlier runs took may stay used: {self._why}", Level.INFO)

    @property
    def _why(self) -> str:
        sized = f"values of {format_size(self._facts.keeps_values_from)} and more"
        return f"{self._facts.title} never deletes {self._facts.never_deleted or sized}"
