"""Finds the symptoms of an election on the members other than the old leader. There are three questions:

- `missing_quorum`: were so many voters away that the leader had no quorum?
- `returning_member`: did a member come back from an absence, and depose the leader with a higher term?
- `broken_links`: did the followers fail to elect a leader, although they responded to us?

All answers come from a `Course`, which has each node's polls as `Stretch`es: periods in which the polls showed the
same `Standing`, such as "follows" or "down". ``course.leader`` is the old leader, ``course.loss.term`` its term (None
if the system reports no terms), and ``course.habits`` says how this system is known to behave.

Times are seconds since the old leader was last seen to work, and ``inf`` means that something was not seen to happen.
``successor_s`` is when the cluster had a leader again. The old leader was *deposed* (``deposed_s``) then or when it
stepped down, whichever came first.
"""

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
    away = [node for node in course.followers if _was_away(course, node, at_s)]
    if course.evidence.voter_count - len(away) >= course.quorum:
        return ()
    return tuple(Symptom(SymptomKind.AWAY, node) for node in away)


def _was_away(course: Course, node: str, at_s: float) -> bool:
    """Return whether the node was down at this time, or in a long silence that did not affect the leader too."""
    polled_s = at_s + SAME_MOMENT_S
    since_s = course.failing_since(node, polled_s)
    if since_s == inf:
        return False
    if course.standing_at(node, polled_s) is Standing.DOWN:
        return True

    silent_until_s = min(course.responded_after(node, polled_s), course.until_s)
    if course.has_served_metrics(node, since_s, silent_until_s):
        return False
    # Silence says something about a node only while the leader responds, and if it came first.
    leader_responded = course.responded_after(course.leader, since_s + SAME_MOMENT_S) < silent_until_s
    return leader_responded and since_s < at_s and silent_until_s - since_s >= LONG_SILENCE_S


def returning_member(course: Course) -> tuple[Symptom, ...]:
    """Return the absence of the one member that may have deposed the leader, and its higher term if that was seen."""
    # With pre-votes, a term begins only when a majority agrees, so a lone member can't depose a leader.
    if course.habits.always_pre_votes or course.deposed_s == inf:
        return ()
    step_down = course.logged_step_down
    if step_down is not None and step_down.reason in (StepDownReason.NO_QUORUM, StepDownReason.TRANSFER):
        return ()
    absent_since_s = {node: _absent_since(course, node) for node in course.others}
    absent = [node for node in course.others if absent_since_s[node] < inf]
    suspects = [node for node in absent if _has_returned(course, node) and not _passed_pre_vote(course, node)]
    if step_down is not None and step_down.peer in suspects:
        suspects = [step_down.peer]
    if len(suspects) != 1:
        return ()
    (node,) = suspects
    absence = Symptom(SymptomKind.AWAY, node, round(course.deposed_s - absent_since_s[node], 3))
    return (absence, *_higher_term(course, node))


def _absent_since(course: Course, node: str) -> float:
    """Return when the absence began in which the node was when the leader was deposed; ``inf`` if there was none.

    A node is absent while it does not follow a leader. That counts if it was down, or absent for `MIN_ABSENCE_S`.
    """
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
    """Return when the node logged its first campaign since it last followed or led. This is only for a system without
    terms, such as Vault, whose polls don't show campaigns."""
    if course.loss.term is not None:
        return inf
    since_s = inf
    for event in course.logged(node, ElectionEventKind.CAMPAIGN, ElectionEventKind.FOLLOW, ElectionEventKind.WIN):
        if event.at_s < course.deposed_s:
            since_s = min(since_s, event.at_s) if event.kind is ElectionEventKind.CAMPAIGN else inf
    return since_s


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
        return
    if term is None or _has_another_given_up(course, node):
        return

    own_term = _term_before(course, node)
    if own_term > term:
        yield Symptom(SymptomKind.HIGHER_TERM, node, own_term)
        return

    # etcd reports no term without a leader, so the node's own may be unknown. But the successor's term is one more
    # than that which deposed the leader, so a skipped term shows a higher one.
    successor_term = _successor_term(course)
    if successor_term > term + 1 and _has_joined(course, node, successor_term):
        yield Symptom(SymptomKind.HIGHER_TERM, node)


def _term_before(course: Course, node: str) -> int:
    """Return the highest term that the node reported until the leader was deposed."""
    return max((stretch.term or 0 for stretch in course.stretches(node, until_s=course.deposed_s)), default=0)


def _has_another_given_up(course: Course, node: str) -> bool:
    """Return whether another follower had stopped following just before the leader was deposed."""
    at_s = course.deposed_s - SAME_MOMENT_S
    return any(course.standing_at(other, at_s) is not Standing.FOLLOWS for other in course.followers if other != node)


def _successor_term(course: Course) -> int:
    """Return the first new term in which a node claimed to lead; 0 if none was seen."""
    old_term = course.loss.term or 0
    new_terms = []
    for node in (course.leader, *course.others):
        for stretch in course.changes(node):
            term = stretch.term or 0
            claims_to_lead = stretch.standing in (Standing.LEADS, Standing.ELECTED)
            if claims_to_lead and stretch.start_s >= course.successor_s and term > old_term:
                new_terms.append(term)
    return min(new_terms, default=0)


def _has_joined(course: Course, node: str, term: int) -> bool:
    stretches = course.stretches(node, until_s=course.successor_s + 2 * LONG_SILENCE_S)
    return any(stretch.term == term and stretch.standing in RESPONDING for stretch in stretches)


def leaderless_together_s(course: Course, *, in_old_term: bool = False) -> float:
    """Return the longest time for which a quorum of followers responded, and knew no leader.

    With ``in_old_term``, time counts only while none of them has gone on to another term.

    Vault's standbys name a lost leader until there is a new one. So for a system without terms, the result is the
    time without a leader, less the time that the followers may have needed to notice.
    """
    until_s = min(course.successor_s, course.until_s)
    if course.loss.term is None:
        return max(0.0, until_s - course.step_down_s - course.evidence.longest_timeout_s)

    changes_s: set[float] = set()
    for node in course.followers:
        changes_s.update(stretch.start_s for stretch in course.stretches(node, 0.0, until_s))

    longest_s = 0.0
    since_s = None
    for at_s in (*sorted(changes_s), until_s):
        if since_s is not None:
            longest_s = max(longest_s, at_s - since_s)
        if not _is_quorum_leaderless(course, at_s, in_old_term):
            since_s = None
        elif since_s is None:
            since_s = max(0.0, at_s)
    return longest_s


def _is_quorum_leaderless(course: Course, at_s: float, in_old_term: bool) -> bool:
    leaderless = 0
    for node in course.followers:
        stretch = _leaderless_stretch(course, node, at_s)
        if stretch is None:
            continue
        if in_old_term and stretch.term != course.loss.term:
            return False
        leaderless += 1
    return leaderless >= course.quorum


def _leaderless_stretch(course: Course, node: str, at_s: float) -> Stretch | None:
    """Return the follower's stretch at this time, if it had no leader then. Following a leader that has stepped down
    counts as having none: over slow links, that leader's last heartbeats may arrive after the follower gave it up."""
    stretches = course.stretches(node, 0.0, at_s)
    if not any(stretch.standing is Standing.NO_LEADER for stretch in stretches):
        return None
    latest = stretches[-1]
    follows_former_leader = latest.leader == course.leader and at_s > course.step_down_s
    return latest if latest.standing is Standing.NO_LEADER or follows_former_leader else None


def attempts_of_each(course: Course) -> int:
    """Return how often each of a quorum of followers tried to win, as far as their terms and logs show."""
    counts = sorted((_attempts(course, node) for node in course.followers), reverse=True)
    return counts[course.quorum - 1] if len(counts) >= course.quorum else 0


def _attempts(course: Course, node: str) -> int:
    """Return how often the node tried to win: by the new terms in its polls, or by the timeouts in its log."""
    until_s = min(course.successor_s, course.until_s)
    if any(stretch.standing in FAILED for stretch in course.stretches(node, 0.0, 0.0)):
        return 0
    leaderless = (stretch for stretch in course.stretches(node, 0.0, until_s) if stretch.standing is Standing.NO_LEADER)
    new_terms = {stretch.term for stretch in leaderless if (stretch.term or 0) > (course.loss.term or 0)}
    timeouts = course.logged(node, ElectionEventKind.TIMEOUT)
    timeouts_in_election = sum(-LONG_SILENCE_S <= event.at_s < until_s for event in timeouts)
    return max(len(new_terms) - 1, timeouts_in_election)


def broken_links(course: Course) -> tuple[Symptom, ...]:
    """Return the symptoms that the followers did not reach each other either, although they responded to us."""
    timeout_s = course.evidence.longest_timeout_s
    together_s = leaderless_together_s(course, in_old_term=course.habits.always_pre_votes)
    length_s = round(leaderless_together_s(course), 3) if course.successor_s < inf else None
    symptoms = []
    if course.habits.always_pre_votes:
        # Only the time in the old term counts here. A higher term shows that a pre-vote has passed, and candidates
        # can then fail for a long time although the links work.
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
    nodes = {event.node for event in in_election if event.node in course.followers and event.peer in course.followers}
    if len(nodes) >= course.quorum:
        yield from (Symptom(SymptomKind.NO_REPLY, node) for node in course.followers if node in nodes)
