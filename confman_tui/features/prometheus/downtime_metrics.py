"""The seconds of write downtime, as a counter that never falls and still ends at the sum of the results.

Downtime is revised: a late report can shorten or disprove it, and a write that hung may turn out to have been
throttled. So during a run, the counter has only a lower bound that has stood for some seconds. The run's result then
adds the rest.
"""

from collections import deque
from collections.abc import Iterator
from math import ceil

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric

from confman_tui.cluster.downtime.write_record import IDLE_S
from confman_tui.cluster.downtime.write_stream import least_duration_s
from confman_tui.features.prometheus.names import PREFIX
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.model import ScenarioResult
from confman_tui.session.events import Event, WindowClosed, WindowRevised, WritesAcknowledged

_LATE_EVIDENCE_S = 1.0
"""How late the end of a write, or a standstill of one of our processes, may be reported."""
_MIN_READING_GAP_S = 0.9
"""After a standstill, the samples of many seconds come at once, and before what is known of the writes."""


class RunDowntime:
    """Follows the write downtime of one run while its load goes on."""

    def __init__(self, load_began: float, request_timeout_s: float, *, has_steady_probe: bool) -> None:
        self.is_measured = False
        """Whether writes would show downtime, by the rule of `ScenarioResult.has_measured_downtime`."""
        self._has_steady_probe = has_steady_probe
        self._has_acknowledgement = False
        self._least_s_by_end: dict[float, float] = {}
        self._least_ongoing_s = 0.0
        self._load_began = load_began
        self._read_at = 0.0
        # For this long, a gap can still turn out to be a throttled write, or a time in which nothing was attempted.
        held_seconds = ceil(max(request_timeout_s, IDLE_S) + _LATE_EVIDENCE_S)
        self._readings_s = deque([0.0], maxlen=held_seconds + 1)
        """The lower bound of all downtime so far, at each of the latest seconds."""

    @property
    def certain_s(self) -> float:
        return min(self._readings_s)

    def add_event(self, event: Event) -> None:
        match event:
            case WritesAcknowledged(counts, at, ongoing):
                self._has_acknowledgement = self._has_acknowledgement or bool(counts)
                self._least_ongoing_s = 0.0 if ongoing is None else least_duration_s(ongoing, at)
            case WindowRevised(window, is_downtime=False) if window.end is not None:
                self._least_s_by_end.pop(window.end, None)
            case WindowClosed(window) | WindowRevised(window) if window.end is not None:
                self._least_s_by_end[window.end] = max(0.0, (window.seconds or 0.0) - window.uncertainty_s)

    def add_second(self, sample: SecondSample, at: float) -> None:
        """Take a reading, now that this sample has come. A result has no downtime from before or after the load."""
        if sample.stopped_at is None and at - self._read_at >= _MIN_READING_GAP_S:
            ended_s = sum(least_s for end, least_s in self._least_s_by_end.items() if end > self._load_began)
            self._readings_s.append(ended_s + self._least_ongoing_s)
            self._read_at = at
        is_locustfile = bool(sample.named)  # its own writes are not recorded, so the probe writes beside it
        is_probed = self._has_acknowledgement and (self._has_steady_probe or is_locustfile)
        if is_probed or (sample.writes_ok and not is_locustfile) or self.certain_s:
            self.is_measured = True


class DowntimeCounter:
    """Adds up the runs of a command. It is unknown, and so absent, until a run has measured downtime."""

    def __init__(self) -> None:
        self.run: RunDowntime | None = None
        self._earlier_runs_s = 0.0
        self._total_s: float | None = None

    def abandon_run(self) -> None:
        """Keep what was counted of a run that has ended without a result, if there is one."""
        if self.run is not None:
            self._earlier_runs_s = max(self._earlier_runs_s, self._total_s or 0.0)
            self.run = None

    def add_second(self, run: RunDowntime, sample: SecondSample, at: float) -> None:
        self.run = run
        run.add_second(sample, at)
        if run.is_measured:
            self._raise_to(self._earlier_runs_s + run.certain_s)

    def end_run(self, result: ScenarioResult) -> None:
        """Should the counter be above the results after all, it waits until later downtime has caught up."""
        self.run = None
        self._earlier_runs_s += sum(outage.seconds for outage in result.outages)
        if result.has_measured_downtime:
            self._raise_to(self._earlier_runs_s)

    def _raise_to(self, seconds: float) -> None:
        self._total_s = max(self._total_s or 0.0, seconds)

    def metrics(self, *, has_load: bool) -> Iterator[Metric]:
        if self._total_s is not None:
            about = "Time in runs in which no write was acknowledged; a lower bound until a run has ended"
            yield CounterMetricFamily(f"{PREFIX}_write_downtime_seconds", about, self._total_s)
        is_measured = has_load and self.run is not None and self.run.is_measured
        about = "Whether a run is going on whose writes would show downtime"
        yield GaugeMetricFamily(f"{PREFIX}_write_downtime_measured", about, is_measured)
