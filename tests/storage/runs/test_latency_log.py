"""``read.hlog`` and ``write.hlog``, opened with the reader of the hdrhistogram package."""

import resource
import signal
from collections import Counter

from hdrh.histogram import HdrHistogram
from hdrh.log import HistogramLogReader
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.measurement.histogram import HIGHEST_US, LOWEST_US, SIGNIFICANT_DIGITS, encode, histogram_of
from confman_tui.storage.runs.latency_log import LatencyLog
from tests.support.result_samples import START


def _reference():
    return HdrHistogram(LOWEST_US, HIGHEST_US, SIGNIFICANT_DIGITS)


@given(st.dictionaries(st.integers(0, 100_000_000), st.integers(1, 1000), max_size=40))
def test_a_histogram_is_the_one_that_recording_makes(latencies):
    expected = _reference()
    for value, count in latencies.items():
        expected.record_value(min(max(value, LOWEST_US), HIGHEST_US), count)
    found = histogram_of(latencies)
    assert encode(found) == encode(expected)
    figures = [(one.total_count, one.get_min_value(), one.get_max_value()) for one in (found, expected)]
    assert figures[0] == figures[1]


def test_each_second_is_read_back(tmp_path):
    seconds = [Counter({900: 3, 2_500: 1}), Counter[int](), Counter({1_000_000: 2})]
    log = LatencyLog(tmp_path / "read.hlog", START)
    for number, latencies in enumerate(seconds):
        log.append_interval(START + number, START + number + 1, latencies)
    log.close()
    log.append_interval(START, START + 1, {1: 1})
    assert log.write_error == ""
    reader = HistogramLogReader(str(tmp_path / "read.hlog"), _reference())
    for number, latencies in enumerate(seconds):
        found = reader.get_next_interval_histogram()
        assert round(found.get_start_time_stamp()) == round((START + number) * 1000)
        assert round(found.get_end_time_stamp()) == round((START + number + 1) * 1000)
        assert found.total_count == latencies.total()
        assert encode(found) == encode(histogram_of(latencies))
    assert reader.get_next_interval_histogram() is None
    reader.close()
    lines = (tmp_path / "read.hlog").read_text().splitlines()
    assert lines[5].startswith("0.000000,1.000000,2.000000,HIST"), "µs as ms: 2,500 µs lie in the slot up to 2,500"


def test_a_log_that_is_cut_off_is_readable_up_to_there(tmp_path):
    path = tmp_path / "write.hlog"
    log = LatencyLog(path, START)
    for number in range(3):
        log.append_interval(START + number, START + number + 1, {1000 + number: 1})
    whole = path.read_bytes()  # not closed: each line is flushed
    path.write_bytes(whole[: whole.rstrip(b"\n").rfind(b"\n") + 1])
    reader = HistogramLogReader(str(path), _reference())
    assert [reader.get_next_interval_histogram().total_count for _ in range(2)] == [1, 1]
    assert reader.get_next_interval_histogram() is None
    reader.close()
    log.close()


def test_a_full_disk_is_reported_and_the_rest_is_dropped(tmp_path):
    """A real limit of the kernel on the size of files stands for it."""
    log = LatencyLog(tmp_path / "write.hlog", START)
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    handler = signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (600, before[1]))
    try:
        for number in range(20):
            log.append_interval(START + number, START + number + 1, {1000: 1})
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
        signal.signal(signal.SIGXFSZ, handler)
    log.close()
    assert log.write_error == f"{tmp_path / 'write.hlog'} can't be written: file too large"


def test_a_file_that_can_not_be_made(tmp_path):
    log = LatencyLog(tmp_path / "no" / "read.hlog", START)
    log.append_interval(START, START + 1, {1: 1})
    log.close()
    assert "read.hlog can't be written: no such file or directory" in log.write_error
