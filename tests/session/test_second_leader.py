"""A second leader that appears while a run is under way, in a store without terms, as Vault is."""

import pytest

from confman_tui.session.events import SampleRecorded
from tests.support.plugins import MINIMAL
from tests.support.session_events import RecordedEvents
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin

pytestmark = [pytest.mark.heavy, pytest.mark.usefixtures("simulation")]
RUN = "--json --scenario write-1u --duration 8 --wait 1 --verify off --probe off --poll 500ms --poll-alert 500ms"
WITH_ID = MINIMAL.replace('is_leader=node["leads"]', 'is_leader=node["leads"], cluster_id="one"')


def let_the_third_node_lead_too(store):
    respond = store.respond

    def two_leaders(node, path, token, call):
        if node == 2 and path == "/status":
            return 200, {"leader": "node-2", "leads": True}
        return respond(0 if node == 2 else node, path, token, call)

    store.respond = two_leaders


async def test_a_run_that_ends_with_two_leaders_names_them_in_its_result():
    async with SimulatedStore() as store:
        recorded = RecordedEvents()
        recorded.when(lambda event: isinstance(event, SampleRecorded), lambda: let_the_third_node_lead_too(store))
        ended = await run_with_plugin(RUN, store, WITH_ID, recorded)
    (row,) = ended.document["scenarios"]
    (end_state,) = (finding for finding in row["findings"] if finding["check"] == "end state")
    assert "two leaders in one cluster" in end_state["summary"]
