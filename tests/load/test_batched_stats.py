"""Statistics that are counted in batches equal Locust's own, whenever and however they are read."""

from copy import deepcopy
from unittest.mock import patch

from hypothesis import given
from hypothesis import strategies as st
from locust.stats import RequestStats

from confman_tui.load.locust_support.batched_stats import BatchedStats

requests = st.tuples(
    st.sampled_from(["GET", "PUT"]),
    st.sampled_from(["a", "b"]),
    st.none() | st.integers(0, 100_000).map(lambda quarters: quarters / 4),  # their sums are exact in any order
    st.integers(0, 2000),
)
steps = st.tuples(
    st.sampled_from([0, 0.001, 0.02, 0.3, 2.0]),
    requests,
    st.sampled_from([None] * 8 + ["error", "read", "report", "reset_all", "clear_all"]),
)


def readings(kind, steps):
    at, seen = 1000.97, []
    with patch("time.time", lambda: at):
        stats = kind()
        for wait_s, request, action in [*steps, (0, ("GET", "a", 1.0, 1), "read")]:
            at += wait_s
            stats.log_request(*request)
            if action == "error":
                stats.log_error(*request[:2], "failed")
            elif action == "read":
                seen.append(deepcopy(stats.total.serialize()))
                seen.append({key: deepcopy(row.serialize()) | {"start_time": 0} for key, row in stats.entries.items()})
            elif action == "report":
                seen.append(
                    sorted((row["name"], row["method"], row["num_requests"]) for row in stats.serialize_stats())
                )
                seen.append(stats.total.get_stripped_report())
            elif action is not None:
                getattr(stats, action)()
    return seen


@given(st.lists(steps, max_size=40))
def test_every_reading_is_what_locust_counts(steps):
    assert readings(BatchedStats, steps) == readings(RequestStats, steps)
