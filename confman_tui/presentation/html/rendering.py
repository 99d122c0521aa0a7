"""Renders a report as one self-contained HTML page. jinja2 and `svg.tag` escape all texts, and a Content Security
Policy with hashes of the inline style and script allows nothing else to run or be fetched."""

from __future__ import annotations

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
from confman_tui.presentation.html import change_bars
from confman_tui.presentation.html.drawing import LEFT, WIDTH, SvgChart, draw_graph, draw_swimlanes
from confman_tui.presentation.html.election_drawing import draw_election, draw_phase_bar, draw_round_bar
from confman_tui.presentation.html.evidence import evidence_chart
from confman_tui.presentation.html.shapes import texture_definitions
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.tables.terminal import COMMAND

_ASSET_FOLDER = "page"


class RunSection(msgspec.Struct, frozen=True):
    """One run's section of the HTML page, with its HTML ``anchor`` and its rendered charts."""

    anchor: str
    result: ResultPage
    time: tuple[SvgChart, ...]
    """The charts with a time axis, which zoom together."""
    data: Markup
    """The values that the page's script shows in the time charts' tooltips, as JSON."""
    left: int = LEFT
    width: int = WIDTH
    """The width of the charts' plot area, which begins ``left`` from their left edge. Both are in SVG user units."""


def render_html(pages: Sequence[ResultPage]) -> str:
    style = _read_asset("report.css")
    script = _read_asset("report.js")
    text = (
        _jinja_environment()
        .get_template("report.html.j2")
        .render(
            title=f"confman-tui report: {' and '.join(dict.fromkeys(page.title for page in pages))}",
            policy=_content_security_policy(style, script),
            style=Markup(style),
            script=Markup(script),
            pages=[_drawn(page, f"run-{number}") for number, page in enumerate(pages, 1)],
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


def _drawn(page: ResultPage, anchor: str) -> RunSection:
    charts = list[SvgChart]()
    shown = page.time_graphs
    if shown is not None:
        # the lanes name the lines that run through all graphs
        charts = [draw_swimlanes(shown.lanes), *(draw_graph(graph, height) for graph, height in shown.graphs)]
    return RunSection(anchor, page, tuple(charts), _script_safe_json(shown and shown.tooltips))


def _script_safe_json(value: Any) -> Markup:
    """Encode JSON for a script element, without any ``<`` that could end it."""
    return jinja2.utils.htmlsafe_json_dumps(value, separators=(",", ":"))
