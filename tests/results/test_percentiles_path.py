"""Percentiles along the whole path, from the latencies that workers report to the table, the JSON document, the screen
and the histogram's marks: each is the value that a sort gives, to the histogram's thousandth."""

import json
from collections import Counter
from fractions import Fraction
from math import ceil

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.core.text.numbers import milliseconds
from confman_tui.load.metrics.second_counts import OperationCounts, SecondCounts
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.workers.master_side.merge import SecondsMerger
from confman_tui.load.workers.protocol import messages
from confman_tui.presentation.graphs.of_latency import histogram_graph
from confman_tui.results.latencies import Latencies
from confman_tui.settings.workload import OperationKind
from confman_tui.storage.files.scenario_json import scenario_document
from tests.support import result_samples
from tests.support.pages import in_pipe

pytestmark = pytest.mark.heavy

PERCENTS: dict[str, int | str] = {
    "p50_us": 50,
    "p90_us": 90,
    "p95_us": 95,
    "p99_us": 99,
    "p999_us": "99.9",
    "p9999_us": "99.99",
}
WORKERS = ("a", "b", "c")
# stepped delays show a rank that is one off; others any rounding of the histogram
latencies = st.lists(
    st.sampled_from([20_000, 53_200, 119_600, 303_600, 700_600]) | st.integers(1, 59_000_000), min_size=1, max_size=400
)


def by_sort(values, percent):
    """The definition, as literally as can be."""
    return sorted(values)[max(1, ceil(Fraction(percent) * len(values) / 100)) - 1]


def a_run(values):
    """Three workers share the requests, to two nodes, in seconds that go over the wire and are put together again; the
    figures of each second are checked on the way."""
    merger, totals = SecondsMerger(0.0), RunTotals(0.0)
    for worker in WORKERS:
        merger.join(worker)
    length = max(1, ceil(len(values) / 3))
    for number in range(1, 4):
        mine = values[(number - 1) * length : number * length]
        for index, worker in enumerate(WORKERS):
            part = mine[index :: len(WORKERS)]
            nodes = {
                f"http://{name}:1": {OperationKind.GET: OperationCounts(dict(Counter(part[at::2])))}
                for at, name in enumerate("xy")
            }
            second = SecondCounts(number - 1.0, float(number), by_node=nodes)
            sent = messages.encode(messages.SecondCounted(1, number, number == 3, second))
            received = messages.decode_from_worker(sent)
            assert isinstance(received, messages.SecondCounted)
            merger.add(worker, number, received.counts, last=number == 3)
        for whole in [*merger.pop_complete(float(number)), *(merger.pop_remaining() if number == 3 else [])]:
            sample = totals.add(whole)
            pooled = [us for counts in whole.by_operation().values() for us in Counter(counts.latencies).elements()]
            shown = (sample.p50_us, sample.p95_us, sample.p99_us, sample.max_us)
            assert shown == (tuple(by_sort(pooled, p) for p in (50, 95, 99, 100)) if pooled else (None,) * 4)
    return totals.outcome(3.0, stopped_early=False)


@settings(deadline=None)
@given(latencies)
def test_every_percentile_is_that_of_a_sort(values):
    outcome = a_run(values)
    result = result_samples.result("read-10u", outcome=outcome, elections=(), verification=None)
    document = json.loads(json.dumps(scenario_document(result)))
    for name, percent in PERCENTS.items():
        exact = by_sort(values, percent)
        assert exact <= document[name] <= exact * 1.001, name
    assert document["max_us"] == max(values)
    row = next(line.split() for line in in_pipe(result).splitlines() if line.startswith("read-10u"))
    assert row[4:8] == [milliseconds(document[name]) for name in ("p50_us", "p95_us", "p99_us", "max_us")]
    for mark in histogram_graph([Latencies.decode(outcome.histogram)]).marks:
        name, value = mark.text, round(mark.x * 1000)
        exact = by_sort(values, name.removeprefix("p"))
        assert exact <= value <= exact * 1.001, name
