"""The causes of an election whose old leader kept responding, and of write downtime under a leader that stayed.

Each of these is tried in turn, and the first that has evidence decides:

    it stepped down, and then left            `_of_leaving`
    it logged a handover                      `_of_handover`
    a member came back with a higher term     `_of_returning_member`
    the followers could not elect either      `_of_links`
    it alone did not hear of its successor    `_of_unaware_leader`

Otherwise it is only known to have lost its leadership, which has many causes.
"""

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
from confman_tui.elections.diagnosis.usual_causes import usual_causes
from confman_tui.elections.events import StepDownReason
from confman_tui.elections.evidence.recorded import Standing

_HANDOVER_S = 0.7
"""The longest time that a handover takes. It proves none: an election can be as quick, if its timeout is short or the
polls missed its beginning."""
_UNAWARE_S = 1.0
"""An old leader that does not know its successor for this long is "unaware". A connected node hears much sooner."""
_STOPPED_WITHIN_S = 2.0
_DRAINED_WITHIN_S = 15.0
"""A Consul server that leaves goes on serving its clients for about 9 s."""
REMOVED_WITHIN_S = 3.0
"""The member list is read again this soon after an election."""
_ORDINARY_VOTE_S = 2.0


def of_responding_leader(course: Course) -> ElectionDiagnosis:
    strain = Strain(course)
    return (
        _of_leaving(course)
        or _of_handover(course)
        or _of_returning_member(course)
        or _of_links(course, strain)
        or _of_unaware_leader(course, strain)
        or _of_lost_leadership(course, strain)
    )


def _proven(cause: Cause, node: str | None, *symptoms: Symptom | None) -> ElectionDiagnosis:
    return ElectionDiagnosis((cause,), node, tuple(filter(None, symptoms)))


def _logged_reason(course: Course) -> str:
    return "" if course.logged_step_down is None else course.logged_step_down.reason


def sign_of_leaving(course: Course) -> Symptom | None:
    """Return what shows that a leader which has stopped did so on purpose."""
    if _logged_reason(course) == StepDownReason.TRANSFER:
        return Symptom(SymptomKind.LOGGED_HANDOVER, course.leader)
    is_removed = _removed_s(course) < course.successor_s + REMOVED_WITHIN_S
    return (
        Symptom(SymptomKind.REMOVED, course.leader)
        if is_removed and not course.habits.may_remove_dead_members
        else None
    )


def _removed_s(course: Course) -> float:
    return min((stretch.start_s for stretch in course.changes(course.leader) if not stretch.is_member), default=inf)


def _of_leaving(course: Course) -> ElectionDiagnosis | None:
    """Diagnose a leader that stepped down and then went away; return None for any other leader.

    A leader that leaves on purpose steps down first, but so does a leader that is cut off. What follows tells them
    apart. Suppose that a steps down at 0.1 s:

    - It reports that it is sealed (Vault): it has left.
    - It is down within `_STOPPED_WITHIN_S`: it may have left.
    - It is removed, or is down only at 9 s, as a Consul server is after draining its clients. It may have left only if
      it did nothing meanwhile (`_has_withdrawn`). If it campaigned at 2 s, it was not leaving.

    "May have left" is a list of usual causes, unless `sign_of_leaving` proves it. A leader that has logged the loss of
    its quorum did not step down in order to leave.
    """
    leader = course.leader
    if course.polled_step_down is None or _logged_reason(course) == StepDownReason.NO_QUORUM:
        return None
    if course.polled_step_down.standing is Standing.SEALED:
        return _proven(Cause.LEADER_LEFT, leader, Symptom(SymptomKind.SEALED, leader))
    later = course.stretches(leader, course.step_down_s, course.step_down_s + _DRAINED_WITHIN_S)
    down_s = min((stretch.start_s for stretch in later if stretch.standing is Standing.DOWN), default=inf)
    removed_s = _removed_s(course)
    refused = Symptom(SymptomKind.REFUSED, leader) if down_s < inf else None
    removed = Symptom(SymptomKind.REMOVED, leader) if removed_s < course.successor_s + REMOVED_WITHIN_S else None
    has_stopped = down_s - course.step_down_s <= _STOPPED_WITHIN_S
    if not (has_stopped or ((removed or refused) and _has_withdrawn(course, min(down_s, removed_s)))):
        return None
    if (leaving := sign_of_leaving(course)) is not None:
        return _proven(Cause.LEADER_LEFT, leader, leaving, refused)
    causes = [Cause.LEADER_LEFT, Cause.LEADER_ENDED] if refused else [Cause.LEADER_LEFT]
    return usual_causes([Symptom(SymptomKind.STEPPED_DOWN, leader), refused, removed], [*causes, Cause.LEADER_CUT_OFF])


def _has_withdrawn(course: Course, until_s: float) -> bool:
    """Return whether the old leader gave up before its followers did, and then did nothing. A cut-off leader steps
    down too, but then campaigns, or follows once it is connected again."""
    stretches = course.stretches(course.leader, course.step_down_s, until_s)
    has_campaigned = any(stretch.term not in (None, course.loss.term) for stretch in stretches)
    return course.step_down_s <= course.gave_up_s and not has_campaigned and course.rejoined_s >= until_s


def _may_be_handover(course: Course) -> bool:
    """Return whether another node led at once, and no follower had given up."""
    if not course.habits.transfers or course.other_leader_s == inf or course.logged_timeout_s < inf:
        return False
    stopped_s = course.loss.writes_stopped_s
    began_s = course.lost_s if stopped_s is None else min(course.lost_s, stopped_s + SAME_MOMENT_S)
    patience_s = _HANDOVER_S + course.habits.step_down_silence_s / 4
    is_quick = course.other_leader_s - began_s <= patience_s
    return is_quick and course.gave_up_s >= min(course.lost_s, course.other_leader_s - SAME_MOMENT_S)


def _of_handover(course: Course) -> ElectionDiagnosis | None:
    if _logged_reason(course) != StepDownReason.TRANSFER:
        return None
    return _proven(Cause.TRANSFER, course.leader, Symptom(SymptomKind.LOGGED_HANDOVER, course.leader))


def _of_returning_member(course: Course) -> ElectionDiagnosis | None:
    symptoms = returning_member(course)
    if len(symptoms) < 2:
        return None
    # A leader that steps down for this member while its followers still follow was not cut off from them.
    step_down = course.logged_step_down
    is_logged = step_down is not None and step_down.peer == symptoms[0].node and step_down.at_s < course.gave_up_s
    if not is_logged and _unaware_s(course) >= _UNAWARE_S:
        return None
    if is_logged or symptoms[-1].value is not None:
        return _proven(Cause.RETURNING_MEMBER, symptoms[0].node, *symptoms)
    # After trouble with all links, the successor's term is high too.
    seen = [Symptom(SymptomKind.STEPPED_DOWN, course.leader) if course.step_down_s < inf else None, symptoms[0]]
    return usual_causes(seen, [Cause.RETURNING_MEMBER, Cause.LINKS])


def _of_links(course: Course, strain: Strain) -> ElectionDiagnosis | None:
    if not (symptoms := broken_links(course)):
        return None
    causes = [Cause.LINKS]
    # Connections need a while to recover, but no longer than they were broken.
    if _unaware_s(course) > max(_UNAWARE_S, (course.other_leader_s - course.lost_s) / 2):
        causes.append(Cause.LEADER_CUT_OFF)
    elif symptoms[-1].kind is SymptomKind.NO_REPLY and not strain.suggested_causes():
        return _proven(Cause.LINKS, None, *symptoms)
    return usual_causes(symptoms, [*causes, Cause.SLOW_DISK], strain)


def _unaware_s(course: Course) -> float:
    """Return for how long the old leader's process ran without knowing of a successor that was in office. Followers go
    on naming a winner that has fallen at once, so only the winner's own claim counts, if there can be one."""
    ends_s = (stretch.start_s for stretch in course.changes(course.leader) if stretch.standing is Standing.DOWN)
    until_s = min((course.rejoined_s, course.until_s, *ends_s))
    if course.loss.term is None or course.has_unpolled_voters:
        return max(0.0, until_s - course.other_leader_s)
    return sum(
        max(0.0, min(until_s, stretch.end_s) - max(course.other_leader_s, stretch.start_s))
        for node in course.followers
        for stretch in course.changes(node)
        if stretch.standing in (Standing.LEADS, Standing.ELECTED)
    )


def _of_unaware_leader(course: Course, strain: Strain) -> ElectionDiagnosis | None:
    unaware_s = _unaware_s(course)
    if unaware_s < _UNAWARE_S:
        return None
    unaware = Symptom(SymptomKind.UNAWARE, course.leader, round(unaware_s, 3) if course.rejoined_s < inf else None)
    # Only a leader whose Raft loop runs can report that it has stepped down, and a hanging disk stops that loop.
    has_stepped_down = course.step_down_s < course.rejoined_s - SAME_MOMENT_S
    stepped_down = Symptom(SymptomKind.STEPPED_DOWN, course.leader) if has_stepped_down else None
    if not has_stepped_down and (slow := _hanging_fsync(strain)) is not None:
        return _proven(Cause.SLOW_DISK, course.leader, unaware, slow)
    fitting = {
        Cause.SLOW_DISK: strain.slow_disk() is not None or not (has_stepped_down or strain.usual_disk),
        Cause.OVERLOAD: bool(strain.overload),
        Cause.LINKS: _may_all_links_have_failed(course, unaware_s),
        Cause.RETURNING_MEMBER: len(returning_member(course)) > 1,
        Cause.LEADER_LEFT: _may_be_leaving(course),
        Cause.LEADER_SILENT: _may_be_starved(course),
    }
    if others := [cause for cause, fits in fitting.items() if fits]:
        return usual_causes([unaware, stepped_down], [Cause.LEADER_CUT_OFF, *others], strain)
    return _proven(Cause.LEADER_CUT_OFF, course.leader, unaware, stepped_down, strain.usual_disk)


def _hanging_fsync(strain: Strain, at_least_s: float = 0.0) -> Symptom | None:
    """Return the leader's long fsync, if nothing else was measured. A long apply need not have waited for the disk."""
    slow = strain.slow_disk(at_least_s=at_least_s)
    return slow if slow is not None and slow.kind is SymptomKind.SLOW_FSYNC and not strain.overload else None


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


def _of_lost_leadership(course: Course, strain: Strain) -> ElectionDiagnosis:
    leader = course.leader
    stepped_down = Symptom(SymptomKind.STEPPED_DOWN, leader) if course.step_down_s < inf else None
    if not course.silences and (slow := _hanging_fsync(strain)) is not None:
        return _proven(Cause.SLOW_DISK, leader, stepped_down, slow)
    returning = returning_member(course)
    may_have_resigned = (
        course.habits.may_resign and not _logged_reason(course) and course.step_down_s < course.gave_up_s
    )
    fitting = {
        Cause.TRANSFER: may_have_resigned or _may_be_handover(course),
        Cause.RETURNING_MEMBER: bool(returning) or (course.has_unpolled_voters and not course.habits.always_pre_votes),
        Cause.LEADER_CUT_OFF: True,
        Cause.LINKS: True,
        Cause.LEADER_SILENT: True,  # a pause can be shorter than the poll timeout
        Cause.SLOW_DISK: strain.usual_disk is None,
        Cause.OVERLOAD: not strain.was_idle,
        Cause.NO_QUORUM: course.has_unpolled_voters or _was_any_follower_failing(course),
        Cause.LEADER_LEFT: _may_be_leaving(course),
    }
    seen = [stepped_down, *returning[:1]]
    if course.logged_timeout is not None:
        seen.append(Symptom(SymptomKind.LOGGED_TIMEOUT, course.logged_timeout.node))
    if silent_s := max((stretch.seconds for stretch in course.silences), default=0.0):
        seen.append(Symptom(SymptomKind.SILENT, leader, round(silent_s, 3)))
    return usual_causes(seen, (cause for cause, fits in fitting.items() if fits), strain)


def _was_any_follower_failing(course: Course) -> bool:
    """Return whether enough followers to break the quorum missed polls before the leader was lost."""
    before = (course.stretches(node, -LONG_SILENCE_S, course.lost_s) for node in course.followers)
    failing = sum(any(stretch.standing in FAILED for stretch in stretches) for stretches in before)
    return course.evidence.voter_count - failing < course.quorum


def of_downtime_under_leader(course: Course) -> ElectionDiagnosis:
    strain = Strain(course)
    half_s = course.loss.end_s / 2
    kept_leading = Symptom(SymptomKind.KEPT_LEADING, course.leader, course.loss.end_s)
    if (defragmentation := strain.defragmentation(half_s)) is not None:
        return _proven(Cause.DEFRAGMENTATION, course.leader, kept_leading, defragmentation)
    if (slow := _hanging_fsync(strain, half_s)) is not None:
        return _proven(Cause.SLOW_DISK, course.leader, kept_leading, slow)
    if strain.slow_disk(of_leader=False, at_least_s=half_s) is not None:
        return usual_causes([kept_leading], [], strain)
    if not course.loss.did_writes_wait:
        return ElectionDiagnosis((Cause.UNKNOWN,), None, (kept_leading, Symptom(SymptomKind.NOT_OF_RAFT)))
    causes = [Cause.SLOW_DISK, Cause.OVERLOAD, Cause.LINKS]
    return usual_causes([kept_leading], [*causes, Cause.NO_QUORUM] if course.has_unpolled_voters else causes, strain)
