"""When a dashboard's session has builds copied."""

import asyncio
import os

import pytest

from confman_tui.core.machine.processes import identity_of
from confman_tui.features.ab.copies.measured import MeasuredBuilds
from confman_tui.observer.reader_messages import NodeBuild
from confman_tui.session.events import NodesSampled, Phase, PhaseChanged, SampleRecorded
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import open_session, request_scenarios

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]


class Requests:
    """Notes what a `BuildCopies` would be told."""

    def __init__(self):
        self.hashes = set()
        self.may_copy = False

    def keep(self, processes, nodes):
        self.hashes |= {process.hash for process in processes}

    def allow_copying(self, is_allowed):
        self.may_copy = is_allowed


async def test_only_a_measured_build_is_copied_and_never_under_load():
    requests = Requests()
    process = {"pid": os.getpid(), "identity": identity_of(os.getpid()), "is_complete": True, "is_outdated": False}
    async with SimulatedCluster() as cluster, open_session("--duration 2", cluster, interactive=True) as opened:
        session, recorded = opened
        measured = MeasuredBuilds(session, requests)

        def restart_with(content_hash):
            build = NodeBuild(started=session.clock(), hash=content_hash, **process)
            session.cluster.node_reader.builds |= dict.fromkeys(session.cluster.nodes, build)
            measured.take(PhaseChanged(Phase.IDLE, session.clock()))

        restart_with("measured")
        assert not requests.hashes
        await request_scenarios(*opened, ("write-1u", "read-1u"))
        allowed_under_load = []
        for event in recorded.of(PhaseChanged | SampleRecorded):
            measured.take(event)
            if isinstance(event, SampleRecorded):
                allowed_under_load.append(requests.may_copy)
        assert set(allowed_under_load) == {False}
        assert requests.may_copy

        await asyncio.sleep(1)
        restart_with("only started")
        measured.take(NodesSampled(session.clock(), ()))
        assert requests.hashes == {"measured"}
        measured.take(PhaseChanged(Phase.CLOSED, session.clock()))
        assert not requests.may_copy
