"""Renders a report as one self-contained HTML page. jinja2 and `svg.tag` escape all texts, and a Content Security
Policy with hashes of the inline style and script allows nothing else to run or be fetched."""

from __future__ import annotations

import time
from base64 import b64encode
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from hashlib import sha256
from importlib import resources
from typing import Any

import jinja2
from markupsafe import Markup

from confman_tui import __version__
from confman_tui.load.run_model import CAUSE_TEXT
from confman_tui.presentation.graphs.chart_data import TimeChartData
from confman_tui.presentation.graphs.of_comparison import comparison_graphs
from confman_tui.presentation.graphs.of_latency import histogram_graph, percentile_graph
from confman_tui.presentation.graphs.of_series import series_graphs
from confman_tui.presentation.html.drawing import LEFT, WIDTH, SvgChart, draw_graph
from confman_tui.presentation.html.time_charts import election_waterfall, evidence_chart, time_charts
from confman_tui.presentation.reports.comparison import ComparisonReport
from confman_tui.presentation.reports.model import RunReport
from confman_tui.presentation.tables.findings import findings_table
from confman_tui.results.formatting import clock_time, node_display_name
from confman_tui.results.latencies import Latencies

_ASSET_FOLDER = "page"


@dataclass(frozen=True, slots=True)
class RunSection:
    """One run's section of the HTML page, with its HTML ``anchor`` and its rendered charts."""

    anchor: str
    report: RunReport
    time: tuple[SvgChart, ...]
    """The charts with a time axis, which zoom together."""
    data: Markup
    """The values that the page's script shows in the time charts' tooltips, as JSON."""
    evidence: tuple[SvgChart, ...]
    """For each check, a chart of the events that support its result."""
    waterfall: SvgChart | None
    """The chart of each election's phases; None without elections."""
    latency: tuple[SvgChart, ...]
    """The latency percentile chart and histogram."""
    series: tuple[SvgChart, ...]
    """The charts of throughput and latency across the steps of a series of runs."""
    left: int = LEFT
    width: int = WIDTH
    """The width of the charts' plot area, which begins ``left`` from their left edge. Both are in SVG user units."""


def render_html(reports: Sequence[RunReport], comparison: ComparisonReport | None = None) -> str:
    pages = [_run_section(report, f"run-{number}") for number, report in enumerate(reports, 1)]
    style, script = _read_asset("report.css"), _read_asset("report.js")
    names = " and ".join(dict.fromkeys(report.name for report in reports)) or (comparison and comparison.title)
    page = _jinja_environment().get_template("report.html.j2")
    text = page.render(
        title=f"confman-tui report: {names}",
        policy=_content_security_policy(style, script),
        style=Markup(style),
        script=Markup(script),
        pages=pages,
        findings_table=findings_table,
        comparison=comparison,
        pictures_of=lambda one: [draw_graph(graph, 230 if graph.y.log else 130) for graph in comparison_graphs(one)],
        version=__version__,
        made=clock_time(time.time(), "%Y-%m-%d %H:%M"),
    )
    # the macros leave empty lines, but the page must begin with its doctype
    return text.lstrip()


def _content_security_policy(style: str, script: str) -> str:
    return (
        f"default-src 'none'; style-src 'sha256-{_csp_hash(style)}'; script-src 'sha256-{_csp_hash(script)}'; "
        "img-src data:; base-uri 'none'; form-action 'none'"
    )


def _csp_hash(text: str) -> str:
    return b64encode(sha256(text.encode()).digest()).decode("ascii")


@cache
def _jinja_environment() -> jinja2.Environment:
    return jinja2.Environment(
        loader=jinja2.FunctionLoader(_read_asset),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )


def _read_asset(name: str) -> str:
    return resources.files(__package__).joinpath(_ASSET_FOLDER, name).read_text(encoding="utf-8")


def _run_section(report: RunReport, anchor: str) -> RunSection:
    chart = report.time_chart_data
    return RunSection(
        anchor=anchor,
        report=report,
        time=tuple(time_charts(chart)) if chart is not None else (),
        data=_script_safe_json(_hover_data(chart)) if chart is not None else Markup("null"),
        evidence=tuple(filter(None, map(evidence_chart, report.findings))),
        waterfall=election_waterfall(report.elections, chart.name_of if chart else node_display_name),
        latency=_latency_charts(_latencies_to_plot(report)),
        series=tuple(map(draw_graph, series_graphs(report.series))) if report.series is not None else (),
    )


def _latency_charts(runs: Sequence[Latencies]) -> tuple[SvgChart, ...]:
    graphs = percentile_graph(runs), histogram_graph([run for run in runs if run.role != "uncorrected"])
    return tuple(
        draw_graph(graph, height) for graph, height in zip(graphs, (230, 150), strict=True) if graph is not None
    )


def _latencies_to_plot(report: RunReport) -> list[Latencies]:
    """Return histograms of reads and writes (or of all requests), plus any uncorrected for coordinated omission."""
    if report.result is None:
        return []
    outcome = report.result.outcome
    texts = {"reads": outcome.read_histogram, "writes": outcome.write_histogram}
    found = [Latencies.decode(text, name, name) for name, text in texts.items() if text]
    if len(found) < 2:
        found = [Latencies.decode(outcome.histogram, "all", "all requests")]
    if outcome.uncorrected is not None:
        found.append(Latencies.decode(outcome.uncorrected.histogram, "uncorrected", "uncorrected"))
    return found


def _script_safe_json(value: Any) -> Markup:
    """Encode JSON for a script element, without any ``<`` that could end it."""
    return jinja2.utils.htmlsafe_json_dumps(value, separators=(",", ":"))


def _hover_data(chart: TimeChartData) -> dict[str, Any]:
    """Return the tooltip data as one list per field, so that field names are not repeated for each sample."""
    rows = chart.rows
    leaders = list(dict.fromkeys(row.leader for row in rows if row.leader is not None))
    milliseconds = {
        name: [None if us is None else round(us / 1000, 3) for row in rows for us in (getattr(row, field),)]
        for name, field in (("p50", "p50_us"), ("p95", "p95_us"), ("p99", "p99_us"), ("max", "max_us"))
    }
    failed = [
        ", ".join(f"{count:,} {CAUSE_TEXT[cause]}" for cause, count in row.failed.items()) if row.failed else 0
        for row in rows
    ]
    marks = {index: row.marks for index, row in enumerate(rows) if row.marks}
    return {
        "length": round(chart.length_s, 3),
        "t": [round(row.at - chart.origin, 3) for row in rows],
        "s": [round(row.seconds, 3) for row in rows],
        "clock": [clock_time(row.at) for row in rows],
        "ok": [row.ok for row in rows],
        "failed": failed,
        **milliseconds,
        "leaders": [node_display_name(leader) for leader in leaders],
        "leader": [None if row.leader is None else leaders.index(row.leader) for row in rows],
        "term": [row.term for row in rows],
        "marks": marks,
    }
