"""Decides how often to poll the nodes' status, and to send probe writes, which test that writing works. No I/O.

Polls and probe writes take capacity from the load, so normally polls are few and there is no probe during a run. Any
sign of trouble starts fast mode: polls and probe writes every 50 ms, until writes succeed and all nodes have agreed for
3 s. Even a few probe writes a second cost a real Confman much of its read throughput.

Most trouble is a *false alarm*: a busy node has missed a poll, a request was slow, or health needed more evidence. A
run waits those 3 s only after an *incident*: a fault, or a node that went down or reports another role, leader or term.
"""

from dataclasses import dataclass, replace
from enum import Enum, auto

import msgspec

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import FAILED_STATES, HEALTHY_STATES, REFUSAL_STATES, ClusterView, NodeState, Poll
from confman_tui.core.silence import (
    DEFAULT_FAST_POLL_S,
    DEFAULT_POLL_S,
    DEFAULT_POLL_TIMEOUT_S,
    LATE_FIRST_WRITE_S,
    LATE_POLL_S,
    LATE_WRITE_S,
)

PROBE_TIMEOUT_S = 2.0
PROBE_IDLE_S = 1.0
"""The interval between probe writes in normal mode, while no run is in progress."""
FAST_PROBE_INTERVAL_S = 0.05
HEALTHY_BEFORE_NORMAL_MODE_S = 3.0
LATE_WRITE_P99_FACTOR = 4.0
"""A write starts fast mode if it takes longer than both `LATE_WRITE_S` and this many times the p99."""


def late_write_s(p99_s: float | None) -> float:
    """Return how long a write may be in flight before fast mode starts. A fixed limit would keep a slow
    cluster in fast mode, whose probe writes slow down all writes."""
    return LATE_FIRST_WRITE_S if p99_s is None else max(LATE_WRITE_S, LATE_WRITE_P99_FACTOR * p99_s)


class MonitoringIntervals(msgspec.Struct, frozen=True):
    poll_s: float = DEFAULT_POLL_S
    """The interval between two polls of a node in normal mode."""
    poll_alert_s: float = DEFAULT_FAST_POLL_S
    """The interval between two polls of a node in fast mode."""
    probe_s: float | None = None
    """Send a probe write after this many seconds without a write; 0: never; None: depending on the mode."""
    poll_timeout_s: float = DEFAULT_POLL_TIMEOUT_S

    def poll_interval_s(self, fast: bool) -> float:
        return min(self.poll_s, self.poll_alert_s) if fast else self.poll_s

    def probe_interval_s(self, fast: bool, running: bool) -> float:
        """Return the seconds without a write after which the probe writes; 0: never. During a run (``running``), the
        load's own writes show whether writing works, and probe writes would slow down its reads."""
        if self.probe_s is not None:
            return self.probe_s
        if fast:
            return FAST_PROBE_INTERVAL_S
        return 0.0 if running else PROBE_IDLE_S


@dataclass(frozen=True, slots=True)
class MonitoringLoad:
    """The additional load that monitoring put on the cluster."""

    pace: MonitoringIntervals
    polls: int = 0
    probe_writes: int = 0
    alert_s: float = 0.0
    """The time spent polling in fast mode."""
    scrapes: int = 0
    """Requests for the nodes' metrics."""

    def since(self, before: MonitoringLoad) -> MonitoringLoad:
        """Return the load that was added since the earlier totals ``before``."""
        return replace(
            self,
            polls=self.polls - before.polls,
            probe_writes=self.probe_writes - before.probe_writes,
            alert_s=max(0.0, self.alert_s - before.alert_s),
            scrapes=self.scrapes - before.scrapes,
        )

    def plus(self, other: MonitoringLoad) -> MonitoringLoad:
        return replace(
            self,
            polls=self.polls + other.polls,
            probe_writes=self.probe_writes + other.probe_writes,
            alert_s=self.alert_s + other.alert_s,
            scrapes=self.scrapes + other.scrapes,
        )


class _Stage(Enum):
    STARTING = auto()
    """Polls fast, until the nodes first agree on a leader."""
    NORMAL = auto()
    TROUBLE = auto()
    """Polls fast, until the cluster has been healthy for `HEALTHY_BEFORE_NORMAL_MODE_S`."""


class PollingMode:
    """Switches between normal and fast polling. `report_trouble` starts fast mode, and only `tick` ends it."""

    def __init__(self, at: float) -> None:
        self._stage = _Stage.STARTING
        self.reason = "nothing is known yet"
        self._last_trouble_at = at
        self._healthy_since: float | None = None
        self._last_poll_succeeded: dict[str, bool] = {}
        self._last_status: dict[str, tuple[object, ...]] = {}
        self._has_incident = False
        self._is_run_waiting = False

    @property
    def fast(self) -> bool:
        return self._stage is not _Stage.NORMAL

    def report_trouble(self, at: float, reason: str, *, is_incident: bool = False) -> bool:
        """Record an actual or expected cluster problem; return whether this started fast mode."""
        self._has_incident |= is_incident
        self._last_trouble_at = max(self._last_trouble_at, at)
        self._healthy_since = None
        was_normal = self._stage is _Stage.NORMAL
        self._stage = _Stage.TROUBLE
        if was_normal:
            self.reason = reason
        return was_normal

    def end_false_alarm(self) -> None:
        """Let the present fast mode end as soon as the cluster is healthy, unless it has an incident."""
        self._is_run_waiting = self.fast

    def record_poll(self, poll: Poll, changed: bool) -> bool:
        """Record a poll; return whether fast mode began. ``changed``: whether a leader, term or state changed."""
        if poll.kind.is_refusal:
            return False
        responded = poll.kind is PollKind.ANSWER
        responded_before = self._last_poll_succeeded.get(poll.node, True)
        self._last_poll_succeeded[poll.node] = responded
        is_incident = self._has_status_changed(poll)
        if changed and not (self._stage is _Stage.STARTING and responded):
            reason = f"{poll.node}: {_polled_state_text(poll)}"
            return self.report_trouble(poll.answered, reason, is_incident=is_incident)
        # only a node's first failed poll is a sign of trouble
        if responded_before and not responded:
            return self.report_trouble(poll.answered, f"{poll.node}: {poll.detail or poll.kind.value}")
        if responded and poll.answered - poll.sent > LATE_POLL_S:
            return self.report_trouble(poll.answered, f"{poll.node}: its answer was late")
        return False

    def _has_status_changed(self, poll: Poll) -> bool:
        """Record what the node itself reports, and return whether that is new. A timeout reports nothing."""
        if poll.kind is PollKind.TIMEOUT:
            return False
        # The leader of a node that names none is assumed, and is gone whenever that leader misses a poll.
        opinion = () if poll.has_only_role else (poll.ready, poll.leader)
        status = (poll.kind, poll.role, poll.term, *opinion)
        has_changed = self._last_status.get(poll.node, status) != status
        self._last_status[poll.node] = status
        return has_changed

    def on_late_poll(self, node: str, at: float) -> bool:
        return self._last_poll_succeeded.get(node, True) and self.report_trouble(at, f"{node}: no answer yet")

    def needs_write(self, at: float, last_acked_write_start: float) -> bool:
        """Return whether a probe that writes as little as it can must write now.

        One write has to succeed after the start, and after each sign of trouble. After an incident, writes go on for
        `HEALTHY_BEFORE_NORMAL_MODE_S`, to time a downtime that may be about to begin. A node that keeps polling fast
        for hours, because it never becomes ready, is no reason to write.
        """
        is_incident_recent = self._has_incident and at - self._last_trouble_at < HEALTHY_BEFORE_NORMAL_MODE_S
        return is_incident_recent or last_acked_write_start <= self._last_trouble_at

    def tick(self, at: float, view: ClusterView, last_write_start: float, last_acked_write_start: float) -> bool:
        """End fast mode if the trouble is over; return whether it ended. Write start times are 0 before any write."""
        if not self.fast:
            return False
        # Without any writes (the probe is off, the run only reads), there is none to wait for.
        writes_succeed = last_acked_write_start > self._last_trouble_at or last_write_start <= self._last_trouble_at
        if not (writes_succeed and all_follow_leader(view)):
            self._healthy_since = None
            return False
        if self._healthy_since is None:
            self._healthy_since = at
        was_false_alarm = not self._has_incident and all(node.state is not NodeState.SILENT for node in view.nodes)
        may_end_at_once = self._stage is _Stage.STARTING or (self._is_run_waiting and was_false_alarm)
        if may_end_at_once or at - self._healthy_since >= HEALTHY_BEFORE_NORMAL_MODE_S:
            self._stage = _Stage.NORMAL
            self._has_incident = False
            self._is_run_waiting = False
        return not self.fast


def all_follow_leader(view: ClusterView) -> bool:
    """Return whether all responding nodes follow one leader. A node that stays down, or refuses the polls, must not
    prolong fast mode."""
    if view.leader is None:
        return view.leader_is_hidden
    return all(
        node.state in FAILED_STATES | REFUSAL_STATES
        or (node.state in HEALTHY_STATES and node.names_leader == view.leader and node.term in (None, view.term))
        for node in view.present
    )


def _polled_state_text(poll: Poll) -> str:
    if poll.kind is not PollKind.ANSWER:
        return poll.detail or poll.kind.value
    ready = "ready" if poll.ready else "not ready"
    return f"{ready}, {poll.role}, term {poll.term}"
