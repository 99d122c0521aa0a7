"""`status` on the demo cluster."""

import pytest

from tests.support.health import status_of
from tests.support.odd_servers import free_port
from tests.support.program import run

pytestmark = pytest.mark.heavy


def test_it_prints_only_what_confman_reports_and_saves_nothing(tmp_path):
    done = run(["status", "--demo", "--demo-ports", "auto"], tmp_path)
    assert (done.returncode, done.stderr) == (0, "")
    headline, _, heading, *rows, _, unchecked = done.stdout.splitlines()
    assert headline == "healthy: 3 of 3 voters up, tolerates at most 1 more failure"
    assert heading.split() == ["member", "endpoint", "role", "checks", "term", "latency"]
    assert sorted(row.split()[2] for row in rows) == ["follower", "follower", "leader"]
    assert unchecked.startswith("info: not checked: replication progress; links between members; cluster size")
    assert not (tmp_path / "results").exists()


def test_exit_codes_with_nodes_down(demo, tmp_path):
    dead = f"http://127.0.0.1:{free_port()}"
    code, status = status_of([*demo.urls, dead], tmp_path)
    assert (code, status["health"], status["members"][-1]["role"]) == (14, "degraded", "down")
    code, status = status_of([dead], tmp_path)
    assert (code, status["health"]) == (3, "unavailable")


def test_a_demo_setting_meant_for_benchmarks_does_not_make_it_healthy(tmp_path):
    done = run(["status"], tmp_path, CONFMAN_BENCH_DEMO="true", CONFMAN_BENCH_NODES=f"127.0.0.1:{free_port()}")
    assert done.returncode == 3, done.stderr


@pytest.mark.parametrize("command", ["status", "watch --headless --for 1s"])
def test_ignored_variables_are_mentioned_when_nothing_responds(tmp_path, command):
    dead = f"127.0.0.1:{free_port()}"
    done = run([*command.split(), "--nodes", dead], tmp_path, ETCDCTL_ENDPOINTS=dead)
    assert done.returncode == 3
    assert "--from-env would use ETCDCTL_ENDPOINTS" in done.stderr


def test_endpoints_that_fail_alike_share_one_cause(tmp_path):
    ports = [free_port() for _ in range(3)]
    done = run(["status", *(f"127.0.0.1:{port}" for port in ports)], tmp_path)
    assert (done.returncode, done.stderr.count("connection refused")) == (3, 1), done.stderr
    assert all(f":{port}" in done.stderr for port in ports)
