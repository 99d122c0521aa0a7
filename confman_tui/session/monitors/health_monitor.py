"""Emits the cluster's health: at once when it changes, and otherwise periodically."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from math import inf
from typing import TYPE_CHECKING

from confman_tui.cluster.health.differing_data import DifferingData
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.health.first_evidence import FindingPeriods
from confman_tui.cluster.health.injected import with_injected_causes
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.health.record import shows_end_of
from confman_tui.cluster.health.repeated_errors import RepeatedErrors
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.node_logs import LoggedError
from confman_tui.cluster.states import ClusterView, NodeState, Poll
from confman_tui.results.timeline.observed_events import HealthChanged

if TYPE_CHECKING:
    from confman_tui.session.events import Sink


EMIT_INTERVAL_S = 1.0
INCONCLUSIVE_HEALTH_EMIT_INTERVAL_S = 0.25
UNDER_LOAD_EMIT_INTERVAL_S = 5.0
"""The interval during an undisturbed run: longer, because any work on this thread delays the load's requests."""
COUNTERS_INTERVAL_S = 1.0
"""The interval of metrics scrapes while the Raft log, or a member's progress in it, seems to stand still."""
_HIDDEN_BY_ELECTIONS = (Problem.MEMBER_STALLED, Problem.LINK_DOWN)
"""The problems that are only assessed while there is a leader."""


class HealthMonitor:
    """Assesses the cluster's health from polls and emits `HealthChanged`. Used on the session's loop."""

    def __init__(self, tracker: HealthTracker, emit: Sink, read_counters: Callable[[], None] = lambda: None) -> None:
        """``read_counters`` requests an early scrape of all nodes' metrics."""
        self.tracker = tracker
        self._first_poll_at = inf
        self._is_outdated = False
        self.current: ClusterHealth | None = None
        """The latest health; None until all endpoints were polled and the first checks are conclusive or 1 s old."""
        self.faults_in_effect: Callable[[], Sequence[Fault]] = tuple
        """Returns this program's faults whose effects are to be expected now."""
        self._read_counters = read_counters
        self._counters_read_at = -inf
        self._emit = emit
        self._ever_raised: set[object] = set()
        self._out_of_sight: list[HealthFinding] = []
        self._repeated_errors = RepeatedErrors()
        self._differing_data = DifferingData()
        self._periods = FindingPeriods()

    def record_logged_errors(self, errors: Sequence[LoggedError], may_quote: bool) -> None:
        self._is_outdated |= self._repeated_errors.record(errors, may_quote=may_quote)

    def record_data_check(self, view: ClusterView, *, right: Iterable[str], differing: Iterable[str]) -> None:
        """Note the nodes whose data a check has found to be right, and to differ from the others'."""
        if self._differing_data.record_check(view, right=right, differing=differing):
            self.refresh(view)

    def on_poll(self, poll: Poll, view: ClusterView, *, view_changed: bool, under_load: bool, in_doubt: bool) -> None:
        """Record a poll, and emit the health if that is due.

        ``in_doubt`` means that it is too early to blame a node for its failed poll. Nothing is emitted then. Otherwise:

        - The first health waits until every endpoint was polled, and then until it is *settled* (longer observation
          would not change it) or 1 s has passed since the first poll. So a cluster does not look unhealthy just because
          it is new to us.
        - A later health is emitted at once after a change. Without a change, it is repeated every 0.25 s while it is
          not settled, and otherwise every second, or every 5 s ``under_load``.
        """
        self._is_outdated |= self.tracker.record_poll(poll) or view_changed
        if view_changed:
            self._differing_data.forget_rebuilt(view)
        if in_doubt:
            return
        if self.current is None:
            self._first_poll_at = min(self._first_poll_at, view.at)
            due = all(node.state is not NodeState.UNKNOWN for node in view.nodes)
            due = due and (view.at - self._first_poll_at >= EMIT_INTERVAL_S or self.tracker.assess(view).settled)
        else:
            usual_s = UNDER_LOAD_EMIT_INTERVAL_S if under_load else EMIT_INTERVAL_S
            every_s = usual_s if self.current.settled else INCONCLUSIVE_HEALTH_EMIT_INTERVAL_S
            due = self._is_outdated or view.at - self.current.at >= every_s
        if due:
            self.refresh(view)
        if self.tracker.awaits_counters and view.at - self._counters_read_at >= COUNTERS_INTERVAL_S:
            self._counters_read_at = view.at
            self._read_counters()

    def refresh(self, view: ClusterView) -> ClusterHealth:
        """Assess the health now, emit `HealthChanged` even if nothing changed, and return the health.

        The event also says how the findings differ from the previous health's:

        - *Raised*: the finding is new, or its severity has changed. It is also *recurring* if it was raised earlier in
          the session.
        - *Cleared*: the problem is over. A change of severity clears nothing, and neither does a problem that is only
          hidden (`_clear`).
        """
        before = self.current
        faults = self.faults_in_effect()
        health = self._differing_data.applied_to(with_injected_causes(self.tracker.assess(view), faults))
        health = self._repeated_errors.applied_to(health, view, has_faults=bool(faults))
        health = self._periods.applied_to(health)
        self.current = health
        self._is_outdated = False
        old = {finding.key: finding for finding in before.findings} if before is not None else {}
        remaining = {(finding.problem, finding.about) for finding in health.findings}
        raised = tuple(finding for finding in health.findings if finding.key not in old)
        vanished = [finding for finding in old.values() if (finding.problem, finding.about) not in remaining]
        cleared = self._clear(vanished, health)
        news = (
            before is None
            or bool(raised or vanished or cleared)
            or _states_and_fault_tolerance(before) != _states_and_fault_tolerance(health)
        )
        recurring = tuple(finding for finding in raised if finding.key in self._ever_raised)
        self._ever_raised.update(finding.key for finding in raised)
        self._emit(HealthChanged(health, news, raised, cleared, recurring))
        return health

    def _clear(self, vanished: Sequence[HealthFinding], health: ClusterHealth) -> tuple[HealthFinding, ...]:
        """Return the findings that are over now, of the ``vanished`` ones and those that vanished earlier.

        A stalled member or a cut link is only assessed while there is a leader. If n3 applies no entries and then the
        leader is killed, n3's finding vanishes although n3 is still stuck. Such a finding waits in ``_out_of_sight``
        until the health shows its end, or until it is found again.
        """
        present = {(finding.problem, finding.about) for finding in health.findings}
        absent = [
            finding for finding in (*self._out_of_sight, *vanished) if (finding.problem, finding.about) not in present
        ]
        self._out_of_sight = [
            finding
            for finding in absent
            if finding.problem in _HIDDEN_BY_ELECTIONS and not shows_end_of(finding, health)
        ]
        return tuple(finding for finding in absent if finding not in self._out_of_sight)


def _states_and_fault_tolerance(health: ClusterHealth) -> list[object]:
    states = (
        (member.name, member.role, member.voter, member.works, member.error, member.evidence.connect_error)
        for member in health.members
    )
    return [*states, health.tolerates, health.tolerates_at_most]
