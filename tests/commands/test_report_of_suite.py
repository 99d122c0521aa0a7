"""The report on a suite, however it is asked for, and the titles of other reports on several runs."""

import html
import os
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from confman_tui.commands.report import run_report
from confman_tui.commands.report_files import STEP_SUMMARY_VARIABLE, write_command_reports
from confman_tui.presentation.building.saved import command_of
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.model import ThresholdOutcome, ThresholdState, Unit
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.storage.runs.run_data import load_with_earlier_repeats
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.reading import save_report
from tests.support import compared_runs
from tests.support.report_runs import HOSTILE, timeline
from tests.support.result_samples import NODES, START

SUITE_ID = "today-suite-small"
SCENARIOS = ["write-1u", "write-10u"]
ETCD = ClusterInfo(nodes=tuple(NODES), system="etcd", server_version="3.4.23")
FAILED = ThresholdOutcome("write.p(99)<50ms", ThresholdState.FAILED, Unit.MICROSECONDS, 50_000, 110_400)


@pytest.fixture(autouse=True)
def no_ci(monkeypatch):
    monkeypatch.delenv(STEP_SUMMARY_VARIABLE, raising=False)


def keep_run(folder, name, number, *, thresholds=(), **changes):
    run_id = f"{number}-{name}"
    result = compared_runs.result_of_seed(number, name=name, run_id=run_id, thresholds=thresholds)
    fields = {"suite": SUITE_ID, "cluster": ETCD, "started": START + number, "writer_pid": os.getpid(), **changes}
    run = compared_runs.keep(folder, run_id, result, scenario=name, of_scenario=name, **fields)
    timeline(run.folder / f"small-{name}_timeline.csv", seconds=3)
    if not run.manifest.complete:
        run.path("summary.json").unlink()
    return run


def keep_suite(folder, **changes):
    return [keep_run(folder, name, number, **changes) for number, name in enumerate(SCENARIOS)]


def keep_repeat(folder, name, number, repeat, **changes):
    return keep_run(folder, name, number, group=name, repeat=repeat, repeats=2, **changes)


def report(folder, *words):
    parsed = parse(["report", "--output-dir", str(folder), "-o", "-", *words])
    text, _ = run_report(resolve(parsed.command, parsed.flags, {}, arguments=parsed.words).settings)
    return text


def headless_report(folder, runs, *findings):
    path = Path(folder, "all.html")
    command = command_of([load_with_earlier_repeats(run) for run in runs]).with_finding(*findings)
    write_command_reports(folder, [str(path)], START - 1, {}, command)
    return path.read_text(encoding="utf-8")


WAYS = {
    "by its ID": lambda folder, runs: report(folder, SUITE_ID),
    "by its runs": lambda folder, runs: report(folder, *(run.id for run in reversed(runs))),
    "headless": headless_report,
    "in the TUI": lambda folder, runs: save_report(RunStore(folder), runs).read_text(encoding="utf-8"),
}


def title(page):
    (text,) = re.findall(r"<title>(.*) · confman-tui report</title>", page)
    assert f"<h1>{text} · " in page
    return html.unescape(text)


def top(page):
    return page.partition("</article>")[0]


def graph_headings(page):
    return re.findall(r'<h3 class="scenario">(.*?)</h3>', top(page))


def table_rows(page):
    return re.findall(r'<th scope="row">(.*?)</th>', top(page).partition("</table>")[0])


@pytest.mark.heavy
@pytest.mark.parametrize("way", WAYS)
def test_the_system_and_the_table_come_first_then_failures_then_each_scenarios_graphs(tmp_path, way):
    page = WAYS[way](tmp_path, keep_suite(tmp_path, thresholds=(FAILED,)))
    assert title(page) == "suite on etcd 3.4.23"
    assert re.search(r'<h2>suite</h2>\s*<p class="about">[\d-]+ [\d:]+ · \w+ .*127\.0\.0\.1', top(page))
    assert table_rows(page) == graph_headings(page) == SCENARIOS
    parts = ("✗ failed", "</table>", "remarks warnings", 'class="time-group"', "<h3>Thresholds", "Caveats")
    places = [top(page).index(part) for part in parts]
    assert places == sorted(places)
    assert page.count('class="time-group"') == top(page).count('class="time-group"') == 2


def test_caveats_are_folded_and_listed_once(tmp_path):
    keep_suite(tmp_path)
    page = report(tmp_path, SUITE_ID)
    lists = re.findall(r'<details class="how">\s*<summary>Caveats \(\d+\)</summary>(.*?)</details>', page, re.DOTALL)
    assert len(lists) == page.count("Caveats") == 3
    assert "nodes and load shared one machine" in lists[0]
    for items in lists:
        caveats = re.findall("<li>(.*?)</li>", items)
        assert len(caveats) == len(set(caveats))


@pytest.mark.heavy
@pytest.mark.parametrize("way", WAYS)
def test_repeats_share_a_row_and_the_graphs_say_which_repeat_they_show(tmp_path, way):
    runs = [keep_repeat(tmp_path, SCENARIOS[number // 2], number, number % 2 + 1) for number in range(4)]
    page = WAYS[way](tmp_path, runs[1::2] if way == "headless" else runs)
    assert table_rows(page) == SCENARIOS
    assert graph_headings(page) == [f"{name}, repeat 2 of 2" for name in SCENARIOS]
    assert top(page).index('class="time-group"') < top(page).index("<h3>Spread")


def test_a_run_that_was_cut_off_is_named_and_has_its_graphs(tmp_path):
    keep_run(tmp_path, "write-1u", 0)
    keep_run(tmp_path, "write-10u", 1, complete=False, writer_pid=None)
    page = report(tmp_path, SUITE_ID)
    assert table_rows(page) == ["write-1u"]
    assert graph_headings(page) == ["write-1u", "write-10u, cut off"]
    assert "write-10u: The run was cut off" in top(page)
    assert "✓ passed" not in top(page)
    assert re.findall("<h2>(.*?)</h2>", page) == ["suite", *SCENARIOS]
    assert "Latency by percentile" not in top(page)


def test_a_repeat_that_was_cut_off_does_not_hide_the_failure_of_the_previous_one(tmp_path):
    keep_run(tmp_path, "write-1u", 0)
    keep_repeat(tmp_path, "write-10u", 1, 1, thresholds=(FAILED,))
    keep_repeat(tmp_path, "write-10u", 2, 2, complete=False, writer_pid=None)
    page = report(tmp_path, SUITE_ID)
    assert table_rows(page) == SCENARIOS
    assert graph_headings(page)[1:] == ["write-10u, repeat 1 of 2", "write-10u, repeat 2 of 2, cut off"]
    assert "write-10u: threshold write.p(99)&lt;50ms failed" in top(page)


def test_a_run_without_samples_keeps_its_heading(tmp_path):
    first, _ = keep_suite(tmp_path)
    first.path("timeline.csv").unlink()
    page = report(tmp_path, SUITE_ID)
    assert graph_headings(page) == SCENARIOS
    assert "No graphs: this run has no saved samples." in top(page)


def test_a_failure_of_the_command_is_the_verdict_of_the_suite(tmp_path):
    page = headless_report(tmp_path, keep_suite(tmp_path), unsaved_file_finding("the disk is full"))
    assert "<h2>suite</h2>" in top(page)
    assert "✗ failed" in top(page)
    assert "the disk is full" in top(page)


def test_labels_and_versions_stay_text(tmp_path):
    keep_suite(tmp_path, label=HOSTILE, cluster=ClusterInfo(system="etcd", server_version="</title><img src=x>"))
    page = report(tmp_path, SUITE_ID)
    assert title(page) == f"suite ({HOSTILE}) on etcd </title><img src=x>"
    assert "<img" not in page


def test_markdown_begins_with_the_suite_and_junit_has_only_its_runs(tmp_path):
    runs = keep_suite(tmp_path)
    above_tiles, _, _ = report(tmp_path, SUITE_ID, "--format", "markdown").partition("|")
    assert re.search(rf"\nsuite · [\d-]+ [\d:]+ · \w+ .*127\.0\.0\.1.* · {SUITE_ID}", above_tiles)
    suites = ElementTree.fromstring(report(tmp_path, SUITE_ID, "--format", "junit"))
    assert [suite.get("name") for suite in suites] == [run.id for run in runs]


def test_runs_that_are_no_suite_are_counted_in_the_title(tmp_path):
    assert title(headless_report(tmp_path, keep_suite(tmp_path, suite=""))) == "2 runs on etcd 3.4.23"


@pytest.mark.heavy
@pytest.mark.parametrize("words", [["before..after"], ["0-write", "1-write"]])
def test_a_comparison_names_the_systems_of_both_sides(tmp_path, words):
    newer = ClusterInfo(nodes=tuple(NODES), system="etcd", server_version="3.5.16")
    keep_run(tmp_path, "write-10u", 0, suite="", label="before")
    keep_run(tmp_path, "write-10u", 1, suite="", label="after", cluster=newer)
    assert title(report(tmp_path, *words)) == "before → after on etcd 3.4.23 and etcd 3.5.16"
    assert "before → after · etcd 3.4.23 and etcd 3.5.16" in report(tmp_path, *words, "--format", "markdown")
