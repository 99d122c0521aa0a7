"""The numbers on which a threshold is checked during a run."""

from dataclasses import replace

import pytest

from confman_tui.measurement.sample import OperationSample
from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.thresholds.metrics import NamedRequests
from confman_tui.results.thresholds.request_window import RequestWindow
from confman_tui.settings.workload import OperationKind
from tests.support.result_samples import START, sample

THRESHOLDS = [parse("p99<50ms"), parse("avg<50ms")]


def second_of(number, latencies, timeouts=None, ok_after_window=0):
    timeouts = timeouts or {}
    counts = (sum(latencies.values()), sum(timeouts.values()))
    writes = OperationSample(*counts, latencies, ok_after_window, timeouts, p50_us=None, p99_us=None)
    return sample(number, latencies=latencies, operations={OperationKind.PUT: writes})


@pytest.mark.parametrize("window_s", [None, 2])
def test_timeouts_count_with_the_time_that_they_waited(window_s):
    window = RequestWindow(OperationKind.PUT, window_s, THRESHOLDS)
    window.add(second_of(0, {1000: 50}))
    assert (window.percentile(99), window.mean()) == (1000, 1000)

    window.add(second_of(1, {1000: 48}, timeouts={2_000_000: 2}))
    assert (window.percentile(99), window.mean()) == (2_000_000, (98 * 1000 + 2 * 2_000_000) / 100)
    assert (window.ok, window.latency_with({}, 99)) == (98, 1000)


def test_a_timeout_leaves_the_window_with_its_second():
    window = RequestWindow(OperationKind.PUT, 2, THRESHOLDS)
    window.add(second_of(0, {1000: 1}, timeouts={2_000_000: 1}))
    window.add(second_of(1, {1000: 1}))
    window.add(second_of(2, {1000: 1}))
    assert (window.failed, window.unanswered.total(), window.percentile(99)) == (0, 0, 1000)


def test_successes_after_the_end_of_the_load_are_no_throughput():
    window = RequestWindow(OperationKind.PUT, None, THRESHOLDS)
    window.add(second_of(0, {1000: 50}, ok_after_window=10))
    assert (window.ok, window.rps) == (50, 40)


def test_a_sample_that_is_longer_than_the_window_stays_in_it():
    window = RequestWindow(OperationKind.PUT, 2, THRESHOLDS)
    window.add(second_of(0, {1000: 7}))
    window.add(replace(second_of(1, {1000: 50}), end=START + 6))
    assert (window.ok, window.rps) == (50, 10)


def test_a_window_on_a_request_name_has_only_the_requests_of_that_name():
    login = OperationSample(3, 1, {1000: 3}, p50_us=None, p99_us=None)
    window = RequestWindow(NamedRequests("login"), None, THRESHOLDS)
    window.add(sample(named={"POST login": login, "GET /config": replace(login, ok=50)}))
    assert (window.ok, window.failed) == (3, 1)
