"""A proxy that throttles or denies, in front of real servers. ``tests/session/test_refusals.py`` has the same cases for
Confman and a plug-in, in the simulation."""

import json
from collections.abc import Callable
from contextlib import contextmanager
from dataclasses import dataclass, field

import pytest

from tests.support.consul import consul_cluster
from tests.support.etcd_members import etcd_members
from tests.support.program import StartedProgram, run
from tests.support.refusing_proxy import refusing_proxies
from tests.support.vault import vault_cluster

# The long timeout keeps a busy machine from looking like a lost leader.
RUN = ["--headless", "--json", "--scenario", "write-1u", "--rate", "100", "--poll-timeout", "5s", "--duration"]


@dataclass
class Store:
    urls: list[str]
    has_our_keys: Callable[[], bool]
    flags: list[str] = field(default_factory=list)
    variables: dict[str, str] = field(default_factory=dict)


@contextmanager
def etcd_store():
    with etcd_members() as cluster:
        yield Store(cluster.urls, lambda: cluster.key_count() > 0, ["--protocol", "http"])


@contextmanager
def consul_store():
    with consul_cluster(config={"performance": {"raft_multiplier": 3}}) as cluster:
        yield Store(cluster.urls, lambda: bool(cluster.keys("bench-")))


@contextmanager
def vault_store():
    with vault_cluster() as cluster:
        urls, token = [server.url for server in cluster.servers], {"CONFMAN_BENCH_API_KEY": cluster.token}
        yield Store(urls, lambda: cluster.secrets() != ["mine", "mine"], variables=token)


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
    pytest.param(etcd_store, id="etcd", marks=[pytest.mark.etcd, pytest.mark.slow]),
    pytest.param(consul_store, id="consul", marks=[pytest.mark.consul, pytest.mark.slow]),
    pytest.param(vault_store, id="vault", marks=[pytest.mark.vault, pytest.mark.slow]),
]


@pytest.mark.parametrize("open_store", SYSTEMS)
@pytest.mark.alone
def test_refusals_are_not_blamed_on_the_cluster(open_store, tmp_path):
    with open_store() as store, refusing_proxies(store.urls) as proxies:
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
@pytest.mark.etcd
@pytest.mark.alone
def test_a_whole_session_fits_under_25_requests_a_second(tmp_path):
    with etcd_store() as store, refusing_proxies(store.urls) as proxies:
        proxies.limit_per_s, proxies.retry_after = 25, "1"
        with started(store, proxies, tmp_path, "2s") as program:
            code, findings = result_without_blame(program)
        assert (code, store.has_our_keys(), findings["durability"]["status"]) == (0, False, "passed"), program.said()
