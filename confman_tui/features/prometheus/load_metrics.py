"""The metrics of a command with load, from the events of its sessions."""

from collections.abc import Iterator

from prometheus_client.core import GaugeMetricFamily, Metric

from confman_tui.features.prometheus.downtime_metrics import DowntimeCounter, RunDowntime
from confman_tui.features.prometheus.names import PREFIX
from confman_tui.features.prometheus.request_metrics import RequestCounters
from confman_tui.measurement.sample import EngineHealth
from confman_tui.results.tree import runs_in
from confman_tui.session.events import Event, RequestsCounted, SampleRecorded, ScenarioEnded, ScenarioStarted
from confman_tui.session.session import Session


class LoadMetrics:
    def __init__(self) -> None:
        self._requests = RequestCounters()
        self._downtime = DowntimeCounter()

    def add_event(self, session: Session, event: Event) -> None:
        match event:
            case RequestsCounted(sample):
                self._requests.add(sample)
            case ScenarioStarted():
                self._downtime.abandon_run()
            case SampleRecorded(sample=sample) if session.run is not None:
                run = self._downtime.run or RunDowntime(
                    sample.start, session.run.plan.request_timeout_s, has_steady_probe=bool(session.settings.probe_s)
                )
                self._downtime.add_second(run, sample, session.clock())
            case ScenarioEnded(result):
                self._downtime.end_run(runs_in(result)[-1])  # the result has the earlier repeats too
            case _ if self._downtime.run is not None:
                self._downtime.run.add_event(event)

    def metrics(self, engine: EngineHealth) -> Iterator[Metric]:
        yield from self._requests.metrics()
        users = engine.users if engine.running else 0
        yield GaugeMetricFamily(f"{PREFIX}_load_users", "Users of the load that is going on", users)
        yield from self._downtime.metrics(has_load=engine.running)
