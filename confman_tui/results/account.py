"""The account of a run: what happened to its cluster, in order, with exact times.

It is made from the recorded events, while they come or from the run's file. Timeline, log, tables and reports are views
of it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum

from confman_tui.cluster.elections import Election, ElectionCause, Fault, WriteWindow
from confman_tui.cluster.node_return import NodeReturn
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.cluster.watched import Watched
from confman_tui.results.cluster_events import (
    ClusterChanged,
    ElectionMeasured,
    FaultCaused,
    ReturnMeasured,
    WindowClosed,
    WritesAcknowledged,
)
from confman_tui.results.formatting import short_node
from confman_tui.results.model import Outage, ScenarioResult
from confman_tui.settings.fault_kinds import HURTING, done_words

Name = Callable[[str | None], str]
"""A front end's name for a node (base URL); None: an unknown node."""
LEADER, TERM = "leader", "term"
_MOST_CHANGES = 20_000
_NEAR_S = 1.0
"""A fault explains an outage that began at most this long before or after it: a request was under way when it struck,
or the next one came late."""


@dataclass(frozen=True, slots=True)
class Change:
    """From this moment on, something was different."""

    at: float
    of: str
    """`LEADER`, `TERM`, or a node's base URL."""
    now: NodeState | str | int | None
    """The leader's base URL (None: no node led), the term, or the node's state."""


class Account:
    """Takes a run's events in order."""

    def __init__(self) -> None:
        self.faults: list[Fault] = []
        """The faults, and what undid them."""
        self.elections: list[Election] = []
        """With their latest figures, as are the returns."""
        self.returns: list[NodeReturn] = []
        self.windows: list[WriteWindow] = []
        """The periods without writes that are over."""
        self.open_window: WriteWindow | None = None
        """The latest one that lasted when an event came."""
        self.watched = Watched()
        self.changes: list[Change] = []
        self._now: dict[str, NodeState | str | int | None] = {}

    def take(self, event: object) -> None:
        """Take an event; those that say nothing of the cluster are ignored."""
        match event:
            case FaultCaused(fault):
                self.faults.append(fault)
            case ElectionMeasured(new):
                self.watched.take(new)
                known = [one for one in self.elections if one.origin != new.origin]
                self.elections = sorted([*known, new], key=lambda one: one.origin)
            case ReturnMeasured(back):
                others = [one for one in self.returns if (one.node, one.at) != (back.node, back.at)]
                self.returns = sorted([*others, back], key=lambda one: one.at)
            case WindowClosed(window):
                self.windows.append(window)
            case WritesAcknowledged(open_window=window) if window is not None:
                self.open_window = window
            case ClusterChanged(view):
                self.watched.take(view)
                self._view(view)

    def _view(self, view: ClusterView) -> None:
        # a leader counts as lost since its node's state changed: the poll that showed it may have ended much later
        led = self._now.get(LEADER) if view.leader is None else None
        lost = [one.since for one in view.nodes if one.node == led and one.state is not NodeState.LEADER]
        self._change(LEADER, view.leader, view.leader_since or next(iter(lost), None) or view.at)
        self._change(TERM, view.term, view.at)
        for node in view.nodes:
            self._change(node.node, node.state, node.since or view.at)

    def _change(self, of: str, now: NodeState | str | int | None, at: float) -> None:
        if (of not in self._now or self._now[of] != now) and len(self.changes) < _MOST_CHANGES:
            self._now[of] = now
            self.changes.append(Change(at, of, now))

    def outages(self, began: float, ended: float) -> tuple[Outage, ...]:
        """The periods without writes between these moments, each with its own cause. One that lasts at the end
        counts."""
        found, known_until = [], began
        for one in self.windows:
            if one.end is not None and one.seconds is not None and one.end > began and one.start < ended:
                found.append(self._outage(one, one.end - one.seconds, one.end))
                known_until = one.end
        last = self.open_window
        if last is not None and known_until <= last.start < ended:
            found.append(self._outage(last, last.start, ended))
        return tuple(found)

    def _outage(self, window: WriteWindow, start: float, end: float) -> Outage:
        inside = [one for one in self.elections if one.origin < end and led_at(one) > window.start]
        fault, cause = None, ""
        if inside:
            fault = next((one.fault for one in inside if one.fault is not None), None)
            cause = next(filter(None, map(cause_words, inside)), "") if fault is None else ""
        else:
            near = [one for one in self.faults if one.kind in HURTING and abs(one.at - start) <= _NEAR_S]
            fault = near[-1] if near else None
        return Outage(start, end - start, window.uncertainty_s, fault, cause, lasting=window.end is None)


def led_at(election: Election) -> float:
    """When the new leader was seen to lead or, without one, the last step that was seen."""
    steps = (election.serving_s, election.claim_s, election.term_s, election.lost_s)
    return election.origin + next((after for after in steps if after is not None), 0.0)


def outages_by_elections(elections: Sequence[Election]) -> tuple[Outage, ...]:
    """The periods without writes in results of early versions, which only measured them with elections."""
    return tuple(
        Outage(
            start=one.origin + (one.first_write_s or one.without_writes_s) - one.without_writes_s,
            seconds=one.without_writes_s,
            uncertainty_s=one.write_uncertainty_s,
            fault=one.fault,
            cause="" if one.fault is not None else cause_words(one),
        )
        for one in elections
        if one.without_writes_s is not None
    )


# -- in order and in words


class Kind(StrEnum):
    """The kind of thing that happened."""

    FAULT = "fault"
    LOST = "lost"
    """The leader was lost."""
    ELECTION = "election"
    OUTAGE = "outage"
    """Writes became impossible."""
    RETURN = "return"
    LOAD = "load"
    """The rate was changed, or the generator became the limit."""
    OTHER = "other"
    """Writes were stuck, or a command for a fault had its effect."""


@dataclass(frozen=True, slots=True)
class Happening:
    """One thing that happened."""

    at: float
    kind: Kind
    text: str


def account_of(result: ScenarioResult, name: Name = short_node) -> tuple[Happening, ...]:
    """Everything that happened in a run, in order."""
    return tuple(sorted(_happened(result, name), key=lambda one: one.at))


def _happened(result: ScenarioResult, name: Name) -> Iterator[Happening]:
    started = result.outcome.started
    for one in result.faults:
        fault = Fault(one.kind, one.node, started - result.warmup_s + one.offset_s, one.by, one.amount)
        missed = f" was not possible: {one.not_done}" if one.not_done else ""
        yield Happening(fault.at, Kind.FAULT, fault_words(fault, name) + missed)
        if (ran := one.command) is not None:
            for after_s, words in ((ran.returned_s, ran.problem or "returned"), (ran.seen_s, "was seen to work")):
                if after_s is not None:
                    yield Happening(fault.at - one.offset_s + after_s, Kind.OTHER, f"the command {words}: {ran.line}")
    for changed in result.rate_changes:
        yield Happening(started + changed.after_s, Kind.LOAD, f"rate {changed.rate:g}/s")
    if (bound := result.generator_bound) is not None and bound.since is not None:
        yield Happening(bound.since, Kind.LOAD, f"generator-bound: {bound.reason}")
    yield from happenings(result.elections, result.outages, result.returns, name)


def happenings(
    elections: Sequence[Election], outages: Sequence[Outage], returns: Sequence[NodeReturn], name: Name = short_node
) -> Iterator[Happening]:
    """The same without faults, for what is known of a run; not yet in order."""
    for election in elections:
        if election.lost_s is not None:
            yield Happening(election.origin + election.lost_s, Kind.LOST, f"{name(election.old_leader)} lost as leader")
        yield Happening(led_at(election), Kind.ELECTION, election_words(election, name))
        if election.stuck_writes:
            yield Happening(election.origin + (election.first_write_s or 0.0), Kind.OTHER, stuck_words(election, name))
    for outage in outages:
        yield Happening(outage.start, Kind.OUTAGE, outage_words(outage, name))
    for back in returns:
        yield Happening(back.at + (back.total_s or 0.0), Kind.RETURN, return_words(back, name))


def fault_words(fault: Fault, name: Name = short_node) -> str:
    """``kill 127.0.0.1:6100 (you)``, ``slow :6100 by 200 ms (schedule)``."""
    return f"{done_words(fault.kind, name(fault.node) if fault.node else 'a node', fault.amount)} ({fault.by})"


def cause_words(election: Election, name: Name = short_node) -> str:
    """Why the leader was lost: ``kill 127.0.0.1:6100 (you)``, ``spurious: the old leader answered all polls``; empty if
    that was not judged."""
    if election.fault is not None:
        return fault_words(election.fault, name)
    if election.cause is None:
        return ""
    word = "cause unknown" if election.cause is ElectionCause.UNKNOWN else election.cause.words
    return f"{word}: {election.evidence}" if election.evidence else word


def election_words(election: Election, name: Name = short_node) -> str:
    """``127.0.0.1:6200 elected in term 7 after 1.43 s; kill 127.0.0.1:6100 (you)``."""
    how = "leads again, still" if election.stalled else "elected"
    words = f"{name(election.new_leader)} {how} in term {election.term_after}"
    if election.new_leader is None:
        words = "election without a winner"
    words += "" if election.serving_s is None else f" after {election.serving_s:.2f} s"
    return "; ".join(filter(None, (words, cause_words(election, name))))


def stuck_words(election: Election, name: Name = short_node) -> str:
    """``42 writes were stuck for 7.0 s on 127.0.0.1:22379``, for an election that left some hanging."""
    some = "1 write was" if election.stuck_writes == 1 else f"{election.stuck_writes:,} writes were"
    return f"{some} stuck for {election.stuck_s:.1f} s on {' and '.join(map(name, (election.stuck_on or '').split()))}"


def outage_words(outage: Outage, name: Name = short_node) -> str:
    """``no write for 1.62 ± 0.02 s; kill 127.0.0.1:6100 (you)``."""
    words = f"no write for {outage.seconds:.2f} ± {outage.uncertainty_s:.2f} s"
    words += ", until the end of the run" if outage.lasting else ""
    return "; ".join(filter(None, (words, outage_cause(outage, name))))


def outage_cause(outage: Outage, name: Name = short_node) -> str:
    """What caused it, in words; empty if that is not known."""
    return fault_words(outage.fault, name) if outage.fault is not None else outage.cause


def return_words(back: NodeReturn, name: Name = short_node) -> str:
    """``127.0.0.1:6100 back: answers after 0.02 s, …, caught up after 0.11 s; writes at 62 % for 1.4 s``."""
    cost = cost_words(back) if back.over else "the run ended before its cost was known"
    return f"{name(back.node)} back: {'; '.join(filter(None, (steps_words(back), cost)))}"


def steps_words(returned: NodeReturn) -> str:
    """The steps and their times, such as ``answers after 0.02 s, follows after 0.05 s, caught up after 0.11 s``; the
    first step that was not seen is named last."""
    steps = (
        ("answers", "no answer", returned.answers_s),
        ("follows", "does not follow", returned.follows_s),
        ("caught up", "not seen to catch up", returned.caught_up_s),
    )
    parts: list[str] = []
    for done, missing, after_s in steps:
        if after_s is None:
            return ", ".join([*parts, missing])
        parts.append(f"{done} after {after_s:.2f} s")
    return ", ".join(parts)


def cost_words(returned: NodeReturn) -> str:
    """The cost for the cluster, such as ``writes at 62 % for 1.4 s, 3 writes failed, leader lost again after 0.31 s``;
    empty if there was none."""
    parts = []
    if returned.dip_s:
        parts.append(f"writes at {100 * (returned.dip_share or 0.0):.0f} % for {returned.dip_s:.1f} s")
    if returned.writes_failed:
        parts.append(f"{returned.writes_failed:,} write{'s' * (returned.writes_failed != 1)} failed")
    if returned.election_s is not None:
        parts.append(f"leader lost again after {returned.election_s:.2f} s")
    return ", ".join(parts)
