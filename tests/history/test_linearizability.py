"""The search for an order: against recorded histories with known verdicts, and against trying every order."""

import json
from math import inf
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.history.linearizability import Interval, Search
from tests.support.every_order import fits_in_some_order

RECORDED = json.loads((Path(__file__).parents[1] / "data/linearizability/etcd.json").read_text())["histories"]

Operation = tuple[str, tuple[int, ...] | None, bool | None]
"""What was done, with what or what it gave, and whether it succeeded (None: nobody knows)."""


def apply(state, operation):
    """A register with compare-and-set."""
    function, value, succeeded = operation
    if function == "read":
        return (None if value is None else value[0]) == state, state
    assert value is not None
    if function == "write":
        return True, value[0]
    expected, new = value
    if succeeded is None:
        return True, new if state == expected else state
    return (state == expected) is succeeded, new if succeeded else state


def interval(recorded):
    function, value, start, end, succeeded = recorded
    return Interval((function, None if value is None else tuple(value), succeeded), start, inf if end is None else end)


@pytest.mark.parametrize("history", RECORDED, ids=[history["log"][-12:-4] for history in RECORDED])
def test_verdicts_are_those_of_porcupine_on_its_own_histories(history):
    operations = [interval(recorded) for recorded in history["operations"]]
    assert len(operations) > 50
    assert Search(operations, None, apply).run() is history["linearizable"]


values = st.integers(0, 2)
operations = st.one_of(
    st.tuples(st.just("read"), st.none() | st.tuples(values), st.just(True)),
    st.tuples(st.just("write"), st.tuples(values), st.sampled_from([True, None])),
    st.tuples(st.just("cas"), st.tuples(values, values), st.sampled_from([True, False, None])),
)


@st.composite
def intervals(draw):
    operation = draw(operations)
    start = draw(st.integers(0, 8))
    return Interval(operation, start, inf if operation[2] is None else start + draw(st.integers(0, 4)))


@pytest.mark.heavy
@settings(max_examples=300, deadline=None)
@given(st.lists(intervals(), max_size=6))
def test_verdicts_are_those_of_trying_every_order(history):
    assert Search(history, None, apply).run() is fits_in_some_order(history, None, apply)


def test_a_search_that_would_take_too_long_gives_no_verdict():
    # Sixteen writes at one time, and a read of what none of them wrote: each set of writes is tried.
    history: list[Interval[Operation]] = [Interval(("write", (number,), True), 0, 100) for number in range(16)]
    history.append(Interval(("read", (99,), True), 50, 60))
    assert Search(history, None, apply).run(max_steps=1000) is None


@pytest.mark.heavy
def test_a_long_history_is_checked_in_little_memory():
    history: list[Interval[Operation]] = []
    for number in range(20_000):
        history.append(Interval(("write", (number,), True), 2 * number, 2 * number + 1.5))
        history.append(Interval(("read", (number,), True), 2 * number + 1, 2 * number + 1.9))
    assert Search(history, None, apply).run() is True


def test_the_culprit_is_the_first_operation_that_no_order_explains():
    stale_read = ("read", (1,), True)
    operations = [("write", (1,), True), ("write", (2,), True), stale_read, ("read", (2,), True)]
    search = Search([Interval(operation, at, at + 0.5) for at, operation in enumerate(operations)], None, apply)
    assert (search.run(), search.culprit) == (False, stale_read)


def test_orders_that_lead_to_the_same_state_are_tried_only_once():
    # Eight writes at one time have 40,320 orders, but only 256 subsets.
    history: list[Interval[Operation]] = [Interval(("write", (1,), True), 0, 100)] * 8
    history.append(Interval(("read", (99,), True), 50, 60))
    assert Search(history, None, apply).run(max_steps=1000) is False
