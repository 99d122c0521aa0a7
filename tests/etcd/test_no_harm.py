"""Runs on real clusters that are split, or have a member that does not work."""

import json

import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import hosted, hosted_document, hosted_watch, run_hosted
from tests.support.services import services
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.etcd
RUN = ["--headless", "--scenario", "write-1u", "--poll-timeout", "2s"]


def run_on(urls, home):
    done = run_hosted([*RUN, "--json", "--duration", "1", "--wait", "3s", "--nodes", ",".join(urls)], home)
    assert done.returncode == 0, done.stderr
    return done


def warnings_of(done):
    """Return the text of each warning by its word. A busy machine may add warnings of its own."""
    (row,) = json.loads(done.stdout)["scenarios"]
    return {reason["word"]: reason["text"] for reason in row["reasons"]}


def test_every_command_that_writes_refuses_a_split_brain(tmp_path):
    with etcd_members(steady=True) as cluster:
        alone, other, _ = cluster.members
        cluster.move_leader(other)
        cluster.force_new_cluster(alone)
        for command in ("--headless", "drill --allow-faults", "clean --yes"):
            done = run_hosted(
                [*command.split(), "--nodes", ",".join(cluster.urls)], tmp_path, CONFMAN_BENCH_POLL_TIMEOUT="2s"
            )
            assert (done.returncode, "split brain" in done.stderr) == (2, True), (command, done.stderr)
        assert [cluster.call(one, "kv/range", key="AA==")["header"]["revision"] for one in (alone, other)] == ["1", "1"]


def test_one_listed_member_and_a_dead_one(tmp_path):
    with etcd_members(steady=True) as cluster:
        cluster.move_leader(cluster.members[0])
        assert "node down" not in warnings_of(run_on(cluster.urls[:1], tmp_path))
        cluster.members[2].kill()
        done = run_on(cluster.urls[:1], tmp_path)
    assert "n3 was down at the end of the run" in warnings_of(done)["node down"]
    assert done.stderr.index("the quota is not checked on n2, n3") < done.stderr.index("seeding")
    assert "keys are removed on n1; not checked on n2, n3" in done.stderr


def test_a_partition_is_the_cause_of_its_election_and_the_cut_off_member_a_warning(tmp_path):
    with EtcdCluster(relay=True) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        with hosted_watch(cluster.urls, tmp_path, "--poll-timeout", "2s") as watch:
            watch.wait_event("all_agree")
            cluster.isolate(watch.wait_event("leader_serving")["node"])
            assert watch.wait_event("election")["cause"] == "partition"
        assert "node not serving" in warnings_of(run_on(cluster.urls, tmp_path))


def test_a_lost_quorum_is_not_spurious(tmp_path):
    with etcd_members() as cluster:
        followers = cluster.followers()
        with hosted([*RUN, "--json", "--duration", "10", "--nodes", ",".join(cluster.urls)], tmp_path) as program:
            program.wait_said("req/s")
            for member in followers:
                member.kill()
            program.wait_said("is no longer the leader")
            for member in followers:
                member.start(cluster.members)
            row = program.scenario()
    assert "node_gone" in [election["cause"] for election in row["elections"]]


def test_a_drill_undoes_its_fault_when_no_leader_is_elected(tmp_path):
    with etcd_members() as cluster, services(tmp_path / "services", cluster.members) as service:
        cluster.move_leader(cluster.members[0])
        # The kill takes a second member with it, so only the undo can bring back a quorum.
        kill = f"sh -c '{service} KILL n3; {service} KILL {{member}}'"
        flags = ["drill", "--nodes", ",".join(cluster.urls), "--poll-timeout", "2s", "--wait", "20", "--kill-cmd", kill]
        flags += ["--restart-cmd", f"{service} start {{member}}", "--rate", "20", "--poll-alert", "250ms", "--yes"]
        document = hosted_document(flags, tmp_path, exit_code=4)
        assert (service.parent / "calls").read_text().splitlines() == ["KILL n3", "KILL n1", "start n1"]
    assert document["reasons"][0]["word"] == "no leader after the fault"
    assert "no working leader for 2" in document["reasons"][0]["text"], "as long as --wait"
