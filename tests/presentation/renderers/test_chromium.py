"""A report in a real browser: it opens, nothing leaves it, its graphs are drawn and zoom together."""

import base64
import os
import re
from itertools import combinations
from pathlib import Path

import pytest

from confman_tui.presentation.graphs.graph import Axis, Swimlanes
from confman_tui.presentation.html.drawing import draw_swimlanes
from confman_tui.storage.runs.run_store import RunStore
from tests.support.chromium import chromium, program
from tests.support.html_report import write_html_report
from tests.support.needed_programs import missing
from tests.support.report_runs import keep

pytestmark = pytest.mark.chromium
PICTURES = os.environ.get("REPORT_PICTURES", "")
"""A folder in which the pictures are left to be looked at."""


@pytest.fixture(scope="module", autouse=True)
def _browser_is_installed():
    if program() is None:
        missing("no Chromium on the PATH")


@pytest.fixture(scope="module")
def browser(tmp_path_factory):
    with chromium(tmp_path_factory.mktemp("profile")) as opened:
        opened.size(1280, 900)
        yield opened


@pytest.fixture(scope="module")
def reports(tmp_path_factory):
    folder = tmp_path_factory.mktemp("results")
    runs = [keep(folder, f"run-{number}", reads=False) for number in (1, 2)]
    hostile = keep(folder, "hostile", hostile=True)
    store = RunStore(folder)
    return {
        "one": write_html_report(store, runs[:1]),
        "two": write_html_report(store, runs),
        "hostile": write_html_report(store, [hostile]),
    }


def box(browser, what, index=0):
    """Where an element is in the page."""
    found = browser.evaluate(
        f"(() => {{ const b = document.querySelectorAll({what!r})[{index}].getBoundingClientRect();"
        "return {x: b.x + scrollX, y: b.y + scrollY, width: b.width, height: b.height}; })()"
    )
    assert isinstance(found, dict)
    return found


def leave(name, png):
    if PICTURES:
        (Path(PICTURES) / f"{name}.png").write_bytes(base64.b64decode(png))


@pytest.mark.parametrize("name", ["one", "two", "hostile"])
def test_it_opens_and_nothing_leaves_it(browser, reports, name):
    browser.events.clear()
    browser.open(reports[name])
    assert set(browser.requests()) <= {reports[name].as_uri(), "data:,"}
    assert browser.complaints() == []
    # nothing of what a node sent became an element or ran
    assert browser.evaluate("document.querySelectorAll('img, iframe, a').length") == 0
    assert browser.evaluate("document.scripts.length") == 1 + browser.evaluate(
        "document.querySelectorAll('.time-group').length"
    )


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_its_graphs_are_drawn(browser, reports, scheme):
    browser.colour_scheme(scheme)
    browser.open(reports["one"])
    leave(scheme, browser.picture())
    count = browser.evaluate("document.querySelectorAll('svg.graph').length")
    assert count == 7
    for index in range(count):
        place = box(browser, "svg.graph", index)
        assert place["width"] > 600
        assert place["height"] > 60
        assert browser.colours(browser.picture(place))[0] > 12
    ground = browser.evaluate("getComputedStyle(document.body).backgroundColor")
    assert ground == {"light": "rgb(244, 246, 248)", "dark": "rgb(15, 19, 24)"}[scheme]


def test_it_can_be_read_where_a_policy_forbids_its_style_and_script(browser, reports, tmp_path):
    """Jenkins shows reports under such a policy."""
    strict = "default-src &#39;none&#39;; img-src &#39;self&#39;; style-src &#39;self&#39;;"
    page = re.sub(r'(Content-Security-Policy" content=")[^"]+', rf"\1{strict}", reports["one"].read_text())
    (tmp_path / "strict.html").write_text(page)
    browser.colour_scheme("light")
    browser.open(tmp_path / "strict.html")
    leave("strict", browser.picture())
    assert browser.evaluate("getComputedStyle(document.body).fontSize") == "16px", "its style is not in force"
    for index in range(browser.evaluate("document.querySelectorAll('svg.graph').length")):
        colours, black = browser.colours(browser.picture(box(browser, "svg.graph", index)))
        assert colours > 12
        assert black < 0.02


@pytest.mark.parametrize("width", [400, 1280])
def test_a_long_value_stays_inside_its_tile(browser, reports, width):
    browser.size(width, 900)
    try:
        browser.open(reports["one"])
        browser.evaluate("document.querySelector('.fact .value').textContent = '≥ 12,400 writes/s'")
        assert browser.evaluate("[...document.querySelectorAll('.fact')].every(e => e.scrollWidth <= e.clientWidth)")
    finally:
        browser.size(1280, 900)


def test_the_switch_turns_light_into_dark(browser, reports):
    browser.colour_scheme("light")
    browser.open(reports["two"])
    leave("two", browser.picture())
    browser.evaluate("document.getElementById('theme').click()")
    assert browser.evaluate("getComputedStyle(document.body).backgroundColor") == "rgb(15, 19, 24)"
    browser.evaluate("document.getElementById('theme').click()")
    assert browser.evaluate("getComputedStyle(document.body).backgroundColor") == "rgb(244, 246, 248)"


def views(browser):
    """What each graph over time shows of its whole width."""
    found = browser.evaluate("[...document.querySelectorAll('svg.time .plot')].map(p => p.getAttribute('viewBox'))")
    assert isinstance(found, list)
    return [" ".join(str(view).split()[::2]) for view in found]


def test_the_graphs_zoom_together(browser, reports):
    browser.colour_scheme("light")
    browser.open(reports["one"])
    whole = views(browser)
    assert set(whole) == {"0 1000"}
    assert len(whole) == 4
    browser.evaluate("document.querySelectorAll('svg.time')[1].scrollIntoView({block: 'center'})")
    place = browser.evaluate(
        "(() => { const b = document.querySelectorAll('svg.time')[1].getBoundingClientRect();"
        "return {x: b.x, y: b.y, width: b.width, height: b.height}; })()"
    )
    left, right = (place["x"] + share * place["width"] for share in (0.38, 0.55))
    middle = place["y"] + place["height"] / 2
    browser.mouse("mouseMoved", left, middle)
    browser.mouse("mousePressed", left, middle)
    browser.mouse("mouseMoved", right, middle)
    browser.mouse("mouseReleased", right, middle)
    assert len(set(views(browser))) == 1
    assert views(browser) != whole
    # under the pointer: the second, its figures, who led
    browser.mouse("mouseMoved", left, middle)
    tooltip = browser.evaluate("document.getElementById('tip').innerText")
    leave("zoomed", browser.picture())
    for word in ("requests/s", "p99", "leader", "term"):
        assert word in tooltip
    browser.evaluate("document.querySelector('[data-zoom=all]').click()")
    assert views(browser) == whole


def test_a_zoom_does_not_stretch_textures_or_those_of_another_run(browser, reports):
    browser.open(reports["two"])
    browser.evaluate("document.querySelector('[data-zoom=in]').click()")
    scales = browser.evaluate(
        "[...document.querySelectorAll('.time-group')].map(group => {"
        "const id = group.querySelector('.plot [fill^=url]').getAttribute('fill').slice(5, -1);"
        "return document.getElementById(id).patternTransform.baseVal.consolidate()?.matrix.a ?? 1; })"
    )
    zoomed = float(views(browser)[0].split()[1]) / 1000
    assert zoomed < 1
    assert scales == pytest.approx([zoomed, 1])


def test_fault_labels_stay_apart_in_the_browser(browser, reports, tmp_path):
    page = reports["one"].read_text()
    faults = [(tenth / 10, "restart 127.0.0.1:6100 (drill)", "fault") for tenth in range(0, 100, 2)]
    group = '<g class="labels">'
    lanes = Swimlanes("", "", [], Axis(0, 10), {}, faults)
    labels = str(draw_swimlanes(lanes).svg).partition(group)[2].removesuffix("</g></svg>")
    (tmp_path / "crowded.html").write_text(page.replace(group, group + labels, 1))
    browser.open(tmp_path / "crowded.html")
    shown = ".flag[visibility=visible]"
    count = browser.evaluate(f"document.querySelectorAll({shown!r}).length")
    places = [box(browser, shown, index) for index in range(count)]
    assert 6 <= len(places) < len(faults)
    for one, other in combinations(sorted(places, key=lambda place: place["x"]), 2):
        assert one["y"] != other["y"] or one["x"] + one["width"] <= other["x"]
