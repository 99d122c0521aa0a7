"""Scrapes the nodes' metrics, one node at a time and halfway between two health polls: parsing a response takes a few
ms, which must not count towards a poll's latency."""

import asyncio
import re
import ssl
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

import httpx

from confman_tui.clients.bounds import MAX_METRICS_BYTES
from confman_tui.clients.exchange import compression_of
from confman_tui.clients.http_failures import classify
from confman_tui.clients.light_transport import LightTransport
from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.metrics.exposition import ExpositionError, parse
from confman_tui.clients.metrics.health import HealthReader, member_id_in_metrics
from confman_tui.clients.metrics.totals import NodeTotals
from confman_tui.clients.throttle import retry_after_s
from confman_tui.clients.tls import plain_context
from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.sizes import format_size
from confman_tui.core.supervision import report_if_bug
from confman_tui.systems.builtin.confman_metrics import DEMO_TARGET_INFO
from confman_tui.systems.interface import Metrics
from confman_tui.systems.members import MAX_MEMBERS

SLOW_INTERVAL_S: Final = 5.0
FAST_INTERVAL_S: Final = 1.0
"""Seconds between a node's scrapes while health polls are sped up after trouble; otherwise `SLOW_INTERVAL_S`."""
NO_METRICS_INTERVAL_S: Final = 60.0
"""A node without metrics is scraped again after this long: it may have been replaced by a newer version."""
TIMEOUT_S: Final = 1.0


class _NoMetricsError(Exception):
    """The node's response has no metrics. The text says why, such as "answers 404"; ``hint`` suggests a fix."""

    def __init__(self, text: str, hint: str = "") -> None:
        super().__init__(text)
        self.hint = hint


class _ThrottledScrapeError(Exception):
    def __init__(self, wait_s: float) -> None:
        self.wait_s = wait_s


class _NodeScraper:
    """Scrapes one node, each time over a new connection, since servers close connections that are idle for seconds."""

    def __init__(
        self, node: str, clock: Clock, tls: ssl.SSLContext, metrics: Metrics, auth_headers: Mapping[str, str]
    ) -> None:
        self.node = node
        self._metrics = metrics
        self._health_by_member: dict[str, HealthReader] = {}
        self._identity = auth_headers
        self._headers = {"Accept": "text/plain", "Accept-Encoding": "identity", "Connection": "close"}
        self.busy = False
        self.version = ""
        """The node's, as of its latest poll."""
        self.is_node = False
        """Whether the endpoint has responded to a poll as a node. Until then it may be anything, and gets no key."""
        self._clock = clock
        self._transport = LightTransport(tls)
        self._last_scrape_at = float("-inf")
        self.has_metrics = True
        self.is_demo = False
        self._previous_totals: tuple[float, NodeTotals] | None = None

    def next_scrape_at(self, polling_fast: bool) -> float:
        every = FAST_INTERVAL_S if polling_fast else SLOW_INTERVAL_S
        return self._last_scrape_at + (every if self.has_metrics else NO_METRICS_INTERVAL_S)

    def _counts_pre_votes_as_candidacies(self) -> bool:
        since = self._metrics.candidates_pre_vote_since
        return since is not None and tuple(map(int, re.findall(r"[0-9]{1,6}", self.version))) >= since

    async def scrape(self, is_balancer: bool) -> NodeScrape:
        began = self._last_scrape_at = self._clock()
        try:
            async with asyncio.timeout(TIMEOUT_S):
                body = await self._fetch_metrics()
            ended = self._clock()
            totals = parse(body, self._metrics.series)
        except (ExpositionError, _NoMetricsError) as error:
            self.has_metrics, self._previous_totals = False, None
            hint = error.hint if isinstance(error, _NoMetricsError) else ""
            return NodeScrape(self.node, self._clock(), str(error), hint=hint)
        except _ThrottledScrapeError as error:
            self._last_scrape_at += max(error.wait_s, SLOW_INTERVAL_S - FAST_INTERVAL_S)
            return NodeScrape(self.node, self._clock(), "throttled")
        except TimeoutError:
            return NodeScrape(self.node, self._clock(), "timed out")
        except Exception as error:
            report_if_bug(error)
            return NodeScrape(self.node, self._clock(), classify(error)[1])
        self.has_metrics = True
        self.is_demo = DEMO_TARGET_INFO.encode() in body
        before, self._previous_totals = self._previous_totals, (began, totals)
        # Behind a load balancer, each scrape may reach another member, whose counters can't be subtracted.
        activity = totals.since(before[1], before[0], ended) if before and not is_balancer else None
        if activity is not None and self._counts_pre_votes_as_candidacies():
            activity = replace(activity, to_candidate=0, pre_votes=activity.to_candidate)
        member_id = member_id_in_metrics(body, self._metrics)
        if len(self._health_by_member) > MAX_MEMBERS:
            self._health_by_member.clear()
        reader = self._health_by_member.setdefault(member_id, HealthReader(self._metrics))
        health = reader.read(body, totals.timing("flushes"), ended, ended - began)
        return NodeScrape(
            self.node,
            ended,
            activity=activity,
            health=health,
            member_id=member_id,
            process_started_at=totals.process_start,
        )

    async def _fetch_metrics(self) -> bytes:
        if not self._metrics.path:
            raise _NoMetricsError("not read on this system")
        request = httpx.Request("GET", self.node + self._metrics.path, headers=self._headers)
        # A bare transport follows no redirects, and the key goes only to a node that asks for it.
        response = await self._transport.handle_async_request(request)
        if response.status_code in (401, 403) and self.is_node and self._identity.keys() - self._headers.keys():
            self._headers = {**self._identity, **self._headers}
            return await self._fetch_metrics()
        if response.status_code == 429:
            raise _ThrottledScrapeError(retry_after_s(response.headers.get("retry-after", "")))
        if response.status_code != 200:
            hint = self._metrics.health.hints.get(response.status_code, "")
            raise _NoMetricsError(f"answers {response.status_code} at {self._metrics.path}", hint)
        if compression := compression_of(response.headers):
            raise _NoMetricsError(f"sent an unrequested compressed response ({compression})")
        body = b"".join(response.iter_raw())
        if len(body) > MAX_METRICS_BYTES:
            raise _NoMetricsError(f"answers with more than {format_size(MAX_METRICS_BYTES)} at {self._metrics.path}")
        return body


class CommitCounts(NamedTuple):
    by_node: Mapping[str, int | None]
    """The commits of each node since its start; None if it did not show them."""
    is_demo: bool = False


async def commit_counts(
    nodes: Iterable[str], clock: Clock, tls: ssl.SSLContext, metrics: Metrics, auth_headers: Mapping[str, str]
) -> CommitCounts:
    """Scrape these responding nodes now."""
    scrapers = [_NodeScraper(node, clock, tls, metrics, auth_headers) for node in nodes]
    for scraper in scrapers:
        scraper.is_node = True
    scrapes = await asyncio.gather(*(scraper.scrape(is_balancer=False) for scraper in scrapers))
    by_node = {scrape.node: None if scrape.health is None else scrape.health.commits for scrape in scrapes}
    return CommitCounts(by_node, any(scraper.is_demo for scraper in scrapers))


class Scraper:
    """Scrapes each node when it is due, but only after a poll, so that a node that is down is left alone."""

    def __init__(
        self,
        nodes: Sequence[str],
        report: Callable[[NodeScrape], None],
        *,
        clock: Clock,
        tls: ssl.SSLContext | None,
        metrics: Metrics,
        auth_headers: Mapping[str, str] | None = None,
    ) -> None:
        """``report`` gets each scrape and must return at once. With ``tls`` None, no certificate is accepted."""
        tls = tls if tls is not None else plain_context()
        self._scraper_for = partial(
            _NodeScraper, clock=clock, tls=tls, metrics=metrics, auth_headers=auth_headers or {}
        )
        self.balancers: Collection[str] = ()
        """The endpoints that are load balancers, whose counters can't be compared from one scrape to the next."""
        self._nodes: dict[str, _NodeScraper] = {}
        self.add(nodes)
        self._report = report
        self._clock = clock
        self._next_scrape_timer: asyncio.TimerHandle | None = None
        self._tasks: set[asyncio.Task[None]] = set()

    def add(self, nodes: Iterable[str]) -> None:
        self._nodes |= {node: self._scraper_for(node) for node in nodes if node not in self._nodes}

    def on_poll(self, node: str, poll_s: float, polling_fast: bool, version: str = "") -> None:
        """Schedule a due scrape of the polled node halfway to its next poll, unless a scrape is scheduled."""
        scraper = self._nodes[node]
        scraper.is_node = True
        scraper.version = version or scraper.version
        # The next opportunity may be as late as this one is early.
        is_due = self._clock() + poll_s >= scraper.next_scrape_at(polling_fast)
        if is_due and self._next_scrape_timer is None and not scraper.busy:
            scraper.busy = True
            self._next_scrape_timer = asyncio.get_running_loop().call_later(poll_s / 2, self._on_timer, scraper)

    def on_timeout(self, node: str, polling_fast: bool) -> None:
        """Make a due scrape of a node whose poll has timed out. If it succeeds, the node is not frozen."""
        scraper = self._nodes[node]
        if scraper.has_metrics and not scraper.busy and self._clock() >= scraper.next_scrape_at(polling_fast):
            scraper.busy = True
            self._start(scraper, reports_failure=False)

    def scrape_all(self, nodes: Iterable[str]) -> None:
        """Scrape these nodes, which respond to polls, at once."""
        for scraper in (self._nodes[node] for node in nodes):
            scraper.is_node = True
            if scraper.has_metrics and not scraper.busy:
                scraper.busy = True
                self._start(scraper)

    def _on_timer(self, scraper: _NodeScraper) -> None:
        self._next_scrape_timer = None
        self._start(scraper)

    def _start(self, scraper: _NodeScraper, *, reports_failure: bool = True) -> None:
        task = start_task(self._scrape(scraper, reports_failure), name=f"scrape {scraper.node}")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _scrape(self, scraper: _NodeScraper, reports_failure: bool) -> None:
        try:
            scrape = await scraper.scrape(scraper.node in self.balancers)
            if reports_failure or not scrape.detail:
                self._report(scrape)
            else:
                scraper.has_metrics = True  # an error of a node in trouble does not show that it has none
        finally:
            scraper.busy = False

    async def stop(self) -> None:
        """Cancel all scrapes; nothing is reported afterwards."""
        if self._next_scrape_timer is not None:
            self._next_scrape_timer.cancel()
        await cancel_and_wait(self._tasks)
