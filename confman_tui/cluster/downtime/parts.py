"""Divides a write downtime into parts, each with its own cause. No I/O.

A write downtime is a time in which no write was acknowledged. `DowntimeDivider.divide` takes five steps:

1. The polls cut the downtime into "stretches", each with one leader or without any.
2. Consecutive stretches without a leader get one common cause, such as "no leader" if the leader changed.
3. A brief stretch in which the polls only failed to reach the leader is added to its neighbour. Step 2 comes first, so
   that this does not remove a short election.
4. Elections are widened, so that an ordinary one is a single stretch. Step 3 comes first, so that a late poll is not
   taken for an election. These times count as "no leader" too:
   - the time since a fault removed the old leader, which may go on claiming to lead;
   - without a fault, the old leader's last `_FALTERING_S`, if the downtime or a missed poll began only then;
   - the new leader's time, if that is less than `NEW_LEADER_GRACE_S`.
5. A stretch without a leader becomes one part. In a stretch with a leader, the failed writes tell whether that leader
   was slow or refused them. They are counted by "slot": the `_SLOT_S` in which they were sent.

Example: writes time out from 0 s. The leader misses a poll at 20 s and at 61 s, and is lost at 63 s. Another leads from
65.7 s, and acknowledges a write at 66 s. The parts are 61 s of slow writes, and 5 s without a leader.
"""

from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import chain, groupby, pairwise
from math import ceil, floor
from typing import NamedTuple

from confman_tui.cluster.downtime.part_lists import fitted, totals_by_cause
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimePart, DowntimeReason, WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.cluster.unobserved import Blindness
from confman_tui.settings.faults.kinds import ALL_FAULTS

NEW_LEADER_GRACE_S = 2.0
"""Writes may fail for this long after an election, while the new leader takes up its work."""
POLL_LAG_S = 0.5
"""A new leader may acknowledge a write this long before a poll shows that it leads."""
_FALTERING_S = 3.0
"""A leader that has stopped working may claim to lead for about this long."""
_MIN_PART_S = 1.0
_MIN_CHANGE_OF_FAILURES_S = 2.0
"""Under one leader, writes must fail in another way for this long to begin another part."""
_SLOT_S = 0.5
_MAX_SLOTS = 14_400
_MAX_CHANGES = 2048


def why_no_leader_is_seen(view: ClusterView) -> DowntimeKind | None:
    """Return what a view without a leader shows; None if it has one. "No leader" needs a member that says so."""
    if view.leader is not None:
        return None
    if view.blindness is Blindness.UNREACHABLE:
        return DowntimeKind.UNREACHABLE
    return DowntimeKind.NO_LEADER if view.member_lacks_leader else DowntimeKind.LEADER_UNREACHABLE


class _Change(NamedTuple):
    """What the polls showed from this time on."""

    at: float
    leader: str | None
    why_no_leader: DowntimeKind | None


class _Stretch(NamedTuple):
    """A period with one leader, or with one reason why none was seen. With neither, nothing is known of it."""

    start: float
    end: float
    leader: str | None = None
    why_no_leader: DowntimeKind | None = DowntimeKind.NO_LEADER

    @property
    def seconds(self) -> float:
        return self.end - self.start


class Failure(NamedTuple):
    """How a write failed."""

    kind: DowntimeKind | None
    """None if it hung on a node that could not have served."""
    timeout_s: float | None = None
    could_have_served: bool = True
    """False if the write's node hung or was cut off. Such a failure says nothing about how the cluster writes."""


class DowntimeDivider:
    """Collects views and faults in their order, and failed writes from one other thread at a time."""

    def __init__(self) -> None:
        self._changes: deque[_Change] = deque(maxlen=_MAX_CHANGES)
        self._faults: deque[Fault] = deque(maxlen=_MAX_CHANGES)
        self._failures_by_slot: dict[int, Counter[Failure]] = {}

    def record_view(self, view: ClusterView) -> None:
        change = _Change(view.at, view.leader, why_no_leader_is_seen(view))
        if self._changes:
            latest = self._changes[-1]
            if (latest.leader, latest.why_no_leader) == (change.leader, change.why_no_leader):
                return
            if latest.leader is not None:
                change = change._replace(at=max(latest.at, _lost_at(latest.leader, view)))
                if change.leader is not None:  # a whole election between two views
                    self._changes.append(_Change(change.at, None, DowntimeKind.NO_LEADER))
        self._changes.append(change)

    def record_fault(self, fault: Fault) -> None:
        self._faults.append(fault)

    def record_failure(self, sent_at: float, failure: Failure) -> None:
        slot = floor(sent_at / _SLOT_S)
        if slot not in self._failures_by_slot:
            if len(self._failures_by_slot) >= _MAX_SLOTS:
                oldest_slot = next(iter(self._failures_by_slot))
                del self._failures_by_slot[oldest_slot]
            self._failures_by_slot[slot] = Counter()
        self._failures_by_slot[slot][failure] += 1

    def divide(self, window: WriteWindow, now: float) -> tuple[DowntimePart, ...]:
        """Return the parts, whose lengths add up to the window's; none if nothing is known of its cause."""
        start = window.likely_start
        seconds = now - start if window.seconds is None else window.seconds
        stretches = self._stretches(start, start + seconds)
        if not stretches:
            return ()
        stretches = _with_elections_named(stretches)
        stretches = _without_late_polls(stretches)
        stretches = _joined(self._with_elections_widened(stretches))

        parts = []
        for stretch in stretches:
            parts += [part for part in self._parts_of(stretch) if part.seconds > 0]
        parts = _merged(parts)
        if len(parts) > 1:
            return fitted(parts, seconds)

        # The window has a reason of its own, which describes how the downtime ended. With a single cause, prefer that.
        reason = window.reason
        if reason is None:
            return ()
        if parts and _overrides_reason(parts[0], reason):
            return fitted(parts, seconds)
        return (DowntimePart(reason.kind, seconds, reason.timeout_s),)

    def _stretches(self, start: float, end: float) -> list[_Stretch]:
        """Return what the polls showed. A change just after the end is a stretch without a length."""
        changes = [change for change in self._changes if change.at <= end + POLL_LAG_S]
        changes.append(_Change(end, None, None))  # only ends the last stretch
        stretches = []
        for change, following in pairwise(changes):
            if following.at > start:
                since = min(max(change.at, start), end)
                until = min(following.at, end)
                stretches.append(_Stretch(since, until, change.leader, change.why_no_leader))
        if stretches and stretches[0].start - start >= _MIN_PART_S:  # nothing is known of the time before the polls
            stretches.insert(0, _Stretch(start, stretches[0].start, why_no_leader=None))
        return stretches

    def _with_elections_widened(self, stretches: Sequence[_Stretch]) -> Iterator[_Stretch]:
        """Count an old leader's last moments, and a new leader's short time, towards the time without a leader."""
        for before, stretch, after in _with_neighbours(stretches):
            if stretch.leader is None:
                yield stretch
            elif before is not None and stretch.seconds < NEW_LEADER_GRACE_S:  # a new leader, briefly
                yield before._replace(start=stretch.start, end=stretch.end)
            elif after is not None:  # a leader that was lost
                lost_at = self._stopped_working_at(stretch)
                if lost_at > stretch.start:
                    yield stretch._replace(end=lost_at)
                yield after._replace(start=lost_at, end=stretch.end)
            else:
                yield stretch

    def _stopped_working_at(self, led: _Stretch) -> float:
        """Return when the leader of the stretch ``led`` stopped working. Polls showed its loss only at the end."""
        removed_at = self._removed_at(led)
        if removed_at is not None:
            return led.start if removed_at - led.start < _MIN_PART_S else min(removed_at, led.end)
        if led.seconds < _FALTERING_S:
            return led.start
        since = max(led.end - _FALTERING_S, led.start + _MIN_PART_S)
        for change in self._changes:
            if since <= change.at < led.end and not change.leader:  # it had missed a poll shortly before
                return change.at
        return led.end

    def _removed_at(self, led: _Stretch) -> float | None:
        """Return when a fault cut the leader off or ended it; None if none did, or if the leader outlasted it."""
        removed_at = None
        for fault in self._faults:
            is_in_stretch = led.start - _MIN_PART_S <= fault.at <= led.end + POLL_LAG_S
            if fault.node != led.leader or not is_in_stretch:
                continue
            undoes_a_fault = fault.kind not in ALL_FAULTS  # a restart, resume or heal
            if fault.kind.removes_node:
                removed_at = removed_at or fault.at
            elif undoes_a_fault and fault.at < led.end - _FALTERING_S:
                removed_at = None  # the leader went on leading afterwards
        return removed_at

    def _parts_of(self, stretch: _Stretch) -> list[DowntimePart]:
        if stretch.leader is None:
            return [DowntimePart(stretch.why_no_leader, stretch.seconds)]
        whole_slots = range(ceil(stretch.start / _SLOT_S), floor(stretch.end / _SLOT_S))
        failures_by_slot = {}
        for slot in whole_slots[-_MAX_SLOTS:]:
            if counts := self._failures_by_slot.get(slot):
                failures_by_slot[slot] = counts.copy()  # another thread may add to it
        if not failures_by_slot:
            return [DowntimePart(DowntimeKind.SLOW, stretch.seconds)]
        return _without_brief_changes(_parts_by_failures(stretch, failures_by_slot))


def _parts_by_failures(stretch: _Stretch, failures_by_slot: Mapping[int, Counter[Failure]]) -> list[DowntimePart]:
    """Divide a leader's stretch by each slot's most common failure, which holds until the next slot with failures."""
    # Failures on nodes that could not have served count only if there are no others.
    all_failures = chain.from_iterable(failures_by_slot.values())
    on_able_nodes = any(failure.could_have_served for failure in all_failures)
    kind_by_start: dict[float, DowntimeKind | None] = {}
    timeout_s = None
    for slot, counts in failures_by_slot.items():
        for failure, _ in counts.most_common():
            if failure.could_have_served is on_able_nodes:
                kind_by_start.setdefault(slot * _SLOT_S, failure.kind)
                timeout_s = timeout_s or failure.timeout_s

    edges = list(kind_by_start)
    edges[0] = stretch.start  # the first kind also holds for the time before its slot
    edges.append(stretch.end)
    parts = []
    for kind, (since, until) in zip(kind_by_start.values(), pairwise(edges), strict=True):
        parts.append(DowntimePart(kind, until - since, timeout_s if kind is DowntimeKind.SLOW else None))
    return _merged(parts)


def _without_brief_changes(parts: Sequence[DowntimePart]) -> list[DowntimePart]:
    """Give each short part the cause that lasted longest."""
    main = max(totals_by_cause(parts), key=lambda part: part.seconds)
    return [
        part if part.seconds >= _MIN_CHANGE_OF_FAILURES_S else replace(main, seconds=part.seconds) for part in parts
    ]


def _overrides_reason(only_part: DowntimePart, reason: DowntimeReason) -> bool:
    """Return whether a downtime's single part describes it better than the window's ``reason`` does.

    That is so if the reason names two causes ("no leader at first, then ..."), although only one part was found. It is
    also so if a leader was there for too long to have been one that had already stopped working.
    """
    return reason.after_election or (only_part.had_leader and only_part.seconds >= _FALTERING_S)


def _lost_at(leader: str, view: ClusterView) -> float:
    """Return when the poll was sent that timed out on the leader, or else the view's time."""
    silent = (node.since for node in view.nodes if node.node == leader and node.state is NodeState.SILENT)
    return next(silent, None) or view.at


def _with_neighbours(stretches: Sequence[_Stretch]) -> Iterator[tuple[_Stretch | None, _Stretch, _Stretch | None]]:
    """Yield (previous, stretch, next) for each stretch, with None at the ends."""
    return zip([None, *stretches], stretches, [*stretches[1:], None], strict=False)


def _with_elections_named(stretches: Sequence[_Stretch]) -> list[_Stretch]:
    """Give consecutive stretches without a leader one cause. Long unobserved stretches keep their own."""
    groups = [list(group) for _, group in groupby(stretches, key=lambda stretch: stretch.leader)]
    named: list[_Stretch] = []
    for position, group in enumerate(groups):
        if group[0].leader is not None:
            named += group
            continue
        with_neighbours = groups[max(position - 1, 0) : position + 2]
        adjacent_leaders = {other[0].leader for other in with_neighbours} - {None}
        cause = _common_cause(group, has_leader_changed=len(adjacent_leaders) > 1)
        for stretch in group:
            named.append(stretch if _is_long_unobserved(stretch) else stretch._replace(why_no_leader=cause))
    return _joined(named)


def _common_cause(leaderless: Sequence[_Stretch], *, has_leader_changed: bool) -> DowntimeKind | None:
    unobserved = [stretch for stretch in leaderless if _is_long_unobserved(stretch)]
    observed_s = sum(stretch.seconds for stretch in leaderless if not _is_long_unobserved(stretch))
    if unobserved and observed_s < _MIN_PART_S:
        return unobserved[0].why_no_leader
    # A leader that does not respond and is then replaced was no leader all along.
    if has_leader_changed or any(stretch.why_no_leader is DowntimeKind.NO_LEADER for stretch in leaderless):
        return DowntimeKind.NO_LEADER
    return max(leaderless, key=lambda stretch: stretch.seconds).why_no_leader


def _is_long_unobserved(stretch: _Stretch) -> bool:
    """Return whether no node was polled, or none could be reached, for long enough to make a part."""
    return stretch.why_no_leader in (None, DowntimeKind.UNREACHABLE) and stretch.seconds >= _MIN_PART_S


def _without_late_polls(stretches: Sequence[_Stretch]) -> list[_Stretch]:
    """Add each short stretch to its neighbour, if the polls showed no leader then but no member said there was none."""
    kept = []
    for before, stretch, after in _with_neighbours(stretches):
        neighbour = before or after
        may_have_had_leader = stretch.leader is None and stretch.why_no_leader is not DowntimeKind.NO_LEADER
        if may_have_had_leader and stretch.seconds < _MIN_PART_S and neighbour is not None:
            kept.append(neighbour._replace(start=stretch.start, end=stretch.end))
        else:
            kept.append(stretch)
    return _joined(kept)


def _joined(stretches: Iterable[_Stretch]) -> list[_Stretch]:
    """Make one stretch of consecutive ones that show the same."""
    joined = []
    for _, group in groupby(stretches, key=lambda stretch: (stretch.leader, stretch.why_no_leader)):
        alike = list(group)
        joined.append(alike[0]._replace(end=alike[-1].end))
    return joined


def _merged(parts: Iterable[DowntimePart]) -> list[DowntimePart]:
    """Make one part of consecutive ones that have the same cause."""
    merged = []
    for (kind, timeout_s), alike in groupby(parts, key=lambda part: (part.kind, part.timeout_s)):
        seconds = sum(part.seconds for part in alike)
        merged.append(DowntimePart(kind, seconds, timeout_s))
    return merged
