"""A row of the table of a node's metrics is enough for the metric to arrive wherever the row says."""

import csv

import pytest

from confman_tui.clients.metrics.activity import NodeActivity, NodeScrape
from confman_tui.clients.metrics.exposition import parse
from confman_tui.clients.metrics.node_metrics import NODE_METRICS, SCRAPED_METRICS, MetricGraph, MetricSource
from confman_tui.clients.node_names import node_display_name
from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.metrics.readings import NodeReadings
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.results.model import NodeMetrics
from confman_tui.session.events import ClusterChanged, MetricsScraped
from confman_tui.storage.files.scenario_json import metrics_document
from confman_tui.storage.files.timeline_csv import TimelineWriter
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import MetricSelector
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.node_metrics import NodeMetricPlot
from confman_tui.tui.time_series.store import History
from tests.support import result_samples
from tests.support.model_values import field_names
from tests.support.screen import open_screen
from tests.support.screen_story import NODES, START, view
from tests.support.stacked import plot_of

NODE = NODES[0]
each_scraped_metric = pytest.mark.parametrize("metric", SCRAPED_METRICS.values(), ids=SCRAPED_METRICS)


def scraped(metrics, since):
    """Parse two scrapes, 2 s apart, in which each series goes from 10 to 16; each of a timing's events took 3 ms."""

    def totals(value):
        text = f"# TYPE x untyped\nx {value}\nt_count {value}\nt_sum {3 * value}\n"
        names = {metric.name: "t" if metric.source is MetricSource.TIMING else "x" for metric in metrics}
        return parse(text.encode(), {key: (MetricSelector(name),) for key, name in names.items()})

    return NodeScrape(NODE, since + 2, activity=totals(16).since(totals(10), since, since + 2))


def test_the_table_the_records_and_the_systems_name_the_same_metrics():
    assert set(field_names(NodeActivity)) - {"since", "until", "restarts"} == SCRAPED_METRICS.keys()
    records = {MetricSource.HEALTH: MemberHealth, MetricSource.PROCESS: NodeUsage, MetricSource.CPU: NodeReadings}
    assert all(metric.name in field_names(records.get(metric.source, NodeActivity)) for metric in NODE_METRICS)
    assert {name for system in SYSTEMS.values() for name in system.metrics.series} == SCRAPED_METRICS.keys()


@each_scraped_metric
def test_a_metric_is_aggregated_as_declared_and_reaches_the_json(metric):
    activity = scraped([metric], START).activity
    found = metrics_document(NodeMetrics(NODE, activity.merged(activity)))[metric.name]
    if metric.source is MetricSource.TIMING:
        assert (found["count"], found["mean_ms"]) == (12, 3)
    else:
        assert found == (16 if metric.source is MetricSource.GAUGE else 12)


@pytest.mark.parametrize("metric", [metric for metric in SCRAPED_METRICS.values() if metric.column])
def test_a_metric_reaches_its_column(tmp_path, metric):
    writer = TimelineWriter(tmp_path / "timeline.csv", NODES)
    writer.append_row(result_samples.sample(), metrics={NODE: scraped([metric], START).activity})
    (row,) = csv.DictReader(writer.close().read_text().splitlines())
    column = f"{metric.column}_ms" if metric.source is MetricSource.TIMING else metric.column
    expected = {MetricSource.COUNTER: "6", MetricSource.GAUGE: "16", MetricSource.TIMING: "3.00"}
    assert row[f"{column} {node_display_name(NODE)}"] == expected[metric.source]
    assert row[f"{column} {node_display_name(NODES[1])}"] == ""


@each_scraped_metric
def test_a_metric_can_have_a_graph(metric):
    history = History()
    history.apply(ClusterChanged(view(START), 0.0))
    history.apply(MetricsScraped(scraped([metric], START)))
    plot = plot_of(NodeMetricPlot(metric, MetricGraph("title")), TimeAxis(START, START + 3, START + 3), history, 3)
    height = {MetricSource.COUNTER: 3, MetricSource.GAUGE: 16, MetricSource.TIMING: 18}[metric.source]
    assert [list(line.values) for line in plot.lines[:2]] == [[height, height, None], [None] * 3]


async def test_each_label_is_in_the_node_view(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        await board.emit(MetricsScraped(scraped(SCRAPED_METRICS.values(), board.clock.now - 2)))
        await board.press("tab", "enter")
        shown = " ".join(board.text().replace("▲", "").replace("─", "").replace("⠒", "").split())
        for metric in SCRAPED_METRICS.values():
            value = metric.format(16 if metric.source is MetricSource.GAUGE else 6)
            text = f"{metric.label} {'3.0 ms' if metric.source is MetricSource.TIMING else value}"
            if metric.name in ("applies", "flushes"):  # these have a graph instead
                text = f"{metric.label} time · ms, log mean 3 "
            assert not metric.label or text in shown
