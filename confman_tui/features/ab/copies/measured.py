"""Follows a dashboard's session, to tell the store which builds to copy, and when it may."""

from math import inf

from confman_tui.features.ab.copies.store import BuildCopies
from confman_tui.session.events import Event, NodesSampled, Phase, PhaseChanged
from confman_tui.session.session import Session

_OF_A_RUN = (Phase.SEEDING, Phase.WARMING, Phase.RUNNING, Phase.ROUNDS)
_WITHOUT_MEASURED_LOAD = (Phase.IDLE, Phase.OFFLINE, Phase.SEEDING, Phase.WARMING, Phase.VERIFYING, Phase.CLEANING)
"""Not `Phase.CLOSED`, which an experiment may follow."""


class MeasuredBuilds:
    """Used on the session's loop."""

    def __init__(self, session: Session, copies: BuildCopies) -> None:
        self._session = session
        self._copies = copies
        self._phase = Phase.STARTING
        self._measured_at = -inf
        """The latest time at which a run was prepared or made."""

    def take(self, event: Event) -> None:
        if isinstance(event, PhaseChanged):
            self._phase = event.phase
            self._copies.allow_copying(event.phase in _WITHOUT_MEASURED_LOAD)
        elif not isinstance(event, NodesSampled):
            return
        if self._phase in _OF_A_RUN:
            self._measured_at = self._session.clock()
        if self._phase in (*_OF_A_RUN, Phase.IDLE):  # the builds may be found only after a short run has ended
            self._keep_if_measured()

    def _keep_if_measured(self) -> None:
        cluster = self._session.connection
        if cluster is None:
            return
        known = cluster.node_reader.builds
        nodes = cluster.monitor.view.responding
        if nodes and all(node in known and known[node].started <= self._measured_at for node in nodes):
            self._copies.keep([known[node] for node in nodes], cluster.nodes)
