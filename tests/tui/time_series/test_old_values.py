"""The graphs' values stay right when they are merged or thinned out with age."""

from types import SimpleNamespace

import pytest

from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.session.events import NodesSampled
from confman_tui.tui.time_series.acks import AckStore
from confman_tui.tui.time_series.nodes import NodeStore
from confman_tui.tui.time_series.samples import MAX_RECENT_ASSESSMENTS, HealthStore


class BriefAckStore(AckStore):
    MAX_SLOTTED_SECONDS = 100
    MAX_ONE_SECOND_COUNTS = 700


@pytest.mark.parametrize("start", [100, 700, 980], ids=["per ten seconds", "per second", "per slot"])
def test_a_steady_rate_of_writes_is_the_same_at_any_age(start):
    acks = BriefAckStore()
    for second in range(1000):
        acks.add(second, 3)
        acks.add(second + 0.5, 3)
    assert acks.per_cell(start, 5.0, 2) == pytest.approx([30, 30])
    assert acks.per_cell(start, 0.5, 2) == pytest.approx([3, 3])


def test_old_assessments_are_thinned_to_one_in_30_seconds():
    healths = HealthStore()
    for second in range(100 + MAX_RECENT_ASSESSMENTS):
        healths.add(SimpleNamespace(at=second))
    assert [health.at for health in healths.between(0, 101)] == [0, 30, 60, 90, 100, 101]


def test_a_nodes_reading_stands_for_the_time_since_the_last_one_but_not_for_a_long_gap():
    nodes = NodeStore()
    for at in (0, 30, 200):
        nodes.add(NodesSampled(at, (NodeUsage("a", at, None), NodeUsage("b", 1, None))))
    shown = [(start, end, usage.memory_bytes) for start, end, usage in nodes.usage("a", 0, 200)]
    assert shown == [(0, 30, 30), (165, 200, 200)]
    assert [end for _, end, _ in nodes.usage("a", 30, 200)] == [200]
