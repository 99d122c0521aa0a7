"""The samples of a long run are merged without hiding a slow second."""

from confman_tui.history.stream_records import MAX_SAMPLES, StreamSample, append_bounded


def test_merged_samples_keep_each_members_max_latency():
    merged = StreamSample(0, 1, {"a": 9.0, "b": 1.0}).merged(StreamSample(1, 2, {"a": 2.0, "c": 3.0}))
    assert merged == StreamSample(0, 2, {"a": 9.0, "b": 1.0, "c": 3.0})


def test_the_shortest_old_samples_are_merged_first():
    samples = [StreamSample(second, second + 1) for second in range(MAX_SAMPLES)]
    for second in (MAX_SAMPLES, MAX_SAMPLES + 1):
        append_bounded(samples, StreamSample(second, second + 1))
    assert len(samples) == MAX_SAMPLES
    assert [(sample.start, sample.end) for sample in samples[:3]] == [(0, 2), (2, 4), (4, 5)]
