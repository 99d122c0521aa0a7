"""Which side of a comparison ran on cold nodes: Confman's by the load that they had served, others by their age."""

import pytest
from msgspec import structs

from confman_tui.presentation.tables.comparison_notes import leading_notes
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.comparison.new_nodes import cold_sides
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.runs.paired_runs import compare_all
from tests.support.compared_runs import keep, manifest, result_of_seed
from tests.support.result_samples import NODES, START


def side_on_new_nodes(*sides):
    return next(iter(cold_sides(*sides)), None)


def run_on_nodes(started_s, nodes_started_s, system="Confman", nodes=NODES, **changes):
    nodes_started = None if nodes_started_s is None else START + nodes_started_s
    cluster = ClusterInfo(nodes=nodes, system=system, nodes_started=nodes_started)
    return manifest(f"run-{started_s}", started=START + started_s, cluster=cluster, **changes)


def after_load(served_s, nodes_started_s):
    """Return a run on Confman nodes that stood idle for long, and the saved run that has loaded them."""
    load = run_on_nodes(nodes_started_s + 500, nodes_started_s, duration_s=served_s)
    return run_on_nodes(nodes_started_s + 900, nodes_started_s), load


@pytest.mark.parametrize(
    ("old_s", "new_s", "side"),
    [(0, 0, None), (0, 2, "old"), (29, 60, "old"), (30, 60, None), (59, 300, "old"), (60, 300, None), (90, 0, "new")],
)
def test_confman_is_cold_under_a_minute_of_load_and_half_of_the_other_sides(old_s, new_s, side):
    old, old_load = after_load(old_s, 0)
    new, new_load = after_load(new_s, 1000)
    assert side_on_new_nodes([old], [new], [old_load, new_load]) == side


@pytest.mark.parametrize(
    ("earlier", "served_s"),
    [
        pytest.param(run_on_nodes(10, 0, warmup_s=5.0), 20, id="with its warm-up"),
        pytest.param(run_on_nodes(10, 0.9), 15, id="another session's start time"),
        pytest.param(run_on_nodes(10, 0.9, nodes=("http://other:1",)), 0, id="another cluster"),
        pytest.param(run_on_nodes(10, None), 15, id="a session that did not find the start"),
        pytest.param(run_on_nodes(-500, None), 0, id="such a session before the start"),
        pytest.param(run_on_nodes(-500, -600), 0, id="before a restart"),
        pytest.param(run_on_nodes(200, 0), 0, id="a later run"),
        pytest.param(run_on_nodes(10, 0, kind=RunKind.SERIES), 0, id="a series, whose steps count"),
        pytest.param(run_on_nodes(10, 0, kind=RunKind.WATCH), 0, id="a watch"),
        pytest.param(run_on_nodes(10, 0, complete=False), 0, id="aborted"),
        pytest.param(run_on_nodes(10, 0, warmup_s=60.0, ended=START + 13), 3, id="stopped in its warm-up"),
    ],
)
def test_which_saved_runs_have_loaded_the_nodes(earlier, served_s):
    copy = structs.replace(earlier, id="a copy of that run")
    (text,) = cold_sides([run_on_nodes(100, 0)], [run_on_nodes(900, None)], [earlier, copy]).values()
    assert f"the old side's nodes may have been cold: saved runs show {served_s} s of load" in text


@pytest.mark.parametrize(
    ("earlier_s", "second_on", "side"), [(0, NODES, "old"), (60, NODES, None), (0, ("http://other:1",), None)]
)
def test_without_any_start_time_the_runs_on_the_same_endpoints_count(earlier_s, second_on, side):
    earlier = run_on_nodes(0, None, duration_s=earlier_s)
    second = run_on_nodes(200, None, nodes=second_on)
    assert side_on_new_nodes([run_on_nodes(100, None)], [second], [earlier]) == side


def test_sides_that_take_turns_on_the_same_nodes_are_alike():
    runs = [run_on_nodes(20 * turn, -5) for turn in range(8)]
    assert side_on_new_nodes(runs[::2], runs[1::2]) is None


@pytest.mark.parametrize(
    ("old", "new", "side"),
    [
        pytest.param((0, -500), (300, 290), "new", id="restarted in between"),
        pytest.param((0, -10), (300, -10), "old", id="the first suite after a start"),
        pytest.param((0, -10), (30, -10), None, id="both within the first minute of the same nodes"),
        pytest.param((0, None), (300, 290), "new", id="one age is unknown"),
        pytest.param((0, -10), (300, 290), None, id="both are new"),
        pytest.param((0, -500), (300, 200), None, id="neither is new"),
        pytest.param((0, None), (300, None), None, id="no age is known"),
    ],
)
def test_other_systems_are_cold_by_their_age(old, new, side):
    sides = [run_on_nodes(*old, "etcd")], [run_on_nodes(*new, "etcd")]
    assert side_on_new_nodes(*sides) == side
    text = "; ".join(cold_sides(*sides).values())
    assert (f"the {side} side began on new nodes, 10 s after their start" in text) == (side is not None)


@pytest.mark.parametrize(("new_age_s", "side"), [(20, None), (90, "old")])
@pytest.mark.parametrize("into_suite_s", [0, 45, 80])
def test_all_runs_of_two_suites_agree_on_the_age(into_suite_s, new_age_s, side):
    old = run_on_nodes(into_suite_s, -8, "etcd", suite_started=START)
    new = run_on_nodes(300 + into_suite_s, 300 - new_age_s, "etcd", suite_started=START + 300)
    assert side_on_new_nodes([old], [new]) == side


@pytest.mark.parametrize("system", ["Confman", "etcd"])
def test_a_minute_of_warm_up_makes_nodes_warm(system):
    old = run_on_nodes(0, -500, system, warmup_s=300.0)
    assert side_on_new_nodes([old], [run_on_nodes(400, 390, system, warmup_s=60.0)]) is None


@pytest.mark.parametrize(("earlier_s", "verdict"), [(0.0, "too few runs to say"), (60.0, "better")])
def test_runs_that_are_not_compared_warm_the_nodes_too(tmp_path, earlier_s, verdict):
    cluster = ClusterInfo(nodes=NODES, nodes_started=START - 900)
    keep(tmp_path, "earlier", scenario="read-1u", started=START - 100, duration_s=earlier_s, cluster=cluster)
    old = keep(tmp_path, "first", result_of_seed(1, slower=4), started=START, cluster=cluster)
    new = keep(tmp_path, "second", result_of_seed(2), started=START + 20, cluster=cluster)
    comparisons, _ = compare_all([old], [new])
    document = comparisons_document(comparisons)
    assert document["verdict"] == verdict
    is_cold = verdict != "better"
    assert leading_notes(comparisons) == ['old side: the nodes may have been cold, so "better" needs 10×'] * is_cold
    assert ("may have been cold" in document["comparisons"][0]["notes"][0]) == is_cold


@pytest.mark.parametrize(
    ("old", "new", "sides"),
    [
        pytest.param([3000], [1], ["new"], id="warmed elsewhere, then restarted"),
        pytest.param([999], [1000], ["old"], id="at the limit"),
        pytest.param([1], [999], [], id="both are cold"),
        pytest.param([1000], [90_000], [], id="both are warm"),
        pytest.param([None], [1], [], id="an earlier release, or no such metric"),
        pytest.param([3000], [None], [], id="the other way round"),
        pytest.param([None, 3000], [1, 1], ["new"], id="only some runs have a count"),
        pytest.param([1, 4000, 8000], [2000, 6000, 10_000], [], id="in turns on the same nodes"),
    ],
)
def test_a_side_is_cold_if_only_its_nodes_had_committed_under_a_thousand_entries(old, new, sides):
    old_runs = [run_on_nodes(100, 0, commits_before=count) for count in old]
    new_runs = [run_on_nodes(300, 200, commits_before=count) for count in new]
    assert list(cold_sides(old_runs, new_runs)) == sides


@pytest.mark.parametrize(("old_slower", "new_slower", "verdict"), [(4, 1, "better"), (1, 4, "worse")])
@pytest.mark.parametrize(
    ("earlier_s", "commits", "excused"),
    [
        pytest.param(0.0, (3000, 3000), (), id="neither is cold"),
        pytest.param(0.0, (3000, 1), ("worse",), id="by the commits"),
        pytest.param(30.0, (3000, 3000), ("better",), id="by the saved runs, which commits don't overrule"),
        pytest.param(30.0, (3000, 1), ("better", "worse"), id="each rule names another side"),
    ],
)
def test_commits_only_widen_the_band(tmp_path, earlier_s, commits, excused, old_slower, new_slower, verdict):
    first = ClusterInfo(nodes=NODES, nodes_started=START - 900)
    restarted = ClusterInfo(nodes=NODES, nodes_started=START + 100)
    keep(tmp_path, "earlier", scenario="read-1u", started=START + 110, duration_s=earlier_s, cluster=restarted)
    old_result = result_of_seed(1, slower=old_slower)
    new_result = result_of_seed(2, slower=new_slower)
    old = keep(tmp_path, "first", old_result, started=START, cluster=first, commits_before=commits[0])
    new = keep(tmp_path, "second", new_result, started=START + 200, cluster=restarted, commits_before=commits[1])
    document = comparisons_document(compare_all([old], [new])[0])
    assert document["verdict"] == ("too few runs to say" if verdict in excused else verdict)
    assert sum("may have been cold" in note for note in document["comparisons"][0]["notes"]) == len(excused)
