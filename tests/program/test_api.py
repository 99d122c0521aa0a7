"""`confman_tui.api` with real demo clusters, as pytest and scripts use it."""

import asyncio
import os
import re
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path

import httpx
import psutil
import pytest

from confman_tui import api
from tests.support.odd_servers import free_port
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

MANUAL = Path(__file__).parents[2] / "confman_tui/docs/api.md"
KEY = {"X-Api-Key": "confman_dev_abc123"}
LONG_RUN = """
import sys
from confman_tui import api

with api.connect(nodes=sys.argv[1:]) as cluster:
    cluster.run(scenario="write-1u", duration="200s")
"""
MODE_FILE = """
import os
from locust import HttpUser, constant, task

class Client(HttpUser):
    wait_time = constant(0.1)

    @task
    def look(self):
        self.client.get("/health", name=os.getenv("MODE", "default") + os.getenv("VAULT_TOKEN", "")[:1])
        self.environment.runner.quit()
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with api.demo(
        demo_ports="auto", demo_nodes=1, poll_timeout="2s", output_dir=tmp_path_factory.mktemp("results")
    ) as cluster:
        yield cluster


def namespaces(cluster):
    return httpx.get(f"{cluster.nodes[0]}/api/v1/namespaces", headers=KEY, timeout=30).json()


def running(processes):
    return [one for one in psutil.wait_procs(processes, timeout=0)[1] if one.status() != psutil.STATUS_ZOMBIE]


def test_the_example_of_the_manual_passes(tmp_path):
    example = re.search(r"```python\n(.*?)```", MANUAL.read_text(encoding="utf-8"), flags=re.DOTALL)[1]
    (tmp_path / "test_cluster.py").write_text(example.replace("api.demo(out", 'api.demo(demo_ports="auto", out'))
    variables = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-q"]
    ran = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True)
    assert "2 passed" in ran.stdout, ran.stdout


@pytest.fixture(scope="module")
def result(cluster):
    """Of one run, with a threshold that fails and one that holds."""
    return cluster.run("write-1u", duration=timedelta(seconds=1), threshold=["write.p(99) < 0.001ms", "lost.count==0"])


def test_a_result_has_the_metrics_of_its_json_and_the_keys_are_removed(cluster, result):
    (scenario,) = result.json["scenarios"]
    assert result.throughput == scenario["rps"] > 0
    assert result.percentiles.p99_ms == scenario["p99_us"] / 1000
    assert ("durability", "passed") in [(finding.check, finding.status) for finding in result.findings]
    wait_for(lambda: not namespaces(cluster))


def test_a_failed_threshold_is_a_result(result):
    assert (result.passed, result.exit_code) == (False, 9)
    assert "threshold" in result.summary


def test_thresholds_and_requests_by_name(result):
    slow = result.thresholds["write.p(99)"]
    assert (slow.passed, slow.limit, slow.unit) == (False, 1, "us")
    assert slow.value == round(result.requests["put"].p99_ms * 1000)
    assert result.thresholds["write.p(99) < 0.001ms"] is slow
    assert [threshold.passed for threshold in result.thresholds.values()] == [False, True]
    with pytest.raises(KeyError, match="there are: put"):
        result.requests["get"]


def test_scenarios_are_named_in_one_way_only(cluster):
    with pytest.raises(api.UsageError, match="not both"):
        cluster.run("write-1u", scenario="read-1u")


def test_several_runs_have_no_common_throughput(cluster):
    result = cluster.run(scenario=["write-1u", "mixed-10u"], duration=0.5)
    assert result.passed, result.summary
    assert [run.name for run in result.runs] == ["write-1u", "mixed-10u"]
    with pytest.raises(ValueError, match="2 runs"):
        _ = result.throughput


def test_a_capacity_search_gives_the_capacity_of_its_json(cluster):
    search = cluster.capacity(step="1s", max_rate=20, threshold="write.p(99)<2s")
    assert search.runs
    assert search.capacity == search.json["capacity_rps"]


def test_the_environment_is_read_at_each_call(cluster, tmp_path, monkeypatch):
    (tmp_path / "mode.py").write_text(MODE_FILE)
    monkeypatch.setenv("MODE", "chosen")
    monkeypatch.setenv("VAULT_TOKEN", "!token")
    monkeypatch.setitem(os.environb, b"NOT_UTF_8", b"\xff")
    result = cluster.run(locustfile=tmp_path / "mode.py", users=1, duration="5m")
    assert list(result.requests) == ["GET chosen!"]
    assert result.requests["chosen!"].requests == result.runs[0].requests


@pytest.mark.parametrize(
    ("flags", "cause"),
    [
        ({"duraton": 1}, "did you mean --duration"),
        ({"duration": "soon"}, "--duration"),
        ({"duration": True}, "needs a value"),
        ({"faults": "tickle leader @1s"}, "tickle"),
        ({"rounds": 2}, "drill"),
        ({"nodes": []}, "api.connect"),
        ({"help": True}, "command line only"),
    ],
)
def test_a_bad_argument_raises_and_the_cluster_stays_usable(cluster, flags, cause):
    with pytest.raises(api.UsageError, match=cause):
        cluster.run(**flags)


def test_an_unreachable_cluster_raises_and_leaves_no_process():
    before = psutil.Process().children()
    with pytest.raises(api.ClusterError):
        api.connect(nodes=[f"127.0.0.1:{free_port()}"])
    assert psutil.Process().children() == before


def test_it_works_on_a_thread_and_in_an_event_loop_and_ignores_the_users_settings(cluster, tmp_path, monkeypatch):
    (tmp_path / "confman-tui").mkdir()
    (tmp_path / "confman-tui/config.toml").write_text("not toml")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.setenv("CONFMAN_BENCH_SYSTEM", "consul")

    async def health():
        with api.connect(endpoints=cluster.nodes, poll_timeout="2s") as connected:
            return connected.status().json["health"]

    with ThreadPoolExecutor() as pool:
        assert pool.submit(asyncio.run, health()).result() == "healthy"


CLOSING_CALLER = """
import signal, sys, threading
import psutil
handlers = [signal.getsignal(number) for number in signal.valid_signals()]
from confman_tui import api
with api.demo(demo_nodes=1) as cluster:
    cluster.status()
    started = psutil.Process().children(recursive=True)
assert not cluster.nodes[0].endswith(":6100")
assert all(process.status() == psutil.STATUS_ZOMBIE for process in started if process.is_running())
assert threading.active_count() == 1
assert handlers == [signal.getsignal(number) for number in signal.valid_signals()]
assert not {"gevent", "locust", "textual", "uvloop"} & set(sys.modules)
try:
    cluster.status()
except api.UsageError as error:
    print(error)
"""


def test_the_caller_is_not_patched_and_a_closed_cluster_leaves_nothing(tmp_path):
    command = [sys.executable, "-X", "dev", "-c", CLOSING_CALLER]
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert ran.stderr == ""
    assert "closed" in ran.stdout


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_an_interrupted_or_killed_caller_leaves_no_process_and_no_key(cluster, tmp_path, number):
    wait_for(lambda: not namespaces(cluster))
    script = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)" + LONG_RUN
    with subprocess.Popen([sys.executable, "-c", script, *cluster.nodes], cwd=tmp_path) as caller:
        try:
            wait_for(lambda: list(tmp_path.glob("results/runs/*/*")))
            started = psutil.Process(caller.pid).children(recursive=True)
            assert namespaces(cluster)
        finally:
            caller.send_signal(number)
    if number == signal.SIGINT:
        assert not running(started)
    wait_for(lambda: not running(started))
    wait_for(lambda: not namespaces(cluster))
