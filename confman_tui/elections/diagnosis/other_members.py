"""Finds the symptoms on the other members: who was away, who came back, and whether they reached each other."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf

from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.diagnosis.causes import Symptom, SymptomKind
from confman_tui.elections.diagnosis.course import FAILED, MIN_ABSENCE_S, RESPONDING, SAME_MOMENT_S, Course, Stretch
from confman_tui.elections.events import ElectionEventKind, StepDownReason
from confman_tui.elections.evidence.recorded import Standing

_STALE_REPORT_S = 0.5
"""A member that was paused reports its old leader for a moment."""
_HOPELESS_ATTEMPTS = 3
"""Two nodes that reach each other rarely need more than two attempts each, even with a split vote."""


def missing_quorum(course: Course, at_s: float) -> tuple[Symptom, ...]:
    """Return a symptom for each voter that was away at this time, if the others were too few for a quorum."""
    away = []
    for node in course.followers:
        since_s = course.failing_since(node, at_s + SAME_MOMENT_S)
        if since_s == inf:
            continue
        back_s = course.responded_after(node, at_s + SAME_MOMENT_S)
        is_down = course.standing_at(node, at_s + SAME_MOMENT_S) is Standing.DOWN
        if not is_down and course.has_served_metrics(node, since_s, min(back_s, course.until_s)):
            continue
        # Silence says something about a node only while the leader responds, and if it came first.
        has_witness = course.responded_after(course.leader, since_s + SAME_MOMENT_S) < min(back_s, course.until_s)
        if is_down or (has_witness and since_s < at_s and min(back_s, course.until_s) - since_s >= LONG_SILENCE_S):
            away.append(Symptom(SymptomKind.AWAY, node))
    return tuple(away) if course.evidence.voter_count - len(away) < course.quorum else ()


def returning_member(course: Course) -> tuple[Symptom, ...]:
    """Return the absence of the one member that may have deposed the leader, and its higher term if that was seen."""
    if course.habits.always_pre_votes or course.deposed_s == inf:
        return ()
    step_down = course.logged_step_down
    if step_down is not None and step_down.reason in (StepDownReason.NO_QUORUM, StepDownReason.TRANSFER):
        return ()
    absent = {node: since_s for node in course.others if (since_s := _absent_since(course, node)) < inf}
    suspects = [node for node in absent if _has_returned(course, node) and not _passed_pre_vote(course, node)]
    if step_down is not None and step_down.peer in suspects:
        suspects = [step_down.peer]
    if len(suspects) != 1:
        return ()
    (node,) = suspects
    absence = Symptom(SymptomKind.AWAY, node, round(course.deposed_s - absent[node], 3))
    return (absence, *_higher_term(course, node))


def _absent_since(course: Course, node: str) -> float:
    """Return since when the node had not followed the leader as that was deposed, if that is long enough to count."""
    deposed_s = course.deposed_s
    since_s = inf
    was_down = False
    for stretch in reversed(course.stretches(node, until_s=deposed_s - 0.001)):
        if stretch.standing in (Standing.UNKNOWN, Standing.LEADS):
            break
        if stretch.standing is not Standing.FOLLOWS:
            since_s = stretch.start_s
            was_down |= stretch.standing is Standing.DOWN
        elif min(stretch.end_s, deposed_s) - stretch.start_s > _STALE_REPORT_S:
            break
    since_s = min(since_s, _campaigning_since(course, node))
    return since_s if was_down or deposed_s - since_s >= MIN_ABSENCE_S else inf


def _campaigning_since(course: Course, node: str) -> float:
    """Return when the node logged the first of the campaigns since it last followed. Vault's polls don't show them."""
    since_s = inf
    for event in course.logged(node, ElectionEventKind.CAMPAIGN, ElectionEventKind.FOLLOW, ElectionEventKind.WIN):
        if event.at_s < course.deposed_s:
            since_s = min(since_s, event.at_s) if event.kind is ElectionEventKind.CAMPAIGN else inf
    return since_s if course.loss.term is None else inf


def _has_returned(course: Course, node: str) -> bool:
    """Return whether the node responded about when the leader was deposed. A node votes before it serves clients."""
    return course.responded_after(node, course.deposed_s) <= course.deposed_s + MIN_ABSENCE_S


def _passed_pre_vote(course: Course, node: str) -> bool:
    """Return whether the node's first campaign followed its pre-vote: then a majority had given up the leader."""
    events = course.logged(node, ElectionEventKind.PRE_VOTE, ElectionEventKind.CAMPAIGN)
    later = [event for event in events if event.term is None or event.term > (course.loss.term or 0)]
    return bool(later) and later[0].kind is ElectionEventKind.PRE_VOTE


def _higher_term(course: Course, node: str) -> Iterator[Symptom]:
    """Yield the term that the node brought, if that is what the leader stepped down for."""
    term = course.loss.term
    step_down = course.logged_step_down
    if step_down is not None and step_down.reason == StepDownReason.HIGHER_TERM and step_down.peer == node:
        yield Symptom(SymptomKind.HIGHER_TERM, node, step_down.term or _term_before(course, node))
    elif term is None or _has_another_given_up(course, node):
        return
    elif (own_term := _term_before(course, node)) > term:
        yield Symptom(SymptomKind.HIGHER_TERM, node, own_term)
    elif (successor_term := _successor_term(course)) > term + 1 and _has_joined(course, node, successor_term):
        # etcd reports no term without a leader. The successor's term is one more than that which deposed the leader.
        yield Symptom(SymptomKind.HIGHER_TERM, node)


def _term_before(course: Course, node: str) -> int:
    return max((stretch.term or 0 for stretch in course.stretches(node, until_s=course.deposed_s)), default=0)


def _has_another_given_up(course: Course, node: str) -> bool:
    at_s = course.deposed_s - SAME_MOMENT_S
    return any(course.standing_at(other, at_s) is not Standing.FOLLOWS for other in course.followers if other != node)


def _successor_term(course: Course) -> int:
    claims = (stretch for node in (course.leader, *course.others) for stretch in course.changes(node))
    later = (stretch for stretch in claims if stretch.start_s >= course.successor_s)
    terms = (stretch.term or 0 for stretch in later if stretch.standing in (Standing.LEADS, Standing.ELECTED))
    return min((term for term in terms if term > (course.loss.term or 0)), default=0)


def _has_joined(course: Course, node: str, term: int) -> bool:
    stretches = course.stretches(node, until_s=course.successor_s + 2 * LONG_SILENCE_S)
    return any(stretch.term == term and stretch.standing in RESPONDING for stretch in stretches)


def leaderless_together_s(course: Course, *, in_old_term: bool = False) -> float:
    """Return the longest time for which a quorum of followers responded, and knew no leader.

    Vault's standbys name a lost leader until there is a new one. So without terms it is the time without a leader,
    less the time that they may have needed to notice."""
    until_s = min(course.successor_s, course.until_s)
    if course.loss.term is None:
        return max(0.0, until_s - course.step_down_s - course.evidence.longest_timeout_s)
    changes_s = {stretch.start_s for node in course.followers for stretch in course.stretches(node, 0.0, until_s)}
    longest_s = 0.0
    since_s = None
    for at_s in (*sorted(changes_s), until_s):
        if since_s is not None:
            longest_s = max(longest_s, at_s - since_s)
        leaderless = [stretch for node in course.followers if (stretch := _leaderless_stretch(course, node, at_s))]
        if in_old_term and any(stretch.term != course.loss.term for stretch in leaderless):
            leaderless = []
        if len(leaderless) < course.quorum:
            since_s = None
        elif since_s is None:
            since_s = max(0.0, at_s)
    return longest_s


def _leaderless_stretch(course: Course, node: str, at_s: float) -> Stretch | None:
    """Return the follower's stretch at this time, if it had no leader then. Over slow links, the last heartbeats of a
    leader that has stepped down make it follow that leader again."""
    stretches = course.stretches(node, 0.0, at_s)
    if not any(stretch.standing is Standing.NO_LEADER for stretch in stretches):
        return None
    latest = stretches[-1]
    follows_nobody = latest.leader == course.leader and at_s > course.step_down_s
    return latest if latest.standing is Standing.NO_LEADER or follows_nobody else None


def attempts_of_each(course: Course) -> int:
    """Return how often each of a quorum of followers tried to win, as far as their terms and logs show."""
    counts = sorted((_attempts(course, node) for node in course.followers), reverse=True)
    return counts[course.quorum - 1] if len(counts) >= course.quorum else 0


def _attempts(course: Course, node: str) -> int:
    until_s = min(course.successor_s, course.until_s)
    if any(stretch.standing in FAILED for stretch in course.stretches(node, 0.0, 0.0)):
        return 0
    leaderless = (stretch for stretch in course.stretches(node, 0.0, until_s) if stretch.standing is Standing.NO_LEADER)
    terms = {stretch.term for stretch in leaderless if (stretch.term or 0) > (course.loss.term or 0)}
    timeouts = [event for event in course.logged(node, ElectionEventKind.TIMEOUT) if event.at_s >= -LONG_SILENCE_S]
    return max(len(terms) - 1, sum(event.at_s < until_s for event in timeouts))


def broken_links(course: Course) -> tuple[Symptom, ...]:
    """Return the symptoms that the followers did not reach each other either, although they responded to us."""
    timeout_s = course.evidence.longest_timeout_s
    together_s = leaderless_together_s(course, in_old_term=course.habits.always_pre_votes)
    length_s = round(leaderless_together_s(course), 3) if course.successor_s < inf else None
    symptoms = []
    if course.habits.always_pre_votes:
        # A higher term shows a pre-vote that passed. Such candidates can fail for long, with sound links.
        if together_s > timeout_s:
            symptoms.append(Symptom(SymptomKind.LEADERLESS, value=length_s))
        return (*symptoms, *_mutual_silence(course))
    if together_s > 2 * timeout_s:
        symptoms.append(Symptom(SymptomKind.LEADERLESS, value=length_s))
    if attempts_of_each(course) >= _HOPELESS_ATTEMPTS:
        symptoms.append(Symptom(SymptomKind.FAILED_ATTEMPTS, value=_HOPELESS_ATTEMPTS))
    return tuple(symptoms)


def _mutual_silence(course: Course) -> Iterator[Symptom]:
    """Yield a symptom for each follower, if a quorum of them logged requests to another follower that timed out."""
    events = course.logged(None, ElectionEventKind.NO_REPLY)
    in_election = (event for event in events if 0 <= event.at_s < course.successor_s)
    nodes = {event.node for event in in_election if {event.node, event.peer} <= {*course.followers}}
    if len(nodes) >= course.quorum:
        yield from (Symptom(SymptomKind.NO_REPLY, node) for node in course.followers if node in nodes)
