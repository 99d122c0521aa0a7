"""Finds out whether Confman's audit trail is on, which keeps every write with its old and new value for good.

Old events outlive the setting, so only a write that we have just made can tell. To list events, Confman loads all of
that namespace's while writes wait. So we create a namespace with a new name, delete it, and ask for its events. That
leaves two events, and nothing else.
"""

import asyncio
import secrets
from collections.abc import Callable

from confman_tui.clients.bounds import MAX_HEALTH_BYTES
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderGetter, LeaderRequests, StoppedError, unless_stopped
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.tiers import audit_namespace
from confman_tui.systems.builtin.confman import latest_audit_event_request, shows_audit_event

_TIMEOUT_S = 5.0


class AuditTrail:
    """What is known of the trail since the nodes' latest start. Used on the session's loop."""

    def __init__(
        self,
        client: ClusterClient,
        leader_of: LeaderGetter,
        latest_start: Callable[[], float],
        clock: Clock,
        *,
        may_ask: bool,
    ) -> None:
        """``latest_start`` returns when a node may last have been started; 0 if nothing is known of that."""
        self.is_on: bool | None = None
        """None if unknown."""
        self.undeleted_namespaces: set[str] = set()
        """Those that an error or a stop may have left for the cleanup."""
        self._client = client
        self._leader_of = leader_of
        self._latest_start = latest_start
        self._clock = clock
        self._may_ask = may_ask
        self._tried_at: float | None = None
        self._has_asked = False
        """Whether the latest try came as far as the request for the events."""

    @property
    def is_outdated(self) -> bool:
        """Whether a node has been started since the latest try, perhaps with another setting."""
        return self._tried_at is not None and self._latest_start() > self._tried_at

    async def find_out(self, stop: asyncio.Event) -> None:
        """Ask the leader, unless these nodes have been asked. Any error leaves the trail unknown. Call it only
        between runs."""
        if not self._may_ask or stop.is_set() or (self._has_asked and not self.is_outdated):
            return
        self._tried_at = self._clock()
        self._has_asked = False
        try:
            async with asyncio.timeout(_TIMEOUT_S):
                self.is_on = await unless_stopped(self._write_and_ask(), stop)
        except ClusterError, TimeoutError:
            self.is_on = None
        except StoppedError:
            self.is_on = None
            self._has_asked = False

    async def _write_and_ask(self) -> bool | None:
        client = self._client
        requests = LeaderRequests(self._leader_of)
        namespace = audit_namespace(secrets.token_hex(4))
        self.undeleted_namespaces.add(namespace)
        await requests.run_on_leader(client.put_namespace, namespace)
        # A leader that finds the namespace has applied its creation. Otherwise an empty list would prove nothing.
        if not await requests.run_on_leader(client.delete_namespace, namespace):
            return None
        self.undeleted_namespaces.remove(namespace)
        self._has_asked = True
        response = await requests.run_on_leader(client.invoke, latest_audit_event_request(namespace), MAX_HEALTH_BYTES)
        return shows_audit_event(response.status, response.body, namespace)
