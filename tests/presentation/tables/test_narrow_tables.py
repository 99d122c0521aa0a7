"""A narrow table drops columns, and never cuts a name. Widths count cells."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from rich.cells import cell_len

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.cell_width import cell_width, wrapped
from confman_tui.elections.election import ElectionCause
from confman_tui.presentation.building.run_pages import scenarios_page
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.election_text import elections_table
from confman_tui.presentation.tables.results_table import scenarios_table
from confman_tui.presentation.tables.table import Table
from confman_tui.presentation.tables.terminal import Terminal
from tests.support.result_samples import NODES, election, read_by_node, result

NAMES = st.text("abcxyz-0189éノード東京한", min_size=1, max_size=19)
WIDTHS = st.integers(40, 120)


def lines_of(table, width):
    return ["".join(text for text, _ in line) for line in table.styled_lines(width)]


@given(NAMES)
def test_cells_are_counted_as_the_dashboard_counts_them(name):
    assert cell_width(name) == cell_len(name)


@settings(deadline=None, max_examples=50)
@given(st.lists(NAMES, min_size=1, max_size=3), WIDTHS)
def test_the_scenarios_fit_with_whole_names_and_aligned_columns(names, width):
    table = scenarios_table([result()] * len(names), names)
    lines = lines_of(table, width)
    assert max(map(cell_len, lines)) <= width
    assert all(any(line.startswith(row[0]) for line in lines) for row in table.rows)
    assert {"failed", "req/s", "p50"} <= set(lines[0].split())
    assert "p99" in lines[0] or width < 60
    ends = {cell_len(line.partition(" %)")[0]) for line in lines if " %)" in line}
    assert ends == {cell_len(lines[0].partition("failed")[0]) + len("failed") - len(" %)")}
    if width >= 70:
        assert len(lines) == 1 + len(table.rows)


def test_the_least_important_column_goes_first():
    table = scenarios_table([result()], ["write-10u"], brief=True)
    headings = [lines_of(table, width)[0].split("  ") for width in (80, 79, 72)]
    assert [("keys" in "".join(titles), "p95 ms" in titles) for titles in headings] == [
        (True, True),
        (False, True),
        (False, False),
    ]


def test_an_optional_first_column_is_dropped_like_any_other():
    table = Table("", ("at", "cause", "term"), [("Wed 12:00:07", "kill n1", "3")], texts=2, optional_columns=("at",))
    assert lines_of(table, 20) == ["cause    term", "kill n1     3"]


def test_an_election_keeps_its_term_when_the_time_is_dropped():
    late = election(fault=None, cause=ElectionCause.SPURIOUS, evidence="it answered all 12 polls")
    table = elections_table([late], NodeNames({NODES[0]: "n1", NODES[1]: "n2"}))
    heading, row = lines_of(table, 80)
    assert heading.startswith("cause")
    assert "6 → 7" in row


def test_a_cell_that_fits_no_row_has_a_line_of_its_own():
    rows = [("n1", "down", "2"), ("n2", "does not serve reads, since it has lost its leader", "1")]
    table = Table("", ("node", "finding", "times"), rows, texts=2, long_columns=("finding",))
    assert lines_of(table, 60) == [
        "node  finding  times",
        "n1    down         2",
        "n2                 1",
        f"  {rows[1][1]}",
    ]


@pytest.mark.heavy
@settings(deadline=None, max_examples=20)
@given(st.lists(NAMES, min_size=4, max_size=4, unique=True), st.integers(60, 100))
def test_a_whole_page_fits_and_cuts_nothing(names, width):
    run = result(names[0], outcome=read_by_node(), node_names=dict(zip(NODES, names[1:], strict=True)))
    text = render_text([scenarios_page([run])], Terminal(width))
    assert max(map(cell_len, text.splitlines())) <= width
    assert "…" not in text
    assert all(name in text for name in names)


@pytest.mark.parametrize("command", ["`etcdctl --endpoints http://127.0.0.1:2379 defrag`", "(confman-tui worker)"])
@given(WIDTHS, st.integers(0, 30))
def test_a_command_is_not_broken(command, width, words_before):
    assert any(command in line for line in wrapped(f"{'word ' * words_before}{command} and more", width))
