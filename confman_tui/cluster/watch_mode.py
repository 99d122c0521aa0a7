"""Decides how closely to watch the cluster: calm while all is well, alert after any sign of trouble.

Polls and probe writes take capacity of the nodes from the load. So while all is well, the watch is calm: few polls, and
no probe during a run. The first sign of trouble makes it alert: polls and probe writes every 50 ms, until writes have
been acknowledged again and all nodes have agreed for 3 s. Pure: times are arguments.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from confman_tui.cluster.states import FAILED_STATES, WELL_STATES, ClusterView, Poll, PollKind

DEFAULT_POLL_S = 0.25
DEFAULT_POLL_ALERT_S = 0.05
DEADLINE_S = 0.39
"""By default, a poll without an answer for this long has failed. (A late answer is reported earlier.)"""
PROBE_TIMEOUT_S = 2.0
"""Default deadline of a probe write."""
PROBE_IDLE_S = 1.0
"""Seconds between probe writes while calm and without a run."""
PROBE_ALERT_S = 0.05
WELL_FOR_S = 3.0
"""How long everything must be well before the watch is calm again."""
LATE_POLL_S = 0.2
"""A poll's answer that takes longer is a sign of trouble."""
LATE_WRITE_S = 0.2
"""A write that is in flight for longer is a sign of trouble …"""
LATE_WRITE_TIMES = 4.0
"""… if that is also this many times the p99 of the last seconds: slow writes alone are not."""
LATE_FIRST_WRITE_S = 1.0
"""The same while it is not known yet how long writes take on this cluster."""


def late_write_s(p99_s: float | None) -> float:
    """For how long a write may be in flight before that is a sign of trouble, in seconds.

    On a slow cluster a fixed limit would keep the watch alert: its probe writes slow down all writes, themselves too.

    Args:
        p99_s: p99 of the latencies in the last seconds; None if there were none.
    """
    return LATE_FIRST_WRITE_S if p99_s is None else max(LATE_WRITE_S, LATE_WRITE_TIMES * p99_s)


@dataclass(frozen=True, slots=True)
class WatchPace:
    """The configured intervals of the watch, in seconds."""

    poll_s: float = DEFAULT_POLL_S
    """Between two polls of a node while calm."""
    poll_alert_s: float = DEFAULT_POLL_ALERT_S
    """The same while alert."""
    probe_s: float | None = None
    """A probe write is sent when no write was started for this long, calm or alert; 0: never; None: as needed."""
    poll_timeout_s: float = DEADLINE_S
    """After which a poll is given up."""

    def polls_every(self, alert: bool) -> float:
        """Seconds between two polls of one node."""
        return min(self.poll_s, self.poll_alert_s) if alert else self.poll_s

    def probes_every(self, alert: bool, running: bool) -> float:
        """Seconds without a started write after which the probe writes; 0: it does not.

        Args:
            alert: whether the watch is.
            running: whether a run is in progress: its own writes show whether writing works, and probe writes would
                slow down its reads.
        """
        if self.probe_s is not None:
            return self.probe_s
        if alert:
            return PROBE_ALERT_S
        return 0.0 if running else PROBE_IDLE_S


@dataclass(frozen=True, slots=True)
class WatchUse:
    """The additional load that watching put on the cluster."""

    pace: WatchPace
    """The configured intervals."""
    polls: int = 0
    """Health polls, of all nodes together."""
    probe_writes: int = 0
    alert_s: float = 0.0
    """For how long the watch was alert, in seconds."""
    scrapes: int = 0
    """How often a node was asked for its metrics."""

    def since(self, before: WatchUse) -> WatchUse:
        """The difference since ``before``."""
        return replace(
            self,
            polls=self.polls - before.polls,
            probe_writes=self.probe_writes - before.probe_writes,
            alert_s=max(0.0, self.alert_s - before.alert_s),
            scrapes=self.scrapes - before.scrapes,
        )

    def with_more(self, more: WatchUse) -> WatchUse:
        """The sum of both."""
        return replace(
            self,
            polls=self.polls + more.polls,
            probe_writes=self.probe_writes + more.probe_writes,
            alert_s=self.alert_s + more.alert_s,
            scrapes=self.scrapes + more.scrapes,
        )


class WatchMode:
    """Switches the watch between calm and alert. It begins alert, so that the cluster's state is known soon, and
    becomes calm once the nodes agree, without the wait that follows trouble."""

    def __init__(self, at: float) -> None:
        """``at``: now, in seconds."""
        self.alert = True
        self.reason = "nothing is known yet"
        """The first sign of the present alert, or of the last one, in words."""
        self._sign_at = at
        """The last sign."""
        self._well_since: float | None = None
        """Since when everything has been well, if it is."""
        self._first = True
        """Whether there was no trouble yet, and the nodes have not agreed yet."""
        self._answered: dict[str, bool] = {}
        """Whether each node's last answer was valid."""

    def sign(self, at: float, reason: str) -> bool:
        """Take a sign of trouble, present or expected. Returns whether the watch became alert."""
        self._sign_at = max(self._sign_at, at)
        self._well_since = None
        self._first = False
        if self.alert:
            return False
        self.alert, self.reason = True, reason
        return True

    def polled(self, poll: Poll, changed: bool) -> bool:
        """Take a finished poll. Returns whether the watch became alert.

        Args:
            poll: the poll.
            changed: whether it changed the leader, a term or a state.
        """
        answered = poll.kind is PollKind.ANSWER
        before, self._answered[poll.node] = self._answered.get(poll.node, True), answered
        if changed and not (self._first and answered):
            return self.sign(poll.answered, f"{poll.node}: {_change(poll)}")
        # a node that was already away is no news, one that answered until now is
        if before and not answered:
            return self.sign(poll.answered, f"{poll.node}: {poll.detail or poll.kind.value}")
        if answered and poll.answered - poll.sent > LATE_POLL_S:
            return self.sign(poll.answered, f"{poll.node}: its answer was late")
        return False

    def waits_for(self, node: str, at: float) -> bool:
        """A poll of this node has had no answer for `LATE_POLL_S`. Returns whether the watch became alert."""
        return self._answered.get(node, True) and self.sign(at, f"{node}: no answer yet")

    def tick(self, at: float, view: ClusterView, started: float, acknowledged: float) -> bool:
        """Check the time. Returns whether the watch became calm.

        Args:
            at: now.
            view: what is known of the cluster.
            started: when the last write of any source was started; 0: never.
            acknowledged: the start of the latest acknowledged write; 0: there was none.
        """
        if not self.alert:
            return False
        # Without any writes (the probe is off, the run only reads), there is none to wait for.
        writes_go = acknowledged > self._sign_at or started <= self._sign_at
        if not (writes_go and agrees(view)):
            self._well_since = None
        elif self._first:
            self._first = self.alert = False
            return True
        elif self._well_since is None:
            self._well_since = at
        elif at - self._well_since >= WELL_FOR_S:
            self.alert = False
            return True
        return False


def agrees(view: ClusterView) -> bool:
    """Whether there is a leader, and all other nodes that answer follow it in its term.

    Failed nodes are left out: otherwise the watch would stay alert, and disturb every run, as long as a node is away.
    """
    if view.leader is None:
        return False
    return all(
        node.state in FAILED_STATES
        or (node.state in WELL_STATES and node.names_leader == view.leader and node.term in (None, view.term))
        for node in view.present
    )


def _change(poll: Poll) -> str:
    if poll.kind is not PollKind.ANSWER:
        return poll.detail or poll.kind.value
    ready = "ready" if poll.ready else "not ready"
    return f"{ready}, {poll.role}, term {poll.term}"
