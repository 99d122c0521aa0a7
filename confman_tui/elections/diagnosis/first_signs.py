"""Lists every cause that the evidence allows.

What came first decides which causes are possible at all, since everything later may be an effect:

    our fault, or a restart of all nodes      that
    too many voters went away                 no quorum
    the leader refused connections            it ended, or left
    the leader alone fell silent              it was frozen or starved, or its disk hung
    the leader kept responding                see `responding.py`

Further evidence then rules causes out. One stands alone only if something positive shows it.
"""

from __future__ import annotations

from dataclasses import replace
from math import inf

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, Symptom, SymptomKind, of_fault
from confman_tui.elections.diagnosis.course import FAILED, SAME_MOMENT_S, Course, Stretch
from confman_tui.elections.diagnosis.other_members import missing_quorum
from confman_tui.elections.diagnosis.responding import REMOVED_WITHIN_S, of_downtime_under_leader, of_responding_leader
from confman_tui.elections.diagnosis.strain import Strain
from confman_tui.elections.events import ElectionEventKind, StepDownReason
from confman_tui.elections.evidence.recorded import RecordedEvidence, Standing

_HANDED_OVER_WITHIN_S = 0.25
_MAY_HAVE_HANDED_OVER_WITHIN_S = 0.55
"""Of a refused poll. After a kill, the followers need an election timeout, less a heartbeat and a poll interval."""
_BUSY_CORES = 0.25
"""A process that gets this much is not starved."""
_MOSTLY = 0.7
_MAX_FAILURE_TIMEOUTS = 3
"""Followers replace a leader that has failed within this many election timeouts."""
_WHOLE_SILENCE = 0.8
"""An fsync of this share of a silence was not merely slowed by it."""


def diagnose(evidence: RecordedEvidence) -> ElectionDiagnosis:
    course = Course(evidence)
    diagnosis = replace(_by_what_came_first(course), leader=evidence.loss.leader)
    if evidence.disturbed and len(diagnosis.causes) > 1:
        faults = (Symptom(SymptomKind.FAULT, node) for node in evidence.disturbed)
        causes = (Cause.FAULT, *diagnosis.causes)
        return replace(diagnosis, causes=causes, node=None, evidence=(*diagnosis.evidence, *faults))
    return diagnosis


def _by_what_came_first(course: Course) -> ElectionDiagnosis:
    loss = course.loss
    if loss.fault_node is not None:
        return of_fault(loss.fault_node)
    if loss.is_restart or _were_all_restarted(course):
        return ElectionDiagnosis((Cause.RESTART,), None, (Symptom(SymptomKind.ALL_DOWN),))
    if not course.evidence.voter_count:
        return _unknown(Symptom(SymptomKind.NOT_SAVED))
    if loss.is_downtime and _has_kept_leading(course):
        return _of_downtime(course)
    if (away := _away_as_leader_was_lost(course)) and not _did_leader_end_with_them(course):
        return _of_missing_quorum(course, away)
    if course.logged_shutdown_s <= min(course.deposed_s, course.until_s) + SAME_MOMENT_S:
        shutdown = Symptom(SymptomKind.LOGGED_SHUTDOWN, course.leader)
        return ElectionDiagnosis((Cause.LEADER_LEFT,), course.leader, (shutdown,))
    if (blindness := _why_not_seen(course)) is not None:
        return _unknown(blindness)
    if (down := _down_while_leading(course)) is not None:
        return _of_ended_leader(course, down)
    if (silence := _causal_silence(course)) is not None:
        return _of_silent_leader(course, silence)
    return of_responding_leader(course)


def _unknown(symptom: Symptom) -> ElectionDiagnosis:
    return ElectionDiagnosis((Cause.UNKNOWN,), None, (symptom,))


def _why_not_seen(course: Course) -> Symptom | None:
    if not course.stretches(course.leader, until_s=0.0):
        return Symptom(SymptomKind.NOT_POLLED, course.leader)
    was_blind_before = any(start_s <= 0 and end_s > -LONG_SILENCE_S for start_s, end_s in course.evidence.unobserved)
    # A poll that is under way when this program stalls seems to time out.
    is_cut_short = course.blind_s < min(course.lost_s + LONG_SILENCE_S, course.successor_s)
    if was_blind_before or is_cut_short or course.lost_s == inf:
        return Symptom(SymptomKind.NOT_OBSERVED)
    # A leader that has failed its polls for long, while the others followed it, was only out of our reach.
    was_out_of_reach = course.lost_s < -_MAX_FAILURE_TIMEOUTS * course.evidence.longest_timeout_s
    if was_out_of_reach or course.standing_at(course.leader, course.lost_s) is Standing.UNKNOWN:
        return Symptom(SymptomKind.NOT_OBSERVED, course.leader)
    return None


def _all_down_at(course: Course) -> float:
    """Return when all polled voters were down at once, before there was a successor."""
    voters = course.evidence.voters
    starts_s = (stretch.start_s for node in voters for stretch in course.changes(node))
    for at_s in sorted(start_s for start_s in starts_s if start_s < course.successor_s):
        if all(course.standing_at(node, at_s) is Standing.DOWN for node in voters):
            return at_s
    return inf


def _were_all_restarted(course: Course) -> bool:
    """Return whether all were down at once, and a quorum came back without a leader, which no tunnel would cause."""
    down_s = _all_down_at(course)
    if down_s > course.lost_s + course.evidence.longest_timeout_s or down_s == inf:
        return False
    returns = (course.stretch_at(node, course.responded_after(node, down_s)) for node in course.evidence.voters)
    new = [stretch for stretch in returns if stretch and stretch.standing in (Standing.NO_LEADER, Standing.SEALED)]
    return len(new) >= course.quorum


def _away_as_leader_was_lost(course: Course) -> tuple[Symptom, ...]:
    """Return the voters whose absence broke the quorum. A leader that never checks it falls as they return."""
    lost_s = min(course.lost_s, course.until_s)
    if away := missing_quorum(course, lost_s):
        return away
    has_responded = course.standing_at(course.leader, lost_s) not in FAILED
    return missing_quorum(course, lost_s - LONG_SILENCE_S) if has_responded else ()


def _of_missing_quorum(course: Course, away: tuple[Symptom, ...]) -> ElectionDiagnosis:
    slow = Strain(course).slow_disk(of_leader=False) if course.habits.disk_may_silence else None
    if slow is not None and any(symptom.node == slow.node for symptom in away):
        return ElectionDiagnosis((Cause.NO_QUORUM, Cause.SLOW_DISK), None, (*away, slow))
    return ElectionDiagnosis((Cause.NO_QUORUM,), None, away)


def _did_leader_end_with_them(course: Course) -> bool:
    down = course.first_while_leading(Standing.DOWN)
    return down is not None and not missing_quorum(course, down.start_s - 3 * SAME_MOMENT_S)


def _has_kept_leading(course: Course) -> bool:
    """Return whether the leader stayed through the downtime, and missed too few polls to explain it."""
    end_s = course.loss.end_s
    failures = (stretch for stretch in course.stretches(course.leader, 0.0, end_s) if stretch.standing in FAILED)
    failed_s = sum(min(end_s, stretch.end_s) - max(0.0, stretch.start_s) for stretch in failures)
    return course.deposed_s > end_s and failed_s < end_s / 2


def _of_downtime(course: Course) -> ElectionDiagnosis:
    """Diagnose write downtime during which the leader went on responding as the leader."""
    if not course.stretches(course.leader, until_s=0.0):
        return _unknown(Symptom(SymptomKind.NOT_POLLED, course.leader or None))
    if course.blind_s < course.loss.end_s:
        return _unknown(Symptom(SymptomKind.NOT_OBSERVED))
    if away := missing_quorum(course, min(LONG_SILENCE_S, course.loss.end_s / 2)):
        return _of_missing_quorum(course, away)
    return of_downtime_under_leader(course)


# -- the leader refused connections


def _down_while_leading(course: Course) -> Stretch | None:
    """Return the time in which the leader was down, unless a silence had already cost it its leadership."""
    down = course.first_while_leading(Standing.DOWN)
    silence = _causal_silence(course)
    return None if down is None or (silence is not None and silence.start_s < down.start_s) else down


def _of_ended_leader(course: Course, down: Stretch) -> ElectionDiagnosis:
    leader = course.leader
    refused = Symptom(SymptomKind.REFUSED, leader)
    if _all_down_at(course) <= down.start_s + SAME_MOMENT_S and course.others:
        return _unknown(Symptom(SymptomKind.NONE_RESPONDED))
    if course.standing_at(leader, down.end_s) is Standing.LEADS and course.deposed_s > down.end_s:
        return _unknown(refused)  # the same process leads on, so only its port or our path to it was closed
    if (leaving := _sign_of_leaving(course, down)) is not None:
        return ElectionDiagnosis((Cause.LEADER_LEFT,), leader, (leaving, refused))
    causes = (Cause.LEADER_ENDED, Cause.LEADER_LEFT) if _may_have_handed_over(course, down) else (Cause.LEADER_ENDED,)
    return ElectionDiagnosis(causes, leader, (refused,))


def _may_have_handed_over(course: Course, down: Stretch) -> bool:
    has_timed_out = course.logged_timeout_s < inf or course.gave_up_s <= course.successor_s - SAME_MOMENT_S
    if has_timed_out or not course.habits.transfers or course.successor_s == inf:
        return False
    waited_s = course.successor_s - down.start_s
    # etcd closes its port first, and leads until its clients' requests have ended
    is_late = course.loss.term is not None and waited_s > course.evidence.longest_timeout_s + LONG_SILENCE_S
    return is_late or waited_s <= _MAY_HAVE_HANDED_OVER_WITHIN_S


def _sign_of_leaving(course: Course, down: Stretch) -> Symptom | None:
    leader = course.leader
    step_down = course.logged_step_down
    if step_down is not None and step_down.reason == StepDownReason.TRANSFER:
        return Symptom(SymptomKind.LOGGED_HANDOVER, leader)
    if not course.habits.may_remove_dead_members:
        removals = (stretch for stretch in course.changes(leader) if not stretch.is_member)
        if any(stretch.start_s <= course.successor_s + REMOVED_WITHIN_S for stretch in removals):
            return Symptom(SymptomKind.REMOVED, leader)
    if not (course.habits.transfers and course.habits.is_known) or course.logged_timeout_s < inf:
        return None
    before = course.stretch_at(leader, down.start_s - 0.001)
    patience_s = LONG_SILENCE_S if before is not None and course.is_of_step_down(before) else _HANDED_OVER_WITHIN_S
    if course.successor_s - down.start_s <= patience_s:
        return Symptom(SymptomKind.HANDOVER, leader)
    return None


# -- the leader fell silent


def _causal_silence(course: Course) -> Stretch | None:
    """Return the leader's longest silence before it was deposed, if it was silent for long enough to be deposed for
    that. A starved leader responds now and then."""
    silences = course.silences
    if not silences:
        return None
    longest = max(silences, key=lambda stretch: stretch.seconds)
    if course.deposed_s == inf:  # the leader stayed, or may still: nothing else has happened
        return longest
    silent_s = sum(stretch.seconds for stretch in silences)
    is_mostly_silent = silent_s >= max(LONG_SILENCE_S, _MOSTLY * (course.deposed_s - silences[0].start_s))
    return longest if longest.seconds >= LONG_SILENCE_S or is_mostly_silent else None


def _of_silent_leader(course: Course, silence: Stretch) -> ElectionDiagnosis:
    leader = course.leader
    strain = Strain(course)
    if not _has_another_responded(course, silence):
        return _unknown(Symptom(SymptomKind.NONE_RESPONDED))
    has_ended = silence.end_s < course.until_s
    silent = Symptom(SymptomKind.SILENT, leader, round(silence.seconds, 3) if has_ended else None)
    cores = strain.cores_during(silence)
    # A process that waits for its disk can use too little CPU for one sample to show, or none if it has one thread.
    if course.habits.is_known and len(cores) >= (2 if strain.slow_disk() else 1) and not any(cores):
        return ElectionDiagnosis((Cause.LEADER_SILENT,), leader, (silent, Symptom(SymptomKind.USED_NO_CPU, leader)))
    if not has_ended and silence.seconds < max(LONG_SILENCE_S, course.habits.step_down_silence_s):
        return _unknown(silent)  # it is too early to tell
    if silence.seconds < LONG_SILENCE_S and course.deposed_s == inf:
        return _of_missed_polls(course, strain, silent)
    causes, symptoms = _disk_of_silent_leader(course, strain, silence)
    if causes[0] is not Cause.SLOW_DISK and _was_followed_throughout(course, silence):
        return _unknown(silent)
    if cores and min(cores) >= 2 * _BUSY_CORES:  # so it was neither frozen nor starved, but may have spun in a bug
        strained = strain.overload or (Symptom(SymptomKind.BUSY_CPU, leader, min(cores)),)
        causes = (Cause.OVERLOAD,) if strain.overload else (*causes, Cause.OVERLOAD)
        return ElectionDiagnosis(causes, leader, (silent, *strained))
    if strain.overload and not (cores and max(cores) < _BUSY_CORES):
        return ElectionDiagnosis((Cause.OVERLOAD, *causes), leader, (silent, *symptoms, *strain.overload))
    return ElectionDiagnosis(causes, leader, (silent, *symptoms))


def _has_another_responded(course: Course, silence: Stretch) -> bool:
    since_s = silence.start_s + min(SAME_MOMENT_S, silence.seconds / 2)
    return any(course.responded_after(node, since_s) < silence.end_s for node in course.others)


def _was_followed_throughout(course: Course, silence: Stretch) -> bool:
    """Return whether the followers kept the leader for so long that it was silent only to us."""
    is_long = silence.seconds > 2 * course.evidence.longest_timeout_s
    return is_long and course.loss.term is not None and min(course.deposed_s, course.gave_up_s) == inf


def _of_missed_polls(course: Course, strain: Strain, silent: Symptom) -> ElectionDiagnosis:
    """Diagnose a leader that stayed, and was silent only for a moment, as a busy one can be."""
    if strain.overload:
        return ElectionDiagnosis((Cause.OVERLOAD,), course.leader, (silent, *strain.overload))
    causes = (Cause.LEADER_SILENT,) if strain.was_idle else (Cause.LEADER_SILENT, Cause.OVERLOAD)
    return ElectionDiagnosis(causes, course.leader, (silent, *strain.possible_overload))


def _disk_of_silent_leader(
    course: Course, strain: Strain, silence: Stretch
) -> tuple[tuple[Cause, ...], tuple[Symptom, ...]]:
    """Tell a hanging disk from a frozen process, which measures a long fsync too if it was frozen in one."""
    slow = strain.slow_disk(at_least_s=_WHOLE_SILENCE * silence.seconds)
    if not course.habits.disk_may_silence:
        return ((Cause.LEADER_SILENT,), ()) if slow is None else ((Cause.LEADER_SILENT, Cause.SLOW_DISK), (slow,))
    if (usual := strain.usual_disk) is not None:
        return (Cause.LEADER_SILENT,), (usual,)
    if slow is None:
        return (Cause.LEADER_SILENT, Cause.SLOW_DISK), tuple(filter(None, [strain.slow_disk()]))
    logged = course.logged(course.leader, *ElectionEventKind)
    has_logged = any(silence.start_s < event.at_s < silence.end_s - LONG_SILENCE_S for event in logged)
    cores = strain.cores_during(silence)
    if has_logged or (len(cores) > 1 and sum(map(bool, cores)) > len(cores) / 2):
        return (Cause.SLOW_DISK,), (slow, Symptom(SymptomKind.RAN_WHILE_SILENT, course.leader))
    return (Cause.SLOW_DISK, Cause.LEADER_SILENT), (slow,)
