"""The bars of a comparison as text."""

from math import inf

import pytest

from confman_tui.core.text.cell_width import cell_width
from confman_tui.core.text.glyphs import to_ascii
from confman_tui.presentation.graphs.change_bars import ChangeBar, ChangeBars
from confman_tui.presentation.renderers.text_bars import TextBars
from confman_tui.presentation.tables.table import Table
from confman_tui.presentation.tables.terminal import PLAIN

BAND = (1 / 2.5, 2.5)
SAME = ChangeBar(speedup=1.4, band=BAND, measure="p50", value="1.4×")
BETTER = ChangeBar(speedup=4.0, band=BAND, tone="good", measure="p50", value="4×", mark="✓", verdict="better")
LEFT_OUT = ChangeBar(speedup=1 / 3, tone="warn", measure="p50", value="3×", mark="?", reason="few successes")


def lines_of(*bars, width=74, name="row"):
    rows = [(f"{name}-{number}", "10.1→10.9", "20.4→14.5", "82.8→37.7") for number in range(len(bars))]
    numbers = Table("", ("scenario", "req/s", "p50 ms", "p99 ms"), rows, optional_columns=("p99 ms", "req/s", "p50 ms"))
    drawn = TextBars(ChangeBars(numbers, bars), width)
    return PLAIN.render([drawn.heading, *drawn.rows, *drawn.legend]).splitlines()


def test_the_picture_reads_in_ascii_without_colour():
    assert list(map(to_ascii, lines_of(SAME, BETTER, LEFT_OUT))) == [
        "scenario      req/s     p50 ms     p99 ms  slower     1x    faster",
        "row-0     10.1>10.9  20.4>14.5  82.8>37.7      .......|###....     1.4x",
        "row-1     10.1>10.9  20.4>14.5  82.8>37.7      .......|###########   4x +",
        "row-2     10.1>10.9  20.4>14.5  82.8>37.7    #########|              3x ?",
        ". noise                                         2x          2x",
        "? row-2: few successes",
    ]


@pytest.mark.parametrize("width", [50, 74, 100])
def test_rounding_never_moves_a_bar_across_the_edge_of_its_band(width):
    inside = ChangeBar(speedup=2.499, band=BAND, value="2.49×")
    outside = ChangeBar(speedup=2.5, band=BAND, tone="good", value="2.5×", mark="✓")
    huge = ChangeBar(speedup=inf, band=BAND, tone="good", value="∞", mark="✓")
    _, inside_line, outside_line, huge_line, _ = lines_of(inside, outside, huge, width=width)
    band_cells = inside_line.partition("│")[0].count("░")
    assert inside_line.count("█") == band_cells < outside_line.count("█")
    assert "█▶" in huge_line


def test_a_handicap_widens_only_its_side_of_the_band():
    slower, _, faster = lines_of(ChangeBar(speedup=1.0, band=(1 / 2.5, 6.25), value="1×"))[1].partition("│")
    assert faster.count("░") == pytest.approx(2 * slower.count("░"), abs=1)


@pytest.mark.parametrize("width", [40, 54, 74, 100, 134])
def test_long_names_keep_their_ends_and_every_row_its_bar_and_reason(width):
    lines = lines_of(SAME, BETTER, LEFT_OUT, width=width, name="注文-checkout-with-a-very-long-name")
    assert max(map(cell_width, lines)) <= width
    assert all(f"-{number} " in line and "█" in line for number, line in enumerate(lines[1:4]))
    assert " ".join(" ".join(lines).split()).count("few successes") == 1


@pytest.mark.parametrize("width", [74, 134])
def test_a_reason_of_all_rows_is_given_once(width):
    *picture, last = lines_of(LEFT_OUT, LEFT_OUT, width=width)
    assert last == "? all rows: few successes"
    assert "few successes" not in "".join(picture)


@pytest.mark.parametrize(("width", "is_in_footnote"), [(74, True), (134, False)])
def test_a_bar_of_another_measure_says_so_at_any_width(width, is_in_footnote):
    of_writes = ChangeBar(speedup=0.5, band=BAND, measure="writes p50", value="2×")
    lines = lines_of(SAME, SAME, of_writes, width=width)
    assert (lines[-1] == "bars: p50; row-2: writes p50") == is_in_footnote
    assert "".join(lines).count("writes p50") == 1
