"""A leader whose polls fail is said to be lost only once something else shows it."""

from dataclasses import replace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.leader_loss import as_shown
from confman_tui.cluster.states import FactKind, NodeState, Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.printing.event_text import log_line_of
from confman_tui.session.events import FactObserved
from tests.support.timelines import NODES, A, B, C, answer


def leads(at):
    return answer(A, at, "leader", A, 1)


def follows(node, at):
    return answer(node, at, "follower", A, 1)


def lacks_leader(node, at, term=1):
    return replace(answer(node, at, "follower", None, term), ready=False)


def fails(at, kind=PollKind.TIMEOUT):
    return Poll(A, at, at + 0.01, kind)


def after(*polls):
    """Return the view, the facts and the log's text after these polls of a cluster that A leads."""
    machine = ViewMachine(NODES)
    facts = [fact for poll in (leads(0), follows(B, 0), follows(C, 0), *polls) for fact in machine.apply(poll)]
    lines = (log_line_of(FactObserved(fact), NO_NAMES, (), 0.0) for fact in facts)
    return machine.view(9.0), facts, "\n".join(line.text for line in lines if line)


@pytest.mark.parametrize("kind", [PollKind.TIMEOUT, PollKind.RESET, PollKind.SERVER_ERROR, PollKind.WRONG])
def test_a_failed_poll_ends_the_leadership_for_the_measurements_but_not_in_words(kind):
    silence = (fails(1, kind), follows(B, 2), follows(C, 2))
    view, facts, _ = after(*silence)
    assert (view.leader, view.silent_leader) == (None, A)
    assert [fact.at for fact in facts if fact.kind is FactKind.LEADER_LOST] == [1]
    assert [node.state for node in as_shown(view).nodes[1:]] == [NodeState.FOLLOWER] * 2

    view, _, text = after(*silence, leads(3))
    assert (view.leader, view.silent_leader) == (A, None)
    assert "no longer" not in text
    assert "not noticed" not in text


@pytest.mark.parametrize(
    "sign",
    [fails(3, PollKind.REFUSED), lacks_leader(A, 3), lacks_leader(B, 3), answer(B, 3, "leader", B, 2)],
    ids=["refused", "stepped down", "a follower gives up", "another leads"],
)
def test_a_further_sign_confirms_the_loss_once(sign):
    view, _, text = after(fails(1), follows(B, 2), follows(C, 2), sign, follows(C, 4))
    assert as_shown(view).node(C).state is NodeState.FOLLOWER_OF_DEAD
    assert text.count("is no longer the leader") == 1
    assert text.count(f"{NO_NAMES(C)} has not noticed yet") == 1


def test_a_node_that_had_no_leader_before_confirms_nothing():
    view, _, text = after(lacks_leader(C, 0.5, term=7), fails(1), follows(B, 2), lacks_leader(C, 2, term=8))
    assert view.silent_leader == A
    assert "no longer" not in text
