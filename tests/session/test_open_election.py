"""A loss of the leader that has not ended gets its diagnosis."""

import json
from types import SimpleNamespace

import pytest

from confman_tui import cli
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.model import NODES
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

OWN = SimpleNamespace(urls=NODES)
SAID = "no new leader was seen. :6100 went down"


async def with_killed_leader(command, outage_s):
    async with SimulatedCluster(outage_s=outage_s) as cluster:
        cluster.later(2, lambda: cluster.apply(FaultKind.KILL, NODES[0]))
        return await run_command(command, OWN)


def in_one_line(text):
    return " ".join(text.split())


async def test_a_watch_says_it_in_text_and_so_does_its_saved_run(capsys):
    ended = await with_killed_leader("watch --for 7s", outage_s=60)
    assert SAID in in_one_line(ended.stdout)
    cli.main(["runs", "show", "latest"])
    assert SAID in in_one_line(capsys.readouterr().out)
    cli.main(["runs", "show", "latest", "--json"])
    assert json.loads(capsys.readouterr().out)["open_election"]["diagnosis"]["leader"] == NODES[0]


@pytest.mark.parametrize(("outage_s", "is_open"), [(60, True), (1, False)])
async def test_the_last_line_of_a_watch_has_it_unless_a_leader_was_elected(outage_s, is_open):
    ended = await with_killed_leader("watch --for 7s --json", outage_s)
    election = json.loads(ended.stdout.splitlines()[-1])["open_election"]
    if is_open:
        assert (election["new_leader"], election["diagnosis"]["evidence"][0]["kind"]) == (None, "refused")
    else:
        assert election is None


async def test_a_run_without_writes_says_it_too():
    ended = await with_killed_leader("--scenario read-1u --rate 2 --probe 0 --duration 7 --late 0", outage_s=60)
    assert ended.result.open_election.diagnosis.leader == NODES[0]
    assert SAID in in_one_line(ended.stdout)
