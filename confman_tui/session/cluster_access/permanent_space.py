"""Disk space that no cleanup frees, because the system never deletes large values, or keeps an audit trail."""

from collections.abc import Callable, Mapping

from confman_tui.core.sizes import MB, format_size
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.events import Level
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.interface import Facts

MIN_REPORTED_BYTES = 10 * MB
"""Every write adds to an audit trail, so less is not worth a warning. The default suite leaves at most half of it."""
_AUDIT_EVENT_BYTES = 100
"""What an event takes besides its values."""


class PermanentSpace:
    """Estimates the bytes per node that writes leave behind permanently, and tells the user before and after."""

    def __init__(
        self,
        facts: Facts,
        notice: Callable[[str, Level], None],
        is_audited: Callable[[], bool] = bool,
        *,
        matters: bool = True,
    ) -> None:
        """``is_audited`` returns whether an audit trail is known to keep each write's old and new value."""
        self.matters = matters
        """False for a cluster that this program has started."""
        self._facts = facts
        self._notice = notice
        self._is_audited = is_audited
        self._used_bytes = 0
        self._has_warned = False

    def bytes_of_values(self, count: float, size_weights: Mapping[int, float], *, with_trail: bool = True) -> int:
        """Return what stays of ``count`` distinct values of new keys, whose sizes have these weights."""
        if with_trail and self._is_audited():
            return self._bytes_of_events(count, count, size_weights)
        if not (self.matters and (smallest := self._facts.keeps_values_from)):
            return 0
        kept = sum(size * weight for size, weight in size_weights.items() if size >= smallest)
        return round(count * kept / sum(size_weights.values()))

    def bytes_of_writes(self, plan: RunPlan, writes: float, *, with_trail: bool = True) -> int:
        """Return what stays of this many of a run's writes. Values that are not known don't count."""
        if not (plan.workload.has_known_requests and plan.write_share):
            return 0
        sizes = plan.workload.size_weights(plan.payload_bytes)
        if with_trail and self._is_audited():
            # The event of a put has the new value, that of a delete the old one, and that of an overwrite both.
            overwrites = writes * plan.workload.request_share(OperationKind.OVERWRITE) / plan.write_share
            return self._bytes_of_events(writes, writes + overwrites, sizes)
        values = writes * (1 - plan.workload.request_share(OperationKind.DELETE) / plan.write_share)
        if plan.payload_kind is PayloadKind.SAME and self._facts.stores_equal_values_once:
            values = min(values, len(sizes) * max(1, plan.workers))
        return self.bytes_of_values(values, sizes, with_trail=False)

    def _bytes_of_events(self, events: float, values: float, size_weights: Mapping[int, float]) -> int:
        mean_bytes = sum(size * weight for size, weight in size_weights.items()) / sum(size_weights.values())
        return round(events * _AUDIT_EVENT_BYTES + values * mean_bytes) if self.matters else 0

    def _is_worth_telling(self, size_bytes: int) -> bool:
        return size_bytes >= MIN_REPORTED_BYTES if self._is_audited() else size_bytes > 0

    def warn(self, size_bytes: int, condition: str = "", *, avoidable: bool = False) -> None:
        """Say that this much may stay, unless it is little. ``avoidable``: the values could all be the same."""
        if self._is_worth_telling(size_bytes):
            self._has_warned = True
            text = (
                f"up to {format_size(size_bytes)} on each node's disk may stay used permanently{condition}: {self._why}"
            )
            saves = avoidable and self._facts.stores_equal_values_once and not self._is_audited()
            self._notice(f"{text}; --payload-kind same avoids most of it" if saves else text, Level.WARNING)

    def add_seeded(self, count: int, size_weights: Mapping[int, float]) -> None:
        """Count values that are about to be seeded, with a warning unless one was given."""
        size_bytes = self.bytes_of_values(count, size_weights)
        self._used_bytes += size_bytes
        if not self._has_warned:
            self.warn(size_bytes)

    def add_repeated(self, count: int, value_bytes: int) -> None:
        """Count values that were deleted one by one or seeded once more, which only an audit trail keeps again."""
        if self._is_audited():
            self._used_bytes += self._bytes_of_events(count, count, {value_bytes: 1.0})

    def add_run(self, plan: RunPlan, writes: int) -> None:
        self._used_bytes += self.bytes_of_writes(plan, writes)

    @property
    def what_stays_text(self) -> str:
        """A sentence on the space that this session has taken permanently; empty if that is little."""
        if not self._is_worth_telling(self._used_bytes):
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
        if self._is_audited():
            return f"{self._facts.title}'s audit trail keeps every write's old and new value, also in each snapshot"
        sized = f"values of {format_size(self._facts.keeps_values_from)} and more"
        return f"{self._facts.title} never deletes {self._facts.never_deleted or sized}"
