"""What the answers of some nodes prove of a write, against all that the others may hold."""

from itertools import product

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks.durability.rules import KeyExpectation, KeyState, VerificationCounts, WriteFate, write_fate
from confman_tui.core.quorum import quorum_of
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach
from tests.support.operations import put

WRITTEN, REFUSED, STRANGE = 1, 2, 3
ACKNOWLEDGED = KeyExpectation(WriteOutcome.ACKNOWLEDGED, (WRITTEN,), (REFUSED,), put("n", "k", 1, 0.0, 1.0))
WRONG = (KeyState.ABSENT, KeyState.OTHER, KeyState.PHANTOM)

answers = st.lists(
    st.tuples(st.sampled_from([None, KeyState.GOOD, *WRONG]), st.booleans()), min_size=1, max_size=7
).filter(lambda nodes: any(state is not None for state, _ in nodes))
"""Of each configured node: what it shows (None: it was not read), and whether it is behind."""


def shown_and_behind(nodes):
    shown = {f"n{number}": state for number, (state, _) in enumerate(nodes) if state is not None}
    return shown, {f"n{number}" for number, (_, behind) in enumerate(nodes) if behind}


def holders(nodes):
    """On how many nodes the write may stand in the end: nodes that were not read and those that are behind and lack it
    may hold it, or not."""
    certain = sum(state is KeyState.GOOD for state, _ in nodes)
    open_ = sum(state is None or (state is not KeyState.GOOD and behind) for state, behind in nodes)
    return {certain + sum(more) for more in product((0, 1), repeat=open_)}


@given(answers)
def test_a_verdict_holds_whatever_the_unread_nodes_hold(nodes):
    shown, behind = shown_and_behind(nodes)
    fate = write_fate(len(nodes), shown, behind)
    possible = holders(nodes)
    lacking = {len(nodes) - count for count in possible}
    least = quorum_of(len(nodes))
    assert (fate is WriteFate.LOST) == all(count >= least for count in lacking), "a majority lacks it, in every case"
    all_right = all(state is KeyState.GOOD for state in shown.values())
    assert (fate is WriteFate.DURABLE) == (all_right and all(count >= least for count in possible))
    if fate is WriteFate.DIVERGED:
        assert any(state in WRONG and node not in behind for node, state in shown.items())
    if fate is WriteFate.NOT_CAUGHT_UP:
        assert all(node in behind for node, state in shown.items() if state in WRONG)
    if fate is WriteFate.UNPROVEN:
        assert min(possible) < least <= max(possible), "the nodes that were not read decide"


@given(answers)
def test_fewer_than_a_majority_never_proves_that_a_write_was_kept_or_lost(
    nodes,
):
    shown, behind = shown_and_behind(nodes)
    if len(shown) < quorum_of(len(nodes)):
        assert write_fate(len(nodes), shown, behind) in (
            WriteFate.DIVERGED,
            WriteFate.NOT_CAUGHT_UP,
            WriteFate.UNPROVEN,
        )


@given(answers, st.sampled_from([KeyState.GOOD, *WRONG]))
def test_a_further_node_never_takes_a_loss_or_a_difference_back(nodes, more):
    shown, behind = shown_and_behind(nodes)
    before = write_fate(len(nodes), shown, behind)
    for number, (state, _) in enumerate(nodes):
        if state is None:
            after = write_fate(len(nodes), {**shown, f"n{number}": more}, behind)
            assert before is not WriteFate.LOST or after is WriteFate.LOST
            assert before is not WriteFate.DIVERGED or after in (WriteFate.DIVERGED, WriteFate.LOST)


@given(st.lists(answers, max_size=8))
def test_each_key_is_counted_under_one_fate_and_broken_ones_with_what_each_node_holds(
    keys,
):
    configured = [f"n{number}" for number in range(7)]
    counts = VerificationCounts(configured)
    for number, nodes in enumerate(keys):
        shown, behind = shown_and_behind(nodes)
        counts.count_key("ns", f"k{number}", ACKNOWLEDGED, shown, behind)
    kept = counts.checked - counts.lost - counts.diverged - counts.not_caught_up - counts.unproven
    assert 0 <= kept <= counts.checked == len(keys)
    assert counts.phantom == len(counts.phantoms)
    by_breach = {breach: sum(one.breach is breach for one in counts.broken_keys) for breach in Breach}
    assert (by_breach[Breach.LOST], by_breach[Breach.DIVERGED]) == (counts.lost, counts.diverged)
    assert by_breach[Breach.PHANTOM] <= counts.phantom
    for one in counts.broken_keys:
        assert list(one.holds) == configured
        nodes = keys[int(one.key.removeprefix("ns/k"))]
        for at, node in enumerate(configured):
            read = at < len(nodes) and nodes[at][0] is not None
            assert (one.holds[node] == "not read") != read


@pytest.mark.parametrize(
    ("digest", "state"),
    [
        (None, KeyState.ABSENT),
        (WRITTEN, KeyState.GOOD),
        (REFUSED, KeyState.PHANTOM),
        (STRANGE, KeyState.OTHER),
    ],
)
def test_a_read_of_an_acknowledged_write(digest, state):
    assert ACKNOWLEDGED.classify(digest) is state


@pytest.mark.parametrize(
    ("having", "lacking", "lagging", "fate"),
    [
        ("A", "BC", "", WriteFate.LOST),
        ("AB", "C", "", WriteFate.DIVERGED),
        ("AB", "C", "C", WriteFate.NOT_CAUGHT_UP),
        ("AB", "", "", WriteFate.DURABLE),
        ("A", "", "", WriteFate.UNPROVEN),
    ],
)
def test_the_example_in_the_packages_docstring(having, lacking, lagging, fate):
    states = dict.fromkeys(having, KeyState.GOOD) | dict.fromkeys(lacking, KeyState.ABSENT)
    assert write_fate(3, states, set(lagging)) is fate
