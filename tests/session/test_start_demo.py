"""Two programs that start the demo cluster at the same moment both get one."""

import asyncio
import socket
from dataclasses import replace

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.demo.supervisor import DemoCluster
from confman_tui.session.cluster_access.local_start import start_local_cluster
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse


@pytest.mark.heavy
async def test_ports_are_chosen_anew_when_another_program_took_one_meanwhile():
    parsed = parse(["--demo"])
    settings = resolve(parsed.command, parsed.flags, {}).settings
    assert settings.demo_ports is None
    made: list[DemoCluster] = []

    with socket.socket() as other:
        other.bind(("127.0.0.1", 0))
        other.listen()
        taken = other.getsockname()[1]

        def make(_settings):
            made.append(DemoCluster(1, "auto" if made else [taken]))
            return made[-1]

        demo = await start_local_cluster(make, settings, asyncio.Event())
        try:
            assert demo is made[1]
            assert demo.pids
        finally:
            demo.stop()
        made.clear()
        with pytest.raises(UsageError, match=f"Port {taken} "):
            await start_local_cluster(make, replace(settings, demo_ports=(taken,)), asyncio.Event())
        assert len(made) == 1, "a port that was asked for is not replaced"
