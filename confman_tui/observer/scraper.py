"""Reads the nodes' metrics rarely, one node at a time and halfway between two health polls: parsing an answer takes a
few ms, which must not count towards a poll's latency."""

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
"""Time between two scrapes of a node while the watch is calm …"""
ALERT_S: Final = 1.0
"""… and while it is alert."""
WITHOUT_METRICS_S: Final = 60.0
"""A node that has no metrics is asked again after this long: it may have been replaced by a newer one."""
TIMEOUT_S: Final = 1.0


class _NoMetricsError(Exception):
    """The node's answer has no metrics; the message continues a sentence that starts with the node's name."""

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
        """Whether it is being scraped or is about to be."""
        self._clock = clock
        self._transport = LightTransport(tls)
        self._asked = float("-inf")
        """When it was last asked, in seconds on the program's clock."""
        self.has_metrics = True
        """False if its last answer had none."""
        self._before: tuple[float, NodeTotals] | None = None
        """Its last totals, with the time of their request."""

    def due(self, alert: bool) -> float:
        """When to ask it again."""
        every = ALERT_S if alert else CALM_S
        return self._asked + (every if self.has_metrics else WITHOUT_METRICS_S)

    async def scrape(self) -> NodeScrape:
        """Scrape the node once."""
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
            # The error becomes the scrape's result: a defect here must not end the watch.
            return NodeScrape(self.node, self._clock(), classify(error)[1])
        self.has_metrics = True
        before, self._before = self._before, (began, totals)
        activity = totals.since(before[1], before[0], ended) if before else None
        return NodeScrape(self.node, ended, activity=activity, health=self._health.read(body, totals.flushes, ended))

    async def _ask(self) -> bytes:
        """The body of its answer. Raises _NoMetricsError, TimeoutError, httpx.HTTPError."""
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
    """Scrapes each node when it is due, after it has answered a poll, so that a node that is down is not asked."""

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
        """
        Args:
            nodes: base URLs.
            report: takes each scrape; must return at once.
            clock: the program's.
            tls: which certificates are accepted; None: none.
            metrics: what the nodes have.
            identity: headers with the key, for nodes that want it.
        """
        tls = tls if tls is not None else plain_context()
        self._scraper_for: Callable[[str], _NodeScraper] = lambda node: _NodeScraper(
            node, clock, tls, metrics, identity or {}
        )
        self._nodes: dict[str, _NodeScraper] = {}
        self.add(nodes)
        self._report = report
        self._clock = clock
        self._next: asyncio.TimerHandle | None = None
        """The timer of the next scrape."""
        self._tasks: set[asyncio.Task[None]] = set()

    def add(self, nodes: Iterable[str]) -> None:
        """Also scrape those of these nodes that are new."""
        self._nodes |= {node: self._scraper_for(node) for node in nodes if node not in self._nodes}

    def polled(self, node: str, poll_s: float, alert: bool) -> None:
        """The node has answered a poll; the next one is due ``poll_s`` later. It is scraped in between if it is due and
        no other node is scraped then."""
        scraper = self._nodes[node]
        # The next opportunity may be as late as this one is early.
        if self._next is None and not scraper.busy and self._clock() + poll_s >= scraper.due(alert):
            scraper.busy = True
            self._next = asyncio.get_running_loop().call_later(poll_s / 2, self._begin, scraper)

    def scrape_all(self, nodes: Iterable[str]) -> None:
        """Scrape these nodes now, due or not."""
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
        """End; nothing is reported after it."""
        if self._next is not None:
            self._next.cancel()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
