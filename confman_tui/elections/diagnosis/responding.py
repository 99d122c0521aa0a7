"""The causes of an election whose old leader kept responding, and of write downtime under a leader that stayed.

Each of these is tried in turn, and the first that has evidence decides:

    it stepped down, and then left            `_of_leaving`
    a successor followed at once              `_of_handover`
    a member came back with a higher term     `_of_returning_member`
    the followers could not elect either      `_of_links`
    it alone did not hear of its successor    `_of_unaware_leader`

Otherwise only its heartbeats are known to have been late, which has many causes.
"""

from __future__ import annotations

from collections.abc import Iterable
from math import inf

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, Symptom, SymptomKind
from confman_tui.elections.diagnosis.course import FAILED, SAME_MOMENT_S, Course
from confman_tui.elections.diagnosis.other_members import (
    attempts_of_each,
    broken_links,
    leaderless_together_s,
    returning_member,
)
from confman_tui.elections.diagnosis.strain import Strain
from confman_tui.elections.events import StepDownReason
from confman_tui.elections.evidence.recorded import Standing

_HANDOVER_S = 0.7
"""An election timeout takes longer than this, even less a heartbeat interval."""
_UNAWARE_S = 1.0
"""A connected node hears of a new leader much sooner."""
_NEXT_POLL_S = 0.4
_ONE_VOTE_S = 0.05
"""In a transfer, the old leader is without a leader only while the vote is under way."""
_STOPPED_WITHIN_S = 2.0
_DRAINED_WITHIN_S = 15.0
"""A Consul server that leaves goes on serving its clients for about 9 s."""
REMOVED_WITHIN_S = 3.0
"""The member list is read again this soon after an election."""
_ORDINARY_VOTE_S = 2.0
_OF_THE_LEADER = frozenset(Cause) - {Cause.LINKS, Cause.NO_QUORUM, Cause.RETURNING_MEMBER}


def of_responding_leader(course: Course) -> ElectionDiagnosis:
    strain = Strain(course)
    return (
        _of_leaving(course)
        or _of_handover(course, strain)
        or _of_returning_member(course)
        or _of_links(course, strain)
        or _of_unaware_leader(course, strain)
        or _of_late_heartbeats(course, strain)
    )


def _listing(course: Course, causes: Iterable[Cause], symptoms: Iterable[Symptom | None]) -> ElectionDiagnosis:
    listed = tuple(dict.fromkeys(causes))
    node = course.leader if _OF_THE_LEADER.issuperset(listed) else None
    return ElectionDiagnosis(listed, node, tuple(filter(None, symptoms)))


def _logged_reason(course: Course) -> str:
    return "" if course.logged_step_down is None else course.logged_step_down.reason


def _of_leaving(course: Course) -> ElectionDiagnosis | None:
    leader = course.leader
    if course.polled_step_down is None or _logged_reason(course) == StepDownReason.NO_QUORUM:
        return None
    if course.polled_step_down.standing is Standing.SEALED:
        return _listing(course, [Cause.LEADER_LEFT], [Symptom(SymptomKind.SEALED, leader)])
    later = course.stretches(leader, course.step_down_s, course.step_down_s + _DRAINED_WITHIN_S)
    down_s = min((stretch.start_s for stretch in later if stretch.standing is Standing.DOWN), default=inf)
    removed_s = min((stretch.start_s for stretch in later if not stretch.is_member), default=inf)
    refused = Symptom(SymptomKind.REFUSED, leader) if down_s < inf else None
    removed = Symptom(SymptomKind.REMOVED, leader) if removed_s < course.successor_s + REMOVED_WITHIN_S else None
    if down_s - course.step_down_s <= _STOPPED_WITHIN_S and _is_handover(course):
        return _listing(course, [Cause.LEADER_LEFT], [Symptom(SymptomKind.HANDOVER, leader), refused])
    if not (removed or refused) or not _has_withdrawn(course, min(down_s, removed_s)):
        return None
    symptoms = [Symptom(SymptomKind.STEPPED_DOWN, leader), removed, refused]
    if (removed and refused) or down_s - course.step_down_s <= LONG_SILENCE_S:
        return _listing(course, [Cause.LEADER_LEFT], symptoms)
    return _listing(course, [Cause.LEADER_LEFT, Cause.LEADER_CUT_OFF], symptoms)


def _has_withdrawn(course: Course, until_s: float) -> bool:
    """Return whether the old leader gave up before its followers did, and then did nothing. One that is cut off steps
    down too, but then campaigns, or follows once it is connected again."""
    stretches = course.stretches(course.leader, course.step_down_s, until_s)
    has_campaigned = any(stretch.term not in (None, course.loss.term) for stretch in stretches)
    return course.step_down_s <= course.gave_up_s and not has_campaigned and course.rejoined_s >= until_s


def _is_handover(course: Course) -> bool:
    """Return whether another node led sooner than any election timeout allows, and no follower had given up."""
    if not course.habits.transfers or course.other_leader_s == inf or course.logged_timeout_s < inf:
        return False
    stopped_s = course.loss.writes_stopped_s
    began_s = course.lost_s if stopped_s is None else min(course.lost_s, stopped_s + SAME_MOMENT_S)
    patience_s = _HANDOVER_S + course.habits.step_down_silence_s / 4
    is_quick = course.other_leader_s - began_s <= patience_s
    return is_quick and course.gave_up_s >= min(course.lost_s, course.other_leader_s - SAME_MOMENT_S)


def _of_handover(course: Course, strain: Strain) -> ElectionDiagnosis | None:
    leader = course.leader
    if _logged_reason(course) == StepDownReason.TRANSFER:
        return _listing(course, [Cause.TRANSFER], [Symptom(SymptomKind.LOGGED_HANDOVER, leader)])
    # A leader that hands over is the first to know. Without terms, only its successor's record in the store tells it.
    patience_s = _UNAWARE_S if course.loss.term is None else _NEXT_POLL_S
    if not _is_handover(course) or _unaware_s(course) >= patience_s or course.rejoined_s == inf:
        return None
    if _logged_reason(course) == StepDownReason.NO_QUORUM or strain.slow_disk() or _returning_with_term(course):
        return None
    # With short timeouts, or too few polls, a late heartbeat looks the same.
    silence = _brief_silence(course)
    had_no_leader = course.loss.term is not None and course.other_leader_s - course.step_down_s > _ONE_VOTE_S
    may_be_busy = strain.possible_overload or ((silence or had_no_leader) and not strain.was_idle)
    causes = [Cause.TRANSFER]
    causes += [Cause.OVERLOAD] if may_be_busy else []
    causes += [Cause.LEADER_SILENT] if silence else []
    return _listing(course, causes, [Symptom(SymptomKind.HANDOVER, leader), *strain.possible_overload, silence])


def _returning_with_term(course: Course) -> tuple[Symptom, ...]:
    symptoms = returning_member(course)
    return symptoms if len(symptoms) > 1 else ()


def _of_returning_member(course: Course) -> ElectionDiagnosis | None:
    symptoms = _returning_with_term(course)
    if not symptoms or _unaware_s(course) >= _UNAWARE_S:
        return None
    # After long trouble with the links, the terms are high too.
    is_proven = symptoms[-1].value is not None or _logged_reason(course) == StepDownReason.HIGHER_TERM
    if is_proven or course.successor_s - course.deposed_s <= 2 * course.evidence.longest_timeout_s:
        return ElectionDiagnosis((Cause.RETURNING_MEMBER,), symptoms[0].node, symptoms)
    return _listing(course, [Cause.RETURNING_MEMBER, Cause.LINKS], symptoms)


def _of_links(course: Course, strain: Strain) -> ElectionDiagnosis | None:
    if not (symptoms := broken_links(course)):
        return None
    causes = [Cause.LINKS]
    slow = strain.slow_disk(of_leader=False)
    causes += [Cause.SLOW_DISK] if slow else []
    causes += [Cause.OVERLOAD] if strain.overload else []
    # Connections need a while to recover, but no longer than they were broken.
    if _unaware_s(course) > max(_UNAWARE_S, (course.other_leader_s - course.lost_s) / 2):
        causes.append(Cause.LEADER_CUT_OFF)
    return _listing(course, causes, [*symptoms, slow, *strain.overload])


def _unaware_s(course: Course) -> float:
    """Return for how long the old leader did not know of its successor, while its process ran."""
    ends_s = (stretch.start_s for stretch in course.changes(course.leader) if stretch.standing is Standing.DOWN)
    return max(0.0, min((course.rejoined_s, course.until_s, *ends_s)) - course.other_leader_s)


def _of_unaware_leader(course: Course, strain: Strain) -> ElectionDiagnosis | None:
    unaware_s = _unaware_s(course)
    if unaware_s < _UNAWARE_S:
        return None
    unaware = Symptom(SymptomKind.UNAWARE, course.leader, round(unaware_s, 3) if course.rejoined_s < inf else None)
    # Only a leader whose Raft loop runs can report that it has stepped down, and a hanging disk stops that loop.
    has_stepped_down = course.step_down_s < course.rejoined_s - SAME_MOMENT_S
    stepped_down = Symptom(SymptomKind.STEPPED_DOWN, course.leader) if has_stepped_down else None
    slow = strain.slow_disk()
    if slow is not None:
        causes = [Cause.SLOW_DISK, Cause.LEADER_CUT_OFF] if has_stepped_down else [Cause.SLOW_DISK]
    elif has_stepped_down or strain.usual_disk:
        causes = [Cause.LEADER_CUT_OFF]
    else:
        causes = [Cause.LEADER_CUT_OFF, Cause.SLOW_DISK]
    causes += [Cause.OVERLOAD] if strain.overload else []
    causes += [Cause.LINKS] if slow is None and _may_all_links_have_failed(course, unaware_s) else []
    causes += [Cause.LEADER_LEFT] if _may_be_leaving(course) else []
    causes += [Cause.LEADER_SILENT] if _may_be_starved(course) else []
    return _listing(course, causes, [slow, unaware, stepped_down, strain.usual_disk, *strain.overload])


def _may_all_links_have_failed(course: Course, unaware_s: float) -> bool:
    """Return whether the followers may have been cut off from each other too, and only reconnected sooner."""
    without_leader_s = course.other_leader_s - course.lost_s
    if without_leader_s <= _ORDINARY_VOTE_S + LONG_SILENCE_S or unaware_s > without_leader_s:
        return False
    if course.loss.term is not None and not course.has_unpolled_voters:
        return leaderless_together_s(course) > max(_ORDINARY_VOTE_S, course.evidence.longest_timeout_s / 2)
    return course.logged_timeout_s == inf or attempts_of_each(course) > 2


def _may_be_leaving(course: Course) -> bool:
    """Return whether the old leader has withdrawn without a logged reason, and may yet stop."""
    if _logged_reason(course) or not course.habits.transfers or course.step_down_s == inf:
        return False
    return course.until_s - course.step_down_s < _DRAINED_WITHIN_S and _has_withdrawn(course, inf)


def _brief_silence(course: Course) -> Symptom | None:
    longest_s = max((stretch.seconds for stretch in course.silences), default=None)
    return None if longest_s is None else Symptom(SymptomKind.SILENT, course.leader, round(longest_s, 3))


def _may_be_starved(course: Course) -> bool:
    """Return whether the old leader missed polls before it stepped down, or most of them afterwards."""
    if course.silences:
        return True
    since_s = course.other_leader_s
    until_s = since_s + _unaware_s(course)
    stretches = course.stretches(course.leader, since_s, until_s)
    silences = [stretch for stretch in stretches if stretch.standing is Standing.SILENT]
    silent_s = sum(min(until_s, silence.end_s) - max(since_s, silence.start_s) for silence in silences)
    return silent_s > (until_s - since_s) / 2 and not course.habits.falls_silent_without_quorum


def _of_late_heartbeats(course: Course, strain: Strain) -> ElectionDiagnosis:
    slow = strain.slow_disk(of_leader=False)
    silence = _brief_silence(course)
    if slow is not None and slow.node == course.leader and not strain.overload:
        # Confman's applies are slow under load too, and a disk that only holds them up stops no heartbeat.
        may_be_busy = slow.kind is SymptomKind.SLOW_APPLY
        return _listing(course, [Cause.SLOW_DISK, Cause.OVERLOAD] if may_be_busy else [Cause.SLOW_DISK], [slow])
    if strain.overload and course.successor_s < inf:
        return _listing(course, [Cause.OVERLOAD, *([Cause.SLOW_DISK] if slow else [])], [*strain.overload, slow])
    returning = returning_member(course)
    usual_disk = None if strain.has_other_slow_disk else strain.usual_disk
    may_have_resigned = (
        course.habits.may_resign and not _logged_reason(course) and course.step_down_s < course.gave_up_s
    )
    allowed = {
        Cause.LEADER_SILENT: silence is not None,
        Cause.RETURNING_MEMBER: bool(returning) or (course.has_unpolled_voters and not course.habits.always_pre_votes),
        Cause.LEADER_CUT_OFF: True,
        Cause.LINKS: True,
        Cause.SLOW_DISK: usual_disk is None,
        Cause.OVERLOAD: not strain.was_idle,
        Cause.NO_QUORUM: course.has_unpolled_voters or _was_any_follower_failing(course),
        Cause.TRANSFER: may_have_resigned or _is_handover(course),
        Cause.LEADER_LEFT: _may_be_leaving(course),
    }
    causes = [cause for cause, is_allowed in allowed.items() if is_allowed]
    stepped_down = Symptom(SymptomKind.STEPPED_DOWN, course.leader) if course.step_down_s < inf else None
    return _listing(course, causes, [stepped_down, silence, *returning, slow, usual_disk, *strain.possible_overload])


def _was_any_follower_failing(course: Course) -> bool:
    """Return whether enough followers to break the quorum missed polls before the leader was lost."""
    before = (course.stretches(node, -LONG_SILENCE_S, course.lost_s) for node in course.followers)
    failing = sum(any(stretch.standing in FAILED for stretch in stretches) for stretches in before)
    return course.evidence.voter_count - failing < course.quorum


def of_downtime_under_leader(course: Course) -> ElectionDiagnosis:
    strain = Strain(course)
    kept_leading = Symptom(SymptomKind.KEPT_LEADING, course.leader)
    slow = strain.slow_disk(of_leader=False, at_least_s=course.loss.end_s / 2)
    if strain.overload and (course.loss.did_writes_wait or slow):
        return _listing(course, [Cause.OVERLOAD, *([Cause.SLOW_DISK] if slow else [])], [*strain.overload, slow])
    if slow is not None:
        return ElectionDiagnosis((Cause.SLOW_DISK,), slow.node, (slow, kept_leading))
    if not course.loss.did_writes_wait:
        return ElectionDiagnosis((Cause.UNKNOWN,), None, (Symptom(SymptomKind.NOT_OF_RAFT),))
    usual_disk = None if strain.has_other_slow_disk else strain.usual_disk
    causes = [] if usual_disk else [Cause.SLOW_DISK]
    causes += [Cause.OVERLOAD, Cause.LINKS]
    causes += [Cause.NO_QUORUM] if course.has_unpolled_voters else []
    return _listing(course, causes, [kept_leading, usual_disk, *strain.possible_overload])
