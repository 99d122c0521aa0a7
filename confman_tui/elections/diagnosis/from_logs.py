"""What the nodes' own words add to a diagnosis: a failed write to disk, and the lines that they don't usually log."""

from math import inf

from confman_tui.core.node_log import LogLevel
from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause as Cause
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis, Symptom, SymptomKind
from confman_tui.elections.diagnosis.course import FAILED, SAME_MOMENT_S, Course
from confman_tui.elections.diagnosis.usual_causes import usual_causes
from confman_tui.elections.events import DISK_FULL, ElectionEvent, ElectionEventKind, UnusualLine

MAX_UNUSUAL_LINES = 3
_JUST_BEFORE_S = 3.0
_OF_THE_NETWORK = (Cause.LEADER_CUT_OFF, Cause.LINKS)
_NOT_FROM_A_DISK = (Cause.FAULT, Cause.RESTART, Cause.TRANSFER, Cause.RETURNING_MEMBER)


def with_failed_writes(course: Course, diagnosis: ElectionDiagnosis) -> ElectionDiagnosis:
    """Return the diagnosis with a disk error as its cause, if a write to disk failed just before the loss.

    The write must have failed on the leader, or on so many followers that the rest are no quorum. One follower of three
    nodes explains nothing. A proven cause that no disk brings about, such as our own fault, stays.

    - The leader logs its first disk error at 0.05 s, and is down at 0.1 s. The disk error is the only cause.
    - It had also logged a disk error at -20 s, and led on in spite of it. Something else may have happened this time,
      so the disk error only heads the usual causes, from which those of the network are removed.
    """
    failures = {
        node: failure for node in (course.leader, *course.followers) if (failure := _failed_write(course, node))
    }
    if course.leader in failures:
        failures = {course.leader: failures[course.leader]}
    elif course.evidence.voter_count - len(failures) >= course.quorum:
        return diagnosis
    if not failures or diagnosis.only_cause in _NOT_FROM_A_DISK:
        return diagnosis
    symptoms = [
        Symptom(SymptomKind.DISK_FULL if failure.reason == DISK_FULL else SymptomKind.FAILED_WRITE, node)
        for node, failure in failures.items()
    ]
    seen = (*diagnosis.evidence[:1], *symptoms)
    if any(course.logged_in_tenure(node, ElectionEventKind.DISK_ERROR)[0] is failures[node] for node in failures):
        return ElectionDiagnosis((Cause.DISK_ERROR,), symptoms[0].node if len(symptoms) == 1 else None, seen)
    others = (cause for cause in diagnosis.causes if cause not in (*_OF_THE_NETWORK, Cause.UNKNOWN))
    return usual_causes(seen, [Cause.DISK_ERROR, *others])


def _failed_write(course: Course, node: str) -> ElectionEvent | None:
    onset_s = LONG_SILENCE_S if course.loss.is_downtime else min(course.lost_s, course.until_s)
    until_s = min(onset_s + SAME_MOMENT_S, course.logged_shutdown_s)
    for event in course.logged_in_tenure(node, ElectionEventKind.DISK_ERROR):
        if -_JUST_BEFORE_S <= event.at_s <= until_s + min(event.uncertainty_s, LONG_SILENCE_S):
            return event
    return None


def telling_lines(course: Course) -> tuple[UnusualLine, ...]:
    """Return the unusual lines that came early enough to tell of the cause: the most severe, and of those the first."""
    origin = course.loss.origin
    early = (line for line in course.evidence.unusual_lines if line.at - origin <= _effects_begin_s(course, line))
    return tuple(sorted(early, key=lambda line: (-line.severity, line.at))[:MAX_UNUSUAL_LINES])


def _effects_begin_s(course: Course, line: UnusualLine) -> float:
    """Return from when on a line of this node and level is probably a consequence."""
    if line.severity is LogLevel.FATAL:
        return inf
    if line.node != course.leader and course.standing_at(course.leader, course.lost_s) in FAILED:
        return 0.0
    step_down = course.logged_step_down
    deposed_s = min(course.deposed_s, course.logged_shutdown_s, inf if step_down is None else step_down.at_s)
    if line.severity >= LogLevel.WARNING:
        return deposed_s + 0.001  # the events' times are rounded
    return min(LONG_SILENCE_S, deposed_s - 0.001, course.gave_up_s - 0.001)
