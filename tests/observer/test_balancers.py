"""One address that answers as different nodes is a balancer, also where nodes have no IDs."""

from dataclasses import replace
from itertools import cycle

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.observer.member_tracker import BalancerDetector
from confman_tui.systems.members import MemberCount, MemberList
from tests.support.replayed_watch import watch_of

FRONT, ONE, TWO = "http://front:8200", "http://one:8200", "http://two:8200"
SEALED, ELECTING = {"detail": "sealed"}, {}
UNKNOWN = Membership.assumed([FRONT]).updated(MemberList((), count=MemberCount(3, 3)), {})
KNOWN = replace(UNKNOWN, proxies=(FRONT,), balancers=(FRONT,)).updated(MemberList((), count=MemberCount(3, 3)), {})


def active(name):
    return {"ready": True, "role": "leader", "leader": name}


def standby(name):
    return {"ready": True, "leader": name}


def polled(membership, *phases):
    """Each phase is (seconds, the responses that take turns). Returns the detector and the polls that it lets on."""
    detector, polls = BalancerDetector(membership), []
    for seconds, responses in phases:
        for _, said in zip(range(round(seconds * 20)), cycle(responses)):
            at = len(polls) / 20
            poll = replace(Poll(FRONT, at, at + 0.001, PollKind.ANSWER, role="follower"), **said)
            polls.append(detector.filter_poll(poll, membership))
    return detector, polls


def watched(membership, *phases):
    return watch_of(polled(membership, *phases)[1], membership=membership)


@pytest.mark.parametrize(
    ("phases", "is_balancer"),
    [
        ([(1, [active(ONE), standby(ONE)])], True),
        ([(1, [active(ONE)]), (1, [active(TWO)])], True),
        ([(1, [standby(ONE)]), (1, [active(ONE)]), (1, [standby(ONE)]), (1, [standby(TWO)])] * 3, False),
        ([(1, [active(ONE)]), (1, [{"kind": PollKind.REFUSED}]), (1, [active(TWO)])], False),
        ([(1, [{**active(ONE), "term": 1}]), (0.1, [{**active(TWO), "term": 2}])], False),
    ],
    ids=["roles take turns", "leads under two names", "one node", "restarted elsewhere", "deposed leader"],
)
def test_a_balancer_is_recognized_by_what_one_node_cannot_do(phases, is_balancer):
    assert bool(polled(UNKNOWN, *phases)[0].balancer_endpoints) is is_balancer


@pytest.mark.parametrize("leader", [ONE, FRONT], ids=["own address", "advertises the balancer"])
def test_a_sealed_server_behind_a_balancer_is_degraded_all_the_time_and_no_election(leader):
    watch = watched(KNOWN, (8, [active(leader), standby(leader), SEALED]))
    (seen,) = (one for one in watch.summary.health.seen if one.finding.severity != "info")
    assert (seen.finding.text, seen.times) == ("a member behind front:8200 is not ready (sealed)", 1)
    assert (watch.elections, watch.leaderless_s, watch.summary.view.write_endpoint) == ([], 0, FRONT)


def test_a_standby_that_names_an_old_leader_is_no_election():
    assert watched(KNOWN, (8, [active(ONE), standby(ONE), standby(TWO)])).elections == []


@pytest.mark.parametrize("membership", [KNOWN, UNKNOWN], ids=["known", "recognized by the step-down"])
def test_a_step_down_behind_a_balancer_is_one_election_of_unknown_cause(membership):
    watch = watched(membership, (5, [active(ONE)]), (0.5, [ELECTING]), (8, [active(TWO)]))
    assert [(one.new_leader, one.cause) for one in watch.elections] == [("member two:8200", "unknown")]
