"""Real Consul behind a balancer, and with a server that leaves or is dead."""

import pytest

from tests.support.balancer import balancer
from tests.support.consul import STEADY, consul_cluster
from tests.support.health import events_of, status_of
from tests.support.program import StartedProgram, run
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul
PATIENT = ["--poll-timeout", "2s"]
RUN = ["--headless", "--scenario", "mixed-10u", "--duration", "1", *PATIENT]


def test_a_balancer_is_recognized_and_a_benchmark_runs_through_it(consul, tmp_path):
    with balancer(consul.urls) as url:
        code, health = status_of([url], tmp_path, *PATIENT)
        done = run([*RUN, "--nodes", url], tmp_path)
    assert (code, sorted(one["role"] for one in health["members"])) == (0, ["follower", "follower", "leader", "proxy"])
    assert (done.returncode, consul.keys("bench-")) == (0, []), done.stderr
    assert "is a load balancer" in done.stderr
    (summary,) = tmp_path.glob("**/runs/*/*_summary.json")
    assert '"end state"' not in summary.read_text(encoding="utf-8")


def test_a_leader_that_leaves_is_gone(tmp_path):
    with consul_cluster() as cluster:
        watch = StartedProgram(["watch", "--json", *cluster.flags, *PATIENT], tmp_path)
        try:
            wait_for(lambda: events_of(watch, "all_agree"), watch.said)
            cluster.http.put(f"{cluster.leader().url}/v1/agent/leave", timeout=60)
            election = wait_for(lambda: events_of(watch, "election"), watch.output.read_text)[0]
        finally:
            watch.process.terminate()
            watch.wait_end()
    assert election["cause"] in ("node_gone", "transfer"), election  # newer versions hand over first


def test_a_dead_server_that_is_not_listed_is_a_warning(tmp_path):
    with consul_cluster(config={**STEADY, "autopilot": {"cleanup_dead_servers": False}}) as cluster:
        leader, dead = cluster.leader(), cluster.followers()[0]
        dead.kill()
        wait_for(lambda: status_of([leader.url], tmp_path, *PATIENT)[0] != 0, "autopilot to notice")
        done = run([*RUN, "--nodes", leader.url], tmp_path)
    said = f"{dead.name} was down at the end of the run"
    assert (done.returncode, said in done.stdout) == (0, True), done.stdout + done.stderr
    assert done.stdout.startswith("passed with warnings")
