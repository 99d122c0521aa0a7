"""What a result says of the nodes' own timings and of their snapshots."""

from dataclasses import replace

import pytest

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.metrics.history import MetricsHistory
from confman_tui.elections.events import SNAPSHOT_BEGUN, ElectionEventKind, LoggedEvent, RaftLibrary
from confman_tui.measurement.outcome import OpeningSeconds
from confman_tui.presentation.building.run_pages import scenarios_page
from confman_tui.results.disruptions import RunFault
from confman_tui.results.node_timings import node_timings_of
from confman_tui.results.snapshots import NodeSnapshot, SnapshotLog
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.widgets.card_parts import metrics_line
from tests.support.compared_runs import keep
from tests.support.result_samples import NODES, START, node_metrics, outcome, result, sample

LEADER, FOLLOWER, _ = NODES


def run_with(*metrics, writes=1000, **changes):
    return result(outcome=outcome(writes_ok=writes), node_metrics=metrics, elections=(), **changes)


def notes_of(run):
    return [note.text for note in scenarios_page([run]).notes if note.kind == "node timings"]


def test_apply_is_the_slowest_nodes_total_over_the_writes():
    run = run_with(node_metrics(LEADER, 5000, fsync_ms=3, append_ms=9), node_metrics(FOLLOWER, 6000, fsync_ms=5))
    assert notes_of(run) == ["nodes: apply per write 6.00 ms, fsync 4.00 ms, append 9.00 ms"]


def test_only_what_the_nodes_report_of_a_run_that_writes_is_shown():
    assert notes_of(run_with(node_metrics(LEADER, 0, fsync_ms=3))) == ["nodes: fsync 3.00 ms"]
    assert notes_of(run_with()) == []
    assert notes_of(run_with(node_metrics(LEADER, 300, fsync_ms=3), writes=0)) == []


@pytest.mark.parametrize(("applying_ms", "is_said"), [(10_400, False), (12_750, True)])
def test_a_node_that_applies_for_most_of_the_run_is_named(applying_ms, is_said):
    *busy, _timings = notes_of(run_with(node_metrics(LEADER, applying_ms), node_names={LEADER: "n1"}))
    assert busy == (["n1 spent 85 % of the run applying"] if is_said else [])


def test_the_warm_ups_writes_share_the_apply_time():
    warmup = OpeningSeconds(15.0, 1000, 0, True, 66.0, None, None, p50_us=None, p99_us=None, max_us=None)
    run = run_with(node_metrics(LEADER, 12_000, since=START - 15), warmup_s=15.0)
    run = replace(run, outcome=replace(run.outcome, opening=warmup))
    assert notes_of(run) == ["nodes: apply per write 6.00 ms"]


def test_a_paused_restarted_or_hardly_scraped_node_is_left_out():
    sound = node_metrics(LEADER, 2000)
    pause = RunFault(FaultKind.PAUSE, FOLLOWER, 3.0, "you")
    for run in (
        run_with(sound, node_metrics(FOLLOWER, 12_000), faults=(pause,)),
        run_with(sound, node_metrics(FOLLOWER, 12_000, restarts=1)),
        run_with(sound, node_metrics(FOLLOWER, 4000, since=START + 10)),
    ):
        assert node_timings_of(run) == {"apply_ms": pytest.approx(2.0)}


@pytest.mark.parametrize(
    ("applying_ms", "width", "text"),
    [(17, 36, "apply <0.1 ms · fsync 3.0 ms"), (17, 20, "fsync 3.0 ms"), (10_200, 20, "apply 6.0 ms")],
)
def test_a_card_shows_apply_and_gives_up_only_a_fast_one(applying_ms, width, text):
    history = MetricsHistory()
    history.add(NodeScrape(LEADER, START + 15, activity=node_metrics(LEADER, applying_ms, fsync_ms=3).activity))
    assert metrics_line(history, LEADER, START + 15, width, ThemeStyles(True)).plain.strip() == text


def logged(after_s, node, reason=""):
    return LoggedEvent(START + after_s, node, ElectionEventKind.SNAPSHOT, next(iter(RaftLibrary)), "", reason=reason)


def test_the_seconds_with_the_leaders_snapshots_have_their_own_p99(tmp_path):
    log = SnapshotLog()
    for second, p99_ms in enumerate([10, 80, 90, 12, 14, 100]):
        log.add_second(sample(second, p99_us=p99_ms * 1000))
    log.add_logged([logged(-3, LEADER)], LEADER)
    assert log.between(START, START + 6) is None
    log.add_logged([logged(1.9, LEADER, SNAPSHOT_BEGUN), logged(3.5, FOLLOWER)], LEADER)
    log.add_logged([logged(2.2, LEADER), logged(5.5, LEADER), logged(7, LEADER)], LEADER)
    saved = keep(tmp_path, "run", run_with(snapshots=log.between(START, START + 6))).result()
    assert saved.snapshots.times == (
        NodeSnapshot(LEADER, 1.9, 0.3, True),
        NodeSnapshot(FOLLOWER, 3.5, None, False),
        NodeSnapshot(LEADER, 5.5, None, True),
    )
    snapshots = saved.snapshots
    assert (snapshots.seconds_with, snapshots.p99_with_us) == (3, 90_000)
    assert (snapshots.seconds_without, snapshots.p99_without_us) == (3, 12_000)
