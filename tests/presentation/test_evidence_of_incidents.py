"""A result names what was seen at the time of an incident: the leader's snapshot, and a stuck or slow node."""

import tarfile
from pathlib import Path

import pytest

from confman_tui.commands.report_files import HTML, MARKDOWN, report_text
from confman_tui.commands.run_listing import run_details_text
from confman_tui.measurement.outcome import NodeOutcome, OperationOutcome
from confman_tui.results.disruptions import Outage, StuckNode
from confman_tui.results.snapshots import NodeSnapshot, RunSnapshots
from confman_tui.storage.runs.run_store import RunStore
from tests.support import result_samples
from tests.support.pages import in_pipe, on_terminal, unwrapped
from tests.support.result_samples import NODES, START, election, node_metrics, outcome, result

ARCHIVE = Path(__file__).parents[1] / "data" / "confman-causes-in-runs.tar.xz"
"""Two runs of a real Confman that 0.11.0 saved."""
PERCENTILES = ("p50_us", "p95_us", "p99_us", "p999_us", "max_us")
DURING = "during the leader's snapshot"


@pytest.fixture
def texts_of_saved_run(tmp_path):
    with tarfile.open(ARCHIVE) as archive:
        for member in filter(tarfile.TarInfo.isfile, archive):
            (tmp_path / member.name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / member.name).write_bytes(archive.extractfile(member).read())
    store = RunStore(tmp_path / "results")

    def texts_of(run_id):
        run = store.find(run_id)
        reports = [report_text(store, [run], format).replace("&#39;", "'") for format in (MARKDOWN, HTML)]
        return [unwrapped(text) for text in (run_details_text(run), *reports)]

    return texts_of


def test_a_recorded_downtime_inside_a_snapshot_names_it(texts_of_saved_run):
    shown, *reports = texts_of_saved_run("2027-01-04T20.12.57-write-10u-small")
    assert f"0.88 ± 0.43 s write downtime ({DURING} of 1.02 s)" in shown
    assert "Snapshots by the leader 2 of 6 its longest 1.02 s met a write downtime 1" in shown
    assert all(f"{DURING} of 1.02 s" in report for report in reports)


def test_a_recorded_failure_has_the_state_of_its_node_beside_it(texts_of_saved_run):
    for text in texts_of_saved_run("2027-01-04T20.24.20-write-10u-small"):
        assert "318 keys differ on :6300; at the end of the run, :6300 was not applying the log" in text
        assert "1 back but not seen to catch up" in text
        assert "1 recovered" not in text


def with_snapshot(after_s, seconds, by_leader=True, **changes):
    snapshots = RunSnapshots(1, (NodeSnapshot(NODES[0], after_s, seconds, by_leader),), 0, 0, None, None)
    return result(**{"elections": (), "snapshots": snapshots} | changes)


DOWNTIME = Outage(START + 5, 1.0, 0.05)


@pytest.mark.parametrize(
    ("run", "is_named"),
    [
        (with_snapshot(4.9, 1.2, outages=(DOWNTIME,)), True),
        (with_snapshot(5.4, 2.0, outages=(DOWNTIME,)), True),
        (with_snapshot(5.6, 2.0, outages=(DOWNTIME,)), False),
        (with_snapshot(9.0, 1.2, outages=(DOWNTIME,)), False),
        (with_snapshot(5.5, None, outages=(DOWNTIME,)), False),
        (with_snapshot(4.9, 1.2, by_leader=False, outages=(DOWNTIME,)), False),
        (with_snapshot(4.9, 2.0, elections=(election(),)), False),
        (with_snapshot(4.9, 1.2), False),
    ],
    ids=["inside", "most", "a part", "later", "no length", "of a follower", "a kill", "no incident"],
)
def test_a_snapshot_is_named_only_if_it_covers_most_of_an_unexplained_downtime(run, is_named):
    assert (DURING in unwrapped(on_terminal(run))) is is_named
    assert (DURING in unwrapped(in_pipe(run))) is is_named


@pytest.mark.parametrize(
    ("after_s", "elections", "is_named"), [(5, (), True), (9, (), False), (5, (election(),), False)]
)
def test_a_stall_without_downtime_names_its_snapshot_too(after_s, elections, is_named):
    stalled = outcome(client_stall_s=1.5, stalled_users=3)
    run = with_snapshot(after_s, 1.4, outcome=stalled, stall_period_s=(5.0, 6.5), elections=elections)
    assert (DURING in unwrapped(on_terminal(run))) is is_named


def test_a_stuck_node_without_a_failure_is_one_note():
    run = result(stuck_nodes=(StuckNode(NODES[2], "was not applying the log"),))
    assert unwrapped(on_terminal(run)).count("127.0.0.1:6300 was not applying the log") == 1


def run_with_p50s(*p50s_ms, writes=(500, 500, 500), **changes):
    by_node = tuple(
        NodeOutcome(node, 500 - written, written, 0, 0, p50_us=1000 * p50_ms, p99_us=2000 * p50_ms)
        for node, p50_ms, written in zip(NODES, p50s_ms, writes, strict=True)
    )
    return result(elections=(), outcome=outcome(by_node=by_node), **changes)


def fsyncs(*means_ms):
    return tuple(node_metrics(node, 100, fsync_ms=ms) for node, ms in zip(NODES, means_ms, strict=True))


@pytest.mark.parametrize(
    ("run", "said"),
    [
        (run_with_p50s(1, 1, 521), "127.0.0.1:6300 was slow: p50 521 ms (others 1.00)"),
        (run_with_p50s(1, 1, 521, node_metrics=fsyncs(1, 1, 250)), "(others 1.00) and fsync 250 ms (others 1.00)"),
        (run_with_p50s(9, 9, 9, node_metrics=fsyncs(1, 250, 1)), "127.0.0.1:6200 was slow: fsync 250 ms"),
    ],
)
def test_a_node_that_stands_out_is_named(run, said):
    assert said in unwrapped(on_terminal(run))
    assert said in unwrapped(on_terminal(result_samples.run(100), run))


def test_a_slow_node_replaces_think_time_and_an_ordinary_fsync():
    text = unwrapped(on_terminal(run_with_p50s(1, 1, 521, node_metrics=fsyncs(1, 1, 2))))
    assert "was slow: p50 521 ms (others 1.00)" in text
    assert "and fsync" not in text
    assert "think time" not in text


@pytest.mark.parametrize(
    "run",
    [run_with_p50s(1, 1, 15), run_with_p50s(100, 110, 250), run_with_p50s(1, 1, 60, writes=(0, 0, 500))],
    ids=["a few ms more", "less than three times", "the leader has all writes"],
)
def test_no_node_is_called_slow_without_standing_out(run):
    assert "was slow" not in in_pipe(run)


@pytest.mark.parametrize(
    ("redirected", "named", "is_noted"), [(134, True, True), (133, True, False), (900, False, False)]
)
def test_many_redirects_of_a_locustfile_advise_to_send_it_to_the_leader(redirected, named, is_noted):
    rows = {"PUT /key": OperationOutcome(1320, 12, "", **dict.fromkeys(PERCENTILES))} if named else {}
    run = result(elections=(), outcome=outcome(redirected=redirected, named=rows))
    assert ("--reads leader" in unwrapped(on_terminal(run))) is is_noted


def test_the_redirects_of_several_runs_and_repeats_are_one_note():
    rows = {"PUT /key": OperationOutcome(1320, 12, "", **dict.fromkeys(PERCENTILES))}
    run = result("shop", elections=(), outcome=outcome(redirected=500, named=rows))
    text = unwrapped(in_pipe(result_samples.run(100), run, result_samples.as_repeats(run, run)))
    assert "shop: 1,500 of 3,996 requests were redirected → --reads leader" in text
    assert text.count("--reads leader") == 1
