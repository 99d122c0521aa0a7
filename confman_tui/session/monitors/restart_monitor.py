"""Reports restarts of the whole cluster that this program did not cause. Used on the session's loop."""

from collections import deque
from collections.abc import Callable
from dataclasses import replace
from math import inf

from confman_tui.cluster.restarts.detector import RestartDetector
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.cluster.states import ClusterView
from confman_tui.core.clock import Clock
from confman_tui.elections.election import Election
from confman_tui.results.timeline.roles import MAX_RECORDS
from confman_tui.session.events import ClusterRestarted, Sink


class RestartMonitor:
    def __init__(self, emit: Sink, clock: Clock, is_our_fault: Callable[[], bool], *, is_measuring: bool) -> None:
        """``is_our_fault`` returns whether this program accounts for nodes that are all down."""
        self.detector = RestartDetector()
        self.restarts: deque[ClusterRestart] = deque(maxlen=MAX_RECORDS)
        self._is_our_fault = is_our_fault
        self.is_measuring = is_measuring
        """Whether a run or a watch is in progress."""
        self._emit = emit
        self._clock = clock

    @property
    def is_undecided(self) -> bool:
        """Whether the nodes are away, or have only just returned and may still turn out to be new."""
        return self.detector.is_undecided(self._clock())

    def on_view(self, view: ClusterView) -> ClusterRestart | None:
        """Return the restart that this view proves, if any."""
        found = self.detector.record_view(view, is_our_fault=self._is_our_fault())
        if found is None:
            return None
        if found.settled_at is None:
            self.restarts.append(replace(found, is_between_runs=not self.is_measuring))
        else:
            self.restarts[-1] = replace(self.restarts[-1], settled_at=found.settled_at)
        self._emit(ClusterRestarted(self.restarts[-1]))
        return self.restarts[-1] if found.settled_at is None else None

    def with_restart(self, election: Election) -> Election:
        """Return the election, marked if a restart lies between the loss of its old leader and the new one."""
        served_at = inf if election.serving_s is None else election.origin + election.serving_s
        for restart in self.restarts:
            if election.origin <= restart.down_at < served_at:
                return replace(election, restart_away_s=restart.away_s)
        return election
