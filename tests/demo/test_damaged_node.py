"""Real nodes on damaged data: the others serve, the log says what to do, and doing it heals the cluster."""

import os
import shutil
import signal

import pytest

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.demo.supervisor import DemoCluster
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.demo_client import ask, health, wait_agreed
from tests.support.demo_writers import Writers, lost
from tests.support.hosted_program import run_hosted
from tests.support.program import HEADLESS_DEMO
from tests.support.recording_nodes import view_of
from tests.support.waiting import DEADLINE_S, wait_for

FAST = (200, 500)
PATH = "/api/v1/namespaces/kept/config"


def damage(file):
    """Flip a byte in the middle of the file; gives its place."""
    data = bytearray(file.read_bytes())
    at = len(data) // 2
    data[at] ^= 0x40
    file.write_bytes(data)
    return at


def filled_folder(folder, *, nodes=3, writes=40):
    """A cluster's folder with these writes."""
    with DemoCluster(nodes, ports="auto", election_timeout_ms=FAST, data_dir=folder) as cluster:
        leader = wait_agreed(cluster)
        for number in range(writes):
            assert ask(leader, "PUT", f"{PATH}/k{number}", {"value": str(number)}).status == 200


def keys_at(url):
    return {row["key"] for row in ask(url, "GET", PATH).json}


@pytest.fixture
def folder(tmp_path):
    """The folder of three nodes with 40 keys, in which the journal of node-2 is damaged."""
    filled_folder(tmp_path / "kept")
    damage(tmp_path / "kept" / "node-2" / "journal")
    return tmp_path / "kept"


@pytest.mark.slow
def test_a_run_names_a_damaged_node_and_says_what_to_do(folder, tmp_path):
    damaged = folder / "node-2"
    run_on = [*HEADLESS_DEMO, "--scenario", "read-1u", "--duration", "0.5", "--wait", "20", "--demo-fsync"]
    ended = run_hosted([*run_on, "--demo-data", str(folder)], tmp_path)
    (line,) = [line for line in ended.stderr.splitlines() if "journal is damaged" in line]
    assert "journal is damaged" in " ".join(ended.stdout.split()), "the run's result names it too"
    assert f"{damaged / 'journal'} is damaged at byte" in line
    assert f"remove the folder {damaged}" in line
    assert "exited unexpectedly" in line
    assert "read-1u" in ended.stdout, ended.stderr
    assert "demo cluster with fsync" in " ".join(ended.stdout.split())
    assert "3 demo nodes, with fsync" in ended.stderr


@pytest.mark.heavy
def test_one_damaged_node_leaves_a_majority_and_comes_back_without_its_folder(folder):
    keys = {f"k{number}" for number in range(40)}
    damaged = folder / "node-2"
    with DemoCluster(ports="auto", election_timeout_ms=FAST, data_dir=folder) as cluster:
        assert cluster.wait_ready(DEADLINE_S), "a majority is ready"
        away = cluster.urls[1]
        assert cluster.ended == (away,)
        assert len(cluster.take_ended()) == 1
        assert cluster.take_ended() == (), "once"
        leader = wait_agreed(cluster)
        assert all(keys_at(url) == keys for url in cluster.urls if url != away)
        assert ask(leader, "PUT", f"{PATH}/later", {"value": "v"}).status == 200
        cluster.restart(away)
        wait_for(lambda: not cluster.alive(away), "it refuses again")
        (again,) = wait_for(cluster.take_ended, "it says why again")
        assert "journal is damaged" in again.explanation
        assert f"remove the folder {damaged}" in again.explanation
        assert (again.node, again.short_reason) == (cluster.urls[1], "data damaged")
        shutil.rmtree(damaged)
        cluster.restart(away)
        wait_agreed(cluster)
        wait_for(lambda: keys_at(away) == {*keys, "later"}, "it has caught up")


@pytest.mark.heavy
def test_a_snapshot_that_is_damaged_on_the_leaders_disk_is_written_anew(tmp_path):
    with DemoCluster(ports="auto", election_timeout_ms=FAST, compact_after=30, data_dir=tmp_path) as cluster:
        wait_agreed(cluster)
        with Writers(cluster.urls, count=2) as writers:
            wait_for(lambda: len(writers.acknowledged) >= 60, "writes")
        away, *others = cluster.urls
        folder, *healthy = (tmp_path / f"node-{number}" for number in (1, 2, 3))
        # Any node may lead: on a busy machine another one may be elected.
        wait_for(lambda: all((node / "snapshot").exists() for node in healthy), "snapshots")
        cluster.kill(away)
        shutil.rmtree(folder)
        for node in healthy:
            damage(node / "snapshot")
        cluster.restart(away)
        log = folder / "node.log"
        wait_for(lambda: "not ready, because the snapshot that the leader sent" in log.read_text(), log.read_text)
        # It may have the new one within the blink of an eye, where the log goes on behind the damaged one; what it
        # says until then stands in `test_fsync`.
        with Writers(others, count=1, prefix="later-") as more:
            wait_for(lambda: health(away).status == 200, "it got the new one")
            wait_for(lambda: more.acknowledged, "writes go on")
        acknowledged = [*writers.acknowledged, *more.acknowledged]
        wait_for(lambda: not lost([away], acknowledged), "it has all")


@pytest.mark.heavy
def test_a_damaged_majority_is_one_sentence(tmp_path):
    folder = tmp_path / "kept"
    filled_folder(folder, nodes=1, writes=3)
    damage(folder / "node-1" / "journal")
    cluster = DemoCluster(1, ports="auto", data_dir=folder)
    with (
        cluster,
        pytest.raises(ClusterError, match=r"ended at once: .*node-1/journal is damaged at byte \d+: .*65\)\.$"),
    ):
        cluster.wait_ready(DEADLINE_S)


@pytest.mark.heavy
def test_a_node_that_died_by_itself_is_reported_and_revived():
    with DemoCluster(3, ports="auto", election_timeout_ms=FAST) as cluster:
        wait_agreed(cluster)
        dead, alive, _ = cluster.urls
        means = FaultInjectionMethods(is_local_cluster=True)
        injector = FaultInjector(FaultLog(view_of(cluster.urls, cluster.urls)), cluster, means, local=cluster)
        with pytest.raises(FaultRefusedError, match="nothing to undo"):
            injector.inject(FaultKind.RESTART, dead)
        injector.inject(FaultKind.PAUSE, alive)
        os.kill(cluster.pids[dead], signal.SIGKILL)
        (ended,) = wait_for(cluster.take_ended, "its end is seen")
        sentence = ended.explanation
        assert sentence.startswith("node-1 exited unexpectedly: killed by SIGKILL; bring it back")
        done, failed = injector.undo_all()
        assert failed == ()
        assert [(fault.kind, fault.node) for fault in done] == [(FaultKind.RESUME, alive), (FaultKind.RESTART, dead)]
        wait_agreed(cluster)
        assert len(cluster.pids) == 3
        injector.inject(FaultKind.PAUSE, dead, keep_quorum=False)
        cluster.kill(dead)
        assert cluster.take_ended() == (), "that was this program"
        done, failed = injector.undo_all()
        assert [fault.kind for fault in done] == [FaultKind.RESTART], "what was paused is gone"
        assert injector.active_faults() == ()


@pytest.mark.parametrize(
    ("layout", "message"),
    [
        ('{"format": 3, "nodes": 1}', "made by a newer version"),
        ('{"format": 2, "nodes": 1e400}', r"unreadable cluster\.json"),
        ('{"format": 1e400, "nodes": 1}', r"unreadable cluster\.json"),
        ('{"format": 2, "nodes": "1"}', r"unreadable cluster\.json"),
        ("[" * 5000, r"unreadable cluster\.json"),
        ('{"format": 2, "nodes": -7}', "made for -7 nodes, not 1"),
    ],
)
def test_a_folder_that_is_not_of_this_version_is_one_sentence(tmp_path, layout, message):
    (tmp_path / "cluster.json").write_text(layout)
    with pytest.raises(UsageError, match=message) as error:
        DemoCluster(nodes=1, ports="auto", data_dir=tmp_path).start()
    assert "\n" not in str(error.value)


def test_a_folder_whose_lock_leads_elsewhere_is_refused(tmp_path):
    precious = tmp_path / "precious"
    precious.write_text("mine")
    folder = tmp_path / "data"
    folder.mkdir()
    (folder / "lock").symlink_to(precious)
    with pytest.raises(UsageError, match="a link to another file"):
        DemoCluster(nodes=1, ports="auto", data_dir=folder).start()
    assert precious.read_text() == "mine"


@pytest.mark.heavy
@pytest.mark.parametrize("option", ["--demo-data", "--output-dir"])
def test_a_path_that_is_too_long_is_one_sentence(tmp_path, option):
    ended = run_hosted([*HEADLESS_DEMO, "--scenario", "read-1u", option, "d" * 300], tmp_path)
    lines = [line for line in ended.stderr.splitlines() if line.startswith("confman-tui: ")]
    assert len(lines) == 1, ended.stderr
    assert option in lines[0]
    assert "too long" in lines[0]
    assert "Traceback" not in ended.stderr
    assert ended.returncode == 2
