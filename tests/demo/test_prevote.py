"""Who may stand for election, and who says yes to whom."""

from typing import Any, cast

import pytest
from pysyncobj.node import Node

from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.prevote import RETRY_INTERVAL_S, PreVote
from confman_tui.demo.raft.pysyncobj_hacks import SyncObjInternals


class FakeInside:
    """The election deadline and the end of the log: all that is looked at."""

    election_deadline = 10.0
    log = ((b"", 7, 3),)


class FakeLinks:
    def __init__(self, *names):
        self.peers = {name: Node(name) for name in names}
        self.sent: list[tuple[str, dict[str, Any]]] = []

    def send(self, node, message):
        self.sent.append((node.id, message))
        return True


def made(*peers):
    inside, links = FakeInside(), FakeLinks(*peers)
    return PreVote(cast(SyncObjInternals, inside), cast(Links, links), (1.0, 3.0)), inside, links


def test_an_election_needs_a_majority_of_pre_votes():
    pre_vote, inside, links = made("b", "c", "d", "e")
    pre_vote.before_tick(9.9)
    assert (pre_vote.in_progress, links.sent) == (False, [])
    pre_vote.before_tick(10.1)
    assert pre_vote.in_progress
    assert inside.election_deadline > 10.1, "PySyncObj must not stand yet"
    assert [name for name, _ in links.sent] == ["b", "c", "d", "e"]
    granted = {"type": "pre_vote_granted", "round": links.sent[0][1]["round"]}
    pre_vote.on_granted(links.peers["b"], granted)
    pre_vote.on_granted(links.peers["b"], granted)
    pre_vote.before_tick(10.11)
    assert inside.election_deadline > 10.11, "the same node twice is no majority"
    pre_vote.on_granted(links.peers["c"], granted)
    pre_vote.before_tick(10.12)
    assert inside.election_deadline < 10.12, "now PySyncObj may stand"


def test_a_new_round_discards_old_responses():
    pre_vote, _, links = made("b", "c", "d", "e")
    pre_vote.before_tick(10.1)
    first = {"round": links.sent[-1][1]["round"]}
    pre_vote.on_granted(links.peers["b"], first)
    pre_vote.before_tick(10.1 + RETRY_INTERVAL_S)
    assert len(links.sent) == 8
    pre_vote.on_granted(links.peers["c"], first)
    pre_vote.before_tick(10.11 + RETRY_INTERVAL_S)
    assert pre_vote.in_progress


def test_a_message_from_a_leader_ends_the_pre_vote():
    pre_vote, inside, links = made("b", "c")
    pre_vote.before_tick(10.1)
    inside.election_deadline = 12.5  # as PySyncObj does when a leader sends something or it gives its vote
    assert not pre_vote.in_progress
    pre_vote.on_granted(links.peers["b"], {"round": links.sent[-1][1]["round"]})
    pre_vote.before_tick(10.2)
    assert inside.election_deadline == 12.5


def test_grants_from_before_the_last_leader_do_not_count():
    pre_vote, inside, links = made("b", "c")
    pre_vote.before_tick(10.1)
    pre_vote.on_granted(links.peers["b"], {"round": links.sent[-1][1]["round"]})
    inside.election_deadline = 12.5  # another node was faster, and got this one's vote
    pre_vote.before_tick(10.2)
    pre_vote.before_tick(12.6)
    assert pre_vote.in_progress
    assert inside.election_deadline > 12.6, "PySyncObj must not stand yet"


def test_a_single_node_needs_no_votes():
    pre_vote, inside, _ = made()
    pre_vote.before_tick(10.1)
    assert inside.election_deadline < 10.1


@pytest.mark.parametrize(
    ("heard_ago", "leads", "term", "index", "agrees"),
    [
        (1.0, False, 3, 7, True),
        (None, False, 3, 7, True),
        (0.9, False, 3, 7, False),
        (1.0, True, 3, 7, False),
        (1.0, False, 3, 6, False),
        (1.0, False, 2, 9, False),
        (1.0, False, 4, 1, True),
    ],
)
def test_a_node_agrees_when_its_leader_is_silent_and_the_log_is_no_worse(heard_ago, leads, term, index, agrees):
    pre_vote, _, links = made("b", "c")
    if heard_ago is not None:
        pre_vote.on_leader_message(20.0 - heard_ago)
    pre_vote.on_request(links.peers["b"], {"round": 5, "term": term, "index": index}, 20.0, leads=leads)
    assert links.sent == ([("b", {"type": "pre_vote_granted", "round": 5})] if agrees else [])


def test_a_timeout_and_its_rejection_are_reported_once_for_all_retries():
    candidate, inside, links = made("b", "c")
    voter, _, _ = made("a", "c")
    reported = []
    candidate.on_timeout = lambda: reported.append("timeout")
    voter.on_rejected = lambda _peer, reason: reported.append(reason)
    for deadline in (10.0, 20.0):
        inside.election_deadline = deadline
        for now in (deadline + 0.1, deadline + 0.5):
            candidate.before_tick(now)
            voter.on_request(Node("a"), links.sent[-1][1], now, leads=True)
    assert reported == ["timeout", "has_leader"] * 2
