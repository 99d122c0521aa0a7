"""Every way to compare chooses the same baseline, and not one that failed by its requests or a check."""

import json
import os
from dataclasses import replace

import pytest

from confman_tui.cli import main
from confman_tui.core.errors import Reason
from confman_tui.presentation.tables.comparison_notes import leading_notes
from confman_tui.presentation.tables.result_notes import comparison_line
from confman_tui.results.comparison.failed_baselines import why_failed
from confman_tui.results.manifest import ClusterInfo, CommandInfo, ManifestMetrics
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.reading import load_comparison_with_previous
from confman_tui.tui.saved_runs.row_marks import find_marks
from tests.support.compared_runs import keep, manifest, result_of_seed, with_note
from tests.support.result_samples import START


def ended(exit_code, *reasons, state="failed", **counts):
    return ManifestMetrics(state=state, exit_code=exit_code, verdict=reasons[0], reasons=reasons, **counts)


PASSED = ManifestMetrics(state="passed", exit_code=0, verdict="ok")
FAILED = ended(1, Reason.TOO_MANY_FAILURES)
MISSED = ended(9, Reason.THRESHOLD_FAILED)
TOO_MANY = "too many requests failed"


@pytest.mark.parametrize(
    ("metrics", "why"),
    [
        (PASSED, ""),
        (ManifestMetrics(), ""),
        (MISSED, ""),
        (ended(4, Reason.DOWNTIME_OVER_LIMIT), ""),
        (ended(6, Reason.GENERATOR_BOUND), ""),
        (ended(13, Reason.KEYS_LEFT_BEHIND), ""),
        (ended(0, Reason.REQUESTS_FAILED, state="marked"), ""),
        (ended(11, Reason.WRITES_NOT_CHECKED, state="not judged"), ""),
        (ended(9, Reason.THRESHOLD_FAILED, Reason.REQUESTS_FAILED, requests=1000, failed=20), ""),
        (ended(9, Reason.THRESHOLD_FAILED, Reason.REQUESTS_FAILED, requests=1000, failed=900), TOO_MANY),
        (FAILED, TOO_MANY),
        (ended(9, Reason.THRESHOLD_FAILED, Reason.TOO_MANY_FAILURES), TOO_MANY),
        (ended(11, Reason.WRITES_NOT_CHECKED, Reason.NO_SUCCESS, state="not judged"), "no request succeeded"),
        (ended(4, Reason.NODE_CRASHED), "node crashed"),
        (ended(10, Reason.NOT_LINEARIZABLE, Reason.THRESHOLD_FAILED), "not linearizable"),
    ],
)
def test_which_runs_are_no_baseline(metrics, why):
    assert why_failed([manifest("good", metrics=PASSED), manifest("run", metrics=metrics)]) == why


def test_a_check_after_the_last_run_counts():
    late = CommandInfo(state="failed", exit_code=5, verdict=Reason.TWO_LEADERS, reasons=(Reason.TWO_LEADERS,))
    assert why_failed([manifest("run", metrics=PASSED, command=late)]) == "two leaders"


def keep_run(folder, name, minute, metrics=PASSED, slower=1.0, **changes):
    measured = result_of_seed(minute, slower=slower)
    measured = replace(measured, run_id=name, outcome=replace(measured.outcome, ended=START + 60 * minute + 15))
    keep(folder, name, measured, started=START + 60 * minute, metrics=metrics, **changes)
    return measured


def keep_suites(folder, *endings):
    """Keep a suite for each ending, which is that of its second scenario. Return the last suite's first result."""
    for number, metrics in enumerate(endings):
        of_suite = {"suite": f"suite-{number}", "suite_entries_before": 100}
        first = keep_run(folder, f"first-{number}", 2 * number, **of_suite)
        other = {"scenario": "write-1u", "of_scenario": "write-1u"}
        keep_run(folder, f"second-{number}", 2 * number + 1, metrics, **other, **of_suite)
    return first


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("endings", "baseline", "note"),
    [
        ((PASSED, FAILED, PASSED), 0, f"skipped suite-1, which failed: {TOO_MANY}"),
        ((MISSED, FAILED, FAILED, FAILED), 0, f"skipped suite-2 and 1 more, which failed: {TOO_MANY}"),
        ((PASSED, MISSED, PASSED), 1, ""),
        pytest.param((FAILED, FAILED, PASSED), 1, "", id="there is no other"),
    ],
)
def test_every_comparison_of_suites_has_the_same_baseline(tmp_path, capsys, endings, baseline, note):
    last = keep_suites(tmp_path, *endings)

    def printed(*flags):
        assert main(["compare", "--output-dir", str(tmp_path), *flags]) == 0
        return capsys.readouterr().out

    compared = json.loads(printed("--json"))["comparisons"]
    assert [one["old"]["ids"] for one in compared] == [[f"first-{baseline}"], [f"second-{baseline}"]]
    assert [text for text in compared[0]["notes"] if "skipped" in text] == [note] * bool(note)
    for text in (printed(), printed("--markdown").partition("<details>")[0]):
        assert (text.count("skipped"), note in text) == (bool(note), True)

    by_key = load_comparison_with_previous(RunStore(tmp_path), last.run_id, with_its_suite=True)
    assert by_key.comparisons[0].old.ids == (f"first-{baseline}",)
    after_run = with_note(tmp_path, last).comparison
    assert after_run.kept_at == pytest.approx(START + 120 * baseline + 15)
    assert after_run.skipped_failed == bool(note)


@pytest.mark.parametrize(("metrics", "baseline", "minute"), [(FAILED, ("good",), 0), (MISSED, ("a", "b"), 2)])
def test_a_lone_run_passes_over_repeats_of_which_one_failed(tmp_path, metrics, baseline, minute):
    keep_run(tmp_path, "good", 0)
    keep_run(tmp_path, "a", 1, metrics, group="a")
    keep_run(tmp_path, "b", 2, group="a", repeat=2)
    after_run = with_note(tmp_path, keep_run(tmp_path, "new", 3))
    is_skipped = metrics is FAILED
    assert after_run.comparison.kept_at == pytest.approx(START + 60 * minute + 15)
    assert ("skipped a later run, which failed" in comparison_line(after_run)) == is_skipped

    compared = load_comparison_with_previous(RunStore(tmp_path), "new", with_its_suite=True).comparison
    assert compared.old.ids == baseline
    assert leading_notes([compared]) == [f"skipped a, which failed: {TOO_MANY}"] * is_skipped


@pytest.mark.parametrize(("metrics", "marked"), [(PASSED, ["new"]), (FAILED, [])])
def test_no_row_is_marked_better_than_its_only_baseline_if_that_failed(tmp_path, metrics, marked):
    keep_run(tmp_path, "old", 0, metrics, slower=5)
    keep_run(tmp_path, "new", 1)
    assert list(find_marks(RunStore(tmp_path), ["new"], lambda: True)) == marked


def compared_ids(folder, capsys):
    assert main(["compare", "--output-dir", str(folder), "--json"]) == 0
    return [(one["old"]["ids"], one["new"]["ids"]) for one in json.loads(capsys.readouterr().out)["comparisons"]]


def test_a_bare_compare_is_about_the_newest_run_and_not_about_older_suites(tmp_path, capsys):
    keep_suites(tmp_path, PASSED, PASSED)
    newest = keep_run(tmp_path, "newest", 9, slower=10)
    keep_run(tmp_path, "a-watch", 10, kind=RunKind.WATCH)
    assert compared_ids(tmp_path, capsys) == [(["first-1"], ["newest"])]
    assert main(["compare", "--output-dir", str(tmp_path), "--fail-on", "worse"]) == 8
    assert with_note(tmp_path, newest).comparison.kept_at == pytest.approx(START + 135)


def test_a_bare_compare_refuses_if_the_newest_has_no_baseline(tmp_path, capsys):
    keep_suites(tmp_path, PASSED, PASSED)
    keep_run(tmp_path, "newest", 9, users=50)
    assert main(["compare", "--output-dir", str(tmp_path)]) == 2
    assert (
        "the newest is newest. No earlier run is comparable. The previous one differs in users"
        in capsys.readouterr().err
    )


def test_a_lone_run_passes_over_another_load_another_cluster_and_a_stopped_run(tmp_path, capsys):
    keep_run(tmp_path, "alike", 0)
    keep_run(tmp_path, "stopped", 1, stopped_early=True)
    keep_run(tmp_path, "elsewhere", 2, cluster=ClusterInfo(nodes=("http://10.0.0.1:6100",)))
    for minute in range(3, 30):
        keep_run(tmp_path, f"larger-{minute}", minute, payload_bytes=9)
    newest = keep_run(tmp_path, "newest", 30)
    assert compared_ids(tmp_path, capsys) == [(["alike"], ["newest"])]
    by_key = load_comparison_with_previous(RunStore(tmp_path), "newest", with_its_suite=True).comparison
    assert (by_key.old.ids, by_key.notes[0]) == (("alike",), "skipped larger-29 and 27 more, as not comparable")
    assert with_note(tmp_path, newest).comparison.kept_at == pytest.approx(START + 15)


def test_a_run_of_a_suite_has_the_suites_baseline_also_by_itself(tmp_path):
    keep_suites(tmp_path, PASSED)
    keep_run(tmp_path, "lone", 5)
    keep_run(tmp_path, "new", 6, suite="new-suite", suite_entries_before=100)
    compared = load_comparison_with_previous(RunStore(tmp_path), "new", with_its_suite=False)
    assert (compared.comparison.old.ids, [run.id for run in compared.chosen]) == (("first-0",), ["first-0", "new"])


def test_a_bare_compare_says_that_it_passes_over_a_suite_in_progress(tmp_path, capsys):
    keep_suites(tmp_path, PASSED, PASSED)
    keep_run(tmp_path, "ended", 8, suite="newest")
    keep_run(tmp_path, "running", 9, suite="newest", complete=False, writer_pid=os.getpid())
    assert main(["compare", "--output-dir", str(tmp_path)]) == 0
    assert capsys.readouterr().err == "confman-tui: newest is in progress, and is passed over\n"
