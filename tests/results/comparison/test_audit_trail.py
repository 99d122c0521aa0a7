"""A side that began with a larger audit trail gets no verdict on what that can explain."""

from dataclasses import replace

import pytest
from msgspec import structs

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.commands.compare import regression_reasons
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK, EXIT_REGRESSION, Reason, exit_code_of
from confman_tui.core.node_log import LogLevel
from confman_tui.core.sizes import MB
from confman_tui.elections.raft_logs.reader import RaftLogReader
from confman_tui.presentation.building.comparisons import comparison_page, intro_lines
from confman_tui.presentation.renderers.markdown import render_markdown
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.model import ComparisonVerdict
from confman_tui.results.disruptions import Outage
from confman_tui.results.manifest import Build, ClusterInfo, ManifestMetrics
from confman_tui.results.snapshots import NodeSnapshot, RunSnapshots, SnapshotLog
from confman_tui.results.trail_sizes import TrailSize, TrailSizes
from tests.support.result_samples import NODES, START
from tests.support.suite_runs import compare_results, failing, repeats, run

SMALL = TrailSize(1_200, MB // 3)
LARGE = TrailSize(6_900, 7 * MB)
FEWER_WRITES = {"totals": {"requests": 200, "writes_ok": 200}}


def began_with(trail, side, **fields):
    manifest, result = side
    return structs.replace(manifest, trail_before=trail, cluster=ClusterInfo(), **fields), result


def exit_code(compared):
    return exit_code_of(regression_reasons([compared]))


def withheld_in(compared):
    return {row.metric.name for row in compared.metrics_with_verdict(ComparisonVerdict.TRAILS_DIFFER)}


@pytest.mark.parametrize(
    ("old", "new", "is_withheld"),
    [
        (SMALL, LARGE, True),
        (TrailSize(10_000, MB), TrailSize(12_000, MB), True),
        (TrailSize(100, 10 * MB), TrailSize(100, 12 * MB), True),
        pytest.param(TrailSize(0, 0), SMALL, False, id="the change has turned it on"),
        pytest.param(TrailSize(1_000, MB), TrailSize(2_999, 2 * MB), False, id="by too few"),
        pytest.param(TrailSize(20_000, 20 * MB), TrailSize(23_999, 23 * MB), False, id="by under a fifth"),
        pytest.param(TrailSize(0, MB), TrailSize(0, 9 * MB), False, id="a larger snapshot without events"),
        pytest.param(LARGE, SMALL, False, id="the better side had it"),
        (None, LARGE, False),
        (SMALL, None, False),
    ],
)
def test_fewer_writes_are_not_worse_on_a_clearly_larger_trail(old, new, is_withheld):
    compared = compare_results(began_with(old, run()), began_with(new, run(**FEWER_WRITES)))
    assert exit_code(compared) == (EXIT_INCONCLUSIVE if is_withheld else EXIT_REGRESSION)
    assert sum("cluster.sh wipe" in line for line in intro_lines([compared])) == is_withheld


def test_the_answer_and_one_line_say_why():
    compared = compare_results(began_with(SMALL, run()), began_with(LARGE, run(**FEWER_WRITES)))
    assert overall_answer([compared]) == "can't judge 1 of 2 rows, the audit trails differ: throughput looks 5× lower"
    assert intro_lines([compared])[0] == (
        "audit trail at the start: 1,200 → 6,900 events, 341.3 KB → 7 MB; "
        "it slows writes, so run `cluster.sh wipe` before each side"
    )


def test_a_gain_after_a_wipe_is_withheld_too():
    compared = compare_results(began_with(LARGE, run(**FEWER_WRITES)), began_with(SMALL, run()))
    assert withheld_in(compared) == {"rps"}


def test_p50_keeps_its_verdict_and_the_tail_loses_it():
    slow_tail = {"totals": {"p99_us": 900_000, "p999_us": 950_000, "max_us": 990_000}}
    old = began_with(SMALL, repeats(10, 10, 10))
    compared = compare_results(old, began_with(LARGE, repeats(10, 10, 10, **slow_tail)))
    assert "p99_us" in withheld_in(compared)
    assert overall_answer([compared]).startswith("can't judge")
    assert exit_code(compare_results(old, began_with(LARGE, repeats(40, 40, 40, **slow_tail)))) == EXIT_REGRESSION


def test_the_throughput_of_reads_keeps_its_verdict():
    def reads(count):
        return run(name="read-1u", totals={"requests": count, "reads_ok": count, "writes_ok": 0})

    assert compare_results(began_with(SMALL, reads(1000)), began_with(LARGE, reads(200))).is_worse


def test_failures_are_withheld_unless_they_failed_the_run():
    old = began_with(SMALL, run())
    assert withheld_in(compare_results(old, began_with(LARGE, run(**failing(60))))) == {"failed"}
    failed = ManifestMetrics(state="failed", exit_code=1, verdict="x", reasons=(Reason.TOO_MANY_FAILURES,))
    assert exit_code(compare_results(old, began_with(LARGE, run(**failing(300)), metrics=failed))) == EXIT_REGRESSION


def test_a_larger_trail_that_changed_nothing_is_only_a_note():
    compared = compare_results(began_with(SMALL, run()), began_with(LARGE, run()))
    assert (exit_code(compared), overall_answer([compared])) == (EXIT_OK, "no clear change")
    assert sum("audit trail" in note for note in compared.notes) == 1


@pytest.mark.parametrize(("is_on", "p50_ms", "is_named"), [(True, 40, True), (True, 10, False), (None, 40, False)])
def test_a_trail_of_unknown_size_is_named_beside_a_verdict(is_on, p50_ms, is_named):
    compared = compare_results(began_with(None, run()), began_with(None, run(p50_ms), audit_trail=is_on))
    assert compared.is_worse == (p50_ms == 40)
    assert any("no log gave its size" in note for note in compared.notes) == is_named


def test_a_suite_began_with_the_trail_of_its_first_run():
    old = began_with(SMALL, run(), suite="old")
    new = began_with(LARGE, run(**FEWER_WRITES), suite="new")
    first = structs.replace(new[0], id="first", started=START - 60, trail_before=SMALL)
    assert compare_results(old, new, [first]).is_worse


@pytest.mark.parametrize(("process", "withheld"), [("same", {"rps"}), ("restarted", set())])
def test_a_run_without_a_snapshot_began_with_what_the_one_before_it_left(process, withheld):
    new = began_with(None, run(**FEWER_WRITES), build=Build(processes=("same",)))
    before = structs.replace(
        new[0], id="before", started=START - 60, trail_after=LARGE, build=Build(processes=(process,))
    )
    assert withheld_in(compare_results(began_with(SMALL, run()), new, [before])) == withheld


def logged(*messages):
    lines = [f"[2027-01-10T05:49:49.000Z INF] Confman.Api.Cluster.ConfigStateMachine: {text}" for text in messages]
    reader = RaftLogReader(NODES)
    return [event for text in lines for event in reader.read([NodeLogLine(START, NODES[0], LogLevel.INFO, text)])]


def snapshot_of(events):
    return logged(f"Snapshot created: 203 configs, 7 namespaces, {events} audit events, 9360280 bytes")


def test_a_run_begins_with_the_snapshot_before_it_unless_the_node_was_restarted():
    sizes = TrailSizes()
    sizes.add_logged(snapshot_of(4824))
    sizes.begin_run()
    sizes.add_logged(snapshot_of(5124))
    assert (sizes.at_start_of_run, sizes.latest) == (TrailSize(4824, 9360280), TrailSize(5124, 9360280))

    sizes.add_logged(logged("Cluster member started"))
    sizes.begin_run()
    assert sizes.at_start_of_run is None
    sizes.add_logged([*snapshot_of(300), *snapshot_of(600)])
    assert sizes.at_start_of_run.events == 300


def test_a_saved_snapshot_has_its_events():
    log = SnapshotLog()
    log.add_logged([*logged("Creating snapshot"), *snapshot_of(4824)], NODES[0])
    (saved,) = log.between(START - 1, START + 1).times
    assert (saved.audit_events, saved.size_bytes) == (4824, 9360280)


def test_downtime_and_snapshot_size_are_rows_without_a_verdict():
    def with_snapshot(side, size_mb):
        snapshot = NodeSnapshot(NODES[0], 1.0, 0.5, True, size_bytes=size_mb * MB)
        return side[0], replace(side[1], snapshots=RunSnapshots(1, (snapshot,), 1, 14, None, None))

    compared = compare_results(with_snapshot(run(), 12), with_snapshot(run(outages=(Outage(START, 3.0, 0.05),)), 35))
    page = comparison_page([compared], with_graphs=False)
    rows = [line.split() for line in render_text([page], Terminal(80)).splitlines()]
    assert rows.count(["longest", "downtime", "s", "none", "3.00"]) == 2, "among the bars, and among all metrics"
    assert rows.count(["snapshot", "MB", "12.0", "35.0"]) == 2
    assert "12.0→35.0" in render_markdown([page])
    assert overall_answer([compared]) == "no clear change"
    assert "snapshot" not in render_text([comparison_page([compare_results(run(), run())])], Terminal(80))
