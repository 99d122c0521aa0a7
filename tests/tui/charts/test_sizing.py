"""The graphs of results, drawn in cells."""

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.presentation.graphs.of_latency import histogram_graph, percentile_graph
from confman_tui.presentation.graphs.of_rounds import round_graphs
from confman_tui.presentation.graphs.of_series import series_graphs
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import DrillRound, RunSeries, SeriesKind, SeriesPoint
from confman_tui.tui.charts.drawing import draw
from confman_tui.tui.charts.marks import resolve_label_overlaps
from confman_tui.tui.charts.palette import role_colors
from confman_tui.tui.charts.sizing import spec_of
from confman_tui.tui.charts.spec import MarkSpec
from tests.support import result_samples
from tests.support.colour_vision import EYES, distance

OLD = Latencies({10_000 + 10 * step: 3 for step in range(500)}, "before", "old")
NEW = Latencies({20_000 + 20 * step: 3 for step in range(500)}, "after", "new")


def text_of(graph, width, height):
    lines = ["".join(row[::2]) for row in draw(spec_of(graph, width, height))]
    assert [len(line) for line in lines] == [width] * height
    return lines


@pytest.mark.parametrize("size", [(30, 8), (110, 16)])
def test_two_runs_differ_without_colour_and_end_with_their_requests(size):
    graph = percentile_graph([OLD, NEW])
    old, new = (layer for layer in spec_of(graph, *size).layers if layer.kind == "line")
    assert (old.heavy, new.heavy) == (False, True)
    assert (old.segments[0][1][-1], new.segments[0][1][-1]) == (14.99, 29.98)
    assert "p90" in (labels := text_of(graph, *size)[-1])
    assert "p99.99" not in labels


def test_the_histogram_shows_every_request():
    slots = {900: 1, 20_000: 500, 90_000: 60, 300_000: 7, 1_700_000: 1}
    lines = text_of(histogram_graph([Latencies(slots, "bar")]), 80, 14)
    assert all(name in lines[0] for name in ("p50", "p95", "p99"))
    assert len(re.findall("[▀-▟]+", lines[-3])) == len(slots)
    assert "ms" in lines[-1]


@settings(max_examples=20)
@given(st.dictionaries(st.integers(500, 90_000), st.integers(1, 400), min_size=1, max_size=12))
def test_the_names_of_percentiles_lie_on_no_other_name(slots):
    top = text_of(histogram_graph([Latencies(dict(sorted(slots.items())), "bar")]), 62, 14)[0]
    assert {"p99.9"} <= set(re.findall(r"[p\d.]+", top[5:])) <= {"p50", "p95", "p99", "p99.9"}


def test_a_drill_round_is_a_small_graph_around_the_fault():
    tenths = tuple((i / 10, 0 if 0 < i < 20 else 9) for i in range(-10, 60))
    (graph,) = round_graphs([DrillRound(1, 2, None, True, "", None, some) for some in (tenths, ())])
    lines = text_of(graph, 60, 8)
    assert "fault" in lines[0]
    assert len(re.findall("[▀-▟]+", lines[-3])) == 2
    assert "0s" in lines[-1]


@pytest.mark.parametrize(("kind", "values"), [("payload", (10, 1000, 100_000)), ("users", (1, 51, 101))])
def test_the_axis_of_sizes_is_logarithmic_and_that_of_users_is_not(kind, values):
    points = tuple(SeriesPoint(value, (result_samples.run(400),)) for value in values)
    graph, _ = series_graphs(RunSeries(SeriesKind(kind), ("read-10u",), "small", 5.0, values, points))
    first, middle, last = (x for x, _ in spec_of(graph, 60, 14).x_ticks)
    assert middle - first == pytest.approx(last - middle, abs=1e-3)


def test_labels_that_would_touch_are_left_out_but_the_last():
    graph, _ = series_graphs(result_samples.user_series(dict.fromkeys((1, 2, 3, 50, 1000), 10.0)))
    assert text_of(graph, 40, 12)[-1].split() == ["50", "1k"]


@pytest.mark.parametrize("dark", [True, False])
def test_colour_blind_people_can_distinguish_the_two(dark):
    colors = role_colors(dark)
    for eye in EYES:
        assert distance(colors["before"], colors["after"], eye) >= 25


def test_a_label_near_the_edge_is_shortened_rather_than_put_beside_the_line_before():
    marks = [
        MarkSpec(at, f"term {term} ▮1.28s", "term-0", short_labels=(f"term {term}", f"T{term}", "▮1.28s"))
        for at, term in ((12.0, 2), (27.0, 3), (42.0, 4))
    ]
    resolve_label_overlaps(marks, 52, 52.0)
    assert [mark.label for mark in marks] == ["term 2 ▮1.28s", "term 3 ▮1.28s", "term 4"]
