"""Lets the cleanup at shutdown outlast an election, and shows that it waits for one."""

from confman_tui.cluster.states import ClusterView
from confman_tui.core.clock import Clock
from confman_tui.session.events import Phase, PhaseChanged, ProgressMade, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor


def may_be_electing(view: ClusterView) -> bool:
    """Return whether a majority may be about to choose a leader. With three voters:

    - The leader responds: no.
    - Two nodes respond, and neither leads: yes, even while they still name the lost leader.
    - One node responds, and two are down: no, since waiting would not help.
    - Only one node or a proxy is among the endpoints, and responds: yes, since we would not see the leader fail.
    """
    if view.leader is not None and view.leader == view.write_endpoint:
        return False
    responding = [node.node for node in view.nodes if node.is_evidence]
    unobserved = [member.label for member in view.membership.unlisted]
    return bool(responding) and view.membership.spare_votes([*responding, *unobserved]) >= 0


class ElectionWait:
    """The cleanup's wait for a leader, of at most ``limit_s``. Used on the session's loop."""

    def __init__(self, monitor: Monitor, limit_s: float, emit: Sink, clock: Clock) -> None:
        self.limit_s = limit_s
        self._monitor = monitor
        self._emit = emit
        self._clock = clock
        self._shown_s: int | None = None
        """The seconds waited according to the latest event; None unless the wait is shown."""

    @property
    def may_help(self) -> bool:
        return may_be_electing(self._monitor.view)

    def show(self, waited_s: float) -> None:
        """Report each second without a leader, and the cleanup again once there is one."""
        if self._monitor.view.write_endpoint is not None:
            if self._shown_s is not None:
                self._shown_s = None
                self._emit(PhaseChanged(Phase.CLEANING, self._clock(), "a leader is elected"))
        elif self.may_help and waited_s < self.limit_s and int(waited_s) != self._shown_s:
            if self._shown_s is None:
                detail = f"up to {self.limit_s:g} s, to remove the benchmark's keys"
                self._emit(PhaseChanged(Phase.WAITING, self._clock(), detail))
            self._shown_s = int(waited_s)
            self._emit(ProgressMade(Phase.WAITING, self._shown_s, round(self.limit_s), 0.0, self.limit_s - waited_s))
