"""Real Consul behind a balancer, and with a server that leaves or is dead."""

import pytest

from tests.support.balancer import balancer
from tests.support.consul import STEADY, consul_cluster
from tests.support.hosted_program import hosted_status, hosted_watch, run_hosted
from tests.support.light_runs import BRIEF_RUN, PATIENT
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul
RUN = [*BRIEF_RUN, "--scenario", "mixed-10u"]


def test_a_balancer_is_recognized_and_a_benchmark_runs_through_it(consul, tmp_path):
    with balancer(consul.urls) as url:
        code, health = hosted_status([url], tmp_path, *PATIENT)
        done = run_hosted([*RUN, "--nodes", url], tmp_path)
    assert (code, sorted(one["role"] for one in health["members"])) == (0, ["follower", "follower", "leader", "proxy"])
    assert (done.returncode, consul.keys("bench-")) == (0, []), done.stderr
    assert "is a load balancer" in done.stderr
    (summary,) = tmp_path.glob("**/runs/*/*_summary.json")
    assert '"end state"' not in summary.read_text(encoding="utf-8")


def test_a_leader_that_leaves_is_gone(tmp_path):
    with consul_cluster() as cluster, hosted_watch(cluster.urls, tmp_path, *PATIENT) as watch:
        watch.wait_event("all_agree")
        cluster.http.put(f"{cluster.leader().url}/v1/agent/leave", timeout=60)
        election = watch.wait_event("election")
    assert election["cause"] in ("node_gone", "transfer"), election  # newer versions hand over first


def test_a_dead_server_that_is_not_listed_is_a_warning(tmp_path):
    with consul_cluster(config={**STEADY, "autopilot": {"cleanup_dead_servers": False}}) as cluster:
        leader, dead = cluster.leader(), cluster.followers()[0]
        dead.kill()
        report = f"{leader.url}/v1/operator/autopilot/health"
        wait_for(lambda: '"failed"' in cluster.http.get(report).text, "autopilot to notice")
        assert hosted_status([leader.url], tmp_path, *PATIENT)[0] == 14
        done = run_hosted([*RUN, "--nodes", leader.url], tmp_path)
    said = f"{dead.name} was down at the end of the run"
    assert (done.returncode, said in done.stdout) == (0, True), done.stdout + done.stderr
    assert done.stdout.startswith("passed with warnings")
