"""In a report, one colour means one thing."""

from colorsys import rgb_to_hsv

import pytest

from confman_tui.cluster.states import NodeState
from confman_tui.load.run_model import Cause
from confman_tui.presentation.building.run_pages import series_page
from confman_tui.presentation.building.saved import saved_page
from confman_tui.presentation.graphs.over_time import failure_lines
from confman_tui.presentation.html import palette
from confman_tui.presentation.html.svg import colour
from confman_tui.storage.runs.run_data import load_run_data
from confman_tui.tui.charts.palette import CAUSE_ROLES, role_colors
from tests.support.colour_vision import contrast
from tests.support.report_runs import keep
from tests.support.result_samples import sample, sweep, user_series

SHADES_BY_HUE = {
    "red": palette.FAILURES,
    "amber": palette.WAITING,
    "green": palette.LEADERSHIP,
    "blue": palette.SUCCESSES,
    "violet": palette.LATENCIES,
    "grey": palette.NEUTRAL,
}
HUES_UP_TO_DEGREES = {22: "red", 50: "amber", 175: "green", 220: "blue", 310: "violet", 360: "red"}


def hue_of(shade, grey_below=0.0):
    hue, saturation, _ = rgb_to_hsv(*bytes.fromhex(shade[1:7]))
    if saturation < grey_below:
        return "grey"
    return next(name for degrees, name in HUES_UP_TO_DEGREES.items() if hue * 360 <= degrees)


@pytest.mark.parametrize("hue", SHADES_BY_HUE)
def test_each_meaning_keeps_to_its_hue(hue):
    assert [role for role, shade in SHADES_BY_HUE[hue].items() if hue_of(shade, 0.26) != hue] == []


def test_no_shade_has_two_meanings_and_each_shows_on_both_backgrounds():
    shades = [shade for of_hue in SHADES_BY_HUE.values() for shade in of_hue.values()]
    assert len(set(shades)) == len(shades)
    opaque = [shade for shade in shades if not palette.is_translucent(shade)]
    assert [shade for shade in opaque if min(contrast(shade, "#ffffff"), contrast(shade, "#171c23")) < 2.3] == []


def test_every_cause_of_failure_is_red_in_reports_and_in_the_dashboard():
    lines = failure_lines([sample()], 0.0, lambda _: dict.fromkeys(Cause, 1.0))
    shades = {colour(line.role) for line in lines.values()}
    assert len(shades) == len(Cause)
    shades |= {role_colors(dark)[role] for role in CAUSE_ROLES.values() for dark in (True, False)}
    assert set(map(hue_of, shades)) == {"red"}


def test_all_that_is_drawn_has_a_colour_of_its_own(tmp_path):
    page = saved_page(load_run_data(keep(tmp_path, "one", reads=True)))
    graphs = [*page.graphs, *(graph for graph, _ in page.time_graphs.graphs)]
    for series in (sweep(), user_series({1: 100, 2: 200, 4: 210, 8: 211})):
        graphs += series_page(series).graphs
    roles = {drawn.role for graph in graphs for drawn in (*graph.lines, *graph.marks)}
    roles |= {span.kind for lane in page.time_graphs.lanes.rows for span in lane.spans}
    roles |= {f"state-{state}" for state in NodeState}
    assert roles - palette.COLOUR_BY_ROLE.keys() == set()
