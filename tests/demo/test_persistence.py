"""What was acknowledged survives SIGKILL: of each node in turn, of all at once, with log compaction under it."""

import pytest

from confman_tui.demo.storage import log_entries
from confman_tui.demo.storage.journal import NodeJournal
from confman_tui.demo.storage.store import Store
from confman_tui.demo.supervisor import DemoCluster
from tests.support.demo_client import ask, wait_agreed
from tests.support.demo_snapshots import write_snapshot
from tests.support.demo_writers import Writers, lost
from tests.support.waiting import wait_for

FAST = (200, 500)
SOON_COMPACTED = 40
"""Log entries after which a snapshot is made: several times in each of these tests."""


def wait_written(writers, more, deadline_s=20.0):
    goal = len(writers.acknowledged) + more
    wait_for(lambda: len(writers.acknowledged) >= goal, f"{more} more acknowledged writes", deadline_s)


def kill_all(cluster):
    for url in cluster.urls:
        cluster.kill(url)


def restart_all(cluster):
    for url in cluster.urls:
        cluster.restart(url)


@pytest.mark.heavy
def test_all_killed_at_once_twice_during_compaction(tmp_path):
    acknowledged: list[str] = []
    with DemoCluster(
        ports="auto", election_timeout_ms=FAST, compact_after=SOON_COMPACTED, data_dir=tmp_path
    ) as cluster:
        for round_, writes in enumerate((85, 115)):
            wait_agreed(cluster)
            with Writers(cluster.urls, count=4, prefix=f"round-{round_}-") as writers:
                wait_written(writers, writes)
                kill_all(cluster)
            acknowledged += writers.acknowledged
            restart_all(cluster)
        wait_agreed(cluster)
        assert lost(cluster.urls, acknowledged) == {}


@pytest.mark.heavy
def test_versions_and_creation_times_survive_compaction_and_restart():
    base = "/api/v1/namespaces/kept"
    with DemoCluster(2, "auto", election_timeout_ms=FAST, compact_after=20) as cluster:
        leader = wait_agreed(cluster)
        assert ask(leader, "PUT", base, {"description": "d", "owner": "o"}).status == 200
        created = ask(leader, "GET", base).json
        for number in range(60):
            assert ask(leader, "PUT", f"{base}/config/k{number % 6}", {"value": str(number), "type": "t"}).status == 200
        assert ask(leader, "DELETE", f"{base}/config/k0").status == 204
        before = ask(leader, "GET", f"{base}/config").json
        kill_all(cluster)
        restart_all(cluster)
        wait_agreed(cluster)
        for url in cluster.urls:
            assert ask(url, "GET", base).json == created
            assert ask(url, "GET", f"{base}/config").json == before
        assert [row["version"] for row in before] == [10] * 5


@pytest.mark.heavy
def test_a_kill_between_snapshot_and_shortened_journal_costs_nothing(tmp_path):
    """The moment is too short to hit: the snapshot is made afterwards, from the journal, as the node would have."""
    with DemoCluster(nodes=1, ports="auto", election_timeout_ms=FAST, data_dir=tmp_path) as cluster:
        url = wait_agreed(cluster)
        for number in range(30):
            assert ask(url, "PUT", f"/api/v1/namespaces/cut/config/k{number}", {"value": "v"}).status == 200
        cluster.kill(url)
    journal = NodeJournal(tmp_path / "node-1")
    store = Store()
    for command, _, _ in journal[:20]:
        if command[0] == log_entries.REGULAR:
            name, *args = log_entries.loads(command[1:])[1]
            store._COMMANDS[name](store, *args)
    assert 10 < len(store) < 30
    write_snapshot(store, tmp_path / "node-1" / "snapshot", journal[19], journal[18])
    with DemoCluster(nodes=1, ports="auto", election_timeout_ms=FAST, data_dir=tmp_path) as cluster:
        url = wait_agreed(cluster)
        assert len(ask(url, "GET", "/api/v1/namespaces/cut/config").json) == 30


@pytest.mark.heavy
def test_a_node_that_was_away_gets_a_snapshot_and_the_rest():
    with DemoCluster(ports="auto", election_timeout_ms=FAST, compact_after=SOON_COMPACTED) as cluster:
        leader = wait_agreed(cluster)
        away = next(url for url in cluster.urls if url != leader)
        cluster.kill(away)
        with Writers([url for url in cluster.urls if url != away], count=2) as writers:
            wait_written(writers, 3 * SOON_COMPACTED)
            wait_for(lambda: len(list(cluster.data_folder.glob("*/snapshot"))) == 2, "snapshots of the other two")
            cluster.restart(away)
            wait_written(writers, 20)
        wait_agreed(cluster)
        wait_for(lambda: not lost([away], writers.acknowledged), "the node that was away has all")
