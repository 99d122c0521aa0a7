"""A baseline that is chosen for the user is not one that failed by its requests or a check."""

import json
from dataclasses import replace

import pytest

from confman_tui.cli import main
from confman_tui.core.errors import Reason
from confman_tui.presentation.tables.comparison_notes import leading_notes
from confman_tui.presentation.tables.result_notes import comparison_line
from confman_tui.results.comparison.failed_baselines import why_failed
from confman_tui.results.manifest import CommandInfo, ManifestMetrics
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.previous_run import PreviousRun
from confman_tui.storage.previous_suite import PreviousSuite
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.reading import load_comparison_with_previous
from confman_tui.tui.saved_runs.row_marks import find_marks
from tests.support.compared_runs import keep, manifest, result_of_seed
from tests.support.result_samples import CLUSTER, START, settings_for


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
    after_run = PreviousSuite(tmp_path, ["write-10u"]).with_comparison(last).comparison
    assert after_run.kept_at == pytest.approx(START + 120 * baseline + 15)
    assert after_run.skipped_failed == bool(note)


@pytest.mark.parametrize(("metrics", "baseline", "minute"), [(FAILED, ("good",), 0), (MISSED, ("a", "b"), 2)])
def test_a_lone_run_passes_over_repeats_of_which_one_failed(tmp_path, metrics, baseline, minute):
    keep_run(tmp_path, "good", 0)
    keep_run(tmp_path, "a", 1, metrics, group="a")
    save_result(keep_run(tmp_path, "b", 2, group="a", repeat=2), settings_for(tmp_path), CLUSTER)
    previous = PreviousRun(settings_for(tmp_path), "write-10u")
    after_run = previous.with_comparison(keep_run(tmp_path, "new", 3))
    is_skipped = metrics is FAILED
    assert after_run.comparison.kept_at == pytest.approx(START + 60 * minute + 15)
    assert ("skipped a later run, which failed" in comparison_line(after_run)) == is_skipped

    compared = load_comparison_with_previous(RunStore(tmp_path), "new", with_its_suite=True).comparison
    assert compared.old.ids == baseline
    assert leading_notes([compared]) == [f"skipped a, which failed: {TOO_MANY}"] * is_skipped


def test_a_failed_run_does_not_come_back_through_its_label(tmp_path):
    keep_run(tmp_path, "bad", 0, FAILED, label="before")
    keep_run(tmp_path, "good", 1, label="before")
    keep_run(tmp_path, "new", 2)
    compared = load_comparison_with_previous(RunStore(tmp_path), "new", with_its_suite=False).comparison
    assert (compared.old.ids, compared.notes[0]) == (("good",), f"skipped bad, which failed: {TOO_MANY}")


@pytest.mark.parametrize(("metrics", "marked"), [(PASSED, ["new"]), (FAILED, [])])
def test_no_row_is_marked_better_than_its_only_baseline_if_that_failed(tmp_path, metrics, marked):
    keep_run(tmp_path, "old", 0, metrics, slower=5)
    keep_run(tmp_path, "new", 1)
    assert list(find_marks(RunStore(tmp_path), ["new"], lambda: True)) == marked
