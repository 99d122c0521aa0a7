"""Asks the leader which followers it hears from and can reach, on a plug-in that has `Plugin.follower_contacts`.

A follower's own status can mislead. A Vault standby that comes back at another address names its leader and forwards
requests, so it looks like a working voter, although the leader can't send it the log.
"""

import asyncio
from dataclasses import replace
from math import inf
from typing import Final

from confman_tui.clients.addresses import is_loopback, normalise, port_of
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import RETRYABLE, DeniedError, ThrottledError
from confman_tui.clients.node_names import NodeAliases
from confman_tui.cluster.discovery import TIMEOUT_S
from confman_tui.cluster.health.leader_contacts import CONTACT_DELAY_S
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.systems.interface import HttpRequest, line
from confman_tui.systems.members import ContactReport, LeaderContact
from confman_tui.systems.plugins.adapter import leader_contacts, reports_contacts

INTERVAL_S: Final = 5.0
RETRY_INTERVAL_S: Final = 0.5
"""The interval right after the leader or a node's state has changed."""
RETRY_PERIOD_S: Final = 3.0
UNCONFIRMED_RETRY_PERIOD_S: Final = 10.0
"""Replaces `RETRY_PERIOD_S` while some follower is not confirmed."""
UNAVAILABLE_INTERVAL_S: Final = 60.0
"""The interval while the check is denied or not offered. Long, because servers may log each denial."""


class FollowerChecker:
    """Runs the check when due, and attaches each result to the next poll. Driven by the polls."""

    def __init__(self, client: ClusterClient, names: NodeAliases, poll_timeout_s: float) -> None:
        self._client = client
        self._is_offered = reports_contacts(client.system)
        self._names = names
        self._timeout_s = max(TIMEOUT_S, 4 * poll_timeout_s)
        self._latest = ContactReport(-inf)
        self._is_attached = True
        self._started_at = -inf
        self._requests = 0
        self._last_request = ""
        self._task: asyncio.Task[None] | None = None

    def attach(self, poll: Poll) -> Poll:
        if self._is_attached and not self._requests:
            return poll
        report = None if self._is_attached else self._latest
        poll = replace(poll, contacts=report, requests=poll.requests + self._requests)
        self._is_attached = True
        self._requests = 0
        return poll

    def start_if_due(self, view: ClusterView) -> None:
        if not self._is_offered or self._task is not None or view.write_endpoint is None or view.membership.unreadable:
            return
        if view.at >= self._due_at(view):
            self._started_at = view.at
            self._task = start_task(self._check(view.write_endpoint, view), name="follower contacts")

    async def stop(self) -> None:
        await cancel_and_wait([self._task])

    def _due_at(self, view: ClusterView) -> float:
        if self._latest.not_checked:
            return self._started_at + UNAVAILABLE_INTERVAL_S
        conclusive_at = view.last_change_at + CONTACT_DELAY_S
        if self._started_at < conclusive_at:
            return min(conclusive_at, max(view.last_change_at, self._started_at + INTERVAL_S))
        reached = sum(not contact.problem for contact in self._latest.contacts)
        is_confirmed = self._latest.at == self._started_at and reached >= len(view.ready) - 1
        is_urgent = view.at - view.last_change_at < (RETRY_PERIOD_S if is_confirmed else UNCONFIRMED_RETRY_PERIOD_S)
        return self._started_at + (RETRY_INTERVAL_S if is_urgent else INTERVAL_S)

    def _record_request(self, request: HttpRequest) -> None:
        self._requests += 1
        self._last_request = line(f"{request.method} {request.path}", 100)

    async def _check(self, node: str, view: ClusterView) -> None:
        try:
            async with asyncio.timeout(self._timeout_s):
                contacts = await self._client.run_plugin_method(
                    node, "follower_contacts", leader_contacts, on_request=self._record_request
                )
            self._latest = ContactReport(view.at, self._with_endpoints(contacts, view))
        except (*RETRYABLE, ThrottledError, TimeoutError):
            return
        except DeniedError:
            self._latest = ContactReport(view.at, not_checked=f"the credentials don't allow {self._last_request}")
        except ClusterError as error:
            if self._latest.contacts:
                return  # the check has worked before, so one odd response must not clear what it found
            self._latest = ContactReport(view.at, not_checked=line(str(error), 200))
        finally:
            self._task = None
        self._is_attached = False

    def _with_endpoints(self, contacts: tuple[LeaderContact, ...], view: ClusterView) -> tuple[LeaderContact, ...]:
        """Return the contacts, each with its endpoint if that is certain. Several may advertise one load balancer."""
        endpoints = [self._endpoint_of(contact.url, view) for contact in contacts]
        return tuple(
            replace(contact, endpoint=endpoint)
            if endpoints.count(endpoint) == 1 and endpoint not in (view.leader, *view.membership.proxies)
            else contact
            for contact, endpoint in zip(contacts, endpoints, strict=True)
        )

    def _endpoint_of(self, advertised_url: str, view: ClusterView) -> str | None:
        """Return the endpoint of the follower that advertises this URL, or None unless that is certain.

        A wrong match would credit one node with another's contact, so an alias that was only guessed from its port does
        not count. The port alone is enough only on this machine: ``localhost:8200`` is the endpoint ``127.0.0.1:8200``,
        if no other loopback endpoint has that port.
        """
        url = normalise(advertised_url)
        if url is None:
            return None
        alias = self._names.aliases.get(url)
        if alias is not None and not self._names.is_guessed(alias):
            return alias
        endpoints = view.membership.endpoints
        if url in endpoints:
            return url
        local = [node for node in endpoints if is_loopback(url) and is_loopback(node) and port_of(node) == port_of(url)]
        return local[0] if len(local) == 1 else None
