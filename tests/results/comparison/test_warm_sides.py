"""What the recorded warmth of the nodes means for the noise band."""

import pytest
from msgspec import structs

from confman_tui.presentation.building.comparison_bars import overview_bars
from confman_tui.presentation.building.comparisons import intro_lines
from confman_tui.presentation.tables.result_notes import comparison_line
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.new_nodes import cold_sides
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.warmth import Warmth
from tests.support.compared_runs import keep_drill, manifest, rounds_of
from tests.support.result_samples import NODES, START
from tests.support.suite_runs import compare_results, compared_with, repeats, run

WARM = {"warmth": Warmth.WARM, "commits_before": 1}
COLD = {"warmth": Warmth.COLD, "commits_before": 1}
RELEASED = {"schema_version": 10}
RELEASED_WARM = {**RELEASED, "warmth": Warmth.WARM, "commits_before": 1500}
READS = {"totals": {"reads_ok": 1000, "writes_ok": 0}}


def on_nodes(started_s, age_s=100, **changes):
    cluster = ClusterInfo(nodes=NODES, nodes_started=START + started_s - age_s)
    return manifest(f"run-{started_s}", started=START + started_s, **{"cluster": cluster, **changes})


def with_warmth(pair, warmth=Warmth.WARM):
    saved, measured = pair
    return structs.replace(saved, warmth=warmth, warmup_s=60.0), measured  # so that unknown nodes are not cold


@pytest.mark.parametrize(
    ("first", "second", "is_first_cold"),
    [
        pytest.param(WARM, {**WARM, "commits_before": 9000, "warmup_s": 60.0}, False, id="warmed by us, and by load"),
        pytest.param(WARM, RELEASED_WARM, False, id="against an earlier release's warm nodes"),
        pytest.param(COLD, WARM, True, id="both began with one commit"),
        pytest.param({**COLD, "commits_before": 9000}, RELEASED_WARM, True, id="one node was restarted"),
        pytest.param(COLD, COLD, False, id="both are cold"),
        pytest.param(COLD, {**RELEASED, "commits_before": 1}, False, id="both are cold, one by its commits"),
        pytest.param({**RELEASED, "commits_before": 1}, WARM, True, id="an earlier release's first suite"),
        pytest.param(RELEASED, WARM, True, id="the same without a count"),
        pytest.param({**RELEASED, "warmup_s": 60.0}, WARM, False, id="the same after a minute of load"),
    ],
)
def test_the_recorded_warmth_decides_which_side_was_cold(first, second, is_first_cold):
    assert list(cold_sides([on_nodes(0, **first)], [on_nodes(500, **second)])) == ["old"] * is_first_cold
    assert list(cold_sides([on_nodes(0, **second)], [on_nodes(500, **first)])) == ["new"] * is_first_cold


@pytest.mark.parametrize(
    ("changes", "warmth", "band"),
    [
        ({}, Warmth.WARM, (1.75, 1.75)),
        ({"keys": 1040}, Warmth.WARM, (1.82, 1.75)),
        ({"keys": 1200}, Warmth.WARM, (3, 2.5)),
        ({"others": 1.0}, Warmth.WARM, (5, 2.5)),
        ({}, Warmth.UNKNOWN, (2.5, 2.5)),
        ({}, Warmth.COLD, (10, 2.5)),
    ],
)
@pytest.mark.parametrize("metric", ["p50_us", "rps"])
def test_only_writes_on_warm_nodes_without_a_handicap_have_the_narrow_band(metric, changes, warmth, band):
    found = compare_results(with_warmth(run()), with_warmth(run(**changes), warmth)).metric(metric).band
    assert (found.slower, found.faster) == pytest.approx(band)


@pytest.mark.parametrize("load", [READS, {"totals": {"reads_ok": 800, "writes_ok": 200}}])
def test_reads_and_mixes_keep_their_band_on_warm_nodes(load):
    compared = compare_results(with_warmth(run(**load)), with_warmth(run(**load)))
    assert {row.band.base for row in compared.metrics if row.band and row.metric.is_relative} == {2.5}


@pytest.mark.parametrize(("p50_ms", "better_side"), [(17.4, None), (17.6, "old"), (5.8, None), (5.6, "new")])
def test_warm_writes_get_a_verdict_beyond_the_narrow_band(p50_ms, better_side):
    compared = compare_results(with_warmth(run()), with_warmth(run(p50_ms)))
    assert compared.metric("p50_us").better_side == better_side
    assert overview_bars([compared]).band_notes == ["1.75× for writes on warm nodes"]


def test_one_cold_repeat_takes_the_narrow_band_away():
    saved = [on_nodes(number, group="first", **(WARM if number else COLD)) for number in range(3)]
    old = with_warmth(run())
    new = saved[-1], repeats(20, 20, 20)[1]
    assert compare_results(old, new, saved[1:]).is_worse
    assert compare_results(old, new, saved).metric("p50_us").band.slower == 2.5


def test_cold_nodes_only_double_the_band_of_a_drills_downtime(tmp_path):
    old = keep_drill(tmp_path, "old", rounds_of(1), warmth=Warmth.WARM)
    new = keep_drill(tmp_path, "new", rounds_of(2, slower=4), warmth=Warmth.COLD, started=START + 100)
    compared = compare_runs([old], [new])
    assert (compared.is_worse, compared.metric("without_writes_s").band.slower) == (True, 3)
    assert intro_lines([compared]) == ("new side: the nodes may have been cold",)


def test_a_cold_side_is_named_below_the_answer_and_after_a_run():
    warm = with_warmth(run(1))
    cold = with_warmth(run(12), Warmth.COLD)
    assert intro_lines([compare_results(cold, warm)]) == (
        'old side: the nodes may have been cold, so "better" needs 10×',
    )
    assert comparison_line(compared_with(warm, cold), short=True).endswith('been cold, so "worse" needs 10×')
