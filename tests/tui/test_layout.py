"""The plan of every size: nothing exceeds the screen, nothing that must stand is missing."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.tui.layout import (
    MIN_GRAPH_ROWS,
    MIN_HEIGHT,
    MIN_WIDTH,
    CardStyle,
    plan_layout,
    with_metrics,
    with_readable_graphs,
    with_reads,
    with_thresholds,
)
from tests.support.screen import total_rows


@given(st.integers(20, 300), st.integers(6, 120), st.integers(1, 9), st.integers(1, 12))
def test_no_plan_exceeds_the_screen(width, height, nodes, scenarios):
    made = plan_layout(width, height, nodes, scenarios)
    assert total_rows(made) <= height
    assert made.header >= 1
    if height >= nodes + 4:
        assert made.timeline >= nodes + 2
        assert made.running_row or made.table
    if made.graph_count:
        frames = 2 if made.framed else 0
        rows = made.graphs if made.graphs_side_by_side else made.graphs // made.graph_count
        assert rows - frames >= MIN_GRAPH_ROWS


@given(st.integers(20, 300), st.integers(6, 120), st.integers(1, 9), st.integers(1, 12))
def test_the_row_of_thresholds_takes_no_more_than_there_is(width, height, nodes, scenarios):
    without = plan_layout(width, height, nodes, scenarios)
    made = with_thresholds(without)
    assert total_rows(made) <= height
    assert made.thresholds == (1 if without.cards else 0)
    assert made.log or made.last_event or not without.log
    assert made.graph_count == without.graph_count


@given(st.integers(MIN_WIDTH, 300), st.integers(MIN_HEIGHT, 120), st.integers(1, 3))
def test_essential_panes_are_shown_from_the_minimum_size(width, height, nodes):
    made = plan_layout(width, height, nodes, 6)
    assert made.cards >= 1
    assert made.graph_count >= 1
    assert made.key_bar >= 1
    assert made.log or made.last_event


@pytest.mark.parametrize("nodes", range(1, 10))
def test_every_node_has_a_card_and_a_lane_on_the_least_screen(nodes):
    made = plan_layout(MIN_WIDTH, MIN_HEIGHT, nodes, 6)
    assert made.card_style in (CardStyle.LINE, CardStyle.CHIP)
    assert made.cards * made.card_columns >= nodes
    assert made.timeline == nodes + 2


def test_the_sketch_of_120_columns():
    made = plan_layout(120, 40, 3, 6)
    assert (made.card_style, made.card_columns) == (CardStyle.FULL, 3)
    assert made.graph_count == 2
    assert made.graphs_side_by_side
    assert made.log_beside
    assert total_rows(made) == 40


def test_the_sketch_of_80_columns():
    made = plan_layout(80, 24, 3, 6)
    assert (made.card_style, made.cards) == (CardStyle.LINE, 3)
    assert (made.graph_count, made.table, made.running_row, made.last_event) == (1, 0, 2, 1)
    assert total_rows(made) == 24


def test_the_table_scrolls_before_the_graphs_get_flat():
    crowded = with_metrics(with_reads(plan_layout(120, 40, 3, 10)), 120)
    made = with_readable_graphs(crowded, taken_rows=1)
    assert (crowded.graphs, made.graphs) == (11, 13)
    assert total_rows(made) == total_rows(crowded)
    assert with_readable_graphs(plan_layout(200, 60, 3, 10), taken_rows=1) == plan_layout(200, 60, 3, 10)
