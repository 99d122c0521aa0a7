"""Names the cause of a loss if there is direct evidence for it, and otherwise the usual causes of what was seen.

What came first decides which causes are possible at all, since everything later may be an effect:

    our fault, or a restart of all nodes      that fault or restart
    a write to disk failed                    see `from_logs.py`
    too many voters went away                 no quorum
    the leader refused connections            it ended or left, unless it was seen to run on
    the leader fell silent                    see `silent.py`
    the leader kept responding                see `responding.py`

No cause is named because the others were ruled out, since there is always one more. Nor does timing name one, since the
election timeout can be anything: it only decides which usual causes are offered.
"""

from dataclasses import replace
from math import inf

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, Symptom, SymptomKind, of_fault, of_unknown_cause
from confman_tui.elections.diagnosis.course import FAILED, SAME_MOMENT_S, Course, Stretch
from confman_tui.elections.diagnosis.from_logs import telling_lines, with_failed_writes
from confman_tui.elections.diagnosis.other_members import missing_quorum
from confman_tui.elections.diagnosis.responding import of_downtime_under_leader, of_responding_leader, sign_of_leaving
from confman_tui.elections.diagnosis.silent import causal_silence, of_silent_leader
from confman_tui.elections.diagnosis.strain import Strain
from confman_tui.elections.diagnosis.usual_causes import usual_causes
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.evidence.recorded import RecordedEvidence, Standing

_MAY_HAVE_HANDED_OVER_WITHIN_S = 0.55
"""A successor that leads this soon after the old leader's first refused poll may have been handed the leadership. After
a kill, the followers need longer: an election timeout, less a heartbeat and a poll interval."""
_MAX_FAILURE_TIMEOUTS = 3
"""Followers replace a leader that has failed within this many election timeouts."""


def diagnose(evidence: RecordedEvidence) -> ElectionDiagnosis:
    course = Course(evidence)
    diagnosis = replace(with_failed_writes(course, _by_what_came_first(course)), leader=evidence.loss.leader)
    if diagnosis.only_cause not in (Cause.FAULT, Cause.RESTART):
        diagnosis = replace(diagnosis, unusual_lines=telling_lines(course))
    if evidence.disturbed and len(diagnosis.causes) > 1:
        faults = (Symptom(SymptomKind.FAULT, node) for node in evidence.disturbed)
        causes = (Cause.FAULT, *diagnosis.causes)
        return replace(diagnosis, causes=causes, node=None, evidence=(*diagnosis.evidence, *faults))
    return diagnosis


def _by_what_came_first(course: Course) -> ElectionDiagnosis:
    """Return the diagnosis for the first sign that applies, in the order of the module's table.

    The order keeps an effect from being named as the cause. With a as the leader:

    - b and c go down at -1 s, and a steps down at 0.1 s. The cause is the missing quorum, and not anything about a.
      That does not hold if a went down together with them.
    - a logs its shutdown at 0.05 s, and refuses connections from 0.1 s. It has left, and not crashed. The log shows
      that even if the polls missed the moment.
    - a refuses connections from 0.1 s, but this program did not poll from -4 s until then. The cause is unknown, since
      something else may have come first.
    """
    loss = course.loss
    if loss.fault_node is not None:
        return of_fault(loss.fault_node)
    if loss.is_restart or _were_all_restarted(course):
        return ElectionDiagnosis((Cause.RESTART,), None, (Symptom(SymptomKind.ALL_DOWN),))
    if not course.evidence.voter_count:
        return of_unknown_cause(Symptom(SymptomKind.NOT_SAVED))
    if loss.is_downtime and _has_kept_leading(course):
        return _of_downtime(course)
    if (away := _away_as_leader_was_lost(course)) and not _did_leader_end_with_them(course):
        return _of_missing_quorum(course, away)
    if course.logged_shutdown_s <= min(course.deposed_s, course.until_s) + SAME_MOMENT_S:
        shutdown = Symptom(SymptomKind.LOGGED_SHUTDOWN, course.leader)
        return ElectionDiagnosis((Cause.LEADER_LEFT,), course.leader, (shutdown,))
    if (blindness := _why_not_seen(course)) is not None:
        return of_unknown_cause(blindness)
    if (down := _down_while_leading(course)) is not None:
        return _of_ended_leader(course, down)
    if (silence := causal_silence(course)) is not None:
        return of_silent_leader(course, silence)
    return of_responding_leader(course)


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
    """Return whether all voters were down at once, and a quorum came back without a leader. A closed tunnel makes all
    nodes refuse connections too, but they still have their leader afterwards."""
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
        return usual_causes([*away, slow], [Cause.NO_QUORUM, Cause.SLOW_DISK])
    return ElectionDiagnosis((Cause.NO_QUORUM,), None, away)


def _did_leader_end_with_them(course: Course) -> bool:
    """Return whether the leader went down at about the same time as the missing voters, or before them."""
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
        return of_unknown_cause(Symptom(SymptomKind.NOT_POLLED, course.leader or None))
    if course.blind_s < course.loss.end_s:
        return of_unknown_cause(Symptom(SymptomKind.NOT_OBSERVED))
    if away := missing_quorum(course, min(LONG_SILENCE_S, course.loss.end_s / 2)):
        return _of_missing_quorum(course, away)
    return of_downtime_under_leader(course)


# -- the leader refused connections


def _down_while_leading(course: Course) -> Stretch | None:
    """Return the time in which the leader was down, unless a silence had already cost it its leadership."""
    down = course.first_while_leading(Standing.DOWN)
    silence = causal_silence(course)
    return None if down is None or (silence is not None and silence.start_s < down.start_s) else down


def _of_ended_leader(course: Course, down: Stretch) -> ElectionDiagnosis:
    leader = course.leader
    refused = Symptom(SymptomKind.REFUSED, leader)
    if _all_down_at(course) <= down.start_s + SAME_MOMENT_S and course.others:
        return of_unknown_cause(Symptom(SymptomKind.NONE_RESPONDED))
    has_stayed = course.loss.is_stall or course.standing_at(leader, down.end_s) is Standing.LEADS
    if has_stayed and course.deposed_s > down.end_s:
        return of_unknown_cause(refused)  # the same process leads on, so only its port or our path to it was closed
    if (leaving := sign_of_leaving(course)) is not None:
        return ElectionDiagnosis((Cause.LEADER_LEFT,), leader, (leaving, refused))
    if _has_stepped_down_during(course, down):
        seen = [refused, Symptom(SymptomKind.RAN_WHILE_SILENT, leader)]
        return usual_causes(seen, [Cause.LEADER_CUT_OFF, Cause.LEADER_LEFT])
    if _may_have_handed_over(course, down):
        return usual_causes([refused], [Cause.LEADER_ENDED, Cause.LEADER_LEFT])
    return ElectionDiagnosis((Cause.LEADER_ENDED,), leader, (refused,))


def _has_stepped_down_during(course: Course, down: Stretch) -> bool:
    """Return whether the leader's process logged its step-down well after it began to refuse us, as it does behind a
    firewall that rejects connections."""
    if (step_down := course.logged_step_down) is None:
        return False
    starts = course.logged_in_tenure(course.leader, ElectionEventKind.BACK)
    until_s = min((down.end_s, *(start.at_s for start in starts)))
    return down.start_s + SAME_MOMENT_S < step_down.at_s - step_down.uncertainty_s < until_s


def _may_have_handed_over(course: Course, down: Stretch) -> bool:
    has_timed_out = course.logged_timeout_s < inf or course.gave_up_s <= course.successor_s - SAME_MOMENT_S
    if has_timed_out or not course.habits.transfers or course.successor_s == inf:
        return False
    waited_s = course.successor_s - down.start_s
    # etcd closes its port first, and leads until its clients' requests have ended
    is_late = course.loss.term is not None and waited_s > course.evidence.longest_timeout_s + LONG_SILENCE_S
    return is_late or waited_s <= _MAY_HAVE_HANDED_OVER_WITHIN_S + course.habits.step_down_silence_s / 3
