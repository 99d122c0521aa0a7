"""The plan of every size: nothing exceeds the screen, nothing that must stand is missing."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.tui.charts.stack import MIN_GRAPH_ROWS
from confman_tui.tui.layout import (
    MIN_HEIGHT,
    MIN_LOG_ROWS,
    MIN_WIDTH,
    CardStyle,
    Contents,
    Pane,
    plan_layout,
    with_maximised_pane,
    with_room_for_results,
)


def contents(most_nodes):
    flags = dict.fromkeys(("reads_lane", "node_metrics", "thresholds", "read_only"), st.booleans())
    return st.builds(Contents, st.integers(1, most_nodes), **flags)


@given(st.integers(20, 300), st.integers(6, 120), contents(9))
def test_no_plan_exceeds_the_screen(width, height, shown):
    made = plan_layout(width, height, shown)
    assert made.rows <= height
    assert made.header >= 1
    if height >= shown.nodes + 4:
        assert made.timeline >= shown.nodes + 1
        assert made.verdict or shown.read_only
    assert made.graphs >= made.graph_count * MIN_GRAPH_ROWS
    assert made.log == 0 or made.log >= MIN_LOG_ROWS


@given(st.integers(MIN_WIDTH, 300), st.integers(MIN_HEIGHT, 120), contents(3))
def test_essential_panes_are_shown_from_the_minimum_size(width, height, shown):
    made = plan_layout(width, height, shown)
    assert made.rows == height
    assert min(made.cards, made.graph_count, made.key_bar, made.verdict) >= 1
    assert made.log or made.last_event
    assert made.running_row or made.table or shown.read_only
    assert made.thresholds == shown.thresholds


@given(st.integers(MIN_WIDTH, 300), st.integers(MIN_HEIGHT, 120), st.integers(1, 9))
def test_a_watch_has_room_for_its_members(width, height, members):
    made = plan_layout(width, height, Contents(members, read_only=True, members=members))
    assert made.rows <= height
    assert made.cards == members + 3
    assert not made.table


@pytest.mark.parametrize("nodes", range(1, 10))
def test_every_node_has_a_card_and_a_lane_on_the_least_screen(nodes):
    made = plan_layout(MIN_WIDTH, MIN_HEIGHT, Contents(nodes))
    assert made.card_style in (CardStyle.LINE, CardStyle.CHIP)
    assert made.cards * made.card_columns >= nodes
    assert made.timeline >= nodes + 2


def test_a_small_terminal_has_both_graphs_and_single_lines_for_the_rest():
    made = plan_layout(80, 24, Contents(3))
    assert (made.graph_count, made.table, made.running_row, made.last_event) == (2, 0, 1, 1)
    assert made.graphs == 10


def test_the_table_grows_only_with_rows_that_the_graphs_can_spare():
    low, high = (plan_layout(120, height, Contents(3)) for height in (40, 46))
    assert (low.card_style, low.side_column) == (CardStyle.FULL, 0)
    assert [(made.table, made.graphs) for made in (low, high)] == [(8, 16), (10, 20)]


def test_a_wide_terminal_has_a_column_beside_the_graphs():
    made = plan_layout(200, 50, Contents(3))
    assert made.side_column
    assert made.table == 10
    assert made.table_and_log_rows == made.timeline + made.graphs + made.verdict


@pytest.mark.parametrize(("size", "more"), [((80, 24), 0), ((100, 40), 0), ((120, 30), 0), ((120, 40), 1)])
def test_cards_get_a_line_for_metrics_where_there_is_room(size, more):
    assert plan_layout(*size, Contents(3, node_metrics=True)).cards - plan_layout(*size, Contents(3)).cards == more


def test_cards_of_long_names_give_way_to_the_graphs():
    made = plan_layout(80, 24, Contents(5, name_width=30))
    assert (made.cards, made.graph_count) == (0, 2)


@given(st.integers(20, 300), st.integers(6, 120), contents(9), st.integers(0, 5))
def test_room_for_results_is_taken_only_from_the_graphs_and_single_lines(width, height, shown, results):
    base = plan_layout(width, height, shown)
    made = with_room_for_results(base, 0 if shown.read_only else results, height)
    assert base.rows <= made.rows <= height
    assert (made.cards, made.timeline, made.verdict) == (base.cards, base.timeline, base.verdict)
    assert made.graphs >= made.graph_count * MIN_GRAPH_ROWS


@given(st.integers(80, 300), st.integers(24, 120), contents(3))
def test_five_results_fit_from_80_by_24(width, height, shown):
    if not shown.read_only:
        assert with_room_for_results(plan_layout(width, height, shown), 5, height).visible_scenarios >= 5


@given(st.integers(20, 300), st.integers(6, 120), contents(9), st.sampled_from(Pane))
def test_a_maximised_pane_does_not_exceed_the_screen(width, height, shown, pane):
    assert with_maximised_pane(plan_layout(width, height, shown), pane, width, height, shown).rows <= height
