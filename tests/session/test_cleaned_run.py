"""A run whose keys another program removes with ``clean --force``."""

import asyncio

import pytest

from confman_tui import cli
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK
from confman_tui.session.events import SampleRecorded
from confman_tui.workloads.data.claims import TierOwner
from tests.support.lying_servers import Whole
from tests.support.session_events import RecordedEvents
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]


async def test_neither_the_run_nor_a_later_check_accuses_the_cluster(monkeypatch):
    monkeypatch.setattr(TierOwner, "is_this_program", property(lambda owner: False))
    recorded = RecordedEvents()
    async with Whole() as cluster:
        running = asyncio.create_task(run_command("--scenario write-1u --duration 8 --json", cluster, recorded))
        await recorded.until(lambda: recorded.of(SampleRecorded))
        assert (await run_command("clean --yes --force", cluster)).exit_code == EXIT_OK
        ended = await running
    (result,) = ended.document["scenarios"]
    assert (ended.exit_code, result["verification"]["lost"]) == (EXIT_INCONCLUSIVE, 0)
    assert "somebody removed the run's keys" in result["reasons"][0]["text"]
    assert cli.main(["check", "latest"]) == EXIT_INCONCLUSIVE
