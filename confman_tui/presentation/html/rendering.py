"""Renders a report as one self-contained HTML page. jinja2 and `svg.tag` escape all texts, and a Content Security
Policy with hashes of the inline style and script allows nothing else to run or be fetched."""

import re
import time
from base64 import b64encode
from collections.abc import Sequence
from functools import cache
from hashlib import sha256
from importlib import resources
from typing import Any

import jinja2
import msgspec
from markupsafe import Markup

from confman_tui import __version__
from confman_tui.presentation.first_line import first_line
from confman_tui.presentation.graphs.change_bars import BAND_TITLE
from confman_tui.presentation.graphs.graph import TimeGraphs
from confman_tui.presentation.html import change_bars
from confman_tui.presentation.html.drawing import LEFT, WIDTH, SvgChart, draw_graph, draw_swimlanes
from confman_tui.presentation.html.election_drawing import draw_election, draw_phase_bar, draw_round_bar
from confman_tui.presentation.html.evidence import evidence_chart
from confman_tui.presentation.html.shapes import texture_definitions
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.tables.terminal import COMMAND

_ASSET_FOLDER = "page"


class TimeGroup(msgspec.Struct, frozen=True):
    """One run's charts with a time axis, which zoom together."""

    charts: tuple[SvgChart, ...]
    data: Markup
    """The values that the page's script shows in the charts' tooltips, as JSON."""
    left: int = LEFT
    width: int = WIDTH
    """The width of the charts' plot area, which begins ``left`` from their left edge. Both are in SVG user units."""


def render_html(pages: Sequence[ResultPage], title: str = "") -> str:
    style = _read_asset("report.css")
    script = _read_asset("report.js")
    text = (
        _jinja_environment()
        .get_template("report.html.j2")
        .render(
            title=" · ".join(filter(None, (title, "confman-tui report"))),
            policy=_content_security_policy(style, script),
            style=Markup(style),
            script=Markup(script),
            pages=pages,
            draw_time_group=_draw_time_group,
            draw=lambda graph: draw_graph(graph, 230 if graph.y.log or graph.y.unit else 140),
            first_line=first_line,
            draw_evidence=evidence_chart,
            draw_election=draw_election,
            draw_phase_bar=draw_phase_bar,
            draw_round_bar=draw_round_bar,
            change_bars=change_bars,
            band_title=BAND_TITLE,
            textures=texture_definitions(),
            version=__version__,
            made=time.strftime("%Y-%m-%d %H:%M"),
        )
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
    environment = jinja2.Environment(
        loader=jinja2.FunctionLoader(_read_asset),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["commands"] = _with_unbroken_commands
    return environment


def _with_unbroken_commands(text: str) -> Markup:
    """Escape a sentence, and put each command in it into an element that is not wrapped."""
    parts = re.split(f"({COMMAND})", text)
    parts[1::2] = [Markup('<code class="command">{}</code>').format(command.strip("`")) for command in parts[1::2]]
    return Markup().join(parts)


def _read_asset(name: str) -> str:
    return resources.files(__package__).joinpath(_ASSET_FOLDER, name).read_text(encoding="utf-8")


def _draw_time_group(shown: TimeGraphs) -> TimeGroup:
    # the lanes name the lines that run through all graphs
    charts = (draw_swimlanes(shown.lanes), *(draw_graph(graph, height) for graph, height in shown.graphs))
    return TimeGroup(charts, _script_safe_json(shown.tooltips))


def _script_safe_json(value: Any) -> Markup:
    """Encode JSON for a script element, without any ``<`` that could end it."""
    return jinja2.utils.htmlsafe_json_dumps(value, separators=(",", ":"))
