"""Real data loss on real etcd: caught in the run, and with the same count from its saved history."""

import json
import re
import shutil
from base64 import b64encode

import httpx
import pytest

from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.clients.client import ClusterClient
from confman_tui.launch.etcd import EtcdCluster
from confman_tui.systems.interface import Access
from tests.support.etcd_members import STEADY_MS, etcd_members
from tests.support.hosted_program import hosted, run_hosted
from tests.support.waiting import DEADLINE_S, wait_for
from tests.support.workloads import finding

pytestmark = pytest.mark.etcd


def counter(url, name):
    return float(re.search(rf"(?m)^{name} (\S+)", httpx.get(f"{url}/metrics", trust_env=False).text)[1])


def roll_back(cluster, backup):
    """Copy the data directories, let 50 more writes through, and restart all members from the copies."""
    folders = list(cluster.data_folder.glob("*/data"))
    for url in cluster.urls:
        cluster.pause(url)
    for folder in folders:
        shutil.copytree(folder, backup / folder.parent.name, ignore=shutil.ignore_patterns("*.tmp"))
    for url in cluster.urls:
        cluster.resume(url)
    puts = counter(cluster.urls[0], "etcd_mvcc_put_total")
    wait_for(lambda: counter(cluster.urls[0], "etcd_mvcc_put_total") > puts + 50, "50 more writes")
    for url in cluster.urls:
        cluster.kill(url)
    wait_for(lambda: not any(map(cluster.alive, cluster.urls)), "all members dead")
    for folder in folders:
        shutil.rmtree(folder)
        shutil.move(backup / folder.parent.name, folder)
    for url in cluster.urls:
        cluster.restart(url)


def test_rolled_back_data_directories_are_exit_5_in_the_run_and_in_check(tmp_path):
    with EtcdCluster(election_timeout_ms=(300, 600)) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        flags = ["--system", "etcd", "--nodes", ",".join(cluster.urls), "--scenario", "write-10u", "--duration", "10"]
        with hosted(["--headless", "--json", "--check-reads", "--rate", "40", *flags], tmp_path) as program:
            program.wait_said(" req/s")
            roll_back(cluster, tmp_path / "backup")
            scenario = program.scenario(exit_code=5)
    assert 10 < scenario["verification"]["lost"] < scenario["verification"]["acknowledged"]
    checked = run_hosted(["check", "latest", "--json"], tmp_path)
    again = json.loads(checked.stdout)["findings"][0]
    assert (checked.returncode, again["metrics"]["lost"]) == (5, scenario["verification"]["lost"])
    assert again["evidence"] == scenario["findings"][0]["evidence"]
    assert "lost: acknowledged by 127.0.0.1:" in again["evidence"]["notes"][0]


def test_counters_and_registers_that_vanish_without_a_mark_are_lost(tmp_path):
    prefix = {"key": b64encode(b"bench-").decode(), "range_end": b64encode(b"bench.").decode()}
    flags = ["--headless", "--json", "--check-reads", "--scenario", "cas-10u", "--rate", "40", "--duration", "4"]
    with etcd_members(steady=True) as cluster, hosted([*flags, "--nodes", ",".join(cluster.urls)], tmp_path) as program:
        program.wait_said(" req/s")
        cluster.call(cluster.members[0], "kv/deleterange", **prefix)
        row = program.scenario(exit_code=5)
    assert finding(row, "claim")["status"] == "warning"
    assert run_hosted(["check", "latest"], tmp_path).returncode == 5


async def test_each_member_serves_its_own_read_back():
    """A follower gets only the commit index from its leader, so linearizable reads need no local variant."""
    with EtcdCluster(election_timeout_ms=STEADY_MS) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        async with ClusterClient("", nodes=cluster.urls, access=Access("etcd")) as client:
            for url in cluster.urls:
                before = {one: counter(one, "etcd_mvcc_range_total") for one in cluster.urls}
                await ReplicaReader(client).get_entry(url, "space", "key", 10)
                assert [one for one in cluster.urls if counter(one, "etcd_mvcc_range_total") > before[one]] == [url]
