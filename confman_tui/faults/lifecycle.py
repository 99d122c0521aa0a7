"""The life cycle of one fault, requested by a key press, a schedule or a drill. No I/O: time comes from `ClusterView`.

requested -> command finished -> effect observed -> undo requested -> recovery observed

The effect may come before the command finishes, or never. A supervisor may bring the node back before the undo.

`FaultLog` keeps one `FaultCycle` for each fault, and passes it each new view. The *guard* is the separate process that
undoes a fault on the user's nodes if this program does not (`confman_tui.faults.guard`).
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import Enum, auto

import msgspec

from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.downtime.write_window import DowntimePart, DowntimeReason
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.logged_errors import ErrorTally
from confman_tui.cluster.states import NO_RESPONSE_STATES, REFUSAL_STATES, ClusterView, NodeState, NodeView
from confman_tui.core.silence import FAULT_SILENCE_S
from confman_tui.faults.recovery_steps import CatchUpReport, CatchUpState
from confman_tui.settings.faults.kinds import FaultKind

EFFECT_WITHIN_S = 5.0
"""How long after its command has finished a fault may take to become visible in polls."""
SHUTDOWN_WITHIN_S = 20.0
"""Replaces `EFFECT_WITHIN_S` for a graceful stop: servers drain their connections first."""
MAX_HOLD_UP_S = 5.0
"""A fault that ends at an event, as a drill's does, is undone once this program has hung for so long."""
MAX_LEADERLESS_ELECTION_TIMEOUTS = 5
"""Faults are undone after this many of the cluster's longest election timeouts without a leader or a write."""
_EFFECT_AFTER_FAILURE_S = 2.0
"""How long to wait for an effect after a command failed: it may have worked, but cut its own connection."""
_LATE_EXIT_WINDOW_S = 60.0
"""An exit within this time after a successful kill or stop command is still attributed to that command."""
_SIGNAL_DELAY_S = 0.1
"""How long a process may still respond after it was signalled."""
_STAYS_STOPPED_S = 0.25
"""A parent that continues its stopped child, as tmux does with a pane's command, has done so by then."""
_BRIEF_LAG_S = 1.0
"""A sound follower gets each write a moment after its acknowledgement, which does not delay its recovery."""


class FaultTransition(Enum):
    """A step in a fault's life cycle, reported to the user: the fault's command FINISHED, its effect was CONFIRMED, the
    node RETURNED_EARLY (responded again before the undo), or the node's recovery is OVERDUE."""

    FINISHED = auto()
    CONFIRMED = auto()
    NO_EFFECT = auto()
    UNDONE = auto()
    UNDO_FAILED = auto()
    RETURNED_EARLY = auto()
    OVERDUE = auto()


class FaultTimeLimits(msgspec.Struct, frozen=True):
    recovery_s: float = 30.0
    """How long a node may take to catch up, and then as long again to regain its vote (``--wait``)."""
    election_timeout_s: float = 3.0
    """The system's longest election timeout. A cut link becomes visible in polls only after this time."""
    election_wait_s: float = 0.0
    """A ``--wait`` that the user has set, which extends every wait for an election."""
    counts_from_last_fault: bool = False
    """Whether ``recovery_s`` begins only when no fault is left, as where any fault may remove the quorum."""

    @property
    def leaderless_s(self) -> float:
        """How long the cluster may be without a leader or a write before the faults are undone."""
        return max(MAX_LEADERLESS_ELECTION_TIMEOUTS * self.election_timeout_s, self.election_wait_s)


class FaultDuration(msgspec.Struct, frozen=True):
    """How long a fault may last, from its effect. The guard undoes it after that, if the program has not."""

    seconds: float
    asked_s: float | None = None
    """The schedule's ``for``; ``seconds`` is less if the run is planned to end before."""
    is_renewed: bool = False
    """Whether the fault ends at an event, so that ``seconds`` counts from the program's last sign of life."""


def _is_seen_behind(view: ClusterView, node: NodeView) -> bool:
    """Return whether polls show that a node is out of the cluster; throttling, denial or brief silence do not."""
    if node.state in NO_RESPONSE_STATES:
        return node.state is NodeState.REFUSED or view.at - (node.since or view.at) >= FAULT_SILENCE_S
    return node.state not in REFUSAL_STATES and bool(why_behind(view, node))


@dataclass(slots=True, eq=False)
class FaultCycle:
    """Tracks one fault on one node from request to recovery. Times are on the program's clock; None: not yet."""

    fault: Fault
    limits: FaultTimeLimits = field(default_factory=FaultTimeLimits)
    was_leader: bool = False
    was_voter: bool = True
    may_lose_quorum: bool = False
    """Whether the user explicitly allowed this fault to remove the quorum."""
    time_limit: FaultDuration | None = None
    """None for a fault that lasts until the user undoes it."""
    was_undone_by_guard: bool = False
    downtime_reason: DowntimeReason | None = None
    """Why no write was acknowledged during ``leaderless_s``; None if it is not known."""
    leaderless_s: float | None = None
    """For how long since its injection there had been no working leader, when the fault was cut short for that."""
    downtime_parts: tuple[DowntimePart, ...] = ()
    """The parts of ``leaderless_s``."""
    earlier_outage_s: float = 0.0
    """How long that outage had lasted before the fault."""
    was_undone_as_precaution: bool = False
    """Whether it was cut short before its own limit, because of that earlier outage. This is not a failure."""
    finished_at: float | None = None
    """When the command that injects the fault finished."""
    effect_at: float | None = None
    confirmed_by: str = ""
    """What confirmed the effect: ``polls``, ``command`` (it succeeded) or ``program`` (we applied it directly)."""
    no_effect_reason: str = ""
    undo: Fault | None = None
    """The latest attempt to undo the fault, or the kill that superseded the fault."""
    undo_error: str = ""
    undo_applied: bool = False
    returned_early_at: float | None = None
    """When the node responded again before we undid the fault."""
    missed_index: int = 0
    """The leader's commit index when the node was last down, which it must catch up to; 0 if not reported."""
    caught_up_at: float | None = None
    """When the node followed the leader and had caught up or, if nothing can show that, was not seen to be behind."""
    recovered_at: float | None = None
    """When, after ``caught_up_at``, a node that was a voter before the fault had become a voter again."""
    unrecovered_reason: str = ""
    """Why the node has not recovered yet, such as ``not ready``."""
    overdue_reason: str = ""
    """Why the node has not recovered within `FaultTimeLimits.recovery_s`; empty until that limit has passed."""
    late_reason: str = ""
    """The ``overdue_reason`` of a node that has recovered since."""
    recovery_blocked: bool = False
    """Whether another of our faults prevents the recovery."""
    in_verdict: bool = False
    """Whether the node's failure to recover has already been counted in a run's verdict."""
    is_cut_short_in_verdict: bool = False
    """Whether a run's verdict has counted that the fault was cut short."""
    errors_after_restart: ErrorTally = field(default_factory=ErrorTally)
    """What the node has logged since it was started again, until its next fault."""
    quotes_errors: bool = False
    """Whether those errors say why the node is not back. A demo or launched node has its exit reason for that."""
    is_signalled_pause: bool = False
    """Whether it is a SIGSTOP to a process of the user's, which only that process's state confirms."""
    is_process_stopped: bool = False
    """The latest state of that process."""
    _still_responded: bool = False
    """Whether the node still responded when the fault should already have been visible."""
    _was_refused: bool = False
    """Whether the node refused a connection. Unlike silence, that shows that its process had ended."""
    _down_at: float | None = None
    _back_since: float | None = None
    """Since when the polls have shown the node as recovered, whatever the evidence of its catching up."""
    _recovery_wait_started_at: float = 0.0
    """The time from which the recovery's time limit counts; it is reset at each stage of the recovery."""

    def __post_init__(self) -> None:
        if self.fault.command is None:
            self.finished_at = self.fault.at
            if not self.is_signalled_pause:
                self._confirm_as_applied()

    def _confirm_as_applied(self) -> None:
        self.effect_at = self.fault.at
        self.confirmed_by = "program"

    @property
    def node(self) -> str:
        return self.fault.node

    @property
    def observed_fault(self) -> Fault:
        """A copy of the fault whose time is that of its effect, if known, instead of that of its request."""
        return self.fault if self.effect_at is None else replace(self.fault, at=self.effect_at)

    @property
    def effect_pending(self) -> bool:
        """Whether it is still unknown if the fault takes effect."""
        return self.effect_at is None and not self.no_effect_reason

    @property
    def awaits_process_state(self) -> bool:
        return self.is_signalled_pause and self.effect_pending

    @property
    def began_at(self) -> float | None:
        """The time from which the fault's duration counts; None while the fault can't be undone."""
        if not self.can_undo:
            return None
        if self.fault.kind.ends_process:
            return self.effect_at
        # Polls show a pause or a cut link late or never.
        return min(at for at in (self.effect_at, self.finished_at) if at is not None)

    @property
    def ended_at(self) -> float | None:
        """When the undo was requested, or the node returned early."""
        return self.returned_early_at or (None if self.undo is None else self.undo.at)

    @property
    def open(self) -> bool:
        """Whether the node may still be affected: it has not recovered, and the fault was not found ineffective."""
        return self.recovered_at is None and not self.no_effect_reason

    @property
    def needs_undo(self) -> bool:
        """Whether the fault still has to be undone: for the first time, or again."""
        still_down = bool(self.overdue_reason) and self._down_at is not None
        return self.open and (self.ended_at is None or bool(self.undo_error) or still_down)

    @property
    def can_undo(self) -> bool:
        """Whether the injection has completed, so that an undo can't overtake it (as a restart could a slow kill)."""
        return self.finished_at is not None and not (self.effect_pending and self.fault.kind.ends_process)

    @property
    def recovering(self) -> bool:
        """Whether the fault has ended and the node is still expected to recover."""
        return self.open and self.ended_at is not None and not (self.overdue_reason or self.recovery_blocked)

    def record_undo_request(self, undo: Fault, problem: str) -> Iterator[FaultTransition]:
        """Record an attempt to undo the fault. ``problem`` is the error text if the attempt failed at once."""
        if self.awaits_process_state:
            yield self._decide_by_process_state()
        elif self.effect_pending and (command := self.fault.command) is not None:
            if command.problem or self._still_responded or command.returned is None:
                yield self._mark_no_effect()
            else:
                self.effect_at = command.returned
                self.confirmed_by = "command"
                yield FaultTransition.CONFIRMED
        self.undo = undo
        self.undo_error = problem
        self.overdue_reason = ""
        self._recovery_wait_started_at = undo.at
        self.undo_applied = undo.command is None and not problem

    def extend_recovery_limit(self, seconds: float) -> None:
        self._recovery_wait_started_at += seconds

    def restart_recovery_limit(self, at: float) -> None:
        self._recovery_wait_started_at = max(self._recovery_wait_started_at, at)

    def record_crash(self) -> None:
        """Stop waiting for the recovery of a node whose process has ended by itself."""
        if self.open and self.ended_at is not None:
            self.overdue_reason = "it crashed"

    def observe(self, view: ClusterView, lagging: bool, catch_up: CatchUpReport) -> Iterator[FaultTransition]:
        """Update from the latest poll's view, and yield transitions. ``lagging``: the node's log still lacks entries
        that it missed. ``catch_up`` says whether it has shown a newer one.

        One view may complete several stages, so they are checked in order. A fault without an effect gets no further
        than that stage: the node has nothing to recover from.

        A fault ends with our undo, or when the node returns early. For example, n3 is killed, and systemd starts it
        again before we do. Its first response ends the fault, and the wait for its recovery begins there.
        """
        command = self.fault.command
        node = view.node(self.node)
        if self.finished_at is None and command is not None and command.returned is not None:
            self.finished_at = command.returned
            yield FaultTransition.FINISHED
        if self.awaits_process_state:
            yield from self._observe_process_state(view)
        elif self.ended_at is None:
            yield from self._observe_effect(view)
        if self.effect_at is None:
            return
        back = False
        if node.state in NO_RESPONSE_STATES:
            self._down_at = self._down_at or view.at
            self._was_refused |= node.state is NodeState.REFUSED
        elif self._down_at is not None:
            self._down_at = None
            # A response shows that a restart or a resume has worked, but not a heal: a node that is cut off from its
            # peers responds too.
            back = not self.fault.kind.affects_links
        if self.ended_at is None and self._responds_again(view):
            self.returned_early_at = self._recovery_wait_started_at = view.at
            yield FaultTransition.RETURNED_EARLY
        if self.ended_at is not None:
            yield from self._observe_undo(view, back)
            yield from self._observe_recovery(view, self.ended_at, lagging, catch_up)

    def needs_observation(self, now: float) -> bool:
        """Return whether further calls of `observe` can still change this cycle's state."""
        late = self.fault.kind.ends_process and now - self.fault.at < _LATE_EXIT_WINDOW_S
        succeeded = self.fault.command is not None and not self.fault.command.problem
        return self.open or (bool(self.no_effect_reason) and late and succeeded)

    def _observe_process_state(self, view: ClusterView) -> Iterator[FaultTransition]:
        """Decide whether a SIGSTOP has paused the process, once `_STAYS_STOPPED_S` have passed.

        A process that is neither stopped nor responds gets up to `EFFECT_WITHIN_S` more: it stops only when its disk
        I/O has ended.
        """
        due_at = self.fault.at + _STAYS_STOPPED_S
        has_responded = (view.node(self.node).last_answer or 0.0) > due_at
        if view.at >= due_at and (self.is_process_stopped or has_responded or view.at > due_at + EFFECT_WITHIN_S):
            yield self._decide_by_process_state()

    def _decide_by_process_state(self) -> FaultTransition:
        if self.is_process_stopped:
            self._confirm_as_applied()
            return FaultTransition.CONFIRMED
        self.no_effect_reason = "its process was not seen to stay stopped after SIGSTOP"
        return FaultTransition.NO_EFFECT

    def _observe_effect(self, view: ClusterView) -> Iterator[FaultTransition]:
        command = self.fault.command
        kind = self.fault.kind
        if self.confirmed_by != "polls" and (seen := self._effect_visible_since(view)) is not None:
            self.confirmed_by = "polls"
            self.no_effect_reason = ""
            if command is not None:
                self.effect_at = command.seen = max(seen, self.fault.at)
                yield FaultTransition.CONFIRMED
        if not self.effect_pending or command is None or self.finished_at is None:
            return
        if self.fault.peer and not self.was_leader and not command.problem and view.leader not in self.fault.nodes:
            # Polls can't show a cut between two followers.
            self.effect_at = self.finished_at
            self.confirmed_by = "command"
            yield FaultTransition.CONFIRMED
            return
        shows_at = self.finished_at + _SIGNAL_DELAY_S
        if kind.affects_links:
            shows_at += self.limits.election_timeout_s
        self._still_responded = (view.node(self.node).last_answer or 0.0) > shows_at
        limit_s = SHUTDOWN_WITHIN_S if kind is FaultKind.STOP else EFFECT_WITHIN_S
        if kind.affects_links:
            limit_s = max(limit_s, self.limits.election_wait_s)
        if view.at > shows_at + (_EFFECT_AFTER_FAILURE_S if command.problem else limit_s):
            yield self._mark_no_effect()

    def _effect_visible_since(self, view: ClusterView) -> float | None:
        """Return since when the polls show the fault's effect; None if they don't show it.

        - The node's polls fail. A refused connection counts at once. Silence counts after `FAULT_SILENCE_S`, or once
          another node has taken over its leadership: a node that is silent for 0.4 s may only be busy.
        - The node responds. Then only a link fault can show: the node was replaced as the leader, or is out of the
          cluster (`_is_seen_behind`). A partition may show at its other end instead: if the leader n1 is cut from n3,
          it is n3 that loses its leader.

        While there is no leader, every node looks behind. That shows a cut only if the faulted node was the leader.
        """
        node = view.node(self.node)
        replaced = self.was_leader and view.leader not in (None, self.node)
        if node.state in NO_RESPONSE_STATES:
            return (node.since or view.at) if replaced or _is_seen_behind(view, node) else None
        if self.fault.peer and (replaced or (view.leader and _is_seen_behind(view, view.node(self.fault.peer)))):
            return view.at
        shows_a_cut = self.fault.kind.affects_links and (self.was_leader or view.leader is not None)
        return view.at if shows_a_cut and (replaced or _is_seen_behind(view, node)) else None

    def _mark_no_effect(self) -> FaultTransition:
        command = self.fault.command
        assert command is not None
        failure = command.problem or ("had no visible effect" if command.returned else "did not finish")
        self.no_effect_reason = f"the command {failure} (it was: {command.line})"
        return FaultTransition.NO_EFFECT

    def _responds_again(self, view: ClusterView) -> bool:
        """Return whether a killed, stopped or paused node has responded to a later poll."""
        if self.fault.kind.affects_links or self._down_at is not None:
            return False
        if self.finished_at is None or self.effect_at is None:
            return False
        margin_s = 0.0 if self.confirmed_by == "polls" else FAULT_SILENCE_S
        down_from = self.effect_at + margin_s
        if not self._was_refused and self.fault.command is not None:
            # A silence that ended while the command ran may have been a busy node's, with the fault still to come.
            down_from = max(down_from, self.finished_at + _SIGNAL_DELAY_S)
        return (view.node(self.node).last_answer or 0.0) > down_from

    def _observe_undo(self, view: ClusterView, responds_again: bool) -> Iterator[FaultTransition]:
        command = None if self.undo is None else self.undo.command
        if command is not None and responds_again and command.seen is None:
            command.seen = max(view.node(self.node).since or view.at, self.ended_at or 0.0)
        if command is None or self.undo_applied:
            return
        # A restart command that runs the server in the foreground never finishes.
        if responds_again or (command.returned is not None and not command.problem):
            self.undo_applied = True
            self.undo_error = ""
            self._recovery_wait_started_at = view.at
            yield FaultTransition.UNDONE
        elif command.returned is not None and not self.undo_error:
            self.undo_error = f"the command {command.problem}"
            self._recovery_wait_started_at = view.at
            yield FaultTransition.UNDO_FAILED

    def _why_not_caught_up(self, view: ClusterView, ended_at: float, lagging: bool) -> str:
        node = view.node(self.node)
        if why := why_behind(view, node) or ("behind the leader's log" if lagging else ""):
            return why
        if self.fault.peer in view.responding and why_behind(view, view.node(self.fault.peer)):
            return f"not seen to reach {self.fault.peer}"
        # A node whose links were cut a moment ago still looks healthy.
        unproven = self.fault.kind.affects_links and not self.undo_applied and self.confirmed_by != "polls"
        unseen = self.recovery_blocked or unproven or (node.last_answer or 0.0) <= ended_at
        return "not seen to recover" if unseen else ""

    def _observe_recovery(
        self, view: ClusterView, ended_at: float, lagging: bool, catch_up: CatchUpReport
    ) -> Iterator[FaultTransition]:
        """Record the node's recovery after the fault has ended, or yield OVERDUE once it takes too long.

        The node must catch up and then, if it was a voter, have its vote again. Each stage gets
        `FaultTimeLimits.recovery_s`. With 30 s, a node that is restarted at 102 s and catches up at 120 s without a
        vote is overdue at 150 s. An overdue node can still recover; `late_reason` then keeps why it was late.

        The time starts anew for as long as another of our faults blocks the recovery. After a failed undo, the limit is
        at most `EFFECT_WITHIN_S`. A node that only awaits evidence of its catching up does not become overdue, and that
        wait is no part of its recovery time.
        """
        self.unrecovered_reason = self._why_not_caught_up(view, ended_at, lagging)
        has_its_vote = not self.was_voter or bool(view.membership.votes([self.node]))
        self._back_since = (self._back_since or view.at) if has_its_vote and not self.unrecovered_reason else None
        if not self.unrecovered_reason and catch_up.state is CatchUpState.AWAITED:
            self.unrecovered_reason = "not seen to catch up"
            return
        if not self.unrecovered_reason and catch_up.state in (CatchUpState.BEHIND, CatchUpState.LAST_SEEN_BEHIND):
            self.unrecovered_reason = "without the latest writes"
            if view.at - (self._back_since or view.at) > _BRIEF_LAG_S:
                self._back_since = view.at
        if not self.unrecovered_reason:
            back_at = max(self._back_since or view.at, catch_up.caught_up_at or 0.0)
            if self.caught_up_at is None:
                self.caught_up_at = back_at
                self._recovery_wait_started_at = view.at
            if has_its_vote:
                self.recovered_at = back_at
                self.late_reason = self.overdue_reason
                self.overdue_reason = ""
                return
            self.unrecovered_reason = "without a vote"
        if self.recovery_blocked:
            self._recovery_wait_started_at = view.at
        limit_s = min(self.limits.recovery_s, EFFECT_WITHIN_S) if self.undo_error else self.limits.recovery_s
        if not self.overdue_reason and view.at - self._recovery_wait_started_at >= limit_s:
            self.overdue_reason = f"still {self.unrecovered_reason} after {view.at - ended_at:.0f} s"
            yield FaultTransition.OVERDUE
