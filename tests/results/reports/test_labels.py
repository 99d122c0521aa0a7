"""Labels and colours in a report's cluster picture."""

from itertools import combinations, product
from xml.etree import ElementTree

from hypothesis import given
from hypothesis import strategies as st

from confman_tui.results.graphs.model import Axis
from confman_tui.results.reports.drawing import lanes
from confman_tui.results.reports.svg import colour
from tests.support.colour_vision import distance


@given(st.lists(st.tuples(st.floats(0, 60), st.integers(5, 200)), min_size=1, max_size=30))
def test_no_fault_label_covers_another(faults):
    flags = [(at, "k" * letters, "fault") for at, letters in faults]
    picture = ElementTree.fromstring(lanes("", "", [], Axis(0, 60), {}, flags).svg)
    boxes = []
    for label in picture.iterfind(".//text[@class='flag']"):
        if label.get("visibility") != "hidden":
            width = len(label.text or "") * 6.6
            start = float(label.attrib["x"]) - width * (label.get("text-anchor") == "end")
            boxes.append((label.get("y"), start, start + width))
    assert len(boxes) >= min(len(faults), 6)
    for one, other in combinations(boxes, 2):
        assert one[0] != other[0] or one[2] <= other[1] or other[2] <= one[1]


def test_no_leader_has_a_colour_of_trouble():
    trouble = ("not_ready", "refused", "silent", "follower_of_dead", "stale_leader", "wrong")
    for node, state in product(range(9), trouble):
        assert distance(colour(f"node-{node}"), colour(f"state-{state}"), "normal") > 30, (node, state)
