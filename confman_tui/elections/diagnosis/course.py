"""Reads from the polls and logs what happened in which order. It names no cause."""

from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from math import inf

import msgspec

from confman_tui.core.quorum import quorum_of
from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.habits import habits_of
from confman_tui.elections.events import ElectionEvent, ElectionEventKind, StepDownReason
from confman_tui.elections.evidence.recorded import Quantity, RecordedEvidence, Standing

SAME_MOMENT_S = 0.3
"""Polls can't order what happens within this time: it is a little more than their usual interval."""
MIN_ABSENCE_S = 1.5
"""A member that lost the leader less long before the others did may only have been the first to notice."""
_POLL_IN_FLIGHT_S = 0.1

FAILED = frozenset({Standing.DOWN, Standing.SILENT})
NOT_LEADING = frozenset({Standing.NO_LEADER, Standing.FOLLOWS, Standing.SEALED})
RESPONDING = NOT_LEADING | {Standing.LEADS, Standing.ELECTED}
_GIVING_UP = (ElectionEventKind.TIMEOUT, ElectionEventKind.PRE_VOTE)


class Stretch(msgspec.Struct, frozen=True):
    """A time in which a node's polls showed the same. The last one ends with the evidence."""

    start_s: float
    end_s: float
    standing: Standing
    term: int | None
    leader: str | None
    is_member: bool

    @property
    def seconds(self) -> float:
        return self.end_s - self.start_s


class Course:
    """Times are seconds since the loss's origin, and ``inf`` for what was not seen to happen."""

    def __init__(self, evidence: RecordedEvidence) -> None:
        self.evidence = evidence
        self.loss = evidence.loss
        self.habits = habits_of(evidence.system)
        self.leader = self.loss.leader or ""
        self.followers = tuple(node for node in evidence.voters if node != self.leader)
        self.quorum = quorum_of(max(1, evidence.voter_count))
        self.has_unpolled_voters = len(evidence.voters) < evidence.voter_count
        self.blind_s = min((max(0.0, start_s) for start_s, end_s in evidence.unobserved if end_s > 0), default=inf)
        """When the first time began that was not observed."""
        stayed_s = self.loss.end_s + LONG_SILENCE_S if self.loss.is_stall or self.loss.is_downtime else inf
        self.until_s = min(evidence.until_s, self.blind_s, stayed_s)
        """Polls count only until then. What follows a stall or a downtime belongs to another loss."""
        self._stretches = _stretches_by_node(evidence, self.until_s)
        self.others = tuple(node for node in self._stretches if node != self.leader)
        """The members besides the leader, voters or not."""

    # -- looking things up

    def stretches(self, node: str, since_s: float = -inf, until_s: float = inf) -> list[Stretch]:
        """Return the node's stretches that overlap the period."""
        of_node = self._stretches.get(node, ())
        return [stretch for stretch in of_node if stretch.end_s >= since_s and stretch.start_s <= until_s]

    def stretch_at(self, node: str, at_s: float) -> Stretch | None:
        return next(reversed(self.stretches(node, until_s=at_s)), None)

    def standing_at(self, node: str, at_s: float) -> Standing:
        stretch = self.stretch_at(node, at_s)
        return Standing.UNKNOWN if stretch is None else stretch.standing

    def changes(self, node: str) -> list[Stretch]:
        """Return the node's stretches that began with the loss or after it, and a failure that lasted into it."""
        return [
            stretch
            for stretch in self.stretches(node)
            if stretch.start_s >= -SAME_MOMENT_S or (stretch.standing in FAILED and stretch.end_s > SAME_MOMENT_S)
        ]

    def logged(self, node: str | None, *kinds: ElectionEventKind) -> list[ElectionEvent]:
        """Return the events of these kinds that the node logged, or that any node did."""
        return [event for event in self.evidence.logged if event.kind in kinds and node in (None, event.node)]

    def logged_in_tenure(self, node: str | None, *kinds: ElectionEventKind) -> list[ElectionEvent]:
        won = self.logged(self.leader, ElectionEventKind.WIN, ElectionEventKind.BACK)
        led_since_s = max((event.at_s for event in won if event.at_s <= 0), default=-inf)
        return [event for event in self.logged(node, *kinds) if event.at_s > led_since_s]

    def has_served_metrics(self, node: str, since_s: float, until_s: float) -> bool:
        """Return whether the node did so well within this silence. One that is resumed serves whatever has waited."""
        scrapes = (reading for reading in self.evidence.readings if reading.quantity is Quantity.SCRAPE_IN_SILENCE)
        return any(scrape.node == node and since_s < scrape.until_s < until_s - LONG_SILENCE_S for scrape in scrapes)

    # -- the old leader

    @cached_property
    def logged_step_down(self) -> ElectionEvent | None:
        step_downs = self.logged_in_tenure(self.leader, ElectionEventKind.STEP_DOWN)
        return next((event for event in step_downs if event.at_s > -LONG_SILENCE_S), None)

    @cached_property
    def logged_shutdown_s(self) -> float:
        shutdowns = self.logged_in_tenure(self.leader, ElectionEventKind.SHUTDOWN)
        return min((event.at_s for event in shutdowns), default=inf)

    @cached_property
    def polled_step_down(self) -> Stretch | None:
        """The old leader's first report that it does not lead."""
        return next((stretch for stretch in self.changes(self.leader) if stretch.standing in NOT_LEADING), None)

    @cached_property
    def step_down_s(self) -> float:
        """When the old leader began to step down."""
        if (polled := self.polled_step_down) is None:
            return inf
        before = self.stretch_at(self.leader, polled.start_s - 0.001)
        return before.start_s if before is not None and self.is_of_step_down(before) else polled.start_s

    @cached_property
    def _all_silences(self) -> list[Stretch]:
        stretches = self.stretches(self.leader, since_s=-LONG_SILENCE_S)
        return [stretch for stretch in stretches if stretch.standing is Standing.SILENT]

    @property
    def silences(self) -> list[Stretch]:
        """The old leader's silences that began before it was deposed, without those of its step-down."""
        before = (stretch for stretch in self._all_silences if stretch.start_s < self.deposed_s)
        return [stretch for stretch in before if not self.is_of_step_down(stretch)]

    def is_of_step_down(self, stretch: Stretch) -> bool:
        """Return whether the stretch is a silence of the old leader that belongs to its step-down. A starved leader
        steps down too, but only after it has missed polls."""
        if stretch not in self._all_silences:
            return False
        if (logged := self.logged_step_down) is not None:
            is_handover = logged.reason == StepDownReason.TRANSFER and logged.at_s <= stretch.end_s + SAME_MOMENT_S
            if is_handover or logged.at_s <= self._all_silences[0].start_s + _POLL_IN_FLIGHT_S:
                return True
        has_stepped_down = self.standing_at(self.leader, stretch.end_s) in NOT_LEADING | {Standing.DOWN}
        is_first = stretch is self._all_silences[0]
        return is_first and has_stepped_down and stretch.seconds < self.habits.step_down_silence_s

    @cached_property
    def lost_s(self) -> float:
        """When the old leader was first seen not to work, or to have a successor."""
        own = (stretch.start_s for stretch in self.changes(self.leader) if stretch.standing is not Standing.LEADS)
        return min((self.successor_s, *own))

    @property
    def deposed_s(self) -> float:
        """When the old leader's time was over, whether or not it knew."""
        return min(self.step_down_s, self.successor_s)

    def first_while_leading(self, standing: Standing) -> Stretch | None:
        """Return the old leader's first such stretch that began no later than its step-down or its successor."""
        changes = (stretch for stretch in self.changes(self.leader) if stretch.standing is standing)
        first = next(changes, None)
        is_in_time = first is not None and first.start_s <= min(self.step_down_s, self.successor_s + SAME_MOMENT_S)
        return first if is_in_time else None

    @cached_property
    def rejoined_s(self) -> float:
        """When the old leader knew a leader again, which may be itself."""
        for stretch in self.changes(self.leader):
            follows = stretch.standing is Standing.FOLLOWS and stretch.leader != self.leader
            if follows or self._has_won_again(stretch):
                return stretch.start_s
        return inf

    def _has_won_again(self, stretch: Stretch) -> bool:
        if stretch.standing not in (Standing.LEADS, Standing.ELECTED):
            return False
        if stretch.term is None or self.loss.term is None:
            return stretch.start_s > self.step_down_s
        return stretch.term > self.loss.term

    # -- the others

    @cached_property
    def other_leader_s(self) -> float:
        """When another node was first seen to have won."""
        # Vault's winner shows in polls only when it has unsealed, which can take until the old leader is reachable.
        wins = (win for win in self.logged(None, ElectionEventKind.WIN) if win.node != self.leader)
        times_s = [inf, *(win.at_s for win in wins if self.loss.term is None and 0 < win.at_s <= self.until_s)]
        for node in (self.leader, *self.others):
            for stretch in self.changes(node):
                claims = node != self.leader and stretch.standing in (Standing.LEADS, Standing.ELECTED)
                names = stretch.standing is Standing.FOLLOWS and stretch.leader not in (None, self.leader)
                if (claims and self._is_later_term(stretch)) or (names and self._is_no_older_term(stretch)):
                    times_s.append(stretch.start_s)
        return min(times_s)

    @property
    def successor_s(self) -> float:
        """When the cluster had a leader again, which may be the old one."""
        return min(self.other_leader_s, self.rejoined_s)

    def _is_later_term(self, stretch: Stretch) -> bool:
        return stretch.term is None or self.loss.term is None or stretch.term > self.loss.term

    def _is_no_older_term(self, stretch: Stretch) -> bool:
        # etcd reports a new leader before its term
        return stretch.term is None or self.loss.term is None or stretch.term >= self.loss.term

    @cached_property
    def gave_up_s(self) -> float:
        """When a follower was first seen to know no leader, after it had followed the old one."""
        return min((*self._polled_give_ups(), self.logged_timeout_s))

    @cached_property
    def _present_followers(self) -> list[str]:
        """Those that were not away long before. One that was cut off times out all the time."""
        absent = FAILED | {Standing.NO_LEADER}
        return [node for node in self.followers if self.standing_at(node, -MIN_ABSENCE_S) not in absent]

    def _polled_give_ups(self) -> Iterator[float]:
        for node in self._present_followers:
            for stretch in self.stretches(node, since_s=0.0):
                before = self.stretch_at(node, stretch.start_s - 0.001)
                if stretch.standing is Standing.NO_LEADER and before is not None and before.leader == self.leader:
                    yield stretch.start_s

    @cached_property
    def logged_timeout(self) -> ElectionEvent | None:
        """The first election timeout that a follower logged, if that was before there was a successor."""
        events = (event for event in self.logged_in_tenure(None, *_GIVING_UP) if event.node in self._present_followers)
        return next(
            (event for event in events if -LONG_SILENCE_S <= event.at_s <= self.successor_s + SAME_MOMENT_S), None
        )

    @property
    def logged_timeout_s(self) -> float:
        return inf if self.logged_timeout is None else self.logged_timeout.at_s

    def failing_since(self, node: str, at_s: float) -> float:
        """Return since when the node had been down or silent at this time."""
        since_s = inf
        for stretch in reversed(self.stretches(node, until_s=at_s)):
            if stretch.standing not in FAILED:
                break
            since_s = stretch.start_s
        return since_s

    def responded_after(self, node: str, at_s: float) -> float:
        responses = (stretch for stretch in self.stretches(node, since_s=at_s) if stretch.standing in RESPONDING)
        return min((max(at_s, stretch.start_s) for stretch in responses if stretch.end_s > at_s), default=inf)


def _stretches_by_node(evidence: RecordedEvidence, until_s: float) -> dict[str, list[Stretch]]:
    latest_first: defaultdict[str, list[Stretch]] = defaultdict(list)
    for change in reversed(evidence.polls):
        if change.at_s <= until_s:
            later = latest_first[change.node]
            end_s = later[-1].start_s if later else until_s
            later.append(Stretch(change.at_s, end_s, change.standing, change.term, change.leader, change.is_member))
    return {node: stretches[::-1] for node, stretches in sorted(latest_first.items())}
