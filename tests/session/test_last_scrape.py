"""A result has the nodes' metrics up to the run's end, whenever that comes."""

import pytest

from confman_tui.observer.scraper import _NodeScraper
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import open_session, request_scenarios

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]


@pytest.mark.parametrize("duration", [1.0, 1.1, 1.2, 1.3, 1.4, 1.5, 1.6])
async def test_the_scrape_at_the_end_comes_before_the_result(monkeypatch, duration):
    async def metrics_of_simulated_node(scraper):
        return b"# TYPE transitions_to_leader_count_total counter\ntransitions_to_leader_count_total 1\n"

    monkeypatch.setattr(_NodeScraper, "_fetch_metrics", metrics_of_simulated_node)
    async with (
        SimulatedCluster() as cluster,
        open_session(f"--duration {duration}", cluster, interactive=True) as opened,
    ):
        (result,) = await request_scenarios(*opened, ("write-1u",))
    assert [node.activity.until >= result.outcome.ended for node in result.node_metrics] == [True] * 3
