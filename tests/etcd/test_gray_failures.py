"""Real etcd members that name their leader, but don't work or contradict each other."""

import json
import re
from base64 import b64encode
from contextlib import ExitStack, suppress

import httpx
import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.etcd_members import etcd_members
from tests.support.hanging_disk import hanging
from tests.support.hosted_program import hosted_status, hosted_watch, run_hosted
from tests.support.needed_programs import skip_on_etcd_3_4
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd


def send(url, path, **body):
    """Send a request that may hang."""
    with suppress(httpx.TimeoutException):
        return httpx.post(f"{url}/v3/{path}", json=body, timeout=1, trust_env=False).json()
    return None


def kinds(status):
    return [finding["kind"] for finding in status["findings"] if finding["severity"] in ("critical", "degraded")]


def damage(cluster, member, old, new):
    member.process.terminate()
    member.process.wait()
    database = member.folder / member.name / "member/snap/db"
    database.write_bytes(database.read_bytes().replace(old, new))
    member.start(cluster.members, "existing")
    cluster.call(member, "kv/range", key="AA==")


def test_a_follower_whose_disk_hangs_is_no_spare_and_stops_a_fault(tmp_path):
    with etcd_members(steady=True) as cluster:
        leader, stuck = cluster.leader(), cluster.followers()[0]
        with hanging(stuck.process):
            cluster.call(leader, "kv/put", key="YQ==")
            code, status = hosted_status(cluster.urls, tmp_path)
            assert (code, status["health"], status["failure_tolerance"]) == (14, "degraded", 0)
            assert status["findings"][0]["subject"] == stuck.name
            flags = ["--headless", "--scenario", "write-1u", "--duration", "4s", "--wait", "2s", "--yes"]
            flags += ["--faults", "kill leader @1s for 1s", "--host", leader.url, "--nodes", ",".join(cluster.urls)]
            flags += ["--kill-cmd", f"touch {tmp_path}/killed{{number}}", "--restart-cmd", "true {number}"]
            flags += ["--verify", "off"]  # the read-back would wait a minute for that follower
            done = run_hosted(flags, tmp_path)
    assert "only 1 of 3 voters would be left" in done.stderr
    assert not list(tmp_path.glob("killed*"))


def test_a_single_member_whose_disk_hangs_is_still_etcd(tmp_path):
    """The database hangs and the WAL does not, because only then does the status request always hang too."""
    with (
        etcd_members(1) as cluster,
        hanging((member := cluster.members[0]).process, file=member.folder / member.name / "member/snap/db"),
    ):
        wait_for(
            lambda: not send(cluster.urls[0], "kv/put", key="YQ==") and not send(cluster.urls[0], "maintenance/status")
        )
        code, status = hosted_status(cluster.urls, tmp_path)
    assert (code, status["system"], status["health"]) == (14, "etcd", "unavailable")
    assert status["members"][0]["evidence"]["responds"] is True


def test_a_leader_that_is_defragmented_still_leads(tmp_path):
    skip_on_etcd_3_4("responds to no status request while it is defragmented")
    with etcd_members(steady=True) as cluster:
        leader = cluster.leader()
        with hosted_watch(cluster.urls, tmp_path) as watch, hanging(leader.process, "rename,renameat,renameat2"):
            send(leader.url, "maintenance/defragment")
            wait_for(lambda: "member_stalled" in kinds(watch.events("health")[-1]), watch.said)
            healths = watch.events("health")
    assert {health["health"] for health in healths} == {"healthy", "degraded"}
    assert [member["name"] for member in healths[-1]["members"] if member["role"] == "leader"] == [leader.name]


def test_diverged_data_is_found_by_hashes_and_by_revisions(tmp_path):
    skip_on_etcd_3_4("has no hash of its keys on the JSON gateway")
    key = b64encode(b"setting-1").decode()
    with etcd_members(steady=True) as cluster:
        leader, odd = cluster.leader(), cluster.followers()[0]
        cluster.call(odd, "kv/put", key=key)
        code, status = hosted_status(cluster.urls, tmp_path, "--compare-data", "--protocol", "grpc")
        assert (code, status["not_checked"]) == (0, [])
        damage(cluster, odd, b"setting-", b"setling-")
        code, status = hosted_status(cluster.urls, tmp_path)
        assert (code, kinds(status)) == (14, ["data_diverged"])
        assert f"the data of {odd.name} has diverged" in status["findings"][0]["text"]
        cluster.call(leader, "kv/deleterange", key=key)
        done = run_hosted(["watch", "--json", "--for", "5s", "--nodes", ",".join(cluster.urls)], tmp_path)
    assert done.returncode == 14
    assert "revisions" in json.loads(done.stdout.splitlines()[-1])["reasons"][0]


def test_a_member_that_was_forced_to_be_a_new_cluster_is_a_split_brain(tmp_path):
    with etcd_members(steady=True) as cluster:
        rogue = cluster.followers()[0]
        cluster.force_new_cluster(rogue)
        cluster.call(rogue, "kv/put", key="YQ==")
        code, status = hosted_status(cluster.urls, tmp_path)
    assert (code, kinds(status)[0], status["failure_tolerance"]) == (14, "split_brain", 0)


def test_a_forced_new_cluster_is_refused_although_the_other_half_has_no_quorum(tmp_path):
    with etcd_members() as cluster:
        rogue, dead, _ = cluster.members
        dead.kill()
        cluster.force_new_cluster(rogue)
        cluster.call(rogue, "kv/put", key="YQ==")
        code, status = hosted_status(cluster.urls, tmp_path)
        assert (code, kinds(status)[0]) == (14, "members_disagree")
        flags = ["--headless", "--scenario", "write-1u", "--duration", "1s", "--nodes", ",".join(cluster.urls)]
        done = run_hosted(flags, tmp_path)
        assert (done.returncode, "member lists disagree" in done.stderr) == (2, True), done.stderr
        assert cluster.call(rogue, "kv/range", key="AA==", range_end="AA==")["count"] == "1"


def test_followers_that_cannot_reach_each_other_tolerate_no_failure(tmp_path):
    with EtcdCluster(relay=True) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        code, status = hosted_status(cluster.urls, tmp_path)
        assert (code, status["failure_tolerance"]) == (0, 1)
        followers = [member["endpoint"] for member in status["members"] if member["role"] == "follower"]
        # Over Unix sockets etcd has no read timeout, so it notices only a link that never comes up.
        cluster.kill(followers[1])
        cluster.partition(*followers)
        cluster.restart(followers[1])
        assert cluster.wait_ready(DEADLINE_S)
        code, status = hosted_status(cluster.urls, tmp_path)
    assert (code, kinds(status), status["failure_tolerance"]) == (14, ["link_down"], 0)


def test_members_whose_gateway_has_no_free_stream_still_make_a_quorum(tmp_path, monkeypatch):
    monkeypatch.setenv("ETCD_MAX_CONCURRENT_STREAMS", "4")
    with (
        etcd_members(steady=True) as cluster,
        httpx.Client(trust_env=False, timeout=DEADLINE_S) as http,
        ExitStack() as watches,
    ):
        for member in [cluster.leader(), cluster.followers()[0]] * 4:
            watches.enter_context(
                http.stream("POST", f"{member.url}/v3/watch", json={"create_request": {"key": "YQ=="}})
            )
        code, status = hosted_status(cluster.urls, tmp_path, "--protocol", "http")
    assert (code, status["health"], kinds(status)) == (14, "degraded", ["member_not_ready"] * 2)
    assert [member["evidence"]["serves"] for member in status["members"]] == [True] * 3


def test_a_hash_from_the_last_compaction_does_not_hide_diverged_data(tmp_path):
    skip_on_etcd_3_4("has no hash of its keys on the JSON gateway")
    with etcd_members(steady=True) as cluster:
        leader, odd = cluster.leader(), cluster.followers()[0]
        put = cluster.call(leader, "kv/put", key="YQ==", value=b64encode(b"colour-green").decode())
        revision = put["header"]["revision"]
        cluster.call(odd, "kv/compaction", revision=revision, physical=True)
        database = odd.folder / odd.name / "member/snap/db"
        with database.open("r+b") as file:  # in place: a restart would drop the stored hash
            for found in re.finditer(b"colour-green", database.read_bytes()):
                file.seek(found.start())
                file.write(b"colour-brown")
        code, status = hosted_status(cluster.urls, tmp_path)
    assert (code, kinds(status)) == (14, ["data_diverged"])


def test_a_large_database_is_hashed_only_on_request(tmp_path):
    skip_on_etcd_3_4("has no hash of its keys on the JSON gateway")
    with etcd_members(2, steady=True) as cluster:
        for _ in range(76):
            cluster.call(cluster.members[0], "kv/put", key="YQ==", value=b64encode(bytes(1_400_000)).decode())
        wait_for(lambda: int(cluster.call(cluster.members[0], "maintenance/status")["dbSize"]) > 100 * 2**20)
        assert "--compare-data" in hosted_status(cluster.urls, tmp_path)[1]["not_checked"][-1]
        assert hosted_status(cluster.urls, tmp_path, "--compare-data")[1]["not_checked"] == []
