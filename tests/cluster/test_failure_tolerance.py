"""Failure tolerance and the fault guard against brute force over all failures."""

from itertools import combinations

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from confman_tui.cluster.health.assessment import assess
from confman_tui.cluster.health.model import MemberEvidence, MemberHealth, Role
from confman_tui.faults.quorum import quorum_risk_without
from tests.support.health import URLS

SIGN = st.sampled_from([True] * 10 + [False, None])


@st.composite
def clusters(draw):
    """Whether each member votes, its signs (responds, serves, progresses), and the state of each link."""
    count = draw(st.integers(1, 5) | st.just(5))
    votes = [True, *(draw(st.sampled_from([True] * 7 + [False])) for _ in range(count - 1))]
    signs = [draw(st.just((True, True, True)) | st.tuples(SIGN, SIGN, SIGN)) for _ in range(count)]
    return votes, signs, {pair: draw(SIGN) for pair in combinations(range(count), 2)}


def health_of(votes, signs, links, unlisted=0, counted_voters=None):
    def peers(place, state):
        # Only one end reports a link: that must be enough.
        return tuple(f"n{high}" for (low, high), found in links.items() if low == place and found is state)

    members = [
        MemberHealth(
            f"n{place}",
            URLS[place],
            Role.FOLLOWER if place else Role.LEADER,
            votes[place],
            evidence=MemberEvidence(
                *signs[place],
                agrees=True,
                cut_from=peers(place, False),
                unconfirmed_links=peers(place, None),
                unobservable=(),
            ),
        )
        for place in range(len(votes))
    ]
    members += [MemberHealth(f"unlisted{place}", None, Role.UNKNOWN, True) for place in range(unlisted)]
    return assess(0.0, members, has_leader=True, counted_voters=counted_voters)


def survives(votes, signs, links, failed, good=(True,)):
    left = [place for place, votes_ in enumerate(votes) if votes_ and place not in failed]
    return any(
        all(sign in good for place in group for sign in signs[place])
        and all(links[pair] in good for pair in combinations(group, 2))
        for group in combinations(left, sum(votes) // 2 + 1)
    )


def tolerance(votes, signs, links, good):
    counts = range(len(votes) + 1)
    safe = (all(survives(votes, signs, links, set(one), good) for one in combinations(counts[:-1], n)) for n in counts)
    return max(0, sum(safe) - 1)


FOLLOWERS_APART = [True] * 3, [(True, True, True)] * 3, {(0, 1): True, (0, 2): True, (1, 2): False}


@pytest.mark.heavy
@settings(max_examples=500)
@given(clusters())
@example(FOLLOWERS_APART)
def test_tolerance_and_guard_agree_with_brute_force(cluster):
    votes, signs, links = cluster
    health = health_of(*cluster)
    leader_hangs = signs[0][1] is False and not any(serves for _, serves, _ in signs)
    assert health.tolerates == tolerance(*cluster, (True,))
    assert health.tolerates_at_most == (0 if leader_hangs else tolerance(*cluster, (True, None)))
    for place in range(len(votes)):
        assert (quorum_risk_without(health, URLS[place], {}) == "") == survives(*cluster, {place})
    assert (health.state == "healthy") == all(False not in one for one in (*signs, links.values()))


@pytest.mark.heavy
@settings(max_examples=300)
@given(clusters(), st.integers(0, 2), st.data())
def test_a_list_without_ids_gives_the_worst_case_of_every_membership_that_it_allows(cluster, unlisted, data):
    _, signs, links = cluster
    listed, size = len(signs), len(signs) + unlisted
    voters = data.draw(st.integers(1, size))
    health = health_of([True] * listed, signs, links, unlisted, voters)
    all_signs = [*signs, *[(None,)] * unlisted]
    all_links = dict.fromkeys(combinations(range(size), 2)) | links
    # The leader, at place 0, votes; any others may.
    memberships = [
        [place in (0, *others) for place in range(size)] for others in combinations(range(1, size), voters - 1)
    ]
    assert health.tolerates == min(tolerance(votes, all_signs, all_links, (True,)) for votes in memberships)
    best = max(tolerance(votes, all_signs, all_links, (True, None)) for votes in memberships)
    assert health.tolerates_at_most == (0 if health.state == "unavailable" else best)
    for place in range(listed):
        always_safe = all(survives(votes, all_signs, all_links, {place}) for votes in memberships)
        assert (quorum_risk_without(health, URLS[place], {}) == "") == always_safe


def test_the_guard_names_the_link():
    assert "the link between n1 and n2 is down" in quorum_risk_without(health_of(*FOLLOWERS_APART), URLS[0], {})


@pytest.mark.parametrize(
    ("follower_serves", "unmatched_serve", "state"),
    [(False, False, "unavailable"), (False, None, "degraded"), (False, True, "degraded"), (True, False, "degraded")],
)
def test_endpoints_whose_status_hangs_count_towards_an_outage(follower_serves, unmatched_serve, state):
    """As when the disk of Consul's leader hangs: only one follower still says who it is."""
    members = [
        MemberHealth("n1", None, Role.LEADER, True),
        MemberHealth("n2", "http://b", Role.FOLLOWER, True, evidence=MemberEvidence(True, follower_serves)),
        MemberHealth("n3", None, Role.UNKNOWN, True),
        *(
            MemberHealth(url, url, Role.UNKNOWN, False, error="hangs", evidence=MemberEvidence(True, unmatched_serve))
            for url in ("http://a", "http://c")
        ),
    ]
    assert assess(0.0, members, has_leader=True).state == state
