"""Whether Confman's audit trail is on: how that is found out and recorded, and what is said of the space."""

import asyncio
import re
from pathlib import Path

import pytest

from confman_tui.core.errors import EXIT_OK
from confman_tui.session.cluster_access import permanent_space
from confman_tui.storage.runs.run_store import RunStore
from tests.support.simulation.audited import AuditedCluster
from tests.support.simulation.session import open_session, request_scenarios, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

READ = "--scenario read-1u --count 3"


@pytest.fixture
async def cluster(simulation):
    async with AuditedCluster() as cluster:
        yield cluster


def saved():
    return [run.audit_trail for run in sorted(RunStore(Path("results")).runs(), key=lambda run: run.started)]


async def test_a_series_asks_once_in_a_new_namespace_and_leaves_only_two_events(cluster):
    await run_command("--scenario write-1u --users 1,2 --step 1 --no-cleanup", cluster)
    (namespace,) = cluster.asked
    assert cluster.events_in(namespace) == 2
    assert namespace not in cluster.namespaces
    assert saved() == [True] * 3


async def test_old_events_do_not_count(cluster):
    documents = [(await run_command(f"{READ} --json", cluster)).document]
    cluster.is_audited = False
    documents.append((await run_command(f"{READ} --json", cluster)).document)
    assert [document["scenarios"][0]["audit_trail"] for document in documents] == saved() == [True, False]


@pytest.mark.parametrize("response", [(403, None), (404, None), (500, None), (200, b"<html>"), (200, [{"a": 1}])])
async def test_any_other_response_means_unknown_and_disturbs_no_run(cluster, response):
    cluster.audit_response = response
    ended = await run_command(f"{READ} --repeat 2", cluster)
    assert (ended.exit_code, ended.result.outcome.failures, len(cluster.asked)) == (EXIT_OK, 0, 1)
    assert saved() == [None] * 2
    assert "audit" not in ended.stderr
    assert not cluster.namespaces


async def test_a_namespace_whose_deletion_failed_goes_with_the_cleanup(cluster, monkeypatch):
    namespaces = cluster._namespaces

    def failing_until_claimed(method, name):
        is_refused = method == "DELETE" and "bench-small-owner" not in cluster.namespaces and not cluster.asked
        return (500, None, None) if is_refused else namespaces(method, name)

    monkeypatch.setattr(cluster, "_namespaces", failing_until_claimed)
    ended = await run_command(READ, cluster)
    assert (ended.exit_code, saved(), cluster.namespaces) == (EXIT_OK, [True], {})
    assert "earlier run" not in ended.stderr


async def test_a_read_only_run_does_not_ask(cluster):
    cluster.store("mine", "key", "value")
    await run_command(f"{READ} --read-only --namespace mine", cluster)
    assert (saved(), cluster.events, cluster.asked) == ([None], [], [])


async def test_the_dashboard_asks_again_after_a_restart(cluster):
    async with open_session("--count 3", cluster, interactive=True) as (session, recorded):
        await request_scenarios(session, recorded, ("read-1u",))
        await cluster.restart(lambda: setattr(cluster, "is_audited", False))
        await asyncio.sleep(10)
        await request_scenarios(session, recorded, ("read-1u",), ("read-1u",))
    assert (saved(), len(cluster.asked)) == ([True, False, False], 2)


@pytest.mark.parametrize("is_audited", [True, False])
async def test_values_below_a_blob_get_a_warning_and_a_total_that_is_what_stayed(cluster, monkeypatch, is_audited):
    monkeypatch.setattr(permanent_space, "MIN_REPORTED_BYTES", 200_000)
    cluster.is_audited = is_audited
    ended = await run_command("--scenario write-stress-10u --payload 10KB --count 20 --repeat 2", cluster)
    said = re.findall(r"(up to|about) ([0-9.]+) KB .*audit trail", ended.recorded.texts())
    assert [kind for kind, _ in said] == (["up to", "about"] if is_audited else [])
    if is_audited:
        assert float(said[1][1]) * 1024 == pytest.approx(sum(size for _, size in cluster.events), rel=0.03)
