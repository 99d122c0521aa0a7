"""What the nodes' applied indexes say about a node that lacks data."""

import pytest

from confman_tui.checks.durability.applied_indexes import AppliedIndexes
from confman_tui.checks.durability.patience import CatchUp
from confman_tui.systems.vitals import Vitals

A, B = "http://a:1", "http://b:1"


@pytest.mark.parametrize(
    ("committed", "on_leader", "applied", "right", "catch_up"),
    [
        pytest.param(90, 90, 90, [], CatchUp.CONFIRMED, id="all applied"),
        pytest.param(90, 90, 89, [A], CatchUp.BEHIND, id="behind the leader"),
        pytest.param(90, 0, 0, [], CatchUp.BEHIND, id="all replay their logs"),
        pytest.param(90, 40, 40, [], CatchUp.BEHIND, id="all are far from the commit index"),
        pytest.param(90, 89, 89, [], CatchUp.UNCONFIRMED, id="an entry without data"),
        pytest.param(None, 40, 40, [], CatchUp.UNCONFIRMED, id="as far as a wrong node"),
        pytest.param(None, 90, 90, [A], CatchUp.CONFIRMED, id="as far as a right node"),
        pytest.param(90, None, None, [A], CatchUp.UNCONFIRMED, id="no applied index"),
    ],
)
def test_what_an_applied_index_shows(committed, on_leader, applied, right, catch_up):
    indexes = AppliedIndexes(may_skip_entries=True)
    indexes.record({A: Vitals("", committed, on_leader), B: Vitals("", committed, applied)}, A, right)
    assert indexes.standing(B).catch_up is catch_up


def test_a_replica_is_read_once_it_has_applied_what_was_committed_at_first():
    indexes = AppliedIndexes(may_skip_entries=False)
    indexes.record({A: Vitals("", 50, 50), B: Vitals("", 47, 47)}, A)
    assert indexes.standing_before_reading(B).why_behind == "3 log entries behind"
    indexes.record({A: Vitals("", 60, 60), B: Vitals("", 50, 50)}, A)
    assert indexes.standing_before_reading(B).why_behind == ""


@pytest.mark.parametrize(
    ("committed", "on_leader", "right"),
    [pytest.param(90, 89, [], id="the commit index"), pytest.param(None, 90, [A], id="a right node's index")],
)
def test_a_built_in_system_is_behind_if_it_lacks_one_entry(committed, on_leader, right):
    indexes = AppliedIndexes(may_skip_entries=False)
    indexes.record({A: Vitals("", committed, on_leader), B: Vitals("", committed, 89)}, A, right)
    assert indexes.standing(B).catch_up is CatchUp.BEHIND


def test_a_new_leader_sets_a_new_target():
    indexes = AppliedIndexes(may_skip_entries=False)
    indexes.record({A: Vitals("", 50, 50), B: Vitals("", 50, 50)}, None)
    indexes.record({A: Vitals("", 60, 60), B: Vitals("", 50, 50)}, A)
    assert indexes.standing(B).catch_up is CatchUp.BEHIND
