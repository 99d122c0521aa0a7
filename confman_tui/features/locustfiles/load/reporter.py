"""Reports a locustfile's run from its worker to the main process, second by second."""

from collections.abc import Callable
from math import ceil
from typing import Any

from locust.runners import STATE_CLEANUP, STATE_STOPPED

from confman_tui.core.clock import now
from confman_tui.core.periods import Period
from confman_tui.core.silence import MIN_UNOBSERVED_S, STALL_THRESHOLD_S
from confman_tui.features.locustfiles.load.meter import Meter
from confman_tui.features.locustfiles.load.protocol import (
    Message,
    RemarkReport,
    ResetIgnored,
    SecondReport,
    TaskErrorsReport,
    UsersStopping,
)
from confman_tui.features.locustfiles.load.task_errors import TaskErrorCounter
from confman_tui.load.base_run import LAST_SECOND_EXTENSION_S, TICK_S
from confman_tui.load.metrics.cpu_wait import WorkerCpu
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.stalls import oldest_s
from confman_tui.load.metrics.standstills import StandstillDetector
from confman_tui.load.workers.protocol.messages import TroubleSeen, sanitize_own_text


class Reporter:
    """Sends a run's counts. As in Locust's statistics, a run lasts until its last request, such as one in ``on_stop``;
    the time that the users need to stop without sending anything does not count."""

    def __init__(
        self, name: str, runner: Any, meter: Meter, errors: TaskErrorCounter, send: Callable[[Message], None]
    ) -> None:
        self.has_ignored_reset = False
        """Whether the file has reset Locust's statistics since the last report."""
        self._name = name
        self._runner = runner
        self._meter = meter
        self._errors = errors
        self._send = send
        self._started = self._clock_offset_s = self._lag_s = self._next_report_at = 0.0
        self._stopped_at: float | None = None
        self._users = self._second_number = self._errors_sent = 0
        self._remarked = False

    def begin(self, started: float, warmup_s: float, clock_offset_s: float) -> None:
        """Drop the requests so far. ``clock_offset_s`` converts this process's times to the main process's."""
        self._started, self._next_report_at, self._clock_offset_s = started, started + 1, clock_offset_s
        self.drop_unreported()
        self._meter.begin(started, warmup_s)
        self._cpu = WorkerCpu(self._name)
        self._standstills = StandstillDetector(started)

    def load_end(self) -> LoadEnd:
        return self._meter.load_end(self._started)

    def drop_unreported(self) -> None:
        self._meter.close_second(max(self._started, self._meter.recorder.second_start), 0, 0.0)

    def next_tick_at(self) -> float:
        return min(now() + TICK_S, self._next_report_at)

    def tick(self, due: float) -> None:
        """Measure how late the timer for the time ``due`` is, and send whatever is to be reported."""
        meter, at = self._meter, now()
        self._lag_s = max(self._lag_s, at - due)
        self._standstills.note_running(at)
        meter.recorder.mark_reads(at)
        if meter.outage_text or oldest_s(meter.in_flight, at) > STALL_THRESHOLD_S:
            trouble, meter.outage_text = meter.outage_text or "a request is stalled", ""
            self._send(TroubleSeen(0, sanitize_own_text(trouble)))
        if self._stopped_at is None and self._runner.state not in (STATE_CLEANUP, STATE_STOPPED):
            self._users = len(self._runner.user_greenlets)
        if at < self._next_report_at:
            return
        if self._stopped_at is None:
            self._next_report_at = self._started + int(at - self._started) + 1
            self._users = len(self._runner.user_greenlets)
            self._report(at, int(at - self._started))
        else:
            self._next_report_at = at + 1
            self.report_since_stop()

    def stop(self) -> None:
        """Note that the run is over, except for the requests of users and listeners that are still finishing."""
        if self._stopped_at is None:
            self._stopped_at = now()
            self._users = len(self._runner.user_greenlets) or self._users
            self._next_report_at = self._stopped_at + 1
            self._send(UsersStopping())

    def report_since_stop(self) -> None:
        assert self._stopped_at is not None
        recorder = self._meter.recorder
        end = max(self._stopped_at, self._meter.last_request_at, recorder.second_start)
        if end > recorder.second_start or recorder.pending_requests:
            # The load's last second keeps its number, however late its responses come.
            placed_at = self._stopped_at if recorder.second_start < self._stopped_at else end
            number = ceil(placed_at - self._started - LAST_SECOND_EXTENSION_S)
            self._report(end, max(self._second_number + 1, number))
        self._report_errors()
        self._report_ignored_reset()

    def _report(self, at: float, number: int) -> None:
        second, stats = self._meter.close_second(at, self._users, self._lag_s)
        self._second_number, self._lag_s = number, 0.0
        self._cpu.measure(second)
        second.standstills = self._standstills_under_load(at)
        second.shift_clock(self._clock_offset_s)
        self._report_errors()
        self._send(SecondReport(number, second, stats))
        self._report_ignored_reset()
        if (kind := self._meter.unclassified_type) and not self._remarked:
            self._remarked = True
            self._send(RemarkReport(f"requests of the type '{kind}' count as writes; report a read with the type READ"))

    def _standstills_under_load(self, until: float) -> list[Period]:
        """Leave out those before the first user or after the last request, as when a listener blocks."""
        first_user_after_s = self.load_end().first_user_after_s
        if first_user_after_s is None:
            self._standstills.take(until)
            return []
        load_began = self._started + first_user_after_s
        return [
            (max(start, load_began), min(end, until))
            for start, end in self._standstills.take(until)
            if start == end or min(end, until) - max(start, load_began) >= MIN_UNOBSERVED_S
        ]

    def _report_ignored_reset(self) -> None:
        if self.has_ignored_reset:
            self.has_ignored_reset = False
            self._send(ResetIgnored())

    def _report_errors(self) -> None:
        errors = [(key[0], error) for key, error in self._errors.errors.items()]
        if (count := sum(error.count for _, error in errors)) > self._errors_sent:
            self._errors_sent = count
            self._send(TaskErrorsReport(errors))
