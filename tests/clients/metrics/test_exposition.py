"""A node's answer at /metrics is parsed as recorded; anything else is refused with a reason."""

import itertools
from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.clients.metrics.exposition import ExpositionError, parse
from confman_tui.clients.metrics.totals import NodeTotals
from confman_tui.systems import CONFMAN, SYSTEMS
from tests.support.node_metrics import recorded, totals


def test_recorded_metrics_of_real_nodes_are_parsed():
    paused = totals("after_four_pauses_2")
    assert (paused.counts["to_candidate"], paused.counts["to_leader"], paused.counts["to_follower"]) == (1, 1, 5)
    assert paused.counts["pre_votes"] == 4, "both others were asked four times each"
    assert paused.timings["heartbeats"].count == 48
    assert paused.timings["heartbeats"].total_ms == pytest.approx(1872.49, abs=0.01)
    assert paused.timings["appends"].count == 49 + 2, "answers of both others"
    assert (paused.timings["applies"].count, paused.timings["flushes"].count, paused.counts["deleted_bytes"]) == (
        2887,
        2932,
        53248,
    )
    assert paused.timings["appends"].buckets[float("inf")] == 51


def test_a_missing_series_is_zero():
    follower = totals("follower_fresh")
    assert (follower.counts["to_leader"], follower.counts["to_candidate"], follower.counts["deleted_bytes"]) == (
        0,
        0,
        0,
    )
    assert follower.timings["heartbeats"].count == 0
    assert follower.counts["to_follower"] == 2
    assert parse(b"# TYPE target_info gauge\ntarget_info 1\n", WANTED).since(NodeTotals(), 0, 1) == NodeActivity(0, 1)


WANTED = CONFMAN.metrics.series
SERIES = b"# TYPE x counter\n"


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"<html>Not here</html>",
        b'{"status":"ready"}',
        SERIES + b"transitions_to_leader_count_total -1\n",
        SERIES + b"transitions_to_leader_count_total NaN\n",
        SERIES + b"transitions_to_leader_count_total many\n",
        SERIES + b"transitions_to_leader_count_total " + b"9" * 400 + b"\n",
        SERIES + b"transitions_to_leader_count_total\n",
        SERIES + b"broadcast_time_milliseconds_bucket 7\n",
        SERIES + b'broadcast_time_milliseconds_bucket{le="x"} 7\n',
        SERIES + b'broadcast_time_milliseconds_bucket{le="5} 7\n',
        SERIES + b'broadcast_time_milliseconds_count{a="' + b'\\"' * 100_000 + b'"} 7\n',
        SERIES + b"broadcast_time_milliseconds_count 7\n" * 50_000,
    ],
    ids=itertools.count(),
)
def test_answers_other_than_a_nodes_metrics_are_refused(body):
    with pytest.raises(ExpositionError):
        parse(body, WANTED)


@given(st.data())
def test_a_damaged_answer_is_read_or_refused(data):
    body = recorded("follower_fresh")
    at = data.draw(st.integers(0, len(body)))
    damaged = body[:at] + data.draw(st.binary(max_size=8)) + body[at + data.draw(st.integers(0, 300)) :]
    with suppress(ExpositionError):
        assert parse(damaged, WANTED).since(totals("follower_fresh"), 0.0, 1.0).flushes.count >= 0


@pytest.mark.parametrize(
    ("system", "heartbeats", "applies", "flushes", "others"),
    [("etcd", 24, 17_557, 6938, {"slow_applies": 501, "pending": 0}), ("consul", 1328, 12_035, 3357, {"to_leader": 3})],
)
def test_each_system_has_names_of_its_own(system, heartbeats, applies, flushes, others):
    read = parse(recorded(f"{system}_leader"), SYSTEMS[system].metrics.series)
    assert (read.timings["heartbeats"].count, read.timings["applies"].count, read.timings["flushes"].count) == (
        heartbeats,
        applies,
        flushes,
    )
    assert {name: read.counts[name] for name in others} == others
    assert 0.1 < (read.timings["flushes"].total_ms / read.timings["flushes"].count) < 20, "in ms"
