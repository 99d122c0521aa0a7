"""The causes of a loss in which the leader's polls went unanswered."""

from math import inf

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, Symptom, SymptomKind, of_unknown_cause
from confman_tui.elections.diagnosis.course import SAME_MOMENT_S, Course, Stretch
from confman_tui.elections.diagnosis.strain import Strain
from confman_tui.elections.diagnosis.usual_causes import usual_causes
from confman_tui.elections.events import ElectionEventKind

_BUSY_CORES = 0.5
_MOSTLY = 0.7
_WHOLE_SILENCE = 0.8
"""An operation that took this share of a silence was not merely slowed by it."""


def causal_silence(course: Course) -> Stretch | None:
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


def of_silent_leader(course: Course, silence: Stretch) -> ElectionDiagnosis:
    leader = course.leader
    strain = Strain(course)
    has_ended = silence.end_s < course.until_s
    silent = Symptom(SymptomKind.SILENT, leader, round(silence.seconds, 3) if has_ended else None)
    defragmentation = strain.defragmentation(at_least_s=_WHOLE_SILENCE * silence.seconds)
    if defragmentation is not None and course.deposed_s == inf:  # it stops no heartbeat
        return ElectionDiagnosis((Cause.DEFRAGMENTATION,), leader, (silent, defragmentation))
    if (life := _sign_of_life(course, strain, silence)) is not None:
        return _of_running_leader(course, strain, silence, (silent, life))
    if not _has_another_responded(course, silence):
        return of_unknown_cause(Symptom(SymptomKind.NONE_RESPONDED))
    # A process that waits for its disk can use too little CPU for one sample to show, or none if it has one thread.
    cores = strain.cores_during(silence)
    if course.habits.is_known and len(cores) >= (2 if strain.slow_disk() else 1) and not any(cores):
        return ElectionDiagnosis((Cause.LEADER_SILENT,), leader, (silent, Symptom(SymptomKind.USED_NO_CPU, leader)))
    is_too_early = not has_ended and silence.seconds < max(LONG_SILENCE_S, course.habits.step_down_silence_s)
    if is_too_early or _was_followed_throughout(course, silence):
        return of_unknown_cause(silent)
    causes = [Cause.LEADER_SILENT]
    if course.habits.disk_may_silence and strain.usual_disk is None:
        causes.append(Cause.SLOW_DISK)
    if silence.seconds < LONG_SILENCE_S and course.deposed_s == inf:  # a busy leader misses single polls
        causes.append(Cause.OVERLOAD)
    if len(causes) > 1 or strain.overload or strain.slow_disk(at_least_s=_WHOLE_SILENCE * silence.seconds):
        return usual_causes([silent], causes, strain)
    return ElectionDiagnosis((Cause.LEADER_SILENT,), leader, (silent,))


def _sign_of_life(course: Course, strain: Strain, silence: Stretch) -> Symptom | None:
    if course.has_served_metrics(course.leader, silence.start_s, silence.end_s):
        return Symptom(SymptomKind.SERVED_METRICS, course.leader)
    logged = course.logged(course.leader, *ElectionEventKind)
    has_logged = any(
        silence.start_s + SAME_MOMENT_S < event.at_s - event.uncertainty_s < silence.end_s - LONG_SILENCE_S
        for event in logged
    )
    cores = strain.cores_during(silence)
    has_computed = sum(map(bool, cores)) > max(1, len(cores) / 2) or min(cores, default=0.0) >= _BUSY_CORES
    return Symptom(SymptomKind.RAN_WHILE_SILENT, course.leader) if has_logged or has_computed else None


def _of_running_leader(
    course: Course, strain: Strain, silence: Stretch, seen: tuple[Symptom, Symptom]
) -> ElectionDiagnosis:
    """A frozen process measures a long fsync too, if it was frozen in one. One that ran has waited for its disk."""
    slow = strain.slow_disk(at_least_s=_WHOLE_SILENCE * silence.seconds)
    if slow is not None and course.habits.disk_may_silence:
        return ElectionDiagnosis((Cause.SLOW_DISK,), course.leader, (*seen, slow))
    causes = [Cause.OVERLOAD, Cause.LEADER_SILENT]
    if strain.usual_disk is None:
        causes.append(Cause.SLOW_DISK)
    if seen[1].kind is not SymptomKind.SERVED_METRICS and course.deposed_s < inf:
        causes.append(Cause.LEADER_CUT_OFF)
    if course.habits.is_defragmented and course.deposed_s == inf:
        causes.append(Cause.DEFRAGMENTATION)
    return usual_causes(seen, causes, strain)


def _has_another_responded(course: Course, silence: Stretch) -> bool:
    since_s = silence.start_s + min(SAME_MOMENT_S, silence.seconds / 2)
    return any(course.responded_after(node, since_s) < silence.end_s for node in course.others)


def _was_followed_throughout(course: Course, silence: Stretch) -> bool:
    """Return whether the followers kept the leader for so long that it may have been silent only to us."""
    is_long = silence.seconds > 2 * course.evidence.longest_timeout_s
    return is_long and course.loss.term is not None and min(course.deposed_s, course.gave_up_s) == inf
