"""Scrapes the nodes' metrics, one node at a time and halfway between two health polls.

Parsing a response takes a few ms, which must not count towards a poll's latency.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

import httpx

from confman_tui.clients.bounds import METRICS_BYTES
from confman_tui.clients.exchange import compression_of
from confman_tui.clients.http_failures import classify
from confman_tui.clients.light_transport import LightTransport
from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.metrics.exposition import ExpositionError, parse
from confman_tui.clients.metrics.health import HealthReader
from confman_tui.clients.metrics.totals import NodeTotals
from confman_tui.clients.tls import plain_context
from confman_tui.core.clock import Clock
from confman_tui.settings.values import size_words
from confman_tui.systems.interface import Metrics

CALM_S: Final = 5.0
"""The time between two scrapes of a node while polling is slow."""
ALERT_S: Final = 1.0
WITHOUT_METRICS_S: Final = 60.0
"""A node without metrics is scraped again after this long: it may have been replaced by a newer version."""
TIMEOUT_S: Final = 1.0


class _NoMetricsError(Exception):
    """The node's response has no metrics; the message continues a sentence that starts with the node's name."""

    def __init__(self, text: str, hint: str = "") -> None:
        super().__init__(text)
        self.hint = hint


class _NodeScraper:
    """Scrapes one node, each time over a new connection, since servers close connections that are idle for seconds."""

    def __init__(
        self, node: str, clock: Clock, tls: ssl.SSLContext, metrics: Metrics, identity: Mapping[str, str]
    ) -> None:
        self.node = node
        self._metrics = metrics
        self._health = HealthReader(metrics)
        self._identity = identity
        self._headers = {"Accept": "text/plain", "Accept-Encoding": "identity", "Connection": "close"}
        self.busy = False
        self._clock = clock
        self._transport = LightTransport(tls)
        self._asked = float("-inf")
        self.has_metrics = True
        self._before: tuple[float, NodeTotals] | None = None
        """The time of the last successful scrape, and its totals."""

    def due(self, alert: bool) -> float:
        every = ALERT_S if alert else CALM_S
        return self._asked + (every if self.has_metrics else WITHOUT_METRICS_S)

    async def scrape(self) -> NodeScrape:
        began = self._asked = self._clock()
        try:
            async with asyncio.timeout(TIMEOUT_S):
                body = await self._ask()
            ended = self._clock()
            totals = parse(body, self._metrics.series)
        except (ExpositionError, _NoMetricsError) as error:
            self.has_metrics, self._before = False, None
            hint = error.hint if isinstance(error, _NoMetricsError) else ""
            return NodeScrape(self.node, self._clock(), str(error), hint=hint)
        except TimeoutError:
            return NodeScrape(self.node, self._clock(), "timed out")
        except Exception as error:
            # The error becomes the scrape's result: a defect here must not end the observer.
            return NodeScrape(self.node, self._clock(), classify(error)[1])
        self.has_metrics = True
        before, self._before = self._before, (began, totals)
        activity = totals.since(before[1], before[0], ended) if before else None
        return NodeScrape(self.node, ended, activity=activity, health=self._health.read(body, totals.flushes, ended))

    async def _ask(self) -> bytes:
        """Return the response's body. Raises _NoMetricsError, TimeoutError or httpx.HTTPError."""
        if not self._metrics.path:
            raise _NoMetricsError("has no metrics that this program reads", "")
        request = httpx.Request("GET", self.node + self._metrics.path, headers=self._headers)
        # A bare transport follows no redirects, and the key goes only to a node that asks for it.
        response = await self._transport.handle_async_request(request)
        if response.status_code in (401, 403) and self._identity.keys() - self._headers.keys():
            self._headers = {**self._identity, **self._headers}
            return await self._ask()
        if response.status_code != 200:
            hint = self._metrics.health.hints.get(response.status_code, "")
            raise _NoMetricsError(f"answers {response.status_code} at {self._metrics.path}", hint)
        if compression := compression_of(response.headers):
            raise _NoMetricsError(f"sent an unrequested compressed response ({compression})")
        body = b"".join(response.iter_raw())
        if len(body) > METRICS_BYTES:
            raise _NoMetricsError(f"answers with more than {size_words(METRICS_BYTES)} at {self._metrics.path}")
        return body


class Scraper:
    """Scrapes each node when it is due, but only after a successful poll, so that a node that is down is left alone."""

    def __init__(
        self,
        nodes: Sequence[str],
        report: Callable[[NodeScrape], None],
        *,
        clock: Clock,
        tls: ssl.SSLContext | None,
        metrics: Metrics,
        identity: Mapping[str, str] | None = None,
    ) -> None:
        """``report`` gets each scrape and must return at once. With ``tls`` None, no certificate is accepted.
        ``identity`` holds the headers with the API key, for nodes that require it."""
        tls = tls if tls is not None else plain_context()
        self._scraper_for: Callable[[str], _NodeScraper] = lambda node: _NodeScraper(
            node, clock, tls, metrics, identity or {}
        )
        self._nodes: dict[str, _NodeScraper] = {}
        self.add(nodes)
        self._report = report
        self._clock = clock
        self._next: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[None]] = set()

    def add(self, nodes: Iterable[str]) -> None:
        self._nodes |= {node: self._scraper_for(node) for node in nodes if node not in self._nodes}

    def polled(self, node: str, poll_s: float, alert: bool) -> None:
        """Schedule a due scrape of a node that has just responded, halfway to its next poll, unless another is
        scheduled."""
        scraper = self._nodes[node]
        # The next opportunity may be as late as this one is early.
        if self._next is None and not scraper.busy and self._clock() + poll_s >= scraper.due(alert):
            scraper.busy = True
            self._next = asyncio.get_running_loop().call_later(poll_s / 2, self._begin, scraper)

    def scrape_all(self, nodes: Iterable[str]) -> None:
        for scraper in (self._nodes[node] for node in nodes):
            if scraper.has_metrics and not scraper.busy:
                scraper.busy = True
                self._start(scraper)

    def _begin(self, scraper: _NodeScraper) -> None:
        self._next = None
        self._start(scraper)

    def _start(self, scraper: _NodeScraper) -> None:
        task = asyncio.get_running_loop().create_task(self._scrape(scraper), name=f"scrape {scraper.node}")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _scrape(self, scraper: _NodeScraper) -> None:
        try:
            self._report(await scraper.scrape())
        finally:
            scraper.busy = False

    async def stop(self) -> None:
        """Cancel all scrapes; nothing is reported afterwards."""
        if self._next is not None:
            self._next.cancel()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
