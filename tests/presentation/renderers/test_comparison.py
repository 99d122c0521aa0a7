"""``report A..B``: two labels on one page."""

from collections import Counter
from dataclasses import replace

import msgspec
import pytest

from confman_tui.commands.report import run_report
from confman_tui.commands.report_files import STEP_SUMMARY_VARIABLE
from confman_tui.core.errors import UsageError
from confman_tui.presentation.graphs.of_comparison import comparison_graphs
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.metrics import METRICS, compare_metrics
from confman_tui.results.comparison.model import ComparisonVerdict
from confman_tui.results.manifest import ClusterInfo, ManifestMetrics
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.storage.runs.manifest_file import write_manifest
from tests.support.compared_runs import in_turn, keep, keep_drill, result_of_seed, rounds_of
from tests.support.report_runs import figures
from tests.support.result_samples import NODES


@pytest.fixture(autouse=True)
def no_ci(monkeypatch):
    monkeypatch.delenv(STEP_SUMMARY_VARIABLE, raising=False)


def report(folder, *words):
    parsed = parse(["report", "--output-dir", str(folder), *words])
    return run_report(resolve(parsed.command, parsed.flags, {}, arguments=parsed.words).settings)[0]


def two_labels(folder, slower=1.3, after="after", ended=None, **changes):
    """Four runs a side; ``changes`` are those of the later manifests."""
    old = [
        keep(folder, f"old-{seed}", result_of_seed(seed), label="before", git_commit="a" * 40, started=in_turn(seed))
        for seed in range(4)
    ]
    new = [
        keep(
            folder,
            f"new-{seed}",
            result_of_seed(seed, slower=slower),
            label=after,
            started=in_turn(seed + 6),
            **changes,
        )
        for seed in range(4, 8)
    ]
    for run in new if ended else ():
        write_manifest(run.folder, msgspec.structs.replace(run.manifest, metrics=ended))
    return [run.id for run in (*old, *new)]


def in_order(text, *parts):
    places = [text.index(part) for part in parts]
    return places == sorted(places)


def test_the_page_has_verdict_bars_table_graphs_and_differences_in_this_order(tmp_path):
    two_labels(tmp_path, cluster=ClusterInfo(nodes=NODES, demo=True, fsync=True), git_commit="b" * 40)
    assert report(tmp_path, "before..after") == f"report: {tmp_path / 'report.html'}"
    page = (tmp_path / "report.html").read_text(encoding="utf-8")
    assert in_order(page, "✗ worse: ", 'class="bars"', "throughput req/s", "Throughput by run", "What differed")
    assert in_order(page, "commit aaaaaaa → bbbbbbb", "fsync", "What differed")
    text = report(tmp_path, "before..after", "--format", "markdown")
    assert text == report(tmp_path, "before", "after", "--format", "markdown")
    shown, _, folded = text.partition("<details><summary>Details</summary>\n\n")
    assert in_order(shown, "## **❌ worse: ", "what differed: fsync off → on", "| write-10u |")
    assert (shown.count("|---|"), shown.endswith(" |\n\n")) == (1, True)
    assert in_order(folded, "before → after", "| fsync | off | on |", "| throughput req/s |", "\n\n</details>")


def test_the_ids_of_two_labels_are_two_sides(tmp_path):
    text = report(tmp_path, *two_labels(tmp_path), "--format", "markdown")
    assert text.startswith("## **❌ worse: p50 +28.4 %**\n\n| scenario |")
    assert text.count("| throughput req/s |") == 1


def test_another_load_needs_anyway(tmp_path):
    two_labels(tmp_path, users=50)
    with pytest.raises(UsageError, match="users: 10 against 50"):
        report(tmp_path, "before..after")
    assert "NOT COMPARABLE, compared anyway: users" in report(tmp_path, "before..after", "--anyway", "-o", "-")


@pytest.mark.parametrize(
    ("state", "verdict"),
    [
        ("passed", "**✅ better: p50 -50.6 %**"),
        ("failed", "**⚠️ better: p50 -50.6 %; some runs failed**"),
    ],
)
def test_faster_runs_that_failed_are_not_shown_as_good(tmp_path, state, verdict):
    two_labels(tmp_path, slower=0.5, ended=ManifestMetrics(state=state, verdict="lost writes"))
    text = report(tmp_path, "before..after", "--format", "markdown")
    assert verdict in text
    assert ("4 of 4 new runs failed: lost writes" in text.partition("<details>")[0]) == (state == "failed")


def test_a_label_stays_text(tmp_path):
    two_labels(tmp_path, after="<i>x")
    assert "<i>" not in report(tmp_path, "before..<i>x", "-o", "-")
    assert "<i>" not in report(tmp_path, "before..<i>x", "--format", "markdown")


def test_drills_graph_downtime_and_stall_instead_of_latency(tmp_path):
    def drill(name, slower):
        return keep_drill(
            tmp_path, name, tuple(replace(one, client_stall_s=0.1) for one in rounds_of(1, slower=slower))
        )

    downtime, stall = comparison_graphs(compare_runs([drill("old", 1.0)], [drill("new", 3.5)]))
    assert (downtime.title, stall.title) == ("Write downtime by round (s)", "Client stall by round (s)")
    old, new = (max(y for _, y in filter(None, line.points)) for line in downtime.lines)
    assert new == pytest.approx(3.5 * old, rel=0.01)


@pytest.mark.parametrize("runs", [2, 4, 5])
@pytest.mark.parametrize("factor", [0.5, 0.97, 0.995, 1.0, 1.02, 1.5])
def test_an_interval_excludes_zero_exactly_if_the_verdict_shows_a_difference(runs, factor):
    def side(scale):
        return [{one.name: scale * (0.1 + run / 10_000) for one in METRICS[:6]} for run in range(runs)]

    for one in compare_metrics(METRICS[:6], side(1.0), side(factor)):
        excludes_zero = one.shift_low is not None and one.shift_high is not None and one.shift_low * one.shift_high > 0
        assert excludes_zero == (one.verdict in (ComparisonVerdict.BETTER, ComparisonVerdict.WORSE))


@pytest.mark.parametrize(("label", "names"), [("busy disk", ["machine", "disk"]), ("busy machine", ["old", "new"])])
def test_the_two_curves_have_different_short_names(tmp_path, label, names):
    measured = figures(Counter({1_000: 900, 2_000: 90, 9_000: 10}), 0, 1_000)
    old = keep(tmp_path, "old", measured, label="quiet machine")
    new = keep(tmp_path, "new", measured, label=label)
    percentiles = comparison_graphs(compare_runs([old], [new]))[-2]
    assert [line.short_name for line in percentiles.lines if line.short_name] == names
