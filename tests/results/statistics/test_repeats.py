"""Repeated runs, the kept run they are compared with, and the first seconds, in words, in JSON and back."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.core.errors import EXIT_NO_SUCCESS, UsageError
from confman_tui.history.write_verdict import Breach, BrokenKey, UnreadNode, Verification
from confman_tui.presentation.tables.result_notes import comparison_line, first_seconds_line
from confman_tui.results.disruptions import Outage, RunFault
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.model import RateChange, ThresholdState
from confman_tui.results.statistics.repeats import median_of, spread_by_metric, values_of
from confman_tui.results.statistics.trend import first_seconds_differ
from confman_tui.results.thresholds.evaluation import check_value
from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.verdict import verdict_of
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.manifest_file import write_manifest
from confman_tui.storage.runs.result_files import read_summary
from tests.support import compared_runs, result_samples
from tests.support.pages import in_pipe, unwrapped
from tests.support.result_samples import as_repeats


def test_repeats_hold_each_run_and_their_spread():
    result = result_samples.repeated([100, 104, 96, 102, 98])
    assert [run.number for run in result.repeats] == [1, 2, 3, 4, 5]
    assert result.outcome.rps == 98, "the last run's, as its files are"
    rps = spread_by_metric(result)["rps"]
    assert (rps.runs, rps.median, rps.min, rps.max, rps.mean) == (5, 100, 96, 104, 100)
    assert median_of(result, "rps") == 100
    document = scenario_document(result)
    assert [run["rps"] for run in document["repeats"]] == [100, 104, 96, 102, 98]
    assert set(document["repeated"]) == {"rps", "p50_us", "p95_us", "p99_us", "max_us"}
    assert {"median", "min", "max", "mean", "stdev", "mad", "ci95_low", "ci95_high", "runs"} == set(
        document["repeated"]["rps"]
    )
    assert document["repeated"]["rps"]["ci95_low"] == pytest.approx(96.074, abs=0.001)
    json.dumps(document, allow_nan=False)


@pytest.mark.parametrize(
    ("text", "values", "state", "worst"),
    [
        ("write.p(99)<50ms", (20_000, 45_000, 30_000), ThresholdState.PASSED, 45_000),
        ("write.p(99)<50ms", (20_000, 90_000, 30_000), ThresholdState.FAILED, 90_000),
        ("write.rps>80", (90.0, 85.0, 95.0), ThresholdState.PASSED, 85.0),
        ("write.rps>80", (70.0, 60.0, 95.0), ThresholdState.FAILED, 60.0),
    ],
)
def test_a_threshold_has_the_worst_value_of_all_runs(text, values, state, worst):
    threshold = parse(text)
    runs = [replace(result_samples.run(100), thresholds=(check_value(threshold, value),)) for value in values]
    [found] = as_repeats(*runs).thresholds
    assert (found.state, found.value) == (state, worst)
    assert [run.thresholds[0].state for run in runs][-1] is ThresholdState.PASSED, "the last run's own stays"


def test_a_run_without_success_fails_all_of_them():
    nothing = replace(result_samples.run(100), outcome=result_samples.outcome(requests=5, failures=5))
    assert verdict_of(as_repeats(nothing, result_samples.run(100))).exit_code == EXIT_NO_SUCCESS


def test_a_single_run_has_no_repeats():
    document = scenario_document(result_samples.run(100))
    assert (document["repeats"], document["repeated"], document["comparison"]) == ([], {}, None)


def test_a_write_lost_in_any_run_is_never_forgotten():
    lost = Verification(acknowledged=10, checked=10, lost=1, broken=(BrokenKey("bench-small-000/a", Breach.LOST),))
    first = replace(result_samples.result(), verification=lost)
    whole = as_repeats(first, result_samples.result())
    assert whole.verification is not None
    assert (whole.verification.lost, whole.verification.acknowledged) == (1, 1330)
    assert whole.verification.lost_keys == lost.lost_keys
    assert len(whole.elections) == 2
    behind = (UnreadNode(result_samples.NODES[2], "not ready for 30 s"),)
    again = as_repeats(whole, replace(result_samples.result(), verification=replace(lost, without=behind)))
    assert again.verification is not None
    assert again.verification.without == behind
    unverified = as_repeats(replace(first, verification=None), replace(first, verification=None))
    assert unverified.verification is None


def test_a_stale_read_of_any_run_is_never_forgotten():
    stale = ReadsVerdict(
        reads=50, registers=3, linearizable=False, stale=2, stale_by_node={result_samples.NODES[0]: 2}, oldest_s=0.45,
        oldest_uncertainty_s=0.01, enough=True,
    )  # fmt: skip
    fresh = ReadsVerdict(reads=60, registers=3, linearizable=True, enough=True)
    first = replace(result_samples.result(), reads_verdict=stale)
    whole = as_repeats(first, replace(result_samples.result(), reads_verdict=fresh)).reads_verdict
    assert whole == replace(stale, reads=110, registers=6)
    assert as_repeats(first, result_samples.result()).reads_verdict == stale


def test_a_run_that_was_stopped_counts_for_no_spread():
    whole = as_repeats(result_samples.repeated([100, 104]), result_samples.run(30, stopped_early=True))
    assert values_of(whole, "rps") == [100, 104]
    assert len(whole.repeats) == 3
    only = as_repeats(result_samples.run(30, stopped_early=True), result_samples.run(20, stopped_early=True))
    assert values_of(only, "rps") == [30, 20]


def test_runs_without_success_have_a_spread_of_what_there_is():
    nothing = result_samples.run(0, p99_us=None)
    assert list(spread_by_metric(as_repeats(nothing, nothing))) == ["rps"]
    assert "p99" not in in_pipe(as_repeats(nothing, nothing)).split("elections")[0].split("\n\n")[-1]


def saved(result, folder):
    result = with_folder(result, folder, "old", started=result_samples.START - 60)
    return save_result(result, result_samples.settings_for(folder / "runs/old"), result_samples.CLUSTER)


def with_folder(result, folder, id, **manifest):
    (folder / "runs" / id).mkdir(parents=True, exist_ok=True)
    write_manifest(folder / "runs" / id, compared_runs.manifest(id, **{"reads": "all", **manifest}))
    return replace(result, run_id=id)


def against_previous(result, folder, **manifest):
    return compared_runs.with_note(folder, with_folder(result, folder, "new", **manifest))


def test_saved_results_are_read_back(tmp_path):
    kept = saved(result_samples.repeated([100, 104, 96]), tmp_path)
    later = against_previous(result_samples.run(103, opening=result_samples.opening(left_out=True)), tmp_path)
    assert later.comparison is not None
    back = read_summary(Path(saved(later, tmp_path).files[-1]))[0]
    assert back.comparison is not None
    assert back.comparison.changes[0].change == pytest.approx(0.03)
    assert back.outcome.opening == later.outcome.opening
    assert [run.rps for run in read_summary(Path(saved(kept, tmp_path).files[-1]))[0].repeats] == [100, 104, 96]


@pytest.mark.parametrize(
    ("before", "after", "words"),
    [
        ([100, 104, 96], [103, 101, 105], "req/s 3.0 % more, within the noise (up to 150 %)"),
        ([100, 101, 99], [120, 121, 119], "req/s 20.0 % more, within the noise (up to 50 %)"),
        ([100, 101, 99], [200, 201, 199], "; better: throughput is 2× as high"),
        ([100, 104, 96], [97], "req/s 3.0 % less, within the noise (up to 60 %)"),
        ([100], [103], "one run each can't distinguish such a difference from noise; --repeat measures the noise"),
    ],
)
def test_a_difference_smaller_than_the_noise_is_called_noise(tmp_path, before, after, words):
    saved(result_samples.repeated(before), tmp_path)
    later = against_previous(result_samples.repeated(after), tmp_path)
    assert words in comparison_line(later)
    # lines of the table are wrapped
    assert words in unwrapped(in_pipe(later))


@pytest.mark.parametrize(
    "changes",
    [
        *({"users": 11}, {"payload_bytes": 10}, {"warmup_s": 5.0}, {"tier": "large"}, {"of_scenario": "read-1u"}),
        *({"reads": "entry"}, {"request_timeout_s": 30.0}, {"keepalive_s": 5.0, "routing": "sticky"}),
        {"cluster": ClusterInfo(nodes=("http://10.0.0.1:6100",))},
        {"cluster": ClusterInfo(nodes=result_samples.NODES, demo=True, fsync=True)},
    ],
    ids=str,
)
def test_runs_under_other_settings_are_not_compared(tmp_path, changes):
    saved(result_samples.run(100), tmp_path)
    assert against_previous(result_samples.run(101), tmp_path, **changes).comparison is None


KILL_BY_KEY = RunFault(FaultKind.KILL, result_samples.NODES[0], 3.0, "you")


@pytest.mark.parametrize("disturbed_first", [False, True])
@pytest.mark.parametrize(
    "changes",
    [
        {"faults": (KILL_BY_KEY,)},
        {"faults": (replace(KILL_BY_KEY, kind=FaultKind.SLOW),)},
        {"faults": (replace(KILL_BY_KEY, kind=FaultKind.RESTART),)},
        {"faults": (replace(KILL_BY_KEY, step="kill leader @3s", not_done="there was no leader"),)},
        {"elections": (result_samples.election(fault=None),)},
        {"rate_changes": (RateChange(2.0, 50.0),)},
    ],
    ids=["kill", "slow", "restart", "missed fault", "election", "rate"],
)
def test_a_disturbed_run_and_a_quiet_one_are_not_compared(tmp_path, changes, disturbed_first):
    runs = [result_samples.run(100), replace(result_samples.run(30), **changes)]
    first, second = reversed(runs) if disturbed_first else runs
    saved(first, tmp_path)
    assert against_previous(second, tmp_path).comparison is None


def test_downtime_alone_takes_no_baseline_away(tmp_path):
    saved(replace(result_samples.run(30), outages=(Outage(result_samples.START, 0.3, 0.05),)), tmp_path)
    comparison = against_previous(result_samples.run(100), tmp_path).comparison
    assert comparison.answer == "better: throughput is 3.3× as high"
    assert [change.measure for change in comparison.changes if change.beyond_drift] == ["rps"]


def test_a_much_longer_run_is_not_compared(tmp_path):
    saved(result_samples.run(100), tmp_path)
    assert against_previous(replace(result_samples.run(101), duration_s=30.0), tmp_path).comparison is None


def test_no_run_a_broken_one_or_a_stopped_one_is_nothing_to_compare_with(tmp_path):
    assert against_previous(result_samples.run(101), tmp_path).comparison is None
    Path(saved(result_samples.run(100), tmp_path).files[-1]).write_text("{broken")
    assert against_previous(result_samples.run(101), tmp_path).comparison is None
    saved(result_samples.run(100, stopped_early=True), tmp_path)
    assert against_previous(result_samples.run(101), tmp_path).comparison is None
    saved(result_samples.run(100), tmp_path)
    assert against_previous(result_samples.run(101, stopped_early=True), tmp_path).comparison is None
    assert against_previous(result_samples.run(101), tmp_path).comparison is not None


@pytest.mark.parametrize("name", ["repeats", "repeated", "comparison", "opening", "warmup_s"])
def test_a_summary_of_an_earlier_version_is_read(tmp_path, name):
    path = Path(saved(result_samples.run(100), tmp_path).files[-1])
    document = json.loads(path.read_text())
    del document[name]
    path.write_text(json.dumps(document))
    assert read_summary(path)[0].outcome.rps == 100


@pytest.mark.parametrize(
    ("name", "value"),
    [("repeats", [{"number": 1}]), ("repeats", 3), ("comparison", {"kept_at": 3}), ("opening", []), ("warmup_s", "x")],
)
def test_a_summary_with_other_things_there_is_refused(tmp_path, name, value):
    path = Path(saved(result_samples.run(100), tmp_path).files[-1])
    document = json.loads(path.read_text())
    document[name] = value
    path.write_text(json.dumps(document))
    with pytest.raises(UsageError, match="left out"):
        read_summary(path)


def test_the_table_of_repeated_runs():
    lines = in_pipe(*[result_samples.repeated([100, 104, 96, 102, 98])]).splitlines()
    assert any(line.startswith("peak read throughput: 100.0 req/s") for line in lines)
    assert lines[lines.index("Spread") + 1 :][:3] == [
        "read-10u, 5 runs  median   min    max   mad   mean  95 % confidence      ±",
        "  req/s            100.0  96.0  104.0   2.0  100.0     96.1 … 103.9  3.9 %",
        "  p50 ms            3.00  3.00   3.00  0.00   3.00      3.00 … 3.00  0.0 %",
    ]
    assert max(map(len, lines)) <= 100


def test_the_first_seconds_are_shown_where_they_matter():
    first = result_samples.run(88, opening=result_samples.opening())
    assert first_seconds_differ(first)
    assert first_seconds_line(first) == (
        "read-10u: first 2.0 s: 50.0 req/s, p50 22.0, p99 191 ms; then 88.0 req/s, p50 8.00, p99 27.0 ms; "
        "--warmup 2 leaves them out"
    )
    steady = result_samples.opening(ok=176, p50_us=8_100, p99_us=28_000)
    assert not first_seconds_differ(result_samples.run(88, opening=steady))
    assert first_seconds_line(result_samples.run(88, opening=steady)) == ""
    warm = result_samples.run(88, opening=replace(steady, left_out=True, seconds=5.0, ok=440))
    assert first_seconds_line(warm).startswith("read-10u: warm-up of 5.0 s left out: 88.0 req/s, p50 8.10")
    assert first_seconds_line(result_samples.run(88)) == ""


def test_the_first_seconds_in_json():
    document = scenario_document(result_samples.run(88, opening=result_samples.opening()))["opening"]
    assert (document["requests"], document["failures"], document["rps"], document["matters"]) == (103, 3, 50.0, True)
    assert scenario_document(result_samples.run(88))["opening"] is None
