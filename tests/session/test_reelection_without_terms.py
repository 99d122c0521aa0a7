"""On a store without terms, a leader that returns was elected again only if something shows that it had stopped."""

import json

import pytest

from tests.support.simulation.loop import simulated_now
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]

WATCH = "watch --headless --json --for 7s --threshold elections.count==0"


async def watch_while(status_of, *, is_silent=False):
    """Node 0 leads, except from the second to the fourth second, when each node reports ``status_of``."""
    since = simulated_now() + 2

    def is_disturbed():
        return since < simulated_now() < since + 2

    async with SimulatedStore() as store:

        def status(node):
            leader = status_of(node) if is_disturbed() else 0
            return {"leader": "" if leader is None else store.urls[leader], "leads": node == leader}

        store.tell_status(status)
        store.status_delay_s = lambda node: 1.0 if is_silent and node == 0 and is_disturbed() else 0.0
        ended = await run_with_plugin(WATCH, store)
    return ended, [json.loads(line) for line in ended.stdout.splitlines()]


@pytest.mark.parametrize(
    ("status_of", "is_silent"),
    [(lambda node: 0 if node else None, False), (lambda node: 1 if node else 0, True)],
    ids=["it steps down", "another leads while it is silent"],
)
async def test_a_leader_that_stopped_leading_and_returns_was_elected(status_of, is_silent):
    ended, lines = await watch_while(status_of, is_silent=is_silent)
    assert ended.exit_code == 9
    assert not any(line["stalled"] for line in lines if line["event"] == "election")
    assert "no election" not in " ".join(lines[-1]["reasons"])


async def test_a_leader_that_only_missed_polls_was_not_elected():
    ended, lines = await watch_while(lambda node: 0, is_silent=True)
    assert ended.exit_code == 0
    elections = [line for line in lines if line["event"] == "election"]
    assert {(election["stalled"], election["is_loss_presumed"]) for election in elections} == {(True, True)}
    assert "did not respond" in elections[-1]["explanation"]
    assert not {"follows_dead_leader", "loss_confirmed"} & {line["event"] for line in lines}
