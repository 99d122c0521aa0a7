"""Peak memory and disk per written byte, as metrics of thresholds and comparisons."""

from dataclasses import replace

import pytest

from confman_tui.cluster.node_usage import NodeResources
from confman_tui.results.comparison.metrics import METRICS
from confman_tui.results.comparison.text import DISPLAY_UNITS, format_value
from confman_tui.results.metrics import further_metric_texts
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.evaluation import check_against_result
from confman_tui.results.thresholds.grammar import ThresholdError, parse
from tests.support import result_samples

MB = 2**20
NODES = (NodeResources("a", 150 * MB, MB, 7 * MB), NodeResources("b", 190 * MB, 9 * MB, MB), NodeResources("c"))


def result(**changes):
    return replace(result_samples.result(), **{"node_resources": NODES, "written_bytes": MB, **changes})


@pytest.mark.parametrize(
    ("text", "changes", "state"),
    [
        ("memory.max<0.2GB", {}, ThresholdState.PASSED),
        ("memory.max<189MB", {}, ThresholdState.FAILED),
        ("memory.max<189MB", {"node_resources": ()}, ThresholdState.UNKNOWN),
        ("disk.per_byte<=3", {}, ThresholdState.PASSED),
        ("disk.per_byte<2.9", {}, ThresholdState.FAILED),
        ("disk.per_byte<9", {"written_bytes": 0}, ThresholdState.UNKNOWN),
        ("disk.per_byte<9", {"node_resources": NODES[2:]}, ThresholdState.UNKNOWN),
    ],
)
def test_thresholds(text, changes, state):
    assert check_against_result(parse(text), result(**changes)).state is state


@pytest.mark.parametrize(("text", "words"), [("memory.max<300", "a size needs its unit"), ("memory.max<3s", "kb, mb")])
def test_a_size_needs_a_unit_of_size(text, words):
    with pytest.raises(ThresholdError, match=words):
        parse(text)


def test_both_are_shown_and_compared():
    assert {("peak memory", "190 MB"), ("disk per written byte", "3.00")} <= set(further_metric_texts(result()))
    units = {metric.name: metric.unit for metric in METRICS}
    memory, disk = units["peak_memory_bytes"], units["disk_per_written_byte"]
    assert (format_value(190 * MB, memory), DISPLAY_UNITS[memory], format_value(3, disk)) == ("190", "MB", "3.00")
