"""Kept runs as rows: what each says, what fits, how they are sorted and found."""

from itertools import pairwise

import pytest
from msgspec.structs import replace
from rich.cells import cell_len

from confman_tui.core.errors import Bottleneck
from confman_tui.results.manifest import ClusterInfo, Manifest, ManifestMetrics
from confman_tui.results.run_kind import RunKind
from confman_tui.results.suites import Suite
from confman_tui.settings.scenarios import by_name
from confman_tui.tui.saved_runs.listing import (
    COLUMNS,
    MARKER_COLUMN_WIDTH,
    RunMarker,
    RunRow,
    SortOrder,
    columns_for,
    details_line,
    filter_rows,
)
from tests.support.screen_runs import START, manifest


def row(number=0, **changes):
    made = manifest(started=START + 60 * number, **changes)
    return RunRow(made.id, made)


GOOD = ManifestMetrics(
    requests=1500, failed=3, rps=100.0, p99_us=24_800, elections=1, longest_without_writes_s=1.62, lost=0, verdict="ok"
)
DAMAGED = RunRow("2025-11-24T16.00.00-write-1u-small", None, "/x/run.json is broken, so the run is left out")


@pytest.mark.parametrize(
    ("made", "mood", "words"),
    [
        (row(metrics=GOOD), RunMarker.PASSED, "passed"),
        (row(metrics=ManifestMetrics(lost=2, verdict="2 lost")), RunMarker.FAILED, "2 lost"),
        (row(metrics=ManifestMetrics(verdict="no success")), RunMarker.FAILED, "no success"),
        (row(metrics=ManifestMetrics(verdict="generator-bound")), RunMarker.WARNING, "limited by this machine"),
        (
            row(metrics=ManifestMetrics(verdict="generator-bound", bottleneck=Bottleneck.OTHER_PROGRAMS)),
            RunMarker.WARNING,
            "this machine is busy",
        ),
        (row(metrics=ManifestMetrics(verdict="stopped early"), stopped_early=True), RunMarker.STOPPED, "stopped early"),
        (row(complete=False), RunMarker.INCOMPLETE, "aborted"),
        (RunRow("x", manifest(complete=False), in_progress=True), RunMarker.INCOMPLETE, "in progress"),
        (row(schema_version=99), RunMarker.NEWER_VERSION, "newer version"),
        (DAMAGED, RunMarker.DAMAGED, "damaged"),
    ],
)
def test_how_a_run_ended_is_a_glyph_and_words(made, mood, words):
    assert (made.marker, made.verdict) == (mood, words)


@pytest.mark.parametrize("width", [40, 56, 76, 116, 196])
def test_the_columns_fit_and_the_widest_screen_has_all(width):
    chosen = columns_for(width)
    assert MARKER_COLUMN_WIDTH + sum(cells + 1 for _, cells in chosen) <= width
    assert next(column.title for column, _ in chosen) == "when"
    dropped = {column.title for column in COLUMNS} - {column.title for column, _ in chosen} - {"stall"}
    assert dropped == {116: {"elections"}, 196: set()}.get(width, dropped)
    for shown in (row(metrics=GOOD, label="before the fix of the log's flush"), DAMAGED):
        assert all(cell_len(column.cell_text(shown, cells)) <= cells for column, cells in chosen)


def test_the_smallest_screen_still_says_when_what_and_how_fast():
    titles = [column.title for column, _ in columns_for(56, [row(metrics=replace(GOOD, p50_us=900))])]
    assert titles[:4] == ["when", "scenario", "req/s", "p50 ms"]


def suite_row(name, p50_us_by_scenario):
    runs = []
    for scenario, p50_us in p50_us_by_scenario.items():
        metrics = ManifestMetrics(rps=435.5, p50_us=p50_us, p99_us=99_000)
        runs.append(manifest(scenario=scenario, of_scenario=scenario, users=by_name(scenario).users, metrics=metrics))
    suite = Suite(name, tuple(runs))
    return RunRow(name, suite.listed_as, suite=suite)


def speed_cells(width, rows):
    columns = [(column, cells) for column, cells in columns_for(width, rows) if column.title[0] in "rp"]
    return [[column.cell_text(shown, cells) for column, cells in columns] for shown in rows]


def test_a_suite_has_no_single_speed_but_the_p50_of_writes_and_of_reads():
    rows = [
        suite_row("old", {"write-1u": 2_000, "read-1u": 900}),
        suite_row("new", {"write-1u": 16_000, "read-1u": 500}),
    ]
    assert speed_cells(76, rows) == speed_cells(196, rows) == [["w 2.00, r 0.90"], ["w 16.0, r 0.50"]]
    assert "p50 ms: write-1u 16.0, read-1u 0.50" in details_line(rows[1])


def test_a_suite_of_other_scenarios_names_one_and_does_not_look_comparable():
    rows = [
        suite_row("old", {"write-1u": 2_000, "read-1u": 900}),
        suite_row("new", {"write-10u": 3_000, "read-10u": 1_000}),
    ]
    assert speed_cells(196, rows) == [["w 2.00, r 0.90"], ["write-10u 3.00"]]
    assert "p50 ms: write-10u 3.00, read-10u 1.00" in details_line(rows[1])


def cells_by_title(width, rows):
    return {column.title: [column.cell_text(one, cells) for one in rows] for column, cells in columns_for(width, rows)}


@pytest.mark.parametrize("width", [75, 115])
def test_verdict_and_cluster_are_whole_and_an_empty_column_is_left_out(width):
    busy = ManifestMetrics(rps=9.0, p50_us=900, verdict="generator-bound", bottleneck=Bottleneck.OTHER_PROGRAMS)
    rows = [
        row(metrics=GOOD, cluster=ClusterInfo(demo=True)),
        row(metrics=busy, cluster=ClusterInfo(nodes=("http://127.0.0.1:2379",))),
    ]
    cells = cells_by_title(width, rows)
    assert cells["verdict"] == ["passed", "this machine is busy"]
    assert cells["cluster"] == ["demo", ":2379"]
    assert "label" not in cells
    assert "this machine is busy" in details_line(rows[1])


def test_the_verdict_stays_at_80_columns_beside_long_names():
    address = ClusterInfo(nodes=("http://raft-1.example.org:2379",))
    rows = [
        row(metrics=replace(GOOD, verdict="ended with a node down", state="marked"), scenario="write-stress-10u"),
        row(metrics=replace(GOOD, lost=12, verdict="writes wrong"), cluster=address, label="before the fix"),
        suite_row("new", {"write-10u": 3_000, "read-10u": 1_000}),
        suite_row("old", {"write-1u": 2_000, "read-1u": 900}),
    ]
    assert {"when", "scenario", "req/s", "p50 ms", "verdict"} <= cells_by_title(75, rows).keys()


def test_the_time_has_no_seconds_while_a_column_is_missing():
    rows = [row(metrics=GOOD, label="before the fix")]
    all_titles = cells_by_title(200, rows).keys()
    for width in range(30, 130):
        cells = cells_by_title(width, rows)
        assert cells.keys() == all_titles or cells["when"][0].count(":") < 2
        assert MARKER_COLUMN_WIDTH + sum(used + 1 for _, used in columns_for(width, rows)) <= width


def test_each_column_sorts_and_what_is_not_known_comes_last():
    fast = row(0, metrics=ManifestMetrics(rps=200.0, p99_us=9_000), label="b")
    slow = row(1, metrics=ManifestMetrics(rps=100.0, p99_us=30_000), label="a")
    none = row(2, complete=False)
    rows = [fast, slow, none, DAMAGED]
    assert SortOrder().sorted(rows) == [none, slow, fast, DAMAGED], "newest first"
    assert SortOrder().toggled_by("req/s").sorted(rows) == [fast, slow, none, DAMAGED]
    assert SortOrder().toggled_by("req/s").toggled_by("req/s").sorted(rows) == [slow, fast, none, DAMAGED]
    assert SortOrder().toggled_by("label").sorted(rows)[:2] == [slow, fast]
    for column in COLUMNS:
        for reverse in (True, False):
            order = SortOrder(column.title, reverse)
            known = [
                column.sort_key(one) for one in order.sorted(rows) if column.sort_key(one) not in (float("-inf"), "")
            ]
            pairs = list(pairwise(known))
            assert all((one >= other) if reverse else (one <= other) for one, other in pairs)  # type: ignore[operator]
            assert order.description


def test_a_filter_finds_each_of_its_words_anywhere():
    rows = [row(0, label="before the fix"), row(1, label="after the fix", tier="large"), DAMAGED]
    assert filter_rows(rows, "") == rows
    assert filter_rows(rows, "FIX write") == rows[:2]
    assert filter_rows(rows, "fix large") == [rows[1]]
    assert filter_rows(rows, "damaged") == [DAMAGED]
    assert filter_rows(rows, "0123456") == rows[:2]
    assert filter_rows(rows, "nothing of it") == []


def test_the_line_below_adds_to_the_columns():
    said = details_line(row(label="before the fix", metrics=GOOD, rate=200.0))
    for words in (
        "-write-10u-small",
        "before the fix",
        "1 election",
        "1.62 s write downtime",
        "10 users",
        "at 200/s",
        "15.0 s",
        "main 0123456",
    ):
        assert words in said
    assert "tier small" not in said
    assert details_line(DAMAGED) == DAMAGED.read_error
    assert "newer version" in details_line(row(schema_version=99))


def test_untrusted_text_is_cleaned():
    hostile = RunRow("x", manifest(label="[red]\x1b[31m\u202e", scenario="a\nb"))
    for column, cells in columns_for(196):
        text = column.cell_text(hostile, cells)
        assert text.isprintable()
    assert "\x1b" not in details_line(hostile)


def test_a_step_is_listed_under_its_series():
    step: Manifest = manifest(kind=RunKind.STEP, parent="2025-11-24T16.00.00-read-10u_users-small")
    name = next(column for column in COLUMNS if column.title == "scenario")
    assert name.cell_text(RunRow(step.id, step), 20) == "· write-10u"


def test_two_clusters_are_told_apart_at_80_columns_before_the_verdict_is_whole():
    long_verdict = replace(GOOD, verdict="ended with a node down", state="marked")
    rows = [
        row(metrics=long_verdict, scenario="write-10u-capacity", cluster=ClusterInfo(demo=True)),
        row(metrics=GOOD, cluster=ClusterInfo(nodes=("http://127.0.0.1:2379",))),
        suite_row("old", {"write-1u": 2_000, "read-1u": 900}),
    ]
    assert {"cluster", "verdict"} <= cells_by_title(75, rows).keys()
