"""``--namespace`` with ``--read-only``: what a cluster holds is read, and nothing else is done to it."""

import pytest

from tests.support.recording_servers import Recording
from tests.support.simulation.session import run_command

pytestmark = pytest.mark.usefixtures("simulation")


@pytest.fixture
async def servers(simulation):
    async with Recording() as servers:
        for number in range(30):
            servers.store("prod/settings", f"key-{number}", "x" * 50)
        yield servers


async def test_nothing_but_reads_reaches_the_cluster(servers):
    line = "--namespace prod/settings --read-only --json --scenario read-10u --duration 1 --rate 30"
    ended = await run_command(line, servers)
    assert ended.exit_code == 0, ended.stderr
    (result,) = ended.document["scenarios"]
    assert result["failures"] == 0
    assert result["reads_ok"] > 0
    assert result["verification"] is None
    assert {method for method, _ in servers.requests} == {"GET"}
    read = {path for _, path in servers.requests if "/config/key-" in path}
    assert len(read) > 5
    assert "seeding: keys of prod/settings" in ended.stderr


async def test_a_namespace_without_keys_is_named_and_not_created(servers):
    ended = await run_command("--namespace nowhere --read-only", servers)
    assert ended.exit_code == 3
    assert "--namespace nowhere: the cluster has no keys in it" in ended.stderr
    assert {method for method, _ in servers.requests} == {"GET"}
