"""`confman_tui.api` with real demo clusters, as pytest and scripts use it."""

import asyncio
import re
import signal
import subprocess
import sys
import threading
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


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with api.demo(demo_ports="auto", poll_timeout="2s", output_dir=tmp_path_factory.mktemp("results")) as cluster:
        yield cluster


def namespaces(cluster):
    return httpx.get(f"{cluster.nodes[0]}/api/v1/namespaces", headers=KEY, timeout=30).json()


def running(processes):
    return [one for one in psutil.wait_procs(processes, timeout=0)[1] if one.status() != psutil.STATUS_ZOMBIE]


def test_the_example_of_the_manual_passes(tmp_path):
    example = re.search(r"```python\n(.*?)```", MANUAL.read_text(encoding="utf-8"), flags=re.DOTALL)[1]
    (tmp_path / "test_cluster.py").write_text(example.replace("api.demo(out", 'api.demo(demo_ports="auto", out'))
    ran = subprocess.run([sys.executable, "-m", "pytest", "-q"], cwd=tmp_path, capture_output=True, text=True)
    assert "2 passed" in ran.stdout, ran.stdout


def test_a_result_has_the_metrics_of_its_json_and_the_keys_are_removed(cluster):
    result = cluster.run(scenario="write-1u", duration=timedelta(seconds=1))
    (scenario,) = result.json["scenarios"]
    assert result.passed, result.summary
    assert result.throughput == scenario["rps"] > 0
    assert result.percentiles.p99_ms == scenario["p99_us"] / 1000
    assert ("durability", "passed") in [(finding.check, finding.status) for finding in result.findings]
    wait_for(lambda: not namespaces(cluster))


def test_a_failed_threshold_is_a_result(cluster):
    result = cluster.run(scenario=["read-1u", "write-1u"], duration=1, threshold=["requests.p(99)<0.001ms"])
    assert (result.passed, result.exit_code) == (False, 9)
    assert "threshold" in result.summary
    assert [run.name for run in result.runs] == ["read-1u", "write-1u"]
    with pytest.raises(ValueError, match="2 runs"):
        _ = result.throughput


@pytest.mark.parametrize(
    ("flags", "cause"),
    [
        ({"duraton": 1}, "did you mean --duration"),
        ({"duration": "soon"}, "--duration"),
        ({"duration": True}, "needs a value"),
        ({"faults": "tickle leader @1s"}, "tickle"),
        ({"rounds": 2}, "drill"),
        ({"nodes": ["127.0.0.1:1"]}, "api.connect"),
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


@pytest.mark.alone
def test_a_drill_and_a_capacity_search_share_one_demo_cluster(tmp_path):
    threads = threading.active_count()
    with api.demo(demo_ports="auto", output_dir=tmp_path) as cluster:
        started = psutil.Process(cluster._process.pid).children(recursive=True)
        drill = cluster.drill(rounds=1)
        search = cluster.capacity(step="1s", max_rate=20, threshold="write.p(99)<2s")
    assert drill.passed, drill.summary
    assert drill.elections[0].write_downtime_s == drill.json["rounds"][0]["without_writes_s"]
    assert drill.elections[0].uncertainty_s == drill.json["rounds"][0]["uncertainty_s"]
    assert search.runs
    assert search.capacity == search.json["capacity_rps"]
    assert not running(started)
    assert threading.active_count() <= threads
    with pytest.raises(api.UsageError, match="closed"):
        cluster.status()


def test_the_caller_is_not_patched():
    check = """
import signal, sys
handlers = [signal.getsignal(number) for number in signal.valid_signals()]
from confman_tui import api
with api.demo(demo_ports="auto", demo_nodes=1) as cluster:
    cluster.status()
assert handlers == [signal.getsignal(number) for number in signal.valid_signals()]
assert not {"gevent", "locust", "textual", "uvloop"} & set(sys.modules)
"""
    assert subprocess.run([sys.executable, "-X", "dev", "-c", check], capture_output=True).stderr == b""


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
