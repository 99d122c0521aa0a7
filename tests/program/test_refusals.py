"""A proxy that throttles or denies, in front of every system: no election, no downtime, no key left unmentioned."""

import json
from collections.abc import Callable
from contextlib import contextmanager
from dataclasses import dataclass, field

import httpx
import pytest

from tests.support.consul import consul_cluster
from tests.support.etcd_members import etcd_members
from tests.support.plugins import MINIMAL, odd_store
from tests.support.program import StartedProgram, run
from tests.support.ready_cluster import ready_cluster
from tests.support.refusing_proxy import refusing_proxies
from tests.support.vault import vault_cluster
from tests.support.waiting import wait_for

# The long timeout keeps a busy machine from looking like a lost leader.
RUN = ["--headless", "--json", "--scenario", "write-1u", "--rate", "100", "--poll-timeout", "5s", "--duration"]


@dataclass
class Store:
    urls: list[str]
    has_our_keys: Callable[[], bool]
    flags: list[str] = field(default_factory=list)
    variables: dict[str, str] = field(default_factory=dict)


@contextmanager
def demo_store(folder):
    with ready_cluster(3, (1500, 3000)) as cluster:
        url, key = f"{cluster.urls[0]}/api/v1/namespaces", {"X-Api-Key": "confman_dev_abc123"}
        yield Store(
            list(cluster.urls), lambda: "bench-" in httpx.get(url, headers=key, trust_env=False).raise_for_status().text
        )


@contextmanager
def etcd_store(folder):
    with etcd_members() as cluster:
        yield Store(cluster.urls, lambda: cluster.key_count() > 0, ["--protocol", "http"])


@contextmanager
def consul_store(folder):
    with consul_cluster(config={"performance": {"raft_multiplier": 3}}) as cluster:
        yield Store(cluster.urls, lambda: bool(cluster.keys("bench-")))


@contextmanager
def vault_store(folder):
    with vault_cluster() as cluster:
        urls, token = [server.url for server in cluster.servers], {"CONFMAN_BENCH_API_KEY": cluster.token}
        yield Store(urls, lambda: cluster.secrets() != ["mine", "mine"], variables=token)


@contextmanager
def plugin_store(folder):
    (folder / "store.py").write_text(MINIMAL)
    with odd_store() as store:
        yield Store(store.urls, lambda: len(store.data) > 1, ["--system", "store.py"])


@contextmanager
def started(store, proxies, folder, duration):
    program = StartedProgram([*RUN, duration, *proxies.flags, *store.flags], folder, **store.variables)
    try:
        program.wait_said(" started", 120)
        yield program
    finally:
        program.process.kill()


def result_without_blame(program):
    """Wait for the end, and return (exit code, the run's findings by check) after checking that nothing is blamed."""
    code = program.wait_end(240)
    assert program.output.read_text(), program.said()
    (row,) = json.loads(program.output.read_text())["scenarios"]
    assert (row["elections"], row["outages"], row["verification"]["lost"]) == ([], [], 0), program.said()
    assert not [word for word in ("is no longer the leader", "is down", "unavailable") if word in program.said()], (
        program.said()
    )
    return code, {finding["check"]: finding for finding in row["findings"]}


SYSTEMS = [
    pytest.param(demo_store, id="demo", marks=pytest.mark.heavy),
    pytest.param(etcd_store, id="etcd", marks=[pytest.mark.etcd, pytest.mark.slow]),
    pytest.param(consul_store, id="consul", marks=[pytest.mark.consul, pytest.mark.slow]),
    pytest.param(vault_store, id="vault", marks=[pytest.mark.vault, pytest.mark.slow]),
    pytest.param(plugin_store, id="plug-in", marks=pytest.mark.slow),
]


@pytest.mark.parametrize("open_store", SYSTEMS)
@pytest.mark.alone
def test_refusals_are_not_blamed_on_the_cluster(open_store, tmp_path):
    with open_store(tmp_path) as store, refusing_proxies(store.urls) as proxies:
        with started(store, proxies, tmp_path, "2s") as program:
            proxies.limit_per_s = 25
            code, findings = result_without_blame(program)
        assert (code, store.has_our_keys()) == (0, False), program.said()
        assert findings["durability"]["status"] == "passed"
        assert "measured the rate limit" in findings["rate limit"]["summary"]

        proxies.limit_per_s = None
        with started(store, proxies, tmp_path, "3s") as program:
            proxies.denies = True
            code, findings = result_without_blame(program)
        assert (code, findings["durability"]["status"]) == (11, "inconclusive"), program.said()
        assert findings["access"]["metrics"]["denied"] > 0
        assert store.has_our_keys()
        assert "stay on the cluster" in program.said()

        status = run(["status", *proxies.flags, *store.flags], tmp_path, **store.variables)
        assert (status.returncode, "refused by the proxy" in status.stderr, "down" in status.stdout) == (
            3,
            True,
            False,
        ), status.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    "open_store",
    [pytest.param(etcd_store, id="etcd", marks=pytest.mark.etcd), pytest.param(plugin_store, id="plug-in")],
)
@pytest.mark.alone
def test_a_whole_session_fits_under_25_requests_a_second(open_store, tmp_path):
    with open_store(tmp_path) as store, refusing_proxies(store.urls) as proxies:
        proxies.limit_per_s, proxies.retry_after = 25, "1"
        with started(store, proxies, tmp_path, "2s") as program:
            code, findings = result_without_blame(program)
        assert (code, store.has_our_keys(), findings["durability"]["status"]) == (0, False, "passed"), program.said()


@pytest.mark.slow
def test_a_watch_that_ends_blind_passes_no_threshold(demo, tmp_path):
    with refusing_proxies(list(demo.urls)) as proxies:
        flags = ["--for", "8s", "--poll-timeout", "5s", "--threshold", "elections.count<1", *proxies.flags]
        watch = StartedProgram(["watch", "--headless", *flags], tmp_path)
        try:
            wait_for(lambda: "leads" in watch.output.read_text() + watch.said(), watch.said)
            proxies.denies = True
            assert watch.wait_end() == 3, watch.said()
        finally:
            watch.process.kill()
    assert "the nodes refuse the polls" in watch.said()
