"""Emits the cluster's health: at once when it changes, and otherwise now and then."""

from __future__ import annotations

from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.states import ClusterView, NodeState, Poll
from confman_tui.session.events import HealthChanged, Sink
from confman_tui.systems.vitals import HealthLimits

EVERY_S = 1.0
UNDER_LOAD_EVERY_S = 5.0
"""During an undisturbed run, where any work on this thread delays the load's requests."""


class HealthMonitor:
    """Used on the session's loop."""

    def __init__(self, limits: HealthLimits, emit: Sink) -> None:
        self.tracker = HealthTracker(limits)
        self.current: ClusterHealth | None = None
        """None until every endpoint has been polled."""
        self._emit = emit

    def on_poll(self, poll: Poll, view: ClusterView, *, view_changed: bool, under_load: bool) -> None:
        """Take a poll and the view that results from it."""
        urgent = self.tracker.take_poll(poll) or view_changed
        if self.current is None:
            due = all(node.state is not NodeState.UNKNOWN for node in view.nodes)
        else:
            due = urgent or view.at - self.current.at >= (UNDER_LOAD_EVERY_S if under_load else EVERY_S)
        if due:
            self.refresh(view)

    def refresh(self, view: ClusterView) -> ClusterHealth:
        """Assess and emit the health now."""
        before, health = self.current, self.tracker.assess(view)
        self.current = health
        old = {finding.key: finding for finding in before.findings} if before is not None else {}
        remaining = {(finding.kind, finding.subject) for finding in health.findings}
        raised = tuple(finding for finding in health.findings if finding.key not in old)
        cleared = tuple(finding for finding in old.values() if (finding.kind, finding.subject) not in remaining)
        news = before is None or bool(raised or cleared) or _outline(before) != _outline(health)
        self._emit(HealthChanged(health, news, raised, cleared))
        return health


def _outline(health: ClusterHealth) -> list[object]:
    return [(member.name, member.role, member.voter) for member in health.members]
