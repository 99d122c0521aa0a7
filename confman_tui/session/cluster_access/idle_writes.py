"""Keeps an idle dashboard from filling Confman's audit trail.

Between runs, the probe writes once a second and the tier's claim is renewed every 5 s. With the trail on, both *rest*
instead: the claim is only read, and the probe writes only after a sign of trouble (`PollingMode.needs_write`), or while
a node has not been seen to apply a write since its return, or ever.
"""

import asyncio
from collections.abc import Callable
from math import inf

from confman_tui.cluster.states import ClusterView
from confman_tui.core.event_loop import start_task
from confman_tui.observer.messages import IdleCheck
from confman_tui.session.cluster_access.audit_trail import AuditTrail
from confman_tui.session.cluster_access.tier_claim import TierClaim
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.monitors.health_monitor import COUNTERS_INTERVAL_S


class IdleWrites:
    """Decides what is written from `begin` to `end` of an idle time. Used on the session's loop."""

    def __init__(self, trail: AuditTrail, claim: TierClaim, monitor: Monitor) -> None:
        self.on_trail_switched: Callable[[], None] = lambda: None
        """Called when the dashboard is idle, and the trail turns out to be on, or no longer."""
        self.are_resting = False
        """Whether the trail was on when the dashboard was last idle."""
        self._trail = trail
        self._claim = claim
        self._monitor = monitor
        self._is_idle = False
        self._scraped_at = -inf
        self._stop_asking = asyncio.Event()
        self._asking: asyncio.Task[None] | None = None

    def begin(self) -> None:
        self._is_idle = True
        self.on_view(self._monitor.view)

    async def end(self) -> None:
        """Let the probe write as usual. The claim is renewed again from `TierClaim.resume` on."""
        await self.close()
        self._monitor.observer.set_idle_check(IdleCheck.REGULAR)

    async def close(self) -> None:
        """Begin no further write, and wait a moment for those about the trail."""
        self._is_idle = False
        if self._asking is not None and not self._asking.done():
            self._stop_asking.set()
            await asyncio.wait([self._asking])

    def on_view(self, view: ClusterView) -> None:
        if not self._is_idle:
            return
        if self._is_time_to_ask_again(view):
            self._stop_asking.clear()
            self._asking = start_task(self._trail.find_out(self._stop_asking), name="audit trail")
        if self.are_resting != bool(self._trail.is_on):
            self.are_resting = not self.are_resting
            self.on_trail_switched()
        observer = self._monitor.observer
        if not self.are_resting:
            observer.set_idle_check(IdleCheck.REGULAR)
            return
        self._claim.rest()
        awaits_applying = self._monitor.health.tracker.progress.awaits_applying(view)
        observer.set_idle_check(IdleCheck.REGULAR if awaits_applying else IdleCheck.AFTER_TROUBLE)
        if awaits_applying and view.at - self._scraped_at >= COUNTERS_INTERVAL_S:
            self._scraped_at = view.at
            observer.scrape_all()  # the sooner the counters show it, the fewer writes it takes

    def _is_time_to_ask_again(self, view: ClusterView) -> bool:
        """Return whether nodes were started, perhaps with another setting, and nothing stands against a write."""
        is_asking = self._asking is not None and not self._asking.done()
        if is_asking or not self._trail.is_outdated or view.write_endpoint is None:
            return False
        return self._claim.is_held and not self._claim.is_read_back_due()
