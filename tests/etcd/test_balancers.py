"""One address in front of several real members."""

import json
import re
import socket
import subprocess
from collections import Counter

import pytest

from tests.support.balancer import balancer
from tests.support.etcd_members import etcd_members
from tests.support.hanging_disk import hanging
from tests.support.hosted_program import hosted_status, hosted_watch, run_hosted
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd
PATIENT = ["--poll-timeout", "2s"]


@pytest.fixture(scope="module")
def cluster():
    with etcd_members(steady=True) as members:
        yield members


@pytest.mark.parametrize("protocol", ["http", "grpc"])
def test_each_response_counts_for_the_member_that_gave_it(cluster, tmp_path, protocol):
    with balancer(cluster.urls) as url:
        code, health = hosted_status([url], tmp_path, "--protocol", protocol, *PATIENT)
    roles = {member["name"]: member["role"] for member in health["members"] if member["voter"]}
    assert (code, roles.pop(cluster.leader().name)) == (0, "leader")
    assert list(roles.values()) == ["follower", "follower"]
    assert [member["evidence"]["serves"] for member in health["members"] if member["voter"]] == [True] * 3
    assert (health["failure_tolerance"], health["not_checked"][:2]) == (1, ["connected", "agrees"])
    assert "balancer" in [finding["kind"] for finding in health["findings"]]


@pytest.mark.parametrize("scenario", ["mixed-10u", "watch-10u"])
@pytest.mark.alone
def test_a_benchmark_runs_through_it(cluster, tmp_path, scenario):
    with balancer(cluster.urls) as url:
        done = run_hosted(
            ["--headless", "--json", "--nodes", url, "--scenario", scenario, "--duration", "1", *PATIENT], tmp_path
        )
    assert done.returncode == 0, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["failures"], row["elections"], cluster.key_count()) == (0, [], 0)
    assert not [reason for reason in row["reasons"] if reason["word"] != "generator-bound"]
    assert "is a load balancer" in done.stderr


def handled(cluster, method):
    """How many calls of a gRPC method each member has served, by its own metrics."""
    pattern = rf'grpc_server_handled_total{{grpc_code="OK",grpc_method="{method}".*}} (\S+)'
    return Counter({one.name: float(re.search(pattern, cluster.metrics_of(one))[1]) for one in cluster.members})


@pytest.mark.parametrize("flags", ["--workers 2", "--protocol grpc"])
def test_the_load_counts_for_the_members_that_served_it(cluster, tmp_path, flags):
    before = handled(cluster, "Put")
    with balancer(cluster.urls) as url:
        line = f"--headless --json --nodes {url} --scenario write-10u --duration 1 --probe off {flags}"
        done = run_hosted([*line.split(), *PATIENT], tmp_path)
    (row,) = json.loads(done.stdout)["scenarios"]
    ours, theirs = {one["member"]: one["writes"] for one in row["by_member"]}, handled(cluster, "Put") - before
    assert len(ours) > 1
    assert sum(ours.values()) == row["requests"] > 20
    others = theirs.total() - row["requests"]
    assert others < 15, "only a few writes were not the load's"
    assert all(0 <= theirs[member] - writes <= others for member, writes in ours.items()), (ours, theirs)
    assert row["node_metrics"] == [], "counters of different members can't be subtracted"


def test_a_member_whose_disk_hangs_is_no_spare(tmp_path):
    with etcd_members(steady=True) as cluster, balancer(cluster.urls) as url:
        leader, stuck = cluster.leader(), cluster.followers()[0]
        with hanging(stuck.process):
            cluster.call(leader, "kv/put", key="YQ==")
            _, health = hosted_status([url], tmp_path, *PATIENT)
    assert health["failure_tolerance"] == 0
    assert not next(one for one in health["members"] if one["name"] == stuck.name)["evidence"]["serves"]


def test_a_watch_calls_only_the_dead_member_down_and_sees_the_election(tmp_path):
    def called_down():
        findings = [finding for event in watch.events("health") for finding in event["findings"]]
        return {finding["subject"] for finding in findings if finding["kind"] == "member_down"}

    with etcd_members() as cluster, balancer(cluster.urls) as url, hosted_watch([url], tmp_path, *PATIENT) as watch:
        leader = cluster.leader()
        leader.kill()
        wait_for(lambda: watch.events("election") and leader.name in called_down(), watch.printed)
        assert [name for name in called_down() if name.startswith("n")] == [leader.name]


def test_a_grpc_proxy_is_no_cluster_of_one(cluster, tmp_path):
    port, endpoints = server_port(), ",".join(url.removeprefix("http://") for url in cluster.urls)
    command = ["etcd", "grpc-proxy", "start", "--endpoints", endpoints, "--listen-addr", f"127.0.0.1:{port}"]
    command += ["--advertise-client-url", f"127.0.0.1:{port}"]  # from 3.6 on, it exits unless it reaches itself there

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.DEVNULL) as proxy:
        try:
            wait_for(listens, "the proxy")
            done = run_hosted(["status", "--nodes", f"http://127.0.0.1:{port}", *PATIENT], tmp_path)
        finally:
            proxy.kill()
    assert "cluster size unknown" in done.stdout, done.stderr
    assert "is a load balancer or proxy" in done.stdout
