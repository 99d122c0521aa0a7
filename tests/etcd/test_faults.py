"""Faults by the user's commands on real etcd: each is confirmed, and none removes the quorum by accident."""

import sys

import pytest

from tests.support.etcd_members import etcd_members
from tests.support.fault_runs import ROLLING, assert_rolled, document_of, use_recipe
from tests.support.hosted_program import hosted_document, hosted_watch, run_hosted
from tests.support.services import services, sshd

pytestmark = pytest.mark.etcd


@pytest.fixture
def cluster():
    with etcd_members() as members:
        yield members


@pytest.fixture
def service(cluster, tmp_path):
    with services(tmp_path / "services", cluster.members) as path:
        yield path


@pytest.fixture
def scheduled(cluster, tmp_path):
    def run(schedule, seconds, code, kill, restart, wait="3"):
        flags = ["--headless", "--nodes", ",".join(cluster.urls), "--scenario", "write-1u", "--duration", str(seconds)]
        flags += ["--wait", wait, "--faults", schedule, "--kill-cmd", kill, "--restart-cmd", restart]
        return hosted_document([*flags, "--yes"], tmp_path, code)["scenarios"][0]

    return run


def test_after_a_failed_restart_the_next_node_is_left_alone(cluster, service, scheduled):
    cluster.move_leader(cluster.members[0])
    schedule = "kill node:2 @500ms for 500ms; kill node:3 @2s for 500ms"
    row = scheduled(schedule, 3, 4, f"{service} KILL {{member}}", "false {member}")
    assert (service.parent / "calls").read_text() == "KILL n2\n"
    assert "(to restart it, run: false)" in row["reasons"][0]["text"]


def test_a_fault_that_was_not_injected_is_inconclusive(scheduled):
    row = scheduled("kill leader @200ms for 500ms", 1, 11, "false {number}", "true {number}")
    assert row["reasons"][0]["word"] == "fault not injected"
    assert "ended with code 1" in row["faults"][0]["not_done"]


def test_a_graceful_kill_and_an_early_return_are_warnings(service, scheduled):
    supervised = f"sh -c '{service} stop {{member}}; sleep 0.5; {service} start {{member}}'"
    row = scheduled("kill leader @1s", 10, 0, supervised, "false {member}", wait="30")
    (finding,) = [one for one in row["findings"] if one["check"] == "faults"]
    assert (row["state"], any(election["transfer"] for election in row["elections"])) == ("marked", True)
    assert "behaved like a graceful stop" in finding["summary"]
    assert "was restarted" in finding["summary"]


@pytest.mark.parametrize(("how", "cause"), [("move", "transfer"), ("kill", "node_gone")])
def test_a_watch_tells_a_transfer_from_a_crash(cluster, tmp_path, how, cause):
    with hosted_watch(cluster.urls, tmp_path) as watch:
        watch.wait_event("leader_serving")
        if how == "move":
            cluster.move_leader(cluster.followers()[0])
        else:
            cluster.leader().process.kill()
        assert watch.wait_event("election")["cause"] == cause


def test_a_drill_on_two_voters_and_a_learner_is_refused_before_any_write(tmp_path):
    with etcd_members(2, steady=True) as cluster:
        cluster.add_learner()
        done = run_hosted(["drill", "--nodes", ",".join(cluster.urls), "--fault", "pause", "--allow-faults"], tmp_path)
        assert (done.returncode, cluster.revision()) == (2, 1), done.stderr
        assert "has 2 and 1 without a vote" in done.stderr


def test_a_schedule_works_from_one_endpoint_with_discovery(cluster, tmp_path):
    flags = ["--headless", "--scenario", "write-1u", "--duration", "3", "--nodes", cluster.urls[0], "--discover"]
    document = hosted_document([*flags, "--allow-faults", "--yes", "--faults", "pause node:3 @500ms for 1s"], tmp_path)
    pause, _ = document["scenarios"][0]["faults"]
    assert pause["node"] in cluster.urls[1:]
    assert pause["recovered_s"] > pause["effect_s"]


def test_faults_that_could_hit_the_wrong_node_or_the_quorum_are_refused_before_any_write(cluster, tmp_path):
    schedule = ["--headless", "--scenario", "write-1u", "--faults", "kill follower @1s"]
    same_host = ["--nodes", cluster.urls[0], "--discover", "--kill-cmd", "true {host}"]
    for flags, words in (
        (["drill", "--nodes", ",".join(one.url for one in cluster.followers())], "the leader, n"),
        (["drill", *same_host], "the same for several nodes: true 127.0.0.1"),
        ([*schedule, *same_host], "the same for several nodes: true 127.0.0.1"),
        ([*schedule[:-1], "pause node:1 @1s for 1s", "--nodes", ",".join(cluster.urls[:2])], "only 2 of 3 voters"),
    ):
        done = run_hosted([*flags, "--allow-faults", "--yes"], tmp_path)
        assert (done.returncode, cluster.revision()) == (2, 1), done.stderr
        assert words in done.stderr


@pytest.mark.skipif(sys.platform != "linux", reason="needs several loopback addresses")
@pytest.mark.timeout(240)
@pytest.mark.slow
def test_the_ssh_recipe_against_a_real_sshd(tmp_path):
    use_recipe(tmp_path, "systemctl")
    with (
        etcd_members(own_addresses=True) as cluster,
        services(tmp_path / "services", cluster.members) as service,
        sshd(tmp_path / "ssh", service) as path,
    ):
        document = document_of([*ROLLING, "--nodes", ",".join(cluster.urls)], tmp_path, PATH=path)
    assert (tmp_path / "ssh/log").read_text().count("Accepted publickey") == 2 * len(document["rounds"])
    assert document["rounds"][-1]["transfer"] is True
    assert_rolled(document)
