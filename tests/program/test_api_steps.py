"""What `confman_tui.api` offers a test suite: hidden secrets, clusters of its own, its environment, and steps."""

import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from confman_tui import api
from tests.support.odd_servers import free_port

pytestmark = pytest.mark.heavy

FAILING_TESTS = """
import os
from confman_tui import api

NODES = ["127.0.0.1:{port}"]

def test_from_the_environment():
    api.connect(nodes=NODES)

def test_from_keywords():
    api.connect(nodes=NODES, user="me", password=os.environ["OTHER"], kill_cmd=os.environ["OTHER"], wait="soon")
"""
MODE_FILE = """
import os
from locust import HttpUser, constant, task

class Client(HttpUser):
    wait_time = constant(0.1)

    @task
    def look(self):
        self.client.get("/health", name=os.getenv("MODE", "default") + os.getenv("VAULT_TOKEN", "")[:1])
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with api.demo(poll_timeout="1s", output_dir=tmp_path_factory.mktemp("results")) as cluster:
        yield cluster


def test_no_secret_is_in_pytests_report_even_with_locals(tmp_path):
    (tmp_path / "test_cluster.py").write_text(FAILING_TESTS.format(port=free_port()))
    secrets = {"CONFMAN_BENCH_API_KEY": "hunter2-key", "OTHER": "hunter2-password"}
    command = [sys.executable, "-m", "pytest", "-vv", "--showlocals", "--tb=long", "--junitxml", "report.xml"]
    ran = subprocess.run(command, cwd=tmp_path, env=os.environ | secrets, capture_output=True, text=True)
    assert "2 failed" in ran.stdout
    assert "(hidden)" in ran.stdout
    assert "hunter2" not in ran.stdout + (tmp_path / "report.xml").read_text()


@pytest.mark.parametrize("same_ports", [False, True])
def test_two_demos_at_once_never_share_nodes(tmp_path, same_ports):
    together, ports = threading.Barrier(2), [free_port()] if same_ports else None

    def start(_):
        together.wait()
        try:
            return api.demo(demo_nodes=1, demo_ports=ports, output_dir=tmp_path)
        except api.UsageError:
            return None

    with ThreadPoolExecutor(2) as pool:
        clusters = list(filter(None, pool.map(start, range(2))))
    for one in clusters:
        one.close()
    assert len({one.nodes for one in clusters}) == len(clusters) == (1 if same_ports else 2)


def test_the_environment_is_read_at_each_call(cluster, tmp_path, monkeypatch):
    (tmp_path / "mode.py").write_text(MODE_FILE)
    monkeypatch.setenv("MODE", "chosen")
    monkeypatch.setenv("VAULT_TOKEN", "!token")
    monkeypatch.setitem(os.environb, b"NOT_UTF_8", b"\xff")
    result = cluster.run(locustfile=tmp_path / "mode.py", users=1, duration="1s")
    assert list(result.requests) == ["GET chosen!"]
    assert result.requests["chosen!"].requests == result.runs[0].requests


def test_thresholds_and_requests_by_name(cluster):
    result = cluster.run("write-1u", duration=1, threshold=["write.p(99) < 0.001ms", "lost.count==0"])
    slow = result.thresholds["write.p(99)"]
    assert (slow.passed, slow.limit, slow.unit) == (False, 1, "us")
    assert slow.value == round(result.requests["put"].p99_ms * 1000)
    assert result.thresholds["write.p(99) < 0.001ms"] is slow
    assert [one.passed for one in result.thresholds.values()] == [False, True]
    with pytest.raises(KeyError, match="there are: put"):
        result.requests["get"]
    with pytest.raises(api.UsageError, match="not both"):
        cluster.run("write-1u", scenario="read-1u")


@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_a_tests_own_fault_lasts_until_it_is_undone_and_never_costs_the_quorum(cluster, fault):
    old = cluster.leader
    assert getattr(cluster, fault)("leader") == old
    assert cluster.leader != old
    with pytest.raises(api.UsageError, match="a quorum needs 2"):
        cluster.kill("follower")
    assert cluster.status().json["health"] == "degraded"
    assert cluster.restart(old) == old
    assert cluster.status().json["health"] == "healthy"


def test_a_running_node_is_restarted_and_a_stranger_refused(cluster):
    assert cluster.restart("follower") in cluster.nodes
    with pytest.raises(api.UsageError, match="not one of this cluster's nodes"):
        cluster.pause("127.0.0.1:1")


def test_on_your_own_cluster_a_step_needs_a_command_and_consent(cluster, tmp_path):
    with api.connect(nodes=cluster.nodes, poll_timeout="2s") as own, pytest.raises(api.UsageError, match="-cmd"):
        own.kill("follower")
    with (
        api.connect(nodes=cluster.nodes, poll_timeout="2s", kill_cmd=f"touch {tmp_path}/{{port}}") as own,
        pytest.raises(api.UsageError, match="yes=True"),
    ):
        own.kill("follower")
    assert not list(tmp_path.glob("[0-9]*"))
