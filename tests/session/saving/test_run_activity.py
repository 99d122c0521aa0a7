"""A run's node metrics cover all of it, however long it lasts."""

from itertools import count

import pytest

from confman_tui.clients.metrics.activity import NodeActivity, NodeScrape
from confman_tui.cluster.metrics import history
from confman_tui.observer.scraper import _NodeScraper
from confman_tui.session.saving import run_activity
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

HOUR_S = 3600


def scrape(since, until):
    return NodeScrape("a", until, activity=NodeActivity(since, until, to_candidate=1))


def test_each_span_of_an_hour_counts_once_and_none_before_it():
    metrics = history.MetricsHistory()
    for second in range(-100, 0):
        metrics.add(scrape(second, second + 1))
    activity = run_activity.RunActivity(metrics)
    for second in range(HOUR_S):
        activity.add_second(second)
        metrics.add(scrape(second, second + 1))
    whole = activity.of_node("a", 0, HOUR_S)
    assert (whole.since, whole.until, whole.to_candidate) == (0, HOUR_S, HOUR_S)
    assert len(metrics.spans("a", -100, HOUR_S)) < 100
    assert metrics.current("a", HOUR_S).to_candidate == history.EVENT_COUNTS_WINDOW_S


def test_a_span_over_a_long_silence_counts():
    metrics = history.MetricsHistory()
    activity = run_activity.RunActivity(metrics)
    arriving = {1: scrape(0, 1), 500: scrape(1, 500), 501: scrape(500, 501)}
    for second in range(600):
        activity.add_second(second)
        if second in arriving:
            metrics.add(arriving[second])
    assert activity.of_node("a", 0, 600).to_candidate == 3
    assert metrics.last_span_end("a") == 501


@pytest.mark.heavy
@pytest.mark.usefixtures("simulation")
async def test_the_result_has_the_scrapes_that_the_monitor_no_longer_keeps(monkeypatch):
    campaigns = count()

    async def rising_metrics(scraper):
        name = "transitions_to_candidate_count_total"
        return f"# TYPE {name} counter\n{name} {next(campaigns)}\n".encode()

    monkeypatch.setattr(_NodeScraper, "_fetch_metrics", rising_metrics)
    monkeypatch.setattr(history, "MAX_SPANS_PER_NODE", 3)
    monkeypatch.setattr(run_activity, "EVENT_COUNTS_WINDOW_S", 1.0)
    async with SimulatedCluster() as cluster:
        result = (await run_command("--scenario write-1u --duration 20 --check-reads off", cluster)).result
    starts = [node.activity.since for node in result.node_metrics]
    assert starts == pytest.approx([result.outcome.started] * 3, abs=1.0)
