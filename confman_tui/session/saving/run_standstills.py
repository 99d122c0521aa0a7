"""Announces the standstills of a run's load, and passes them on to the write downtime and the result."""

from collections.abc import Iterable
from operator import attrgetter

from confman_tui.cluster.downtime.write_record import WriteRecord
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.core.periods import Period
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorLimit, exceeded_limit
from confman_tui.results.standstills import StandstillEffect, StandstillLog, unobserved_load
from confman_tui.results.timeline.incident_text import unobserved_text
from confman_tui.session.events import Level, NoticeGiven, Sink


class RunStandstills:
    """The polls go on while the load stands still, so the run's timeline has no such interval: a node's outage or an
    election in that time is still observed. Used on the session's loop."""

    def __init__(self, plan: RunPlan, writes: WriteRecord, emit: Sink) -> None:
        self._log = StandstillLog()
        self._workload = plan.workload
        self._writes = writes
        self._emit = emit

    def record(self, sample: SecondSample) -> StandstillEffect | None:
        """Add the next sample. Return None unless a standstill has disturbed it."""
        is_first = bool(sample.standstills) and not self._log.periods
        disturbance = self._log.add(sample)
        for standstill in sample.standstills:
            self._leave_out_of_downtime(standstill)
        if is_first and (periods := self._log.periods):
            self._emit(NoticeGiven(Level.WARNING, unobserved_text(unobserved_load(periods[0])), sample.end))
        return disturbance

    def conclude(self) -> None:
        """Allow for a worker that never ran again."""
        for standstill in self._log.periods[-1:]:
            self._leave_out_of_downtime(standstill)

    def _leave_out_of_downtime(self, standstill: Period) -> None:
        if self._workload.records_writes:  # or else only the probe measures downtime
            self._writes.record_load_standstill(standstill)

    def is_only_limit(self, sample: SecondSample) -> bool:
        """Return whether the load lagged in this second without lacking CPU, because something made it stand still."""
        if not sample.standstills or self._workload.can_block_itself:
            return False
        return exceeded_limit(sample) is GeneratorLimit.LAG

    def added_to(self, intervals: Iterable[Unobserved], start: float, end: float) -> tuple[Unobserved, ...]:
        """Return the intervals of the polls and the standstills of this period, oldest first."""
        return tuple(sorted((*intervals, *self._log.intervals(start, end)), key=attrgetter("start")))
