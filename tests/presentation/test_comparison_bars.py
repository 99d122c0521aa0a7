"""What the bars of a comparison show, and that the picture says each thing once."""

from dataclasses import replace

import pytest

from confman_tui.core.errors import Bottleneck
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.presentation.building.comparison_bars import overview_bars
from confman_tui.presentation.building.comparisons import comparison_page, details_page
from confman_tui.presentation.graphs.of_latency import compared_percentiles_graph
from confman_tui.presentation.html.rendering import render_html
from confman_tui.presentation.renderers.markdown import render_markdown
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.model import UncomparedRows
from confman_tui.results.latencies import Latencies
from confman_tui.results.manifest import ClusterInfo
from tests.support.compared_runs import in_turn, keep, keep_drill, manifest, result_of_seed, rounds_of
from tests.support.pages import comparison_text, unwrapped
from tests.support.result_samples import START
from tests.support.suite_runs import compare_results

BUSY = GeneratorBound(9, "no core was free", "", bottleneck=Bottleneck.OTHER_PROGRAMS)


def compared(step, slower, old_nodes_started=None, **changes):
    old = manifest("2027-old", cluster=ClusterInfo(nodes_started=old_nodes_started)), result_of_seed(1)
    new = manifest("2027-new", cluster=ClusterInfo()), result_of_seed(2, slower=slower, **changes)
    return replace(compare_results(old, new), step=step)


def test_cold_nodes_widen_one_side_of_the_band_and_are_named_once():
    comparison = compared("", 1 / 3, old_nodes_started=START - 5)
    (bar,) = overview_bars([comparison]).bars
    assert (bar.band, bar.tone, bar.mark) == ((1 / 2.5, 10.0), "plain", "")
    assert bar.band_texts == ("2.5× for single runs", "10× for cold nodes on the old side")
    assert comparison_text([comparison, comparison]).count("cold") == comparison_text([comparison]).count("cold") == 1
    assert unwrapped(render_text([details_page([comparison, comparison])])).count("10× for cold nodes") == 1


def test_a_left_out_row_keeps_its_bar_and_leads_if_it_looks_much_worse():
    picture = overview_bars([compared("a", 1 / 9), compared("b", 6, generator_bound=BUSY)])
    better, left_out = picture.bars
    assert (better.mark, left_out.mark, left_out.reason, left_out.band) == ("✓", "?", "busy machine", None)
    assert left_out.speedup == pytest.approx(1 / 6, rel=0.1)
    assert picture.leading_row == 1
    assert overview_bars([compared("a", 1 / 9), compared("b", 1.2, generator_bound=BUSY)]).leading_row == 0


def test_a_busy_machine_in_all_rows_is_named_once():
    comparisons = [compared(step, 1.5, generator_bound=BUSY) for step in "abc"]
    assert comparison_text(comparisons).count("busy") == 1


@pytest.mark.parametrize("slower", [0.8, 0.995, 1.0, 1.3])
def test_a_tested_bar_leaves_its_band_only_with_a_verdict(tmp_path, slower):
    old = [keep(tmp_path, f"old-{seed}", result_of_seed(seed), started=in_turn(seed)) for seed in range(4)]
    new = [keep(tmp_path, f"new-{n}", result_of_seed(n, slower=slower), started=in_turn(n + 10)) for n in range(4)]
    (bar,) = overview_bars([compare_runs(old, new)]).bars
    assert overview_bars([compare_runs(old, new)]).axis.reach == 3, "however small the change"
    low, high = bar.band
    assert (low - 1e-9 <= bar.speedup <= high + 1e-9) == (bar.tone == "plain") == (abs(slower - 1) < 0.1)


def test_a_drill_has_the_bar_of_its_write_downtime(tmp_path):
    old = keep_drill(tmp_path, "old", rounds_of(1))
    new = keep_drill(tmp_path, "new", rounds_of(2, slower=3.5))
    (bar,) = overview_bars([compare_runs([old], [new])]).bars
    assert (bar.measure, bar.mark) == ("write downtime", "✗")


def test_a_scenario_of_only_one_side_has_a_row_in_place_of_a_warning():
    problem = UncomparedRows("not compared: <i>shop", ["<i>shop"], "only on the new side", is_one_sided=True)
    page = comparison_page([compared("", 1.0)], [problem])
    assert not page.warnings
    assert "shop | - | - | - | only on the new side |" in render_markdown([page])
    html = render_html([page])
    assert "? only on the new side" in html
    assert "<i>" not in html


def test_a_percentile_line_ends_where_its_requests_do():
    few = Latencies({1_000: 10, 5_000: 10}, "before", "old")
    many = Latencies({2_000: 950, 40_000: 50}, "after", "new")
    graph = compared_percentiles_graph([few, many, Latencies({}, "after", "failed")], "")
    few_line, many_line, failed_line = graph.lines
    ticks = {label: place for place, label in graph.x.fixed_ticks}
    assert ticks["p90"] < few_line.points[-1][0] < ticks["p99"]
    assert many_line.points[-1] == pytest.approx((ticks["p99"], 40.0))
    assert {ms for place, ms in many_line.points if place <= ticks["p90"]} == {2.0}
    assert failed_line.name == "failed: no successes"


@pytest.mark.parametrize(
    ("old_keys", "old_nodes_started", "widening"),
    [
        (1001, START - 5, "10× for cold nodes on the old side"),
        (1200, START - 5, "12× for cold nodes and more keys on the old side"),
        (1040, None, "2.6× for more keys on the old side"),
    ],
)
def test_more_keys_are_named_only_if_they_widen_the_band_noticeably(old_keys, old_nodes_started, widening):
    cluster = ClusterInfo(nodes_started=old_nodes_started)
    old_result = replace(result_of_seed(1), entries_before=old_keys)
    old = manifest("2027-old", cluster=cluster, entries_before=old_keys), old_result
    new = manifest("2027-new", cluster=ClusterInfo()), replace(result_of_seed(2), entries_before=1000)
    (bar,) = overview_bars([compare_results(old, new)]).bars
    assert bar.band_texts == ("2.5× for single runs", widening)
    without_keys = 2.5 if old_nodes_started is None else 10.0
    assert bar.band == pytest.approx((1 / 2.5, without_keys * old_keys / 1000))
