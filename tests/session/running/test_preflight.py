"""Runs that would harm the cluster are refused before their first write."""

from types import SimpleNamespace

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.core.errors import UsageError
from confman_tui.session.cluster_access.connection_limit import ConnectionLimit
from confman_tui.session.cluster_access.existing_data import refuse_writes
from confman_tui.session.cluster_access.quota import StorageQuota
from confman_tui.session.running.preflight import preflight
from confman_tui.settings.volume import UnconfirmedVolumeError
from confman_tui.systems.vitals import Vitals
from confman_tui.workloads.data.space import USABLE_SHARE, stored_bytes
from tests.support.load_runs import plan
from tests.support.lying_servers import Whole
from tests.support.simulation.session import open_session, settings_of


@pytest.fixture
async def session(simulation, few_keys, slow_polls):
    async with Whole() as cluster, open_session("--duration 1", cluster, interactive=True) as (session, _):
        yield session


async def test_the_seeding_and_all_runs_must_fit_into_the_quota_together(session, monkeypatch):
    async def database_usage(client, node):
        return Vitals(db_bytes=0, quota_bytes=round(stored_bytes(200.5, 1024) / USABLE_SHARE))

    monkeypatch.setattr(ClusterClient, "database_usage", database_usage)
    hundred_writes = plan(rate=10, seconds=10, payload=1024)
    await preflight(session, [hundred_writes])
    with pytest.raises(UnconfirmedVolumeError):
        await preflight(session, [hundred_writes] * 2)

    session.cluster.dataset.quota.confirm()
    await preflight(session, [hundred_writes] * 2)
    with pytest.raises(UsageError, match="of the cluster's quota is left"):
        await preflight(session, [hundred_writes] * 3)
    session.cluster.dataset.seeded = False
    with pytest.raises(UsageError, match="of the cluster's quota is left"):
        await preflight(session, [hundred_writes] * 2)


async def test_only_a_fault_that_makes_requests_hang_allows_fewer_users(session):
    session.cluster.connection_limit = ConnectionLimit(200, "--max-connections")
    plans = [plan(users=20)]
    await preflight(session, plans, fault="kill")
    for fault in ("pause", "isolate"):
        with pytest.raises(UsageError, match="during the fault"):
            await preflight(session, plans, fault=fault)


@pytest.mark.parametrize("writing", ["write-1u", "mixed-10u", "a-workload-file"])
def test_read_only_refuses_any_scenario_that_is_not_known_to_only_read(writing):
    refuse_writes(True, ["read-1u", "read-10u"])
    refuse_writes(False, [writing])
    with pytest.raises(UsageError, match=f"--read-only: {writing} writes"):
        refuse_writes(True, ["read-1u", writing])


@pytest.mark.parametrize(
    ("flags", "is_confirmed"),
    [("", False), ("--yes", True), ("--yes --kill-cmd 'kill {port}' --faults 'kill leader @1s'", False)],
)
def test_a_yes_that_fault_commands_need_allows_no_more_of_the_quota(flags, is_confirmed):
    cluster = SimpleNamespace(urls=[f"http://127.0.0.1:{port}" for port in (1, 2, 3)])
    settings = settings_of(f"--scenario write-1u {flags}", cluster)
    assert StorageQuota(None, None, print, settings).is_confirmed is is_confirmed
