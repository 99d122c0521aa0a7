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
VALUES = {"before": "20.4", "after": "14.5"}
SAME = ChangeBar(speedup=1.4, band=BAND, value="1.4×", words="no clear change", **VALUES)
BETTER = ChangeBar(speedup=4.0, band=BAND, tone="good", value="4×", words="4× as fast", mark="✓", **VALUES)
LEFT_OUT = ChangeBar(
    speedup=1 / 3, tone="warn", value="3×", words="no verdict", mark="?", reason="few successes", **VALUES
)


def lines_of(*bars, width=74, name="row"):
    rows = [(f"{name}-{number}", "10.1→10.9", "20.4→14.5", "82.8→37.7") for number in range(len(bars))]
    numbers = Table("", ("scenario", "req/s", "p50 ms", "p99 ms"), rows, optional_columns=("p99 ms", "req/s", "p50 ms"))
    drawn = TextBars(ChangeBars(numbers, bars, measure_title="p50 ms", further_columns=("req/s", "p99 ms")), width)
    return PLAIN.render([drawn.heading, *drawn.rows, *drawn.legend]).splitlines()


def test_the_picture_reads_in_ascii_without_colour():
    assert list(map(to_ascii, lines_of(SAME, BETTER, LEFT_OUT, width=66))) == [
        "p50 ms  before  after  slower      1x     faster",
        "row-0     20.4   14.5      ........|###.....      no clear change",
        "row-1     20.4   14.5      ........|############  4x as fast +",
        "row-2     20.4   14.5    ##########|              no verdict ?",
        ". noise                      2x          2x",
        "? row-2: few successes",
    ]


@pytest.mark.parametrize(
    ("width", "titles"),
    [(100, "before after req/s p99"), (74, "before after req/s"), (60, "before after"), (40, "")],
)
def test_throughput_and_p99_have_columns_where_there_is_room(width, titles):
    heading, *_ = lines_of(SAME, BETTER, width=width)
    assert [title for title in heading.split() if title in ("before", "after", "req/s", "p99")] == titles.split()


@pytest.mark.parametrize("width", [50, 74, 100])
def test_rounding_never_moves_a_bar_across_the_edge_of_its_band(width):
    inside = ChangeBar(speedup=2.499, band=BAND, value="2.49×", words="no clear change")
    outside = ChangeBar(speedup=2.5, band=BAND, tone="good", value="2.5×", words="2.5× as fast", mark="✓")
    huge = ChangeBar(speedup=inf, band=BAND, tone="good", value="∞", words="up from 0", mark="✓")
    _, inside_line, outside_line, huge_line, _ = lines_of(inside, outside, huge, width=width)
    band_cells = inside_line.partition("│")[0].count("░")
    assert inside_line.count("█") == band_cells < outside_line.count("█")
    assert "█▶" in huge_line


def test_a_handicap_widens_only_its_side_of_the_band():
    bar = ChangeBar(speedup=1.0, band=(1 / 2.5, 6.25), value="1×", words="no clear change")
    slower, _, faster = lines_of(bar)[1].partition("│")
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
