"""Two leaders in a term are proven by claims and writes, and by nothing less."""

from dataclasses import replace

import pytest

from confman_tui.checks.leaders import check_leaders
from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import Poll
from confman_tui.core.errors import Reason
from confman_tui.elections.tracking.claims import LeaderClaims
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.operations import log_of, put

A, B, C = "http://a:1", "http://b:1", "http://c:1"
START = 100.0


def poll_of(node, second, state):
    """``state`` is L (leads) or F (follows) with the term, ``L`` alone without terms, or ``-`` for down."""
    at = START + second
    if state == "-":
        return Poll(node, at, at + 0.01, PollKind.REFUSED)
    leads = state[0] == "L"
    term = int(state[1:]) if state[1:] else None
    return Poll(
        node, at, at + 0.01, PollKind.ANSWER, True, "leader" if leads else "follower", node if leads else C, term
    )


def checked(of_a, of_b, of_c="", change=lambda poll: poll, outcome_on_b=WriteOutcome.ACKNOWLEDGED):
    """Check one poll a second of each node. Every node responds to a write between any two polls."""
    polls = [
        change(poll_of(node, second, state))
        for node, states in ((A, of_a), (B, of_b), (C, of_c))
        for second, state in enumerate(states.split())
    ]
    claims = LeaderClaims()
    writes = []
    for poll in sorted(polls, key=lambda poll: poll.sent):
        claims.record_poll(poll)
        outcome = outcome_on_b if poll.node == B else WriteOutcome.ACKNOWLEDGED
        writes.append(put("space", f"key-{len(writes)}", 1, poll.sent + 0.4, poll.sent + 0.5, poll.node, outcome))
    return check_leaders(RunHistory(log_of(*writes), (), START, START + 10, rival_claims=claims.rivals_since(START)))


@pytest.mark.parametrize(
    ("of_a", "of_b", "second"),
    [
        pytest.param("L2 L2 L2 L2 L2", "F2 F2 L2 L2 F2", 2, id="at the same time"),
        pytest.param("L2 L2 L2 L2 L2", "F2 - L2 L2 F2", 2, id="after a restart of one"),
        pytest.param("L2 L2 - - -", "F1 F1 F2 L2 L2", 3, id="one after the other"),
    ],
)
def test_two_nodes_that_claim_a_term_and_acknowledge_writes_fail(of_a, of_b, second):
    finding = checked(of_a, of_b)
    assert (finding.exit_code, finding.brief, finding.nodes) == (5, Reason.TWO_LEADERS, (A, B))
    assert finding.evidence.first_violation.start == START + second + 0.5


@pytest.mark.parametrize(
    ("of_a", "of_b", "of_c"),
    [
        pytest.param("L1 L1 - F2 F2", "F1 F1 L2 L2 L2", "", id="an election"),
        pytest.param("L1 L1 - L2 F2", "F1 F1 L2 L2 L2", "", id="a resumed leader claims the new term"),
        pytest.param("L1 L1 L1 L1 L1", "F1 F1 L2 L2 L2", "", id="an isolated leader keeps its term"),
        pytest.param("L1 L1 - - - -", "F1 F1 L1 L1 L2 L2", "", id="a new leader reports the old term"),
        pytest.param("L2 L2 - F2 F2", "F2 F2 - L2 L2", "", id="a restore of all nodes"),
        pytest.param("L2 L2 - - -", "F2 F2 F1 L2 L2", "", id="a restore between two polls"),
        pytest.param("L2 L2 - - -", "F1 F1 F1 L2 L2", "F2 - F1 F2 F2", id="a restore of one node after another"),
        pytest.param("L L L L", "F L L L", "", id="no terms"),
        pytest.param("L0 L0 F0 F0", "F0 F0 L0 L0", "", id="a term of zero"),
    ],
)
def test_no_false_alarm(of_a, of_b, of_c):
    assert checked(of_a, of_b, of_c) is None


def test_a_claim_without_an_acknowledged_write_is_no_proof():
    assert checked("L2 L2 L2", "L2 L2 L2", outcome_on_b=WriteOutcome.UNKNOWN) is None


@pytest.mark.parametrize(
    "fields",
    [{"leader": A}, {"proxy": True}, {"own_name": "b", "leader": "a"}],
    ids=["alias", "balancer", "other name"],
)
def test_an_endpoint_that_speaks_for_another_node_is_no_second_leader(fields):
    assert not checked("L2 L2 L2", "L2 L2 L2", change=lambda poll: replace(poll, **fields) if poll.node == B else poll)
