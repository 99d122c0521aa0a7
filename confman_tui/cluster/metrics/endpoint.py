"""Serves what a watch sees to Prometheus, over HTTP on a thread of its own."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from prometheus_client import CollectorRegistry, start_http_server
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from confman_tui.cluster.watched import Watched
from confman_tui.core.clock import Clock
from confman_tui.core.errors import UsageError
from confman_tui.settings.values import host_port

_PREFIX = "confman_tui"


class _Figures(Collector):
    def __init__(self, watched: Watched, asked: Callable[[], int], clock: Clock) -> None:
        self._watched, self._asked, self._clock = watched, asked, clock

    def collect(self) -> Iterator[Metric]:
        watched, view = self._watched, self._watched.view
        up = GaugeMetricFamily(f"{_PREFIX}_node_up", "Whether the node responds", labels=["node"])
        leads = GaugeMetricFamily(f"{_PREFIX}_node_leads", "Whether the node is the leader", labels=["node"])
        for node, answers in watched.answers().items():
            up.add_metric([node], answers)
            leads.add_metric([node], view is not None and view.leader == node)
        yield up
        yield leads
        if view is not None and view.term is not None:
            yield GaugeMetricFamily(f"{_PREFIX}_term", "The highest term seen", view.term)
        elections = CounterMetricFamily(f"{_PREFIX}_elections", "Elections since the watch began", labels=["cause"])
        for cause, count in watched.elections.items():
            elections.add_metric([cause.value], count)
        yield elections
        without = watched.without_leader_s(self._clock())
        yield CounterMetricFamily(f"{_PREFIX}_without_leader_seconds", "Time without a leader", without)
        yield CounterMetricFamily(f"{_PREFIX}_requests", "Requests that the watch sent to the nodes", self._asked())


class MetricsEndpoint:
    """Serves from its creation until `close`."""

    def __init__(self, address: tuple[str, int], watched: Watched, asked: Callable[[], int], clock: Clock) -> None:
        """
        Args:
            address: host and port; port 0 is a free one.
            watched: what is served.
            asked: gives the number of requests to the nodes so far.
            clock: the program's clock.

        Raises:
            UsageError: the address can't be used.
        """
        host, port = address
        registry = CollectorRegistry()
        registry.register(_Figures(watched, asked, clock))
        try:
            self._server, self._thread = start_http_server(port, "0.0.0.0" if host == "*" else host, registry)
        except OSError as error:
            raise UsageError(f"--listen {host_port(host, port)} can't be used: {error.strerror or error}") from error
        self.url = f"http://{host_port(host, self._server.server_port)}/metrics"

    def close(self) -> None:
        """Stop serving."""
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()
