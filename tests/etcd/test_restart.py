"""The user restarts real etcd under an open dashboard."""

import asyncio
import base64
import shutil
import time

import pytest

from confman_tui.cli import make_local_cluster
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_OK
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.session.events import ClusterRestarted
from confman_tui.session.opening import open_cluster
from confman_tui.session.running.seeding import reset_to_seeded
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.session import Session
from tests.support.etcd_members import etcd_members
from tests.support.session_events import RecordedEvents, settings_for
from tests.support.waiting import until

pytestmark = pytest.mark.etcd


async def restart(cluster, recorded, *, wipe=False):
    """Stop all members, wait until the session has seen that, and start them."""
    known = len(recorded.of(ClusterRestarted))
    since = len(recorded.events)
    for member in cluster.members:
        member.kill()
        if wipe:
            shutil.rmtree(member.folder / member.name)
    await until(lambda: any(getattr(event, "view", None) and event.view.is_away for event in recorded.events[since:]))
    for member in cluster.members:
        member.start(cluster.members)
    await until(lambda: len(recorded.of(ClusterRestarted)) == known + 2, "the restart has settled")


async def test_an_emptied_cluster_is_seeded_again_and_a_missing_key_is_lost(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_RUNTIME_DIR", str(tmp_path))
    prepare_locust()
    recorded = RecordedEvents()
    with etcd_members(1) as cluster:
        flags = {"duration": "1s", "rate": "20", "poll-timeout": "5s"}
        settings = settings_for(",".join(cluster.urls), tmp_path, *flags.items())
        session = Session(settings, recorded, make_local_cluster, interactive=True)
        try:
            await open_cluster(session)
            await run_scenarios_in_turn(session, ["write-1u"])
            stopped_at = time.time()
            assert session.cluster.nodes_started_at < stopped_at
            await restart(cluster, recorded, wipe=True)
            (read,) = await run_scenarios_in_turn(session, ["read-1u"])
            assert "the cluster was emptied" in recorded.texts()
            assert (read.entries_before, session.result.verdict.exit_code) == (100, EXIT_OK)
            assert session.cluster.nodes_started_at > stopped_at - 2  # start times have whole seconds of boot time

            namespace, key = session.cluster.dataset.keys[0]
            stored = cluster.call(cluster.leader(), "kv/range", key="AA==", range_end="AA==", keys_only=True)["kvs"]
            (lost,) = (entry["key"] for entry in stored if base64.b64decode(entry["key"]).endswith(key.encode()))
            await asyncio.to_thread(cluster.call, cluster.leader(), "kv/deleterange", key=lost)
            await restart(cluster, recorded)
            await reset_to_seeded(session)
            assert session.result.verdict.exit_code == EXIT_DATA_LOSS
            assert f"{namespace}/{key}" in recorded.texts()
        finally:
            await session.close()
