"""The view of the cluster under any polls: late, doubled, in any order, with wrong terms and clocks that step."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import REFUSAL_STATES, FactKind, NodeState, Poll
from confman_tui.cluster.view import ViewMachine
from tests.support.timelines import NODES

NAMES = st.sampled_from([*NODES, None, "http://elsewhere:1"])


@st.composite
def any_poll(draw):
    """A poll of any node at any time, with anything that the parser lets through."""
    node = draw(st.sampled_from(NODES))
    sent = draw(st.integers(0, 60)) / 10
    answered = sent + draw(st.integers(0, 8)) / 10
    kind = draw(st.sampled_from([PollKind.ANSWER] * 6 + [kind for kind in PollKind if kind is not PollKind.NOT_SENT]))
    if kind is not PollKind.ANSWER:
        return Poll(node, sent, answered, kind, detail="x")
    role = draw(st.sampled_from(["leader", "follower"]))
    leader = draw(NAMES)
    ready = draw(st.booleans()) if leader is None else draw(st.sampled_from([True, True, False]))
    return Poll(node, sent, answered, kind, ready, role, leader, draw(st.integers(0, 5)))


@st.composite
def any_run(draw):
    """Polls of a clock that goes on but for a step now and then, late answers and doubled ones among them."""
    polls: list[Poll] = []
    # so high that no number of steps back leads to the times of `any_poll`
    now = 10_000.0
    for poll in draw(st.lists(any_poll(), max_size=60)):
        now += draw(st.sampled_from([0.0, 0.01, 0.1, 0.1, 0.1, 1.0, -30.0]))
        late = draw(st.sampled_from([0.0, 0.0, 0.0, 0.3, 3.0]))
        moved = Poll(
            poll.node,
            now - late,
            now + 0.01,
            poll.kind,
            poll.ready,
            poll.role,
            poll.leader,
            poll.term,
            poll.detail,
        )
        polls += [moved] * draw(st.sampled_from([1, 1, 1, 2]))
    return polls


def leaders(view):
    return [node.node for node in view.nodes if node.state is NodeState.LEADER]


def check_step(before, after, facts):
    """What must hold of one step, whatever was fed."""
    # a refusal hides a leader's state, but is no loss of the leader
    shown = after.leader is not None and after.node(after.leader).state not in REFUSAL_STATES
    assert leaders(after) == ([after.leader] if shown else [])
    assert (after.leader is None) == (after.leader_since is None)
    changes = [(fact.kind, fact.node) for fact in facts]
    assert len(set(changes)) == len(changes)
    changed = before.leader != after.leader
    assert not changed or any(kind in (FactKind.LEADER_LOST, FactKind.LEADER_SERVING) for kind, _ in changes)
    for fact in facts:
        assert fact.uncertainty_s >= 0.0
        assert fact.seen >= fact.at
    for kind, state in (
        (FactKind.NODE_DOWN, NodeState.REFUSED),
        (FactKind.NOT_ANSWERING, NodeState.SILENT),
        (FactKind.FOLLOWS_DEAD_LEADER, NodeState.FOLLOWER_OF_DEAD),
        (FactKind.FORMER_LEADER, NodeState.FORMER_LEADER),
    ):
        entered = {
            node.node
            for old, node in zip(before.nodes, after.nodes, strict=True)
            if node.state is state
            and old.state is not state
            # one that led until now is reported as a lost leader
            and (state, old.state) != (NodeState.FORMER_LEADER, NodeState.LEADER)
        }
        assert {node for one, node in changes if one is kind} == entered


def check_leaderships(facts, serving, led):
    """Return the (node, term) that serves after these facts, and the highest term in which one has."""
    for fact in facts:
        if fact.kind is FactKind.LEADER_SERVING:
            # Once for each leadership, and never for an older one.
            assert serving is None
            serving = (fact.node, fact.term)
            assert fact.term is not None
            assert fact.term >= led
            led = fact.term
        elif fact.kind is FactKind.LEADER_LOST:
            assert serving == (fact.node, fact.term)
            serving = None
    return serving, led


def check_leaders_term(machine, after, claimed):
    assert machine.leader_term is not None
    assert machine.leader_term >= claimed
    assert after.term is not None
    assert machine.leader_term <= after.term


@pytest.mark.heavy
@given(st.lists(any_poll(), max_size=80) | any_run())
@settings(max_examples=300, deadline=None)
def test_any_polls_give_one_leader_at_most_and_each_change_once(polls):
    machine = ViewMachine(NODES)
    claimed = -1
    led = -1
    down: set[str] = set()
    reborn = False
    terms: dict[str, int] = {}
    serving: tuple[str | None, int | None] | None = None
    for poll in polls:
        before = machine.view(0)
        facts = machine.apply(poll)
        after = machine.view(0)
        check_step(before, after, facts)
        taken = after != before or facts
        if taken and poll.kind is PollKind.ANSWER:
            down.discard(poll.node)
            if reborn:
                claimed, led, reborn = -1, -1, False
            terms[poll.node] = poll.term or 0
            lower = [term for term in terms.values() if term < max(claimed, led)]
            if len(lower) > len(NODES) // 2:
                # a majority answers in lower terms than a leader did: the cluster was restored
                claimed, led = max(lower), max(lower)
            elif poll.role == "leader":
                claimed = max(claimed, poll.term or 0)
        elif taken:
            (down.add if poll.kind is PollKind.REFUSED else down.discard)(poll.node)
            reborn = reborn or len(down) == len(NODES)
        serving, led = check_leaderships(facts, serving, led)
        assert (serving[0] if serving is not None else None) == after.leader
        if after.leader is not None:
            check_leaders_term(machine, after, claimed)


@pytest.mark.heavy
@given(st.lists(any_poll(), max_size=40) | any_run())
@settings(max_examples=150, deadline=None)
def test_a_doubled_answer_changes_nothing(polls):
    machine, twice = ViewMachine(NODES), ViewMachine(NODES)
    for poll in sorted(polls, key=lambda poll: poll.sent):
        facts = machine.apply(poll)
        assert twice.apply(poll) == facts
        before = twice.view(0)
        assert twice.apply(poll) == ()
        assert twice.view(0) == before == machine.view(0)


@pytest.mark.heavy
@given(any_run(), st.lists(any_poll(), min_size=1, max_size=5))
@settings(max_examples=150, deadline=None)
def test_a_single_late_answer_changes_nothing(polls, late):
    machine = ViewMachine(NODES)
    latest: dict[str, Poll] = {}
    for poll in sorted(polls, key=lambda poll: poll.sent):
        machine.apply(poll)
        latest[poll.node] = poll
    before = machine.view(0)
    for poll in {one.node: one for one in late}.values():
        if poll.node in latest:
            assert poll.sent < latest[poll.node].sent
            assert machine.apply(poll) == ()
    assert machine.view(0) == before


@given(st.lists(any_poll(), max_size=60), st.integers(1, 9))
@settings(max_examples=60, deadline=None)
def test_clusters_of_one_to_nine_nodes_take_any_polls(polls, count):
    nodes = tuple(f"http://127.0.0.1:{6000 + 100 * place}" for place in range(1, count + 1))
    machine = ViewMachine(nodes)
    for poll in polls:
        before = machine.view(0)
        facts = machine.apply(poll)
        check_step(before, machine.view(0), facts)
