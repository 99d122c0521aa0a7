"""Follows the sessions of one command, one after the other, and gives each scrape the metrics so far."""

import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from functools import partial
from math import inf
from threading import Lock

from prometheus_client import generate_latest
from prometheus_client.core import CounterMetricFamily, Metric
from prometheus_client.registry import Collector

from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError
from confman_tui.features.prometheus.cluster_metrics import ClusterCounters, state_metrics
from confman_tui.features.prometheus.endpoint import MetricsEndpoint
from confman_tui.features.prometheus.load_metrics import LoadMetrics
from confman_tui.features.prometheus.names import PREFIX
from confman_tui.measurement.sample import EngineHealth
from confman_tui.printing.line_printer import WarningsOnlyPrinter
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.session.events import ConfigurationChanged, Event, Sink
from confman_tui.session.session import Session
from confman_tui.session.watch.watching import WatchSession
from confman_tui.settings.command_table import ClusterUse, CommandTraits

_TEXT_LIFETIME_S = 0.9
"""Just under the time between two samples."""


class Exporter(Collector):
    """Events come on a session's thread, and scrapes on threads of their own. A scrape only reads the totals that the
    events have left, so the load's thread does nothing for it."""

    def __init__(self, address: tuple[str, int], *, has_load: bool) -> None:
        """Begin to listen; raises UsageError."""
        self._lock = Lock()
        self._session: Session | None = None
        self._timeline = RunTimeline()
        self._connected_until = 0.0
        """The time of the session's latest event while it had a cluster."""
        self._has_told_url = False
        self._cluster_counters = ClusterCounters()
        self._requests_of_watch = 0
        self._load = LoadMetrics() if has_load else None
        self._text = b""
        self._text_expires = -inf
        self._text_lock = Lock()
        self._endpoint = MetricsEndpoint(address, self._metrics_text)

    @property
    def announcement(self) -> str:
        return f"metrics for Prometheus at {self._endpoint.url}"

    def close(self) -> None:
        self._endpoint.close()

    def follow(self, session: Session) -> Sink:
        """Go on with this new session, and return what takes its events."""
        with self._lock:
            self._cluster_counters.update(self._timeline.watched, self._connected_until)
            self._cluster_counters.begin_session()
            self._session = session
            self._timeline = RunTimeline()
            self._has_told_url = False
        return partial(self._on_event, session)

    def _on_event(self, session: Session, event: Event) -> None:
        if session is not self._session:
            return
        with self._lock:
            self._timeline.add_event(event)
            if self._load is not None:
                self._load.add_event(session, event)
            if session.connection is not None:
                self._connected_until = session.clock()
        if isinstance(event, ConfigurationChanged) and not self._has_told_url:
            self._has_told_url = True
            session.notice(self.announcement)

    def _metrics_text(self) -> bytes:
        """Under load, all scrapes of one second share a text, so that many cost the load hardly more than one."""
        with self._text_lock:
            has_load = self._engine_health().running
            if not (has_load and now() < self._text_expires):
                self._text = generate_latest(self)
                self._text_expires = now() + _TEXT_LIFETIME_S if has_load else -inf
            return self._text

    def _engine_health(self) -> EngineHealth:
        return EngineHealth() if self._session is None else self._session.engine.health()

    def collect(self) -> list[Metric]:
        with self._lock:
            of_load = () if self._load is None else self._load.metrics(self._engine_health())
            return [*self._cluster_metrics(), *of_load]

    def _cluster_metrics(self) -> Iterator[Metric]:
        """Without a cluster, as between two sessions, nothing is known of its state, and no time is counted."""
        session = self._session
        watched = self._timeline.watched
        if session is not None and session.connection is not None:
            self._connected_until = session.clock()
            yield from state_metrics(watched)
        self._cluster_counters.update(watched, self._connected_until)
        yield from self._cluster_counters.metrics()
        if isinstance(session, WatchSession):
            with suppress(ClusterError):  # it has no cluster
                self._requests_of_watch = max(self._requests_of_watch, session.requests_sent())
            about = "Requests that the watch sent to the nodes"
            yield CounterMetricFamily(f"{PREFIX}_requests", about, self._requests_of_watch)


@contextmanager
def listening(address: tuple[str, int], command: CommandTraits) -> Iterator[Exporter]:
    """Serve this command's metrics within the context; raises UsageError."""
    with closing(Exporter(address, has_load=not command.only_monitors)) as exporter:
        if command.cluster_use is ClusterUse.ONE_PER_RUN:  # headless, it prints no notice of its many sessions
            WarningsOnlyPrinter(sys.stderr).print_line(exporter.announcement)
        yield exporter
