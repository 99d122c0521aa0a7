"""The whole program on real etcd, with endpoints that are not simply the voters of one cluster."""

import json

import pytest

from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import hosted, hosted_status, hosted_watch, run_hosted
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd
BENCH = ["--headless", "--json"]
WRITES = ["--scenario", "write-10u", "--rate", "30"]


@pytest.fixture(scope="module")
def trio():
    with etcd_members(3, steady=True) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def other():
    with etcd_members(1) as cluster:
        yield cluster


def wait_for_load(program, cluster):
    program.wait_said("write-10u started")
    before = cluster.key_count()
    wait_for(lambda: cluster.key_count() > before + 30, program.said)


def interrupted_scenario(program):
    program.interrupt()
    return program.scenario(exit_code=130)


@pytest.mark.parametrize(
    "command", ["--headless", "status", "watch --headless", "clean --yes", "drill --allow-faults --yes"]
)
def test_different_clusters_are_refused_before_any_write(trio, other, tmp_path, command):
    before = trio.revision()
    done = run_hosted([*command.split(), "--nodes", ",".join([*trio.urls[:2], *other.urls])], tmp_path)
    assert done.returncode == 2, done.stderr
    assert "different clusters" in done.stderr
    assert (trio.revision(), other.revision()) == (before, 1)


def test_a_node_of_another_cluster_that_comes_up_late_gets_no_write(trio, other, tmp_path):
    (stranger,) = other.members
    stranger.kill()
    flags = [*WRITES, "--duration", "80s", "--nodes", ",".join([*trio.urls, stranger.url])]
    with hosted([*BENCH, *flags], tmp_path) as program:
        wait_for_load(program, trio)
        stranger.start(other.members)
        program.wait_said("belongs to a different cluster")
        wait_for_load(program, trio)
    assert other.revision() == 1


def test_leadership_that_moves_to_an_unlisted_member_is_an_election(trio, tmp_path):
    leader, (listed, unlisted) = trio.leader(), trio.followers()
    flags = [*WRITES, "--duration", "80s", "--nodes", f"{leader.url},{listed.url}"]
    label = f"{unlisted.name}@{unlisted.url.removeprefix('http://')}"
    with hosted([*BENCH, *flags], tmp_path) as program:
        wait_for_load(program, trio)
        trio.move_leader(unlisted)
        program.wait_said(f"{label} leads")
        wait_for_load(program, trio)
        row = interrupted_scenario(program)
    assert (leader.url, label) in [(election["old_leader"], election["new_leader"]) for election in row["elections"]]
    assert unlisted.url not in row["per_node"]
    assert trio.key_count() == 0


def test_a_learner_gets_no_load(tmp_path):
    with etcd_members(1) as cluster:
        voter, learner = cluster.leader(), cluster.add_learner()
        flags = [*BENCH, "--scenario", "mixed-10u", "--rate", "40", "--duration", "1s", "--check-reads"]
        done = run_hosted([*flags, "--nodes", f"{learner.url},{voter.url}"], tmp_path)
        alone = run_hosted([*flags, "--nodes", learner.url], tmp_path)
        code, status = hosted_status([learner.url], tmp_path)
    assert (code, status["health"], status["findings"][0]["kind"]) == (14, "degraded", "not_observed")
    assert done.returncode == 0, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["failures"], list(row["per_node"])) == (0, [voter.url])
    assert alone.returncode == 2
    assert "is a learner" in alone.stderr


def test_the_only_given_member_is_replaced_during_a_run(tmp_path):
    with etcd_members(3, steady=True) as cluster:
        old = cluster.followers()[0]
        flags = [*WRITES, "--duration", "20s", "--nodes", old.url, "--discover"]
        with hosted([*BENCH, *flags, "--report", "html"], tmp_path) as program:
            program.wait_said("write-10u started")
            new = cluster.add_learner()
            program.wait_said("added as a learner; 3 voters, quorum 2")
            cluster.promote(new)
            program.wait_said("n4 promoted to voter; 4 voters, quorum 3")
            cluster.remove(old)
            program.wait_said(f"{old.name} removed; 3 voters, quorum 2")
            program.wait_end()
        assert cluster.key_count() == 0
    (row,) = json.loads(program.printed())["scenarios"]
    steps = [change["kind"] for change in row["membership_changes"] if change["kind"] != "member_updated"]
    assert steps == ["member_added", "member_promoted", "member_removed"]
    assert row["per_node"][new.url] > 0
    verification = row["verification"]
    assert verification["judged"]
    assert (verification["lost"], verification["nodes_read"], verification["nodes"]) == (0, 3, 3)
    assert "n4 promoted to voter" in next(tmp_path.rglob("*.html")).read_text()


def test_a_watch_reports_a_replacement_at_the_same_address(tmp_path):
    with etcd_members(3, steady=True) as cluster, hosted_watch(cluster.urls, tmp_path) as watch:
        old = cluster.followers()[0]
        watch.wait_event("all_agree")
        cluster.remove(old)
        assert watch.wait_event("member_removed")["node"] == old.url
        old.kill()
        new = cluster.add_learner(old.url)
        watch.wait_event("member_added")
        cluster.promote(new)
        assert watch.wait_event("member_promoted")["node"] == old.url
    assert watch.events("node_wrong") == []


def test_an_election_counts_from_the_last_write_if_the_dead_leader_was_unlisted(tmp_path):
    with etcd_members(3) as cluster:
        leader, follower = cluster.leader(), cluster.followers()[0]
        flags = [*WRITES, "--duration", "80s", "--request-timeout", "2s", "--nodes", follower.url]
        with hosted([*BENCH, *flags], tmp_path) as program:
            wait_for_load(program, cluster)
            leader.kill()
            program.wait_said("client stall")
            row = interrupted_scenario(program)
    election = row["elections"][0]
    assert election["serving_s"] > 0.7, "followers wait for about a second, and name the dead leader meanwhile"
    assert election["cause"] not in ("spurious", "transfer")
