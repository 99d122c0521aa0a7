"""Decoding a histogram gives what the library's own iterator gives."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.measurement.histogram import HIGHEST_US, decode, decode_buckets, encode, histogram_of


@pytest.mark.heavy
@settings(max_examples=15)
@given(st.dictionaries(st.integers(1, HIGHEST_US), st.integers(1, 10**6)))
def test_the_buckets_are_those_of_the_librarys_iterator(latencies):
    text = encode(histogram_of(latencies))
    steps = decode(text).get_recorded_iterator()
    expected = [(step.value_iterated_to, step.count_added_in_this_iter_step) for step in steps]
    assert list(decode_buckets(text).items()) == expected
