"""An outage is divided by its causes, and an ordinary election stays one part."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks.downtime import reasons_text
from confman_tui.cluster.downtime.causes import DowntimeExplainer
from confman_tui.cluster.downtime.part_lists import latest_parts, parts_text, parts_text_with_advice
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimePart, DowntimeReason, WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.results.disruptions import OWN_STALL_CAUSE, Outage, parts_of_all
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.operations import put

NONE = NodeState.NOT_READY
LATE = NodeState.FOLLOWER_OF_DEAD
BLIND = NodeState.REFUSED


def parts_of(end, changes=(), refused=(), faults=(), written_to=NodeState.FOLLOWER, error_after_s=0.01):
    """Writes time out from 0 s, except in the seconds of ``refused``. A change names a leader, or all nodes' state."""
    explainer = DowntimeExplainer(2.0, 2.0)
    for at, seen in [(-5, "a"), *changes]:
        if isinstance(seen, NodeState):
            explainer.record_view(ClusterView(100 + at, (NodeView("node", seen),)))
        else:
            explainer.record_view(ClusterView(100 + at, (NodeView("node", written_to),), seen))
    for at, kind, node in faults:
        explainer.divider.record_fault(Fault(FaultKind(kind), node, 100 + at))
    for at in range(int(end)):
        ended = 100 + at + (error_after_s if at in refused else 2.0)
        explainer.record_failed_write(put("bench-small-000", "k", 1, 100 + at, ended, "node", WriteOutcome.UNKNOWN))
    parts = explainer.explain(WriteWindow(100, 100 + end, 0.1), 101 + end).parts
    return [(part.kind, round(part.seconds, 6)) for part in parts]


@pytest.mark.parametrize(
    ("changes", "parts"),
    [
        ([(25, NONE), (29.7, "b")], [("slow", 25), ("no_leader", 5)]),
        ([(0.1, LATE), (2, NONE), (4, "b")], [("no_leader", 4), ("slow", 26)]),
        ([(10, NONE), (12, "b")], [("slow", 10), ("no_leader", 2), ("slow", 18)]),
        ([(29.5, "b")], [("slow", 29.5), ("no_leader", 0.5)]),
        ([(30.1, "b")], [("slow", 30)]),
        ([(10, LATE), (10.5, "a")], [("slow", 30)]),
        ([(10, LATE), (10.5, "a"), (24, LATE), (24.5, "a"), (26, NONE)], [("slow", 24), ("no_leader", 6)]),
        ([(10, LATE), (29.9, "a")], [("slow", 10), ("leader_unreachable", 20)]),
        ([(0.1, BLIND), (25, NONE), (29.9, "b")], [("unreachable", 25), ("no_leader", 5)]),
        ([(0.1, LATE), (0.2, BLIND), (29.8, LATE), (29.9, "a")], [("unreachable", 30)]),
    ],
)
def test_polls_divide_an_outage(changes, parts):
    assert parts_of(30, changes) == parts


def test_the_example_in_the_modules_docstring():
    changes = [(20, LATE), (20.5, "a"), (61, LATE), (61.5, "a"), (63, NONE), (65.7, "b")]
    assert parts_of(66, changes) == [("slow", 61), ("no_leader", 5)]


@pytest.mark.parametrize(
    "changes", [[(0.4, LATE), (2, NONE), (4.5, "b")], [(2.5, NONE), (5.9, "b")], [(0.1, LATE), (6.1, "b")]]
)
def test_an_ordinary_election_is_one_part(changes):
    assert parts_of(6, changes) == [("no_leader", 6)]


@pytest.mark.parametrize(
    ("faults", "parts"),
    [
        ([(0, "isolate", "a")], [("no_leader", 10)]),
        ([(2, "isolate", "a")], [("slow", 2), ("no_leader", 8)]),
        ([(0, "isolate", "b")], [("slow", 8), ("no_leader", 2)]),
        ([(0, "slow", "a")], [("slow", 8), ("no_leader", 2)]),
        ([(0, "isolate", "a"), (1, "heal", "a")], [("slow", 8), ("no_leader", 2)]),
    ],
)
def test_a_leader_that_is_cut_off_is_none_although_it_claims_to_lead(faults, parts):
    assert parts_of(10, [(8, NONE), (9.9, "b")], faults=faults) == parts


def test_failures_of_another_kind_begin_a_part_only_if_they_last():
    assert parts_of(30, refused=range(10)) == [("refused", 10), ("slow", 20)]
    assert parts_of(30, refused=[7, 20]) == [("slow", 30)]


def test_a_server_that_gives_up_waiting_is_slow():
    assert parts_of(30, refused=range(30), error_after_s=1.5) == [("slow", 30)]


def test_writes_that_hang_on_a_silent_follower_explain_nothing():
    assert parts_of(30, [(25, NONE)], written_to=NodeState.SILENT) == [(None, 25), ("no_leader", 5)]


@given(
    st.lists(st.tuples(st.floats(0, 31), st.sampled_from(["a", "b", NONE, LATE, BLIND]))), st.sets(st.integers(0, 30))
)
def test_the_parts_add_up_to_the_total(changes, refused):
    lengths = [seconds for _, seconds in parts_of(30, sorted(changes), refused)]
    assert sum(lengths) == pytest.approx(30, abs=1e-3)
    assert min(lengths) >= 0


def test_only_the_longest_cause_gives_advice():
    slow = DowntimePart(DowntimeKind.SLOW, 20.004, 2.0)
    parts = [slow, DowntimePart(DowntimeKind.NO_LEADER, 5.004)]
    assert parts_text_with_advice(parts, None) == (
        "writes were slower than the timeout of 2 s for 20.00 s, then no leader for 5.01 s; try --request-timeout 10s"
    )
    assert "try" not in reasons_text([slow.reason], None, [DowntimePart(DowntimeKind.NO_LEADER, 30.0), slow])
    assert parts_text(latest_parts(parts, 5.2)) == "no leader"
    assert parts_text(parts * 10).startswith("in 20 parts, ")


NO_LEADER = Outage(0.0, 1.5, 0.0, reason=DowntimeReason(DowntimeKind.NO_LEADER))
KILL = Fault(FaultKind.KILL, "http://127.0.0.1:6100", 0.0, "drill")
DIVIDED = replace(NO_LEADER, parts=(DowntimePart(DowntimeKind.NO_LEADER, 1.5),))


@pytest.mark.parametrize(
    ("outages", "cause", "said"),
    [
        ([DIVIDED, DIVIDED], "", "no leader"),
        ([DIVIDED, DIVIDED], "slow disk", "no leader; the longest: slow disk"),
        ([DIVIDED, Outage(5.0, 0.5, 0.0)], "", "no leader for 1.50 s, cause unknown for 0.50 s"),
        ([DIVIDED, Outage(5.0, 0.5, 0.0, fault=KILL)], "", "no leader for 1.50 s"),
        ([replace(DIVIDED, parts=(*DIVIDED.parts, DowntimePart(None, 3.0)), fault=KILL)], "", "no leader for 1.50 s"),
        ([NO_LEADER, Outage(5.0, 0.5, 0.0)], "", "no leader (1 of the 2)"),
        (
            [DIVIDED, replace(DIVIDED, seconds=0.5, cause=OWN_STALL_CAUSE)],
            "",
            "no leader for 1.50 s, this program was stalled for 0.50 s",
        ),
    ],
)
def test_a_total_has_one_cause_only_if_all_its_outages_have_it(outages, cause, said):
    assert reasons_text([outage.reason for outage in outages], None, parts_of_all(outages), cause) == said
